package dev.queencell.state.control;

import com.fasterxml.jackson.annotation.JsonProperty;
import dev.queencell.http.Json;
import dev.queencell.http.sql.Tx;
import java.sql.SQLException;
import java.util.List;
import java.util.Objects;
import java.util.UUID;

/** The cells that clusters live on. */
public final class Cells {
  /**
   * A cell.
   *
   * @param cellSecret sent to the broker as a bearer token, and shown to nobody else
   */
  public record Cell(
      UUID cellId,
      String slug,
      String baseUrl,
      String region,
      @JsonProperty("class") String cellClass,
      @JsonProperty(access = JsonProperty.Access.WRITE_ONLY) String cellSecret) {
    @JsonProperty("has_secret")
    public boolean hasSecret() {
      return cellSecret != null;
    }

    @Override
    public String toString() {
      return "Cell[" + slug + " at " + baseUrl + "]";
    }
  }

  /** More cells than anybody runs under one tenant state. */
  private static final int LISTED_MAX = 1000;

  private final Ledger ledger;

  public Cells(Ledger ledger) {
    this.ledger = ledger;
  }

  /**
   * Makes a cell known or brings a known one up to date.
   *
   * @param wanted without an id; null leaves a known cell's value as it is
   */
  public Made<Cell> register(Cell wanted) {
    return ledger.write(
        mutation -> {
          var made =
              mutation
                  .tx()
                  .one(
                      "cells/insert",
                      Cell.class,
                      wanted.slug(),
                      wanted.baseUrl(),
                      wanted.region(),
                      wanted.cellClass(),
                      wanted.cellSecret());
          if (made.isPresent()) {
            audit(mutation, made.get(), "cell_created");
            return new Made<>(made.get(), true);
          }
          return new Made<>(update(mutation, wanted), false);
        });
  }

  /** The cell of a slug or an id. */
  public Cell find(String reference) {
    return ledger.read(tx -> resolve(tx, reference));
  }

  public List<Cell> list() {
    return ledger.read(tx -> tx.list("cells/list", Cell.class, LISTED_MAX));
  }

  /**
   * The cell that a call means.
   *
   * @param reference slug or id; null means the only cell there is
   */
  static Cell resolve(Tx tx, String reference) throws SQLException {
    if (reference != null) {
      return tx.one("cells/by_reference", Cell.class, reference, reference)
          .orElseThrow(() -> Refusal.invalid("cell: there is no cell '" + reference + "'"));
    }
    var all = tx.list("cells/list", Cell.class, 2);
    if (all.size() == 1) {
      return all.getFirst();
    }
    throw Refusal.invalid(
        all.isEmpty()
            ? "cell: no cell is registered yet; POST /api/cp/cells makes one"
            : "cell: there are several cells; name one");
  }

  private static Cell update(Mutation mutation, Cell wanted) throws SQLException {
    var known = mutation.tx().one("cells/lock", Cell.class, wanted.slug()).orElseThrow();
    var updated =
        new Cell(
            known.cellId(),
            known.slug(),
            wanted.baseUrl(),
            Objects.requireNonNullElse(wanted.region(), known.region()),
            Objects.requireNonNullElse(wanted.cellClass(), known.cellClass()),
            wanted.cellSecret() == null ? known.cellSecret() : wanted.cellSecret());
    if (updated.equals(known)) {
      return known;
    }
    mutation
        .tx()
        .change(
            "cells/update",
            updated.baseUrl(),
            updated.region(),
            updated.cellClass(),
            updated.cellSecret(),
            updated.cellId());
    audit(mutation, updated, "cell_updated");
    // Any cluster may live on it; cells change so rarely that asking for all again is cheap.
    mutation.everythingChanged();
    return updated;
  }

  private static void audit(Mutation mutation, Cell cell, String action) throws SQLException {
    mutation.audit(
        null,
        null,
        action,
        cell.slug(),
        Json.object().put("base_url", cell.baseUrl()).put("region", cell.region()));
  }
}

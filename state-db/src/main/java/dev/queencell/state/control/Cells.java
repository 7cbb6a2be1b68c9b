package dev.queencell.state.control;

import com.fasterxml.jackson.annotation.JsonProperty;
import dev.queencell.platform.HttpProblem;
import dev.queencell.platform.Json;
import dev.queencell.platform.sql.Tx;
import java.sql.SQLException;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.UUID;
import java.util.stream.Stream;

/**
 * Registers, looks up and removes cells (the installations that host clusters, which are tenants'
 * sets of queues), and chooses the cell for a new cluster.
 */
public final class Cells {
  /**
   * A registered cell.
   *
   * @param standbyUrls the other brokers on its database
   * @param capacity the number of clusters at which it is full; null for unlimited
   * @param cellSecret sent to the broker as a bearer token, and never shown
   */
  public record Cell(
      UUID cellId,
      String slug,
      String baseUrl,
      List<String> standbyUrls,
      Long capacity,
      String region,
      @JsonProperty("class") String cellClass,
      @JsonProperty(access = JsonProperty.Access.WRITE_ONLY) String cellSecret) {
    /** The addresses of all its brokers. */
    public List<String> brokerUrls() {
      var standbys = Stream.ofNullable(standbyUrls).flatMap(List::stream);
      return Stream.concat(Stream.of(baseUrl), standbys).toList();
    }

    private boolean hasBroker(String url) {
      return brokerUrls().stream().map(Cell::byAddress).anyMatch(byAddress(url)::equals);
    }

    private static String byAddress(String url) {
      return url.replace("//localhost:", "//127.0.0.1:");
    }

    @JsonProperty("has_secret")
    public boolean hasSecret() {
      return cellSecret != null;
    }

    @Override
    public String toString() {
      return "Cell[" + slug + " at " + baseUrl + "]";
    }
  }

  public static final int STANDBYS_MAX = 7;

  /** The capacity assumed for a cell without one, when cells are compared. */
  private static final int CAPACITY_ASSUMED = 1000;

  /** Stored bytes that use as much of a cell's capacity as one more cluster. */
  private static final long BYTES_PER_PLACE = 100L << 20;

  /** The same for the mean of requests and messages a second. */
  private static final int TRAFFIC_PER_PLACE = 10;

  private Cells() {}

  /**
   * Registers a cell, or updates a registered one.
   *
   * @param wanted without an id; a null field keeps the stored value
   */
  public static Made<Cell> register(Mutation tx, Cell wanted) throws SQLException {
    refuseBrokersOfOthers(tx, wanted.slug(), wanted.brokerUrls());
    var made = store(tx, "cells/insert", wanted, wanted.standbyUrls());
    if (made.isPresent()) {
      audit(tx, made.get(), "cell_created");
      return new Made<>(made.get(), true);
    }
    return new Made<>(withSecret(tx, update(tx, wanted), wanted.cellSecret()), false);
  }

  /**
   * Adds a broker to a registered cell. The broker must prove that it uses the cell's database: two
   * databases under one name would split the tenants' messages.
   *
   * @param ownerUrl the URL of the broker that owns this broker's database, or null
   * @param formerUrl the URL under which this broker was registered, or null
   * @param secret the cell's new secret; null keeps it
   */
  public static Cell join(
      Mutation tx, String slug, String url, String ownerUrl, String formerUrl, String secret)
      throws SQLException {
    refuseBrokersOfOthers(tx, slug, List.of(url));
    var known =
        tx.one("cells/lock", Cell.class, slug)
            .orElseThrow(() -> new HttpProblem(404, "no cell " + slug, "cell_unknown"));
    var urls = new ArrayList<>(known.brokerUrls());
    if (urls.contains(url)) {
      return withSecret(tx, known, secret);
    }
    if (urls.contains(formerUrl)) {
      urls.set(urls.indexOf(formerUrl), url);
    } else if (!urls.contains(ownerUrl)) {
      throw Refusal.conflict(
          "cell '%s' has the brokers %s, and %s is not a standby for them"
              .formatted(slug, urls, url));
    } else if (urls.size() > STANDBYS_MAX) {
      throw Refusal.conflict("cell '%s' has %d brokers already".formatted(slug, urls.size()));
    } else {
      urls.add(url);
    }
    var standbys = urls.subList(1, urls.size());
    var joined =
        update(tx, new Cell(null, slug, urls.getFirst(), standbys, null, null, null, null));
    return withSecret(tx, joined, secret);
  }

  /**
   * Sets the secret of a cell, and of every other name under which one of its brokers is stored: a
   * broker has one token.
   *
   * @param secret null changes nothing
   */
  private static Cell withSecret(Mutation tx, Cell cell, String secret) throws SQLException {
    if (secret == null) {
      return cell;
    }
    for (var one : tx.list("cells/all", Cell.class)) {
      if (!secret.equals(one.cellSecret()) && cell.brokerUrls().stream().anyMatch(one::hasBroker)) {
        update(tx, new Cell(null, one.slug(), one.baseUrl(), null, null, null, null, secret));
      }
    }
    return resolve(tx, cell.slug());
  }

  /**
   * Removes a cell that has no cluster. If it does not respond, the moves that wait for it go on
   * without it. Only {@link #register} brings it back.
   *
   * @return false if there is no such cell
   */
  public static boolean remove(Mutation tx, String slug) throws SQLException {
    tx.change("moves/take_turn");
    var cell = tx.one("cells/lock", Cell.class, slug).orElse(null);
    if (cell == null) {
      return false;
    }
    Rehearsal.requireInReach(tx, slug);
    boolean responds = tx.holds("cells/responds", slug);
    var cluster = tx.one("cells/first_cluster", String.class, cell.cellId());
    if (cluster.isPresent()) {
      throw Refusal.conflict(
          "cell %s still has clusters, such as %s; drain it first%s"
              .formatted(
                  slug, cluster.get(), responds ? "" : ", after you have restored or replaced it"));
    }
    if (!responds) {
      tx.change("moves/skip_steps_of_cell", slug);
    }
    var moving = tx.one("moves/unfinished_of_cell", String.class, slug);
    if (moving.isPresent()) {
      throw Refusal.conflict(
          "the move of cluster %s is unfinished, and needs cell %s".formatted(moving.get(), slug));
    }
    tx.change("cells/remove", cell.cellId());
    audit(tx, cell, "cell_removed");
    return true;
  }

  /** The slug of the cell that would get a cluster if it were new, apart from its present cell. */
  public static String nextFor(Tx tx, Clusters.Cluster cluster) throws SQLException {
    return roomiest(tx, Clusters.planId(tx, cluster.planCode()), cluster.cell())
        .orElseThrow(() ->
            Refusal.conflict(
                "no other cell for the plan %s responds and has room; raise a capacity or name a cell"
                    .formatted(cluster.planCode())));
  }

  /** The cell of a slug or an id. */
  public static Cell resolve(Tx tx, String reference) throws SQLException {
    return tx.one("cells/by_reference", Cell.class, reference)
        .orElseThrow(
            () -> Refusal.invalid("cell: there is no cell '" + reference + "'").about("cell"));
  }

  /**
   * The same for a caller of its brokers, or for work that will call them.
   *
   * @throws HttpProblem 409 for a cell that a {@link Rehearsal} leaves alone
   */
  public static Cell toCall(Tx tx, String reference) throws SQLException {
    var cell = resolve(tx, reference);
    Rehearsal.requireInReach(tx, cell.slug());
    return cell;
  }

  /** The cell with the most free capacity for a new cluster of a plan. */
  static Cell mostFreeCapacity(Tx tx, UUID plan) throws SQLException {
    var slug = slugWithMostFreeCapacity(tx, plan);
    if (slug.isPresent()) {
      return resolve(tx, slug.get());
    }
    throw tx.list("cells/list", UUID.class, 1).isEmpty()
        ? Refusal.invalid("cell: no cell is registered yet; POST /api/cp/cells registers one")
            .about("cell")
        : Refusal.conflict(
                "cell: every cell for this plan is full or does not respond; raise a capacity or name a cell")
            .about("cell");
  }

  static Optional<String> slugWithMostFreeCapacity(Tx tx, UUID plan) throws SQLException {
    return roomiest(tx, plan, null);
  }

  private static Optional<String> roomiest(Tx tx, UUID plan, String exceptCell)
      throws SQLException {
    return tx.one(
        "cells/roomiest",
        String.class,
        plan,
        CAPACITY_ASSUMED,
        BYTES_PER_PLACE,
        TRAFFIC_PER_PLACE,
        exceptCell);
  }

  /**
   * A broker under a second name would escape its cell's capacity. A URL that the cell has already
   * passes, so that a cell always starts again.
   */
  private static void refuseBrokersOfOthers(Mutation tx, String slug, List<String> urls)
      throws SQLException {
    tx.change("moves/take_turn");
    var cells = tx.list("cells/all", Cell.class);
    for (var url : urls) {
      var holders = cells.stream().filter(cell -> cell.hasBroker(url)).map(Cell::slug).toList();
      if (!holders.isEmpty() && !holders.contains(slug)) {
        throw Refusal.conflict(
            "the broker %s belongs to the cell %s; use that name, or give %s a broker of its own"
                .formatted(url, holders.getFirst(), slug));
      }
    }
  }

  /** A cell at a new address loses its standbys: they may serve another database. */
  private static List<String> standbys(Cell known, Cell wanted) {
    if (wanted.standbyUrls() != null) {
      return wanted.standbyUrls();
    }
    var others = new ArrayList<>(known.brokerUrls());
    return others.remove(wanted.baseUrl()) ? others : List.of();
  }

  private static Cell update(Mutation tx, Cell wanted) throws SQLException {
    var known = tx.one("cells/lock", Cell.class, wanted.slug()).orElseThrow();
    var updated = store(tx, "cells/update", wanted, standbys(known, wanted));
    if (updated.isPresent()) {
      audit(tx, updated.get(), "cell_updated");
      // Any cluster may be on this cell; cells change so rarely that reloading all clusters is
      // cheap.
      tx.everythingChanged();
    }
    return updated.orElse(known);
  }

  /** Returns the written row; empty if the statement wrote none. */
  private static Optional<Cell> store(Tx tx, String statement, Cell cell, List<String> standbys)
      throws SQLException {
    return tx.one(
        statement,
        Cell.class,
        cell.slug(),
        cell.baseUrl(),
        standbys,
        cell.capacity(),
        cell.region(),
        cell.cellClass(),
        cell.cellSecret());
  }

  private static void audit(Mutation tx, Cell cell, String action) throws SQLException {
    tx.audit(
        AuditSubject.inCell(cell.slug()),
        action,
        Json.object()
            .put("base_url", cell.baseUrl())
            .put("region", cell.region())
            .put("capacity", cell.capacity())
            .set("standby_urls", Json.mapper().valueToTree(cell.standbyUrls())));
  }
}

package dev.queencell.state.control;

import dev.queencell.platform.Json;
import dev.queencell.state.control.Tenants.Tenant;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.sql.SQLException;

/**
 * Starts every period anew at whose end the cell deletes a tenant or an account. A restored tenant
 * state lacks what has ended such a period since the backup: a reopening, a request, a new role.
 */
public final class Postponement {
  /** In a home whose restored tenant state takes over; see tools/lib/rehearsal.sh. */
  private static final String MARK = "run/postpone-deletions";

  private Postponement() {}

  /** Returns the number of closed tenants, each of which gets a notice of its new date. */
  public static int ofAll(Mutation tx) throws SQLException {
    tx.change("postponement/idle_tenants");
    tx.change("postponement/accounts_without_role");
    var closed = tx.list("postponement/closed_tenants", Tenant.class);
    for (var tenant : closed) {
      var closing = Closings.announceDeletion(tx, tenant);
      var meta = Json.object().put("deletion_at", closing.deletionAt());
      tx.audit(tenant.target(), "deletion_postponed", meta);
    }
    return closed.size();
  }

  /**
   * Postpones once after a take-over, before the service deletes anything.
   *
   * @param home of the cell, or null
   * @param isPostponed whether this start has done it already, so that only the mark must go
   */
  public static void ifMarked(TransactionRunner transactions, Path home, boolean isPostponed) {
    if (home == null || !Files.exists(home.resolve(MARK))) {
      return;
    }
    if (!isPostponed) {
      transactions.change(Postponement::ofAll);
    }
    try {
      Files.delete(home.resolve(MARK));
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
  }
}

package dev.queencell.state.purge;

import dev.queencell.platform.Json;
import dev.queencell.state.control.AuditSubject;
import dev.queencell.state.control.Mutation;
import dev.queencell.state.control.TransactionRunner;
import java.sql.SQLException;
import java.util.List;
import java.util.UUID;

/**
 * Deletes obsolete rows of the tenant state, each kind after its own retention period, in short
 * transactions. Usage counts by minute, hour and day are left to the usage roll-up. Thread-safe.
 */
public record Sweeps(TransactionRunner transactions) {
  /**
   * A delete statement, and for how many days it keeps a row that has expired, ended or been
   * written.
   */
  private record Sweep(String statement, int days) {}

  private record Account(UUID id, UUID tenantId) {}

  private static final int AUDIT_DAYS = 730;
  private static final int INVOICE_DAYS = 10 * 366;

  private static final List<Sweep> SWEEPS =
      List.of(
          new Sweep("sweeps/sessions", 0),
          new Sweep("sweeps/links", 0),
          new Sweep("sweeps/queues", 0),
          new Sweep("sweeps/notices", 90),
          new Sweep("sweeps/keys", 90),
          new Sweep("sweeps/moves", 90),
          new Sweep("sweeps/deleted_clusters", INVOICE_DAYS),
          new Sweep("sweeps/audit", AUDIT_DAYS),
          new Sweep("sweeps/deleted_users", AUDIT_DAYS),
          new Sweep("sweeps/plan_changes", INVOICE_DAYS),
          new Sweep("sweeps/months", INVOICE_DAYS),
          new Sweep("sweeps/storage_days", INVOICE_DAYS));

  /** For this long, a removed member can get a role again without a new invitation. */
  private static final int ACCOUNT_WITHOUT_ROLE_DAYS = 30;

  private static final int STEP_ROWS = 1_000;

  public void run() {
    for (var sweep : SWEEPS) {
      inSteps(tx -> tx.change(sweep.statement(), sweep.days(), STEP_ROWS));
    }
  }

  /** Deletes the accounts that have been without a role for too long. */
  public void deleteAccounts() {
    inSteps(Sweeps::deleteSomeAccounts);
  }

  private void inSteps(TransactionRunner.Work<Integer> step) {
    while (transactions.write(step) == STEP_ROWS) {
      // A full step may have left rows.
    }
  }

  private static int deleteSomeAccounts(Mutation tx) throws SQLException {
    var accounts = tx.list("sweeps/accounts", Account.class, ACCOUNT_WITHOUT_ROLE_DAYS, STEP_ROWS);
    for (var account : accounts) {
      tx.change("accounts/delete", account.id());
      tx.auditSystem(
          AuditSubject.inTenant(account.tenantId(), account.id()), "user_deleted", Json.object());
    }
    return accounts.size();
  }
}

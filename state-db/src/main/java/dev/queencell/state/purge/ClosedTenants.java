package dev.queencell.state.purge;

import dev.queencell.platform.Json;
import dev.queencell.state.control.Closings;
import dev.queencell.state.control.Clusters;
import dev.queencell.state.control.Mutation;
import dev.queencell.state.control.Tenants.Tenant;
import dev.queencell.state.control.TransactionRunner;
import java.sql.SQLException;

/**
 * Deletes the closed tenants (suspended, with their data kept) whose deletion date has come, except
 * an operator's, and reopens tenants that were closed for inactivity and are used again. Where mail
 * is configured, a tenant whose closing notice was never sent gets a new date and a new notice.
 *
 * <p>Thread-safe; each step is decided under the lock of its tenant.
 *
 * @param mails whether the installation has an SMTP server
 */
public record ClosedTenants(TransactionRunner transactions, boolean mails) {
  private static final int ROUND_TENANTS_MAX = 200;

  /** Reopens the tenants that dormancy has closed, and whose API keys were used since. */
  public void reopenUsed() {
    while (transactions.write(ClosedTenants::reopenNext)) {
      // Each tenant has its own transaction.
    }
  }

  /** Begins the purges that are due. */
  public void deleteDue() {
    reopenUsed();
    int done = 0;
    while (done < ROUND_TENANTS_MAX && transactions.write(this::deleteNext)) {
      done++;
    }
  }

  private static boolean reopenNext(Mutation tx) throws SQLException {
    var tenant = tx.one("closings/lock_used", Tenant.class);
    tx.actAsCell();
    return tenant.isPresent()
        && Closings.reopen(tx, tenant.get().slug(), "a request with one of its API keys");
  }

  private boolean deleteNext(Mutation tx) throws SQLException {
    var tenant = tx.one("closings/lock_due", Tenant.class).orElse(null);
    if (tenant == null) {
      return false;
    }
    var id = tenant.tenantId();
    tx.actAsCell();
    if (tx.holds("closings/is_protected", id, Clusters.DEFAULT_NAMESPACE)) {
      Closings.reopen(tx, tenant.slug(), "the cell, which never deletes an operator's tenant");
    } else if (mails
        && !tx.holds("closings/was_mailed", id)
        && !tx.list("contacts/of_tenant", String.class, id, null).isEmpty()) {
      Closings.announceDeletion(tx, tenant);
    } else {
      if (Closings.of(tx, id).orElseThrow().closedBy() == null) {
        tx.auditSystem(tenant.target(), "dormant_tenant_removed", Json.object());
      }
      Leaving.remove(tx, tenant);
    }
    return true;
  }
}

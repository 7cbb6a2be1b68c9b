package dev.queencell.state.control;

import dev.queencell.platform.Json;
import java.sql.SQLException;
import java.util.Objects;

/**
 * The operator's call that has set the status of a tenant or of a cluster.
 *
 * @param reason in words for the tenant; or null
 */
record StatusChange(Target target, String from, String to, String reason, boolean reasonChanged) {
  /** Audits a new reason, and tells the admins of a new status or reason, except of a deletion. */
  void announce(Mutation tx) throws SQLException {
    boolean newReason = reasonChanged && reason != null;
    if (newReason) {
      tx.audit(target, "status_reason_set", Json.object().put("reason", reason));
    }
    if ((newReason || !from.equals(to)) && !to.equals("deleting")) {
      var payload =
          Json.object()
              .put("tenant_id", target.tenantId().toString())
              .put("cluster_id", Objects.toString(target.clusterId(), null))
              .put("slug", target.name().toString())
              .put("status", to)
              .put("reason", reason);
      tx.change("ledger/insert_status_notice", payload.toString());
    }
  }
}

package dev.queencell.state.api;

import dev.queencell.platform.Json;
import dev.queencell.platform.sql.Tx;
import dev.queencell.state.control.Refusal;
import dev.queencell.state.policy.MonthlyQuota;
import dev.queencell.state.purge.Dormancy;
import java.sql.SQLException;
import java.util.UUID;
import tools.jackson.databind.JsonNode;
import tools.jackson.databind.node.ArrayNode;

/**
 * A cluster's use of its plan's quotas, as last reported.
 *
 * @param retainedBytes null before the first measurement
 * @param holdings the breakdown of these bytes; null likewise
 * @param partitions the number of non-empty partitions in the queue that has the most
 * @param statusReason the operator's explanation of a status other than active, or null
 * @param warned the tenant has an inactivity warning, which may have lapsed
 * @param closed the tenant's deletion is announced
 */
public record Use(
    UUID tenantId,
    long msgs,
    Long retainedBytes,
    JsonNode holdings,
    long queues,
    long partitions,
    String statusReason,
    boolean warned,
    boolean closed) {
  public static Use of(Tx tx, UUID clusterId) throws SQLException {
    return tx.one("billing/use_of_cluster", Use.class, clusterId)
        .orElseThrow(() -> Refusal.clusterUnknown(clusterId));
  }

  /** The inactivity warning that is in force, or null. */
  public Dormancy.Warning dormant(Tx tx) throws SQLException {
    return warned ? Dormancy.warning(tx, tenantId).orElse(null) : null;
  }

  /** The quotas whose use has reached the warning threshold. */
  public ArrayNode warnings(JsonNode limits, int warnPercent) {
    var used =
        Json.object()
            .put("monthly_msgs_quota", msgs)
            .put("max_retained_bytes", retainedBytes)
            .put("max_queues", queues)
            .put("max_partitions_per_queue", partitions);
    var warnings = used.arrayNode();
    for (var quota : used.properties()) {
      long amount = quota.getValue().asLong(0);
      var max = limits.get(quota.getKey());
      if (amount > 0
          && max.isNumber()
          && MonthlyQuota.of(amount, max.longValue(), warnPercent) != MonthlyQuota.NONE) {
        warnings.addObject().put("limit", quota.getKey()).put("used", amount).set("max", max);
      }
    }
    return warnings;
  }
}

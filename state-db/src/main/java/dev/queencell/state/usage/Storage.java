package dev.queencell.state.usage;

import dev.queencell.http.HttpProblem;
import dev.queencell.http.Json;
import dev.queencell.http.plan.PlanLimit;
import dev.queencell.state.control.ClusterRow;
import dev.queencell.state.control.Mutation;
import dev.queencell.state.control.Refusal;
import dev.queencell.state.control.Target;
import dev.queencell.state.policy.EffectiveLimits;
import dev.queencell.state.policy.StorageQuota;
import java.sql.SQLException;
import java.util.List;
import java.util.UUID;
import tools.jackson.databind.node.ObjectNode;

/**
 * What a cluster keeps at its broker, as the edge last saw it: queues, and whether the bytes block
 * its pushes. Reports about one cluster take turns on its row, so that several proxies may send
 * them; the block is kept, and announced when it changes.
 */
public final class Storage {
  /** A queue and how many partitions it has. */
  public record Queue(String name, long partitions) {}

  /**
   * The queues and bytes that a poll of the broker showed.
   *
   * @param retainedBytes null when the broker did not say
   * @param complete false: there are more queues than these
   */
  public record Inventory(Long retainedBytes, boolean complete, List<Queue> queues) {}

  private record Known(
      UUID id,
      String slug,
      UUID tenantId,
      Long maxRetainedBytes,
      ObjectNode overrides,
      boolean overQuota)
      implements ClusterRow {}

  public static final int QUEUES_MAX = 10_000;

  private Storage() {}

  /**
   * Takes a report in.
   *
   * @throws HttpProblem 404 {@code cluster_unknown}
   */
  public static void report(Mutation tx, UUID clusterId, Inventory seen) throws SQLException {
    var known =
        tx.one("storage/cluster_for_update", Known.class, clusterId)
            .orElseThrow(() -> Refusal.clusterUnknown(clusterId));
    if (seen.retainedBytes() != null) {
      judge(tx, known, seen.retainedBytes());
    }
    putQueues(tx, clusterId, seen);
  }

  private static void judge(Mutation tx, Known known, long measuredBytes) throws SQLException {
    var capBytes =
        EffectiveLimits.one(
            PlanLimit.MAX_RETAINED_BYTES, known.maxRetainedBytes(), known.overrides());
    boolean over = StorageQuota.over(known.overQuota(), capBytes, measuredBytes);
    tx.change("storage/set_state", known.id(), measuredBytes, over);
    if (over != known.overQuota()) {
      tx.auditSystem(
          Target.of(known),
          over ? "storage_quota_blocked" : "storage_quota_released",
          Json.object().put("retained_bytes", measuredBytes).put("max_retained_bytes", capBytes));
      tx.clusterChanged(known);
    }
  }

  private static void putQueues(Mutation tx, UUID clusterId, Inventory seen) throws SQLException {
    var names = seen.queues().stream().map(Queue::name).toList();
    if (!names.isEmpty()) {
      var partitions = seen.queues().stream().map(Queue::partitions).toList();
      tx.change("storage/put_queues", clusterId, names, partitions);
    }
    if (seen.complete()) {
      tx.change("storage/drop_other_queues", clusterId, names);
    }
  }
}

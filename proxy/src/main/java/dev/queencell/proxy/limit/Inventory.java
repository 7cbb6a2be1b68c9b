package dev.queencell.proxy.limit;

import dev.queencell.api.plan.Holdings;
import dev.queencell.api.plan.ScheduledRuns;
import dev.queencell.proxy.directory.ClusterView;
import java.util.Map;
import java.util.Optional;
import tools.jackson.databind.JsonNode;

/**
 * Looks up a queue's options at its tenant's broker, for checks of plan limits. Each lookup costs a
 * call to the broker. Thread-safe.
 */
public interface Inventory {
  /**
   * A broker's report on all queues of one cluster: their partition counts and stored bytes.
   *
   * @param partitionsByQueue the number of partitions of each queue
   * @param retainedBytes the stored bytes of all queues; null when not reported
   * @param emptyByQueue the number of empty partitions of each queue, where reported
   * @param holdings a breakdown of the stored bytes; null when not reported
   * @param scheduledRuns null for a cluster that never had a schedule
   */
  record Queues(
      Map<String, Long> partitionsByQueue,
      Long retainedBytes,
      Map<String, Long> emptyByQueue,
      Holdings holdings,
      ScheduledRuns scheduledRuns) {
    /** The partitions of a queue that count against the plan. */
    public long countedPartitions(String queue) {
      return partitionsByQueue.get(queue) - emptyByQueue.getOrDefault(queue, 0L);
    }
  }

  /** A queue's options; a missing node without such a queue, empty without a usable response. */
  Optional<JsonNode> options(ClusterView cluster, String queue);
}

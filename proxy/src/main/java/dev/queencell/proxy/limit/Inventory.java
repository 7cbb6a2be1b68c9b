package dev.queencell.proxy.limit;

import dev.queencell.api.plan.Holdings;
import dev.queencell.api.plan.ScheduledRuns;
import dev.queencell.proxy.directory.ClusterView;
import java.util.Map;
import java.util.Optional;
import tools.jackson.databind.JsonNode;

/** What a broker has of a cluster. Asking costs a call to the broker. Thread-safe. */
public interface Inventory {
  /**
   * All queues of a cluster.
   *
   * @param partitionsByQueue how many each has
   * @param retainedBytes of all together, or null when the broker doesn't say
   * @param emptyByQueue how many of a queue's partitions are empty, where the broker says
   * @param holdings what holds the retained bytes; null when the broker doesn't say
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

  /** A queue's options; a missing node without such a queue, nothing without a usable response. */
  Optional<JsonNode> options(ClusterView cluster, String queue);
}

package dev.queencell.proxy.limit;

import dev.queencell.api.plan.Holdings;
import dev.queencell.api.plan.ScheduledRuns;
import dev.queencell.proxy.directory.ClusterView;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.stream.Collectors;
import tools.jackson.databind.JsonNode;

/** What a broker has of a cluster. Asking costs a call to the broker. Thread-safe. */
public interface Inventory {
  /**
   * All queues of a cluster.
   *
   * @param partitionsByQueue how many each has
   * @param retainedBytes of all together, or {@link StorageUse#UNKNOWN} when the broker doesn't say
   * @param partitionNames of the queues for which the broker gave them
   * @param emptyByQueue how many of a queue's partitions are empty, where the broker says
   * @param holdings what holds the retained bytes; null when the broker doesn't say
   * @param scheduledRuns null for a cluster that never had a schedule
   */
  record Queues(
      Map<String, Long> partitionsByQueue,
      long retainedBytes,
      Map<String, Set<String>> partitionNames,
      Map<String, Long> emptyByQueue,
      Holdings holdings,
      ScheduledRuns scheduledRuns) {
    /** The partitions of a queue that count against the plan. */
    public long countedPartitions(String queue) {
      return partitionsByQueue.get(queue) - emptyByQueue.getOrDefault(queue, 0L);
    }
  }

  /**
   * The partitions of a queue.
   *
   * @param empty those of the names that hold neither messages nor dead letters
   */
  record Partitions(Set<String> names, Set<String> empty) {
    Set<String> holding() {
      return names.stream().filter(name -> !empty.contains(name)).collect(Collectors.toSet());
    }
  }

  /** The queues, or nothing when the broker gives no usable answer. */
  Optional<Queues> queues(ClusterView cluster);

  /** A queue's partitions, or nothing when the broker gives no usable answer. */
  Optional<Partitions> partitions(ClusterView cluster, String queue);

  /** A queue's options; a missing node without such a queue, nothing without a usable response. */
  Optional<JsonNode> options(ClusterView cluster, String queue);

  /** The queues for which timers are pending; empty when the broker gives no usable answer. */
  Set<String> timerQueues(ClusterView cluster);

  /** The partitions of a queue's pending timers, or nothing without a usable answer. */
  Optional<Set<String>> timerPartitions(ClusterView cluster, String queue);
}

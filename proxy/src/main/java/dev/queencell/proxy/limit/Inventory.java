package dev.queencell.proxy.limit;

import dev.queencell.proxy.directory.ClusterView;
import java.util.Map;
import java.util.Optional;
import java.util.Set;

/** What a broker has of a cluster. Asking costs a call to the broker. Thread-safe. */
public interface Inventory {
  /**
   * All queues of a cluster.
   *
   * @param partitionsByQueue how many each has
   * @param retainedBytes of all together, or {@link StorageUse#UNKNOWN} when the broker doesn't say
   * @param partitionNames of the queues for which the broker gave them
   */
  record Queues(
      Map<String, Long> partitionsByQueue,
      long retainedBytes,
      Map<String, Set<String>> partitionNames) {
    public Queues(Map<String, Long> partitionsByQueue, long retainedBytes) {
      this(partitionsByQueue, retainedBytes, Map.of());
    }
  }

  /** The queues, or nothing when the broker gives no usable answer. */
  Optional<Queues> queues(ClusterView cluster);

  /** The names of a queue's partitions, or nothing when the broker gives no usable answer. */
  Optional<Set<String>> partitions(ClusterView cluster, String queue);

  /** The queues for which timers are pending; empty when the broker gives no usable answer. */
  Set<String> timerQueues(ClusterView cluster);

  /** The partitions of a queue's pending timers, or nothing without a usable answer. */
  Optional<Set<String>> timerPartitions(ClusterView cluster, String queue);
}

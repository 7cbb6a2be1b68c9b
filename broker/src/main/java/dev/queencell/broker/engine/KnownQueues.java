package dev.queencell.broker.engine;

import java.util.Map;

/**
 * The counts of a tenant's queues and partitions that are available while the database is down.
 *
 * @param partitionCounts by name, for the queues that are, or last were, in memory
 * @param unloadedQueues the number of the other queues
 * @param unloadedPartitions of all those together
 */
public record KnownQueues(
    Map<String, Integer> partitionCounts, long unloadedQueues, long unloadedPartitions) {
  public static final KnownQueues NONE = new KnownQueues(Map.of(), 0, 0);

  /** The most partitions that a queue can have. */
  public long partitionsAtMost(String queue) {
    return partitionCounts.containsKey(queue) ? partitionCounts.get(queue) : unloadedPartitions;
  }
}

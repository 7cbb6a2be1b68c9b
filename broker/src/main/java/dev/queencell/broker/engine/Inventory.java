package dev.queencell.broker.engine;

import java.util.List;
import java.util.UUID;

/**
 * What a tenant stores, for the proxy's limits.
 *
 * @param queues null for a tenant that moves or has moved: its inventory is another cell's to tell
 * @param otherBytes stored beside the messages: dead letters, traces and entries
 */
public record Inventory(UUID tenant, List<QueueRow> queues, long otherBytes) {
  /**
   * One queue.
   *
   * @param partitionNames null for a queue with more partitions than were asked for
   */
  public record QueueRow(
      String name, int partitions, long retainedBytes, List<String> partitionNames) {}
}

package dev.queencell.broker.engine;

import dev.queencell.api.plan.Holdings;
import java.util.List;
import java.util.UUID;

/**
 * A report of the queues and bytes that a tenant stores, which the broker sends to the proxy.
 *
 * @param fingerprint a hash of this state, by which the broker detects changes; 0 for no data
 * @param queues null for a tenant that moves or has moved: another broker reports its inventory
 * @param otherBytes stored beside the messages: dead letters, clients' trace events, key-value
 *     pairs, timers and stream state
 * @param holdings all stored bytes by what holds them; null without {@code queues}
 */
public record Inventory(
    UUID tenant, long fingerprint, List<QueueRow> queues, long otherBytes, Holdings holdings) {
  /** All bytes that count towards the storage quota. */
  public long storedBytes() {
    return otherBytes + queues.stream().mapToLong(QueueRow::retainedBytes).sum();
  }

  /**
   * One queue's partition counts and stored bytes in a tenant's inventory.
   *
   * @param emptyPartitions those of its partitions that have no uncompleted message, and so count
   *     against no cap
   */
  public record QueueRow(String name, int partitions, int emptyPartitions, long retainedBytes) {}
}

package dev.queencell.broker.engine;

import dev.queencell.broker.storage.QueueOptions;
import java.time.Instant;
import java.util.List;
import java.util.UUID;

/**
 * A snapshot of a queue's settings and message counts, for the management API.
 *
 * @param retained messages between the first kept and the next offset, over all partitions
 * @param pending not yet completed by the slowest consumer group
 * @param processing pending under live leases
 * @param segments batches of messages that are kept, and their size as they are stored
 * @param deadLetters filed from its partitions
 * @param conflation whether it was read for a group that takes only each partition's newest message
 * @param ready pending messages that are not leased, and wait for no retry or delay
 * @param partitions those in memory; filled by a detail read only
 */
public record QueueView(
    UUID id,
    String name,
    String namespace,
    String task,
    Instant createdAt,
    QueueOptions options,
    int partitionCount,
    long retained,
    long pending,
    long processing,
    long segments,
    long retainedBytes,
    long deadLetters,
    boolean conflation,
    long pendingPartitions,
    long readyPartitions,
    long ready,
    List<PartitionView> partitions) {

  /**
   * The message counts of one partition; for one consumer group alone if the request names one.
   *
   * @param waiting open messages that wait for a retry or for their own delay
   * @param oldestMessage time of the oldest kept message; null when none is kept
   * @param newestMessage time of the newest message ever; null when there was none
   */
  public record PartitionView(
      UUID id,
      String name,
      Instant createdAt,
      long retained,
      long pending,
      long processing,
      long waiting,
      long segments,
      long retainedBytes,
      Instant oldestMessage,
      Instant newestMessage,
      long deadLetters) {
    public long ready() {
      return Math.max(0, pending - processing - waiting);
    }
  }
}

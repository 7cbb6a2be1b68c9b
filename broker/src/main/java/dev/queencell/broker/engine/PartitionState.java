package dev.queencell.broker.engine;

import dev.queencell.broker.storage.QueueOptions;
import java.util.List;
import java.util.UUID;

/**
 * A snapshot of a partition's offsets and its queue's settings.
 *
 * @param firstOffset the oldest offset that is kept
 * @param nextOffset the offset that the next message gets
 */
public record PartitionState(
    long id,
    UUID uuid,
    String name,
    String queue,
    String namespace,
    String task,
    QueueOptions options,
    long firstOffset,
    long nextOffset) {

  /**
   * The non-empty partitions of some queues, most recently written first.
   *
   * @param mode who reads the scope's queues
   * @param horizon all messages of the partitions that were left out stand before this
   */
  public record Listing(List<PartitionState> partitions, Readers.Mode mode, MessageOrder horizon) {}

  /**
   * The queue-level data needed to describe partitions that are read directly from their database
   * rows.
   *
   * @param purgedEpoch the partitions of earlier epochs are empty
   */
  public record StoredQueue(
      long id, String name, String namespace, String task, QueueOptions options, long purgedEpoch) {
    public PartitionState partition(
        long partitionId, String partitionName, long firstOffset, long nextOffset) {
      var uuid = new PartitionId(id, partitionId).toUuid();
      return new PartitionState(
          partitionId,
          uuid,
          partitionName,
          name,
          namespace,
          task,
          options,
          firstOffset,
          nextOffset);
    }
  }

  /** A snapshot of a partition, with the positions of the consumer groups that read it. */
  public record WithReaders(PartitionState partition, Readers readers) {}
}

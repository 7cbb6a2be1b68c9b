package dev.queencell.broker.engine;

import dev.queencell.broker.store.QueueOptions;
import java.util.List;
import java.util.UUID;

/**
 * A partition and its queue, as the writer saw them at one instant.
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
   * The partitions of a scope that have messages, the one written last first.
   *
   * @param mode who reads the scope's queues
   * @param horizon all messages of the partitions that were left out stand before this
   */
  public record Listing(List<PartitionState> partitions, Readers.Mode mode, MessageOrder horizon) {}

  /**
   * What the rows of a queue's paged-out partitions do not say.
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

  /** A partition and its readers at the same instant. */
  public record WithReaders(PartitionState partition, Readers readers) {}
}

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
   * @param complete no bound has left a partition out
   */
  public record Listing(List<PartitionState> partitions, Readers.Mode mode, boolean complete) {}

  /** A partition and its readers at the same instant. */
  public record WithReaders(PartitionState partition, Readers readers) {}
}

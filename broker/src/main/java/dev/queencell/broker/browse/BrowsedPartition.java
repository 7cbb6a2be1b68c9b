package dev.queencell.broker.browse;

import dev.queencell.broker.store.QueueOptions;
import dev.queencell.broker.writer.Partition;
import java.util.UUID;

/** A partition and its queue as the writer saw them when a look at messages began. */
record BrowsedPartition(
    long id,
    UUID uuid,
    String name,
    String queue,
    String namespace,
    String task,
    QueueOptions options,
    long firstOffset,
    long nextOffset) {
  /** On the writer's thread. */
  static BrowsedPartition of(Partition partition) {
    var queue = partition.queue;
    return new BrowsedPartition(
        partition.id,
        partition.uuid(),
        partition.name,
        queue.key.name(),
        queue.namespace,
        queue.task,
        queue.options,
        partition.firstOffset,
        partition.nextOffset);
  }
}

package dev.queencell.broker.writer.inbox;

import dev.queencell.broker.engine.PartitionId;
import dev.queencell.broker.engine.PushItem;

/** Hears which partitions of its tenant a work uses. They need not exist. */
public interface PartitionNames {
  /** Names nothing if either name is null. */
  void add(String queue, String partition);

  /** Names nothing for null. */
  void add(PartitionId id);

  /** Names nothing for null. */
  default void addOf(PushItem item) {
    if (item != null) {
      add(item.queue(), item.partition());
    }
  }
}

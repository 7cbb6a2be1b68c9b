package dev.queencell.broker.writer.inbox;

import dev.queencell.broker.engine.PartitionId;
import dev.queencell.broker.engine.PushItem;

/**
 * Collects the names of the partitions that a command uses, so that those only in the database are
 * loaded before it runs. The partitions need not exist.
 */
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

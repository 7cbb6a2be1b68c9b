package dev.queencell.broker.writer.dedup;

import dev.queencell.broker.rule.DedupWindow;
import dev.queencell.broker.writer.queue.Partition;

/**
 * What deduplication keeps in a partition, from the first transaction id that is looked up there.
 */
public final class PartitionKeys implements Partition.Part {
  /** The recent transaction keys; null until they are read, and after an eviction. */
  DedupWindow window;

  /** The number of commands that keep the window in memory. */
  int pins;

  /** Commands wait for a read of keys. */
  boolean isReading;

  /** The window has been read before, since the partition came into memory. */
  boolean wasRead;

  private PartitionKeys() {}

  static PartitionKeys of(Partition partition) {
    if (partition.dedupPart() instanceof PartitionKeys keys) {
      return keys;
    }
    var keys = new PartitionKeys();
    partition.setDedupPart(keys);
    return keys;
  }

  public static boolean areBeingRead(Partition partition) {
    return partition.dedupPart() instanceof PartitionKeys keys && keys.isReading;
  }

  /** Whether a read or a command needs a partition's keys to stay in memory. */
  public static boolean areInUse(Partition partition) {
    return partition.dedupPart() instanceof PartitionKeys keys && (keys.isReading || keys.pins > 0);
  }
}

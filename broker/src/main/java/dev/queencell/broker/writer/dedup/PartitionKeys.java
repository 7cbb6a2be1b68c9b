package dev.queencell.broker.writer.dedup;

import dev.queencell.broker.engine.rule.DedupWindow;
import dev.queencell.broker.writer.queue.Partition;

/** Deduplication's state in a partition, made at first use. The partition holds it opaquely. */
public final class PartitionKeys implements Partition.Part {
  /** The recent transaction keys; null until they are read, and after an eviction. */
  DedupWindow window;

  int pins; // The number of commands that keep the window in memory.

  boolean isReading; // Commands wait for a read of keys.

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

  boolean isPinned() {
    return pins > 0;
  }

  public static boolean areBeingRead(Partition partition) {
    return partition.dedupPart() instanceof PartitionKeys keys && keys.isReading;
  }

  public static boolean areInUse(Partition partition) {
    return partition.dedupPart() instanceof PartitionKeys keys
        && (keys.isReading || keys.isPinned());
  }
}

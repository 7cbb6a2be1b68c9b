package dev.queencell.broker.writer;

import dev.queencell.broker.store.Segment;
import java.util.ArrayDeque;
import java.util.function.LongSupplier;

/**
 * Keeps recent segments unpacked under one byte budget, so that a pop of recent messages needs no
 * SQL. First in, first out: what was written or read longest ago leaves first. Used by one thread.
 *
 * <p>It makes room for partitions. They and what is kept share twice the budget, so that a heap
 * which is large enough for either is not filled by a million partitions that each have a recent
 * segment. An eighth of the budget stays.
 */
final class TailCache {
  /** Heap of a segment beside its frames, with the list that a partition needs for its first. */
  private static final int OVERHEAD_BYTES = 144;

  private static final int SHARE_KEPT = 8;

  private record Entry(Partition partition, Segment segment) {}

  private final ArrayDeque<Entry> entries = new ArrayDeque<>();
  private final long budgetBytes;
  private final LongSupplier partitions;
  private long bytes;

  /**
   * @param partitions tells how many partitions of messages there are
   */
  TailCache(long budgetBytes, LongSupplier partitions) {
    this.budgetBytes = budgetBytes;
    this.partitions = partitions;
  }

  void add(Partition partition, Segment segment) {
    if (!partition.cache(segment)) {
      return;
    }
    entries.add(new Entry(partition, segment));
    bytes += cost(segment);
    // The newest always stays, whatever its size: somebody is about to read it.
    long room = room();
    while (bytes > room && entries.size() > 1) {
      var oldest = entries.remove();
      oldest.partition().uncache(oldest.segment());
      bytes -= cost(oldest.segment());
    }
  }

  private long room() {
    long left = 2 * budgetBytes - partitions.getAsLong() * HeapShare.PARTITION_BYTES;
    return Math.clamp(left, budgetBytes / SHARE_KEPT, budgetBytes);
  }

  /** Forgets what is kept of a queue that goes, and with it the queue's partitions. */
  void drop(Queue queue) {
    entries.removeIf(
        entry -> {
          boolean goes = entry.partition().queue == queue;
          bytes -= goes ? cost(entry.segment()) : 0;
          return goes;
        });
  }

  long bytes() {
    return bytes;
  }

  private static long cost(Segment segment) {
    return (long) segment.frames().length + OVERHEAD_BYTES;
  }
}

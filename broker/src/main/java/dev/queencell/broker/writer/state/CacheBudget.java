package dev.queencell.broker.writer.state;

import java.util.function.LongSupplier;

/**
 * A cache's budget that makes room for partitions, which can't leave memory. The budget is whole
 * until partitions take a quarter of the heap, and then falls to a quarter of itself.
 *
 * @param partitions tells how many partitions there are
 */
public record CacheBudget(long budgetBytes, long heapBytes, LongSupplier partitions) {
  /** What a partition takes that a group has caught up with, see {@code PartitionMemoryIT}. */
  static final int PARTITION_BYTES = 400;

  /** What the cache may hold now. */
  public long bytes() {
    double quartersTaken = 4.0 * partitions.getAsLong() * PARTITION_BYTES / heapBytes;
    return (long) (budgetBytes * Math.clamp(2 - quartersTaken, 0.25, 1));
  }
}

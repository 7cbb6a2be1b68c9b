package dev.queencell.broker.spool;

import dev.queencell.broker.engine.PushItem;
import java.util.BitSet;
import java.util.List;
import java.util.UUID;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicLong;

/**
 * Counts each partition's messages that were spooled to disk during an outage and await their
 * replay into the database, so that a new push can queue behind them. The hash table has a fixed
 * size, and colliding partitions count as one. That may spool a push needlessly, but never lets a
 * push overtake a spooled one. Thread-safe.
 */
final class PendingPartitions {
  static final int BUCKETS = 1 << 16;

  private final AtomicLong records = new AtomicLong();
  private int[] counts;
  private boolean waitsEnded;

  /** A table of fewer than {@link #BUCKETS} slots counts several buckets in each. */
  PendingPartitions(int slots) {
    counts = new int[slots];
  }

  /** The bucket of a partition. */
  static int of(UUID tenant, String queue, String partition) {
    int hash = (tenant.hashCode() * 31 + queue.hashCode()) * 31 + partition.hashCode();
    return (hash ^ (hash >>> 16)) & (BUCKETS - 1);
  }

  static int[] of(UUID tenant, List<PushItem> items) {
    return items.stream().mapToInt(item -> of(tenant, item.queue(), item.partition())).toArray();
  }

  /** The records of all partitions; takes no lock. */
  long records() {
    return records.get();
  }

  synchronized void add(int... buckets) {
    records.addAndGet(buckets.length);
    for (int bucket : buckets) {
      counts[bucket % counts.length]++;
    }
  }

  synchronized void remove(int[] buckets) {
    records.addAndGet(-buckets.length);
    for (int bucket : buckets) {
      counts[bucket % counts.length]--;
    }
    notifyAll();
  }

  synchronized void replaceBy(PendingPartitions counted) {
    counts = counted.counts;
    records.set(counted.records());
    notifyAll();
  }

  synchronized void endWaits() {
    waitsEnded = true;
    notifyAll();
  }

  /**
   * Waits until none of some buckets has a record; returns the indexes of those that still have
   * one.
   */
  synchronized BitSet awaitReplayed(int[] buckets, long waitMs) {
    long deadline = System.nanoTime() + TimeUnit.MILLISECONDS.toNanos(waitMs);
    var still = new BitSet();
    while (true) {
      for (int i = 0; i < buckets.length; i++) {
        still.set(i, counts[buckets[i] % counts.length] > 0);
      }
      long leftNanos = deadline - System.nanoTime();
      if (still.isEmpty() || waitsEnded || leftNanos <= 0) {
        return still;
      }
      try {
        TimeUnit.NANOSECONDS.timedWait(this, leftNanos);
      } catch (InterruptedException e) {
        Thread.currentThread().interrupt();
        throw new IllegalStateException("interrupted", e);
      }
    }
  }
}

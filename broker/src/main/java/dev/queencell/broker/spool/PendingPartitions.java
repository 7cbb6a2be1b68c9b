package dev.queencell.broker.spool;

import dev.queencell.broker.engine.PushItem;
import java.util.BitSet;
import java.util.List;
import java.util.UUID;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicLong;

/**
 * How many spooled records each partition has waiting, in a table of fixed size: partitions that
 * share a hash bucket count as one. That may spool a push needlessly, but never lets a push
 * overtake a spooled one. Thread-safe.
 */
final class PendingPartitions {
  private static final int PLACES = 1 << 16;

  private final AtomicLong records = new AtomicLong();
  private int[] counts = new int[PLACES];
  private boolean waitsEnded;

  /** The place of a partition. */
  static int of(UUID tenant, String queue, String partition) {
    int hash = (tenant.hashCode() * 31 + queue.hashCode()) * 31 + partition.hashCode();
    return (hash ^ (hash >>> 16)) & (PLACES - 1);
  }

  static int[] of(UUID tenant, List<PushItem> items) {
    return items.stream().mapToInt(item -> of(tenant, item.queue(), item.partition())).toArray();
  }

  /** The records of all partitions; takes no lock. */
  long records() {
    return records.get();
  }

  synchronized void add(int... places) {
    records.addAndGet(places.length);
    for (int place : places) {
      counts[place]++;
    }
  }

  synchronized void remove(int[] places) {
    records.addAndGet(-places.length);
    for (int place : places) {
      counts[place]--;
    }
    notifyAll();
  }

  synchronized void replaceBy(PendingPartitions counted) {
    counts = counted.counts;
    records.set(counted.records());
    notifyAll();
  }

  /** Tells the replay that added records are durable. */
  synchronized void wake() {
    notifyAll();
  }

  synchronized void endWaits() {
    waitsEnded = true;
    notifyAll();
  }

  synchronized void awaitRecords() throws InterruptedException {
    while (!waitsEnded && records() == 0) {
      wait();
    }
  }

  /**
   * Waits until none of some places has a record; returns the indexes of those that still have one.
   */
  synchronized BitSet awaitReplayed(int[] places, long waitMs) {
    long deadline = System.nanoTime() + TimeUnit.MILLISECONDS.toNanos(waitMs);
    var still = new BitSet();
    while (true) {
      for (int i = 0; i < places.length; i++) {
        still.set(i, counts[places[i]] > 0);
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

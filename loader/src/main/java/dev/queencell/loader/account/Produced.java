package dev.queencell.loader.account;

import java.util.Arrays;
import org.roaringbitmap.RoaringBitmap;

/**
 * Tracks the pushes to one queue of the simulated hotel pipeline. For each property (a hotel, with
 * its own partition) it keeps the first and the highest sequence number, and those whose push
 * failed. Thread-safe.
 */
public final class Produced {
  private final long[] base;
  private final long[] highest;
  private final RoaringBitmap[] failed;
  private long count;

  public Produced(int properties) {
    base = new long[properties];
    highest = new long[properties];
    failed = new RoaringBitmap[properties];
    Arrays.fill(base, -1);
    Arrays.fill(highest, -1);
    Arrays.setAll(failed, _ -> new RoaringBitmap());
  }

  /** Records that the broker has accepted this sequence. */
  public synchronized void accepted(int property, long sequence) {
    count++;
    base[property] = base[property] < 0 ? sequence : Math.min(base[property], sequence);
    highest[property] = Math.max(highest[property], sequence);
  }

  /** Records a failed push: the message need not be delivered, though it may be. */
  public synchronized void failed(int property, long sequence) {
    failed[property].add(sequence, sequence + 1);
  }

  /** How often {@link #accepted} was called. */
  public synchronized long count() {
    return count;
  }

  /** First sequence; 0 when none was pushed. */
  public synchronized long base(int property) {
    return Math.max(0, base[property]);
  }

  /** Highest sequence; -1 when none was pushed. */
  public synchronized long highest(int property) {
    return highest[property];
  }

  /** A copy of those whose push failed. */
  public synchronized RoaringBitmap failed(int property) {
    return failed[property].clone();
  }
}

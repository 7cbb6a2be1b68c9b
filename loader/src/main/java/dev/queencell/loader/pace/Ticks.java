package dev.queencell.loader.pace;

import java.util.concurrent.locks.LockSupport;

/**
 * The clock that times a load run's pushes: the machine's monotonic clock, unless a test overrides
 * it.
 */
public class Ticks {
  /** The shortest sleep: a dense schedule is served in steps, since each wake-up costs CPU. */
  private static final long PARK_MIN_NANOS = 500_000;

  public long nanoTime() {
    return System.nanoTime();
  }

  /** Returns at about that time, or earlier; never much later. */
  public void parkUntil(long nanoTime) {
    LockSupport.parkNanos(this, Math.max(PARK_MIN_NANOS, nanoTime - System.nanoTime()));
  }
}

package dev.queencell.loader.pace;

import java.util.concurrent.locks.LockSupport;

/** The clock that the pacer lives by. */
public interface Ticks {
  /** The shortest sleep: a dense schedule is served in steps, since each wake-up costs CPU. */
  long PARK_MIN_NANOS = 500_000;

  /** Monotonic time in ns. */
  long nanoTime();

  /** Returns at about that time, or earlier; never much later. */
  void parkUntil(long nanoTime);

  /** The machine's own monotonic clock. */
  static Ticks system() {
    return new Ticks() {
      @Override
      public long nanoTime() {
        return System.nanoTime();
      }

      @Override
      public void parkUntil(long nanoTime) {
        LockSupport.parkNanos(this, Math.max(PARK_MIN_NANOS, nanoTime - System.nanoTime()));
      }
    };
  }
}

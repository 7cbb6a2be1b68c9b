package dev.queencell.proxy.limit;

import dev.queencell.platform.Interrupts;
import dev.queencell.platform.share.Pace;
import java.util.concurrent.Semaphore;
import java.util.concurrent.TimeUnit;
import java.util.function.BooleanSupplier;
import java.util.function.LongSupplier;

/**
 * A cluster's share of the broker's time for lists and searches. Such a read takes one token like a
 * push, and may cost a hundred times the CPU; a cell that uses up its CPU cap is stopped for all
 * tenants. So while other clusters are active, a cluster's reads may take a quarter of the
 * processors' time, a few at once. A cluster that is alone is not held back.
 *
 * <p>Thread-safe.
 */
public final class ReadTurns {
  private static final int PROCESSORS = Runtime.getRuntime().availableProcessors();
  private static final int READS_MAX = Math.max(2, PROCESSORS);
  private static final long BUSY_MICROS_PER_SECOND = 250_000L * PROCESSORS;
  private static final long BUSY_MICROS_BURST = 1_000_000;

  /** A longer read has most likely waited for a broker that was away. */
  private static final long CHARGED_MICROS_MAX = 2_000_000;

  /** How often a pause checks whether the other clusters are still active. */
  private static final long PAUSE_STEP_MS = 250;

  private final Semaphore places = new Semaphore(READS_MAX, true);
  private final Pace busy;
  private final LongSupplier clock;

  ReadTurns(LongSupplier clock) {
    this.clock = clock;
    this.busy = new Pace(BUSY_MICROS_PER_SECOND, BUSY_MICROS_BURST, clock.getAsLong());
  }

  /** Waits for a turn, which {@link #leave} ends; false when none came in time. */
  public boolean enter(long waitMsMax, BooleanSupplier othersAreActive) {
    long endNs = clock.getAsLong() + TimeUnit.MILLISECONDS.toNanos(waitMsMax);
    if (!Interrupts.await(() -> places.tryAcquire(waitMsMax, TimeUnit.MILLISECONDS))) {
      return false;
    }
    while (pauseMs() > 0 && othersAreActive.getAsBoolean()) {
      if (clock.getAsLong() - endNs >= 0 || !Interrupts.sleep(Math.min(pauseMs(), PAUSE_STEP_MS))) {
        places.release();
        return false;
      }
    }
    return true;
  }

  private long pauseMs() {
    return TimeUnit.NANOSECONDS.toMillis(busy.waitNanos(clock.getAsLong()));
  }

  /** Ends a turn for which the broker took so long. */
  public void leave(long tookNs) {
    busy.take(
        Math.min(TimeUnit.NANOSECONDS.toMicros(tookNs), CHARGED_MICROS_MAX), clock.getAsLong());
    places.release();
  }
}

package dev.queencell.platform;

import java.util.concurrent.Executors;
import java.util.concurrent.ScheduledExecutorService;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.function.BooleanSupplier;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Runs periodic or on-demand background tasks, one at a time, on its own virtual thread. A run (a
 * round) that fails is logged, and the task runs again at its next time. Thread-safe.
 */
public final class Housekeeping implements AutoCloseable {
  private static final Logger LOG = LoggerFactory.getLogger(Housekeeping.class);

  private final ScheduledExecutorService executor;

  public Housekeeping(String threadName) {
    var threads = Thread.ofVirtual().name(threadName).factory();
    executor = Executors.newSingleThreadScheduledExecutor(threads);
  }

  /** Schedules rounds with a pause between them; a failure is logged as "can't WHAT now". */
  public Housekeeping every(String what, long firstAfterMs, long pauseMs, Runnable work) {
    // A round never throws, so the future can be ignored.
    Runnable round = () -> round(what, work);
    var _ = executor.scheduleWithFixedDelay(round, firstAfterMs, pauseMs, TimeUnit.MILLISECONDS);
    return this;
  }

  /**
   * Returns a trigger that schedules a round. The trigger never waits; all calls before a round
   * begins share that round.
   */
  public Runnable onDemand(String what, Runnable work) {
    var asked = new AtomicBoolean();
    Runnable round =
        () -> {
          asked.set(false);
          round(what, work);
        };
    return () -> {
      if (!asked.getAndSet(true)) {
        executor.execute(round);
      }
    };
  }

  /**
   * Rounds that begin {@code busyMs} apart while they return true, and else pause for {@code
   * idleMs}. The returned call ends such a pause, and never waits.
   */
  public Runnable whileBusy(String what, long busyMs, long idleMs, BooleanSupplier work) {
    Runnable rounds =
        () -> {
          long nextNanos = System.nanoTime();
          while (Interrupts.sleep(Math.max(0, nextNanos - System.nanoTime()) / 1_000_000)) {
            nextNanos = System.nanoTime() + busyMs * 1_000_000;
            if (executor.isShutdown() || !work.getAsBoolean()) {
              return;
            }
          }
        };
    every(what, 0, idleMs, rounds);
    return onDemand(what, rounds);
  }

  /** Gives a running round some time to end, then interrupts the round. */
  public void close(long waitMs) {
    executor.shutdown();
    Interrupts.await(() -> executor.awaitTermination(waitMs, TimeUnit.MILLISECONDS));
    close();
  }

  /** Interrupts a running round, and does not wait for its end. */
  @Override
  public void close() {
    executor.shutdownNow();
  }

  private void round(String what, Runnable work) {
    try {
      work.run();
    } catch (Error e) {
      // The executor would silently cancel these rounds for good.
      LOG.error("can't {} now", what, e);
    } catch (RuntimeException e) {
      if (!executor.isShutdown()) {
        LOG.warn("can't {} now: {}", what, e.getMessage());
      }
    }
  }
}

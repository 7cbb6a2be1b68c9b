package dev.queencell.platform;

import static java.util.Objects.requireNonNullElse;

import java.util.concurrent.Executors;
import java.util.concurrent.ScheduledExecutorService;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.function.BooleanSupplier;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Runs a service's periodic or on-demand background tasks, one at a time, on a thread of its own. A
 * run (a round) that fails, even of an {@link Error}, is logged, and the task runs again at its
 * next time. A round may be a loop that waits for its own events; it is then restarted after a
 * failure. Thread-safe.
 */
public final class Housekeeping implements AutoCloseable {
  private static final Logger LOG = LoggerFactory.getLogger(Housekeeping.class);

  private final ScheduledExecutorService executor;

  /** With a virtual thread. */
  public Housekeeping(String threadName) {
    this(Thread.ofVirtual().name(threadName));
  }

  private Housekeeping(Thread.Builder thread) {
    executor = Executors.newSingleThreadScheduledExecutor(thread.factory());
  }

  /** For tasks that would hold up requests on a shared carrier, or must not wait behind them. */
  public static Housekeeping onPlatformThread(String threadName) {
    return new Housekeeping(Thread.ofPlatform().daemon().name(threadName));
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

  /** Begins no further round, and runs {@code last} after the running one. Does not wait. */
  public synchronized void closeAfter(Runnable last) {
    if (!executor.isShutdown()) {
      executor.execute(() -> round("finish", last));
      executor.shutdown();
    }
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

  /** Runs one round on the calling thread, for a task that another timer or an event repeats. */
  public static void runRound(String what, Runnable work) {
    try {
      work.run();
    } catch (Error e) {
      LOG.error("can't {} now", what, e);
    } catch (RuntimeException e) {
      LOG.warn("can't {} now: {}", what, requireNonNullElse(e.getMessage(), e));
      LOG.debug("cause", e);
    }
  }

  private void round(String what, Runnable work) {
    runRound(
        what,
        () -> {
          try {
            work.run();
          } catch (RuntimeException e) {
            if (!executor.isShutdown()) {
              throw e;
            }
          }
        });
  }
}

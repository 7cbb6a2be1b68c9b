package dev.queencell.testsupport;

import java.time.Duration;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.locks.LockSupport;
import java.util.function.BooleanSupplier;
import java.util.function.Predicate;
import java.util.function.Supplier;

/**
 * Polls a condition until it holds or a deadline passes. Tests use it instead of fixed sleeps. The
 * polling interval starts at 1 ms and grows to 50 ms.
 */
public final class Await {
  /** Long enough for a loaded machine. */
  public static final Duration USUAL_DEADLINE = Duration.ofSeconds(30);

  private static final long FIRST_PAUSE_MS = 1;
  private static final long LAST_PAUSE_MS = 50;

  private Await() {}

  /**
   * Returns as soon as the condition holds.
   *
   * @param what is awaited, as a statement: "the queue is drained"
   * @throws AssertionError when it does not hold within {@link #USUAL_DEADLINE}
   */
  public static void until(String what, BooleanSupplier condition) {
    until(what, USUAL_DEADLINE, condition);
  }

  /** The same with a deadline of its own. */
  public static void until(String what, Duration deadline, BooleanSupplier condition) {
    value(what, deadline, condition::getAsBoolean, held -> held);
  }

  /**
   * Polls a value until it matches, and returns it.
   *
   * @throws AssertionError with the last value, if none matches within {@link #USUAL_DEADLINE}
   */
  public static <T> T value(String what, Supplier<T> source, Predicate<T> wanted) {
    return value(what, USUAL_DEADLINE, source, wanted);
  }

  /** The same with a deadline of its own. */
  public static <T> T value(
      String what, Duration deadline, Supplier<T> source, Predicate<T> wanted) {
    long start = System.nanoTime();
    long pauseMs = FIRST_PAUSE_MS;
    while (true) {
      // Read the clock first, so that a stall after the poll can't fail on an outdated value.
      boolean lastLook = System.nanoTime() - start > deadline.toNanos();
      var value = source.get();
      if (wanted.test(value)) {
        return value;
      }
      if (lastLook) {
        throw new AssertionError(
            "not within %d ms: %s; last seen: %s".formatted(deadline.toMillis(), what, value));
      }
      if (Thread.currentThread().isInterrupted()) {
        throw new AssertionError("interrupted while waiting: " + what);
      }
      LockSupport.parkNanos(TimeUnit.MILLISECONDS.toNanos(pauseMs));
      pauseMs = Math.min(2 * pauseMs, LAST_PAUSE_MS);
    }
  }
}

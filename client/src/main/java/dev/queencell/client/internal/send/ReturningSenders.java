package dev.queencell.client.internal.send;

/**
 * Holds a push back briefly for the threads whose sends the last push has completed. Busy threads
 * send again at once. Without the wait they would just miss the next push, and so split into two
 * groups that take turns, each send taking two round trips. A lone sender never waits. The {@link
 * Outbox}'s lock guards it.
 */
final class ReturningSenders {
  private static final long WAIT_NANOS_MAX = 2_000_000;

  /** The wait is at most this part of the last push's time, in case nobody returns. */
  private static final int PUSH_TIME_DIVISOR = 4;

  private int expected;
  private long deadlineNanos;

  void released(int senders, long pushNanos, long nowNanos) {
    expected = senders;
    deadlineNanos = nowNanos + Math.min(WAIT_NANOS_MAX, pushNanos / PUSH_TIME_DIVISOR);
  }

  /** Counts a send, whichever thread made it; true if it is the last that was expected. */
  boolean arrived() {
    return expected > 0 && --expected == 0;
  }

  /** How long the next push waits; not at all unless positive. */
  long waitNanos(long nowNanos) {
    return expected == 0 ? 0 : deadlineNanos - nowNanos;
  }
}

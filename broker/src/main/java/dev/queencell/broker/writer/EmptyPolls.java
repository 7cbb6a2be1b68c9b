package dev.queencell.broker.writer;

/**
 * Notices a group whose consumers poll without {@code wait} far more often than messages come.
 * Their empty answers would cost more than the messages. While messages flow, such a pop waits
 * briefly for the next ones. Used by the writer's thread.
 */
final class EmptyPolls {
  /** A group gets one empty answer at once in this time, and saves up a hundred. */
  private static final long ANSWER_NANOS = 2_000_000;

  private static final long SAVED_NANOS_MAX = 100 * ANSWER_NANOS;

  private boolean served;
  private long servedNanos;
  private long spentNanos;

  void served(long nanoTime) {
    if (!served) {
      spentNanos = nanoTime - SAVED_NANOS_MAX;
    }
    served = true;
    servedNanos = nanoTime;
  }

  /** Whether a pop that finds nothing is held; if not, its empty answer is counted. */
  boolean holds(long nanoTime, long holdNanos) {
    if (!served || nanoTime - servedNanos >= holdNanos) {
      return false;
    }
    long savedNanos = Math.min(nanoTime - spentNanos, SAVED_NANOS_MAX);
    if (savedNanos < ANSWER_NANOS) {
      return true;
    }
    spentNanos = nanoTime - savedNanos + ANSWER_NANOS;
    return false;
  }
}

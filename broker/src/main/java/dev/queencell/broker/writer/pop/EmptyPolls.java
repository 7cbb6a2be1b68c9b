package dev.queencell.broker.writer.pop;

import dev.queencell.platform.share.Throttle;

/**
 * Notices a group whose consumers poll without {@code wait} far more often than messages come.
 * Their empty answers would cost more than the messages. While messages flow, such a pop waits
 * briefly for the next ones.
 */
final class EmptyPolls {
  private static final int RESPONSES_PER_SECOND = 500;
  private static final int RESPONSES_BURST = 100;

  /** The empty answers that the group gets without a hold; null until it is first served. */
  private Throttle responses;

  private long servedNanos;

  /** Notes that a pop of the group has got messages. */
  void served(long nanoTime) {
    if (responses == null) {
      responses = new Throttle(RESPONSES_PER_SECOND, RESPONSES_BURST, nanoTime);
    }
    servedNanos = nanoTime;
  }

  /** Whether a pop that finds nothing is held; if not, its empty answer is counted. */
  boolean holds(long nanoTime, long holdNanos) {
    boolean messagesFlow = responses != null && nanoTime - servedNanos < holdNanos;
    return messagesFlow && !responses.tryTake(1, nanoTime);
  }
}

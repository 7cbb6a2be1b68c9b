package dev.queencell.broker.writer.pop;

import dev.queencell.platform.share.Throttle;

/**
 * Detects a consumer group that polls without {@code wait} far more often than messages arrive, so
 * that its empty responses would cost more than the messages. While messages flow, such a pop is
 * held briefly for the next ones.
 */
final class EmptyPolls {
  private static final int RESPONSES_PER_SECOND = 500;
  private static final int RESPONSES_BURST = 100;

  /** A token bucket of empty responses without a hold; null until the group is first served. */
  private Throttle responses;

  private long servedNanos; // When a pop last got messages.

  void served(long nanoTime) {
    if (responses == null) {
      responses = new Throttle(RESPONSES_PER_SECOND, RESPONSES_BURST, nanoTime);
    }
    servedNanos = nanoTime;
  }

  /** Whether a pop that finds nothing is held; if not, its empty response is counted. */
  boolean holds(long nanoTime, long holdNanos) {
    boolean messagesFlow = responses != null && nanoTime - servedNanos < holdNanos;
    return messagesFlow && !responses.tryTake(1, nanoTime);
  }
}

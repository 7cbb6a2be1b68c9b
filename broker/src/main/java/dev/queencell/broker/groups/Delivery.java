package dev.queencell.broker.groups;

import dev.queencell.broker.writer.GroupCursor;
import java.time.Instant;

/**
 * The state of delivery of the next message at a cursor.
 *
 * @param leaseExpiresAt null without a lease
 * @param attempts deliveries of the message so far
 * @param failures counted towards {@code retryLimit}
 * @param retryAt the end of a {@code retryDelay}; null outside of one
 * @param gathering {@code windowBuffer} holds the message back
 */
public record Delivery(
    Instant leaseExpiresAt, int attempts, int failures, Instant retryAt, boolean gathering) {
  private static final Delivery NONE = new Delivery(null, 0, 0, null, false);

  /** On the writer's thread. */
  static Delivery of(GroupCursor cursor) {
    if (cursor.lease == null && !cursor.hasPending()) {
      return NONE;
    }
    long nanoTime = System.nanoTime();
    long untilRetry = cursor.untilRetryNanos(nanoTime);
    return new Delivery(
        cursor.lease == null
            ? null
            : Instant.now().plusNanos(cursor.lease.deadlineNanos - nanoTime),
        cursor.lease != null || cursor.attemptBase == cursor.nextWanted() ? cursor.attempts : 0,
        cursor.retries,
        untilRetry == 0 ? null : Instant.now().plusNanos(untilRetry),
        cursor.isGathering());
  }

  /** Whether an earlier delivery ended without completing the message. */
  boolean isRepeated() {
    return failures > 0 || retryAt != null || attempts > (leaseExpiresAt == null ? 0 : 1);
  }
}

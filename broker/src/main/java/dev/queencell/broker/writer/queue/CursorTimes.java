package dev.queencell.broker.writer.queue;

/**
 * When a consumer group's cursor will next have something to deliver or to expire. Those who move
 * its partition or its tenant out of memory ask this, so that they can bring it back in time. All
 * times are broker time.
 */
public interface CursorTimes {
  /** No message can be delivered before this time; 0 if nothing is known. */
  long blockedUntilMicros();

  /** No new (never delivered) message is due before this time; 0 if nothing is known. */
  long delayedUntilMicros();

  boolean isDelayed();

  /** Whether some pending message is not known to be delayed. */
  boolean hasDue();

  /** When the next waiting message falls due; {@code Long.MAX_VALUE} if none waits. */
  default long nextWaitingDueMicros() {
    return Long.MAX_VALUE;
  }

  /** When an open message without a lease next falls due or expires, or {@code Long.MAX_VALUE}. */
  default long nextDueOrExpiryMicros() {
    return Long.MAX_VALUE;
  }

  /** Whether the next new message is a job that could not be deferred for lack of storage. */
  default boolean isDeferralRefused() {
    return false;
  }

  /** When the cursor next changes by itself; {@code Long.MAX_VALUE} for never. */
  long wakeMicros();

  /** Whether a lease or a timeout is under way, which the cursor's rows could not bring back. */
  boolean needsMemory();
}

package dev.queencell.broker.writer.jobs;

import dev.queencell.broker.writer.jobs.OpenMessage.State;
import dev.queencell.broker.writer.queue.GroupCursor.Head;
import dev.queencell.broker.writer.queue.GroupCursor.Hold;

/**
 * Chooses the message whose age is reported as a consumer group's lag in one partition ({@link
 * MessageCursor}), and describes that message's delivery state. Changes nothing.
 */
public record MessageStatus(MessageCursor cursor) {
  Head head() {
    return head(first());
  }

  /**
   * The open message by which lag is judged; null for the first new message. Without order that is
   * the oldest one that is due, and while none is due the one that comes next.
   */
  private OpenMessage first() {
    if (cursor.keepsOrder()) {
      return earlier(cursor.open.after(-1), cursor.offloaded().firstRedelivery());
    }
    var deferred = cursor.offloaded().firstDeferred();
    var first = earlier(cursor.open.firstNotWaiting(), cursor.offloaded().firstRedelivery());
    if (deferred != null && deferred.dueMicros <= cursor.nowMicros()) {
      deferred.become(State.VISIBLE);
      first = first == null || since(deferred) < since(first) ? deferred : first;
    }
    long newDueMicros = cursor.firstNewDueMicros();
    if (first != null) {
      return newDueMicros != 0 && newDueMicros <= since(first) ? null : first;
    }
    first = cursor.open.waiting.isEmpty() ? null : cursor.open.waiting.first();
    if (first == null || (deferred != null && deferred.dueMicros < first.dueMicros)) {
      first = deferred;
    }
    return first == null || (cursor.undelivered() > 0 && newDueMicros < first.dueMicros)
        ? null
        : first;
  }

  /** The message with the lower offset; either may be null. */
  private static OpenMessage earlier(OpenMessage one, OpenMessage other) {
    return one == null || (other != null && other.offset < one.offset) ? other : one;
  }

  private long since(OpenMessage message) {
    return cursor.keepsOrder()
        ? message.createdAtMicros
        : message.sinceMicros(cursor.options().delaysMessages());
  }

  /**
   * The oldest open message, if it must be reported beside the head by which lag is judged; else
   * null. It is left out if it is that head, unless it waits for a retry in an unordered queue. The
   * deferred message that falls due first stands for all deferred ones.
   */
  public OpenMessage oldestBeside(Head head) {
    var oldest =
        earlier(
            earlier(cursor.open.after(-1), cursor.offloaded().firstRedelivery()),
            cursor.offloaded().firstDeferred());
    boolean retries = oldest != null && !cursor.keepsOrder() && awaitsRetry(oldest);
    return oldest == null || (oldest.offset == head.offset() && !retries) ? null : oldest;
  }

  private static boolean awaitsRetry(OpenMessage message) {
    return message.state() == State.WAITING && message.wasDelivered();
  }

  /** The delivery of an open message, or for null of the first new one. */
  public Head head(OpenMessage message) {
    if (message == null) {
      return Head.undelivered(cursor.nextWanted(), cursor.isLimited());
    }
    long leftNanos = Math.max(0, message.dueMicros - cursor.nowMicros()) * 1_000;
    boolean leased = message.state() == State.LEASED;
    boolean wasDelayed =
        message.state() == State.WAITING || (message.deferred && message.deliveries == 0);
    return new Head(
        message.offset,
        wasDelayed && !cursor.keepsOrder() ? message.dueMicros : 0,
        since(message),
        leased
            ? new Hold(message.leaseId, message.holder, message.leasedAtMicros, leftNanos)
            : Hold.NONE,
        message.deliveries,
        message.failures,
        awaitsRetry(message) ? leftNanos : 0,
        // Only a postponement leaves a message that was delivered without an attempt.
        message.deliveries == 0 && message.wasDelivered() ? message.dueMicros : 0,
        cursor.isLimited());
  }
}

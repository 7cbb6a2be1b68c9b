package dev.queencell.broker.writer.span;

import dev.queencell.broker.engine.JobState;
import dev.queencell.broker.engine.ReadPosition;
import dev.queencell.broker.writer.queue.CursorStatus;
import dev.queencell.broker.writer.queue.CursorTimes;

/**
 * Answers read-only questions about a {@link SpanCursor}, so that callers need not know how a queue
 * delivers. Group status and message lookups ask the {@code CursorStatus}. Code that moves a
 * partition or a tenant out of memory asks the {@code CursorTimes}, to bring it back in time.
 *
 * <p>Only a lease's expiry needs the writer at a fixed time ({@code wakeMicros}). The end of a
 * suspension just lets pops deliver again; {@code blockedUntilMicros} tells when that is.
 */
record SpanStatus(SpanCursor cursor, SpanLeases leases) implements CursorStatus, CursorTimes {

  @Override
  public Head head() {
    long now = leases.nanoTime();
    long offset = cursor.nextWanted();
    var lease = cursor.lease;
    var hold =
        lease == null ? Hold.NONE : new Hold(lease.id, lease.holder, 0, lease.deadlineNanos - now);
    int attempts = lease != null || cursor.attemptBase == offset ? cursor.attempts : 0;
    var suspension = cursor.suspension();
    long retryInNanos = suspension.awaitsRetry() ? Math.max(0, suspension.wakeup().at - now) : 0;
    // The zeros and the false fill fields that apply only to queues that lease single messages.
    return new Head(offset, 0, 0, hold, attempts, cursor.headFailures(), retryInNanos, 0, false);
  }

  @Override
  public ReadPosition position() {
    long leftNanos = cursor.lease == null ? 0 : cursor.lease.deadlineNanos - leases.nanoTime();
    var expiresAt = leases.instantIn(leftNanos);
    return new ReadPosition.Span(
        cursor.group.name, cursor.committed(), leftNanos > 0 ? cursor.lease.end : -1, expiresAt);
  }

  @Override
  public boolean mayGiveUp(long offset) {
    long head = cursor.nextWanted();
    return cursor.group.conflates() ? offset >= head : offset == head;
  }

  @Override
  public JobState stateAt(long offset, JobState undelivered, long nowMicros) {
    if (cursor.hasCompleted(offset)) {
      return JobState.FINISHED;
    }
    return offset <= cursor.leaseEnd() ? JobState.IN_LEASED_SPAN : undelivered;
  }

  @Override
  public boolean wasDelivered() {
    return cursor.attemptBase >= 0;
  }

  @Override
  public long passedByPops() {
    return cursor.passed();
  }

  @Override
  public int failuresOf(long offset) {
    return cursor.headFailures(); // A span has one count for all its messages.
  }

  @Override
  public long blockedUntilMicros() {
    return cursor.suspension().untilMicros();
  }

  @Override
  public long delayedUntilMicros() {
    return blockedUntilMicros(); // A suspension holds back new messages and retries alike.
  }

  @Override
  public boolean isDelayed() {
    return delayedUntilMicros() > cursor.group.nowMicros();
  }

  @Override
  public boolean hasDue() {
    return !isDelayed() && !cursor.hasOnlyWaiting();
  }

  @Override
  public long wakeMicros() {
    return cursor.lease == null ? Long.MAX_VALUE : leases.microsAt(cursor.lease.deadlineNanos);
  }

  @Override
  public boolean needsMemory() {
    // An ended lease is kept a while, for transactions that have yet to acknowledge its messages.
    return cursor.lease != null || leases.endedNeedMemory(cursor);
  }
}

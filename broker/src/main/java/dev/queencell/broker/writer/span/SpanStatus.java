package dev.queencell.broker.writer.span;

import dev.queencell.broker.engine.JobState;
import dev.queencell.broker.engine.ReadPosition;
import dev.queencell.broker.engine.RetentionCommands.Head;
import dev.queencell.broker.writer.queue.CursorStatus;
import dev.queencell.broker.writer.queue.CursorTimes;

/**
 * What a {@link SpanCursor} shows to lists and lookups, and when it next changes by itself, which
 * decides if it may leave memory. Only a lease's expiry is such a change. A suspension blocks new
 * and repeated messages alike, until a time that the caller must note if it awaits them.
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
    // Only a lease for each message knows the zeros: leasedAtMicros above, and here dueMicros,
    // sinceMicros and postponedUntilMicros. The false says that no limit holds a span back.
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
  public boolean mayGiveUp(long offset) { // Whether a user may dead-letter it by hand.
    long head = cursor.nextWanted();
    return cursor.group.conflation() ? offset >= head : offset == head;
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
    return cursor.attemptBase >= 0; // The first offset of the last delivered batch, or -1.
  }

  @Override
  public long passedByPops() {
    return cursor.passed(); // For a span, the committed offset.
  }

  @Override
  public int failuresOf(long offset) {
    return cursor.headFailures(); // A span has one count for all its messages.
  }

  @Override
  public long blockedUntilMicros() {
    return cursor.suspension().untilMicros(); // 0 unless the cursor is suspended.
  }

  @Override
  public long delayedUntilMicros() {
    return blockedUntilMicros();
  }

  @Override
  public boolean isDelayed() {
    return delayedUntilMicros() > cursor.group.nowMicros();
  }

  @Override
  public boolean hasDue() {
    return !isDelayed() && !cursor.isWaiting(); // Here: some are pending, leased or not.
  }

  @Override
  public long wakeMicros() {
    return cursor.lease == null ? Long.MAX_VALUE : leases.microsAt(cursor.lease.deadlineNanos);
  }

  @Override
  public boolean needsMemory() {
    return cursor.lease != null || leases.endedNeedMemory(cursor); // For late transactions.
  }
}

package dev.queencell.broker.writer.span;

import dev.queencell.broker.engine.JobState;
import dev.queencell.broker.engine.ReadPosition;
import dev.queencell.broker.engine.RetentionCommands.Head;
import dev.queencell.broker.writer.queue.CursorStatus;
import dev.queencell.broker.writer.queue.CursorTimes;

/**
 * What a {@link SpanCursor} shows, and when it next changes: both follow from its one lease and its
 * suspension.
 */
record SpanStatus(SpanCursor cursor, SpanLeases leases) implements CursorStatus, CursorTimes {

  @Override
  public Head head() {
    long nanoTime = leases.nanoTime();

    return new Head(
        cursor.nextWanted(),
        0,
        0,
        cursor.lease == null
            ? Hold.NONE
            : new Hold(
                cursor.lease.id, cursor.lease.holder, 0, cursor.lease.deadlineNanos - nanoTime),
        cursor.lease != null || cursor.attemptBase == cursor.nextWanted() ? cursor.attempts : 0,
        cursor.headFailures(),
        cursor.suspension().awaitsRetry()
            ? Math.max(0, cursor.suspension().wakeup().at - nanoTime)
            : 0,
        0,
        false);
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
    return cursor.group.conflation()
        ? offset >= cursor.nextWanted()
        : offset == cursor.nextWanted();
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
    return cursor.headFailures();
  }

  @Override
  public long blockedUntilMicros() {
    return cursor.suspension().untilMicros();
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
    return !isDelayed() && !cursor.isWaiting();
  }

  @Override
  public long wakeMicros() {
    return cursor.lease == null ? Long.MAX_VALUE : leases.microsAt(cursor.lease.deadlineNanos);
  }

  @Override
  public boolean needsMemory() {
    return cursor.lease != null || leases.endedNeedMemory(cursor);
  }
}

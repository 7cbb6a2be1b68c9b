package dev.queencell.broker.writer.span;

import dev.queencell.broker.storage.Rows.CursorRow;
import dev.queencell.broker.storage.Rows.RetryRow;
import dev.queencell.broker.writer.queue.StateInput;
import dev.queencell.broker.writer.queue.StateOutput;
import dev.queencell.broker.writer.queue.StoredCursor;
import dev.queencell.broker.writer.queue.Suspension;

/**
 * Rebuilds a {@link SpanCursor} for loaders, which know only {@code StoredCursor}. A {@code
 * CursorRow} has the lease and the delivery counts; a {@code RetryRow}, if any, has the backoff and
 * the search for a poison message. When a tenant leaves memory, {@code save} keeps what no row has,
 * such as the leases' keys and recently ended leases, and {@code restore} adds it after the rows.
 *
 * <p>A detached partition may be built only to be listed, so it must have no wakeup until it joins
 * the queue, which calls {@code attach}.
 */
record StoredSpan(SpanCursor cursor, SpanLeases leases) implements StoredCursor {
  @Override
  public void load(CursorRow row) {
    var state = row.spanState();
    cursor.attempts = state.attempts();
    cursor.attemptBase = state.attemptBase();
    cursor.retries = state.retries();
    if (state.leaseId() != null) {
      long deadlineNanos = leases.deadlineNanos(state.leaseUntilMicros());
      cursor.lease = new Lease(state.leaseId(), state.leaseEnd(), deadlineNanos);
      leases.indexAndScheduleExpiry(cursor);
    }
  }

  @Override
  public void takeOverRow() {
    cursor.hasStoredRetry = true; // The row may still have the failures of an earlier time as span.
  }

  @Override
  public void load(RetryRow row) {
    cursor.unanswered = row.unanswered();
    cursor.singlyUpTo = row.singlyUpTo();
    cursor.singlyAfterFailure = row.singlyAfterFailure();
    cursor.hasStoredRetry = true;
    boolean backsOff = row.retryAtMicros() > leases.microsAt(leases.nanoTime());
    if (backsOff) {
      cursor.suspendUntil(Suspension.Why.RETRY, row.retryAtMicros());
      if (cursor.partition.isDetached()) {
        cursor.suspension().wakeup().cancel(); // attach() sets it again.
      }
    }
  }

  @Override
  public void attach() {
    StoredCursor.super.attach();
    if (cursor.suspension().isOn()) {
      cursor.suspendUntil(cursor.suspension().why(), cursor.suspension().untilMicros());
    }
  }

  @Override
  public boolean hasStateToSave() {
    return StoredCursor.super.hasStateToSave()
        || cursor.lease != null
        || leases.keepsEndedLeases(cursor);
  }

  @Override
  public void save(StateOutput out) {
    StoredCursor.super.save(out);
    leases.save(cursor, out);
  }

  @Override
  public void restore(StateInput in) {
    StoredCursor.super.restore(in);
    leases.restore(cursor, in);
  }

  @Override
  public void applyMissedSeek(long passed) {
    cursor.singlyUpTo = -1;
    StoredCursor.super.applyMissedSeek(passed);
  }

  @Override
  public void writeRelaxedLease() {
    if (cursor.lease != null && cursor.lease.unwritten) {
      cursor.markDirty();
    }
  }
}

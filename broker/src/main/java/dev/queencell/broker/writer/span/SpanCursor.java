package dev.queencell.broker.writer.span;

import dev.queencell.broker.engine.TransactionKey;
import dev.queencell.broker.journal.Commit;
import dev.queencell.broker.store.Rows.CursorRow;
import dev.queencell.broker.store.Rows.RetryRow;
import dev.queencell.broker.store.Rows.SpanState;
import dev.queencell.broker.writer.queue.CursorStatus;
import dev.queencell.broker.writer.queue.CursorTimes;
import dev.queencell.broker.writer.queue.Group;
import dev.queencell.broker.writer.queue.GroupCursor;
import dev.queencell.broker.writer.queue.Partition;
import dev.queencell.broker.writer.queue.Seek;
import dev.queencell.broker.writer.queue.StoredCursor;
import dev.queencell.broker.writer.queue.Suspension;
import java.util.UUID;

/**
 * A consumer group's position in one partition under the delivery mode {@code span}: one consumer
 * at a time leases the consecutive messages after the cursor, and an acknowledgement completes all
 * messages up to its own.
 */
public final class SpanCursor extends GroupCursor {

  Lease lease;

  /** Delivery attempts of the batch that began at {@link #attemptBase}. */
  int attempts;

  long attemptBase = -1;

  /** The failures of the batch at the cursor that count towards {@code retryLimit}. */
  int retries;

  /** Leases in a row that expired without an acknowledgement, see {@code LeaseExpiry}. */
  int unanswered;

  /** Up to this offset each lease covers one message, to find the poison one; else -1. */
  long singlyUpTo = -1;

  /** The cursor's row has a {@link RetryRow} that is not empty. */
  boolean hasStoredRetry;

  private final SpanLeases leases;

  public SpanCursor(SpanLeases leases, Group group, Partition partition, long committed) {
    super(group, partition, committed);
    this.leases = leases;
  }

  @Override
  public CursorStatus status() {
    return new SpanStatus(this, leases);
  }

  @Override
  public CursorTimes times() {
    return new SpanStatus(this, leases);
  }

  @Override
  public StoredCursor stored() {
    return new StoredSpan(this, leases);
  }

  @Override
  public boolean isHeld() {
    return lease != null || super.isHeld();
  }

  @Override
  protected void pass(long last) {
    completeUpTo(last);
    attempts = 0;
    retries = 0;
    unanswered = 0;
  }

  void deliver(Lease next) {
    long start = nextWanted();
    if (attemptBase == start) {
      attempts = Math.max(1, attempts + 1);
    } else {
      // Expired leases and failures of a deleted message don't count against the next message.
      unanswered = 0;
      retries = headFailures();
      attempts = 1;
    }
    attemptBase = start;
    lease = next;
    lease.unwritten = options().relaxesLeases();
    leases.watch(this);
  }

  /**
   * Completes the messages up to an offset, and sets the failures of the batch that now begins at
   * the cursor. Returns whether either has changed.
   */
  boolean acknowledge(long upTo, int failures) {
    boolean changes = upTo != committed() || failures != retries;
    completeUpTo(upTo);
    retries = failures;
    return changes;
  }

  /** Notes that a consumer has responded, which ends a row of expired leases. */
  void answered() {
    if (unanswered > 0) {
      unanswered = 0;
      markDirty();
    }
  }

  /** Takes back the last attempt, whose messages never ran. */
  void uncountAttempt() {
    attempts = Math.max(0, attempts - 1);
  }

  @Override
  public long deliverable() {
    // Of a conflated partition only the newest message is delivered.
    return group.conflation() ? Math.min(1, undelivered()) : undelivered();
  }

  @Override
  protected boolean isIdle(long nowMicros) {
    return lease == null;
  }

  @Override
  public Renewal renew(UUID leaseId, int seconds) {
    long now = leases.nanoTime();
    if (!lease.isLive(now)) {
      return new Renewal(0, Long.MAX_VALUE);
    }
    long wished = now + seconds * 1_000_000_000L;
    if (wished - lease.deadlineNanos > 0) {
      lease.deadlineNanos = wished;
      markDirty();
    }
    return new Renewal(1, lease.deadlineNanos - now);
  }

  /** Ends the lease at no cost in attempts, if that pop took it; a number of 0 matches any. */
  @Override
  public void giveBack(UUID leaseId, long popNumber) {
    if (popNumber == 0 || lease.popNumber == 0 || lease.popNumber == popNumber) {
      uncountAttempt();
      endLease(leaseId);
    }
  }

  boolean endLease(UUID leaseId) {
    if (lease == null || (leaseId != null && !leaseId.equals(lease.id))) {
      return false;
    }
    leases.release(this);
    markDirty();
    markReady();
    return true;
  }

  /**
   * As {@link #retries}, but 0 if no lease is live and retention has deleted the first message of
   * the batch that failed.
   */
  int headFailures() {
    long head = nextWanted();
    return lease == null && head != attemptBase && head > committed() + 1 ? 0 : retries;
  }

  @Override
  protected void reset(long newCommitted, Seek seek) {
    leases.release(this);
    if (newCommitted < committed()) {
      leases.forgetEnded(this);
    }
    seekTo(newCommitted);
    pass(newCommitted);
    singlyUpTo = -1;
    markReady();
  }

  @Override
  public void reconsider() {
    if (lease != null && lease.unwritten && !options().relaxesLeases()) {
      markDirty();
    }
    markReady();
  }

  @Override
  public void discard() {
    leases.release(this);
    leases.forgetEnded(this);
  }

  @Override
  protected long heldBytes() {
    return lease == null ? 0 : lease.heapBytes();
  }

  void chargeLease() {
    partition.queue.charge.hold(heldBytes() - lease.chargedBytes);
    lease.chargedBytes = lease.heapBytes();
  }

  /** As {@link Lease#find} in the live lease; charges the index that the search may build. */
  long findLeased(TransactionKey key, long above) {
    long offset = lease.find(key, above);
    chargeLease();
    return offset;
  }

  /** The last leased offset; -1 without a lease. */
  long leaseEnd() {
    return lease == null ? -1 : lease.end;
  }

  @Override
  public long processing() {
    return lease == null
        ? 0
        : Math.max(0, lease.end - Math.max(committed(), partition.firstOffset() - 1));
  }

  @Override
  protected void written(Commit rows) {
    if (lease != null) {
      lease.unwritten = false;
    }
    long retryAtMicros = suspension().awaitsRetry() ? suspension().untilMicros() : 0;
    long singly = singlyUpTo > committed() ? singlyUpTo : -1;
    boolean hasRetry = unanswered > 0 || singly >= 0 || retryAtMicros != 0;
    if (hasRetry || hasStoredRetry) {
      rows.open.retries.add(
          new RetryRow(partition.id, group.id, unanswered, singly, retryAtMicros));
    }
    hasStoredRetry = hasRetry;
  }

  @Override
  public CursorRow toRow() {
    boolean leased = lease != null;
    var state =
        new SpanState(
            leased ? lease.id : null,
            leaseEnd(),
            leased ? leases.microsAt(lease.deadlineNanos) : 0,
            attempts,
            attemptBase,
            retries);
    return CursorRow.ofSpan(partition.id, group.id, revision(), committed(), state);
  }

  @Override
  protected void suspendUntil(Suspension.Why why, long micros) {
    leases.suspendUntil(this, why, micros);
  }
}

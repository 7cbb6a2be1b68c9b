package dev.queencell.broker.writer.span;

import dev.queencell.broker.engine.TransactionKey;
import dev.queencell.broker.storage.Rows.CursorRow;
import dev.queencell.broker.storage.Rows.RetryRow;
import dev.queencell.broker.storage.Rows.SpanState;
import dev.queencell.broker.storage.journal.Commit;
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
 * A consumer group's position in one partition under the delivery mode {@code span}. {@link
 * #deliver} gives it a lease, until an acknowledgement, an expiry, {@link #giveBack} or a seek.
 *
 * <p>The span at the head comes again until it is completed, so the cursor counts what became of
 * it. {@link #attempts} sets the backoff. {@link #retries} and {@link #unanswered} each have a
 * limit at which a message is given up. They are separate because a worker that is killed says
 * little about its messages. {@code SpanAcks} and {@code SpanLeases} change these counts too.
 */
public final class SpanCursor extends GroupCursor {
  Lease lease; // Null without one; past its deadline it stays until SpanLeases expires it.

  /** Deliveries of the span that begins at {@link #attemptBase}; shown to consumers. */
  int attempts;

  long attemptBase = -1; // The first offset of the last delivered span; -1 before any.

  /** The failures since the first unfinished message became the first; see {@code retryLimit}. */
  int retries;

  /** Leases in a row that expired without an acknowledgement, see {@code LeaseExpiry}. */
  int unanswered;

  /** Up to this offset each message gets a pop of its own, to find the poison one; else -1. */
  long singlyUpTo = -1;

  /**
   * A failed batch has set {@link #singlyUpTo}, so nothing says that its messages crash workers.
   */
  boolean singlyAfterFailure;

  /** Whether it has a {@link RetryRow}, which stores the three fields above and a backoff's end. */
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
    boolean isRedelivery = attemptBase == start;
    if (isRedelivery) {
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
    leases.indexAndScheduleExpiry(this);
  }

  /** Completes up to an offset, and sets the failures of what follows; true if either changed. */
  boolean acknowledge(long upTo, int failures) {
    boolean changes = upTo != committed() || failures != retries;
    completeUpTo(upTo);
    retries = failures;
    return changes;
  }

  /** Gives each message up to an offset a pop of its own, to find the poison one. */
  void deliverSingly(long upTo, boolean afterFailure) {
    if (upTo > Math.max(singlyUpTo, committed())) {
      singlyUpTo = upTo;
      singlyAfterFailure = afterFailure;
      markDirty();
    }
  }

  /** Whether the first unfinished message gets a pop of its own. */
  boolean comesAlone() {
    return nextWanted() <= singlyUpTo;
  }

  void resetExpiries() {
    if (unanswered > 0) {
      unanswered = 0;
      markDirty();
    }
  }

  void uncountAttempt() {
    attempts = Math.max(0, attempts - 1);
  }

  @Override
  public long deliverable() {
    return group.conflates() ? Math.min(1, undelivered()) : undelivered();
  }

  @Override
  protected boolean isIdle(long nowMicros) {
    return lease == null;
  }

  @Override
  public Renewal renew(UUID leaseId, int seconds) {
    long now = leases.nanoTime();
    if (!lease.isLive(now)) {
      return new Renewal(/* count= */ 0, /* earliestNanos= */ Long.MAX_VALUE);
    }
    long wished = now + seconds * 1_000_000_000L;
    if (wished - lease.deadlineNanos > 0) {
      lease.deadlineNanos = wished;
      markDirty();
    }
    return new Renewal(/* count= */ 1, lease.deadlineNanos - now);
  }

  /** Undoes a delivery, unless another pop has taken the lease. */
  @Override
  public void giveBack(UUID leaseId, long popNumber) {
    if (popNumber == ANY_POP || lease.popNumber == 0 || lease.popNumber == popNumber) {
      uncountAttempt();
      endLease(leaseId);
    }
  }

  /** Ends a lease, or any for null; false without one. */
  boolean endLease(UUID leaseId) {
    if (lease == null || (leaseId != null && !leaseId.equals(lease.id))) {
      return false;
    }
    leases.release(this);
    markDirty();
    markReady();
    return true;
  }

  /** As {@link #retries}, but 0 if no lease runs and retention has deleted the failed message. */
  int headFailures() {
    long head = nextWanted();
    return lease == null && head != attemptBase && head > committed() + 1 ? 0 : retries;
  }

  @Override
  protected void applySeek(long newCommitted, Seek seek) {
    leases.release(this);
    if (newCommitted < committed()) { // Completed messages will come again.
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

  void chargeLeaseHeap() {
    partition.queue.charge.addHeldBytes(heldBytes() - lease.chargedBytes);
    lease.chargedBytes = lease.heapBytes();
  }

  /** As {@link Lease#find}; charges the tenant for the heap of the index that it may build. */
  long findLeased(TransactionKey key, long above) {
    long offset = lease.find(key, above);
    chargeLeaseHeap();
    return offset;
  }

  long leaseEnd() {
    return lease == null ? -1 : lease.end;
  }

  @Override
  public long leasedCount() {
    long completedOrDeleted = Math.max(committed(), partition.firstOffset() - 1);
    return lease == null ? 0 : Math.max(0, lease.end - completedOrDeleted);
  }

  @Override
  public boolean hasLease() {
    return lease != null;
  }

  @Override
  protected void addDetailRows(Commit rows, boolean mayLog) {
    if (lease != null) {
      lease.unwritten = false;
    }
    long retryAtMicros = suspension().awaitsRetry() ? suspension().untilMicros() : 0;
    long singly = singlyUpTo > committed() ? singlyUpTo : -1;
    boolean hasRetry = unanswered > 0 || singly >= 0 || retryAtMicros != 0;
    if (hasRetry || hasStoredRetry) { // An empty row clears the stored one.
      rows.open.retries.add(
          new RetryRow(
              partition.id,
              group.id,
              unanswered,
              singly,
              singly >= 0 && singlyAfterFailure,
              retryAtMicros));
    }
    hasStoredRetry = hasRetry;
  }

  @Override
  public CursorRow toRow() {
    boolean storesLease = lease != null && !lease.isClaim();
    var leaseId = storesLease ? lease.id : null;
    long untilMicros = storesLease ? leases.microsAt(lease.deadlineNanos) : 0;
    var state = new SpanState(leaseId, leaseEnd(), untilMicros, attempts, attemptBase, retries);
    return CursorRow.ofSpan(partition.id, group.id, revision(), committed(), state);
  }

  @Override
  protected void suspendUntil(Suspension.Why why, long micros) {
    leases.suspendUntil(this, why, micros);
  }
}

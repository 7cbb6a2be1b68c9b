package dev.queencell.broker.writer.queue;

import dev.queencell.broker.storage.QueueOptions;
import dev.queencell.broker.storage.Rows.CursorRow;
import dev.queencell.broker.storage.Segment;
import dev.queencell.broker.storage.journal.Commit;
import dev.queencell.platform.Counts;
import java.util.List;
import java.util.UUID;
import org.roaringbitmap.longlong.Roaring64NavigableMap;

/**
 * A consumer group's position in one partition, with the leases that its consumers hold there. Each
 * way of delivery ({@code span}, {@code jobs}) has a subclass, which only its own package sees.
 * What lists, timers and loads need of that is behind {@link #status}, {@link #times} and {@link
 * #stored}.
 *
 * <p>Three offsets ascend: the group needs no segment up to {@link #committed}, which is -1 at
 * first; messages up to {@link #passed} are completed or open; and {@link #nextWanted} is the next
 * one that retention has left. For spans, the first two are equal.
 *
 * <p>Pops don't poll cursors. A push, an acknowledgement, an expired lease or a finished read
 * {@linkplain #markReady marks one as ready}, and the writer then matches it with the waiting pops.
 */
public abstract class GroupCursor extends ReadyCursors.Entry {
  /** A message that is due within this time is not deferred, and its partition stays in memory. */
  public static final long DUE_LEAD_MICROS = 5_000_000;

  /** For {@link #giveBack}: whichever pop has taken the messages. */
  public static final long ANY_POP = 0;

  public final Group group;
  public final Partition partition;

  private long committed;

  /** A step other than a seek has moved {@link #committed} back since the last commit. */
  private boolean hasSlippedBack;

  int revision; // Counts the writes of the stored row; 0 while there is none.

  boolean isPushed; // A push has come since its last turn, so it may get the next one early.

  int indexInGroup; // The cursor's index in its group's list, for a removal without a search.

  boolean fetching; // The cursor's next segments are being read from PostgreSQL.

  boolean gone; // It is deleted or has left memory; no pending read or wakeup may revive it.

  private Suspension suspension = Suspension.NONE; // A pause until a deadline, or NONE.

  /** Segments that were read for the next delivery; kept here even if the cache evicts them. */
  List<Segment> fetched = List.of();

  boolean dirty; // The open commit will store the cursor, in its row or in the cursor log.

  int seekCount; // Counts seeks and purges; a read that began before one of them is discarded.

  long skipTo; // A read has found the offsets below this deleted; 0 when no gap is known.

  /** How many spans or messages a renewal found leased, and the time until the first expires. */
  public record Renewal(int count, long earliestNanos) {}

  public GroupCursor(Group group, Partition partition, long committed) {
    this.group = group;
    this.partition = partition;
    this.committed = committed;
  }

  public QueueOptions options() {
    return group.options();
  }

  public UUID tenant() {
    return partition.queue.tenant();
  }

  public abstract CursorStatus status();

  public abstract CursorTimes times();

  public abstract StoredCursor stored();

  /** Marks the cursor for the open commit, which writes or logs its state when it closes. */
  public void markDirty() {
    group.changed(this);
  }

  protected final void markGone() {
    gone = true;
  }

  /** Queues the cursor for a turn, if it has anything to deliver. */
  public void markReady() {
    if (needsTurn()) {
      group.rotation.offer(this);
      group.consumers.wakePopsFor(partition.name);
    }
  }

  /** Like {@link #markReady}, when the next new message may have changed, and so its due time. */
  public void followHead() {
    markReady();
  }

  /** Like {@link #isReady}, but also true behind a gap, so that a pop will {@link #skipDeleted}. */
  boolean needsTurn() {
    return !isHeld() && (deliverable() > 0 || isBehindGap());
  }

  /** Suspends delivery; the suspension's wakeup must end it. */
  public void suspend(Suspension next) {
    endSuspension();
    suspension = next;
  }

  /** Ends a suspension, whatever its reason; the caller marks the cursor ready. */
  public void endSuspension() {
    if (suspension.isOn()) {
      suspension.wakeup().cancel();
      suspension = Suspension.NONE;
    }
  }

  /** Blocks delivery until {@link #endFetch}; returns the cursor's {@link #seekCount}. */
  public int beginFetch() {
    fetching = true;
    group.readsUnderWay++;
    return seekCount;
  }

  /** Ends a read. The cursor is served first, before its segments leave the cache again. */
  public void endFetch() {
    fetching = false;
    group.readsUnderWay = Counts.add(group.readsUnderWay, -1, "a group's reads");
    if (isReady()) {
      group.rotation.putFirst(this);
    }
    group.consumers.wakePopsFor(partition.name);
  }

  /** The segment that holds an offset, if it is in memory; else null. */
  public Segment segmentAt(long offset) {
    for (var segment : fetched) {
      if (segment.holds(offset)) {
        return segment;
      }
    }
    return partition.cachedAt(offset);
  }

  /** Whether pops must skip the cursor, even with messages pending. */
  public boolean isHeld() {
    return fetching || suspension.isOn() || gone || group.isSeeding() || options().paused().pops();
  }

  /** The first job that was never handed out, or the first message of the next or current span. */
  public long nextWanted() {
    return Math.max(Math.max(passed() + 1, partition.firstOffset), skipTo);
  }

  /** The messages from {@link #nextWanted} on. */
  public long undelivered() {
    return Math.max(0, partition.nextOffset - nextWanted());
  }

  public long pending() {
    return undelivered() + openCount();
  }

  public boolean hasPending() {
    return pending() > 0;
  }

  /** Whether all pending messages, if any, are open and wait for a delay or a retry. */
  public boolean hasOnlyWaiting() {
    return pending() == waitingCount();
  }

  /** Whether a pop may find a message here now. */
  public boolean isReady() {
    return !isHeld() && deliverable() > 0;
  }

  private boolean isBehindGap() {
    return !gone && partition.isLogEmpty() && passed() + 1 < partition.nextOffset;
  }

  /** Moves the cursor to the end if retention has emptied the partition ahead of it. */
  public void skipDeleted() {
    if (isBehindGap()) {
      completeBelow(partition.nextOffset);
    }
  }

  /** Adds the offsets of open messages that may have copies; others may be among them. */
  protected void addCopiedOffsets(Roaring64NavigableMap offsets) {}

  // Position and counts.

  /** The group needs no segment up to this offset. */
  public final long committed() {
    return committed;
  }

  /** Moves {@link #committed} forward, over messages that are completed or have a copy. */
  protected final void completeUpTo(long offset) {
    hasSlippedBack |= offset < committed;
    committed = offset;
  }

  /** Moves {@link #committed} in either direction, as only a seek or a purge may. */
  protected final void seekTo(long offset) {
    committed = offset;
  }

  /** Whether the cursor's start is undecided: no commit has it, and it is not deleted. */
  public boolean isUnplaced() {
    return revision == 0 && !dirty && !gone;
  }

  /** Starts a cursor that {@link #isUnplaced} just after an offset, which a read has found. */
  public void startBehind(long offset) {
    seekTo(offset);
  }

  /** Why the position that a commit is about to store would skip or repeat messages; else null. */
  String takeFault() {
    boolean wentBack = hasSlippedBack;
    hasSlippedBack = false;
    if (committed < -1 || passed() >= partition.nextOffset) {
      return "is outside its partition, which ends before " + partition.nextOffset;
    }
    return wentBack ? "has moved back without a seek" : null;
  }

  /** The offset up to which every message is completed or open. */
  public long passed() {
    return committed;
  }

  /** Moves {@link #passed} on; the messages between that are not open count as completed. */
  protected abstract void pass(long last);

  /** Completes every message below an offset that is not open, with the open commit. */
  public void completeBelow(long next) {
    pass(next - 1);
    markDirty();
  }

  /** The most messages that a pop could get now, were the cursor not held. */
  public abstract long deliverable();

  /** The number of open messages; always 0 for a cursor that leases spans. */
  public int openCount() {
    return 0;
  }

  public int waitingCount() {
    return 0;
  }

  public abstract long leasedCount();

  /** Whether a consumer holds a lease here, even one without messages. */
  public boolean hasLease() {
    return leasedCount() > 0;
  }

  public boolean isPending(long offset) {
    return offset >= nextWanted();
  }

  /**
   * Whether the group is done with a message. While its start is being read, a cursor is put at the
   * partition's end, so nothing looks pending, but it has completed nothing.
   */
  public boolean hasCompleted(long offset) {
    return !isPending(offset) && !(isUnplaced() && (fetching || group.isSeeding()));
  }

  protected boolean needs(Segment segment) {
    return passed() < segment.end() - 1;
  }

  /** Whether nothing, such as a lease, would be lost if its empty partition were deleted. */
  protected abstract boolean isIdle(long nowMicros);

  /** The heap of the cursor's span lease, open messages, and delivery times under a rate limit. */
  protected abstract long heldBytes();

  // Consumers.

  /** Extends the deadlines of a lease; never shortens them. */
  public abstract Renewal renew(UUID leaseId, int seconds);

  /**
   * Ends a lease whose response never reached its consumer, so that no attempt is counted. Pops may
   * share a lease id, so {@code popNumber} says whose messages are meant.
   */
  public abstract void giveBack(UUID leaseId, long popNumber);

  /** Applies a seek or a purge; a read that has begun before is discarded. */
  public void move(long newCommitted, Seek seek) {
    endSuspension();
    skipTo = 0;
    seekCount++;
    applySeek(newCommitted, seek);
    partition.queue.size.recountSoon();
    markDirty();
  }

  /** Ends all leases and counts, and starts just after an offset. */
  protected abstract void applySeek(long newCommitted, Seek seek);

  /** Recomputes readiness and wakeups after a load, new options, or an expiry of segments. */
  public abstract void reconsider();

  /** Ends leases and wakeups without writing a row, since its group, partition or queue is gone. */
  public abstract void discard();

  // Rows.

  public abstract CursorRow toRow();

  /** Notes that a commit has the cursor, and adds the rows of what else has changed with it. */
  protected abstract void addDetailRows(Commit rows, boolean mayLog);

  /** Whether some leases have no row yet. {@link #addDetailRows} writes them unless it may log. */
  protected boolean hasLoggedLeases() {
    return false;
  }

  /** Suspends delivery with a wakeup that ends it; restores a saved suspension. */
  protected abstract void suspendUntil(Suspension.Why why, long micros);

  // What other packages read.

  protected final int revision() {
    return revision;
  }

  protected boolean isAtOpenLimit() {
    return false;
  }

  public boolean isFetching() {
    return fetching;
  }

  public boolean isGone() {
    return gone;
  }

  public Suspension suspension() {
    return suspension;
  }

  public List<Segment> fetched() {
    return fetched;
  }

  public boolean isDirty() {
    return dirty;
  }

  public int seekCount() {
    return seekCount;
  }
}

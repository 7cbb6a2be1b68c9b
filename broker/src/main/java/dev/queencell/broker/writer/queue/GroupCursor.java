package dev.queencell.broker.writer.queue;

import dev.queencell.broker.engine.ReadPosition;
import dev.queencell.broker.journal.Commit;
import dev.queencell.broker.store.Caller;
import dev.queencell.broker.store.QueueOptions;
import dev.queencell.broker.store.Rows.CursorRow;
import dev.queencell.broker.store.Segment;
import dev.queencell.broker.writer.clock.Wakeups;
import dev.queencell.platform.Counts;
import java.util.List;
import java.util.UUID;
import org.roaringbitmap.longlong.Roaring64NavigableMap;

/**
 * A consumer group's position in one partition, with the leases that its consumers hold there. One
 * subclass leases spans of consecutive messages, the other single messages; each has its own rules
 * for pops and acknowledgements.
 *
 * <p>Pops don't poll cursors. A push, an acknowledgement, an expired lease or a finished read
 * {@linkplain #markReady marks it as ready}, and the writer then matches it with the waiting pops.
 */
public abstract class GroupCursor extends ReadyCursors.Entry {
  /** A message that is due within this time is not deferred, and its partition is not paged out. */
  public static final long DUE_LEAD_MICROS = 5_000_000;

  private static final List<Suspension.Why> REASONS = List.of(Suspension.Why.values());

  public final Group group;
  public final Partition partition;

  private long committed;

  /** A step other than a seek has moved {@link #committed} back since the last commit. */
  private boolean hasSlippedBack;

  /** Number of the last write of the stored row; 0: there is none yet. */
  int revision;

  /** New messages wait at the limit of open messages ({@code OpenBudget}); never set for spans. */
  private boolean isAtOpenLimit;

  /** A push has come since the cursor's last turn, so it may get the next one early. */
  public boolean isPushed;

  /** The cursor's place among those of its group. */
  int indexInGroup;

  /** The cursor's next segments are being read from PostgreSQL. */
  public boolean fetching;

  /** The cursor was deleted; a pending read or wakeup must not revive it. */
  public boolean gone;

  /** The suspension of the partition's delivery; null for none. */
  private Suspension suspension;

  /** Segments that were read for the next delivery; kept here even if the cache evicts them. */
  public List<Segment> fetched = List.of();

  /** The open commit will write or log the cursor. */
  boolean dirty;

  /** Counts seeks and purges; a read that began before one of them is discarded. */
  int moves;

  /** Retention has deleted the offsets below this; 0 when no gap is known. */
  long skipTo;

  /**
   * A snapshot of the group's oldest uncompleted message in the partition, and of its delivery,
   * from which lag and status are reported.
   *
   * @param offset the partition's end without such a message
   * @param dueMicros when the message is due; 0 if that needs a read of its segment
   * @param sinceMicros when an open message was written or is due; 0 if that needs such a read
   * @param retryInNanos 0 outside of a {@code retryDelay}
   * @param postponedUntilMicros the end of the postponement of an open message that has not failed,
   *     until its next delivery; else 0
   * @param limited a limit of the partition, or the bound of open messages, holds messages back
   */
  public record Head(
      long offset,
      long dueMicros,
      long sinceMicros,
      Hold hold,
      int attempts,
      int failures,
      long retryInNanos,
      long postponedUntilMicros,
      boolean limited) {
    /** A message that no consumer has had, and whose times only its segment can tell. */
    public static Head undelivered(long offset, boolean limited) {
      return new Head(offset, 0, 0, Hold.NONE, 0, 0, 0, 0, limited);
    }
  }

  /**
   * The lease on a {@link Head}.
   *
   * @param holder the consumer; null after a crash
   * @param leasedAtMicros 0 for a span
   */
  public record Hold(UUID leaseId, Caller holder, long leasedAtMicros, long leftNanos) {
    public static final Hold NONE = new Hold(null, null, 0, 0);
  }

  /**
   * A pause in a partition's delivery to a group, until a deadline. After a crash the partition is
   * tried at once, unless it awaits a retry, and is suspended again if the reason still holds.
   *
   * @param wakeup ends the pause
   */
  public record Suspension(Why why, Wakeups.Wakeup<Runnable> wakeup) {
    /** Why the delivery of a partition is paused. */
    public enum Why {
      /** The partition's next message is not due yet. */
      DELAY,
      /** Messages gather for a fuller batch. */
      WINDOW,
      /** The partition's last delivery failed. */
      RETRY,
      /** The partition has had all deliveries that {@code partitionRate} allows. */
      RATE
    }
  }

  /** How often a message was delivered, and when first; {@code leaseId} is null if unleased. */
  public record Deliveries(int count, long firstMicros, UUID leaseId, long createdAtMicros) {}

  /**
   * The result of a lease renewal: how many spans or messages were still leased, and the time until
   * the first of them expires.
   */
  public record Renewal(int count, long earliestNanos) {}

  public GroupCursor(Group group, Partition partition, long committed) {
    this.group = group;
    this.partition = partition;
    this.committed = committed;
  }

  public QueueOptions options() {
    return partition.queue.options;
  }

  public UUID tenant() {
    return partition.queue.key.tenant();
  }

  /** Marks the cursor for the open commit, which writes or logs its state when it closes. */
  public void markDirty() {
    group.changed(this);
  }

  /** Notes that new messages wait for capacity in the {@code OpenBudget}. */
  public void beginWaitAtOpenLimit() {
    group.cursorsAtOpenLimit += isAtOpenLimit ? 0 : 1;
    isAtOpenLimit = true;
  }

  public void endWaitAtOpenLimit() {
    group.cursorsAtOpenLimit =
        Counts.add(group.cursorsAtOpenLimit, isAtOpenLimit ? -1 : 0, "starved cursors");
    isAtOpenLimit = false;
  }

  /** Notes that the cursor is deleted or leaves memory. */
  protected final void retire() {
    gone = true;
  }

  /** Queues the cursor for a turn, if it has anything to deliver. */
  public void markReady() {
    if (needsTurn()) {
      group.rotation.offer(this);
      group.consumers.touch(partition.name);
    }
  }

  public boolean needsTurn() {
    return !isHeld() && (deliverable() > 0 || isBehindGap());
  }

  /** No message can be delivered before this time; 0 if nothing is known. */
  public long blockedUntilMicros() {
    return suspension == null ? 0 : suspendedUntilMicros();
  }

  /** The same for new messages. */
  public long delayedUntilMicros() {
    return blockedUntilMicros();
  }

  /** Whether the next new message is known not to be due yet. */
  public boolean isDelayed() {
    return delayedUntilMicros() > group.nowMicros();
  }

  /** Whether some pending message is not known to be delayed. */
  public boolean hasDue() {
    return !isDelayed() && !isWaiting();
  }

  /**
   * Whether the cursor keeps its partition from being paged out. A backoff or a rate limit does so
   * unless the queue is crowded, so that the group's status shows it.
   */
  public boolean needsMemory() {
    return dirty
        || fetching
        || !fetched.isEmpty()
        || (suspension != null
            && !(isDelayed()
                && (suspension.why() == Suspension.Why.DELAY || group.queue.activity.isCrowded())));
  }

  /** When the next waiting message falls due; {@code Long.MAX_VALUE} if none waits. */
  public long nextWaitingDueMicros() {
    return Long.MAX_VALUE;
  }

  /** When an open message without a lease next falls due or expires, or {@code Long.MAX_VALUE}. */
  public long nextDueOrExpiryMicros() {
    return Long.MAX_VALUE;
  }

  /** What the open messages count towards the storage quota while the partition is paged out. */
  public long deferredBytes() {
    return 0;
  }

  /** Whether the next new message is a job that could not be deferred for lack of storage. */
  public boolean isDeferralRefused() {
    return false;
  }

  /** Suspends delivery until a wakeup, which calls {@link #resume}. */
  public void suspend(Suspension.Why why, Wakeups.Wakeup<Runnable> wakeup) {
    endSuspension();
    suspension = new Suspension(why, wakeup);
  }

  public void resume() {
    endSuspension();
    markReady();
  }

  /** Ends a suspension, whatever its reason; the caller marks the cursor ready. */
  public void endSuspension() {
    if (suspension != null) {
      suspension.wakeup().cancel();
      suspension = null;
    }
  }

  /** Blocks delivery until {@link #endFetch}; returns the cursor's {@link #moves}. */
  public int beginFetch() {
    fetching = true;
    group.fetching++;
    return moves;
  }

  /** Ends a read. The cursor is served first, before its segments leave the cache again. */
  public void endFetch() {
    fetching = false;
    group.fetching = Counts.add(group.fetching, -1, "a group's reads");
    if (isReady()) {
      group.rotation.putFirst(this);
    }
    group.consumers.touch(partition.name);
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
    return fetching || suspension != null || gone || group.isSeeding() || options().paused().pops();
  }

  /** Whether the partition waits for the end of a {@code retryDelay}. */
  public boolean awaitsRetry() {
    return suspension != null && suspension.why() == Suspension.Why.RETRY;
  }

  /** Whether the partition waits for more messages, by {@code windowBuffer}. */
  public boolean isGathering() {
    return suspension != null && suspension.why() == Suspension.Why.WINDOW;
  }

  /** The first message that has never been handed out, or that a span delivers next. */
  public long nextWanted() {
    return Math.max(Math.max(passed() + 1, partition.firstOffset), skipTo);
  }

  /** The messages from {@link #nextWanted} on. */
  public long undelivered() {
    return Math.max(0, partition.nextOffset - nextWanted());
  }

  /** The messages that the group has yet to complete. */
  public long pending() {
    return undelivered() + openCount();
  }

  public boolean hasPending() {
    return pending() > 0;
  }

  /** Whether all pending messages, if any, are open and wait for a delay or a retry. */
  public boolean isWaiting() {
    return pending() == waitingCount();
  }

  /** Whether a pop may find a message here now. */
  public boolean isReady() {
    return !isHeld() && deliverable() > 0;
  }

  /** Whether retention has emptied the partition ahead of the cursor. */
  public boolean isBehindGap() {
    return !gone
        && partition.firstOffset == partition.nextOffset
        && passed() + 1 < partition.nextOffset;
  }

  /** Whether the open messages of a failed batch come again one by one; SQS has no such rule. */
  public boolean singlesOut() {
    return options().sqs() == null;
  }

  /** Adds the offsets of open messages that may have copies; others may be among them. */
  public void addCopiedOffsets(Roaring64NavigableMap offsets) {}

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

  /** Whether the cursor's start is still open: no commit has it, and it is not deleted. */
  public boolean isUnplaced() {
    return revision == 0 && !dirty && !gone;
  }

  /** Gives a cursor that {@link #isUnplaced} the start that a read has found. */
  public void startBehind(long offset) {
    seekTo(offset);
  }

  /**
   * Says what is wrong with the position that a commit is about to store; null if nothing is.
   * Either fault would skip or repeat messages.
   */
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

  /** The same without the delayed messages that no pop has come upon yet. */
  public long passedByPops() {
    return passed();
  }

  /** Moves {@link #passed} on; the messages between that are not open count as completed. */
  public abstract void pass(long last);

  /** Completes every message below an offset that is not open, with the open commit. */
  public void completeBelow(long next) {
    pass(next - 1);
    markDirty();
  }

  /** The most messages that a pop could get now, were the cursor not held. */
  public abstract long deliverable();

  /** The most messages that a pop can get once the cursor's read has returned. */
  public long deliverableAfterRead() {
    return deliverable();
  }

  /** The number of open messages; always 0 for a cursor that leases spans. */
  public int openCount() {
    return 0;
  }

  /** Open messages that wait for a retry or for their own delay. */
  public int waitingCount() {
    return 0;
  }

  /** Messages that are leased and not completed. */
  public abstract long processing();

  public boolean isPending(long offset) {
    return offset >= nextWanted();
  }

  /** Whether the group has yet to complete a message of a segment. */
  public boolean needs(Segment segment) {
    return passed() < segment.end() - 1;
  }

  /** Whether messages have been handed to the group here. */
  public abstract boolean wasDelivered();

  /** Whether nothing would be lost with the cursor of an empty partition. */
  public abstract boolean isIdle(long nowMicros);

  /** When the cursor next changes by itself; {@code Long.MAX_VALUE} for never. */
  public abstract long wakeMicros();

  /** The heap of the cursor's span lease, open messages and rate log. */
  public abstract long heldBytes();

  public abstract Head head();

  /** A snapshot from which browsing derives the status of each message. */
  public abstract ReadPosition position();

  // Consumers.

  /** Extends the deadlines of a lease; never shortens them. */
  public abstract Renewal renew(UUID leaseId, int seconds);

  /**
   * Ends a lease whose response never reached its consumer, so that no attempt is counted.
   *
   * @param popNumber the number of the pop, since pops may share a lease id; 0 for any pop
   */
  public abstract void giveBack(UUID leaseId, long popNumber);

  // Interventions and retention.

  /** Ends a lease, or any for null, without counting a failure; false when there is none. */
  public abstract boolean endLease(UUID leaseId);

  /** Whether a user may dead-letter a message by hand. */
  public abstract boolean mayGiveUp(long offset);

  /** The deliveries of a message in a segment. Only an open message has had any. */
  public Deliveries deliveriesOf(Segment segment, long offset) {
    return new Deliveries(0, 0, null, segment.createdAtMicros());
  }

  /** The failures of a message that count towards {@code retryLimit}. */
  public abstract int failuresOf(long offset);

  /** Applies a seek or a purge; a read that has begun before is discarded. */
  public void move(long newCommitted, Seek seek) {
    endSuspension();
    skipTo = 0;
    moves++;
    reset(newCommitted, seek);
    partition.queue.size.readersChanged();
    markDirty();
  }

  /** Ends all leases and counts, and starts behind an offset. */
  protected abstract void reset(long newCommitted, Seek seek);

  /** Recomputes readiness and wakeups after a load, new options, or an expiry of segments. */
  public abstract void reconsider();

  /** Ends leases and wakeups without writing a row, since its group, partition or queue is gone. */
  public abstract void discard();

  // Rows.

  public abstract CursorRow toRow();

  /** Notes that a commit has the cursor, and adds the rows of what else has changed with it. */
  public abstract void written(Commit rows);

  /** Notes the revision of the row from which the cursor was built. */
  public void builtFrom(CursorRow row) {
    revision = row.revision();
  }

  /**
   * Notes that the cursor of a paged-out partition differs from its row, after a queue's change.
   */
  public void outdateRow() {
    dirty = true;
  }

  /** Has the open commit write a paged-in cursor if it differs from its row. */
  public void writeIfOutdated() {
    if (dirty) {
      dirty = false;
      partition.withoutUse(this::markDirty);
    }
  }

  /** Restores the lease and the counts of a stored row. */
  public abstract void load(CursorRow row);

  /**
   * Sets the wakeups and takes the budgets that a cursor lacks while its partition is paged out.
   */
  public abstract void pagedIn();

  // What the rows lack, see SavedQueue.

  public boolean hasStateToSave() {
    return suspension != null || skipTo > partition.firstOffset;
  }

  public void save(StateOutput out) {
    out.number(skipTo)
        .optional(
            suspension,
            _ -> out.number(REASONS.indexOf(suspension.why())).number(suspendedUntilMicros()));
  }

  public void restore(StateInput in) {
    skipTo = in.number();
    if (in.flag()) {
      suspendUntil(REASONS.get(in.integer()), in.number());
    }
  }

  protected abstract long suspendedUntilMicros();

  protected abstract void suspendUntil(Suspension.Why why, long micros);

  // What other packages read.

  public int revision() {
    return revision;
  }

  public boolean isAtOpenLimit() {
    return isAtOpenLimit;
  }

  public boolean fetching() {
    return fetching;
  }

  public boolean gone() {
    return gone;
  }

  public Suspension suspension() {
    return suspension;
  }

  public List<Segment> fetched() {
    return fetched;
  }

  public boolean dirty() {
    return dirty;
  }

  public int moves() {
    return moves;
  }
}

package dev.queencell.broker.writer;

import dev.queencell.broker.engine.ReadPosition;
import dev.queencell.broker.journal.Commit;
import dev.queencell.broker.store.Caller;
import dev.queencell.broker.store.Rows.CursorRow;
import dev.queencell.broker.store.Segment;
import java.util.List;
import java.util.UUID;
import org.roaringbitmap.longlong.Roaring64NavigableMap;

/**
 * How far a group has come in a partition, and who holds which messages. Each mode of delivery is
 * one subclass, which {@link Deliveries#addCursor} chooses, with its {@link PopClaims.Offer} and
 * its {@link Acks}; the rest of the writer knows only this interface. Touched by the writer's
 * thread only.
 */
abstract class GroupCursor {
  final Group group;
  final Partition partition;

  /** The group needs no segment up to this offset. */
  long committed;

  /** Number of the last write of the stored row; 0: there is none yet. */
  int revision;

  /** The cursor is in its group's ready list. */
  boolean inReady;

  /** The cursor's next segments are being read from PostgreSQL. */
  boolean fetching;

  /** The cursor was deleted; a pending read or alarm must not revive it. */
  boolean gone;

  /** The suspension of the partition's delivery; null for none. */
  Suspension suspension;

  /** Segments that a read brought for the next delivery, whatever the cache has room for. */
  List<Segment> fetched = List.of();

  /** The open commit will write the cursor's row. */
  boolean dirty;

  /** Counts seeks and purges; a read that began before one of them is discarded. */
  int moves;

  /** Retention has deleted the offsets below this; 0 when no gap is known. */
  long skipTo;

  /**
   * The delivery of the message of {@link #firstPending}.
   *
   * @param leaseId null without a lease
   * @param holder who popped; null without a lease, and for a lease of an earlier term
   * @param retryInNanos 0 outside of a {@code retryDelay}
   * @param sinceMicros when an open message was written or is due; 0 when only its segment knows
   * @param limited a limit of the partition, or the bound of open messages, holds messages back
   */
  record Head(
      UUID leaseId,
      Caller holder,
      long leaseLeftNanos,
      int attempts,
      int failures,
      long retryInNanos,
      long sinceMicros,
      boolean limited) {}

  /** How many spans or messages a renewal has found alive, and the time left to the first. */
  record Renewal(int count, long earliestNanos) {}

  GroupCursor(Group group, Partition partition, long committed) {
    this.group = group;
    this.partition = partition;
    this.committed = committed;
  }

  /** Numbers the next write of the row. The number wraps to 2, since 1 means an insert. */
  void nextRevision() {
    revision = revision == Integer.MAX_VALUE ? 2 : revision + 1;
  }

  /** Adds the cursor to its group's ready list, unless it is there. */
  void lineUp(boolean inFront) {
    if (!inReady && inFront) {
      group.ready.addFirst(this);
    } else if (!inReady) {
      group.ready.addLast(this);
    }
    inReady = true;
  }

  /** Blocks delivery until {@link Deliveries#fetched}; returns the cursor's {@link #moves}. */
  int beginFetch() {
    fetching = true;
    group.fetching++;
    return moves;
  }

  /** The segment that holds an offset, if it is in memory; else null. */
  Segment segmentAt(long offset) {
    for (var segment : fetched) {
      if (segment.holds(offset)) {
        return segment;
      }
    }
    return partition.cachedAt(offset);
  }

  /** Whether pops must skip the cursor, even with messages pending. */
  boolean isHeld() {
    return fetching
        || suspension != null
        || gone
        || group.seeding
        || group.queue.options.paused().pops();
  }

  /** Whether the partition waits for more messages, by {@code windowBuffer}. */
  boolean isGathering() {
    return suspension != null && suspension.why() == Suspension.Why.WINDOW;
  }

  /** The first message that has never been handed out, or that a span delivers next. */
  long nextWanted() {
    return Math.max(Math.max(passed() + 1, partition.firstOffset), skipTo);
  }

  /** The messages from {@link #nextWanted} on. */
  long undelivered() {
    return Math.max(0, partition.nextOffset - nextWanted());
  }

  /** The messages that the group has yet to complete. */
  long pending() {
    return undelivered() + openCount();
  }

  boolean hasPending() {
    return pending() > 0;
  }

  /** Whether a pop may find a message here now. */
  boolean isReady() {
    return !isHeld() && deliverable() > 0;
  }

  /** Whether retention has emptied the partition ahead of the cursor. */
  boolean isBehindGap() {
    return partition.firstOffset == partition.nextOffset && passed() + 1 < partition.nextOffset;
  }

  /** Whether the open messages of a failed batch come again one by one; SQS has no such rule. */
  boolean singlesOut() {
    return partition.queue.options.sqs() == null;
  }

  /** Adds the offsets of open messages that may have copies; others may be among them. */
  void addCopiedOffsets(Roaring64NavigableMap offsets) {}

  /** When the message of {@link #firstPending} is due; 0 when only its segment knows. */
  long firstDueMicros() {
    return 0;
  }

  // Position and counts.

  /** The offset up to which every message is completed or open. */
  abstract long passed();

  /** The same without the delayed messages that no pop has come upon yet. */
  long passedByPops() {
    return passed();
  }

  /** Moves {@link #passed} on; the messages between that are not open count as completed. */
  abstract void pass(long last);

  /** The most messages that a pop could get now, were the cursor not held. */
  abstract long deliverable();

  /** Open messages, which only a lease for each message has. */
  abstract int openCount();

  /** Open messages that wait for a retry or for their own delay. */
  abstract int waitingCount();

  /** Messages that are leased and not completed. */
  abstract long processing();

  /** The message by which the group's lag is judged; the partition's end without one. */
  abstract long firstPending();

  abstract boolean isPending(long offset);

  /** Whether the group has yet to complete a message of a segment. */
  abstract boolean needs(Segment segment);

  /** Whether messages have been handed to the group here. */
  abstract boolean wasDelivered();

  /** Whether nothing would be lost with the cursor of an empty partition. */
  abstract boolean isIdle(long nowMicros);

  abstract Head head();

  /** What the status of each message follows from. */
  abstract ReadPosition position();

  // Consumers.

  /** Extends the deadlines of a lease; never shortens them. */
  abstract Renewal renew(UUID leaseId, int seconds);

  /**
   * Ends a lease whose answer never reached its consumer, so that no attempt is counted.
   *
   * @param popNumber the number of the pop, since pops may share a lease id; 0 for any pop
   */
  abstract void giveBack(UUID leaseId, long popNumber);

  // People and retention.

  /** Ends a lease, or any for null, without counting a failure; false when there is none. */
  abstract boolean endLease(UUID leaseId);

  /** Whether a person may make a message a dead letter. */
  abstract boolean mayGiveUp(long offset);

  /** What has been counted towards {@code retryLimit} for such a message. */
  abstract int failuresOf(long offset);

  /** Completes such a message. */
  abstract void giveUp(long offset);

  /** Ends all leases and counts, and starts behind an offset; see {@link Deliveries#move}. */
  abstract void reset(long newCommitted, Seek seek);

  /** Follows a load, new options, or a partition whose start has moved; takes the next turn. */
  abstract void reconsider();

  /** Lets go of leases and alarms, and writes nothing: the group or the queue is deleted. */
  abstract void discard();

  // Rows.

  abstract CursorRow toRow(long nanoTime);

  /** Adds the rows of what has changed, under the current revision. */
  abstract void write(Commit rows, long nanoTime);

  /** Takes on what the stored row says beside offset and revision. */
  abstract void load(CursorRow row);
}

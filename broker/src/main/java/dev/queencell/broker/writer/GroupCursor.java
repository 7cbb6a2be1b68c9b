package dev.queencell.broker.writer;

import dev.queencell.broker.store.Rows.CursorRow;
import dev.queencell.broker.store.Segment;
import java.util.List;

/**
 * How far a group has come in a partition, and who holds the next span. Touched by the queue's
 * writer only.
 */
public final class GroupCursor {
  public final Group group;
  public final Partition partition;

  /** Highest completed offset; everything at or below it is final. */
  public long committed;

  /** The live lease, or null. */
  public Lease lease;

  /** Delivery attempts of the batch that began at {@link #attemptBase}. */
  public int attempts;

  public long attemptBase = -1;

  /** What has been counted towards {@code retryLimit} for the batch at the cursor. */
  public int retries;

  /** Leases in a row that have ended without a word, see {@link LeaseEnd}. */
  int unanswered;

  /** Up to here messages are leased one by one; -1: nowhere. */
  long singlyUpTo = -1;

  /** Number of the last write of the stored row; 0: there is none yet. */
  public int revision;

  /** Stands in the group's ready list. */
  boolean inReady;

  /** Its next segments are being read from PostgreSQL. */
  boolean fetching;

  /** It was deleted; a read or an alarm that still holds it must bring nothing back. */
  boolean gone;

  /** The rest that keeps the partition from being delivered; null for none. */
  CursorRest rest;

  /** Segments that a read brought for the next delivery, whatever the cache has room for. */
  List<Segment> fetched = List.of();

  /** Will be written by the commit that is being filled. */
  boolean dirty;

  /** Counts the moves from outside; a read that began before a move is discarded. */
  int moves;

  /** Offsets below are known to be gone, though not completed; 0 when nothing is known. */
  long skipTo;

  GroupCursor(Group group, Partition partition, long committed) {
    this.group = group;
    this.partition = partition;
    this.committed = committed;
  }

  /** Its row is written once more. After the highest number comes 2, since 1 is a row's first. */
  void nextRevision() {
    revision = revision == Integer.MAX_VALUE ? 2 : revision + 1;
  }

  /** Places it anew, as if nothing had been delivered from there on. It must not be leased. */
  public void moveTo(long newCommitted) {
    pass(newCommitted);
    singlyUpTo = -1;
    skipTo = 0;
    fetched = List.of();
    moves++;
  }

  /** Completes everything up to an offset, whatever was counted for the message at the cursor. */
  void pass(long last) {
    committed = last;
    attempts = 0;
    retries = 0;
    unanswered = 0;
  }

  /** Enters the group's ready list, unless it stands there. */
  void lineUp(boolean inFront) {
    if (!inReady && inFront) {
      group.ready.addFirst(this);
    } else if (!inReady) {
      group.ready.addLast(this);
    }
    inReady = true;
  }

  /** Holds the cursor until {@link Deliveries#fetched}; returns its {@link #moves}. */
  int beginFetch() {
    fetching = true;
    group.fetching++;
    return moves;
  }

  /** Whether messages have been handed to the group here. */
  public boolean wasDelivered() {
    return attemptBase >= 0;
  }

  /** The segment that holds an offset, if it is in memory; else null. */
  Segment segmentAt(long offset) {
    for (var segment : fetched) {
      if (offset >= segment.base() && offset < segment.end()) {
        return segment;
      }
    }
    return partition.cachedAt(offset);
  }

  /** Whether pops must pass the cursor over, even with messages pending. */
  boolean isHeld() {
    return lease != null
        || fetching
        || rest != null
        || gone
        || group.seeding
        || group.queue.options.paused().pops();
  }

  /** How long the partition still rests after a failure; 0 when it does not. */
  public long untilRetryNanos(long nanoTime) {
    return rest == null || rest.why() != CursorRest.Why.RETRY
        ? 0
        : Math.max(0, rest.alarm().at - nanoTime);
  }

  /** Whether the partition waits for more messages, by {@code windowBuffer}. */
  public boolean isGathering() {
    return rest != null && rest.why() == CursorRest.Why.WINDOW;
  }

  /** Where the next delivery begins. */
  public long nextWanted() {
    return Math.max(Math.max(committed + 1, partition.firstOffset), skipTo);
  }

  public boolean hasPending() {
    return nextWanted() < partition.nextOffset;
  }

  /** Whether retention has emptied the partition ahead of the cursor. */
  boolean isBehindGap() {
    return partition.firstOffset == partition.nextOffset && committed + 1 < partition.nextOffset;
  }

  public long pending() {
    return Math.max(0, partition.nextOffset - nextWanted());
  }

  /** The last leased offset; -1 without a lease. */
  long leaseEnd() {
    return lease == null ? -1 : lease.end;
  }

  /** Messages under the live lease that are not completed. */
  long processing() {
    return lease == null
        ? 0
        : Math.max(0, lease.end - Math.max(committed, partition.firstOffset - 1));
  }

  CursorRow toRow(long nanoTime) {
    boolean leased = lease != null;
    return new CursorRow(
        partition.id,
        group.id,
        revision,
        committed,
        leased ? lease.id.getMostSignificantBits() : 0,
        leased ? lease.id.getLeastSignificantBits() : 0,
        leaseEnd(),
        leased ? Math.max(1, (lease.deadlineNanos - nanoTime) / 1_000_000) : 0,
        attempts,
        attemptBase,
        retries);
  }
}

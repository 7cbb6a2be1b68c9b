package dev.queencell.broker.writer.paging;

import dev.queencell.broker.store.PagedRows.Position;
import dev.queencell.broker.writer.queue.Partition;
import java.util.ArrayList;
import java.util.List;

/**
 * One consumer group's state in a queue's partitions that are only in the database (paged out): its
 * seeks and subscriptions that their rows don't reflect yet, bounds on where it has a backlog, and
 * the pages that its pops have requested.
 */
final class PagedGroup {
  /** Beyond this many, placements are merged, which may repeat messages and loses none. */
  private static final int PLACEMENTS_MAX = 16;

  /**
   * A subscription or seek that is applied lazily: when a partition that was paged out before its
   * epoch is read, the group's cursor moves to the first message written since {@code sinceMicros}.
   */
  record Placement(Kind kind, long epoch, long sinceMicros) {
    /** How a placement moves the group's cursors. The constants are stored by name. */
    enum Kind {
      /** Only creates the missing cursors. */
      SUBSCRIPTION,
      SEEK,
      /** Moves no cursor forward. */
      SEEK_BACK
    }

    boolean isSeek() {
      return kind != Kind.SUBSCRIPTION;
    }
  }

  /** Oldest first. */
  final List<Placement> placements = new ArrayList<>(0);

  /**
   * Lower bounds on the paged-out partitions in which the group may have a due message, so that a
   * search can skip the others: {@code after} by last write, which samples advance, and {@code
   * afterId} by id, for laps. {@code includesUnready} says that the search must also read the rows
   * that are not marked as ready, since a seek or a shorter delay may have made their messages due.
   */
  record Bounds(Position after, long afterId, boolean includesUnready) {
    static final Bounds NONE = new Bounds(Position.END, Long.MAX_VALUE, false);

    /** Widens the bounds to cover more partitions; a time of {@code Long.MAX_VALUE} adds none. */
    Bounds plus(long writtenMicros, long otherAfterId, boolean isUnready) {
      return writtenMicros == Long.MAX_VALUE
          ? this
          : new Bounds(
              after.rewoundTo(writtenMicros),
              Math.min(afterId, otherAfterId),
              includesUnready || isUnready);
    }

    /** These bounds, once a search by last writes has found nothing up to a position. */
    Bounds from(Position reached) {
      return reached.isEnd() ? NONE : new Bounds(reached, afterId, includesUnready);
    }
  }

  /** Where the search for partitions with a due message of the group may begin. */
  Bounds ready = Bounds.NONE;

  /** The bounds of what was paged out during this lap. The lap pages in all the rest. */
  private Bounds readySinceLap = Bounds.NONE;

  /** Up to here, by last write, no backlog was delayed, blocked or waiting at its page-out. */
  Position delayedAfter = Position.END;

  /** Up to here, by due time, the group has no waiting message. A load begins at the start. */
  Position waitingAfter = Position.START;

  /** How far the search for a sooner message has come; unused until it has found a first one. */
  Position nextDueSearchedUpTo = Position.END;

  /** No cursor is past a message of this time or later. Page-outs raise it, and seeks ask it. */
  long passedBeforeMicros;

  /** The group has completed a message that was delivered from one of the partitions. */
  boolean hasConsumed;

  /** Pages are read until the lap's window has this size; 0 while no pop has requested any. */
  int wantedSize;

  /** When a pop requested those pages. */
  long askedMicros;

  /** The last page had no backlog, so the search may take long, and pops take what is ready. */
  boolean foundNothing;

  /** Up to here, in the order of their last writes, no partition has a backlog of the group. */
  Position backlogAfter() {
    return ready.after.compareTo(delayedAfter) <= 0 ? ready.after : delayedAfter;
  }

  void clearBacklog() {
    ready = Bounds.NONE;
    readySinceLap = Bounds.NONE;
    delayedAfter = Position.END;
  }

  /** Notes a partition that is paged out with a backlog; true if a lap has to visit it. */
  boolean addBacklog(Partition partition, boolean isDelayed) {
    if (isDelayed) {
      delayedAfter = delayedAfter.rewoundTo(partition.writtenMicros());
    } else {
      addReady(partition.writtenMicros(), partition.id - 1, /* isUnready= */ false);
    }
    return !isDelayed;
  }

  /** Notes that any partition that was written since a time may have a due message. */
  void addWrittenSince(long micros) {
    addReady(micros, /* afterId= */ 0, /* isUnready= */ true);
  }

  void addReady(long writtenMicros, long afterId, boolean isUnready) {
    ready = ready.plus(writtenMicros, afterId, isUnready);
    readySinceLap = readySinceLap.plus(writtenMicros, afterId, isUnready);
  }

  void beginLap() {
    readySinceLap = Bounds.NONE;
  }

  /** Narrows the bounds after a lap that has passed every id. */
  void endLap() {
    ready = ready.after.isEnd() ? ready : readySinceLap; // A sample may have ruled out those too.
  }

  boolean hasDelayedBacklog() {
    return !delayedAfter.isEnd();
  }

  /** Notes that the whole backlog waits, so that no lap needs to search it. */
  void delayBacklog() {
    delayedAfter = backlogAfter();
    ready = Bounds.NONE;
    readySinceLap = Bounds.NONE;
  }

  /** Takes the delayed messages as due, after the queue's delay was shortened. */
  void forgetDueTimes() {
    addWrittenSince(delayedAfter.micros());
    delayedAfter = Position.END;
  }

  /**
   * Records a placement. A {@code SEEK} replaces the earlier ones, unless it is by time and {@code
   * hasOutdatedRows}: only they tell which deferred messages have ended, whose rows would otherwise
   * come back. Such a seek waits while the list is full ({@code awaitsCleanup}). The other kinds
   * are appended, or in a full list merged with a last one of their kind.
   */
  void add(Placement next, boolean hasOutdatedRows) {
    long sinceMicros = next.sinceMicros;
    if (next.kind == Placement.Kind.SEEK) {
      if (!hasOutdatedRows || sinceMicros == Long.MAX_VALUE) {
        placements.clear();
      }
    } else if (isFull() && placements.getLast().kind == next.kind) { // Merges the two.
      sinceMicros = Math.min(sinceMicros, placements.removeLast().sinceMicros);
    }
    placements.add(new Placement(next.kind, next.epoch, sinceMicros));
    addWrittenSince(sinceMicros);
    // A seek leaves no cursor beyond its time; a subscription leaves the existing ones in place.
    passedBeforeMicros = Math.max(sinceMicros, next.isSeek() ? 0 : passedBeforeMicros);
    foundNothing = false;
  }

  boolean isFull() {
    return placements.size() >= PLACEMENTS_MAX;
  }

  /** The last placement if it was a seek, which leaves no cursor beyond its time; else null. */
  Placement lastSeek() {
    return placements.isEmpty() || !placements.getLast().isSeek() ? null : placements.getLast();
  }
}

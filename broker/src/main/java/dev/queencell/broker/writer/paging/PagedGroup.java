package dev.queencell.broker.writer.paging;

import dev.queencell.broker.storage.PagedRows.Position;
import dev.queencell.broker.writer.queue.Partition;
import java.util.ArrayList;
import java.util.List;

/**
 * Remembers where one consumer group may have work in a queue's paged-out partitions, so that its
 * pops and its status need not read millions of rows. A page-out with a backlog rewinds the
 * positions here, and laps and walks search from them and advance them. A position that is too
 * early only costs reads; one that is too late hides messages. It also holds the group's seeks and
 * subscriptions that the rows don't reflect yet, and its pops' request for more pages.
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
   * Where a search for the group's due messages may start, in two orders: {@code after} by last
   * write, for the search for a sample, and {@code afterId} by id, for laps. {@code
   * includesUnready} says that it must also read the rows without {@code paged_ready}, since a seek
   * or a shorter delay may have made their messages due.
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

  Bounds ready = Bounds.NONE;

  /** Covers only what was added during this lap; it replaces {@code ready} when the lap ends. */
  private Bounds readySinceLap = Bounds.NONE;

  /** By last write, the partitions whose backlog was not due at their page-out lie beyond this. */
  Position delayedAfter = Position.END;

  /** By due time, the partitions with a waiting message lie beyond this. Unknown after a load. */
  Position waitingAfter = Position.START;

  /** Once the status has a next due message, how far the search for a sooner one has come. */
  Position nextDueSearchedUpTo = Position.END;

  /** No cursor is past a message of this time or later, so a seek to such a time can't go back. */
  long passedBeforeMicros;

  /** The group's cursors of earlier epochs were written under another way of delivery. */
  long convertedEpoch;

  /** The group has completed a message that was delivered from one of the partitions. */
  boolean hasConsumed;

  /** Pages are read until the lap's window has this size; 0 while no pop has requested any. */
  int wantedWindowSize;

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
    ready = ready.after.isEnd() ? ready : readySinceLap; // Sampling may have ruled out those too.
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
   * Records a placement. A {@code SEEK} moves all cursors, so it replaces the earlier placements.
   * But a seek by time keeps them while deferred messages that they have ended still have rows
   * ({@code hasOutdatedRows}), or those messages would come back. If the list is full, the caller
   * delays such a seek; the other kinds are merged with the last placement if it is of their kind.
   */
  void add(Placement next, boolean hasOutdatedRows) {
    long sinceMicros = next.sinceMicros;
    if (next.kind == Placement.Kind.SEEK) {
      if (!hasOutdatedRows || sinceMicros == Long.MAX_VALUE) {
        placements.clear();
      }
    } else if (isFull() && placements.getLast().kind == next.kind) {
      var merged = placements.removeLast();
      sinceMicros = Math.min(sinceMicros, merged.sinceMicros);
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

package dev.queencell.broker.writer.paging;

import dev.queencell.broker.store.PagedRows.Position;
import java.util.ArrayList;
import java.util.List;

/** Where a consumer group stands in the {@link PagedQueue} partitions of its queue. */
final class PagedGroup {
  /** Beyond so many, seeks back are merged, which may repeat messages and loses none. */
  private static final int PLACEMENTS_MAX = 16;

  /**
   * A subscription or seek that the partitions of earlier epochs have yet to see.
   *
   * @param sinceMicros the first message written since then is the next one
   */
  record Placement(Kind kind, long epoch, long sinceMicros) {
    /** Which cursors are placed. The constants are stored by name. */
    enum Kind {
      /** Only the missing cursors. */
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

  /** The replay reads its next page after this position, in the order of last writes. */
  Position replayAfter = Position.END;

  /** Up to here, the replay has paged out no partition whose next message was not due. */
  Position delayedAfter = Position.END;

  /**
   * Up to here, in the order of due times, no partition has a waiting deferred message of the
   * group.
   */
  Position waitingAfter = Position.START;

  /** How far the search for the group's next due message has come, in the same order. */
  Position nextDueSearchedUpTo = Position.END;

  /** The group has passed no message that was written at this time or later. */
  long passedBeforeMicros;

  /** The group has completed a message that was delivered from one of the partitions. */
  boolean hasConsumed;

  /** Pages are read until the replay's window has this size; 0 while no pop has asked. */
  int wantedSize;

  /** When a pop asked for those pages. */
  long askedMicros;

  /** The last page had no backlog, so the search may take long, and pops take what is ready. */
  boolean foundNothing;

  /** Up to here, in the order of their last writes, no partition has a backlog of the group. */
  Position backlogAfter() {
    return replayAfter.compareTo(delayedAfter) <= 0 ? replayAfter : delayedAfter;
  }

  /** Notes that no paged-out partition has a backlog. */
  void clearBacklog() {
    replayAfter = Position.END;
    delayedAfter = Position.END;
  }

  /** Notes a partition that is paged out with a backlog. The replay skips a delayed one. */
  void addBacklog(long writtenMicros, boolean isDelayed) {
    if (isDelayed) {
      delayedAfter = delayedAfter.rewoundTo(writtenMicros);
    } else {
      replayAfter = replayAfter.rewoundTo(writtenMicros);
    }
  }

  boolean hasDelayedBacklog() {
    return !delayedAfter.isEnd();
  }

  /** Notes that the whole backlog waits, so that the replay need not search it. */
  void delayBacklog() {
    delayedAfter = backlogAfter();
    replayAfter = Position.END;
  }

  /** Takes the delayed messages as due, after the queue's delay was shortened. */
  void forgetDueTimes() {
    replayAfter = backlogAfter();
    clearDelayedBacklog();
  }

  /** Notes that no paged-out partition has a delayed backlog. */
  void clearDelayedBacklog() {
    delayedAfter = Position.END;
  }

  /**
   * Adds a placement.
   *
   * @param hasOutdatedRows earlier placements may have ended deferred messages whose rows are still
   *     stored, so a seek by time does not replace these placements
   */
  void add(Placement next, boolean hasOutdatedRows) {
    long sinceMicros = next.sinceMicros;
    if (next.kind == Placement.Kind.SEEK) {
      if (!hasOutdatedRows || sinceMicros == Long.MAX_VALUE) {
        placements.clear();
      }
    } else if (isFull() && placements.getLast().kind == next.kind) {
      sinceMicros = Math.min(sinceMicros, placements.removeLast().sinceMicros);
    }
    placements.add(new Placement(next.kind, next.epoch, sinceMicros));
    replayAfter = replayAfter.rewoundTo(sinceMicros);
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

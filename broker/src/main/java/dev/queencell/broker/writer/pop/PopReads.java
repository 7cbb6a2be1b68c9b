package dev.queencell.broker.writer.pop;

import dev.queencell.broker.writer.state.ColdReader;
import dev.queencell.broker.writer.state.GroupCursor;
import java.util.HashSet;
import java.util.Set;

/**
 * The cold reads that a pop waits for, so that it does not get a small batch while more is stored.
 * The pop takes nothing until all its segments are in memory. After a bounded number of rounds, or
 * at its deadline, it takes what is there.
 */
final class PopReads {
  private static final int ROUNDS_MAX = 64;

  /** The cursors of all rounds; null before the first. */
  private Set<GroupCursor> cursors;

  private Set<GroupCursor> newestRound = Set.of();
  private int rounds;
  private boolean over;

  boolean mayGoOn() {
    return rounds < ROUNDS_MAX && !over;
  }

  boolean haveBegun() {
    return rounds > 0;
  }

  boolean areUnderWay() {
    return haveBegun() && !over && newestRound.stream().anyMatch(cursor -> cursor.fetching);
  }

  void addRound(Set<GroupCursor> reading) {
    if (rounds++ == 0) {
      cursors = new HashSet<>();
    }
    cursors.addAll(reading);
    newestRound = reading;
  }

  /** Stops the pop's waiting for reads; true when it was waiting for some. */
  boolean lastCall() {
    boolean waited = haveBegun() && !over;
    over |= waited;
    return waited;
  }

  /** Releases the segments that were read for an ended pop; they may stay in the tail cache. */
  void end(ColdReader reader) {
    if (haveBegun()) {
      cursors.stream().filter(each -> !each.fetching).forEach(reader::drop);
      cursors = null;
      newestRound = Set.of();
      rounds = 0;
      over = false;
    }
  }
}

package dev.queencell.broker.journal;

import java.sql.SQLException;

/**
 * Finds out whether a commit happened whose session was lost before it answered. A transaction is
 * all or nothing, so that one row of it tells; the fence sees to it that the row, if it will ever
 * be there, is there by the time the next epoch asks.
 */
public final class CommitProbe {
  private CommitProbe() {}

  /**
   * True when the commit is in the database. One that wrote neither entry, message, cursor nor
   * trace counts as not: what it may have written can be written again.
   */
  public static boolean happened(Snapshot snapshot, Commit commit) throws SQLException {
    if (!commit.entries.isEmpty()) {
      return snapshot.hasEntryMark(commit.entries.epoch, commit.entries.version);
    }
    if (!commit.segments.isEmpty()) {
      return snapshot.hasSegment(commit.segments.getFirst());
    }
    var cursors = commit.changedCursors.isEmpty() ? commit.newCursors : commit.changedCursors;
    if (!cursors.isEmpty()) {
      return snapshot.hasCursor(cursors.getFirst());
    }
    return !commit.traces.isEmpty() && snapshot.hasTrace(commit.traces.getFirst().id());
  }
}

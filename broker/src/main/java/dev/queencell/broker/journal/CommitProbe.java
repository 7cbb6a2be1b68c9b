package dev.queencell.broker.journal;

import java.sql.SQLException;

/**
 * Finds out whether a commit happened whose session was lost before it answered. A transaction is
 * atomic, so one of its rows decides. The fence ensures that the transaction has ended before the
 * next epoch looks.
 */
public final class CommitProbe {
  private CommitProbe() {}

  /**
   * True when the commit is in the database. One that wrote neither entry, message, cursor nor
   * trace counts as failed, since its rows can safely be written again.
   */
  public static boolean happened(Snapshot snapshot, Commit commit) throws SQLException {
    if (!commit.entries.isEmpty()) {
      return snapshot.hasEntryMark(commit.entries.epoch, commit.entries.version);
    }
    if (!commit.segments.isEmpty()) {
      return snapshot.hasSegment(commit.segments.getFirst());
    }
    if (!commit.loggedCursors.isEmpty()) {
      return snapshot.hasLoggedCursors(commit.cursorLogStamp);
    }
    var cursors = commit.changedCursors.isEmpty() ? commit.newCursors : commit.changedCursors;
    if (!cursors.isEmpty()) {
      return snapshot.hasCursor(cursors.getFirst());
    }
    return !commit.traces.isEmpty() && snapshot.hasTrace(commit.traces.getFirst().id());
  }
}

package dev.queencell.broker.storage.journal;

import java.sql.SQLException;

/**
 * Determines whether a commit succeeded after its database connection was lost before the result
 * arrived. A transaction is atomic, so checking for one of its rows is enough. Fencing guarantees
 * that the old transaction has ended before the check runs.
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
    if (commit.appendsToLog()) {
      return snapshot.hasLoggedCursors(commit.cursorLogStamp);
    }
    var cursors = commit.changedCursors.isEmpty() ? commit.newCursors : commit.changedCursors;
    if (!cursors.isEmpty()) {
      return snapshot.hasCursor(cursors.getFirst());
    }
    return !commit.traces.isEmpty() && snapshot.hasTrace(commit.traces.getFirst().id());
  }
}

package dev.queencell.broker.journal;

import dev.queencell.http.sql.Statements;
import dev.queencell.http.sql.Tx;
import java.sql.Connection;
import java.sql.SQLException;
import java.util.Arrays;

/**
 * Finds out whether a commit happened whose session was lost before it answered. A transaction is
 * all or nothing, so that one row of it tells; the fence sees to it that the row, if it will ever
 * be there, is there by the time the next epoch asks.
 */
public final class CommitProbe {
  private static final Statements SQL = Statements.beside(CommitProbe.class);

  private CommitProbe() {}

  /**
   * True when the commit is in the database. One that wrote neither entry, message, cursor nor
   * trace counts as not: what it may have written can be written again.
   */
  public static boolean happened(Connection connection, Commit commit) throws SQLException {
    var tx = new Tx(connection, SQL);
    if (!commit.entries.isEmpty()) {
      return commit.entries.happened(tx);
    }
    if (!commit.segments.isEmpty()) {
      var segment = commit.segments.getFirst();
      Tx.Row<Boolean> same =
          row ->
              row.getShort(1) == segment.codec()
                  && Arrays.equals(row.getBytes(2), segment.frames());
      return tx.one("probe_segment", same, segment.partitionId(), segment.base(), segment.slot())
          .orElse(false);
    }
    var cursors = commit.changedCursors.isEmpty() ? commit.newCursors : commit.changedCursors;
    if (!cursors.isEmpty()) {
      var cursor = cursors.getFirst();
      Tx.Row<Boolean> same =
          row ->
              row.getInt(1) == cursor.revision()
                  && row.getLong(2) == cursor.committed()
                  && row.getLong(3) == cursor.leaseHigh()
                  && row.getLong(4) == cursor.leaseLow();
      return tx.one("probe_cursor", same, cursor.partitionId(), cursor.groupId()).orElse(false);
    }
    return !commit.traces.isEmpty()
        && tx.one("probe_trace", row -> true, commit.traces.getFirst().id()).isPresent();
  }
}

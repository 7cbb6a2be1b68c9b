package dev.queencell.broker.retention;

import dev.queencell.broker.storage.Database;
import dev.queencell.platform.sql.Statements;
import dev.queencell.platform.sql.Tx;
import java.sql.Connection;
import java.sql.SQLException;

/**
 * Returns the space of one PostgreSQL table's deleted rows to the file system. VACUUM only
 * truncates empty pages at the end of a file, and VACUUM FULL needs space for a copy. So this class
 * moves rows from the end into the gaps, a few at a time, and then runs VACUUM.
 *
 * <p>The table's main file is compact once a moved row finds no gap before its page. Large values
 * lie in a second file (TOAST), at positions that SQL does not expose. Their rows keep being moved
 * until that file has few gaps, at the latest until each has moved once.
 */
final class TableCompaction {
  private static final Statements SQL = Statements.beside(TableCompaction.class);
  private static final int VACUUM_SECONDS_MAX = 1_800;
  private static final int STEP_PAGES = 32;
  private static final long STEP_BYTES = 2L << 20;

  /** Fewer bytes of gaps or of dead values in the TOAST file don't count. */
  private static final long SLACK_BYTES = 8L << 20;

  /**
   * VACUUM extrapolates the live values of the pages that it skips, and after moves that estimate
   * hides gaps. So it skips no page of a table up to this size.
   */
  private static final long FULL_SCAN_BYTES_MAX = 256L << 20;

  private static final int PAGE_BYTES = 8_192;

  /**
   * A table of tenants' data that can be compacted.
   *
   * @param content the column that may be large
   * @param inlineBytesMax a larger value lies in the TOAST file
   * @param columns the list of writable columns
   */
  record Table(String name, String content, int inlineBytesMax, String columns) {}

  private record Shape(long pages, long toastBytes, long toastLiveBytes, long toastDeadBytes) {
    long toastGapBytes() {
      return toastBytes - toastLiveBytes - toastDeadBytes;
    }

    boolean isWorthFullScan() {
      return toastBytes > SLACK_BYTES && pages * PAGE_BYTES + toastBytes <= FULL_SCAN_BYTES_MAX;
    }

    boolean hasToastGaps() {
      return toastGapBytes() > Math.max(SLACK_BYTES, toastBytes / 32);
    }

    /** Whether an old snapshot keeps deleted values, so that moving more would only add some. */
    boolean isHeldBack() {
      return toastDeadBytes > SLACK_BYTES;
    }
  }

  /**
   * The result of one statement that moves rows from the end of a table into its gaps.
   *
   * @param lower whether all rows have landed before the pages that they came from
   */
  private record Moved(long bytes, long toastBytes, boolean lower) {}

  private final Table table;

  /** As of the last vacuum; null before the first. */
  private Shape shape;

  private long firstXid;

  /** The rows from this page on have moved. */
  private long endPage;

  private boolean hasGaps = true;
  private long toastBytesSinceVacuum;

  TableCompaction(Table table) {
    this.table = table;
  }

  /** Takes the next step; false when nothing is left to do. */
  boolean step(Connection session) throws SQLException {
    if (shape == null) {
      vacuum(session);
      firstXid = new Tx(session, SQL).number("slots/next_xid");
      endPage = shape.pages();
    } else {
      boolean hadGaps = hasGaps;
      move(session);
      boolean gapsUsed = toastBytesSinceVacuum > Math.max(SLACK_BYTES, shape.toastGapBytes() / 4);
      if (gapsUsed || endPage == 0 || hasGaps != hadGaps) {
        vacuum(session);
      }
    }
    return endPage > 0 && !shape.isHeldBack() && (hasGaps || shape.hasToastGaps());
  }

  /** Whether the last vacuum had to keep deleted values for an old snapshot. */
  boolean isHeldBack() {
    return shape != null && shape.isHeldBack();
  }

  /** Whether deleted values kept for a snapshot take over a quarter of the TOAST file. */
  boolean isWorthRepeating() {
    return shape != null && shape.toastDeadBytes() > shape.toastBytes() / 4;
  }

  private void move(Connection session) throws SQLException {
    var tx = new Tx(session, SQL).onTables(table.name(), table.content(), table.columns());
    long fromPage = Math.max(0, endPage - STEP_PAGES);
    int inline = table.inlineBytesMax();
    int bytesMin = hasGaps ? 0 : inline + 1;
    session.setAutoCommit(false);
    try {
      tx.change("compaction/lock");
      Object[] range = {fromPage, endPage, firstXid, bytesMin, STEP_BYTES, inline};
      var moved = tx.one("compaction/move", Moved.class, range).orElseThrow();
      if (hasGaps && !moved.lower()) {
        hasGaps = false;
        return;
      }
      session.commit();
      toastBytesSinceVacuum += moved.toastBytes();
      endPage = moved.bytes() < STEP_BYTES ? fromPage : endPage;
    } finally {
      if (!session.isClosed()) {
        session.rollback();
        session.setAutoCommit(true);
      }
    }
  }

  private void vacuum(Connection session) throws SQLException {
    var tx = new Tx(session, SQL);
    boolean scansAll = readShape(tx).isWorthFullScan();
    tx.change("compaction/patient");
    tx.allowSilence(VACUUM_SECONDS_MAX);
    try {
      tx.onTables(table.name(), scansAll).change("compaction/vacuum");
    } finally {
      if (!session.isClosed()) {
        tx.allowSilence(Database.SOCKET_TIMEOUT_SECONDS);
        Database.withSettings(session, Retention.SESSION_SETTINGS);
      }
    }
    shape = readShape(tx);
    toastBytesSinceVacuum = 0;
  }

  private Shape readShape(Tx tx) throws SQLException {
    return tx.one("compaction/shape", Shape.class, table.name()).orElseThrow();
  }
}

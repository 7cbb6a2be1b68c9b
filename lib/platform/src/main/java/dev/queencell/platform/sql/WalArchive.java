package dev.queencell.platform.sql;

import dev.queencell.platform.Interrupts;
import java.sql.Connection;
import java.sql.SQLException;
import java.time.Duration;
import java.util.Collections;
import java.util.List;
import java.util.Optional;

/**
 * Gets what a server has committed into its WAL archive now, and not only after {@code
 * archive_timeout}. It asks only the server, whose marks in {@code pg_wal/archive_status} tell what
 * the archive lacks. A server whose archive the session's role can't drive counts as having none.
 */
public final class WalArchive {
  private static final Statements SQL = Statements.beside(WalArchive.class);
  private static final long POLL_MS = 100;

  /** Stands for WAL that was dropped to save the disk; see tools/lib/archive-wal.sh. */
  private static final String GAP_MARK = "given-up.ready";

  /**
   * Stands for a base backup that was verified and kept; see tools/lib/archive.sh. The server's own
   * mark is also left by one that failed.
   */
  private static final String BASE_BACKUP_MARK = "backed-up";

  private final Tx tx;
  private final long deadlineNanos;

  private WalArchive(Tx tx, Duration wait) {
    this.tx = tx;
    this.deadlineNanos = System.nanoTime() + wait.toNanos();
  }

  /**
   * Waits until a recovery from the archive would reach the present.
   *
   * @return why it would not; empty if it would, or if the server has no archive
   */
  public static Optional<String> flush(Connection session, Duration wait) throws SQLException {
    var tx = new Tx(session, SQL);
    return tx.holds("archive/can_flush") ? new WalArchive(tx, wait).flush() : Optional.empty();
  }

  private Optional<String> flush() throws SQLException {
    if (tx.holds("archive/is_of_cell") && !marks().contains(BASE_BACKUP_MARK)) {
      return Optional.of("its archive has no base backup yet; back the cell up");
    }
    // A file that is finished for an archiver that fails would only fill the disk.
    var lack = awaitFinishedFiles();
    if (lack.isPresent()) {
      return lack;
    }
    tx.change("archive/finish_file");
    return awaitFinishedFiles();
  }

  private Optional<String> awaitFinishedFiles() throws SQLException {
    var marks = marks();
    var waiting = marks.stream().filter(mark -> mark.endsWith(".ready")).toList();
    for (; !marks.contains(GAP_MARK); marks = marks()) {
      if (Collections.disjoint(marks, waiting)) {
        return Optional.empty();
      }
      if (System.nanoTime() - deadlineNanos >= 0 || !Interrupts.sleep(POLL_MS)) {
        return Optional.of("its archive has not taken the newest WAL; see vm-cell.sh status");
      }
    }
    return Optional.of("its archive has a gap; back the cell up");
  }

  private List<String> marks() throws SQLException {
    return tx.list("archive/marks", String.class);
  }
}

package dev.queencell.broker.owner;

import dev.queencell.broker.storage.Database;
import dev.queencell.broker.storage.FencedSession;
import dev.queencell.broker.writer.Term;
import dev.queencell.platform.sql.Statements;
import dev.queencell.platform.sql.Tx;
import java.sql.Connection;
import java.sql.SQLException;

/**
 * Health check that a reachable PostgreSQL primary can also commit. It writes every second while
 * commits depend on a synchronous standby. Otherwise it writes only while one of the broker's
 * regular commits is overdue, so that an idle installation on one server writes nothing. It has its
 * own session, so a stuck commit does not stall the ownership's renewal: another broker could not
 * commit either. Not thread-safe.
 */
final class CommitCheck implements AutoCloseable {
  private static final Statements SQL = Statements.beside(CommitCheck.class);

  private static final long INTERVAL_MS = 1_000;
  private static final int TIMEOUT_SECONDS = 10;

  /** A commit is overdue after this many checks. They are counted, since this process may pause. */
  private static final int OVERDUE_CHECKS = 3;

  private final Database database;
  private final long epoch;
  private Connection session;

  CommitCheck(Database database, long epoch) {
    this.database = database;
    this.epoch = epoch;
  }

  /** Returns once the synchronous standby, if there is one, has all commits up to now. */
  void confirm() throws SQLException {
    if (session == null) {
      session = FencedSession.enter(database, "check", epoch, TIMEOUT_SECONDS);
    }
    database.primary().confirm(session);
  }

  /**
   * Returns when the term ends.
   *
   * @throws SQLException when the term can't commit any more
   */
  void watch(Term term) throws SQLException, InterruptedException {
    long before = 0;
    int checks = 0;
    while (!term.awaitEnd(INTERVAL_MS)) {
      long commit = term.commitUnderWay();
      checks = commit != 0 && commit == before ? checks + 1 : 0;
      before = commit;
      boolean overdue = checks >= OVERDUE_CHECKS;
      if (overdue || database.primary().status().synchronous()) {
        confirm();
      } else {
        close();
      }
      if (overdue
          && new Tx(session, SQL).number("journal_at_work") == 0
          && term.commitUnderWay() == commit) {
        throw new SQLException("the network has dropped the writer's session", "08006");
      }
    }
  }

  @Override
  public void close() throws SQLException {
    if (session != null) {
      session.close();
      session = null;
    }
  }
}

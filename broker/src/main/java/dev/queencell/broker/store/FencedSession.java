package dev.queencell.broker.store;

import dev.queencell.platform.sql.Statements;
import dev.queencell.platform.sql.Tx;
import java.sql.Connection;
import java.sql.SQLException;

/**
 * The fence: what makes it safe that only the owner's memory knows the next offset.
 *
 * <p>A session that may write <em>enters</em> once, when it is opened: it takes a session-level
 * shared advisory lock, then checks that its epoch is the owner row's. A take-over first commits
 * the new epoch, so that no old session can enter any more, then ends every session that still
 * holds the lock and waits until PostgreSQL shows none. So a commit of an old owner has either
 * happened before the new owner loads, or never will. Costs nothing per commit and trusts no clock.
 */
public final class FencedSession {
  private static final Statements SQL = Statements.beside(FencedSession.class);

  /** "queen", in ASCII: the advisory lock that every writing session shares. */
  static final long FENCE_KEY = 0x717565656eL;

  private static final int TERMINATE_ATTEMPTS_MAX = 400;
  private static final long TERMINATE_PAUSE_MS = 25;

  private FencedSession() {}

  /**
   * Opens a session that may write in this epoch.
   *
   * @throws OwnershipLostException when another epoch has begun
   */
  public static Connection enter(Database database, String duty, long epoch) throws SQLException {
    return enter(database, duty, epoch, Database.SOCKET_TIMEOUT_SECONDS);
  }

  /** The same with a time-out of its own. */
  public static Connection enter(Database database, String duty, long epoch, int timeoutSeconds)
      throws SQLException {
    var connection = database.open(duty, timeoutSeconds);
    try {
      database.requirePrimaryOfTakeOver();
      new Tx(connection, SQL).change("fence_enter", FENCE_KEY);
      long current = OwnerRow.read(connection).epoch();
      if (current != epoch) {
        throw new OwnershipLostException(epoch, current);
      }
      return connection;
    } catch (SQLException | RuntimeException e) {
      connection.close();
      throw e;
    }
  }

  /**
   * Ends all sessions inside the fence and returns once PostgreSQL shows none. The caller has
   * committed a new epoch before.
   *
   * @throws SQLException also when a session survives its termination for ten seconds
   */
  public static void clear(Connection control) throws SQLException, InterruptedException {
    var tx = new Tx(control, SQL);
    for (int attempt = 0; attempt < TERMINATE_ATTEMPTS_MAX; attempt++) {
      if (tx.number("fence_terminate", FENCE_KEY) == 0) {
        return;
      }
      // PostgreSQL has no event for the end of another session.
      Thread.sleep(TERMINATE_PAUSE_MS);
    }
    throw new SQLException("can't terminate a database session of the previous owner", "55006");
  }
}

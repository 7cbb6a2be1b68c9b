package dev.queencell.broker.storage;

import dev.queencell.platform.sql.Statements;
import dev.queencell.platform.sql.Tx;
import java.sql.Connection;
import java.sql.SQLException;

/**
 * Fences off a former owner of the database, so that at most one broker can write. That makes it
 * safe to keep the next offsets only in the owner's memory.
 *
 * <p>A writing session <em>enters</em> the fence once, when it is opened: it takes a session-level
 * shared advisory lock, and then checks that its epoch is that of the owner row. A broker that
 * takes over first commits a new epoch, so that no old session can enter. It then terminates every
 * session that still holds the lock, and waits until PostgreSQL shows none. So a former owner's
 * commit either precedes the new owner's load or never happens. The fence costs nothing per commit
 * and relies on no clock.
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
  public static Connection enter(Database database, String purpose, long epoch)
      throws SQLException {
    return enter(database, purpose, epoch, Database.SOCKET_TIMEOUT_SECONDS);
  }

  /** Opens a session that may write in this epoch, with the given socket timeout. */
  public static Connection enter(Database database, String purpose, long epoch, int timeoutSeconds)
      throws SQLException {
    var connection = database.open(purpose, timeoutSeconds);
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
   * Terminates all sessions inside the fence, and returns once PostgreSQL shows none. The caller
   * must have committed a new epoch.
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

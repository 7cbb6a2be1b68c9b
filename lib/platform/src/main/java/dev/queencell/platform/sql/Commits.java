package dev.queencell.platform.sql;

import java.sql.Connection;
import java.sql.SQLException;
import java.sql.SQLWarning;
import org.postgresql.util.PSQLWarning;

/**
 * Distinguishes a replicated commit from one whose wait for the synchronous standby was cancelled.
 * PostgreSQL reports the second as a success with a warning, although a failover would lose it.
 */
public final class Commits {
  /** A synchronous standby that confirms nothing for so long counts as unavailable. */
  private static final int CONFIRMATION_SECONDS_MAX = 4;

  /** The standard's "transaction resolution unknown". */
  private static final String UNCONFIRMED = "08007";

  private Commits() {}

  /**
   * Looks at the warnings of a commit.
   *
   * @throws SQLException for which {@link #isUnconfirmed} holds, when the wait was cancelled
   */
  public static void requireConfirmed(SQLWarning warnings) throws SQLException {
    for (var one = warnings; one != null; one = one.getNextWarning()) {
      // The warning has no SQLSTATE of its own, and its text is in the server's language.
      if (one instanceof PSQLWarning warning
          && "SyncRepWaitForLSN".equals(warning.getServerErrorMessage().getRoutine())) {
        throw new SQLException(
            "the primary can't commit: no synchronous standby confirms", UNCONFIRMED);
      }
    }
  }

  /** Whether a commit happened on the primary, and perhaps nowhere else. */
  public static boolean isUnconfirmed(SQLException e) {
    return UNCONFIRMED.equals(e.getSQLState());
  }

  /** Commits the open transaction, and waits a few seconds at most for the standby. */
  public static void commit(Connection session) throws SQLException {
    runBounded(session, "COMMIT");
  }

  /** Neither a statement time-out nor a closed socket ends the server's wait; a cancel does. */
  static void runBounded(Connection session, String sql) throws SQLException {
    try (var statement = session.createStatement()) {
      statement.setQueryTimeout(CONFIRMATION_SECONDS_MAX);
      statement.execute(sql);
      requireConfirmed(statement.getWarnings());
    }
  }
}

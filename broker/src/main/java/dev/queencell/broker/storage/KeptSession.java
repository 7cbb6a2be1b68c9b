package dev.queencell.broker.storage;

import dev.queencell.platform.sql.Primary;
import dev.queencell.platform.sql.Statements;
import dev.queencell.platform.sql.Tx;
import java.sql.Connection;
import java.sql.SQLException;

/**
 * A reusable database connection for one purpose. It is opened on first use, closed after any SQL
 * error, and reopened by the next call. Thread-safe.
 */
public final class KeptSession {
  private final Primary primary;
  private final String purpose;
  private final int timeoutSeconds;
  private final Statements statements;
  private Connection session;

  public KeptSession(Primary primary, String purpose, int timeoutSeconds, Statements statements) {
    this.primary = primary;
    this.purpose = purpose;
    this.timeoutSeconds = timeoutSeconds;
    this.statements = statements;
  }

  public synchronized <T> T call(SqlFunction<Tx, T> call) throws SQLException {
    try {
      if (session == null) {
        session = primary.open(purpose, timeoutSeconds);
      }
      return call.apply(new Tx(session, statements));
    } catch (SQLException e) {
      close();
      throw e;
    }
  }

  /** Ends the session; a later call opens another. */
  public synchronized void close() {
    Database.close(session);
    session = null;
  }
}

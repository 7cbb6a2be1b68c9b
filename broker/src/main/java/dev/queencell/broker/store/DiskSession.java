package dev.queencell.broker.store;

import dev.queencell.platform.sql.Primary;
import dev.queencell.platform.sql.Statements;
import dev.queencell.platform.sql.Tx;
import java.sql.Connection;
import java.sql.SQLException;

/** A session for the statements about the disk. It opens when needed, and ends with a failure. */
final class DiskSession {
  private static final Statements SQL = Statements.beside(DiskSession.class);

  private final Primary primary;
  private final String duty;
  private Connection session;

  interface Call<T> {
    T on(Tx tx) throws SQLException;
  }

  DiskSession(Primary primary, String duty) {
    this.primary = primary;
    this.duty = duty;
  }

  synchronized <T> T call(Call<T> call) throws SQLException {
    try {
      if (session == null) {
        session = primary.open(duty, Database.SOCKET_TIMEOUT_SECONDS);
      }
      return call.on(new Tx(session, SQL));
    } catch (SQLException e) {
      close();
      throw e;
    }
  }

  synchronized void close() {
    Database.close(session);
    session = null;
  }
}

package dev.queencell.broker.maintenance;

import dev.queencell.broker.store.Database;
import dev.queencell.platform.sql.Statements;
import dev.queencell.platform.sql.Tx;
import java.sql.Connection;
import java.sql.SQLException;
import java.util.EnumSet;
import java.util.Set;

/** The switches in the table {@code queen.maintenance}, over one session that is kept. */
public final class DatabaseSwitches implements Switches {
  private static final Statements SQL = Statements.beside(DatabaseSwitches.class);

  private static final int TIMEOUT_SECONDS = 5;

  private final Database database;
  private Connection session;

  public DatabaseSwitches(Database database) {
    this.database = database;
  }

  @Override
  public Set<Kind> read() throws SQLException {
    try {
      var enabled = new Tx(session(), SQL).list("read_switches", row -> row.getString(1));
      var paused = EnumSet.allOf(Kind.class);
      paused.removeIf(kind -> !enabled.contains(kind.rowName()));
      return paused;
    } catch (SQLException e) {
      close();
      throw e;
    }
  }

  @Override
  public void write(Kind kind, boolean enabled) throws SQLException {
    try {
      new Tx(session(), SQL).change("write_switch", enabled, kind.rowName());
    } catch (SQLException e) {
      close();
      throw e;
    }
  }

  private Connection session() throws SQLException {
    if (session == null) {
      session = database.open("maintenance", TIMEOUT_SECONDS);
    }
    return session;
  }

  @Override
  public void close() {
    Database.close(session);
    session = null;
  }
}

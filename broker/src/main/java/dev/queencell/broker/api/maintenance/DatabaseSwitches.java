package dev.queencell.broker.api.maintenance;

import dev.queencell.broker.storage.Database;
import dev.queencell.broker.storage.KeptSession;
import dev.queencell.platform.sql.Statements;
import java.sql.SQLException;
import java.util.EnumSet;
import java.util.Set;

/**
 * Reads and writes the operator's pause switches in the table {@code queen.maintenance}, over one
 * long-lived connection.
 */
public final class DatabaseSwitches implements Switches {
  private static final Statements SQL = Statements.beside(DatabaseSwitches.class);

  private static final int TIMEOUT_SECONDS = 5;

  private final KeptSession session;
  private volatile boolean hasTable;

  public DatabaseSwitches(Database database) {
    session = new KeptSession(database.primary(), "maintenance", TIMEOUT_SECONDS, SQL);
  }

  @Override
  public Set<Kind> read() throws SQLException {
    // On a first start the migrations still run, and PostgreSQL would log each read as an error.
    if (!hasTable) {
      hasTable = session.call(tx -> tx.list("has_switches", row -> row.getBoolean(1))).getFirst();
      if (!hasTable) {
        throw new SQLException("the migrations have not created queen.maintenance yet");
      }
    }
    var enabled = session.call(tx -> tx.list("read_switches", row -> row.getString(1)));
    var paused = EnumSet.allOf(Kind.class);
    paused.removeIf(kind -> !enabled.contains(kind.rowName()));
    return paused;
  }

  @Override
  public void write(Kind kind, boolean enabled) throws SQLException {
    session.call(tx -> tx.change("write_switch", enabled, kind.rowName()));
  }

  @Override
  public void close() {
    session.close();
  }
}

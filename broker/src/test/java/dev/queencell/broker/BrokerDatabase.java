package dev.queencell.broker;

import dev.queencell.broker.storage.Database;
import dev.queencell.platform.sql.DatabaseAddress;
import dev.queencell.testsupport.TestDatabase;
import java.sql.SQLException;
import javax.sql.DataSource;

/** Creates test databases with the broker's schema. The migrations run once per JVM. */
public final class BrokerDatabase {
  private static final TestDatabase.Migrations MIGRATIONS =
      (url, user, password) -> new Database(new DatabaseAddress(url, user, password)).migrate();

  private BrokerDatabase() {}

  /** A test class's own copy of the migrated template. */
  public static TestDatabase migrated() {
    return Boolean.getBoolean("queencell.clocksApart")
        ? withClocksApart()
        : TestDatabase.migrated("broker", MIGRATIONS);
  }

  /** The same after a forward step of the wall clock: broker time is two hours behind. */
  public static TestDatabase withClocksApart() {
    return TestDatabase.of(
        "broker_stepped",
        database -> {
          migrate(database);
          try (var session = database.getConnection();
              var statement = session.createStatement()) {
            statement.execute("UPDATE queen.clock SET periods = '{0, -7200000000, 0}'");
          }
        });
  }

  /** Runs the broker's migrations in a database. */
  public static void migrate(DataSource database) throws SQLException {
    MIGRATIONS.runIn(database);
  }

  /** The broker's source of sessions for a test database. */
  public static Database sessions(TestDatabase database) {
    return new Database(
        new DatabaseAddress(database.jdbcUrl(), database.user(), database.password()));
  }
}

package dev.queencell.broker;

import dev.queencell.broker.store.Database;
import dev.queencell.platform.sql.DatabaseAddress;
import dev.queencell.testsupport.TestDatabase;
import java.sql.SQLException;
import javax.sql.DataSource;

/** Databases with the broker's schema. The migrations run once in a JVM, not once in a class. */
public final class BrokerDatabase {
  private static final TestDatabase.Migrations MIGRATIONS =
      (url, user, password) -> new Database(new DatabaseAddress(url, user, password)).migrate();

  private BrokerDatabase() {}

  /** A test class's own copy of the migrated template. */
  public static TestDatabase migrated() {
    return TestDatabase.migrated("broker", MIGRATIONS);
  }

  /** Runs the broker's migrations in a database. */
  public static void migrate(DataSource database) throws SQLException {
    MIGRATIONS.runIn(database);
  }
}

package dev.queencell.broker;

import dev.queencell.broker.store.Database;
import dev.queencell.testsupport.TestDatabase;
import java.sql.SQLException;
import javax.sql.DataSource;
import org.postgresql.ds.PGSimpleDataSource;

/** Databases with the broker's schema. The migrations run once in a JVM, not once in a class. */
public final class BrokerDatabase {
  private BrokerDatabase() {}

  /** A test class's own copy of the migrated template. */
  public static TestDatabase migrated() {
    return TestDatabase.of("broker", BrokerDatabase::migrate);
  }

  /** Runs the broker's migrations in a database. */
  public static void migrate(DataSource database) throws SQLException {
    var source = database.unwrap(PGSimpleDataSource.class);
    var url =
        "jdbc:postgresql://%s:%d/%s"
            .formatted(
                source.getServerNames()[0], source.getPortNumbers()[0], source.getDatabaseName());
    new Database(url, source.getUser(), source.getPassword()).migrate();
  }
}

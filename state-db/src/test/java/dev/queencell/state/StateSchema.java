package dev.queencell.state;

import dev.queencell.platform.sql.DatabaseAddress;
import dev.queencell.state.store.Database;
import dev.queencell.testsupport.TestDatabase;
import java.sql.SQLException;
import javax.sql.DataSource;
import org.postgresql.ds.PGSimpleDataSource;

/** Databases that are cloned from one migrated template, so that no test pays for migrations. */
final class StateSchema {
  private StateSchema() {}

  static TestDatabase migrated() {
    return TestDatabase.of("state", StateSchema::migrate);
  }

  private static void migrate(DataSource template) throws SQLException {
    var source = template.unwrap(PGSimpleDataSource.class);
    var url =
        "jdbc:postgresql://%s:%d/%s"
            .formatted(
                source.getServerNames()[0], source.getPortNumbers()[0], source.getDatabaseName());
    Database.open(new DatabaseAddress(url, source.getUser(), source.getPassword())).close();
  }
}

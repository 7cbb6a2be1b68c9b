package dev.queencell.growth;

import dev.queencell.platform.sql.DatabaseAddress;
import dev.queencell.testsupport.TestDatabase;
import java.sql.Connection;
import java.sql.SQLException;
import java.util.ArrayList;
import java.util.List;

/** One database with the broker's schema and that of the tenant state. */
final class Schemas {
  /** A table's slots and partitions count as the table. */
  private static final String TABLES =
      """
      SELECT oid::regclass::text FROM pg_class
      WHERE relnamespace IN ('queen'::regnamespace, 'queen_proxy'::regnamespace)
        AND relkind IN ('r', 'p', 'm') AND NOT relispartition
      ORDER BY 1
      """;

  private Schemas() {}

  static TestDatabase migrated() {
    return TestDatabase.migrated("both", Schemas::migrate);
  }

  /** The tables of both schemas, as {@code schema.table}. */
  static List<String> tables(Connection session) throws SQLException {
    return column(session, TABLES);
  }

  /** The first column of a query's rows. */
  static List<String> column(Connection session, String query) throws SQLException {
    var values = new ArrayList<String>();
    try (var statement = session.createStatement();
        var rows = statement.executeQuery(query)) {
      while (rows.next()) {
        values.add(rows.getString(1));
      }
    }
    return values;
  }

  private static void migrate(String url, String user, String password) {
    var address = new DatabaseAddress(url, user, password);
    new dev.queencell.broker.storage.Database(address).migrate();
    dev.queencell.state.store.Database.open(address).close();
  }
}

package dev.queencell.broker.storage.journal;

import dev.queencell.broker.BrokerDatabase;
import dev.queencell.broker.storage.Database;
import dev.queencell.broker.storage.FencedSession;
import dev.queencell.broker.storage.OwnerRow;
import dev.queencell.testsupport.TestDatabase;
import java.sql.SQLException;
import java.util.UUID;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.extension.RegisterExtension;

/** Runs the tests of {@link StorageContract} on the PostgreSQL storage. */
class PostgresStorageIT extends StorageContract {
  @RegisterExtension static final TestDatabase DATABASE = BrokerDatabase.migrated();

  private static final UUID HOLDER = UUID.randomUUID();

  private static Database database;

  @BeforeAll
  static void open() {
    database = BrokerDatabase.sessions(DATABASE);
  }

  @Override
  Storage storage() {
    return new PostgresStorage(database, CommitWatch.NONE);
  }

  @Override
  long takeOver() throws SQLException, InterruptedException {
    try (var control = database.open("owner")) {
      database.beginTakeOver();
      long epoch = OwnerRow.take(control, HOLDER, "http://127.0.0.1:1", 1).orElseThrow();
      FencedSession.clear(control);
      return epoch;
    }
  }
}

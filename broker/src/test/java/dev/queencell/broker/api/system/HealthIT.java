package dev.queencell.broker.api.system;

import static org.junit.jupiter.api.Assertions.assertEquals;

import dev.queencell.broker.ApiFixture;
import dev.queencell.broker.BrokerDatabase;
import dev.queencell.testsupport.Await;
import dev.queencell.testsupport.TestDatabase;
import java.sql.DriverManager;
import java.sql.SQLException;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;

/** Tests the response of {@code /health} when the database accepts no new connection. */
class HealthIT {
  @RegisterExtension static final TestDatabase DATABASE = BrokerDatabase.migrated();

  @Test
  void aBrokerIsHealthyForAsLongAsItStoresPushes() throws SQLException {
    try (var engine = ApiFixture.engineOn(DATABASE);
        var api = new ApiFixture(engine, true)) {
      var client = api.asNewTenant();
      // Lazily opened sessions must exist before the database refuses connections.
      client.push("q", "p", "before");
      onServer("ALTER DATABASE %s ALLOW_CONNECTIONS false");
      try {
        Await.until("the broker is healthy", () -> client.get("/health").status() == 200);
        assertEquals("queued", client.push("q", "p", "a").get(0).get("status").stringValue());

        onServer("SELECT pg_terminate_backend(pid) FROM pg_stat_activity WHERE datname = '%s'");

        Await.until("the broker is unhealthy", () -> client.get("/health").status() == 503);
      } finally {
        onServer("ALTER DATABASE %s ALLOW_CONNECTIONS true");
      }
    }
  }

  /** Runs a statement about the test's database from another one. */
  private static void onServer(String sql) throws SQLException {
    var url = DATABASE.jdbcUrl().replace("/" + DATABASE.database(), "/postgres");
    try (var session = DriverManager.getConnection(url, DATABASE.user(), DATABASE.password());
        var statement = session.createStatement()) {
      statement.execute(sql.replace("%s", DATABASE.database()));
    }
  }
}

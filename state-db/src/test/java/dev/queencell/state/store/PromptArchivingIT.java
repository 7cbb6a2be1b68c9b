package dev.queencell.state.store;

import dev.queencell.platform.Settings;
import dev.queencell.state.StateClient;
import dev.queencell.state.StateMain;
import dev.queencell.testsupport.Await;
import dev.queencell.testsupport.Ports;
import dev.queencell.testsupport.PostgresServer;
import java.sql.SQLException;
import java.util.Map;
import org.junit.jupiter.api.Test;

/** Tests the tenant state on a server that archives, and never ends a WAL file by a timeout. */
class PromptArchivingIT {
  @Test
  void eachNewTenantIsArchived() throws Exception {
    var archiving = Map.of("wal_level", "replica", "archive_mode", "on", "archive_command", "true");
    try (var server = PostgresServer.durable(archiving);
        var service = StateMain.start(settings(server));
        var client = new StateClient(service.port())) {
      var cell =
          "{\"slug\": \"bench\", \"base_url\": \"http://127.0.0.1:%d\"}".formatted(Ports.free());
      client.post("/api/cp/cells", cell);
      for (int i = 0; i < 3; i++) {
        var before = text(server, "SELECT pg_walfile_name(pg_current_wal_lsn() + 1)");
        client.post("/api/cp/bootstrap", "{\"tenant_slug\": \"t%d\"}".formatted(i));
        var isArchived = "SELECT last_archived_wal >= '%s' FROM pg_stat_archiver".formatted(before);
        Await.until("its file is archived", () -> "t".equals(text(server, isArchived)));
      }
    }
  }

  private static Settings settings(PostgresServer server) {
    return new Settings(
        Map.of(
            "QUEENCELL_STATE_PORT",
            "0",
            "QUEENCELL_ADMIN_TOKEN",
            StateClient.ADMIN_TOKEN,
            "QUEENCELL_EDGE_TOKEN",
            StateClient.EDGE_TOKEN,
            "PXDB_HOST",
            server.host(),
            "PXDB_PORT",
            Integer.toString(server.port()),
            "PXDB_USER",
            PostgresServer.USER,
            "PXDB_PASSWORD",
            server.password(),
            "PXDB_DB",
            "postgres"));
  }

  private static String text(PostgresServer server, String query) {
    try (var session = server.dataSource("postgres").getConnection();
        var statement = session.createStatement();
        var result = statement.executeQuery(query)) {
      return result.next() ? result.getString(1) : null;
    } catch (SQLException e) {
      throw new IllegalStateException(e);
    }
  }
}

package dev.queencell.state.store;

import static org.junit.jupiter.api.Assertions.assertTrue;

import dev.queencell.platform.Settings;
import dev.queencell.platform.sql.DatabaseAddress;
import dev.queencell.platform.sql.Primary;
import dev.queencell.platform.sql.Statements;
import dev.queencell.testsupport.Await;
import dev.queencell.testsupport.ServerPair;
import java.sql.SQLException;
import java.util.Map;
import java.util.concurrent.atomic.AtomicBoolean;
import org.junit.jupiter.api.Test;

class PrimaryWatchIT {
  private static final String HAS_INSPECTED =
      """
      SELECT 'yes' FROM pg_stat_activity
      WHERE application_name = 'queencell-state-watch' AND query LIKE '%pg_stat_replication%'
      """;

  @Test
  void aWatchThatNoticesAFailoverLateLeavesTheNewPrimarysSessionsOpen() throws SQLException {
    try (var servers = ServerPair.start()) {
      // The old primary goes on committing, so that the watch sees nothing wrong with it.
      ServerPair.set(servers.first(), "synchronous_standby_names", "");
      var address = DatabaseAddress.read(new Settings(servers.settings("PXDB")), "PXDB", 0, "");
      var primary = new Primary(address, "public", Map.of());
      var hasNoticed = new AtomicBoolean();
      var statements = new Statements("/dev/queencell/state/sql/");
      var watch = new PrimaryWatch(primary, statements, () -> hasNoticed.set(true));
      watch.start();
      try {
        Await.until("it watches", () -> ServerPair.sql(servers.first(), HAS_INSPECTED) != null);
        servers.promote();
        primary.searchAgain();
        try (var session = primary.open("request", Primary.NO_TIMEOUT)) {
          Await.until("the watch has lost its session", hasNoticed::get);
          assertTrue(session.isValid(0));
        }
      } finally {
        watch.close();
      }
    }
  }
}

package dev.queencell.endtoend;

import static org.junit.jupiter.api.Assertions.assertEquals;

import dev.queencell.testsupport.JavaProcess;
import dev.queencell.testsupport.TestDatabase;
import java.nio.file.Path;
import java.sql.SQLException;
import java.time.Duration;
import java.util.regex.Pattern;
import org.junit.jupiter.api.extension.RegisterExtension;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** Tests starting a service on a database that a later release has migrated. */
class NewerDatabaseIT {
  @RegisterExtension static final TestDatabase DATABASE = TestDatabase.empty();
  private static final Duration DEADLINE = Duration.ofMinutes(2);

  @ParameterizedTest
  @CsvSource({"broker.BrokerMain, PG, queen", "state.StateMain, PXDB, queen_proxy"})
  void theServiceEndsAndSaysWhy(String main, String prefix, String schema, @TempDir Path spool)
      throws SQLException {
    var launch =
        JavaProcess.ofClass("dev.queencell." + main)
            .env(prefix + "_HOST", DATABASE.host())
            .env(prefix + "_PORT", Integer.toString(DATABASE.port()))
            .env(prefix + "_USER", DATABASE.user())
            .env(prefix + "_PASSWORD", DATABASE.password())
            .env(prefix + "_DB", DATABASE.database())
            .env("PORT", "0")
            .env("FILE_BUFFER_DIR", spool.toString())
            .env("QUEENCELL_STATE_PORT", "0")
            .env("QUEENCELL_ADMIN_TOKEN", "a".repeat(32))
            .env("QUEENCELL_EDGE_TOKEN", "e".repeat(32));
    try (var service = launch.start()) {
      service.awaitReady();
    }
    try (var connection = DATABASE.connect();
        var statement = connection.createStatement()) {
      connection.setSchema(schema);
      statement.execute(
          """
          INSERT INTO flyway_schema_history
            (installed_rank, version, description, type, script, installed_by, execution_time, success)
          VALUES (999, '999', 'later', 'SQL', 'V999__later.sql', current_user, 1, true)
          """);
    }
    try (var service = launch.start()) {
      service.awaitLine(
          Pattern.compile(".*newer than this release, which lacks migration V999 .*"), DEADLINE);
      assertEquals(1, service.exitCode(DEADLINE));
    }
  }
}

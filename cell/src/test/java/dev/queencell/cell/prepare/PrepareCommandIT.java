package dev.queencell.cell.prepare;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import dev.queencell.cell.postgres.PostgresBinaries;
import dev.queencell.cell.process.ServiceUser;
import dev.queencell.cell.process.Trees;
import java.io.IOException;
import java.io.PrintWriter;
import java.io.StringWriter;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import picocli.CommandLine;

/**
 * Tests the command that prepares a cell's home directory for {@code vm-cell.sh up}, with the real
 * programs.
 */
class PrepareCommandIT {
  private Path home;

  @BeforeEach
  void makeHome() throws IOException {
    home = Files.createTempDirectory("queencell-home-");
    ServiceUser.resolve().own(home);
    Files.createDirectory(home.resolve("conf"));
    Files.writeString(home.resolve("password"), "secret\n");
  }

  @AfterEach
  void removeHome() throws IOException {
    Trees.delete(home);
  }

  @Test
  void aNewHomeGetsItsDatabasesAndSettingsAndAnOldOneItsSettingsAnew() throws Exception {
    settings("PG_MODE=embedded", "CELL_CPUS=1", "CELL_MEM=1");
    // What an initialisation that was killed leaves behind.
    Files.writeString(
        Files.createDirectory(home.resolve("pg.initialising")).resolve("PG_VERSION"), "18\n");
    assertEquals(
        "%s|PostgreSQL %d, from the jar\n|pg is new, statepg is new\nnone|asked for\n"
            .formatted(PostgresBinaries.install().bin(), PostgresBinaries.packagedMajor()),
        prepare(0));
    assertTrue(conf("pg").contains("shared_buffers = '256MB'\n"), conf("pg"));
    assertTrue(conf("pg").contains("port = '5466'\n"), conf("pg"));
    assertTrue(conf("pg").contains("unix_socket_directories = ''\n"), conf("pg"));
    assertFalse(conf("pg").contains("pg_stat_statements"), conf("pg"));
    assertTrue(conf("statepg").contains("port = '5465'\n"), conf("statepg"));
    assertFalse(
        Files.readString(home.resolve("pg/pg_hba.conf"))
            .lines()
            .anyMatch(l -> l.endsWith("trust")));
    assertTrue(Files.readString(home.resolve("conf/broker.jvm")).contains("-Xmx"));
    assertTrue(Files.readString(home.resolve("conf/broker.plan.env")).contains("MALLOC_ARENA_MAX"));

    // The settings of an earlier release.
    Files.writeString(home.resolve("pg/queencell.conf"), "fsync = 'on'\n");
    Files.writeString(home.resolve("statepg/queencell.conf"), "fsync = 'on'\n");
    settings("PG_MODE=embedded", "CELL_CPUS=1", "CELL_MEM=2", "PGSS=1");
    assertTrue(prepare(0).contains("|pg kept its data, statepg kept its data\n"));
    assertTrue(conf("pg").contains("shared_buffers = '512MB'\n"), conf("pg"));
    assertTrue(conf("pg").contains("'pg_stat_statements'"), conf("pg"));
    assertTrue(conf("pg").contains("max_slot_wal_keep_size = '2048MB'\n"), conf("pg"));
    assertTrue(conf("statepg").contains("max_slot_wal_keep_size = '1024MB'\n"), conf("statepg"));
    for (var conf : List.of(conf("pg"), conf("statepg"))) {
      assertTrue(conf.contains("idle_in_transaction_session_timeout = '10min'\n"), conf);
    }

    Files.writeString(home.resolve("pg/PG_VERSION"), "15\n");
    assertTrue(prepare(1).contains("was created by PostgreSQL 15"));
  }

  @Test
  void anExistingServerThatDoesNotRespondIsNamedBeforeADatabaseIsMade() throws Exception {
    settings("PG_MODE=external", "PG_HOST=127.0.0.1", "CELL_CPUS=1", "CELL_MEM=1");
    assertTrue(prepare(1).contains("127.0.0.1:5466 can't hold the messages: "));
    assertFalse(Files.exists(home.resolve("statepg")));
  }

  private void settings(String... more) throws IOException {
    var usual =
        Stream.of(
            "CAP_WANTED=none",
            "PORT_PG=5466",
            "PG_USER=queencell",
            "PG_JDBC_URL=jdbc:postgresql://127.0.0.1:5466/queencell",
            "PG_PASSWORD_FILE=" + home.resolve("password"),
            "PORT_STATEPG=5465",
            "STATEPG_USER=queencell",
            "STATEPG_JDBC_URL=jdbc:postgresql://127.0.0.1:5465/queencell_state",
            "STATEPG_PASSWORD_FILE=" + home.resolve("password"));
    Files.writeString(
        home.resolve("cell.env"),
        Stream.concat(usual, Stream.of(more))
            .map(line -> "QUEENCELL_" + line.replace("=", "='") + "'\n")
            .collect(Collectors.joining()));
  }

  private String conf(String unit) throws IOException {
    return Files.readString(home.resolve(unit).resolve("queencell.conf"));
  }

  /** What it printed, the reason of a failure included. */
  private String prepare(int expectedExitCode) {
    var out = new StringWriter();
    var command =
        new CommandLine(new PrepareCommand())
            .setOut(new PrintWriter(out))
            .setExecutionExceptionHandler((e, line, parsed) -> {
              out.write(e.getMessage());
              return 1;
            });
    assertEquals(expectedExitCode, command.execute("--home=" + home), out::toString);
    return out.toString();
  }
}

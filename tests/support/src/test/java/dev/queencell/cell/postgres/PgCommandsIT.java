package dev.queencell.cell.postgres;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import dev.queencell.cell.sql.SqlCommand;
import dev.queencell.testsupport.PostgresServer;
import java.io.PrintWriter;
import java.io.StringWriter;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;
import picocli.CommandLine;

/** Tests the PostgreSQL subcommands against a real server, each as the scripts call it. */
class PgCommandsIT {
  private static PostgresServer server;
  private static Path passwordFile;

  @BeforeAll
  static void startServer() throws Exception {
    server = PostgresServer.disposable();
    passwordFile = Files.writeString(server.folder().resolve("client-password"), server.password());
  }

  @AfterAll
  static void stopServer() {
    server.close();
  }

  @Test
  void emptyDropsTheBrokersSchemaAlsoUnderALeftOverSessionAndNothingElse() throws Exception {
    brokersSchema();
    try (var open = server.dataSource("postgres").getConnection();
        var statement = open.createStatement()) {
      statement.execute("CREATE TABLE customers AS SELECT 1 AS id");
      statement.execute("SET application_name = 'queencell-journal'");
      open.setAutoCommit(false);
      statement.execute("SELECT * FROM queen.partitions");
      assertEquals(0, pg(connected("empty", "postgres", "--check")).exitCode);
      assertTrue(sql("postgres", "SELECT id FROM queen.partitions").out.contains("(1 row)"));
      var emptied = pg(connected("empty", "postgres"));
      assertEquals(0, emptied.exitCode, emptied.err);
      assertTrue(emptied.out.matches("emptied in \\d+ ms\n"), emptied.out);
    }
    var left = "SELECT to_regnamespace('queen') IS NULL, count(*) FROM customers";
    assertTrue(sql("postgres", left).out.contains("t             1"));
    assertEquals(0, pg(connected("empty", "postgres")).exitCode);
  }

  @Test
  void emptyRefusesBeforeItTouchesAnythingWhereMoreThanTheBrokersOwnWouldGo() {
    brokersSchema();
    sql("postgres", "CREATE VIEW report AS SELECT id FROM queen.partitions");
    var used = pg(connected("empty", "postgres", "--check"));
    assertEquals(1, used.exitCode);
    assertTrue(used.err.contains("report"), used.err);
    sql("postgres", "DROP VIEW report", "DROP TABLE queen.flyway_schema_history");
    var others = pg(connected("empty", "postgres"));
    assertEquals(1, others.exitCode);
    assertTrue(others.err.contains("was not created by the broker"), others.err);
    assertTrue(sql("postgres", "SELECT id FROM queen.partitions").out.contains("(1 row)"));
    sql("postgres", "DROP SCHEMA queen CASCADE");
  }

  /** As much of it as the command looks at. */
  private static void brokersSchema() {
    var made =
        sql(
            "postgres",
            "CREATE SCHEMA queen",
            "CREATE TABLE queen.flyway_schema_history (installed_rank int PRIMARY KEY)",
            "CREATE TABLE queen.partitions AS SELECT 1 AS id");
    assertEquals(0, made.exitCode, made.err);
  }

  @Test
  void sqlPrintsATable() {
    var query = "SELECT 1 AS id, 'a,b' AS name, true AS ok, NULL AS none";
    assertEquals("id  name  ok  none\n 1  a,b   t\n(1 row)\n", sql("postgres", query).out);
  }

  @Test
  void sqlPrintsAThousandRowsAndSaysWhenThereAreMore() {
    assertTrue(
        sql("postgres", "SELECT generate_series(1, 1000)").out.endsWith(" 1000\n(1000 rows)\n"));
    assertTrue(
        sql("postgres", "SELECT generate_series(1, 1001)")
            .out
            .endsWith(" 1000\n(the first 1000 rows)\n"));
  }

  @Test
  void sqlStopsAtTheFirstErrorAndReportsIt() {
    var run = sql("postgres", "SELECT 1; SELECT wrong; SELECT 3");
    assertEquals(1, run.exitCode);
    assertTrue(run.err.contains("column \"wrong\" does not exist"), run.err);
    assertFalse(run.out.contains("3"), run.out);
  }

  private static List<String> connected(String command, String database, String... rest) {
    var arguments = new ArrayList<>(List.of(command));
    arguments.add("--jdbc-url=" + server.jdbcUrl(database));
    arguments.add("--user=" + PostgresServer.USER);
    arguments.add("--password-file=" + passwordFile);
    arguments.addAll(List.of(rest));
    return arguments;
  }

  private static Run pg(List<String> arguments) {
    return execute(new CommandLine(new PgCommand()), arguments);
  }

  private static Run sql(String database, String... rest) {
    var arguments = new ArrayList<>(connected("sql", database));
    arguments.removeFirst();
    arguments.addAll(List.of(rest));
    return execute(new CommandLine(new SqlCommand()), arguments);
  }

  private static Run execute(CommandLine line, List<String> arguments) {
    var out = new StringWriter();
    var err = new StringWriter();
    int exitCode =
        line.setOut(new PrintWriter(out, true))
            .setErr(new PrintWriter(err, true))
            .execute(arguments.toArray(String[]::new));
    return new Run(exitCode, out.toString(), err.toString());
  }

  private record Run(int exitCode, String out, String err) {}
}

package dev.queencell.endtoend;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import dev.queencell.testsupport.Await;
import dev.queencell.testsupport.JavaProcess;
import dev.queencell.testsupport.Ports;
import dev.queencell.testsupport.PostgresServer;
import java.nio.file.Path;
import java.sql.SQLException;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Tests moves from "bench" to "second", whose server archives its WAL. */
class ArchivedMoveIT {
  private static final int PORT = Ports.free();
  private static final Duration DEADLINE = Duration.ofMinutes(3);
  private static final String GAP = "pg_wal/archive_status/given-up.ready";
  private static final String BACKED_UP = "pg_wal/archive_status/backed-up";

  /** The script's name makes it a cell's own archive. */
  private static final String ARCHIVER = "test ! -e away && : archive-wal.sh";

  @TempDir static Path folder;
  private static CellProcesses cell;
  private static PostgresServer server;
  private static JavaProcess second;

  @BeforeAll
  static void start() {
    cell = new CellProcesses(folder, CellProcesses.SHARED_HOST);
    server =
        PostgresServer.durable(
            Map.of("wal_level", "replica", "archive_mode", "on", "archive_command", ARCHIVER));
    startSecond("postgres");
    cell.tenantCommand("cell second http://127.0.0.1:" + PORT);
  }

  private static void startSecond(String database) {
    var settings = Map.of("FILE_BUFFER_DIR", folder.resolve(database).toString());
    second = cell.startBroker(PORT, server, database, settings);
  }

  @AfterAll
  static void stop() {
    cell.close();
    server.close();
  }

  /** The archiver pauses after failures, until another file is finished. */
  @BeforeEach
  void mendTheArchive() throws SQLException {
    inDataFolder("rm -f away %s && touch %s".formatted(GAP, BACKED_UP));
    sql("SELECT pg_logical_emit_message(true, '', ''); SELECT pg_switch_wal()");
  }

  private static void sql(String text) throws SQLException {
    try (var session = server.dataSource("postgres").getConnection();
        var statement = session.createStatement()) {
      statement.execute(text);
    }
  }

  private static void inDataFolder(String command) throws SQLException {
    sql("COPY (SELECT WHERE false) TO PROGRAM '%s'".formatted(command));
  }

  private static void assertSays(String words, int status, String text) {
    var said = cell.tenantCommand(words);
    assertTrue(said.startsWith(status + " ") && said.contains(text), said);
  }

  private static void awaitMove(String cluster, String field, String text) {
    var path = "/api/cp/clusters/%s/move".formatted(cluster);
    Await.value(
        "the move's " + field,
        DEADLINE,
        () -> cell.control("GET", path, "").path(field).asString(""),
        found -> found.contains(text));
  }

  /** Lets a move go as far as it can with an archive that fails from the pause on. */
  private static void moveUntilArchiveFails(String cluster, String fault) throws SQLException {
    sql(
        """
        CREATE FUNCTION fail() RETURNS trigger LANGUAGE plpgsql
        AS $$ BEGIN COPY (SELECT WHERE false) TO PROGRAM 'touch %s'; RETURN NEW; END $$;
        CREATE TRIGGER fail BEFORE UPDATE ON queen.tenant_moves FOR EACH ROW
        WHEN (NEW.state = 'arrived') EXECUTE FUNCTION fail()\
        """
            .formatted(fault));
    cell.control("POST", "/api/cp/clusters/%s/move".formatted(cluster), "{\"cell\":\"second\"}");
    awaitMove(cluster, "last_error", "cell second: its archive");
    sql("DROP FUNCTION fail CASCADE");
  }

  private static void loseSecond(String newDatabase) throws SQLException {
    second.kill9();
    sql("CREATE DATABASE " + newDatabase);
    startSecond(newDatabase);
  }

  @Test
  void noMoveBeginsToACellWhoseArchiveHasAGap() throws Exception {
    cell.newTenant("early", "bench").push("orders", "p", "kept");
    inDataFolder("touch " + GAP);
    assertSays("move early second", 1, "stays on cell bench: cell second: its archive has a gap");
  }

  @Test
  void noMoveBeginsToACellWhoseBaseBackupWasTakenButNotKept() throws Exception {
    cell.newTenant("wary", "bench").push("orders", "p", "kept");
    inDataFolder("rm " + BACKED_UP);
    sql("SELECT pg_backup_start('damaged', true); SELECT pg_backup_stop()");
    assertSays("move wary second", 1, "cell second: its archive has no base backup yet");
  }

  @Test
  void theSourceLetsGoOnlyOnceTheArchiveHasTheCopy() throws Exception {
    var tenant = cell.newTenant("patient", "bench");
    tenant.push("orders", "p", "before");
    moveUntilArchiveFails("patient", "away");
    tenant.push("orders", "p", "meanwhile");
    var namespace = cell.control("GET", "/api/cp/clusters/patient", "").get("broker_tenant_uuid");
    try (var session = cell.messages.dataSource("postgres").getConnection();
        var query = session.prepareStatement("SELECT FROM queen.queues WHERE tenant = ?::uuid")) {
      query.setString(1, namespace.asString());
      assertTrue(query.executeQuery().next());
    }

    mendTheArchive();
    awaitMove("patient", "state", "done");
    assertEquals(List.of("before", "meanwhile"), tenant.take("orders"));
  }

  @Test
  void aLostCopyUndoesItsMoveAndAnEarlierLossIsListedUntilItIsAccepted() throws Exception {
    var earlier = cell.newTenant("earlier", "bench");
    earlier.push("orders", "p", "lost");
    assertSays("move earlier second", 0, "is on cell second");
    var saved = cell.newTenant("saved", "bench");
    saved.push("orders", "p", "kept");
    moveUntilArchiveFails("saved", GAP);

    loseSecond("replacement");
    awaitMove("saved", "state", "undone");
    assertEquals(List.of("kept"), saved.take("orders"));

    earlier.push("orders", "p", "new");
    assertTrue(lostClusters().contains("earlier"));
    assertSays("repoint earlier second", 0, "is on cell second");
    assertEquals(
        List.of(), lostClusters().stream().filter(slug -> !slug.equals("patient")).toList());
    assertEquals(List.of("new"), earlier.take("orders"));
    second.kill9();
    startSecond("postgres");
  }

  private static List<String> lostClusters() {
    return cell.control("GET", "/api/cp/placements", "").get("lost").findValuesAsString("cluster");
  }
}

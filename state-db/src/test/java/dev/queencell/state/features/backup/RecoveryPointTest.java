package dev.queencell.state.features.backup;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.FileTime;
import java.time.Instant;
import java.time.InstantSource;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import tools.jackson.databind.JsonNode;

class RecoveryPointTest {
  private static final Instant NOW = Instant.parse("2027-01-02T12:00:00Z");
  private static final String RUNNING = "conf/archive.unit.json";
  private static final String BACKED_UP = "conf/archive.unit.backup.json";

  @TempDir Path home;

  @BeforeEach
  void twoServersThatHaveArchivedAnHourAgo() throws IOException {
    var needs = "\"folders\":\"a b\",\"secrets\":\"x\"}";
    write(RUNNING, "{\"timeout_seconds\":{\"pg\":60,\"statepg\":60}," + needs, 0);
    write(BACKED_UP, "{" + needs, 0);
    for (var server : new String[] {"pg", "statepg"}) {
      write("run/" + server + ".archived", "", 3_600);
      write(server + "/pg_wal/archive_status/1.done", "", 3_600);
      becomeReady(server, 7_200);
    }
  }

  private void becomeReady(String server, long secondsAgo) throws IOException {
    write(server + "/postmaster.pid", ProcessHandle.current().pid() + "\nready   \n", secondsAgo);
  }

  private void write(String name, String text, long secondsAgo) throws IOException {
    var file = home.resolve(name);
    Files.createDirectories(file.getParent());
    Files.writeString(file, text);
    Files.setLastModifiedTime(file, FileTime.from(NOW.minusSeconds(secondsAgo)));
  }

  private JsonNode read() {
    return new RecoveryPoint(home, InstantSource.fixed(NOW)).read();
  }

  @Test
  void aQuietCellLosesNoMoreThanTheTimeout() {
    assertEquals("2027-01-02T11:58:55Z", read().path("recoverable_until").asString());
    assertFalse(read().path("late").asBoolean());
  }

  @Test
  void aFileThatWaitsForTheArchiverHoldsTheWholeCellBack() throws IOException {
    write("statepg/pg_wal/archive_status/2.ready", "", 600);
    assertEquals("2027-01-02T11:48:55Z", read().path("recoverable_until").asString());
    assertTrue(read().path("late").asBoolean());
  }

  @Test
  void aServerThatHasJustRestartedOrIsDownMayHaveUnarchivedCommits() throws IOException {
    becomeReady("pg", 30);
    assertEquals("2027-01-02T11:00:00Z", read().path("recoverable_until").asString());
    assertFalse(read().path("late").asBoolean());
    Files.delete(home.resolve("pg/postmaster.pid"));
    assertTrue(read().path("late").asBoolean());
    assertEquals("2027-01-02T11:00:00Z", read().path("recoverable_until").asString());
  }

  @Test
  void noTimeIsPromisedAfterWalWasGivenUp() throws IOException {
    write("pg/pg_wal/archive_status/given-up.ready", "000000010000000000000020", 600);
    assertEquals("wal_given_up", read().path("state").asString());
    assertTrue(read().path("recoverable_until").isNull());
  }

  @Test
  void noTimeIsPromisedWithoutAFittingBackup() throws IOException {
    write(BACKED_UP, "{\"folders\":\"a b\",\"secrets\":\"former\"}", 0);
    assertEquals("secrets_changed", read().path("state").asString());
    assertTrue(read().path("recoverable_until").isNull());
    write(BACKED_UP, "{\"folders\":\"former\",\"secrets\":\"x\"}", 0);
    assertEquals("needs_first_backup", read().path("state").asString());
    write(RUNNING, "{\"timeout_seconds\":{}}", 0);
    assertEquals("switched_off", read().path("state").asString());
    Files.delete(home.resolve(RUNNING));
    assertEquals("no_archive", read().path("state").asString());
  }
}

package dev.queencell.state.features.watch;

import static org.junit.jupiter.api.Assertions.assertEquals;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Optional;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class UnitsTest {
  @TempDir Path home;

  @Test
  void theSupervisorsRecordsDistinguishRunningWaitingAndForeignProcesses()
      throws IOException, InterruptedException {
    var run = Files.createDirectory(home.resolve("run"));
    Files.writeString(run.resolve("broker.restarts"), "2\n");
    Files.writeString(run.resolve("broker.pid"), "4711\n");
    Files.writeString(run.resolve("proxy.restarts"), "5\n");
    var units = new Units(home, "queencell6600");
    assertEquals(Optional.of(new Units.Run(4711, 2)), units.read("broker"));
    assertEquals(Optional.of(new Units.Run(0, 5)), units.read("proxy"));
    assertEquals(Optional.empty(), units.read("pg"));
  }

  @Test
  void aUnitThatSystemdDoesNotKnowIsSomebodyElses() {
    assertEquals(
        Optional.of(new Units.Run(12, 3)),
        Units.fromSystemd("MainPID=12\nNRestarts=3\nLoadState=loaded\n"));
    assertEquals(
        Optional.empty(), Units.fromSystemd("MainPID=0\nNRestarts=0\nLoadState=not-found\n"));
  }
}

package dev.queencell.cell.prepare;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import dev.queencell.cell.output.Refusal;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.zip.ZipEntry;
import java.util.zip.ZipOutputStream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class UpgradeTest {
  private static final Upgrade.Room ROOMY = new Upgrade.Room(100, 612, 512);

  @TempDir private Path home;

  /** Both jars of a release with that many migrations. */
  private Path release(String folder, int migrations) throws IOException {
    var lib = Files.createDirectories(home.resolve(folder));
    for (var name : List.of("broker.jar", "state-db.jar")) {
      try (var jar = new ZipOutputStream(Files.newOutputStream(lib.resolve(name)))) {
        for (int number = 1; number <= migrations; number++) {
          var entry = new ZipEntry("schema/V%d__a_change.sql".formatted(number));
          entry.setTime(0);
          jar.putNextEntry(entry);
        }
      }
    }
    return lib;
  }

  private Upgrade upgradeTo(int migrations, Upgrade.Room room) throws IOException {
    var next = release("next", migrations);
    return Upgrade.of(home, next.resolve("broker.jar"), next.resolve("state-db.jar"), room);
  }

  @Test
  void onlyAMigrationNeedsACopy() throws IOException {
    assertEquals(new Upgrade(List.of(), false, false), upgradeTo(2, ROOMY), "a new home");
    release("lib", 2);
    assertEquals(new Upgrade(List.of(), false, false), upgradeTo(2, ROOMY));
    var upgrade = upgradeTo(3, ROOMY);
    assertTrue(upgrade.makesCopy());
    assertTrue(upgrade.changes().getLast().endsWith(": V3 (a change)"), upgrade.toString());
    assertFalse(upgradeTo(3, null).makesCopy());
  }

  @Test
  void dataWithoutJarsMayNeedEveryMigration() throws IOException {
    Files.createDirectory(home.resolve("pg"));
    assertTrue(upgradeTo(3, ROOMY).changes().getFirst().contains("from an unknown release"));
  }

  @Test
  void aCopyThatLeavesTheCellNoRoomIsRefused() throws IOException {
    release("lib", 2);
    var refusal = assertThrows(Refusal.class, () -> upgradeTo(3, new Upgrade.Room(100, 611, 512)));
    assertTrue(refusal.getMessage().contains("need 612 MiB, and 611 MiB are free"));
  }

  @Test
  void theCopyOfAFailedUpgradeStaysForTheNextAttempt() throws IOException {
    release("before-upgrade", 2);
    release("lib", 3);
    var upgrade = upgradeTo(4, ROOMY);
    assertFalse(upgrade.dropsCopy() || upgrade.makesCopy());
  }

  @Test
  void aCopyIsMadeAnewWhenTheFormerReleaseMayHaveRunSince() throws IOException {
    release("before-upgrade", 2);
    release("lib", 2);
    var upgrade = upgradeTo(3, ROOMY);
    assertTrue(upgrade.dropsCopy() && upgrade.makesCopy());
  }

  @Test
  void olderJarsAreRefusedAndPointToTheRollbackIfThereIsOne() throws IOException {
    release("lib", 3);
    assertEquals("", assertThrows(Refusal.class, () -> upgradeTo(2, ROOMY)).remedy());
    release("before-upgrade", 2);
    assertEquals("rollback", assertThrows(Refusal.class, () -> upgradeTo(2, ROOMY)).remedy());
  }

  @Test
  void anInterruptedRollbackMustBeFinished() throws IOException {
    release("lib", 2);
    Files.createFile(release("before-upgrade", 2).resolve("restoring"));
    assertEquals("rollback", assertThrows(Refusal.class, () -> upgradeTo(2, ROOMY)).remedy());
  }
}

package dev.queencell.cell.restore;

import static dev.queencell.cell.backup.Folders.wal;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertInstanceOf;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import dev.queencell.cell.backup.Backup;
import dev.queencell.cell.backup.Folders;
import dev.queencell.cell.backup.Server;
import dev.queencell.cell.output.Refusal;
import dev.queencell.cell.process.Trees;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Instant;
import java.time.LocalDateTime;
import java.time.ZoneId;
import java.util.ArrayList;
import java.util.HexFormat;
import java.util.List;
import java.util.Optional;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/**
 * A time is a second of the epoch, and each segment was last written at the second of its number.
 */
class RestorePlanTest {
  private static final String PG_FOLDER = "pg-0123456789abcdef";
  private static final String STATEPG_FOLDER = "statepg-0123456789abcdef";

  @TempDir private Path backups;
  @TempDir private Path share;
  private Path movedTo;

  private Backup dumps(long at, Object... facts) throws IOException {
    var backup = Folders.backup(backups, Instant.ofEpochSecond(at), facts);
    for (var name : List.of("pg.dump", "statepg.dump", "cell.env", "secrets")) {
      Files.createFile(backup.folder().resolve(name));
    }
    return backup;
  }

  /** Only the messages' server is the cell's own. */
  private Backup base(long at, Object... more) throws IOException {
    var facts = new ArrayList<Object>(List.of("ARCHIVE", share, "PG_ARCHIVE", PG_FOLDER));
    facts.addAll(List.of("PG_FIRST_WAL", wal(at), "PG_LAST_WAL", wal(at + 1)));
    facts.addAll(List.of("BASE_ENDED", Instant.ofEpochSecond(at + 1)));
    facts.addAll(List.of(more));
    return dumps(at, facts.toArray());
  }

  private Path archive(long... segments) throws IOException {
    return Folders.archive(share.resolve(PG_FOLDER), segments);
  }

  /** Each home is {@code ID:MARK:OWNER}; one of release 0.8 has only an owner. */
  private void homes(String... homes) throws IOException {
    Trees.delete(backups);
    for (int i = 0; i < homes.length; i++) {
      var parts = homes[i].split(":", -1);
      dumps(i + 1, "CELL_ID", parts[0], "HOME_MARK", parts[1], "OWNER", parts[2]);
    }
  }

  private static Until at(long second) {
    return new Until.Time(Instant.ofEpochSecond(second));
  }

  private BackupChoice choice(Until until) throws IOException {
    return BackupChoice.of(backups, until, new Archives(Folders.SHARE, movedTo));
  }

  private long chosen(Until until) throws IOException {
    return choice(until).backup().at().orElseThrow().getEpochSecond();
  }

  private RestorePlan plan(Until until) throws IOException {
    var archives = new Archives(Folders.SHARE, movedTo);
    return RestorePlan.of(choice(until).backup(), until, List.of(Server.values()), archives);
  }

  private Refusal refused(Until until, String words) {
    var refusal = assertThrows(Refusal.class, () -> plan(until));
    assertTrue(refusal.getMessage().contains(words), refusal.getMessage());
    return refusal;
  }

  @Test
  void aRestoreFollowsOneCellThroughItsHomes() throws IOException {
    homes("cell:a:old", "cell:a:old", "cell:b:new", "cell:b:new");
    assertEquals(4, chosen(Until.Word.UNSAID));
    homes("::old", "::old");
    assertEquals(2, chosen(Until.Word.UNSAID));
    homes("::old", "cell:a:old", "cell:b:new");
    assertEquals(3, chosen(Until.Word.UNSAID));
  }

  @Test
  void severalCellsAndHomesThatTakeTurnsAreRefusedWithTheNewestBackupOfEach() throws IOException {
    for (var found :
        List.of(
            "lost:a:x lost:a:x empty:b:x",
            "cell:a:x cell:b:x cell:a:x",
            "::y ::y ::x",
            "::y ::y cell:a:x")) {
      homes(found.split(" ", -1));
      var text = refused(Until.Word.BACKUP, "has backups of several cells").getMessage();
      assertTrue(text.contains("T000002Z  the cell") && text.contains("T000003Z  the cell"), text);
      assertFalse(text.contains("T000001Z"), text);
    }
  }

  @Test
  void aBackupThatNamesAnArchiveNeedsUntil() throws IOException {
    base(10);
    assertEquals(2, refused(Until.Word.UNSAID, "add --until latest").exitCode());
    assertInstanceOf(RestorePlan.Dump.class, plan(Until.Word.BACKUP).sources().get(Server.PG));
    dumps(20);
    assertEquals(Optional.of(Instant.ofEpochSecond(20)), plan(Until.Word.UNSAID).at());
  }

  @Test
  void aTimeTakesTheNewestBaseBackupThatHadEndedByThen() throws IOException {
    base(10);
    base(20);
    archive(10, 11, 20, 21, 30);
    assertEquals(10, chosen(at(20)));
    assertEquals(20, chosen(at(21)));
    refused(at(10), "has no backup with a base backup that had ended by");
    assertEquals(Optional.of(Instant.ofEpochSecond(25)), plan(at(25)).at());
    assertEquals(Optional.of(Instant.ofEpochSecond(30)), plan(Until.Word.LATEST).at());
  }

  @Test
  void aReplayEndsAtTheNewestSegmentAndAnExternalServerReturnsToItsDump() throws IOException {
    base(10);
    archive(10, 11, 12);
    var plan = plan(Until.Word.LATEST);
    var source = assertInstanceOf(RestorePlan.Archived.class, plan.sources().get(Server.PG));
    assertEquals(wal(12), source.end().newest());
    assertInstanceOf(RestorePlan.Dump.class, plan.sources().get(Server.STATEPG));
    assertTrue(plan.limits().getFirst().contains("statepg was an external server"));
  }

  @Test
  void anArchiveThatIsAwayOrEndsWithinTheBaseBackupIsRefused() throws IOException {
    base(10, "STATEPG_ARCHIVE", STATEPG_FOLDER);
    refused(Until.Word.LATEST, "Is the share mounted");
    archive(10);
    refused(Until.Word.LATEST, "lacks this backup's WAL");
    movedTo = share.resolve("moved");
    Folders.archive(movedTo.resolve(PG_FOLDER), 10, 11);
    assertInstanceOf(RestorePlan.Archived.class, plan(Until.Word.LATEST).sources().get(Server.PG));
  }

  @Test
  void aReplayMustNotBringBackLessThanLaterDumps() throws IOException {
    base(10);
    dumps(20);
    archive(10, 11, 19);
    refused(Until.Word.LATEST, "are newer; restore that backup with --until backup");
    assertEquals(10, chosen(at(19)));
    archive(20);
    assertEquals(10, chosen(Until.Word.LATEST));
  }

  @Test
  void aRestoreNeedsTheSizeOfItsDatabasesWhichIsGuessedForABackupByHand() throws IOException {
    long emptyBytes = neededBytes(dumps(1));
    assertEquals(emptyBytes + 7_000, neededBytes(dumps(2, "DATABASE_BYTES", 7_000)));

    var byHand = dumps(3);
    Files.write(byHand.dump(Server.STATEPG), new byte[100]);
    Files.delete(byHand.dump(Server.PG));
    var plain = Files.createDirectory(byHand.folder().resolve("pg"));
    Files.write(plain.resolve("backup_manifest"), new byte[40]);
    Files.writeString(plain.resolve("PG_VERSION"), "18");
    assertEquals(emptyBytes + 3 * 100 + 42, neededBytes(byHand));
  }

  private static long neededBytes(Backup backup) throws IOException {
    var archives = new Archives(Folders.SHARE, null);
    return RestorePlan.of(backup, Until.Word.UNSAID, List.of(Server.values()), archives)
        .neededBytes(backup);
  }

  @Test
  void aHomeThatBeganWhileAnOlderOneStillArchivedMayBeARehearsal() throws IOException {
    base(10, "HOME_MARK", "first", "HOME_BORN_SECONDS", 5);
    base(20, "HOME_MARK", "second", "HOME_BORN_SECONDS", 15, "PG_ARCHIVE", "pg-" + "0".repeat(16));
    archive(10, 11, 14);
    assertEquals(20, chosen(Until.Word.LATEST));
    archive(15);
    refused(Until.Word.LATEST, "may be a rehearsal");
    assertTrue(choice(Until.Word.BACKUP).doubt().isPresent());
    base(30, "HOME_MARK", "oldest", "HOME_BORN_SECONDS", 1);
    assertEquals(30, chosen(Until.Word.LATEST));
  }

  @Test
  void anEarlyEndOfTheArchiveAndALaterKeyAreSaid() throws IOException {
    base(10, "SECRETS_DIGEST", "former");
    var folder = archive(10, 11, 12);
    assertEquals(1, plan(at(11)).limits().size());
    assertTrue(plan(at(13)).limits().getLast().startsWith("the archive ends at"));
    Files.writeString(folder.resolve("ended"), "switched off\n");
    assertTrue(plan(Until.Word.LATEST).limits().getLast().contains("outlived this archive"));
    Folders.mark(folder, 12, backups);
    assertTrue(plan(at(11)).limits().getLast().contains("a key or a secret has changed"));
  }

  @Test
  void aBackupThatWasMadeByHandHasItsTimeInItsLabelOrItsDump() throws IOException {
    var plain = Files.createDirectory(backups.resolve("pg"));
    Files.writeString(plain.resolve("backup_label"), "START TIME: 2027-01-02 03:04:05 GMT\n");
    assertEquals(
        Optional.of(Instant.parse("2027-01-02T03:04:05Z")), BackupTime.of(Backup.read(backups)));
    var head =
        "5047444d50 011000 040801 01 0006000000 0004000000 0003000000 0002000000 0000000000 007f000000";
    Files.write(backups.resolve("pg.dump"), HexFormat.of().parseHex(head.replace(" ", "")));
    assertEquals(
        Optional.of(
            LocalDateTime.of(2027, 1, 2, 3, 4, 6).atZone(ZoneId.systemDefault()).toInstant()),
        BackupTime.of(Backup.read(backups)));
  }
}

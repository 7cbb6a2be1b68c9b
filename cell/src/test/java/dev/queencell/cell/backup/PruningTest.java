package dev.queencell.cell.backup;

import static dev.queencell.cell.backup.Folders.SHARE;
import static dev.queencell.cell.backup.Folders.archive;
import static dev.queencell.cell.backup.Folders.mark;
import static dev.queencell.cell.backup.Folders.wal;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import dev.queencell.cell.home.CellHome;
import dev.queencell.cell.process.Trees;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class PruningTest {
  private static final String PRESENT = "pg-0123456789abcdef";

  @TempDir Path share;

  private final List<String> reported = new ArrayList<>();
  private Path folder;
  private Pruning pruning;

  @BeforeEach
  void aCellThatHasArchivedFiveSegments() throws IOException {
    folder = archive(share.resolve(PRESENT), 1, 2, 3, 4, 5);
    var settings = Map.of("QUEENCELL_ARCHIVE", share.toString(), "QUEENCELL_PG_ARCHIVE", PRESENT);
    pruning = new Pruning(new CellHome(share, settings), SHARE, reported::add);
  }

  private Backup backup(String directory, Path archive, long first) throws IOException {
    var backup =
        Folders.backup(
            share.resolve(directory),
            Instant.ofEpochSecond(first),
            "ARCHIVE",
            share,
            "PG_ARCHIVE",
            archive.getFileName(),
            "PG_FIRST_WAL",
            wal(first),
            "PG_LAST_WAL",
            wal(first));
    mark(archive, first, backup.folder());
    return backup;
  }

  private void delete(Backup backup) throws IOException {
    pruning.delete(backup, share.resolve(".draft"));
    pruning.pruneArchive();
  }

  private boolean has(long segment) {
    return new ArchiveFolder(SHARE, folder).has(wal(segment));
  }

  @Test
  void theWalGoesUpToTheOldestMarkerOfAnyFolderOfBackups() throws IOException {
    var oldest = backup("daily", folder, 1);
    backup("weekly", folder, 3);
    backup("daily", folder, 5);
    var uncompressed = Files.createFile(folder.resolve(wal(0).text()));
    var note = Files.createFile(folder.resolve(wal(1) + ".00000028.backup"));
    delete(oldest);
    assertFalse(has(2) || Files.exists(uncompressed) || Files.exists(note));
    assertTrue(has(3));
    assertEquals(List.of("deleted " + oldest.folder()), reported);
    assertFalse(Files.exists(oldest.folder()) || Files.exists(share.resolve(".draft")));
  }

  @Test
  void nothingIsPrunedBeforeTheFirstBackup() {
    pruning.pruneArchive();
    assertTrue(has(1));
  }

  @Test
  void deletingACopyLeavesTheWalOfItsOriginal() throws IOException {
    var copy = backup("copies", folder, 1);
    backup("daily", folder, 1);
    backup("daily", folder, 5);
    delete(copy);
    assertTrue(has(1));
  }

  @Test
  void aFormerFolderGoesWithItsLastMarkerIfItHasEnded() throws IOException {
    var former = archive(share.resolve("pg-00000000000000aa"), 1, 2);
    var unended = archive(share.resolve("pg-00000000000000bb"), 3);
    Files.writeString(former.resolve("ended"), "switched off");
    var last = backup("daily", former, 2);
    delete(backup("daily", former, 1));
    assertTrue(Files.exists(former));
    delete(last);
    delete(backup("daily", unended, 3));
    assertFalse(Files.exists(former));
    assertTrue(Files.exists(unended));
  }

  @Test
  void aBackupThatIsGoneOrOlderThanAllKeptIsNamedWithItsRemedy() throws IOException {
    var older = backup("before-upgrade", folder, 1);
    var kept = List.of(backup("daily", folder, 2));
    var gone = backup("deleted", folder, 3);
    backup("weekly", folder, 4);
    Trees.delete(gone.folder());

    var complaints = pruning.complaints(kept);
    assertEquals(2, complaints.size(), complaints::toString);
    assertTrue(complaints.getFirst().contains(older.folder() + ", which is older"));
    assertTrue(complaints.getFirst().endsWith("rm '%s/markers/%s'".formatted(folder, wal(1))));
    assertTrue(complaints.getLast().contains(gone.folder() + ", which was moved or deleted"));
    assertEquals(List.of(complaints.getLast()), pruning.complaints(List.of()));
    pruning.pruneArchive();
    assertTrue(has(1));
  }
}

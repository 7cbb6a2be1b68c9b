package dev.queencell.cell.backup;

import static dev.queencell.cell.backup.Folders.SHARE;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import dev.queencell.cell.home.CellHome;
import dev.queencell.cell.output.Refusal;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class ArchiveSetupTest {
  private static final String NAME = "pg-0123456789abcdef";

  @TempDir Path folder;

  private final ArchiveSetup setup = new ArchiveSetup(SHARE);

  private boolean isDeleted(Path directory, Path formerMount) {
    var settings =
        Map.of(
            "QUEENCELL_ARCHIVE", directory.toString(),
            "QUEENCELL_ARCHIVE_MOUNT", formerMount.toString(),
            "QUEENCELL_PG_ARCHIVE", NAME);
    return setup.isFolderDeleted(new CellHome(folder, settings));
  }

  @Test
  void aMissingFolderCountsAsDeletedOnlyWhereTheShareIsThere() throws IOException {
    var mount = SHARE.mountOf(folder);
    assertTrue(isDeleted(folder, mount));
    assertFalse(isDeleted(folder, folder));
    assertFalse(isDeleted(folder.resolve("wal"), folder));
    assertFalse(isDeleted(folder.resolve("wal"), mount));
    // /proc stands for a share that was mounted after the archive had begun below its mount point.
    assertTrue(isDeleted(Path.of("/proc/wal"), Path.of("/")));
    Files.createDirectory(folder.resolve(NAME));
    assertFalse(isDeleted(folder, mount));
  }

  @Test
  void eachServerGetsAPrivateFolderThatCanBeRead() {
    var folders = setup.createFolders(folder.resolve("wal"), List.of(Server.values()));
    assertEquals(2, folders.size());
    folders.forEach((server, path) -> {
      assertTrue(ArchiveFolder.named(folder, server, path.getFileName().toString()).isPresent());
      assertTrue(SHARE.isPrivate(path));
      assertEquals(List.of(), new ArchiveFolder(SHARE, path).markers());
    });
  }

  @Test
  void aDirectoryThatCantBeCreatedIsRefusedWithTheCause() throws IOException {
    var file = Files.createFile(folder.resolve("file"));
    var refusal = assertThrows(Refusal.class, () -> setup.createFolders(file, List.of(Server.PG)));
    assertTrue(refusal.getMessage().contains("mkdir: "), refusal::getMessage);
  }

  @Test
  void onlyASettingThatWouldWinOverTheArchiveIsRefused() throws IOException {
    var file = Files.createDirectory(folder.resolve("conf")).resolve("pg.local.env");
    Files.writeString(file, "archive_timeout=5\narchive_mode=on\n# archive_command=cp\n");
    ArchiveSetup.refuseOwnArchiving(folder, Server.PG);
    for (var line :
        List.of("export archive_command=cp", "archive_mode='off'", " wal_level = minimal")) {
      Files.writeString(file, "work_mem=1MB\n" + line);
      assertThrows(Refusal.class, () -> ArchiveSetup.refuseOwnArchiving(folder, Server.PG), line);
    }
  }
}

package dev.queencell.cell.backup;

import static dev.queencell.cell.backup.Folders.SEGMENT_BYTES;
import static dev.queencell.cell.backup.Folders.SHARE;
import static dev.queencell.cell.backup.Folders.archive;
import static dev.queencell.cell.backup.Folders.mark;
import static dev.queencell.cell.backup.Folders.wal;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;

import dev.queencell.cell.backup.ArchiveFolder.Marker;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Instant;
import java.util.List;
import java.util.Optional;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class ArchiveFolderTest {
  @TempDir Path folder;

  private ArchiveFolder read() {
    return new ArchiveFolder(SHARE, folder);
  }

  @Test
  void aGapIsASegmentThatIsMissingBeforeALaterOne() throws IOException {
    archive(folder, 4090, 4095, 4096);
    assertEquals(Optional.empty(), read().firstMissing(wal(4095)));
    assertEquals(Optional.of(wal(4091)), read().firstMissing(wal(4090)));
    assertEquals(Optional.of(wal(4097)), read().firstMissing(wal(4097)));

    archive(folder, 4098);
    assertEquals(Optional.of(wal(4097)), read().firstMissing(wal(4095)));
    assertEquals(Instant.ofEpochSecond(4096), read().writtenAt(wal(4096)));
  }

  @Test
  void compressedSegmentsContinueTheUncompressedOnesOfTheFirstRelease() throws IOException {
    Files.write(folder.resolve(wal(1).text()), new byte[SEGMENT_BYTES]);
    assertEquals(Optional.of((long) SEGMENT_BYTES), read().segmentBytes());

    archive(folder, 2);
    Files.writeString(folder.resolve(wal(4) + ".gz.part"), "half");
    assertEquals(Optional.of(wal(2)), read().newest());
    assertEquals(Optional.empty(), read().firstMissing(wal(1)));
    assertEquals(SEGMENT_BYTES + Files.size(read().file(wal(2))), read().sizeBytes());
  }

  @Test
  void aDamagedSegmentDoesNotDecideTheSize() throws IOException {
    archive(folder, 1);
    Files.writeString(folder.resolve(wal(2) + ".gz"), "damaged");
    assertEquals(Optional.of((long) SEGMENT_BYTES), read().segmentBytes());
  }

  @Test
  void markersComeOldestFirst() throws IOException {
    archive(folder);
    var newer = mark(folder, 9, Path.of("/backups/new"));
    var older = mark(folder, 3, Path.of("/backups/old"));
    assertEquals(
        List.of(
            new Marker(older, wal(3), Path.of("/backups/old"), "digest"),
            new Marker(newer, wal(9), Path.of("/backups/new"), "digest")),
        read().markers());
  }

  @Test
  void aMissingFolderIsNotAnEmptyOne() {
    assertThrows(Share.Unreachable.class, () -> new ArchiveFolder(SHARE, folder.resolve("away")));
  }
}

package dev.queencell.cell.backup;

import static org.junit.jupiter.api.Assertions.assertEquals;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Instant;
import java.util.List;
import java.util.Optional;
import java.util.stream.Collectors;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class RetentionTest {
  private static final Origin ORIGIN = new Origin("cell", "mine", "bench at /home", start(2020));

  @TempDir Path backups;

  private static Instant start(int year) {
    return Instant.parse(year + "-01-01T00:00:00Z");
  }

  private Path backup(int year, String id, String mark, String baseEnded) throws IOException {
    return Folders.backup(
            backups, start(year), "CELL_ID", id, "HOME_MARK", mark, "BASE_ENDED", baseEnded)
        .folder();
  }

  private Path dumps(int year) throws IOException {
    return backup(year, "cell", "mine", "");
  }

  private Retention keep(int count, Path made, boolean hasArchive) throws IOException {
    return Retention.of(
        Backup.allIn(backups), ORIGIN, count, Optional.ofNullable(made), hasArchive);
  }

  private static String years(List<Backup> some) {
    return some.stream().map(one -> one.name().substring(0, 4)).collect(Collectors.joining(" "));
  }

  @Test
  void onlyThisHomesBackupsOfThisCellAreDeleted() throws IOException {
    backup(2021, "cell", "former", "");
    backup(2022, "lost", "mine", "");
    dumps(2023);
    Files.move(dumps(2024), backups.resolve(Backup.nameAt(start(2025))));
    dumps(2026);
    var retention = keep(2, dumps(2027), false);
    assertEquals("2023", years(retention.surplus()));
    assertEquals("2026 2027", years(retention.kept()));
    assertEquals("2021 2022", years(retention.foreign()));
  }

  @Test
  void aBackupWithoutAMarkIsOwnOnlyIfTheHomeHasItsOwnerAndIsOlder() throws IOException {
    Folders.backup(backups, start(2019), "OWNER", ORIGIN.owner());
    Folders.backup(backups, start(2021), "OWNER", ORIGIN.owner());
    Folders.backup(backups, start(2022), "OWNER", "bench at /another");
    assertEquals("2021", years(keep(1, dumps(2023), false).surplus()));
  }

  @Test
  void theBackupJustTakenStaysAlthoughAWrongClockHasDatedOthersLater() throws IOException {
    dumps(2901);
    dumps(2902);
    assertEquals("2901", years(keep(2, dumps(2027), false).surplus()));
  }

  @Test
  void theNewestBackupThatCanServeUntilStaysWhileTheCellHasAnArchive() throws IOException {
    backup(2021, "cell", "mine", "2021-01-01T00:01:00Z");
    backup(2022, "cell", "mine", "2022-01-01T00:01:00.000123Z");
    dumps(2023);
    dumps(2024);
    assertEquals("2021 2023", years(keep(1, null, true).surplus()));
    assertEquals("2021 2022 2023", years(keep(1, null, false).surplus()));
  }

  @Test
  void whileBaseBackupsFailTheirDumpsDisplaceEachOtherFirst() throws IOException {
    backup(2021, "cell", "mine", "2021-01-01T00:01:00Z");
    backup(2022, "cell", "mine", "2022-01-01T00:01:00Z");
    dumps(2023);
    dumps(2024);
    assertEquals("2021 2022 2024", years(keep(3, null, true).kept()));
    var made = backup(2025, "cell", "mine", "2025-01-01T00:01:00Z");
    assertEquals("2023 2024 2025", years(keep(3, made, true).kept()));
  }
}

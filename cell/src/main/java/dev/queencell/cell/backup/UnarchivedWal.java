package dev.queencell.cell.backup;

import dev.queencell.cell.home.CellHome;
import dev.queencell.platform.TextFile;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Optional;

/**
 * What a server's archive lacks, as its data directory knows it; the share is not asked.
 *
 * <p>PostgreSQL has a file {@code pg_wal/archive_status/SEGMENT.ready} for each segment that waits.
 * When tools/lib/archive-wal.sh gives segments up to save the disk, it leaves {@code
 * given-up.ready} in their place, with the time of the oldest. The archiver ignores that name. To
 * all else that looks there, such as the alert {@code ArchivingFails}, that WAL goes on waiting
 * until a base backup has made it needless.
 *
 * @param waiting the finished segments that the archiver has not copied yet, oldest first
 * @param lastGivenUp the newest segment that was given up, until the next base backup
 */
public record UnarchivedWal(List<WalName> waiting, Optional<WalName> lastGivenUp) {
  private static final String READY = ".ready";

  public static UnarchivedWal read(CellHome home, Server server) {
    return new UnarchivedWal(waiting(home, server), lastGivenUp(home, server));
  }

  /** Forgets the WAL that was given up, if a base backup has begun after it. */
  static void forgetBefore(CellHome home, Server server, WalName firstWal) throws IOException {
    if (lastGivenUp(home, server).filter(last -> last.isBefore(firstWal)).isPresent()) {
      Files.delete(givenUpFile(home, server));
    }
  }

  private static Path givenUpFile(CellHome home, Server server) {
    return home.folder().resolve(server.unit(), "pg_wal", "archive_status", "given-up" + READY);
  }

  private static List<WalName> waiting(CellHome home, Server server) {
    try (var marks = Files.list(givenUpFile(home, server).getParent())) {
      return marks
          .flatMap(mark -> WalName.parse(mark.getFileName().toString().replace(READY, "")).stream())
          .sorted()
          .toList();
    } catch (IOException e) {
      return List.of();
    }
  }

  private static Optional<WalName> lastGivenUp(CellHome home, Server server) {
    try {
      return WalName.parse(TextFile.read(givenUpFile(home, server)).strip());
    } catch (IOException e) {
      return Optional.empty();
    }
  }
}

package dev.queencell.cell.backup;

import dev.queencell.cell.home.CellHome;
import dev.queencell.platform.TextFile;
import java.io.IOException;
import java.nio.file.Files;
import java.util.List;
import java.util.Optional;

/**
 * What a server's archive lacks, as its home knows it; the share is not asked.
 *
 * @param waiting the finished segments that the archiver has not copied yet, oldest first
 * @param lastGivenUp the newest segment that tools/lib/archive-wal.sh has dropped to save the
 *     cell's disk, from {@code run/SERVER.given-up}. Only a base backup that begins after it can be
 *     replayed up to the present.
 */
public record UnarchivedWal(List<WalName> waiting, Optional<WalName> lastGivenUp) {
  public static UnarchivedWal read(CellHome home, Server server) {
    return new UnarchivedWal(waiting(home, server), lastGivenUp(home, server));
  }

  private static List<WalName> waiting(CellHome home, Server server) {
    try (var marks = Files.list(home.folder().resolve(server.unit(), "pg_wal/archive_status"))) {
      return marks
          .flatMap(
              mark -> WalName.parse(mark.getFileName().toString().replace(".ready", "")).stream())
          .sorted()
          .toList();
    } catch (IOException e) {
      return List.of();
    }
  }

  private static Optional<WalName> lastGivenUp(CellHome home, Server server) {
    try {
      return WalName.parse(
          TextFile.read(home.folder().resolve("run", server + ".given-up")).strip());
    } catch (IOException e) {
      return Optional.empty();
    }
  }
}

package dev.queencell.cell.restore;

import dev.queencell.cell.backup.ArchiveFolder;
import dev.queencell.cell.backup.Backup;
import dev.queencell.cell.backup.Server;
import dev.queencell.cell.backup.Share;
import dev.queencell.cell.backup.WalName;
import java.nio.file.Path;
import java.time.Instant;
import java.util.Arrays;
import java.util.Comparator;
import java.util.HashMap;
import java.util.Map;
import java.util.Optional;

/**
 * What the archives that backups name hold after those backups. Each folder is listed once, so all
 * decisions of one command see the same end while the archive's cell still runs.
 */
final class Archives {
  /** The newest segment that a folder has on a backup's timeline. */
  record End(ArchiveFolder folder, WalName newest, Instant writtenAt) {}

  private final Share share;
  private final Path movedTo;
  private final Map<Path, ArchiveFolder> listed = new HashMap<>();

  /**
   * @param movedTo null if the archive is where the backups say
   */
  Archives(Share share, Path movedTo) {
    this.share = share;
    this.movedTo = movedTo;
  }

  Optional<Path> path(Backup backup, Server server) {
    return movedTo == null ? backup.archiveFolder(server) : backup.archiveFolder(server, movedTo);
  }

  /** Empty also if the folder can't be read. */
  Optional<End> end(Backup backup, Server server) {
    try {
      return path(backup, server)
          .map(path -> listed.computeIfAbsent(path, one -> new ArchiveFolder(share, one)))
          .flatMap(folder ->
              backup
                  .base(server)
                  .map(base -> folder.newestOn(base.firstWal().timeline()))
                  .orElseGet(folder::newest)
                  .map(newest -> new End(folder, newest, folder.writtenAt(newest))));
    } catch (Share.Unreachable e) {
      return Optional.empty();
    }
  }

  /** When either server last wrote what its archive has. */
  Optional<Instant> endTime(Backup backup) {
    return Arrays.stream(Server.values())
        .flatMap(server -> end(backup, server).stream())
        .map(End::writtenAt)
        .max(Comparator.naturalOrder());
  }
}

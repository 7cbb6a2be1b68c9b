package dev.queencell.cell.backup;

import dev.queencell.cell.backup.ArchiveFolder.Marker;
import dev.queencell.cell.home.CellHome;
import dev.queencell.cell.process.Trees;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.function.Consumer;

/**
 * Deletes backups, and then the WAL that no marker claims. The lock of the home's backups keeps it
 * from running beside a base backup, which has no marker yet.
 *
 * @param report gets a line for each backup or folder that is deleted
 */
record Pruning(CellHome home, Share share, Consumer<String> report) {
  /** By way of the home's draft, so that a kill leaves no half backup under a backup's name. */
  void delete(Backup backup, Path draft) throws IOException {
    Trees.delete(draft);
    Files.move(backup.folder(), draft);
    for (var server : Server.values()) {
      var base = backup.base(server);
      var folder = backup.archiveFolder(server);
      if (base.isPresent() && folder.isPresent()) {
        release(server, folder.get(), base.get().firstWal());
      }
    }
    Trees.delete(draft);
    report.accept("deleted " + backup.folder());
  }

  /**
   * If the deleted backup was only a copy, the marker stays for the original. A folder that the
   * home has stopped archiving into goes with its last marker.
   */
  private void release(Server server, Path path, WalName firstWal) {
    try {
      var folder = new ArchiveFolder(share, path);
      var markers = folder.markers();
      var released =
          markers.stream()
              .filter(one -> one.firstWal().equals(firstWal) && share.isGone(one.backup()))
              .toList();
      share.delete(released.stream().map(Marker::file).toList());
      boolean isPresent =
          ArchiveFolder.of(home, server)
              .filter(one -> one.endsWith(path.getFileName()))
              .isPresent();
      if (!released.isEmpty()
          && released.equals(markers)
          && !isPresent
          && folder.ended().isPresent()) {
        share.delete(List.of(path));
        report.accept("deleted the former archive " + path);
      }
    } catch (Share.Unreachable e) {
      // A former archive may be gone for good. A marker in the present one is complained of later.
    }
  }

  /** Deletes the WAL from before the oldest marker; none before the first backup. */
  void pruneArchive() {
    for (var path : ArchiveFolder.of(home).values()) {
      var folder = new ArchiveFolder(share, path);
      folder.markers().stream()
          .findFirst()
          .ifPresent(oldest -> share.delete(folder.filesBefore(oldest.firstWal())));
    }
  }

  /**
   * Names each backup that keeps WAL although it is gone, or older than all of {@code kept}.
   *
   * @param kept none without {@code --keep}
   */
  List<String> complaints(List<Backup> kept) {
    Map<Path, List<Marker>> claims = new TreeMap<>();
    ArchiveFolder.of(home)
        .forEach((server, path) -> {
          var needed =
              kept.stream()
                  .filter(backup -> backup.archiveFolder(server).filter(path::equals).isPresent())
                  .flatMap(backup -> backup.base(server).stream())
                  .map(Backup.Base::firstWal)
                  .min(Comparator.naturalOrder());
          for (var marker : new ArchiveFolder(share, path).markers()) {
            if (needed.filter(marker.firstWal()::isBefore).isPresent()
                || share.isGone(marker.backup())) {
              claims.computeIfAbsent(marker.backup(), _ -> new ArrayList<>()).add(marker);
            }
          }
        });
    return claims.values().stream().map(this::complaint).toList();
  }

  private String complaint(List<Marker> markers) {
    var backup = markers.getFirst().backup();
    return "the archive keeps all WAL since the backup %s, which %s; unless you need --until from it, release that WAL with: %s"
        .formatted(
            backup,
            share.isGone(backup) ? "was moved or deleted" : "is older than all that --keep keeps",
            Marker.removal(markers));
  }
}

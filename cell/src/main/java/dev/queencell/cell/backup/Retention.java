package dev.queencell.cell.backup;

import static java.util.stream.Collectors.partitioningBy;

import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Optional;

/**
 * What {@code --keep} makes of a folder of backups. Each list has the oldest first.
 *
 * @param foreign of other cells and former homes, which it leaves alone
 */
record Retention(List<Backup> kept, List<Backup> surplus, List<Backup> foreign) {
  /**
   * @param made the backup that was just taken; it stays even if a wrong clock dated others later
   * @param hasArchive whether the newest backup that can serve {@code --until} must stay too
   */
  static Retention of(
      List<Backup> all, Origin origin, int keep, Optional<Path> made, boolean hasArchive) {
    var byOrigin = all.stream().collect(partitioningBy(origin::hasTaken));
    var own = new ArrayList<>(byOrigin.get(true));
    own.sort(Comparator.comparing(backup -> made.equals(Optional.of(backup.folder()))));
    var leastNeededFirst = new ArrayList<>(own);
    if (hasArchive && made.isEmpty()) {
      // Nights on which the base backup fails must not use up the backups that have one.
      leastNeededFirst.sort(
          Comparator.comparing(one -> one.baseEnded().isPresent() || one.equals(own.getLast())));
    }
    var surplus = new ArrayList<>(own);
    surplus.retainAll(leastNeededFirst.subList(0, Math.max(0, own.size() - keep)));
    own.reversed().stream()
        .filter(backup -> hasArchive && backup.baseEnded().isPresent())
        .findFirst()
        .ifPresent(surplus::remove);
    own.removeAll(surplus);
    return new Retention(own, surplus, byOrigin.get(false));
  }
}

package dev.queencell.cell.restore;

import dev.queencell.cell.backup.Backup;
import dev.queencell.cell.output.Refusal;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Instant;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Optional;
import java.util.stream.Collectors;

/**
 * The backup that a restore takes: the folder that it is given, or the newest backup in it that
 * serves {@code --until}. Where the newest may be the wrong one, the operator must choose.
 *
 * @param doubt why the backup may be a trial's; for a restore that replays nothing
 */
record BackupChoice(Backup backup, Optional<String> doubt) {
  static BackupChoice of(Path folder, Until until, Archives archives) throws IOException {
    var all = Backup.allIn(folder);
    if (all.isEmpty() || Files.exists(folder.resolve("cell.env"))) {
      return new BackupChoice(Backup.read(folder), Optional.empty());
    }
    if (!areOfOneCell(all)) {
      throw Refusal.of(
          "%s has backups of several cells, or of two homes that ran at the same time; name one of them. The newest of each:%s"
              .formatted(folder, newestOfEach(all)));
    }
    int index = until.replays() ? newestToReplay(folder, all, until, archives) : all.size() - 1;
    var doubt = rivalOf(all.get(index), all.subList(0, index), archives);
    if (doubt.isPresent() && until.replays()) {
      throw Refusal.of(
          doubt.get() + "; name the backup that you want. The newest of each:" + newestOfEach(all));
    }
    return new BackupChoice(all.get(index), doubt);
  }

  /**
   * Whether the backups have one cell's id, and their homes have followed each other. One without a
   * mark must have the name and home of one with a mark or, where there is none, of the newest.
   */
  private static boolean areOfOneCell(List<Backup> all) {
    var marked = all.stream().filter(one -> !one.homeMark().isEmpty()).toList();
    var marks = new HashSet<String>();
    var last = "";
    for (var one : marked) {
      if (!marks.add(one.homeMark()) && !one.homeMark().equals(last)) {
        return false;
      }
      last = one.homeMark();
    }
    var known = marked.isEmpty() ? List.of(all.getLast()) : marked;
    var owners = known.stream().map(Backup::owner).collect(Collectors.toSet());
    return marked.stream().map(Backup::cellId).distinct().count() <= 1
        && all.stream().map(Backup::owner).allMatch(owners::contains);
  }

  /** A replay must not bring back less than later dumps would. */
  private static int newestToReplay(Path folder, List<Backup> all, Until until, Archives archives) {
    int index = all.size() - 1;
    while (index >= 0 && all.get(index).baseEnded().filter(until::includes).isEmpty()) {
      index--;
    }
    if (index < 0) {
      throw Refusal.of(
          "%s has no backup with a base backup that had ended by --until %s; only a cell with up --archive takes those, and --until backup restores the newest dumps"
              .formatted(folder, until));
    }
    var end = archives.endTime(all.get(index)).orElse(Instant.MAX);
    for (var later : all.subList(index + 1, all.size()).reversed()) {
      if (later.at().filter(at -> at.isAfter(end) && until.includes(at)).isPresent()) {
        throw Refusal.of(
            "the archive of %s ends at %s, and the dumps of %s are newer; restore that backup with --until backup, or name the older one to replay its archive"
                .formatted(all.get(index).folder(), Until.text(end), later.folder()));
      }
    }
    return index;
  }

  /** An older home of the cell that went on archiving while the chosen one existed. */
  private static Optional<String> rivalOf(Backup chosen, List<Backup> earlier, Archives archives) {
    var born = chosen.homeBorn().orElse(Instant.MAX);
    var newestByHome = new HashMap<String, Backup>();
    earlier.forEach(one -> newestByHome.put(one.homeMark(), one));
    newestByHome.remove(chosen.homeMark());
    return earlier.stream()
        .filter(newestByHome::containsValue)
        .filter(one -> one.homeBorn().filter(born::isBefore).isEmpty())
        .flatMap(one ->
            archives
                .endTime(one)
                .filter(end -> !end.isBefore(born))
                .map(end ->
                    "the home of %s has archived until %s, when the home of %s existed already, so that one may be a rehearsal"
                        .formatted(one.folder(), Until.text(end), chosen.folder()))
                .stream())
        .findFirst();
  }

  private static String newestOfEach(List<Backup> all) {
    var origins = new HashSet<String>();
    var lines = new StringBuilder();
    for (var one : all.reversed()) {
      var origin = "the cell " + one.owner();
      if (!one.homeMark().isEmpty()) {
        origin += ", id %.8s, home mark %.8s".formatted(one.cellId(), one.homeMark());
      }
      if (origins.add(origin)) {
        lines.append("\n  ").append(one.folder()).append("  ").append(origin);
        one.databaseBytes().ifPresent(size -> lines.append(", %d MiB".formatted(size >> 20)));
      }
    }
    return lines.toString();
  }
}

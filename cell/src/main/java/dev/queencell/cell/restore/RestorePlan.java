package dev.queencell.cell.restore;

import dev.queencell.cell.backup.ArchiveFolder;
import dev.queencell.cell.backup.Backup;
import dev.queencell.cell.backup.Server;
import dev.queencell.cell.backup.Share;
import dev.queencell.cell.output.Refusal;
import java.io.IOException;
import java.nio.file.FileVisitOption;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Instant;
import java.util.ArrayList;
import java.util.EnumMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;

/**
 * Where each server of a new cell gets its data. All refusals come before anything is copied.
 *
 * @param at the moment that the cell returns to; empty if a backup does not tell
 * @param limits what the cell will lack, although every step succeeds
 */
record RestorePlan(Map<Server, Source> sources, Optional<Instant> at, List<String> limits) {
  /** A dump grows at least so much once it is unpacked and has indexes. */
  private static final int DUMP_GROWTH_FACTOR = 3;

  /** For two new servers, their first WAL, and the jars. */
  private static final long EMPTY_CELL_BYTES = 512L << 20;

  sealed interface Source {}

  record Dump(Path file) implements Source {}

  /** A plain base backup, as an operator has taken it by hand. */
  record Copy(Path folder, String major) implements Source {}

  /** The end is fixed before the replay begins, so that a {@link Replay} can tell a gap from it. */
  record Archived(Backup.Base base, Archives.End end) implements Source {}

  /**
   * @param servers those that the new cell runs itself
   */
  static RestorePlan of(Backup backup, Until until, List<Server> servers, Archives archives)
      throws IOException {
    var sources = new EnumMap<Server, Source>(Server.class);
    for (var server : servers) {
      sources.put(server, stored(backup, server));
    }
    for (var name : List.of("cell.env", "secrets")) {
      if (!Files.isReadable(backup.folder().resolve(name))) {
        throw Refusal.of(
            "can't read %s, which belongs to a backup".formatted(backup.folder().resolve(name)));
      }
    }
    if (until == Until.Word.UNSAID && backup.archive().isPresent()) {
      throw Refusal.ofOptions(
          "%s names the archive %s, which may hold all that came after it; add --until latest, --until TIME, or --until backup to drop that"
              .formatted(backup.folder(), backup.archive().get()));
    }
    if (!until.replays()) {
      return new RestorePlan(sources, BackupTime.of(backup), List.of());
    }
    requireBase(backup, until);
    var limits = new ArrayList<String>();
    for (var server : servers) {
      if (backup.base(server).isPresent()) {
        sources.put(server, archived(backup, server, archives));
      } else {
        limits.add(
            "*** %s was an external server, which has no archive: it returns to its dump of %s ***"
                .formatted(server, backup.at().map(Until::text).orElse("that backup")));
      }
    }
    var end = archives.endTime(backup).orElse(backup.baseEnded().orElseThrow());
    for (var source : sources.values()) {
      if (source instanceof Archived archived) {
        addLimits(limits, backup, until, end, archived);
        break;
      }
    }
    var at = until instanceof Until.Time(var time) && time.isBefore(end) ? time : end;
    return new RestorePlan(sources, Optional.of(at), limits);
  }

  /** The least disk space of the new cell. Of a backup that was made by hand, it is a guess. */
  long neededBytes(Backup backup) throws IOException {
    if (backup.databaseBytes().isPresent()) {
      return EMPTY_CELL_BYTES + backup.databaseBytes().get();
    }
    long bytes = EMPTY_CELL_BYTES;
    for (var source : sources.values()) {
      bytes +=
          switch (source) {
            case Dump(var file) -> DUMP_GROWTH_FACTOR * Files.size(file);
            case Copy(var folder, _) -> sizeBytes(folder);
            case Archived(var base, _) -> sizeBytes(base.folder());
          };
    }
    return bytes;
  }

  private static long sizeBytes(Path folder) throws IOException {
    try (var files = Files.walk(folder, FileVisitOption.FOLLOW_LINKS)) {
      return files.filter(Files::isRegularFile).mapToLong(file -> file.toFile().length()).sum();
    }
  }

  private static Source stored(Backup backup, Server server) throws IOException {
    var plain = backup.folder().resolve(server.unit());
    if (Files.isReadable(backup.dump(server))) {
      return new Dump(backup.dump(server));
    }
    if (Files.isReadable(plain.resolve("backup_manifest"))) {
      return new Copy(plain, Files.readString(plain.resolve("PG_VERSION")).strip());
    }
    throw Refusal.of(
        "%s has neither %s.dump nor a whole base backup in %s/"
            .formatted(backup.folder(), server, server));
  }

  private static void requireBase(Backup backup, Until until) {
    if (backup.baseEnded().isEmpty()) {
      throw Refusal.of(
          "--until %s needs a base backup by vm-cell.sh backup of a cell with up --archive, and %s has none; --until backup restores what it has"
              .formatted(until, backup.folder()));
    }
    if (!until.includes(backup.baseEnded().get())) {
      throw Refusal.of(
          "%s ended at %s, after --until %s; name an older backup, or the folder of backups"
              .formatted(backup.folder(), Until.text(backup.baseEnded().get()), until));
    }
  }

  private static Archived archived(Backup backup, Server server, Archives archives) {
    var base = backup.base(server).orElseThrow();
    return archives
        .end(backup, server)
        .filter(end -> !end.newest().isBefore(base.lastWal()))
        .map(end -> new Archived(base, end))
        .orElseThrow(() ->
            Refusal.of(
                """
                the archive %s can't be read, or lacks this backup's WAL. Is the share mounted, and may the services' user read it? If the archive has moved, name it with --from-archive DIR
                  --until backup restores the backup's dumps, and all that came after them is lost\
                """
                    .formatted(archives.path(backup, server).orElse(backup.folder()))));
  }

  /** What the archive knows, and a sound replay does not show. */
  private static void addLimits(
      List<String> limits, Backup backup, Until until, Instant end, Archived archived) {
    var folder = archived.end().folder();
    var ended = folder.ended();
    if (until.includes(end) && ended.isPresent()) {
      limits.add(
          "*** the cell has outlived this archive: %s; what it stored later is only in later backups ***"
              .formatted(ended.get()));
    } else if (until.includes(end) && until instanceof Until.Time) {
      limits.add(
          "the archive ends at %s, before --until; anything that the cell stored later is lost"
              .formatted(Until.text(end)));
    }
    markers(archived).reversed().stream()
        .findFirst()
        .filter(one -> !one.secretsDigest().isEmpty())
        .filter(one -> !one.secretsDigest().equals(backup.secretsDigest()))
        .ifPresent(newest ->
            limits.add(
                "this cell gets the keys of %s, and a key or a secret has changed before the newest backup: %s"
                    .formatted(backup.folder(), newest.backup())));
  }

  /** A copy of an archive may lack them, and still has all that a replay needs. */
  private static List<ArchiveFolder.Marker> markers(Archived archived) {
    try {
      return archived.end().folder().markers();
    } catch (Share.Unreachable e) {
      return List.of();
    }
  }
}

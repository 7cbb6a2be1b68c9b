package dev.queencell.cell.backup;

import dev.queencell.cell.home.CellHome;
import dev.queencell.cell.home.SettingsFile;
import dev.queencell.cell.process.Command;
import dev.queencell.cell.process.Trees;
import dev.queencell.platform.Interrupts;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.LinkOption;
import java.nio.file.Path;
import java.nio.file.attribute.PosixFilePermissions;
import java.time.Duration;
import java.time.Instant;
import java.time.temporal.ChronoUnit;
import java.util.EnumMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.regex.Pattern;
import java.util.zip.GZIPInputStream;
import org.apache.commons.compress.archivers.tar.TarArchiveInputStream;

/**
 * A backup under a hidden name, into which tools/lib/backup.sh has written dumps and base backups.
 * It gets its name only once it is whole and on disk. For one use.
 */
final class Draft {
  private static final Pattern FIRST_WAL =
      Pattern.compile("START WAL LOCATION: \\S+ \\(file ([0-9A-F]{24})\\)");
  private static final Duration LOOK_INTERVAL = Duration.ofMillis(250);
  private static final Duration SYNC_DEADLINE = Duration.ofHours(1);

  private final CellHome home;
  private final Share share;
  private final Path folder;
  private final Path name;
  private final String secretsDigest;
  private final StringBuilder facts = new StringBuilder();
  private final Map<Server, WalName> firstWal = new EnumMap<>(Server.class);

  Draft(CellHome home, Share share, Path folder, Instant at, String secretsDigest) {
    this.home = home;
    this.share = share;
    this.folder = folder;
    this.secretsDigest = secretsDigest;
    this.name = freeName(folder, at);
    facts.append(SettingsFile.line("NAME", name.getFileName()));
    facts.append(SettingsFile.line("AT_SECONDS", at.getEpochSecond()));
  }

  /** Another cell's backup may have begun in the same second. */
  private static Path freeName(Path draft, Instant at) {
    var path = draft.resolveSibling(Backup.nameAt(at));
    return Files.exists(path, LinkOption.NOFOLLOW_LINKS)
        ? freeName(draft, at.plusSeconds(1))
        : path;
  }

  /**
   * Waits until the archive has the WAL of each base backup, which proves that the two fit, and
   * leaves the markers.
   *
   * @param idleMax how long an archiver may take for one file
   * @throws IllegalStateException if the archive doesn't take them; it then has no marker
   */
  void claimWal(Instant baseEnded, Duration idleMax) throws IOException {
    var found = new StringBuilder();
    var first = new EnumMap<Server, WalName>(Server.class);
    var archives = ArchiveFolder.of(home);
    for (var server : archives.keySet()) {
      first.put(server, readFirstWal(server));
      var last = awaitArchiver(server, archives.get(server), first.get(server), idleMax);
      found.append(SettingsFile.line(server.name() + "_FIRST_WAL", first.get(server)));
      found.append(SettingsFile.line(server.name() + "_LAST_WAL", last));
    }
    var version = home.folder().resolve(archives.keySet().iterator().next().unit(), "PG_VERSION");
    found.append(SettingsFile.line("BASE_MAJOR", Files.readString(version).strip()));
    found.append(SettingsFile.line("BASE_ENDED", baseEnded.truncatedTo(ChronoUnit.MICROS)));
    // First, so that a kill hardly ever leaves a marker without its backup.
    sync(folder);
    placeMarkers(
        archives.keySet().stream()
            .map(server -> ArchiveFolder.markerFile(archives.get(server), first.get(server)))
            .toList());
    facts.append(found);
    firstWal.putAll(first);
  }

  private WalName readFirstWal(Server server) throws IOException {
    var tar = Backup.Base.dataTar(Backup.baseFolder(folder, server));
    try (var files = new TarArchiveInputStream(new GZIPInputStream(Files.newInputStream(tar)))) {
      // The server sends backup_label before all else.
      files.getNextEntry();
      var match = FIRST_WAL.matcher(new String(files.readAllBytes(), StandardCharsets.UTF_8));
      if (!match.find()) {
        throw new IllegalStateException("the base backup of %s has no label".formatted(server));
      }
      return new WalName(match.group(1));
    }
  }

  /** Returns the base backup's last segment. */
  private WalName awaitArchiver(Server server, Path path, WalName first, Duration idleMax) {
    Optional<WalName> newest = Optional.empty();
    long progressNanos = System.nanoTime();
    do {
      var archive = new ArchiveFolder(share, path);
      var last = archive.lastWalOfBackup(first).filter(archive::has);
      // While it waits, the archive's file of that name may be another cell's.
      if (last.isPresent() && !UnarchivedWal.read(home, server).waiting().contains(last.get())) {
        return last.get();
      }
      if (!archive.newest().equals(newest)) {
        newest = archive.newest();
        progressNanos = System.nanoTime();
      }
    } while (System.nanoTime() - progressNanos < idleMax.toNanos()
        && Interrupts.sleep(LOOK_INTERVAL.toMillis()));
    throw new IllegalStateException(
        "%s does not archive its WAL; vm-cell.sh logs %s says why".formatted(server, server));
  }

  private void placeMarkers(List<Path> markers) {
    try {
      markers.forEach(marker -> share.write(marker, name + "\n" + secretsDigest + "\n"));
    } catch (Share.Unreachable e) {
      share.delete(markers);
      throw e;
    }
  }

  /** Base backups whose WAL was not claimed are left out. */
  Backup publish(Origin origin, long databaseBytes) throws IOException {
    facts.append(SettingsFile.line("OWNER", origin.owner()));
    facts.append(SettingsFile.line("CELL_ID", origin.cellId()));
    facts.append(SettingsFile.line("HOME_MARK", origin.homeMark()));
    facts.append(SettingsFile.line("HOME_BORN_SECONDS", origin.homeBorn().getEpochSecond()));
    facts.append(SettingsFile.line("DATABASE_BYTES", databaseBytes));
    var archives = ArchiveFolder.of(home);
    if (!archives.isEmpty()) {
      facts.append(SettingsFile.line("ARCHIVE", home.get("ARCHIVE")));
      facts.append(SettingsFile.line("SECRETS_DIGEST", secretsDigest));
    }
    for (var server : archives.keySet()) {
      facts.append(
          SettingsFile.line(server.name() + "_ARCHIVE", archives.get(server).getFileName()));
      if (firstWal.isEmpty()) {
        Trees.delete(Backup.baseFolder(folder, server));
      }
    }
    var mode = PosixFilePermissions.asFileAttribute(PosixFilePermissions.fromString("rw-------"));
    Files.writeString(Files.createFile(folder.resolve(Backup.FACTS_FILE), mode), facts);
    sync(folder);
    Files.move(folder, name);
    sync(name);
    for (var server : firstWal.keySet()) {
      UnarchivedWal.forgetBefore(home, server, firstWal.get(server));
    }
    return Backup.read(name);
  }

  /** The whole file system, in one call. */
  private static void sync(Path path) {
    Command.run(List.of("sync", "-f", "--", path.toString()), "", SYNC_DEADLINE);
  }
}

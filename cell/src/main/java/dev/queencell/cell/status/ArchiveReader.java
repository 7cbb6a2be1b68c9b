package dev.queencell.cell.status;

import dev.queencell.cell.backup.ArchiveFolder;
import dev.queencell.cell.backup.ArchiveFolder.Marker;
import dev.queencell.cell.backup.Server;
import dev.queencell.cell.backup.Share;
import dev.queencell.cell.backup.UnarchivedWal;
import dev.queencell.cell.home.CellHome;
import dev.queencell.cell.process.ServiceUser;
import dev.queencell.platform.TextFile;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.concurrent.Callable;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import tools.jackson.databind.JsonNode;

/**
 * Collects the {@link ArchiveStatus}. The tenant-state service tells the recovery point, as it does
 * to the console; this class also looks into the archive, and withholds that time if the archive
 * contradicts it. For one use.
 */
final class ArchiveReader {
  /** A setting that tools/lib/restore.sh has turned into a comment. */
  private static final Pattern SWITCHED_OFF =
      Pattern.compile("^#.*archive_.* # off since the restore$", Pattern.MULTILINE);

  private final CellHome home;
  private final Share share;
  private final List<String> warnings = new ArrayList<>();
  private boolean hasGap;

  ArchiveReader(CellHome home, Duration shareDeadline) {
    this.home = home;
    this.share = new Share(ServiceUser.named(home.get("SERVICE_USER")), shareDeadline);
  }

  /**
   * @param servers by the names of their units
   * @param recovery asks for {@code GET /api/cp/recovery}
   */
  ArchiveStatus read(Map<String, PostgresView> servers, Callable<JsonNode> recovery)
      throws Exception {
    var own = home.units().stream().filter(servers::containsKey).toList();
    var archiving = List.copyOf(ArchiveFolder.of(home).keySet());
    if (!archiving.isEmpty()) {
      return readArchive(archiving, recovery.call());
    }
    own.stream().filter(unit -> archivesNothing(servers.get(unit))).forEach(this::warnOfRestore);
    if (!home.get("ARCHIVE").isEmpty()
        && own.stream().allMatch(unit -> archivesNothing(servers.get(unit)))) {
      warnings.add(
          ("WAL archiving is off since this cell was restored, rolled back or copied; up --archive"
                  + " '%s' switches it on, and up --archive off ends this warning")
              .formatted(home.get("ARCHIVE")));
    }
    return new ArchiveStatus(null, null, null, null, false, warnings);
  }

  private static boolean archivesNothing(PostgresView server) {
    return server.health().isHealthy() && !server.settings().containsKey("archive_mode");
  }

  private void warnOfRestore(String unit) {
    Stream.of("conf/%s.local.env", "%s/postgresql.auto.conf", "%s/postgresql.conf")
        .map(file -> file.replace("%s", unit))
        .filter(file -> hasSwitchedOffSetting(home.folder().resolve(file)))
        .map(file ->
            ("WAL archiving of %s is off since the restore; switch it on with a new directory,"
                    + " or delete the commented archive settings in %s")
                .formatted(unit, file))
        .forEach(warnings::add);
  }

  private static boolean hasSwitchedOffSetting(Path file) {
    try {
      return SWITCHED_OFF.matcher(TextFile.read(file)).find();
    } catch (IOException e) {
      return false;
    }
  }

  private ArchiveStatus readArchive(List<Server> servers, JsonNode recovery) {
    var givenUp =
        servers.stream()
            .filter(one -> UnarchivedWal.read(home, one).lastGivenUp().isPresent())
            .toList();
    if (givenUp.isEmpty()) {
      warnOfRecovery(recovery);
    }
    givenUp.forEach(server ->
        warnOfGap("%s has deleted unarchived WAL that was filling its disk".formatted(server)));
    if (servers.size() == 1) {
      warnings.add(
          "only %s is archived; the other server is external".formatted(servers.getFirst()));
    }
    Long sizeBytes = null;
    String keptSince = null;
    try {
      var folders =
          ArchiveFolder.of(home).values().stream()
              .map(path -> new ArchiveFolder(share, path))
              .toList();
      sizeBytes = folders.stream().mapToLong(ArchiveFolder::sizeBytes).sum();
      var oldest = new ArrayList<Marker>();
      for (var folder : folders) {
        var markers = folder.markers();
        if (!markers.isEmpty()) {
          oldest.add(markers.getFirst());
          folder
              .firstMissing(markers.getLast().firstWal())
              .ifPresent(missing -> warnOfGap("the archive lacks " + missing));
        }
      }
      keptSince = keptSince(oldest);
    } catch (Share.Unreachable e) {
      warnings.add("the archive can't be read; is its share mounted?");
    }
    var until = hasGap ? null : recovery.path("recoverable_until").asString(null);
    return new ArchiveStatus(home.get("ARCHIVE"), sizeBytes, keptSince, until, hasGap, warnings);
  }

  private void warnOfGap(String cause) {
    hasGap = true;
    warnings.add("recovery needs a new backup: " + cause);
  }

  /** The backup of each server's oldest marker; null without one. */
  private String keptSince(List<Marker> oldest) {
    if (oldest.isEmpty()) {
      return null;
    }
    var backup = oldest.getFirst().backup();
    if (share.isGone(backup)) {
      warnings.add(
          "that backup was moved or deleted; if it is gone for good, release its WAL with: "
              + Marker.removal(oldest));
    }
    return backup.toString();
  }

  private void warnOfRecovery(JsonNode recovery) {
    switch (recovery.path("state").asString("")) {
      case "recoverable" -> {
        if (recovery.path("late").asBoolean(false)) {
          warnings.add("the archive is behind the cell; see the servers' logs");
        }
      }
      case "secrets_changed" ->
          warnings.add("recovery needs a new backup, since a secret or a key has changed");
      case "" -> warnings.add("the tenant-state service does not report the recovery point");
      default -> warnings.add("recovery needs a new backup: vm-cell.sh backup DIR takes one");
    }
  }
}

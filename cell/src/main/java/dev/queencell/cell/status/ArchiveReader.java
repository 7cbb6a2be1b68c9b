package dev.queencell.cell.status;

import dev.queencell.cell.home.CellHome;
import dev.queencell.platform.TextFile;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.concurrent.Callable;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.FutureTask;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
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
  private final Duration shareDeadline;
  private final List<String> warnings = new ArrayList<>();

  ArchiveReader(CellHome home, Duration shareDeadline) {
    this.home = home;
    this.shareDeadline = shareDeadline;
  }

  /**
   * @param servers by the names of their units
   * @param recovery asks for {@code GET /api/cp/recovery}
   */
  ArchiveStatus read(Map<String, PostgresView> servers, Callable<JsonNode> recovery)
      throws Exception {
    var own = home.units().stream().filter(servers::containsKey).toList();
    var archiving = own.stream().filter(unit -> !folderName(unit).isEmpty()).toList();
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
    return new ArchiveStatus(null, null, null, null, warnings);
  }

  private String folderName(String unit) {
    return home.get(unit.toUpperCase(Locale.ROOT) + "_ARCHIVE");
  }

  private static boolean archivesNothing(PostgresView server) {
    return server.health().isHealthy() && !server.settings().containsKey("archive_mode");
  }

  private void warnOfRestore(String unit) {
    Stream.of("conf/%s.local.env", "%s/postgresql.auto.conf", "%s/postgresql.conf")
        .map(file -> file.replace("%s", unit))
        .filter(file -> hasSwitchedOffSetting(home.folder().resolve(file)))
        .map(
            file ->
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

  private ArchiveStatus readArchive(List<String> units, JsonNode recovery)
      throws InterruptedException {
    var directory = home.get("ARCHIVE");
    var until = recovery.path("recoverable_until").asString(null);
    warnOfRecovery(recovery);
    if (units.size() == 1) {
      warnings.add("only %s is archived; the other server is external".formatted(units.getFirst()));
    }
    try {
      var folders = onShare(() -> units.stream().map(unit -> readFolder(directory, unit)).toList());
      for (var folder : folders) {
        if (folder.missingWal() != null) {
          until = null;
          warnings.add("recovery needs a new backup: the archive lacks " + folder.missingWal());
        }
      }
      var oldest = folders.getFirst().oldestBackup();
      if (oldest != null && onShare(() -> Files.notExists(oldest))) {
        warnings.add(
            "that backup was moved or deleted; if it is gone for good, release its WAL with: rm '%s'"
                .formatted(
                    String.join(
                        "' '", folders.stream().map(one -> "" + one.oldestMarker()).toList())));
      }
      long sizeBytes = folders.stream().mapToLong(ArchiveFolder::sizeBytes).sum();
      return new ArchiveStatus(
          directory, sizeBytes, oldest == null ? null : oldest.toString(), until, warnings);
    } catch (ExecutionException | TimeoutException e) {
      warnings.add("the archive can't be read; is its share mounted?");
      return new ArchiveStatus(directory, null, null, until, warnings);
    }
  }

  private ArchiveFolder readFolder(String directory, String unit) {
    try {
      return ArchiveFolder.read(Path.of(directory, folderName(unit)));
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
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
      case "" -> warnings.add("the tenant-state service does not tell the recovery point");
      default -> warnings.add("recovery needs a new backup: vm-cell.sh backup DIR takes one");
    }
  }

  /** A call to a share that hangs can't be interrupted, so its thread is left behind. */
  private <T> T onShare(Callable<T> work)
      throws InterruptedException, ExecutionException, TimeoutException {
    var task = new FutureTask<>(work);
    Thread.ofPlatform().daemon().start(task);
    return task.get(shareDeadline.toMillis(), TimeUnit.MILLISECONDS);
  }
}

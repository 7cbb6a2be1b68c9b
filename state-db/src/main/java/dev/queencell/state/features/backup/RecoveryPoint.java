package dev.queencell.state.features.backup;

import dev.queencell.platform.Json;
import java.io.IOException;
import java.nio.file.DirectoryIteratorException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.time.InstantSource;
import java.time.temporal.ChronoUnit;
import java.util.Collections;
import java.util.List;
import tools.jackson.databind.JsonNode;
import tools.jackson.databind.node.ObjectNode;

/**
 * Tells up to when the cell on this machine could be recovered from its last backup and the WAL
 * archive of {@code up --archive}. It reads only the cell's home, never the archive, whose share
 * may hang: the records of tools/lib/archive.sh, and each server's archiving state.
 *
 * @param home of the cell, or null
 */
public record RecoveryPoint(Path home, InstantSource clock) {
  /** How long the switch to a new WAL file may take after {@code archive_timeout}. */
  private static final Duration SWITCH_TIME = Duration.ofSeconds(5);

  /** The threshold of the alert {@code ArchivingFails}. */
  private static final Duration ARCHIVER_DELAY_MAX = Duration.ofSeconds(60);

  /** The response of {@code GET /api/cp/recovery}. */
  public ObjectNode read() {
    var running = record("archive.unit.json");
    var backedUp = record("archive.unit.backup.json");
    var timeouts = running.path("timeout_seconds");
    var response = Json.object().put("state", state(running, backedUp));
    timeouts.propertyNames().forEach(response.putArray("servers")::add);
    response.putNull("recoverable_until").put("late", false);
    if (response.path("state").asString().equals("recoverable")) {
      var now = clock.instant();
      var until = now;
      for (var server : timeouts.properties()) {
        var timeout = Duration.ofSeconds(server.getValue().asLong(0));
        var archived = archivedUntil(server.getKey(), timeout, now);
        until = Collections.min(List.of(until, archived));
        // After a start, the first file is due only a timeout later.
        var started = modified(home.resolve(server.getKey(), "postmaster.pid"), Instant.EPOCH);
        var due = Collections.max(List.of(archived, started)).plus(timeout);
        if (due.plus(ARCHIVER_DELAY_MAX).isBefore(now)) {
          response.put("late", true);
        }
      }
      if (until.isAfter(Instant.EPOCH)) {
        response.put("recoverable_until", until.truncatedTo(ChronoUnit.SECONDS).toString());
      }
    }
    return response;
  }

  private String state(JsonNode running, JsonNode backedUp) {
    if (running.isEmpty()) {
      return "no_archive";
    }
    if (running.path("timeout_seconds").isEmpty()) {
      return "switched_off";
    }
    if (!running.path("folders").equals(backedUp.path("folders"))) {
      return "needs_first_backup";
    }
    if (running.path("timeout_seconds").propertyNames().stream().anyMatch(this::hasGivenUpWal)) {
      return "wal_given_up";
    }
    return running.path("secrets").equals(backedUp.path("secrets"))
        ? "recoverable"
        : "secrets_changed";
  }

  /** Since its last base backup; see tools/lib/archive-wal.sh. */
  private boolean hasGivenUpWal(String server) {
    return Files.exists(home.resolve(server, "pg_wal/archive_status/given-up.ready"));
  }

  private JsonNode record(String name) {
    try {
      return home == null
          ? Json.object()
          : Json.readObjectOrEmpty(Files.readAllBytes(home.resolve("conf", name)));
    } catch (IOException e) {
      return Json.object();
    }
  }

  /**
   * The last write to the newest archived file. A quiet server archives no file for hours and still
   * loses nothing: while it runs, it finishes a file within the timeout of any commit.
   */
  private Instant archivedUntil(String server, Duration timeout, Instant now) {
    var lastArchived = modified(home.resolve("run", server + ".archived"), Instant.EPOCH);
    var data = home.resolve(server);
    try {
      var finishedUntil = oldestWaitingFile(data, now).minus(timeout).minus(SWITCH_TIME);
      return timeout.isPositive() && hasRunSince(data, finishedUntil)
          ? Collections.max(List.of(lastArchived, finishedUntil))
          : lastArchived;
    } catch (IOException | DirectoryIteratorException | NumberFormatException e) {
      return lastArchived;
    }
  }

  /** When the oldest file that waits for the archiver was finished; {@code now} if none waits. */
  private static Instant oldestWaitingFile(Path data, Instant now) throws IOException {
    var oldest = now;
    try (var marks = Files.newDirectoryStream(data.resolve("pg_wal/archive_status"), "*.ready")) {
      for (var mark : marks) {
        oldest = Collections.min(List.of(oldest, modified(mark, now)));
      }
    }
    return oldest;
  }

  /** A server writes its pid file whenever it becomes ready. */
  private static boolean hasRunSince(Path data, Instant time) throws IOException {
    var pidFile = data.resolve("postmaster.pid");
    var lines = Files.readAllLines(pidFile);
    return lines.stream().anyMatch(line -> line.startsWith("ready"))
        && ProcessHandle.of(Long.parseLong(lines.getFirst())).isPresent()
        && modified(pidFile, Instant.MAX).isBefore(time);
  }

  private static Instant modified(Path file, Instant whenMissing) {
    try {
      return Files.getLastModifiedTime(file).toInstant();
    } catch (IOException e) {
      return whenMissing;
    }
  }
}

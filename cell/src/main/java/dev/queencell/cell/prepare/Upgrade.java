package dev.queencell.cell.prepare;

import dev.queencell.cell.output.Refusal;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.zip.ZipException;

/**
 * The next steps of an {@code up} that brings other jars to a home.
 *
 * <p>The jars in the home's {@code lib/} tell which formats the data may have. Before jars with
 * further migrations replace them, the stopped cell is copied to {@code before-upgrade/}. That copy
 * stays through failed attempts, until the cell is healthy. Only a person puts it back, since a
 * half started cell may have answered pushes.
 *
 * @param changes the migrations that the new jars apply, a line for each database
 * @param dropsCopy whether the home has a copy that is out of date
 * @param makesCopy whether the data is copied before the jars are replaced
 */
record Upgrade(List<String> changes, boolean dropsCopy, boolean makesCopy) {
  /** The disk of the home: what a copy takes, what is free, and what the cell itself needs. */
  record Room(long copyMb, long freeMb, long keptMb) {}

  /**
   * @param room null if the operator wants no copy
   * @throws Refusal if the data is newer than the jars, or can't be copied, or is half rolled back
   */
  static Upgrade of(Path home, Path broker, Path state, Room room) throws IOException {
    var copy = home.resolve("before-upgrade");
    var lib = home.resolve("lib");
    if (Files.exists(copy.resolve("restoring"))) {
      throw Refusal.of("a rollback was interrupted; finish it with").withRemedy("rollback");
    }
    // With the former jars still in place, the former release may have stored more since the copy.
    boolean isStale = hasSame(copy, lib, "broker.jar") && hasSame(copy, lib, "state-db.jar");
    boolean hasCopy = Files.isDirectory(copy) && !isStale;
    var changes = new ArrayList<String>();
    if (hasData(home)) {
      try {
        addChanges(changes, "messages", lib.resolve("broker.jar"), Release.read(broker));
        addChanges(changes, "tenant state", lib.resolve("state-db.jar"), Release.read(state));
      } catch (Refusal e) {
        throw hasCopy
            ? Refusal.of(e.getMessage() + ", or undo its unfinished upgrade with")
                .withRemedy("rollback")
            : e;
      }
    }
    boolean makesCopy = !changes.isEmpty() && !hasCopy && room != null;
    // A stale copy is about as large as the one that replaces it.
    if (makesCopy && !isStale && room.freeMb < room.copyMb + room.keptMb) {
      throw Refusal.of(
          "the copy and the cell need %d MiB, and %d MiB are free; free some space, or upgrade with --no-way-back"
              .formatted(room.copyMb + room.keptMb, room.freeMb));
    }
    return new Upgrade(List.copyOf(changes), isStale, makesCopy);
  }

  private static boolean hasData(Path home) {
    return Files.isDirectory(home.resolve("pg"))
        || Files.isDirectory(home.resolve("statepg"))
        || Files.exists(home.resolve("lib/broker.jar"));
  }

  private static boolean hasSame(Path one, Path other, String jar) throws IOException {
    return Files.exists(one.resolve(jar))
        && Files.exists(other.resolve(jar))
        && Files.mismatch(one.resolve(jar), other.resolve(jar)) < 0;
  }

  private static void addChanges(List<String> changes, String data, Path lastJar, Release next)
      throws IOException {
    Release last;
    try {
      last = Release.read(lastJar);
    } catch (NoSuchFileException | ZipException e) {
      changes.add(
          "upgrade of the %s from an unknown release to %s: the missing migrations up to V%d"
              .formatted(data, next.name(), next.migrations().lastKey()));
      return;
    }
    var unknown = last.beyond(next);
    if (!unknown.isEmpty()) {
      throw Refusal.of(
          "the data in %s is newer than this release, %s, which lacks migration %s of the %s; run %s or a later release"
              .formatted(
                  lastJar.getParent().getParent(),
                  next.name(),
                  unknown.getLast(),
                  data,
                  last.name()));
    }
    var added = next.beyond(last);
    if (!added.isEmpty()) {
      changes.add(
          "upgrade of the %s from %s to %s: %s"
              .formatted(data, last.name(), next.name(), String.join(", ", added)));
    }
  }
}

package dev.queencell.platform.sql;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import java.nio.file.StandardOpenOption;
import java.util.Optional;

/**
 * Identifies a PostgreSQL server's database and its generation of failovers, so that another
 * database or a former primary can be rejected.
 *
 * @param identifier the {@code system_identifier}, which a primary and its standbys share
 * @param timeline rises with every promotion
 */
record Identity(long identifier, long timeline) {
  /** Stands for a value that the server withholds; such a value is not compared. */
  static final long UNKNOWN = 0;

  static final Identity NONE = new Identity(UNKNOWN, UNKNOWN);

  /** Why a server of this identity can't continue the work of the one that was seen last. */
  Optional<String> objection(Identity seen) {
    if (identifier != UNKNOWN && seen.identifier != UNKNOWN && identifier != seen.identifier) {
      return Optional.of(
          "holds another database (system identifier %d instead of %d)"
              .formatted(identifier, seen.identifier));
    }
    if (timeline != UNKNOWN && timeline < seen.timeline) {
      return Optional.of(
          "is a former primary or an old copy (timeline %d, after timeline %d was seen)"
              .formatted(timeline, seen.timeline));
    }
    return Optional.empty();
  }

  /** This identity, with the values seen last where the server withholds them. */
  Identity completedBy(Identity seen) {
    return new Identity(
        identifier == UNKNOWN ? seen.identifier : identifier, Math.max(timeline, seen.timeline));
  }

  static Identity read(Path file) {
    if (file == null || !Files.exists(file)) {
      return NONE;
    }
    try {
      var words = Files.readString(file).strip().split(" ", 2);
      return new Identity(Long.parseLong(words[0]), Long.parseLong(words[1]));
    } catch (IOException | NumberFormatException | IndexOutOfBoundsException e) {
      throw new IllegalStateException(
          "can't read a system identifier and a timeline from %s; without that file any primary is accepted"
              .formatted(file),
          e);
    }
  }

  void write(Path file) throws IOException {
    var next = file.resolveSibling(file.getFileName() + ".next");
    Files.deleteIfExists(next);
    var text = identifier + " " + timeline + "\n";
    Files.writeString(next, text, StandardOpenOption.CREATE_NEW, StandardOpenOption.SYNC);
    Files.move(next, file, StandardCopyOption.ATOMIC_MOVE);
  }
}

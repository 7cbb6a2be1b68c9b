package dev.queencell.cell.restore;

import dev.queencell.cell.backup.Backup;
import dev.queencell.cell.backup.Server;
import java.io.IOException;
import java.nio.BufferUnderflowException;
import java.nio.ByteBuffer;
import java.nio.ByteOrder;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.DateTimeException;
import java.time.Instant;
import java.time.LocalDateTime;
import java.time.ZoneId;
import java.util.Optional;
import java.util.regex.Pattern;

/** When a backup began. One that was made by hand has it in its dump's head, or in its label. */
final class BackupTime {
  private static final Pattern START = Pattern.compile("START TIME: ([-\\d]+ [:\\d]+)");
  private static final int HEAD_BYTES = 64;

  /** From this version of the format on, the compression takes a byte, and not a number. */
  private static final int MINOR_WITH_METHOD = 15;

  private BackupTime() {}

  static Optional<Instant> of(Backup backup) {
    if (backup.at().isPresent()) {
      return backup.at();
    }
    try {
      var dump = backup.dump(Server.PG);
      return Files.exists(dump)
          ? Optional.of(ofDump(dump))
          : START
              .matcher(Files.readString(backup.folder().resolve("pg/backup_label")))
              .results()
              .findFirst()
              .flatMap(found -> Until.timeOf(found.group(1) + "Z"));
    } catch (IOException | DateTimeException | BufferUnderflowException e) {
      return Optional.empty();
    }
  }

  /**
   * The head is "PGDMP", three bytes of the version, three of sizes and format, the compression,
   * and a {@code struct tm} in local time. A number is a sign byte and four bytes.
   */
  private static Instant ofDump(Path dump) throws IOException {
    try (var in = Files.newInputStream(dump)) {
      var head = ByteBuffer.wrap(in.readNBytes(HEAD_BYTES)).order(ByteOrder.LITTLE_ENDIAN);
      var start = new byte[11];
      head.get(start).get(new byte[start[6] >= MINOR_WITH_METHOD ? 1 : 5]);
      var tm = new int[6];
      for (int i = 0; i < tm.length; i++) {
        tm[i] = head.get(new byte[1]).getInt();
      }
      return LocalDateTime.of(1900 + tm[5], 1 + tm[4], tm[3], tm[2], tm[1], tm[0])
          .atZone(ZoneId.systemDefault())
          .toInstant();
    }
  }
}

package dev.queencell.cell.backup;

import dev.queencell.cell.home.SettingsFile;
import dev.queencell.cell.process.ServiceUser;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.FileTime;
import java.time.Duration;
import java.time.Instant;
import java.util.Locale;
import java.util.zip.GZIPOutputStream;

/** Writes backups and archives as the kit does, without their data. */
public final class Folders {
  public static final int SEGMENT_BYTES = 1 << 20;
  public static final Share SHARE = new Share(ServiceUser.named(""), Duration.ofMinutes(1));

  private Folders() {}

  /** The segment with this number, on the first timeline. */
  public static WalName wal(long number) {
    long perUnit = (1L << 32) / SEGMENT_BYTES;
    return new WalName(
        String.format(Locale.ROOT, "00000001%08X%08X", number / perUnit, number % perUnit));
  }

  /** Archives the segments with these numbers, each last written at that second of the epoch. */
  public static Path archive(Path folder, long... numbers) throws IOException {
    Files.createDirectories(folder.resolve("markers"));
    for (long number : numbers) {
      var file = folder.resolve(wal(number) + ".gz");
      try (var out = new GZIPOutputStream(Files.newOutputStream(file))) {
        out.write(new byte[SEGMENT_BYTES]);
      }
      Files.setLastModifiedTime(file, FileTime.from(Instant.ofEpochSecond(number)));
    }
    return folder;
  }

  public static Path mark(Path folder, long number, Path backup) throws IOException {
    return Files.writeString(folder.resolve("markers", wal(number).text()), backup + "\ndigest\n");
  }

  /** A backup of that time, with further facts as names and values by turns. */
  public static Backup backup(Path backups, Instant at, Object... facts) throws IOException {
    var folder = Files.createDirectories(backups.resolve(Backup.nameAt(at)));
    var text = new StringBuilder(SettingsFile.line("NAME", folder.getFileName()));
    text.append(SettingsFile.line("AT_SECONDS", at.getEpochSecond()));
    for (int i = 0; i < facts.length; i += 2) {
      text.append(SettingsFile.line(facts[i].toString(), facts[i + 1]));
    }
    Files.writeString(folder.resolve("backup.env"), text);
    return Backup.read(folder);
  }
}

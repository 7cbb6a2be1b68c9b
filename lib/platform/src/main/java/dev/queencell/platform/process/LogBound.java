package dev.queencell.platform.process;

import dev.queencell.platform.Housekeeping;
import dev.queencell.platform.Settings;
import java.io.IOException;
import java.nio.channels.Channels;
import java.nio.channels.FileChannel;
import java.nio.channels.WritableByteChannel;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.util.Arrays;
import java.util.List;

/**
 * Rotates log files by copy and truncate, for this process and for others that can't rotate their
 * own. The writers keep their files open and append, so a full file is copied over {@code FILE.1}
 * and then emptied. Lines written between the two steps are lost.
 *
 * @param files the log files; each {@code FILE.1} must exist, since a service may not create files
 *     in their folder
 * @param bytesMax the size limit of a file and of its copy each; one interval's output may exceed
 *     it
 */
public record LogBound(List<Path> files, long bytesMax) {
  private static final long INTERVAL_MS = 5_000;
  private static final long MIB = 1L << 20;
  private static final long BYTES_MAX = 32 * MIB;

  /**
   * Watches the files that the environment names until the process ends; does nothing without any.
   */
  public static void keep(Settings settings) {
    var files = settings.text("QUEENCELL_LOG_FILES", "");
    var bound =
        new LogBound(
            Arrays.stream(files.split(":")).filter(file -> !file.isBlank()).map(Path::of).toList(),
            settings.number("QUEENCELL_LOG_BYTES", BYTES_MAX, MIB, Long.MAX_VALUE));
    if (!bound.files.isEmpty()) {
      Housekeeping.onPlatformThread("log-bound").every("bound logs", 0, INTERVAL_MS, bound::apply);
    }
  }

  /** Looks at every file once. */
  void apply() {
    for (var file : files) {
      try {
        if (Files.exists(file) && Files.size(file) > bytesMax) {
          turnOver(file);
        }
      } catch (IOException | RuntimeException e) {
        // This failure could only be reported in the log that can't be read or emptied.
      }
    }
  }

  private void turnOver(Path file) throws IOException {
    try (var log = FileChannel.open(file, StandardOpenOption.READ, StandardOpenOption.WRITE)) {
      var neighbour = file.resolveSibling(file.getFileName() + ".1");
      try (var older = Channels.newChannel(Files.newOutputStream(neighbour))) {
        copyEnd(log, older);
      } finally {
        // Even if the copy has failed, so that the disk does not fill up.
        log.truncate(0);
      }
    }
  }

  private void copyEnd(FileChannel log, WritableByteChannel older) throws IOException {
    long from = Math.max(0, log.size() - bytesMax);
    for (long copied = 1; copied > 0; from += copied) {
      copied = log.transferTo(from, Long.MAX_VALUE, older);
    }
  }
}

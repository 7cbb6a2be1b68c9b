package dev.queencell.proxy;

import java.io.IOException;
import java.nio.channels.FileChannel;
import java.nio.channels.OverlappingFileLockException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.nio.file.attribute.PosixFilePermissions;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * The proxy's working folder for unreported usage, and for the saved copy of its cache of clusters
 * (tenants' sets of queues) and API keys. A file lock keeps other processes out until it is closed.
 */
record SpoolFolder(Path path, FileChannel lock, boolean isTemporary) implements AutoCloseable {
  private static final Logger LOG = LoggerFactory.getLogger(SpoolFolder.class);

  /**
   * Locks the folder, and creates it if necessary.
   *
   * @param wanted null for a temporary one
   * @throws IllegalStateException when it can't be created or locked
   */
  static SpoolFolder take(Path wanted) {
    try {
      var path = wanted == null ? temporary() : owned(wanted);
      var lock =
          FileChannel.open(
              path.resolve("lock"), StandardOpenOption.CREATE, StandardOpenOption.WRITE);
      try {
        if (lock.tryLock() != null) {
          return new SpoolFolder(path, lock, wanted == null);
        }
      } catch (OverlappingFileLockException e) {
        // Reported below, like a lock of another process.
      }
      lock.close();
      throw new IllegalStateException(
          "another proxy uses the spool %s; each needs a QUEEN_PROXY_SPOOL_DIR of its own"
              .formatted(path));
    } catch (IOException e) {
      throw new IllegalStateException("no spool at %s: %s".formatted(wanted, e), e);
    }
  }

  /** A temporary folder for usage that is not billed. */
  static SpoolFolder scratch() throws IOException {
    var taken = take(Files.createTempDirectory("queencell-warm-up-"));
    return new SpoolFolder(taken.path, taken.lock, true);
  }

  @Override
  public void close() throws IOException {
    lock.close();
    if (isTemporary && !holdsUsage()) {
      try (var files = Files.list(path)) {
        for (var file : files.toList()) {
          Files.delete(file);
        }
      }
      Files.delete(path);
    }
  }

  private boolean holdsUsage() throws IOException {
    try (var files = Files.list(path)) {
      return files.anyMatch(file -> file.getFileName().toString().startsWith("meter-"));
    }
  }

  private static Path owned(Path wanted) throws IOException {
    if (Files.isDirectory(wanted)) {
      return wanted;
    }
    return Files.createDirectories(
        wanted, PosixFilePermissions.asFileAttribute(PosixFilePermissions.fromString("rwx------")));
  }

  private static Path temporary() throws IOException {
    var path = Files.createTempDirectory("queencell-proxy-");
    LOG.warn(
        "QUEEN_PROXY_SPOOL_DIR is not set: unreported usage is in {}, where the next start won't"
            + " look",
        path);
    return path;
  }
}

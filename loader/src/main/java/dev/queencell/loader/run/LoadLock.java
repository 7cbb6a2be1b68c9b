package dev.queencell.loader.run;

import dev.queencell.loader.options.Options;
import java.io.IOException;
import java.nio.channels.FileChannel;
import java.nio.channels.OverlappingFileLockException;
import java.nio.file.Path;

/**
 * Watches the file lock of {@code -while-locked}, which another program holds for as long as the
 * load should run. The kernel releases the lock of a program that dies, so the load ends then too.
 */
final class LoadLock implements AutoCloseable {
  /** Null without the option. */
  private final FileChannel file;

  /**
   * Opens the file that the options name, if any.
   *
   * @throws SetupException when nobody holds the lock: a run without load would pass
   */
  LoadLock(Options options) throws IOException {
    var name = options.get(RunOptions.WHILE_LOCKED, "");
    file = name.isEmpty() ? null : FileChannel.open(Path.of(name));
    if (isReleased()) {
      close();
      throw new SetupException(
          "-while-locked is '%s'; it takes a file with an exclusive fcntl lock".formatted(name));
    }
  }

  /** Whether the holder has released the lock; never without the option. */
  boolean isReleased() {
    if (file == null) {
      return false;
    }
    // Shared, so that loaders of the same file don't take each other for the holder.
    try (var lock = file.tryLock(0, Long.MAX_VALUE, true)) {
      return lock != null;
    } catch (OverlappingFileLockException | IOException e) {
      // The holder is in this JVM, or the file system fails just now; -duration bounds the load.
      return false;
    }
  }

  @Override
  public void close() throws IOException {
    if (file != null) {
      file.close();
    }
  }
}

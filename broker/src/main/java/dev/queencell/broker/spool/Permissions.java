package dev.queencell.broker.spool;

import java.io.IOException;
import java.nio.channels.FileChannel;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.nio.file.attribute.FileAttribute;
import java.nio.file.attribute.PosixFilePermissions;
import java.util.Set;

/**
 * Creates the files and directories of the spool, the on-disk buffer for pushes, so that only the
 * broker's user can read them.
 */
final class Permissions {
  private static final FileAttribute<?> FILE =
      PosixFilePermissions.asFileAttribute(PosixFilePermissions.fromString("rw-------"));
  private static final FileAttribute<?> DIRECTORY =
      PosixFilePermissions.asFileAttribute(PosixFilePermissions.fromString("rwx------"));

  private Permissions() {}

  static void makeDirectories(Path directory) throws IOException {
    Files.createDirectories(directory, DIRECTORY);
  }

  /** Opens a file to read and write; {@code creation} says whether it may already exist. */
  static FileChannel open(Path file, StandardOpenOption creation) throws IOException {
    return FileChannel.open(
        file, Set.of(creation, StandardOpenOption.READ, StandardOpenOption.WRITE), FILE);
  }

  /** Makes the names in a directory durable. */
  static void force(Path directory) throws IOException {
    try (var channel = FileChannel.open(directory, StandardOpenOption.READ)) {
      channel.force(true);
    }
  }
}

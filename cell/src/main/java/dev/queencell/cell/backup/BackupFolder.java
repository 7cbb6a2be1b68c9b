package dev.queencell.cell.backup;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.LinkOption;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;

/**
 * The directory that {@code vm-cell.sh backup} is given. Several cells and homes may share it.
 *
 * @param backups those that the command has made there and nobody has renamed, oldest first
 */
public record BackupFolder(Path path, List<Backup> backups) {
  private static final String NAMES =
      "[0-9][0-9][0-9][0-9]-[0-9][0-9]-[0-9][0-9]T[0-9][0-9][0-9][0-9][0-9][0-9]Z";

  public BackupFolder {
    backups = List.copyOf(backups);
  }

  /** What is no directory has no backups. */
  public static BackupFolder read(Path path) throws IOException {
    var backups = new ArrayList<Backup>();
    if (Files.isDirectory(path)) {
      try (var entries = Files.newDirectoryStream(path, NAMES)) {
        for (var entry : entries) {
          if (Files.isDirectory(entry, LinkOption.NOFOLLOW_LINKS)) {
            backups.add(Backup.read(entry));
          }
        }
      }
    }
    backups.removeIf(backup -> !backup.hasItsName());
    backups.sort(Comparator.comparing(Backup::name));
    return new BackupFolder(path, backups);
  }
}

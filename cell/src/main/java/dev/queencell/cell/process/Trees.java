package dev.queencell.cell.process;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.LinkOption;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;

/** Deletes directory trees recursively. */
public final class Trees {
  private Trees() {}

  /**
   * Deletes a file or a folder with everything in it; nothing there is no failure, and neither is
   * somebody else deleting at the same time. Links are deleted, never followed.
   */
  public static void delete(Path root) throws IOException {
    if (Files.isDirectory(root, LinkOption.NOFOLLOW_LINKS)) {
      try (var entries = Files.newDirectoryStream(root)) {
        for (var entry : entries) {
          delete(entry);
        }
      } catch (NoSuchFileException e) {
        return;
      }
    }
    Files.deleteIfExists(root);
  }

  /** Deletes left-overs, whose failure must not hide the outcome of the work that made them. */
  public static void deleteQuietly(Path root) {
    try {
      delete(root);
    } catch (IOException e) {
      // A left-over file is harmless.
    }
  }
}

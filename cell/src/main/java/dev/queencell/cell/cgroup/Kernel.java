package dev.queencell.cell.cgroup;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;

/**
 * The file operations that change control groups: creating or removing a folder, and writing a line
 * to a control file. A seam for tests, because on the real file system the kernel fills a new
 * folder with control files, which a test double has to do itself.
 */
class Kernel {

  /** Makes a group; one that is there already is no failure. */
  void makeGroup(Path folder) throws IOException {
    Files.createDirectories(folder);
  }

  /** Removes a group without processes and children; none there is no failure. */
  void removeGroup(Path folder) throws IOException {
    Files.deleteIfExists(folder);
  }

  /** Gives a control file one line; the kernel takes or refuses it as a whole. */
  void write(Path file, String line) throws IOException {
    Files.writeString(file, line + "\n", StandardOpenOption.WRITE);
  }
}

package dev.queencell.console;

import java.util.List;

/**
 * The files of the client libraries of all versions that a cell has run, by their names below
 * {@code /console/libraries/}. Both methods throw an {@code HttpProblem} while it is unavailable.
 */
public interface LibraryArchive {
  /** For a server that keeps nothing. */
  LibraryArchive EMPTY =
      new LibraryArchive() {
        @Override
        public List<String> names() {
          return List.of();
        }

        @Override
        public byte[] read(String name) {
          throw PageFile.missing();
        }
      };

  /** The oldest first. */
  List<String> names();

  /** One of the {@link #names}; the caller must not change the array. */
  byte[] read(String name);
}

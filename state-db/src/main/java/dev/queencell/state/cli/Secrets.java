package dev.queencell.state.cli;

import dev.queencell.platform.TextFile;
import java.io.IOException;
import java.nio.file.Path;

/** Reads secrets from files, because every local user can read a command's arguments. */
final class Secrets {
  private Secrets() {}

  /** The secret in a file, or null where no file is named. */
  static String readOrNull(String file) {
    return file == null ? null : read(file);
  }

  /** The first line of a file, without the byte order mark that some editors put before it. */
  static String read(String file) {
    try {
      var lines = TextFile.read(Path.of(file)).lines().toList();
      if (!lines.isEmpty() && !lines.getFirst().isBlank()) {
        return lines.getFirst().strip();
      }
    } catch (IOException e) {
      throw CommandException.unreadable(Path.of(file), e);
    }
    throw new CommandException("%s is empty".formatted(file));
  }
}

package dev.queencell.loader.measure;

import static java.nio.file.StandardOpenOption.CREATE;
import static java.nio.file.StandardOpenOption.TRUNCATE_EXISTING;
import static java.nio.file.StandardOpenOption.WRITE;

import dev.queencell.platform.Json;
import java.io.IOException;
import java.nio.channels.Channels;
import java.nio.channels.FileChannel;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import java.nio.file.attribute.FileAttribute;
import java.util.Set;

/**
 * Replaces a JSON file atomically by a rename, so that a reader sees either all of the new content
 * or the old.
 */
public final class WholeFile {
  private WholeFile() {}

  /**
   * Writes a file; what it replaces is gone only after the new content has reached the disk.
   *
   * @param attributes of the new file, such as who may read it
   */
  public static void write(Path file, Object content, FileAttribute<?>... attributes)
      throws IOException {
    var bytes = Json.mapper().writerWithDefaultPrettyPrinter().writeValueAsBytes(content);
    var draft = file.resolveSibling(file.getFileName() + ".draft");
    if (attributes.length > 0) {
      // A leftover temporary file would keep its own attributes.
      Files.deleteIfExists(draft);
    }
    try (var channel =
        FileChannel.open(draft, Set.of(CREATE, TRUNCATE_EXISTING, WRITE), attributes)) {
      Channels.newOutputStream(channel).write(bytes);
      channel.force(true);
    }
    Files.move(draft, file, StandardCopyOption.ATOMIC_MOVE, StandardCopyOption.REPLACE_EXISTING);
  }
}

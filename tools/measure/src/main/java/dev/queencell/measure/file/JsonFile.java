package dev.queencell.measure.file;

import dev.queencell.platform.Json;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import tools.jackson.core.JacksonException;
import tools.jackson.databind.node.ObjectNode;

/** Reads and atomically writes the JSON files of benchmark results. */
public final class JsonFile {
  private JsonFile() {}

  /**
   * Reads a document.
   *
   * @throws IOException naming the file that is missing or no JSON object
   */
  public static ObjectNode read(Path file) throws IOException {
    if (!Files.exists(file)) {
      throw new IOException("there is no " + file);
    }
    try {
      if (Json.mapper().readTree(Files.readAllBytes(file)) instanceof ObjectNode node) {
        return node;
      }
      throw new IOException(file + " holds no JSON object");
    } catch (JacksonException e) {
      throw new IOException("%s is not valid JSON: %s".formatted(file, e.getOriginalMessage()), e);
    }
  }

  /** Writes a document; see {@link #replace}. */
  public static void write(Path file, Object document) throws IOException {
    replace(file, Json.indented(document) + "\n");
  }

  /** Writes a file atomically, so that a reader never sees half of it. */
  public static void replace(Path file, String text) throws IOException {
    var draft = file.resolveSibling(file.getFileName() + ".draft");
    Files.writeString(draft, text);
    Files.move(draft, file, StandardCopyOption.REPLACE_EXISTING, StandardCopyOption.ATOMIC_MOVE);
  }
}

package dev.queencell.cell.output;

import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.charset.StandardCharsets;

/** Reads a text resource, such as an SQL statement or a script, from the package of a class. */
public final class Resource {
  private Resource() {}

  public static String text(Class<?> beside, String name) {
    try (var in = beside.getResourceAsStream(name)) {
      return new String(in.readAllBytes(), StandardCharsets.UTF_8);
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
  }
}

package dev.queencell.platform;

import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.charset.StandardCharsets;

/** Reads text resources from the class path. */
public final class Resources {
  private Resources() {}

  /** The UTF-8 text at a path from the root of the class path; a missing file is a fault. */
  public static String text(String path) {
    return text(Resources.class, path);
  }

  /** The same for a path from the package of a class. */
  public static String text(Class<?> beside, String path) {
    try (var in = beside.getResourceAsStream(path)) {
      if (in == null) {
        throw new IllegalStateException("no resource " + path);
      }
      return new String(in.readAllBytes(), StandardCharsets.UTF_8);
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
  }
}

package dev.queencell.broker.api.http;

import dev.queencell.broker.api.json.Utf8;
import dev.queencell.broker.engine.Limits;
import dev.queencell.broker.engine.NameShape;
import dev.queencell.platform.HttpProblem;

/**
 * Validates the names of queues, partitions and consumer groups. A new name must be usable in a URL
 * path, since it is read and deleted by that path later. A name that is only looked up, or never
 * appears in a path, gets the weaker check of {@link #text}: older versions accepted more names,
 * which must stay reachable.
 */
public final class Names {

  private Names() {}

  /**
   * Validates and returns a name that the request may create.
   *
   * @param where the field's name in the error message
   * @throws HttpProblem 400 when the name is invalid
   */
  public static String checked(String name, String where) {
    return orRefused(name, where, problemOf(name));
  }

  /**
   * Validates and returns a string that must be storable.
   *
   * @param where the field's name in the error message
   * @throws HttpProblem 400 when it is too long or has a character that can't be stored
   */
  public static String text(String text, String where) {
    return orRefused(text, where, textProblemOf(text));
  }

  private static String orRefused(String name, String where, String problem) {
    if (problem != null) {
      throw HttpProblem.badRequest(where + " " + problem);
    }
    return name;
  }

  /** Why a name is invalid; null if it is valid. */
  public static String problemOf(String name) {
    return problemOf(name, Limits.NAME_BYTES_MAX);
  }

  /** Why a name with its own length limit is invalid; null if it is valid. */
  public static String problemOf(String name, int bytesMax) {
    var problem = NameShape.problemOf(name);
    return problem == null ? textProblemOf(name, bytesMax) : problem;
  }

  /** Why a string that never appears in a path is invalid; null if it is valid. */
  public static String textProblemOf(String text) {
    return textProblemOf(text, Limits.NAME_BYTES_MAX);
  }

  private static String textProblemOf(String text, int bytesMax) {
    int bytes = Utf8.encodedLength(text);
    if (bytes < 0) {
      return "holds a lone surrogate, which no UTF-8 text can hold";
    }
    if (bytes > bytesMax) {
      return "is %d UTF-8 bytes long; the limit is %d bytes".formatted(bytes, bytesMax);
    }
    return text.indexOf('\0') >= 0 ? "holds the character U+0000" : null;
  }
}

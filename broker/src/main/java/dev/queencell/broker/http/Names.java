package dev.queencell.broker.http;

import dev.queencell.broker.engine.Limits;
import dev.queencell.broker.json.Utf8;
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
    if (name.isEmpty()) {
      return "is empty";
    }
    // The start of the current segment, after the last slash or backslash.
    int part = 0;
    for (int i = 0; i < name.length(); i++) {
      char c = name.charAt(i);
      if (isControl(c)) {
        return "holds the control character U+%04X at index %d".formatted((int) c, i);
      }
      if (c == '/' || c == '\\') {
        if (isDots(name, part, i)) {
          return dots(name, part, i);
        }
        part = i + 1;
      }
    }
    return isDots(name, part, name.length())
        ? dots(name, part, name.length())
        : textProblemOf(name, bytesMax);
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
      return "is %d UTF-8 bytes long; at most %d".formatted(bytes, bytesMax);
    }
    return text.indexOf('\0') >= 0 ? "holds the character U+0000" : null;
  }

  private static boolean isControl(char c) {
    return c < ' ' || c == 0x7f;
  }

  private static boolean isDots(String name, int from, int to) {
    int length = to - from;
    return (length == 1 || length == 2) && name.charAt(from) == '.' && name.charAt(to - 1) == '.';
  }

  private static String dots(String name, int from, int to) {
    return "has the segment '%s', which is not allowed in a URL path"
        .formatted(name.substring(from, to));
  }
}

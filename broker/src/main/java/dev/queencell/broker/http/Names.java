package dev.queencell.broker.http;

import dev.queencell.broker.engine.Limits;
import dev.queencell.broker.json.Utf8;
import dev.queencell.platform.HttpProblem;

/**
 * Checks the names of queues, partitions and groups. One rule wherever one comes into being: it
 * must have a place in a path, since that is how it is read and deleted later. Where something is
 * only looked for, or stands in no path, {@link #text} is enough: older versions let in more, and
 * that must still be found.
 */
public final class Names {

  private Names() {}

  /**
   * Returns the name of something that may come into being.
   *
   * @param where how the refusal calls it
   * @throws HttpProblem 400 when it can't be one
   */
  public static String checked(String name, String where) {
    return orRefused(name, where, problemOf(name));
  }

  /**
   * Returns a text that can be stored.
   *
   * @param where how the refusal calls it
   * @throws HttpProblem 400 when it is too long or holds what can't be stored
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

  /** What is wrong with a name; null when nothing is. */
  public static String problemOf(String name) {
    return problemOf(name, Limits.NAME_BYTES_MAX);
  }

  /** The same for a name with a length of its own. */
  public static String problemOf(String name, int bytesMax) {
    if (name.isEmpty()) {
      return "is empty";
    }
    // From behind a slash or a backslash, or the beginning.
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

  /** What is wrong with a text that stands in no path; null when nothing is. */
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

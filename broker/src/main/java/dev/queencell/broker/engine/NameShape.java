package dev.queencell.broker.engine;

/** Says which texts can name something new: those that survive as a part of a URL's path. */
public final class NameShape {
  private NameShape() {}

  /** Why a name is invalid, whatever its length; null if it is valid. */
  public static String problemOf(String name) {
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
    return isDots(name, part, name.length()) ? dots(name, part, name.length()) : null;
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

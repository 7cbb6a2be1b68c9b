package dev.queencell.broker.features.sqs;

import dev.queencell.broker.storage.Slice;

/**
 * String checks for SQS, which accepts only the characters that XML allows, and the quoting of user
 * input in error messages.
 */
final class Texts {
  /**
   * Replaces a value that is not valid Unicode. It is U+FFFF, which no parameter may hold, so the
   * parameter's own validation refuses the value, and in a batch only its entry fails.
   */
  static final Slice MALFORMED = Slice.utf8("\uffff");

  private static final int QUOTED_CHARS_MAX = 80;

  private Texts() {}

  /** Whether well-formed UTF-8 is free of U+FFFE, U+FFFF and controls but tab, LF and CR. */
  static boolean isAllowed(Slice utf8) {
    var bytes = utf8.array();
    int end = utf8.offset() + utf8.length();
    for (int at = utf8.offset(); at < end; at++) {
      byte b = bytes[at];
      if (b < ' ' && (b >= 0 ? b != '\t' && b != '\n' && b != '\r' : isNoCharacter(bytes, at))) {
        return false;
      }
    }
    return true;
  }

  /** Whether a text has only characters that SQS accepts; an unpaired surrogate is not one. */
  static boolean isAllowed(String text) {
    return text.codePoints().allMatch(Texts::isAllowed);
  }

  private static boolean isAllowed(int c) {
    return c < ' '
        ? c == '\t' || c == '\n' || c == '\r'
        : c < Character.MIN_SURROGATE || (c > Character.MAX_SURROGATE && (c | 1) != 0xffff);
  }

  private static boolean isNoCharacter(byte[] utf8, int at) {
    return utf8[at] == (byte) 0xef
        && utf8[at + 1] == (byte) 0xbf
        && (utf8[at + 2] | 1) == (byte) 0xbf;
  }

  /** Whether a text has 1 to {@code charsMax} of {@code A-Za-z0-9_-}. */
  static boolean isWord(String text, int charsMax) {
    for (int i = 0; i < text.length(); i++) {
      char c = text.charAt(i);
      if (c > 'z' || !(Character.isLetterOrDigit(c) || c == '_' || c == '-')) {
        return false;
      }
    }
    return !text.isEmpty() && text.length() <= charsMax;
  }

  /** The number of Unicode characters. */
  static int length(String text) {
    return text.codePointCount(0, text.length());
  }

  /** The beginning of a user's string in quotes, for an error message. */
  static String quoted(String text) {
    return text.length() <= QUOTED_CHARS_MAX
        ? "'" + text + "'"
        : "'" + text.substring(0, QUOTED_CHARS_MAX) + "...'";
  }
}

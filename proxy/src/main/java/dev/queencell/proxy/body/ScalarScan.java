package dev.queencell.proxy.body;

import dev.queencell.api.json.JsonGrammar;

/**
 * A streaming JSON scanner that reports each object field with a short scalar value (string, number
 * or boolean) to its subclass: depth, key and value. The input may be split into chunks anywhere.
 * The scanner allocates nothing and does not validate, so invalid JSON gives meaningless reports.
 *
 * <p>Not thread-safe; one instance per document.
 */
abstract class ScalarScan implements ResponseCount {
  /** The longest key or value that a subclass can match. */
  private static final int SHORT_MAX = 24;

  private final byte[] key = new byte[SHORT_MAX];
  private final byte[] value = new byte[SHORT_MAX];
  private int keyLength;
  private int valueLength;
  private int depth;
  private boolean inString;
  private boolean inScalar;
  private boolean escaped;

  /** After a colon: the next scalar belongs to {@link #key}. */
  private boolean afterColon;

  /** A member with a short scalar value ended. */
  abstract void member(int depth);

  /** An object or a list began; only a member of an object has a key. */
  abstract void opened(int depth, boolean isMemberList);

  /** True when the member's key is this. */
  final boolean keyIs(String wanted) {
    return matches(key, keyLength, wanted);
  }

  /** True when the member's value is this, the quotes of a string aside. */
  final boolean valueIs(String wanted) {
    return matches(value, valueLength, wanted);
  }

  /** The member's value as a whole number from 0; 0 when it is none. */
  final long valueNumber() {
    long number = 0;
    for (int i = 0; i < valueLength; i++) {
      if (value[i] < '0' || value[i] > '9' || i > 17) {
        return 0;
      }
      number = number * 10 + (value[i] - '0');
    }
    return number;
  }

  @Override
  public final void feed(byte[] bytes, int offset, int length) {
    int end = offset + length;
    for (int i = offset; i < end; i++) {
      if (!inString) {
        structure(bytes[i]);
        continue;
      }
      if (!escaped) {
        int from = i;
        i = JsonGrammar.plainText(bytes, from, end);
        appendAll(bytes, from, i - from);
      }
      if (i < end) {
        string(bytes[i]);
      }
    }
  }

  /** A quote, a backslash, the byte behind a backslash, or a control character. */
  private void string(byte b) {
    if (escaped) {
      escaped = false;
      // The broker writes no escapes in the keys and values that are matched.
      valueLength = SHORT_MAX + 1;
    } else if (b == '\\') {
      escaped = true;
    } else if (b == '"') {
      inString = false;
      if (afterColon) {
        ended();
      }
    }
  }

  private void structure(byte b) {
    switch (b) {
      case '"' -> {
        inString = true;
        valueLength = 0;
      }
      case ':' -> {
        // What was read last was a key.
        keyLength = valueLength;
        System.arraycopy(value, 0, key, 0, Math.min(valueLength, SHORT_MAX));
        valueLength = 0;
        afterColon = true;
      }
      case '{', '[' -> {
        opened(++depth, afterColon && b == '[');
        afterColon = false;
      }
      case ',' -> endScalar();
      case '}', ']' -> {
        endScalar();
        depth--;
      }
      case ' ', '\n', '\r', '\t' -> {
        // Between tokens.
      }
      default -> {
        if (!inScalar) {
          inScalar = true;
          valueLength = 0;
        }
        append(b);
      }
    }
  }

  private void endScalar() {
    if (inScalar && afterColon) {
      ended();
    }
    inScalar = false;
    afterColon = false;
  }

  private void ended() {
    if (keyLength <= SHORT_MAX && valueLength <= SHORT_MAX) {
      member(depth);
    }
    afterColon = false;
    inScalar = false;
  }

  private void append(byte b) {
    if (valueLength < SHORT_MAX) {
      value[valueLength] = b;
    }
    if (valueLength <= SHORT_MAX) {
      valueLength++;
    }
  }

  private void appendAll(byte[] bytes, int from, int length) {
    if (valueLength + length <= SHORT_MAX) {
      System.arraycopy(bytes, from, value, valueLength, length);
    }
    valueLength = Math.min(valueLength + length, SHORT_MAX + 1);
  }

  private static boolean matches(byte[] text, int length, String ascii) {
    boolean same = length == ascii.length();
    for (int i = 0; same && i < length; i++) {
      same = text[i] == ascii.charAt(i);
    }
    return same;
  }
}

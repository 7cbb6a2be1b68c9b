package dev.queencell.client.internal.json;

import java.lang.invoke.MethodHandles;
import java.lang.invoke.VarHandle;
import java.nio.ByteOrder;
import tools.jackson.core.JacksonException;

/**
 * A minimal scanner that skips over JSON text: each method takes a position and returns a later
 * one. It follows only strings and nesting, so numbers and literals are not validated. A step
 * beyond the text's end throws {@link IndexOutOfBoundsException}.
 */
public record JsonText(byte[] bytes) {
  private static final VarHandle WORDS =
      MethodHandles.byteArrayViewVarHandle(long[].class, ByteOrder.LITTLE_ENDIAN);
  private static final long ONES = 0x0101010101010101L;
  private static final long HIGH_BITS = 0x8080808080808080L;

  /** An open quote or bracket would reach into the next message; the server checks the rest. */
  public static byte[] requireOneValue(byte[] payload) {
    if (!new JsonText(payload).isOneValue()) {
      throw new IllegalArgumentException("the payload is not one JSON value");
    }
    return payload;
  }

  /** Whether the text is one value, with nothing but white space around it. */
  public boolean isOneValue() {
    try {
      int at = afterValue(afterSpace(0));
      while (at < bytes.length && (bytes[at] & 0xff) <= ' ') {
        at++;
      }
      return at == bytes.length;
    } catch (JacksonException | IndexOutOfBoundsException e) {
      return false;
    }
  }

  int afterSpace(int at) {
    while ((bytes[at] & 0xff) <= ' ') {
      at++;
    }
    return at;
  }

  /** Steps over a comma, if there is one. */
  int afterComma(int at) {
    return bytes[at] == ',' ? at + 1 : at;
  }

  /** Steps over a character that must come next. Short, so that the C1 compiler inlines it. */
  int after(char wanted, int at) {
    return (bytes[at] == wanted ? at : find(wanted, at)) + 1;
  }

  private int find(char wanted, int from) {
    int at = afterSpace(from);
    if (bytes[at] != wanted) {
      throw Json.malformed("expected '" + wanted + "' at byte " + at);
    }
    return at;
  }

  int afterValue(int start) {
    byte first = bytes[start];
    if (first == '"') {
      return afterString(start + 1);
    }
    if (first == '{' || first == '[') {
      return afterNested(start + 1);
    }
    int at = start;
    while (at < bytes.length && isOfScalar(bytes[at])) {
      at++;
    }
    if (at == start) {
      throw Json.malformed("expected a value at byte " + at);
    }
    return at;
  }

  private static boolean isOfScalar(byte b) {
    return (b >= 'a' && b <= 'z') || (b >= '-' && b <= '9') || b == '+' || b == 'E';
  }

  private int afterNested(int at) {
    var text = bytes;
    int depth = 1;
    while (true) {
      byte b = text[at++];
      if (b == '"') {
        at = afterString(at);
      } else if (b == '{' || b == '[') {
        depth++;
      } else if ((b == '}' || b == ']') && --depth == 0) {
        return at;
      }
    }
  }

  /** Steps from behind a string's opening quote to behind its closing one. */
  int afterString(int at) {
    var text = bytes;
    while (true) {
      if (at + Long.BYTES <= text.length) {
        // Eight bytes at a time: the lowest bit set marks the first quote or backslash.
        long word = (long) WORDS.get(text, at);
        long found =
            (((word ^ (ONES * '"')) - ONES) | ((word ^ (ONES * '\\')) - ONES)) & ~word & HIGH_BITS;
        if (found == 0) {
          at += Long.BYTES;
          continue;
        }
        // Counts the bytes up to that bit; the C1 compiler would count zeros with branches.
        at += (int) ((((found - 1) & ~found & ONES) * ONES) >>> 56) - 1;
      }
      if (text[at] == '"') {
        return at + 1;
      }
      at += text[at] == '\\' ? 2 : 1;
    }
  }

  /** Whether these bytes stand at the position. */
  boolean startsWith(byte[] token, int at) {
    var text = bytes;
    for (int i = 0; i < token.length; i++) {
      if (text[at + i] != token[i]) {
        return false;
      }
    }
    return true;
  }
}

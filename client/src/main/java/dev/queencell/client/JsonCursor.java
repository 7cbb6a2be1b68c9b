package dev.queencell.client;

import java.lang.invoke.MethodHandles;
import java.lang.invoke.VarHandle;
import java.nio.ByteOrder;
import java.nio.charset.StandardCharsets;

/**
 * Walks over JSON text and tells where its values lie, for the answers that have a row for each
 * message. Follows strings and nesting only: numbers and words are not checked, and names are
 * compared as they are written. Not thread-safe.
 */
final class JsonCursor {
  private static final VarHandle WORDS =
      MethodHandles.byteArrayViewVarHandle(long[].class, ByteOrder.LITTLE_ENDIAN);
  private static final long ONES = 0x0101010101010101L;
  private static final long HIGH_BITS = 0x8080808080808080L;

  private final String request;
  private final byte[] text;
  private int at;
  private int start;
  private int end;

  /** Text that is out of shape is a {@link BadAnswer} to the named request. */
  JsonCursor(String request, byte[] text) {
    this.request = request;
    this.text = text;
  }

  /** Steps over this character, if it comes next. */
  boolean take(char wanted) {
    boolean found = peek() == wanted;
    at += found ? 1 : 0;
    return found;
  }

  void expect(char wanted) {
    if (!take(wanted)) {
      throw BadAnswer.of(request, "expected '" + wanted + "' at byte " + at);
    }
  }

  /** Enters the next object of an array; false at the array's end. */
  boolean nextRow() {
    if (!take(',') && take(']')) {
      return false;
    }
    expect('{');
    return true;
  }

  /** Steps over the next name of an object, which becomes the token; false at the object's end. */
  boolean nextName() {
    if (!take(',') && take('}')) {
      return false;
    }
    expect('"');
    start = at;
    at = afterString(at);
    end = at - 1;
    expect(':');
    return true;
  }

  /** Steps over the next value, which becomes the token, with its quotes or brackets. */
  JsonCursor value() {
    byte first = peek();
    start = at;
    if (first == '"') {
      at = afterString(at + 1);
    } else if (first == '{' || first == '[') {
      at = afterNested(at + 1);
    } else {
      while (at < text.length && isOfScalar(text[at])) {
        at++;
      }
    }
    if (at == start) {
      throw BadAnswer.of(request, "expected a value at byte " + at);
    }
    end = at;
    return this;
  }

  /** Where the token begins. */
  int start() {
    return start;
  }

  int end() {
    return end;
  }

  /** Whether the token is these bytes. */
  boolean is(byte[] token) {
    return end - start == token.length && startsWith(token);
  }

  private boolean startsWith(byte[] token) {
    for (int i = 0; i < token.length; i++) {
      if (text[start + i] != token[i]) {
        return false;
      }
    }
    return true;
  }

  /** The token as a whole number without a sign; 0 when it is something else. */
  int number() {
    int number = 0;
    for (int i = start; i < end; i++) {
      if (text[i] < '0' || text[i] > '9') {
        return 0;
      }
      number = number * 10 + text[i] - '0';
    }
    return number;
  }

  /** The token as a string; empty when it is something else. */
  String string() {
    return string(text, start, end);
  }

  /** The string that lies there with its quotes; empty when nothing or something else does. */
  static String string(byte[] text, int start, int end) {
    if (start == end || text[start] != '"') {
      return "";
    }
    for (int i = start; i < end; i++) {
      if (text[i] == '\\') {
        return Json.MAPPER.readTree(text, start, end - start).asString();
      }
    }
    return new String(text, start + 1, end - start - 2, StandardCharsets.UTF_8);
  }

  /** Steps over white space; true when nothing follows. */
  boolean atEnd() {
    while (at < text.length && (text[at] & 0xff) <= ' ') {
      at++;
    }
    return at == text.length;
  }

  private byte peek() {
    if ((at == text.length || text[at] <= ' ') && atEnd()) {
      throw endsEarly();
    }
    return text[at];
  }

  private static boolean isOfScalar(byte b) {
    return (b >= 'a' && b <= 'z') || (b >= '-' && b <= '9') || b == '+' || b == 'E';
  }

  private int afterNested(int from) {
    var bytes = text;
    int depth = 1;
    for (int i = from; i < bytes.length; ) {
      byte b = bytes[i++];
      if (b == '"') {
        i = afterString(i);
      } else if (b == '{' || b == '[') {
        depth++;
      } else if ((b == '}' || b == ']') && --depth == 0) {
        return i;
      }
    }
    throw endsEarly();
  }

  private int afterString(int from) {
    var bytes = text;
    int i = from;
    while (i < bytes.length) {
      if (i + Long.BYTES <= bytes.length) {
        // Eight bytes at a time: the lowest bit set marks the first quote or backslash.
        long word = (long) WORDS.get(bytes, i);
        long found =
            (((word ^ (ONES * '"')) - ONES) | ((word ^ (ONES * '\\')) - ONES)) & ~word & HIGH_BITS;
        if (found == 0) {
          i += Long.BYTES;
          continue;
        }
        i += Long.numberOfTrailingZeros(found) / Byte.SIZE;
      }
      if (bytes[i] == '"') {
        return i + 1;
      }
      i += bytes[i] == '\\' ? 2 : 1;
    }
    throw endsEarly();
  }

  private QueenTransportException endsEarly() {
    return BadAnswer.of(request, "the text ends early");
  }
}

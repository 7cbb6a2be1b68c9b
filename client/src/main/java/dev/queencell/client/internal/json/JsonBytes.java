package dev.queencell.client.internal.json;

import java.nio.charset.StandardCharsets;
import java.util.Arrays;
import java.util.HexFormat;

/**
 * A growable buffer into which JSON text is written directly as bytes, without an intermediate tree
 * or strings. It does no validation; the caller keeps the document well formed. Not thread-safe.
 */
public final class JsonBytes {

  private byte[] buffer;
  private int length;

  public JsonBytes(int capacityBytes) {
    buffer = new byte[capacityBytes];
  }

  /** Wraps a finished document. */
  public JsonBytes(byte[] document) {
    buffer = document;
    length = document.length;
  }

  public byte[] buffer() {
    return buffer;
  }

  public int length() {
    return length;
  }

  /** A copy of what has been written. */
  public byte[] toArray() {
    return Arrays.copyOf(buffer, length);
  }

  /** Discards everything after this length. */
  public JsonBytes truncate(int newLength) {
    length = newLength;
    return this;
  }

  /** Empties the buffer, and frees its memory. */
  public void discard() {
    buffer = new byte[0];
    length = 0;
  }

  public JsonBytes raw(JsonBytes source) {
    return raw(source.buffer, 0, source.length);
  }

  public JsonBytes raw(byte[] source, int offset, int count) {
    reserve(count);
    System.arraycopy(source, offset, buffer, length, count);
    length += count;
    return this;
  }

  public JsonBytes raw(byte[] source) {
    return raw(source, 0, source.length);
  }

  public JsonBytes raw(char ascii) {
    reserve(1);
    buffer[length++] = (byte) ascii;
    return this;
  }

  /** Text of ASCII characters that need no escape, without quotes. */
  public JsonBytes asciiText(String text) {
    reserve(text.length());
    for (int i = 0; i < text.length(); i++) {
      buffer[length++] = (byte) text.charAt(i);
    }
    return this;
  }

  /** A quoted, escaped string. */
  public JsonBytes string(String text) {
    raw('"');
    var utf8 = text.getBytes(StandardCharsets.UTF_8);
    int from = 0;
    for (int i = 0; i < utf8.length; i++) {
      byte b = utf8[i];
      if (b == '"' || b == '\\') {
        raw(utf8, from, i - from).raw('\\');
        from = i;
      } else if (b >= 0 && b < ' ') {
        raw(utf8, from, i - from).asciiText("\\u00").asciiText(HexFormat.of().toHexDigits(b));
        from = i + 1;
      }
    }
    return raw(utf8, from, utf8.length - from).raw('"');
  }

  /** Ensures capacity for {@code count} more bytes. */
  public void reserve(int count) {
    if (buffer.length - length < count) {
      buffer = Arrays.copyOf(buffer, Math.max(buffer.length * 2, length + count));
    }
  }

  /** The bytes of an ASCII text, for constants. */
  public static byte[] ascii(String text) {
    return text.getBytes(StandardCharsets.US_ASCII);
  }
}

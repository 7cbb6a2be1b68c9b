package dev.queencell.proxy.features.sqs;

import java.io.ByteArrayOutputStream;
import java.nio.charset.StandardCharsets;
import java.util.HexFormat;

/**
 * A cursor over the parameters of a query or a form body. A value is decoded only on demand, so a
 * message's body costs one pass and no memory. Never throws: a broken escape is kept as it is. A
 * decoded text has one character for each byte.
 *
 * <p>Not thread-safe; one use.
 */
final class Form {
  /** No parameter of SQS has a longer name, even with every character escaped. */
  private static final int NAME_BYTES_MAX = 1024;

  private final byte[] bytes;
  private int start;
  private int nameEnd;
  private int end = -1;

  Form(byte[] bytes) {
    this.bytes = bytes;
  }

  /** Reads a query; null is an empty one. */
  static Form ofQuery(String query) {
    return new Form(query == null ? new byte[0] : query.getBytes(StandardCharsets.UTF_8));
  }

  /** Moves to the next parameter; false at the end. */
  boolean next() {
    start = end + 1;
    while (start < bytes.length && bytes[start] == '&') {
      start++;
    }
    end = indexOf('&', start, bytes.length);
    nameEnd = indexOf('=', start, end);
    return start < bytes.length;
  }

  /** The name, cut where it is longer than any name of SQS. */
  String name() {
    return decode(start, Math.min(nameEnd, start + NAME_BYTES_MAX));
  }

  /** The name at any length, as a signature covers it. */
  String wholeName() {
    return decode(start, nameEnd);
  }

  /** The decoded value, from at most {@code bytesMax} bytes. */
  String value(int bytesMax) {
    int from = Math.min(nameEnd + 1, end);
    return decode(from, from + Math.min(end - from, bytesMax));
  }

  /** The parameter as it was sent. */
  String raw() {
    return new String(bytes, start, end - start, StandardCharsets.UTF_8);
  }

  private int indexOf(char wanted, int from, int to) {
    int at = from;
    while (at < to && bytes[at] != wanted) {
      at++;
    }
    return at;
  }

  private String decode(int from, int to) {
    var decoded = new ByteArrayOutputStream(to - from);
    int at = from;
    while (at < to) {
      byte next = bytes[at++];
      if (next == '%' && at + 1 < to && isHex(at) && isHex(at + 1)) {
        decoded.write(hex(at) * 16 + hex(at + 1));
        at += 2;
      } else {
        decoded.write(next == '+' ? ' ' : next);
      }
    }
    return decoded.toString(StandardCharsets.ISO_8859_1);
  }

  private boolean isHex(int at) {
    return HexFormat.isHexDigit(bytes[at]);
  }

  private int hex(int at) {
    return HexFormat.fromHexDigit(bytes[at]);
  }
}

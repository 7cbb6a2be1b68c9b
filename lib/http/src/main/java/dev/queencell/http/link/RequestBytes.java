package dev.queencell.http.link;

import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.util.Arrays;
import java.util.function.Consumer;

/**
 * Builds the request line and headers of an outgoing HTTP request as bytes. A character that is
 * illegal there is replaced by a question mark, so that no value can inject a line break.
 *
 * <p>Not thread-safe.
 */
public final class RequestBytes {
  private static final int HEAD_BYTES = 512;
  private static final byte[] VERSION_AND_HOST =
      " HTTP/1.1\r\nHost: ".getBytes(StandardCharsets.US_ASCII);

  private byte[] bytes = new byte[HEAD_BYTES];
  private int length;

  RequestBytes() {}

  /**
   * Writes the request line and {@code Host}.
   *
   * @param query null for none
   */
  public void begin(String method, String path, String query, String host, int port) {
    text(method);
    text(" ");
    text(path);
    if (query != null) {
      text("?");
      text(query);
    }
    lines(VERSION_AND_HOST);
    text(host);
    text(":");
    digits(port);
    endLine();
  }

  /** Encodes header lines once, for the {@link #lines} of many heads. */
  public static byte[] encode(Consumer<RequestBytes> headers) {
    var lines = new RequestBytes().rewrite(headers);
    return Arrays.copyOf(lines.bytes, lines.length);
  }

  /** Adds header lines that {@link #encode} has made. */
  public void lines(byte[] encoded) {
    ensure(encoded.length);
    System.arraycopy(encoded, 0, bytes, length, encoded.length);
    length += encoded.length;
  }

  public void header(String name, String value) {
    text(name);
    text(": ");
    text(value == null ? "" : value);
    endLine();
  }

  /** Adds a header whose value is a number from 0. */
  public void header(String name, long value) {
    text(name);
    text(": ");
    digits(value);
    endLine();
  }

  /** Ends the head. */
  public void end() {
    endLine();
  }

  /** Replaces the content by what a writer writes. */
  RequestBytes rewrite(Consumer<RequestBytes> writer) {
    length = 0;
    writer.accept(this);
    return this;
  }

  int length() {
    return length;
  }

  void putInto(ByteBuffer frame) {
    frame.put(bytes, 0, length);
  }

  ByteBuffer buffer() {
    return ByteBuffer.wrap(bytes, 0, length);
  }

  private void digits(long number) {
    if (number >= 10) {
      digits(number / 10);
    }
    ensure(1);
    bytes[length++] = (byte) ('0' + number % 10);
  }

  private void endLine() {
    ensure(2);
    bytes[length++] = '\r';
    bytes[length++] = '\n';
  }

  private void text(String text) {
    int end = text.length();
    ensure(end);
    for (int i = 0; i < end; i++) {
      char c = text.charAt(i);
      boolean plain = (c >= ' ' && c <= '~') || (c >= 0xa0 && c <= 0xff) || c == '\t';
      bytes[length++] = plain ? (byte) c : (byte) '?';
    }
  }

  private void ensure(int more) {
    if (length + more > bytes.length) {
      bytes = Arrays.copyOf(bytes, Math.max(length + more, 2 * bytes.length));
    }
  }
}

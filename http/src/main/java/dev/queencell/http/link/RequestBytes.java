package dev.queencell.http.link;

import java.nio.ByteBuffer;
import java.util.Arrays;
import java.util.function.Consumer;

/**
 * The head of a {@link Call} as it goes over the network. A character that has no place in a head
 * is sent as a question mark, so that no value can end its line.
 *
 * <p>Not thread-safe; one use.
 */
public final class RequestBytes {
  private static final int HEAD_BYTES = 512;

  private byte[] bytes = new byte[HEAD_BYTES];
  private int length;

  private RequestBytes() {}

  public RequestBytes(String method, String pathAndQuery, String host, int port) {
    text(method);
    text(" ");
    text(pathAndQuery);
    text(" HTTP/1.1");
    endLine();
    text("Host: ");
    text(host);
    text(":");
    text(Integer.toString(port));
    endLine();
  }

  /** Encodes header lines once, for the {@link #lines} of many heads. */
  public static byte[] encode(Consumer<RequestBytes> headers) {
    var lines = new RequestBytes();
    headers.accept(lines);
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

  /** Ends the head. */
  public ByteBuffer end() {
    endLine();
    return ByteBuffer.wrap(bytes, 0, length);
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

package dev.queencell.http.link;

import java.nio.ByteBuffer;
import java.util.Arrays;

/**
 * The head of a {@link Call} as it goes over the network. A character that has no place in a head
 * is sent as a question mark, so that no value can end its line.
 *
 * <p>Not thread-safe; one use.
 */
public final class RequestBytes {
  private static final int HEAD_BYTES = 512;

  private byte[] bytes;
  private int length;

  public RequestBytes(String method, String pathAndQuery, String host, int port) {
    bytes = new byte[HEAD_BYTES];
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

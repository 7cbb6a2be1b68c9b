package dev.queencell.http.server;

import static java.nio.charset.StandardCharsets.US_ASCII;

import java.io.IOException;
import java.nio.ByteBuffer;
import java.util.stream.IntStream;
import org.eclipse.jetty.http.HttpField;
import org.eclipse.jetty.http.HttpFields;
import org.eclipse.jetty.http.HttpGenerator;
import org.eclipse.jetty.http.HttpHeaderValue;
import org.eclipse.jetty.http.HttpStatus;
import org.eclipse.jetty.util.BufferUtil;

/**
 * Encodes one response as HTTP/1.1, chunk by chunk: status line and headers, then the body, with a
 * {@code Content-Length} or with chunked encoding.
 */
final class ResponseEncoder {
  private static final int STATUS_MAX = 999;
  private static final int USUAL_FIELDS = 6;

  /** A chunk up to this size is copied behind the head; a larger one is written without a copy. */
  private static final int COPIED_BYTES_MAX = 16 * 1024;

  private static final byte[][] STATUS_LINES =
      IntStream.rangeClosed(0, STATUS_MAX)
          .mapToObj(code -> ascii("HTTP/1.1 " + code + " " + HttpStatus.getMessage(code) + "\r\n"))
          .toArray(byte[][]::new);
  private static final byte[] CRLF = ascii("\r\n");
  private static final byte[] LENGTH = ascii("Content-Length: ");
  private static final byte[] CHUNKED = ascii("Transfer-Encoding: chunked\r\n");
  private static final byte[] CLOSE = ascii("Connection: close\r\n");
  private static final byte[] LAST_CHUNK = ascii("0\r\n\r\n");

  final HttpFields.Mutable fields = HttpFields.build(USUAL_FIELDS);
  int status = HttpStatus.OK_200;

  private boolean closes;
  private boolean isBegun;

  /** The declared bytes of the body that are still to come; -1 for a chunked response. */
  private long bytesLeft = -1;

  ResponseEncoder(boolean closes) {
    this.closes = closes;
  }

  /** Makes this response the last one of its connection. */
  void closeConnection() {
    closes = true;
  }

  boolean closesConnection() {
    return closes;
  }

  /**
   * The buffers to write for the next chunk; the first one is {@code out}.
   *
   * @param chunk null for none
   * @throws IOException when the body does not have its declared length
   */
  ByteBuffer[] encode(ByteBuffer out, HttpField date, ByteBuffer chunk, boolean last)
      throws IOException {
    int bytes = chunk == null ? 0 : chunk.remaining();
    out.clear();
    if (!isBegun) {
      isBegun = true;
      putHead(out, date, last ? bytes : -1);
    }
    if (bytesLeft < 0) {
      return chunked(out, chunk, bytes, last);
    }
    if (last ? bytes != bytesLeft : bytes > bytesLeft) {
      throw new IOException("the body does not have its declared length");
    }
    bytesLeft -= bytes;
    if (bytes > Math.min(COPIED_BYTES_MAX, out.remaining())) {
      return new ByteBuffer[] {out.flip(), chunk};
    }
    return new ByteBuffer[] {(bytes == 0 ? out : out.put(chunk)).flip()};
  }

  private static ByteBuffer[] chunked(ByteBuffer out, ByteBuffer chunk, int bytes, boolean last) {
    if (bytes == 0) {
      return new ByteBuffer[] {(last ? out.put(LAST_CHUNK) : out).flip()};
    }
    out.put(ascii(Integer.toHexString(bytes))).put(CRLF);
    var end = ByteBuffer.allocate(CRLF.length + LAST_CHUNK.length).put(CRLF);
    return new ByteBuffer[] {out.flip(), chunk, (last ? end.put(LAST_CHUNK) : end).flip()};
  }

  /**
   * @param lengthBytes the body's length unless a header declares it; -1 when it is not known
   */
  private void putHead(ByteBuffer out, HttpField date, long lengthBytes) {
    out.put(STATUS_LINES[status]);
    HttpGenerator.putTo(date, out);
    bytesLeft = lengthBytes;
    for (int i = 0; i < fields.size(); i++) {
      var field = fields.getField(i);
      switch (field.getHeader()) {
        case CONTENT_LENGTH -> bytesLeft = field.getLongValue();
        case CONNECTION -> closes |= field.contains(HttpHeaderValue.CLOSE.asString());
        case null, default -> HttpGenerator.putTo(field, out);
      }
    }
    if (status == HttpStatus.NO_CONTENT_204 || status == HttpStatus.NOT_MODIFIED_304) {
      bytesLeft = 0;
    } else if (bytesLeft < 0) {
      out.put(CHUNKED);
    } else {
      BufferUtil.putDecLong(out.put(LENGTH), bytesLeft);
      out.put(CRLF);
    }
    (closes ? out.put(CLOSE) : out).put(CRLF);
  }

  private static byte[] ascii(String text) {
    return text.getBytes(US_ASCII);
  }
}

package dev.queencell.client.internal.http;

import java.io.EOFException;
import java.io.IOException;
import java.io.InputStream;
import java.net.ProtocolException;
import java.util.Locale;
import org.apache.hc.core5.http.ContentLengthStrategy;
import org.apache.hc.core5.http.config.Http1Config;
import org.apache.hc.core5.http.io.SessionInputBuffer;
import org.apache.hc.core5.util.CharArrayBuffer;

/**
 * The status of an HTTP/1 response, and the few headers that the client acts on (RFC 9112). The
 * HTTP library's parser allocates 3 KB for each head, several times the size of a small message.
 */
final class ResponseHead {
  static final Http1Config LIMITS =
      Http1Config.custom().setMaxLineLength(64 * 1024).setMaxHeaderCount(256).build();

  private static final String VERSION = "http/1.";
  private static final int STATUS_DIGITS = 3;
  private static final int LINE_CHARS = 80;

  /**
   * A whole response, whose body is not copied.
   *
   * @param retryAfterSeconds -1 without that header
   * @param ignored the request's fields that the server has ignored; null for none
   * @param rate null without an enforced limit
   */
  record Response(
      int status, byte[] body, int retryAfterSeconds, String ignored, RatePace.Reading rate) {}

  private int status;
  private boolean closes;

  // Each is null without its header.
  private String contentLength;
  private String transferEncoding;
  private String retryAfter;
  private String ignored;
  private String rateLeft;
  private String ratePolicy;

  private boolean isRateEnforced = true;

  /** Reads a head up to its empty line. */
  ResponseHead(SessionInputBuffer buffer, InputStream in) throws IOException {
    var line = new CharArrayBuffer(LINE_CHARS);
    var header = new CharArrayBuffer(LINE_CHARS);
    for (int lines = 0; lines <= LIMITS.getMaxHeaderCount() + 1; lines++) {
      line.clear();
      if (buffer.readLine(line, in) < 0) {
        throw new EOFException("the server closed the connection within the head of a response");
      }
      if (status == 0) {
        takeStatus(line);
        continue;
      }
      // An indented line continues the header before it.
      if (line.isEmpty() || !Character.isWhitespace(line.charAt(0))) {
        takeHeader(header);
        header.clear();
      }
      if (line.isEmpty()) {
        return;
      }
      header.append(line);
    }
    throw new ProtocolException("the response has over " + LIMITS.getMaxHeaderCount() + " headers");
  }

  private void takeStatus(CharArrayBuffer line) throws ProtocolException {
    if (line.isEmpty()) {
      return;
    }
    var rest = line.substringTrimmed(line.indexOf(' ') + 1, line.length());
    int digits = rest.contains(" ") ? rest.indexOf(' ') : rest.length();
    status = digits == STATUS_DIGITS ? (int) number(rest, digits) : -1;
    if (status <= 0 || !startsWith(line, VERSION)) {
      throw new ProtocolException("the response does not begin with an HTTP/1 status line");
    }
    closes = line.charAt(VERSION.length()) == '0';
  }

  private void takeHeader(CharArrayBuffer line) {
    if (isHeader(line, "content-length")) {
      // Several values make no number, which matters only if the body's length depends on them.
      contentLength = contentLength == null ? value(line) : contentLength + ", " + value(line);
    } else if (isHeader(line, "transfer-encoding")) {
      transferEncoding = value(line);
    } else if (isHeader(line, "connection")) {
      closes |= value(line).toLowerCase(Locale.ROOT).contains("close");
    } else if (retryAfter == null && isHeader(line, "retry-after")) {
      retryAfter = value(line);
    } else if (ignored == null && isHeader(line, Warnings.IGNORED_HEADER)) {
      ignored = value(line);
    } else if (rateLeft == null && isHeader(line, "ratelimit")) {
      rateLeft = value(line);
    } else if (ratePolicy == null && isHeader(line, "ratelimit-policy")) {
      ratePolicy = value(line);
    } else if (isHeader(line, "ratelimit-enforced")) {
      // The proxy sends this header only while it does not enforce the limit.
      isRateEnforced = false;
    }
  }

  private static boolean isHeader(CharArrayBuffer line, String lowerCaseName) {
    int colon = lowerCaseName.length();
    return line.length() > colon && line.charAt(colon) == ':' && startsWith(line, lowerCaseName);
  }

  private static boolean startsWith(CharArrayBuffer line, String lowerCase) {
    for (int i = 0; i < lowerCase.length(); i++) {
      if (i == line.length() || Character.toLowerCase(line.charAt(i)) != lowerCase.charAt(i)) {
        return false;
      }
    }
    return true;
  }

  private static String value(CharArrayBuffer line) {
    return line.substringTrimmed(line.indexOf(':') + 1, line.length());
  }

  /** Parses the first characters of a text as a number; -1 if they are not one. */
  private static long number(String text, int length) {
    try {
      return Long.parseLong(text, 0, length, 10);
    } catch (NumberFormatException e) {
      return -1;
    }
  }

  int status() {
    return status;
  }

  /** Whether the server closes the connection after this response. */
  boolean closes() {
    return closes;
  }

  /** The bytes of the body, or a constant of {@link ContentLengthStrategy}. */
  long bodyLength() throws ProtocolException {
    if (status == 204 || status == 304) {
      return 0;
    }
    if (transferEncoding != null) {
      if (!transferEncoding.equalsIgnoreCase("chunked")) {
        throw new ProtocolException("unsupported Transfer-Encoding: " + transferEncoding);
      }
      return ContentLengthStrategy.CHUNKED;
    }
    if (contentLength == null) {
      return ContentLengthStrategy.UNDEFINED;
    }
    long length = number(contentLength, contentLength.length());
    if (length < 0) {
      throw new ProtocolException("invalid Content-Length: " + contentLength);
    }
    return length;
  }

  Response response(byte[] body, long atNanos) {
    // Neither broker nor proxy sends an HTTP date.
    long seconds = retryAfter == null ? -1 : number(retryAfter, retryAfter.length());
    boolean isLimited = rateLeft != null && ratePolicy != null && isRateEnforced;
    var rate = isLimited ? new RatePace.Reading(ratePolicy, rateLeft, atNanos) : null;
    return new Response(status, body, Math.clamp(seconds, -1, Integer.MAX_VALUE), ignored, rate);
  }
}

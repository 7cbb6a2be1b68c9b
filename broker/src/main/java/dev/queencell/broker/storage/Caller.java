package dev.queencell.broker.storage;

import dev.queencell.api.header.InternalHeader;
import java.net.URLDecoder;
import java.nio.charset.StandardCharsets;
import java.util.regex.Pattern;

/**
 * The sender of a request (address, key name and user agent), recorded for display only; no logic
 * depends on it. The strings are truncated to a maximum length, and parsed only when they are
 * shown, so a pop does no parsing.
 *
 * @param origin the address, then a space and the URL-encoded name of an API key or person; or null
 * @param userAgent null for none
 */
public record Caller(String origin, String userAgent) {
  /** The header in which a proxy or a standby sends the origin. */
  public static final String HEADER = InternalHeader.CALLER.field;

  public static final Caller UNKNOWN = new Caller(null, null);

  private static final int ORIGIN_CHARS_MAX = 300;
  private static final int USER_AGENT_CHARS_MAX = 120;
  private static final int TEXT_OVERHEAD_BYTES = 48;
  private static final Pattern UNPRINTABLE = Pattern.compile("[\\p{Cc}\\p{Cs}]");

  /** A request's sender as responses show it; each part is null when it is unknown. */
  public record Shown(String name, String address, String userAgent) {}

  public Caller {
    origin = cut(origin, ORIGIN_CHARS_MAX);
    userAgent = cut(userAgent, USER_AGENT_CHARS_MAX);
  }

  /** An estimate of the heap that the caller takes. */
  public int heapBytes() {
    return heapBytes(origin) + heapBytes(userAgent);
  }

  private static int heapBytes(String text) {
    return text == null ? 0 : TEXT_OVERHEAD_BYTES + text.length();
  }

  public Shown shown() {
    var parts = origin == null ? new String[] {null} : origin.split(" ", 2);
    var name = parts.length > 1 ? decoded(parts[1]) : null;
    return new Shown(printable(name), printable(parts[0]), printable(userAgent));
  }

  private static String decoded(String name) {
    try {
      // Truncation may have split an escape.
      return URLDecoder.decode(name.replaceFirst("%.?$", ""), StandardCharsets.UTF_8);
    } catch (IllegalArgumentException e) {
      return name;
    }
  }

  private static String printable(String text) {
    return text == null ? null : UNPRINTABLE.matcher(text).replaceAll(" ");
  }

  private static String cut(String text, int charsMax) {
    return text == null || text.length() <= charsMax ? text : text.substring(0, charsMax);
  }
}

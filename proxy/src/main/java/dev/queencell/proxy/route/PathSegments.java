package dev.queencell.proxy.route;

import java.nio.ByteBuffer;
import java.nio.charset.CharacterCodingException;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.HexFormat;
import java.util.List;
import java.util.regex.Pattern;

/**
 * Splits a raw request path into decoded segments, and rejects as "odd" every spelling that two
 * parsers could read as different paths: empty segments, a trailing slash, dot segments (also
 * encoded), path parameters, backslashes, control and non-ASCII characters, and broken percent
 * escapes. When percent-encoded, most of these are valid parts of a name; {@link #resplit} shows
 * how another parser might read such a path.
 */
final class PathSegments {
  private static final Pattern SLASHES = Pattern.compile("[/\\\\]");
  private static final Pattern DROPPED = Pattern.compile(";.*|\\p{Cntrl}", Pattern.DOTALL);

  private PathSegments() {}

  /**
   * The decoded segments, split first and decoded then, as the broker does it.
   *
   * @return null for an odd spelling
   */
  static List<String> read(String rawPath) {
    if (rawPath.isEmpty() || rawPath.charAt(0) != '/') {
      return null;
    }
    var segments = new ArrayList<String>(8);
    if (rawPath.length() == 1) {
      return segments;
    }
    int start = 1;
    for (int i = 1; i <= rawPath.length(); i++) {
      if (i == rawPath.length() || rawPath.charAt(i) == '/') {
        var segment = decode(rawPath, start, i);
        if (segment == null || segment.isEmpty() || isDots(segment)) {
          return null;
        }
        segments.add(segment);
        start = i + 1;
      }
    }
    return segments;
  }

  /** Whether a path is that of a route with at most one name, and the name needs no decoding. */
  static boolean fitPlainly(String rawPath, String routePath) {
    int start = routePath.indexOf('{');
    if (start < 0) {
      return rawPath.equals(routePath);
    }
    int tailStart = routePath.indexOf('}') + 1;
    int tailChars = routePath.length() - tailStart;
    int end = rawPath.length() - tailChars;
    boolean fits =
        end > start
            && rawPath.regionMatches(0, routePath, 0, start)
            && rawPath.regionMatches(end, routePath, tailStart, tailChars)
            && rawPath.charAt(start) != '.';
    for (int i = start; fits && i < end; i++) {
      char c = rawPath.charAt(i);
      fits = c != '/' && c != '%' && !isOdd(c);
    }
    return fits;
  }

  private static boolean isOdd(char c) {
    return c <= ' ' || c >= 0x7f || c == '\\' || c == ';';
  }

  /** True when a segment has a character that other parsers may treat as a separator or drop. */
  static boolean areAmbiguous(List<String> segments) {
    // No regular expression: every pop of a queue with an escape in its name comes here.
    for (var segment : segments) {
      for (int i = 0; i < segment.length(); i++) {
        char c = segment.charAt(i);
        if (c < ' ' || c == 0x7f || c == '/' || c == '\\' || c == ';') {
          return true;
        }
      }
    }
    return false;
  }

  /**
   * The same path as a reader would see it that decodes first and splits then, takes a backslash
   * for a slash and several for one, and drops path parameters and control characters.
   *
   * @return null for an odd spelling
   */
  static List<String> resplit(List<String> segments) {
    var split = new ArrayList<String>();
    for (var part : SLASHES.split(String.join("/", segments), -1)) {
      var segment = DROPPED.matcher(part).replaceAll("");
      if (isDots(segment)) {
        return null;
      }
      if (!segment.isEmpty()) {
        split.add(segment);
      }
    }
    return split;
  }

  private static boolean isDots(String segment) {
    return segment.equals(".") || segment.equals("..");
  }

  private static String decode(String path, int start, int end) {
    boolean escaped = false;
    for (int i = start; i < end; i++) {
      char c = path.charAt(i);
      if (c == '%') {
        escaped = true;
      } else if (isOdd(c)) {
        return null;
      }
    }
    var segment = path.substring(start, end);
    return escaped ? unescape(segment) : segment;
  }

  /** Null for a broken escape, for a zero byte, and for bytes that are no UTF-8. */
  private static String unescape(String segment) {
    var bytes = ByteBuffer.allocate(segment.length());
    try {
      for (int i = 0; i < segment.length(); i++) {
        int value = segment.charAt(i);
        if (value == '%') {
          value = HexFormat.fromHexDigits(segment, i + 1, i + 3);
          i += 2;
        }
        bytes.put((byte) value);
      }
      var text = StandardCharsets.UTF_8.newDecoder().decode(bytes.flip()).toString();
      return text.indexOf(0) < 0 ? text : null;
    } catch (CharacterCodingException | IllegalArgumentException | IndexOutOfBoundsException e) {
      return null;
    }
  }
}

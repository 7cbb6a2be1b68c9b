package dev.queencell.http.server;

import java.nio.charset.StandardCharsets;
import java.util.HexFormat;
import java.util.function.BinaryOperator;
import org.eclipse.jetty.http.HttpURI;
import org.eclipse.jetty.server.Request;

/**
 * Normalises the path of a request. Clients write queue and other names into paths in many ways:
 * fully encoded, as browsers do ({@code | ^ [ ] ;} unencoded), or not encoded at all. Here every
 * character that is not allowed in a path is percent-encoded, and so is a slash inside a name,
 * which the service's function {@code names} finds. Each segment of the result stands for one name.
 *
 * <p>The server therefore accepts every path that can be parsed, not only those that Jetty
 * considers safe to map to files; no path here is mapped to a file.
 */
final class RequestPath {
  private static final String PLAIN = "/-._~!$&'()*+,=:@%";
  private static final HexFormat HEX = HexFormat.of().withUpperCase();

  private RequestPath() {}

  /** The request with its path normalised; the same object if nothing changes. */
  static Request plain(Request request, BinaryOperator<String> names) {
    var uri = request.getHttpURI();
    var path = uri.getPath();
    if (path == null || path.isEmpty() || path.charAt(0) != '/') {
      return request;
    }
    var plain = plain(request.getMethod(), path, names);
    return plain.equals(path)
        ? request
        : new Respelled(request, HttpURI.build(uri, plain, null, uri.getQuery()));
  }

  /** Normalises a path whose escapes are valid; returns the same text if nothing changes. */
  static String plain(String method, String path, BinaryOperator<String> names) {
    return names.apply(method, isPlain(path) ? path : encode(path));
  }

  private static boolean isPlain(String path) {
    for (int i = 0; i < path.length(); i++) {
      if (!isPlain(path.charAt(i))) {
        return false;
      }
    }
    return true;
  }

  private static boolean isPlain(char c) {
    return (c >= 'a' && c <= 'z')
        || (c >= 'A' && c <= 'Z')
        || (c >= '0' && c <= '9')
        || PLAIN.indexOf(c) >= 0;
  }

  private static String encode(String path) {
    var plain = new StringBuilder(2 * path.length());
    for (byte b : path.getBytes(StandardCharsets.UTF_8)) {
      if (isPlain((char) b)) {
        plain.append((char) b);
      } else {
        HEX.toHexDigits(plain.append('%'), b);
      }
    }
    return plain.toString();
  }

  private static final class Respelled extends Request.Wrapper {
    private final HttpURI uri;

    Respelled(Request request, HttpURI.Mutable uri) {
      super(request);
      this.uri = uri.asImmutable();
    }

    @Override
    public HttpURI getHttpURI() {
      return uri;
    }
  }
}

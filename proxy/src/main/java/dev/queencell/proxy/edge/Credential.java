package dev.queencell.proxy.edge;

import dev.queencell.http.Headers;
import dev.queencell.http.server.BrowserHeaders;
import dev.queencell.http.server.ConnectionExchange;
import dev.queencell.http.server.SessionCookie;
import dev.queencell.platform.token.Sha256;
import dev.queencell.proxy.route.RouteClassifier;

/**
 * Who a request says that it comes from. Only the hash of a key leaves this class, and the key
 * itself is never printed, and is kept only by the connection that has sent it.
 *
 * @param keyHash of a program's key, as lower-case hex SHA-256; null for none
 * @param session the token of a person's session; null for none
 */
public record Credential(String keyHash, String session) {
  static final Credential NONE = new Credential(null, null);

  private static final String SCHEME = "Bearer ";
  private static final String KEY_PREFIX = "qk_";
  private static final int KEY_CHARS_MAX = 512;
  private static final int SESSION_CHARS_MAX = 4096;

  /** The credential of a request; a key that its connection has sent before is not hashed again. */
  static Credential of(ConnectionExchange http, boolean reads, boolean pops) {
    var authorization = http.header("Authorization");
    if (authorization != null
        && http.remembered() instanceof LastKey last
        && last.isSentAs(authorization)) {
      return last.credential;
    }
    var credential = of(http.headers(), http.path(), reads, pops);
    if (credential.keyHash != null) {
      http.remember(new LastKey(authorization, credential));
    }
    return credential;
  }

  /**
   * Reads the headers: {@code Authorization} first, then the session's cookie. A browser that
   * follows a link to an API path, or that another site's page has send something, sends its cookie
   * without anybody having meant to: it counts as nothing.
   */
  public static Credential of(Headers headers, String path, boolean reads, boolean pops) {
    var value = headers.get("Authorization");
    if (value != null && value.regionMatches(true, 0, SCHEME, 0, SCHEME.length())) {
      var token = value.substring(SCHEME.length()).strip();
      boolean isKey = token.startsWith(KEY_PREFIX) && token.length() <= KEY_CHARS_MAX;
      return isKey ? new Credential(Sha256.hex(token), null) : ofSession(token);
    }
    var browser = new BrowserHeaders(headers::get);
    boolean isMeant =
        browser.isNavigation()
            ? reads && !RouteClassifier.mayBeApi(path)
            : !browser.isForeign(pops);
    return isMeant
        ? SessionCookie.token(headers.all("Cookie")).map(Credential::ofSession).orElse(NONE)
        : NONE;
  }

  private static Credential ofSession(String token) {
    boolean fits = !token.isEmpty() && token.length() <= SESSION_CHARS_MAX;
    return fits && !token.startsWith(KEY_PREFIX) ? new Credential(null, token) : NONE;
  }

  /** What a session is counted under; null without one. */
  String sessionHash() {
    return session == null ? null : Sha256.hex(session);
  }

  @Override
  public String toString() {
    return "Credential";
  }
}

package dev.queencell.proxy.edge;

import dev.queencell.http.Headers;
import dev.queencell.http.server.BrowserHeaders;
import dev.queencell.http.server.ConnectionExchange;
import dev.queencell.http.server.SessionCookie;
import dev.queencell.platform.token.Sha256;
import dev.queencell.proxy.route.RouteClassifier;

/**
 * The credential that a request presents, not yet verified: an API key or a user's session token.
 * Only the hash of a key leaves this class. The key itself is never logged, and only the connection
 * that sent it caches it.
 *
 * @param keyHash the API key's SHA-256 in lower-case hex; null for none
 * @param session the session token; null for none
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
   * Reads the credential from {@code Authorization}, or else from the session cookie. The cookie is
   * ignored when a browser follows a link to an API path or sends a cross-site request, since the
   * user did not intend that call.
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

  /** The key of the session's rate limits; null without a session. */
  String sessionHash() {
    return session == null ? null : Sha256.hex(session);
  }

  @Override
  public String toString() {
    return "Credential";
  }
}

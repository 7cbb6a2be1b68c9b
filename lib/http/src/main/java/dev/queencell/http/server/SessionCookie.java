package dev.queencell.http.server;

import java.util.List;
import java.util.Optional;

/** The two names of the cookie that holds a user's session token. */
public enum SessionCookie {
  /** For browsers over HTTPS, which let no other host and no plain HTTP response set this name. */
  PREFIXED("__Host-queen_session"),

  /** For programs, for plain HTTP, and for a cookie that is shared with a whole domain. */
  PLAIN("queen_session");

  public final String cookieName;

  SessionCookie(String cookieName) {
    this.cookieName = cookieName;
  }

  /**
   * The token in a request's {@code Cookie} headers. The prefixed cookie wins over a plain one,
   * which a sibling host can plant.
   */
  public static Optional<String> token(List<String> cookieHeaders) {
    return PREFIXED.valueIn(cookieHeaders).or(() -> PLAIN.valueIn(cookieHeaders));
  }

  /** The first non-empty value of this cookie in a request's {@code Cookie} headers. */
  public Optional<String> valueIn(List<String> cookieHeaders) {
    for (var pair : String.join(";", cookieHeaders).split(";", -1)) {
      var parts = pair.trim().split("=", 2);
      if (parts.length == 2 && parts[0].equals(cookieName) && !parts[1].isEmpty()) {
        return Optional.of(parts[1]);
      }
    }
    return Optional.empty();
  }
}

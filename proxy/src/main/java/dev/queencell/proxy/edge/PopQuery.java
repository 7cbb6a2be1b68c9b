package dev.queencell.proxy.edge;

import dev.queencell.http.Json;
import java.net.URLDecoder;
import java.nio.charset.StandardCharsets;
import java.util.Locale;

/**
 * What the query of a pop says about waiting. Reads as leniently as any broker might: a request
 * that one would park must not pass for one that it answers at once.
 *
 * @param waits whether the broker may park the pop
 * @param timeoutMs how long for
 */
record PopQuery(boolean waits, long timeoutMs) {
  static final long TIMEOUT_DEFAULT_MS = 30_000;

  static final PopQuery AT_ONCE = new PopQuery(false, 0);

  static PopQuery of(String query) {
    if (query == null || query.isEmpty()) {
      return AT_ONCE;
    }
    boolean waits = false;
    long timeoutMs = -1;
    for (var pair : query.split("&", -1)) {
      int equals = pair.indexOf('=');
      var name = decode(equals < 0 ? pair : pair.substring(0, equals));
      var value = equals < 0 ? "" : decode(pair.substring(equals + 1));
      if (name.equals("wait")) {
        waits |= isTrue(value);
      } else if (name.equals("timeout")) {
        timeoutMs = Math.max(timeoutMs, number(value));
      }
    }
    if (!waits) {
      return AT_ONCE;
    }
    return new PopQuery(true, timeoutMs < 0 ? TIMEOUT_DEFAULT_MS : timeoutMs);
  }

  /** A fetch says the same in its body. */
  static PopQuery ofFetch(byte[] body) {
    var fetch = Json.readObjectOrEmpty(body);
    long waitMs = fetch.path("minBytes").asLong(1) == 0 ? 0 : fetch.path("maxWaitMs").asLong(0);
    return waitMs > 0 ? new PopQuery(true, Math.min(waitMs, TIMEOUT_DEFAULT_MS)) : AT_ONCE;
  }

  /** How long one that waits may do so. */
  long timeoutMs(EdgePolicy policy) {
    return Math.min(timeoutMs, policy.longPollMaxMs());
  }

  /** The same request with another timeout. */
  static String withTimeout(String pathAndQuery, long timeoutMs) {
    int mark = pathAndQuery.indexOf('?');
    var path = mark < 0 ? pathAndQuery : pathAndQuery.substring(0, mark);
    var query = new StringBuilder("?");
    if (mark >= 0) {
      for (var pair : pathAndQuery.substring(mark + 1).split("&", -1)) {
        int equals = pair.indexOf('=');
        if (!decode(equals < 0 ? pair : pair.substring(0, equals)).equals("timeout")) {
          query.append(pair).append('&');
        }
      }
    }
    return path + query.append("timeout=").append(timeoutMs);
  }

  private static boolean isTrue(String value) {
    return switch (value.strip().toLowerCase(Locale.ROOT)) {
      case "true", "1", "yes", "on" -> true;
      default -> false;
    };
  }

  private static long number(String value) {
    try {
      return Long.parseLong(value.strip());
    } catch (NumberFormatException e) {
      return -1;
    }
  }

  private static String decode(String text) {
    if (text.indexOf('%') < 0 && text.indexOf('+') < 0) {
      return text;
    }
    try {
      return URLDecoder.decode(text, StandardCharsets.UTF_8);
    } catch (IllegalArgumentException e) {
      return text;
    }
  }
}

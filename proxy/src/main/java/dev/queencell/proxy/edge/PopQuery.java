package dev.queencell.proxy.edge;

import dev.queencell.api.json.Members;
import dev.queencell.api.route.PopBatch;
import dev.queencell.platform.Numbers;
import java.net.URLDecoder;
import java.nio.charset.StandardCharsets;
import java.util.Locale;
import java.util.Set;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/**
 * The long-poll parameters of a pop or a fetch, and helpers that read and rewrite a pop's query
 * string. Parsing is as lenient as any broker's, so that a request that a broker would hold open is
 * never mistaken for one that returns at once.
 *
 * @param waits whether the pop is a long poll
 * @param timeoutMs how long the broker may hold it
 */
public record PopQuery(boolean waits, long timeoutMs) {
  static final long TIMEOUT_DEFAULT_MS = 30_000;

  static final PopQuery AT_ONCE = new PopQuery(false, 0);

  private static final Set<String> TRUE = Set.of("true", "1", "yes", "on");

  // The broker's default and bound.
  private static final long AUTOPILOT_BATCH_DEFAULT = 100;
  private static final long BATCH_MAX = 10_000;

  static PopQuery of(String query) {
    if (!isSet(query, "wait")) {
      return AT_ONCE;
    }
    long timeoutMs = -1;
    for (int at = find(query, "timeout", 0); at >= 0; at = find(query, "timeout", end(query, at))) {
      timeoutMs =
          Numbers.parse(value(query, at).strip(), timeoutMs, Long.MAX_VALUE).orElse(timeoutMs);
    }
    return new PopQuery(true, timeoutMs < 0 ? TIMEOUT_DEFAULT_MS : timeoutMs);
  }

  /** Reads the timeout of a fetch from its body. */
  static PopQuery ofFetch(byte[] body) {
    var fetch = Members.of(body, "minBytes", "maxWaitMs");
    var minBytes = fetch.number("minBytes");
    var maxWaitMs = fetch.number("maxWaitMs");
    boolean waits = maxWaitMs != null && (minBytes == null || minBytes.signum() != 0);
    long waitMs = waits ? (long) maxWaitMs.doubleValue() : 0;
    return waitMs > 0 ? new PopQuery(true, Math.min(waitMs, TIMEOUT_DEFAULT_MS)) : AT_ONCE;
  }

  /** The timeout of a long poll, capped by the operator's maximum. */
  public long timeoutMs(EdgePolicy policy) {
    return Math.min(timeoutMs, policy.longPollMaxMs());
  }

  /** Whether a pop with this query acknowledges its messages itself; null is no query. */
  static boolean autoAcks(String query) {
    return isSet(query, "autoAck");
  }

  /** Whether a query has a parameter; null is no query. */
  static boolean has(String query, String parameter) {
    return find(query, parameter, 0) >= 0;
  }

  /** The same query with another timeout. */
  static String withTimeout(String query, long timeoutMs) {
    return with(query, "timeout", Long.toString(timeoutMs));
  }

  /** The most messages that a pop with this query may get; null is no query. */
  static long batch(String query, boolean isEphemeral) {
    long requested = 0;
    for (int at = find(query, "batch", 0); at >= 0; at = find(query, "batch", end(query, at))) {
      var value = value(query, at);
      if (!value.isEmpty()) {
        requested = Math.max(requested, Numbers.parse(value.strip(), 1, Long.MAX_VALUE).orElse(1));
      }
    }
    if (requested > 0 || isEphemeral) {
      return Math.clamp(requested, 1, BATCH_MAX);
    }
    return isSet(query, "autopilot")
        ? AUTOPILOT_BATCH_DEFAULT
        : PopBatch.byDefault(flag -> isSet(query, flag));
  }

  /** The same query with another batch. */
  static String withBatch(String query, long batch) {
    return with(query, "batch", Long.toString(batch));
  }

  /** The same query of a pop or a fetch, for a response at once. */
  static String withoutWait(String query) {
    return with(query, "wait", "false");
  }

  private static String with(String query, String parameter, String value) {
    var others =
        Stream.ofNullable(query)
            .flatMap(pairs -> Stream.of(pairs.split("&", -1)))
            .filter(pair -> !has(pair, parameter));
    return Stream.concat(others, Stream.of(parameter + "=" + value))
        .collect(Collectors.joining("&"));
  }

  /**
   * The index at which the parameter's name next ends, searching from an index; -1 for none. Copies
   * nothing.
   */
  private static int find(String query, String parameter, int from) {
    for (int start = from; query != null && start < query.length(); start = end(query, start) + 1) {
      int nameEnd = query.indexOf('=', start, end(query, start));
      nameEnd = nameEnd < 0 ? end(query, start) : nameEnd;
      boolean isNamed =
          query.indexOf('%', start, nameEnd) < 0
              ? nameEnd - start == parameter.length() && query.startsWith(parameter, start)
              : decode(query.substring(start, nameEnd)).equals(parameter);
      if (isNamed) {
        return nameEnd;
      }
    }
    return -1;
  }

  /** The end of the name-value pair that contains an index. */
  private static int end(String query, int at) {
    int end = query.indexOf('&', at);
    return end < 0 ? query.length() : end;
  }

  private static String value(String query, int nameEnd) {
    int end = end(query, nameEnd);
    return decode(query.substring(Math.min(nameEnd + 1, end), end));
  }

  private static boolean isSet(String query, String parameter) {
    for (int at = find(query, parameter, 0); at >= 0; at = find(query, parameter, end(query, at))) {
      if (TRUE.contains(value(query, at).strip().toLowerCase(Locale.ROOT))) {
        return true;
      }
    }
    return false;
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

package dev.queencell.proxy.edge;

import dev.queencell.api.json.Members;
import dev.queencell.platform.Numbers;
import java.net.URLDecoder;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.Set;
import java.util.stream.Collectors;
import java.util.stream.Stream;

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

  private static final Set<String> TRUE = Set.of("true", "1", "yes", "on");

  // The broker's defaults and bound.
  private static final long BATCH_DEFAULT = 200;
  private static final long AUTOPILOT_BATCH_DEFAULT = 100;
  private static final long BATCH_MAX = 10_000;

  static PopQuery of(String query) {
    if (!isSet(query, "wait")) {
      return AT_ONCE;
    }
    long timeoutMs = -1;
    for (var value : values(query, "timeout")) {
      timeoutMs = Numbers.parse(value.strip(), timeoutMs, Long.MAX_VALUE).orElse(timeoutMs);
    }
    return new PopQuery(true, timeoutMs < 0 ? TIMEOUT_DEFAULT_MS : timeoutMs);
  }

  /** Reads the wait of a fetch, which stands in its body. */
  static PopQuery ofFetch(byte[] body) {
    var fetch = Members.of(body, "minBytes", "maxWaitMs");
    var minBytes = fetch.number("minBytes");
    var maxWaitMs = fetch.number("maxWaitMs");
    boolean waits = maxWaitMs != null && (minBytes == null || minBytes.signum() != 0);
    long waitMs = waits ? (long) maxWaitMs.doubleValue() : 0;
    return waitMs > 0 ? new PopQuery(true, Math.min(waitMs, TIMEOUT_DEFAULT_MS)) : AT_ONCE;
  }

  /** The timeout of a long poll, capped by the operator's maximum. */
  long timeoutMs(EdgePolicy policy) {
    return Math.min(timeoutMs, policy.longPollMaxMs());
  }

  /** Whether a pop with this query acknowledges its messages itself; null is no query. */
  static boolean autoAcks(String query) {
    return isSet(query, "autoAck");
  }

  /** Whether a query has a parameter; null is no query. */
  static boolean has(String query, String parameter) {
    return !values(query, parameter).isEmpty();
  }

  /** The same query with another timeout. */
  static String withTimeout(String query, long timeoutMs) {
    return with(query, "timeout", timeoutMs);
  }

  /** The most messages that a pop with this query may get; null is no query. */
  static long batch(String query, boolean isEphemeral) {
    long requested = 0;
    for (var value : values(query, "batch")) {
      if (!value.isEmpty()) {
        requested = Math.max(requested, Numbers.parse(value.strip(), 1, Long.MAX_VALUE).orElse(1));
      }
    }
    if (requested > 0 || isEphemeral) {
      return Math.clamp(requested, 1, BATCH_MAX);
    }
    return isSet(query, "autopilot") ? AUTOPILOT_BATCH_DEFAULT : BATCH_DEFAULT;
  }

  /** The same query with another batch. */
  static String withBatch(String query, long batch) {
    return query == null ? "batch=" + batch : with(query, "batch", batch);
  }

  private static String with(String query, String parameter, long value) {
    var others = Stream.of(query.split("&", -1)).filter(pair -> !name(pair).equals(parameter));
    return Stream.concat(others, Stream.of(parameter + "=" + value))
        .collect(Collectors.joining("&"));
  }

  private static String name(String pair) {
    int equals = pair.indexOf('=');
    return decode(equals < 0 ? pair : pair.substring(0, equals));
  }

  /** The decoded values of a parameter. Pairs that can't have its name are not copied. */
  private static List<String> values(String query, String parameter) {
    var values = new ArrayList<String>(1);
    boolean hasEscapes = query != null && query.indexOf('%') >= 0;
    for (int from = 0, to; query != null && from < query.length(); from = to + 1) {
      to = query.indexOf('&', from);
      to = to < 0 ? query.length() : to;
      var pair = hasEscapes || query.startsWith(parameter, from) ? query.substring(from, to) : "";
      if (name(pair).equals(parameter)) {
        values.add(pair.indexOf('=') < 0 ? "" : decode(pair.substring(pair.indexOf('=') + 1)));
      }
    }
    return values;
  }

  private static boolean isSet(String query, String parameter) {
    for (var value : values(query, parameter)) {
      if (TRUE.contains(value.strip().toLowerCase(Locale.ROOT))) {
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

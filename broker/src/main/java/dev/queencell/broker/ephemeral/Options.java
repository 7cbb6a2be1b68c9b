package dev.queencell.broker.ephemeral;

import dev.queencell.broker.engine.Limits;
import dev.queencell.http.HttpProblem;
import dev.queencell.http.Json;
import java.util.List;
import tools.jackson.databind.JsonNode;

/**
 * The options of an ephemeral queue as they are in force. The components are named as on the wire.
 */
record Options(
    long maxBytes,
    long maxLength,
    String policy,
    long ttlSeconds,
    long leaseSeconds,
    long retryLimit,
    WindowBuffer windowBuffer) {
  static final long BYTES_MAX = 256L * 1024 * 1024;
  static final int WAIT_MS_MAX = 300_000;

  private static final long BYTES_DEFAULT = 16L * 1024 * 1024;
  private static final int COUNT_MAX = 1_000_000;
  private static final String REJECT = "reject";
  private static final String DROP_OLDEST = "dropOldest";

  static final Options DEFAULTS = read(Json.object());

  /** A waiting pop that finds fewer than {@code count} messages waits up to {@code ms} for more. */
  record WindowBuffer(long ms, long count) {}

  /**
   * Reads options and clamps them. An option that is left out has its default.
   *
   * @throws HttpProblem 400 for an unknown name or a wrong value
   */
  static Options read(JsonNode sent) {
    only(
        sent,
        "options",
        List.of(
            "maxBytes",
            "maxLength",
            "policy",
            "ttlSeconds",
            "leaseSeconds",
            "retryLimit",
            "windowBuffer"));
    var window = sent.path("windowBuffer");
    only(window, "windowBuffer", List.of("ms", "count"));
    var policy = sent.hasNonNull("policy") ? sent.get("policy").stringValue("") : REJECT;
    if (!policy.equals(REJECT) && !policy.equals(DROP_OLDEST)) {
      throw HttpProblem.badRequest("policy must be reject or dropOldest");
    }
    return new Options(
        number(sent, "maxBytes", BYTES_DEFAULT, 1, BYTES_MAX),
        number(sent, "maxLength", 10_000, 1, COUNT_MAX),
        policy,
        number(sent, "ttlSeconds", 0, 0, Limits.DELAY_SECONDS_MAX),
        number(sent, "leaseSeconds", 30, 1, Limits.LEASE_SECONDS_MAX),
        number(sent, "retryLimit", 5, 0, COUNT_MAX),
        new WindowBuffer(
            number(window, "ms", 0, 0, WAIT_MS_MAX),
            number(window, "count", 0, 0, Limits.BATCH_MAX)));
  }

  boolean dropsOldest() {
    return policy.equals(DROP_OLDEST);
  }

  private static void only(JsonNode sent, String where, List<String> names) {
    if (!sent.isObject() && !sent.isNull() && !sent.isMissingNode()) {
      throw HttpProblem.badRequest(where + " must be an object");
    }
    for (var name : sent.propertyNames()) {
      if (!names.contains(name)) {
        throw HttpProblem.badRequest(
            "%s has '%s'; it takes %s".formatted(where, name, String.join(", ", names)));
      }
    }
  }

  private static long number(JsonNode sent, String name, long fallback, long min, long max) {
    if (!sent.hasNonNull(name)) {
      return fallback;
    }
    var value = sent.get(name);
    if (!value.isIntegralNumber() || !value.canConvertToLong() || value.longValue() < 0) {
      throw HttpProblem.badRequest(name + " must be a whole number from 0");
    }
    return Math.clamp(value.longValue(), min, max);
  }
}

package dev.queencell.broker.features.ephemeral;

import dev.queencell.broker.api.http.Fields;
import dev.queencell.broker.api.json.Utf8;
import dev.queencell.broker.engine.Limits;
import dev.queencell.platform.HttpProblem;
import java.util.List;
import java.util.Objects;

/**
 * The effective options of an ephemeral (in-memory) queue. The components are named as in the API.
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

  private static final Fields NONE = Fields.of(new byte[0]);

  static final Options DEFAULTS = read(NONE);

  /**
   * The batching window of an ephemeral queue: a waiting pop that finds fewer than {@code count}
   * messages waits up to {@code ms} for more.
   */
  record WindowBuffer(long ms, long count) {}

  /**
   * Reads options and clamps them. An option that is left out has its default.
   *
   * @throws HttpProblem 400 for an unknown name or a wrong value
   */
  static Options read(Fields sent) {
    only(
        sent,
        List.of(
            "maxBytes",
            "maxLength",
            "policy",
            "ttlSeconds",
            "leaseSeconds",
            "retryLimit",
            "windowBuffer"));
    var window = Objects.requireNonNullElse(sent.object("windowBuffer"), NONE);
    only(window, List.of("ms", "count"));
    var policy = sent.textOr(REJECT, "policy", Limits.NAME_BYTES_MAX);
    if (!policy.equals(REJECT) && !policy.equals(DROP_OLDEST)) {
      throw HttpProblem.badRequest("policy must be reject or dropOldest");
    }
    return new Options(
        sent.countOr(BYTES_DEFAULT, "maxBytes", 1, BYTES_MAX),
        sent.countOr(10_000, "maxLength", 1, COUNT_MAX),
        policy,
        sent.countOr(0, "ttlSeconds", 0, Limits.DELAY_SECONDS_MAX),
        sent.countOr(30, "leaseSeconds", 1, Limits.LEASE_SECONDS_MAX),
        sent.countOr(5, "retryLimit", 0, COUNT_MAX),
        new WindowBuffer(
            window.countOr(0, "ms", 0, WAIT_MS_MAX),
            window.countOr(0, "count", 0, Limits.BATCH_MAX)));
  }

  boolean dropsOldest() {
    return policy.equals(DROP_OLDEST);
  }

  private static void only(Fields sent, List<String> names) {
    for (var name : sent.names()) {
      if (!names.contains(name)) {
        throw sent.wrong(
            Utf8.storable(name, Limits.NAME_BYTES_MAX),
            "is not an option; the options are " + String.join(", ", names));
      }
    }
  }
}

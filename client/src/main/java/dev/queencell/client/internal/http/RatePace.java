package dev.queencell.client.internal.http;

import java.util.concurrent.TimeUnit;
import java.util.regex.Pattern;

/**
 * Computes from one caller's latest {@code RateLimit} response headers how long to delay and batch
 * the next request. Producers and consumers in all processes then keep a reserve in their shared
 * token bucket, instead of competing for its last token. Thread-safe.
 */
public final class RatePace {
  private static final double RESERVE_OF_BURST = 0.4;
  private static final long VALID_NANOS = TimeUnit.SECONDS.toNanos(10);
  private static final Pattern POLICY = Pattern.compile("\"requests\";q=(\\d{1,9});w=(\\d{1,9})");
  private static final Pattern LEFT = Pattern.compile("\"requests\";r=(\\d{1,9});t=(\\d{1,9})");

  /** The rate-limit headers of one response, which are parsed only when needed. */
  record Reading(String policy, String left, long atNanos) {}

  private final Warnings warnings;
  private volatile Reading latest;

  RatePace(Warnings warnings) {
    this.warnings = warnings;
  }

  /** Takes null for a response without an enforced limit. */
  void note(Reading reading) {
    latest = reading;
  }

  /** The time in which the bucket refills to its reserve; 0 above the reserve. */
  public long shortfallMs() {
    var reading = latest;
    if (reading == null || System.nanoTime() - reading.atNanos > VALID_NANOS) {
      return 0;
    }
    var policy = POLICY.matcher(reading.policy);
    var left = LEFT.matcher(reading.left);
    if (!policy.find() || !left.find()) {
      return 0;
    }
    double burst = Math.max(1, Long.parseLong(policy.group(1)));
    double missing = RESERVE_OF_BURST - Long.parseLong(left.group(1)) / burst;
    if (missing <= 0) {
      return 0;
    }
    warnings.rateLimited();
    long overdraftSeconds = Math.max(0, Long.parseLong(left.group(2)) - 1);
    return Math.round(1000 * (missing * Long.parseLong(policy.group(2)) + overdraftSeconds));
  }
}

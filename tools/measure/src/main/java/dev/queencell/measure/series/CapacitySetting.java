package dev.queencell.measure.series;

import java.util.StringJoiner;
import tools.jackson.databind.JsonNode;

/**
 * The rates and limits that a capacity test (how many tenants fit in a queue installation) reads
 * from the installation before its first run. A bound that does not exist or is not known is null.
 *
 * @param activePerSec messages that an active tenant sends
 * @param limitPerSec messages that a tenant at its plan's limit sends
 * @param retentionSeconds how long a new queue of the tenants' plan keeps completed messages
 * @param retainedBytesMax how much the plan lets one tenant store
 * @param reservedDiskBytes the free disk space that is reserved for WAL, and to stay above the
 *     level at which the broker starts to reject new data
 * @param connectionsMax how many connections the proxy accepts
 * @param deadlineEpochSeconds when the script interrupts the test
 */
record CapacitySetting(
    double activePerSec,
    double limitPerSec,
    Long retentionSeconds,
    Long retainedBytesMax,
    Long freeDiskBytes,
    Long reservedDiskBytes,
    Long connectionsMax,
    Long deadlineEpochSeconds) {
  /** A single message takes a push, a pop and an acknowledgement. */
  private static final double REQUESTS_PER_MESSAGE = 3;

  /**
   * A message takes a token of the message rate when it is pushed, and one when it is delivered.
   */
  private static final double TOKENS_PER_MESSAGE = 2;

  /** The part of its plan's rate that an active tenant uses: one message a second on free. */
  private static final double ACTIVE_SHARE = 0.6;

  /**
   * Derives the loads from the tenants' plan.
   *
   * @param plans the control plane's list of plans
   * @throws IllegalArgumentException when the plan is not there, or gives no rate
   */
  static CapacitySetting of(
      CapacityPlan plan,
      JsonNode plans,
      Long freeDiskBytes,
      long reservedDiskBytes,
      Long connectionsMax,
      Long deadlineEpochSeconds) {
    var limits = find(plan.tenantPlan(), plans);
    double carried =
        Math.min(
            limits.path("max_req_per_sec").doubleValue(Double.POSITIVE_INFINITY)
                / REQUESTS_PER_MESSAGE,
            limits.path("max_msgs_per_sec").doubleValue(Double.POSITIVE_INFINITY)
                / TOKENS_PER_MESSAGE);
    if (Double.isInfinite(carried) && plan.tenantRate() == null) {
      throw new IllegalArgumentException(
          "the plan %s has no rate limit; give --tenant-rate".formatted(plan.tenantPlan()));
    }
    double active =
        plan.tenantRate() == null
            ? Math.round(carried * ACTIVE_SHARE * 1000) / 1000.0
            : plan.tenantRate();
    return new CapacitySetting(
        active,
        Double.isInfinite(carried) ? active : Math.floor(carried * 100) / 100,
        retentionSeconds(limits),
        bound(limits.path("max_retained_bytes")),
        freeDiskBytes,
        reservedDiskBytes,
        connectionsMax,
        deadlineEpochSeconds);
  }

  /** Messages a second of all tenants of a point. */
  double offeredPerSec(Mix.Counts counts) {
    return counts.active() * activePerSec + counts.limit() * limitPerSec;
  }

  private static JsonNode find(String code, JsonNode plans) {
    var codes = new StringJoiner(", ");
    for (var plan : plans.path("plans")) {
      if (plan.path("code").asString("").equals(code)) {
        return plan;
      }
      codes.add(plan.path("code").asString(""));
    }
    throw new IllegalArgumentException("--plan is '%s'; the cell has %s".formatted(code, codes));
  }

  /** Without a default, queues keep their messages for ever, whatever the longest retention is. */
  private static Long retentionSeconds(JsonNode limits) {
    long seconds = limits.path("default_retention_seconds").asLong(0);
    var longest = bound(limits.path("max_retention_seconds"));
    return seconds == 0
        ? null
        : Long.valueOf(longest == null ? seconds : Math.min(seconds, longest));
  }

  private static Long bound(JsonNode limit) {
    return limit.isNumber() ? Long.valueOf(limit.asLong()) : null;
  }
}

package dev.queencell.state.policy;

import dev.queencell.api.plan.PlanLimit;
import java.util.EnumMap;
import java.util.Map;
import tools.jackson.databind.JsonNode;
import tools.jackson.databind.node.ObjectNode;

/**
 * Merges a plan's limits with a cluster's overrides, limit by limit. A cluster is a tenant's set of
 * queues. Without an override the plan's value applies, JSON null removes it, and a whole number
 * from {@link PlanLimit#min()} replaces it. Anything else is ignored, so that a mistake never locks
 * a tenant out.
 */
public final class EffectiveLimits {

  private EffectiveLimits() {}

  /**
   * Merges; in the result a missing key means unlimited.
   *
   * @param plan the plan's limits, without the unlimited ones
   * @param overrides an object of overrides, or null
   */
  public static Map<PlanLimit, Long> of(Map<PlanLimit, Long> plan, JsonNode overrides) {
    var merged = new EnumMap<PlanLimit, Long>(PlanLimit.class);
    for (var limit : PlanLimit.values()) {
      var value = one(limit, plan.get(limit), overrides);
      if (value != null) {
        merged.put(limit, value);
      }
    }
    for (var burst : PlanLimit.values()) {
      burst
          .rate()
          .map(merged::get)
          .ifPresent(rate -> merged.putIfAbsent(burst, PlanLimit.defaultBurst(rate)));
    }
    return merged;
  }

  /**
   * Merges the limits in a row that has the plan's row as {@code plan}, and the cluster's {@code
   * overrides}. The default retention is at most the longest one that a queue may be given.
   */
  public static Map<PlanLimit, Long> of(ObjectNode row) {
    var plan = new EnumMap<PlanLimit, Long>(PlanLimit.class);
    for (var limit : PlanLimit.values()) {
      var value = row.path("plan").path(limit.column());
      if (value.isNumber()) {
        plan.put(limit, value.longValue());
      }
    }
    var merged = of(plan, row.get("overrides"));
    long ceiling = merged.getOrDefault(PlanLimit.MAX_RETENTION_SECONDS, Long.MAX_VALUE);
    merged.computeIfPresent(
        PlanLimit.DEFAULT_RETENTION_SECONDS,
        (_, seconds) -> ceiling == 0 ? null : Math.min(seconds, ceiling));
    return merged;
  }

  /**
   * Merges one limit, without the default of a burst.
   *
   * @param plan the plan's value, or null for unlimited
   */
  public static Long one(PlanLimit limit, Long plan, JsonNode overrides) {
    var override = overrides == null ? null : overrides.get(limit.column());
    if (override == null) {
      return plan;
    }
    if (override.isNull()) {
      return null;
    }
    boolean usable =
        override.isNumber()
            && override.canConvertToExactIntegral()
            && override.canConvertToLong()
            && override.longValue() >= limit.min();
    return usable ? Long.valueOf(override.longValue()) : plan;
  }
}

package dev.queencell.state.policy;

import dev.queencell.api.plan.PlanLimit;
import dev.queencell.platform.Json;
import java.util.EnumMap;
import java.util.Map;
import tools.jackson.databind.JsonNode;
import tools.jackson.databind.node.ObjectNode;

/**
 * Merges a plan's limits with a cluster's overrides, limit by limit. A cluster is a tenant's set of
 * queues. Without an override the plan's value applies, JSON null removes it, and a whole number
 * from {@link PlanLimit#min()} replaces it. Anything else is ignored, so that a mistake never locks
 * a tenant out.
 *
 * <p>A rate needs a burst, since an endless one would lift the rate too. A burst without a value is
 * therefore its rate's default, or the plan's burst if that is greater.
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
          .map(rate -> Math.max(PlanLimit.defaultBurst(rate), plan.getOrDefault(burst, 0L)))
          .ifPresent(capacity -> merged.putIfAbsent(burst, capacity));
    }
    return merged;
  }

  /**
   * Merges a plan's row with overrides, or with null. The default retention is at most the longest
   * one that a queue may be given.
   */
  public static Map<PlanLimit, Long> ofRow(JsonNode planRow, JsonNode overrides) {
    var plan = new EnumMap<PlanLimit, Long>(PlanLimit.class);
    for (var limit : PlanLimit.values()) {
      var value = planRow.path(limit.column());
      if (value.isNumber()) {
        plan.put(limit, value.longValue());
      }
    }
    var merged = of(plan, overrides);
    long ceiling = merged.getOrDefault(PlanLimit.MAX_RETENTION_SECONDS, Long.MAX_VALUE);
    merged.computeIfPresent(
        PlanLimit.DEFAULT_RETENTION_SECONDS,
        (_, seconds) -> ceiling == 0 ? null : Math.min(seconds, ceiling));
    return merged;
  }

  /**
   * Puts a burst's former number back into a plan or overrides, where null would lower the limit.
   *
   * @param inForce the limits that {@code wanted} would give
   */
  public static void keepBursts(JsonNode former, ObjectNode wanted, Map<PlanLimit, Long> inForce) {
    inForce.forEach((limit, value) -> {
      var number = former.path(limit.column());
      if (wanted.path(limit.column()).isNull() && number.asLong(0) > value) {
        wanted.set(limit.column(), number);
      }
    });
  }

  /** Every limit under its name; null for an unlimited one. */
  public static ObjectNode toJson(Map<PlanLimit, Long> limits) {
    var json = Json.object();
    for (var limit : PlanLimit.values()) {
      json.put(limit.column(), limits.get(limit));
    }
    return json;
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

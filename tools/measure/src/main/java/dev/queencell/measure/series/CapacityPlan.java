package dev.queencell.measure.series;

import java.util.List;

/**
 * The options of a capacity test, which measures rising numbers of tenants. A test is resumed only
 * with the same options.
 *
 * @param tenantPlan the code of the plan that the tenants are on
 * @param targets {@code proxy}, {@code broker} or both; the first one gives the main result
 * @param tenantCounts the steps, ascending
 * @param tenantRate messages a second of an active tenant; null to derive it from the tenants' plan
 * @param price the installation's price for a month; null when none was given
 * @param quick whether the steps share one warm broker, whose stored data then tells no costs
 */
record CapacityPlan(
    String tenantPlan,
    List<String> targets,
    Mix mix,
    List<Integer> tenantCounts,
    int refine,
    double p99LimitMs,
    Double tenantRate,
    Double price,
    List<String> loaderOptions,
    int seconds,
    int drainSeconds,
    int warmupSeconds,
    boolean quick) {}

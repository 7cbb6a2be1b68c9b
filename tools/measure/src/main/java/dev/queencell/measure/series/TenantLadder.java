package dev.queencell.measure.series;

import dev.queencell.measure.file.Numbers;
import dev.queencell.measure.point.Point;
import java.util.Comparator;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.stream.IntStream;

/**
 * Searches for the highest number of tenants that a queue installation sustains, through the proxy
 * or at the broker, by raising the number until a benchmark run fails. A few steps between the
 * highest passing and the next one then narrow the gap. If the first step fails, the number is
 * halved until one passes, but not below 10. The next step follows from the plan and the measured
 * steps alone, so an interrupted search resumes where it ended.
 *
 * <p>A quick search accepts a wider gap, and then repeats the step that limits it, since one stall
 * or a busy compiler fails a short step. If the repeat passes, the search continues above it.
 *
 * @param steps ascending by their tenants
 * @param repeated the numbers of tenants that were measured more than once; the last run counts
 */
record TenantLadder(CapacityPlan plan, String target, List<Step> steps, Set<Integer> repeated) {
  static final String CPU_CAP = "the CPU cap";

  private static final int TENANTS_MIN = 10;
  private static final double NARROW_ENOUGH = 1.04;
  private static final double NARROW_ENOUGH_QUICK = 1.12;
  private static final double MUCH_THROTTLED = 0.2;
  private static final double CAP_USED = 0.9;

  /**
   * One benchmark run of a capacity test, with its number of tenants.
   *
   * @param failure why the step does not pass; empty when it does
   */
  record Step(int tenants, Point point, String failure) {
    static Step of(int tenants, Point point, CapacityPlan plan) {
      return new Step(tenants, point, judge(point, plan.p99LimitMs()));
    }

    boolean passes() {
      return failure.isEmpty();
    }

    /** The p99 that all but the worst hundredth of the tenants stay within. */
    double worstTenantsP99Ms() {
      return worstTenantsP99Ms(point);
    }

    private static double worstTenantsP99Ms(Point point) {
      double ofTenants = point.number("tenantP99Ms.p99");
      return Double.isNaN(ofTenants) ? Metric.P99.of(point) : ofTenants;
    }

    private static String judge(Point point, double p99LimitMs) {
      if (!point.isVerified()) {
        return "verdict " + (point.text("verdict").isEmpty() ? "missing" : point.text("verdict"));
      }
      for (var count :
          List.of(
              List.of("refusedRequests", "requests refused"),
              List.of("failedRequests", "requests failed"),
              List.of("shed", "messages shed"),
              List.of("backlog", "messages not delivered"))) {
        if (point.number(count.getFirst()) > 0) {
          return Numbers.rounded(point.number(count.getFirst()), 0) + " " + count.getLast();
        }
      }
      if (!(Metric.P99.of(point) <= p99LimitMs)) {
        return "p99 %s ms".formatted(Numbers.rounded(Metric.P99.of(point), 0));
      }
      double worstMs = worstTenantsP99Ms(point);
      return worstMs <= p99LimitMs
          ? ""
          : "the worst tenants' p99 %s ms".formatted(Numbers.rounded(worstMs, 0));
    }

    /** What a step that failed ran into. */
    String cause() {
      // Under a load that breaks nothing, a process ends only for lack of memory.
      if (point.value("restarts").valueStream().anyMatch(count -> count.asInt(0) > 0)) {
        return "the memory";
      }
      if (!point.isVerified()) {
        return "the verdict";
      }
      if (point.number("refusedRequests") > 0) {
        return "refusals";
      }
      if (Metric.THROTTLED.of(point) >= MUCH_THROTTLED
          || Metric.CELL_CORES.of(point) >= CAP_USED * point.number("capCpus")) {
        return CPU_CAP;
      }
      if (point.number("failedRequests") > 0) {
        return "failed requests";
      }
      return switch (point.text("limitedBy")) {
        case "memory" -> "the memory";
        case "cpu-wait" -> "the machine's CPUs";
        default -> point.flag("loaderSaturated") ? "the loader" : "latency";
      };
    }
  }

  TenantLadder {
    steps = steps.stream().sorted(Comparator.comparingInt(Step::tenants)).toList();
  }

  /** The number of tenants to be measured next; nothing when the ladder is done. */
  Optional<Integer> next() {
    return untried()
        .or(() ->
            limit().map(Step::tenants).filter(count -> plan.quick() && !repeated.contains(count)));
  }

  private Optional<Integer> untried() {
    if (limit().isEmpty()) {
      int reached = fit().map(Step::tenants).orElse(0);
      return plan.tenantCounts().stream().filter(count -> count > reached).findFirst();
    }
    int high = limit().get().tenants();
    if (fit().isEmpty()) {
      return Optional.of(high / 2).filter(count -> count >= TENANTS_MIN);
    }
    int low = fit().get().tenants();
    int between = (int) Math.round(Rates.between(low, high));
    double enough = plan.quick() ? NARROW_ENOUGH_QUICK : NARROW_ENOUGH;
    boolean narrow = high < low * enough || between == low || between == high;
    return narrow || refinements() >= plan.refine() ? Optional.empty() : Optional.of(between);
  }

  /** The highest step that passed. */
  Optional<Step> fit() {
    return steps.stream().filter(Step::passes).reduce((lower, higher) -> higher);
  }

  /** The lowest step above {@link #fit}. */
  Optional<Step> limit() {
    int fit = fit().map(Step::tenants).orElse(0);
    return steps.stream().filter(step -> step.tenants() > fit).findFirst();
  }

  private long refinements() {
    var halved =
        IntStream.iterate(plan.tenantCounts().getFirst(), count -> count > 0, count -> count / 2)
            .boxed()
            .toList();
    return steps.stream()
        .map(Step::tenants)
        .filter(count -> !plan.tenantCounts().contains(count) && !halved.contains(count))
        .count();
  }
}

package dev.queencell.loader.neighbours;

import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.stream.Collectors;
import org.HdrHistogram.Histogram;

/**
 * The latencies and errors of the quiet tenants during one noisy-neighbour scenario: a row of the
 * printed table and of the result file.
 *
 * @param p50Ms over the messages of all quiet tenants; null when none was delivered
 * @param worstP99Ms the highest p99 that a single quiet tenant had
 * @param worstNewConnectionMs the slowest push of a quiet tenant on a new connection; null without
 *     any
 * @param errors the quiet tenants' errors by call and status, and what the scenario's own check
 *     found
 * @param neighbourAnswers how often the heavy tenant got each status
 * @param problem why the scenario could not be run; null when it ran
 */
record Outcome(
    String name,
    String does,
    boolean passes,
    Double p50Ms,
    Double worstP99Ms,
    Double worstNewConnectionMs,
    Map<String, Integer> errors,
    Map<String, Integer> neighbourAnswers,
    String problem) {
  private static final String ROW = "%-16s %8s %13s  %-7s %17s  %s";
  static final String HEADING =
      ROW.formatted(
          "neighbour",
          "p50 ms",
          "worst p99 ms",
          "result",
          "new connection ms",
          "responses to the neighbour");

  static Outcome of(Kind kind, List<QuietRun.Result> quiet, Trial trial, double p99LimitMs) {
    var all = new Histogram(3);
    var newConnections = new Histogram(3);
    var errors = new TreeMap<String, Integer>();
    trial.failures().forEach(harm -> errors.merge(harm, 1, Integer::sum));
    double worstMs = 0;
    for (var tenant : quiet) {
      all.add(tenant.latencies());
      newConnections.add(tenant.newConnections());
      tenant.errors().forEach((error, count) -> errors.merge(error, count, Integer::sum));
      worstMs = Math.max(worstMs, tenant.latencies().getValueAtPercentile(99) / 1000.0);
    }
    boolean delivered = all.getTotalCount() > 0;
    return new Outcome(
        kind.name(),
        kind.does(),
        delivered && errors.isEmpty() && worstMs <= p99LimitMs,
        delivered ? Double.valueOf(all.getValueAtPercentile(50) / 1000.0) : null,
        delivered ? Double.valueOf(worstMs) : null,
        newConnections.getTotalCount() > 0
            ? Double.valueOf(newConnections.getMaxValue() / 1000.0)
            : null,
        errors,
        new TreeMap<>(trial.statuses()),
        null);
  }

  static Outcome notTried(Kind kind, String problem) {
    return new Outcome(
        kind.name(), kind.does(), false, null, null, null, Map.of(), Map.of(), problem);
  }

  String row() {
    if (problem != null) {
      return "%-16s not tried: %s".formatted(name, problem);
    }
    var row =
        ROW.formatted(
            name,
            ms(p50Ms),
            ms(worstP99Ms),
            passes ? "ok" : "HURT",
            ms(worstNewConnectionMs),
            listed(neighbourAnswers));
    return errors.isEmpty() ? row.strip() : row + "; errors: " + listed(errors);
  }

  /** The last line: whether every kind passed, and the worst quiet tenant's p99. */
  static String verdict(List<Outcome> outcomes, double p99LimitMs) {
    var failed = outcomes.stream().filter(one -> !one.passes).map(Outcome::name).toList();
    var worst =
        outcomes.stream()
            .filter(one -> one.worstP99Ms != null)
            .max(Comparator.comparing(Outcome::worstP99Ms))
            .map(one ->
                "; the worst quiet tenant's p99 was %s ms, beside %s"
                    .formatted(ms(one.worstP99Ms), one.name))
            .orElse("");
    var bound = "no error and a p99 within %s ms".formatted(ms(p99LimitMs));
    return failed.isEmpty()
        ? "PASS: %s beside all %d kinds%s".formatted(bound, outcomes.size(), worst)
        : "FAIL: %s beside %d of %d kinds, but not beside %s%s"
            .formatted(
                bound,
                outcomes.size() - failed.size(),
                outcomes.size(),
                String.join(", ", failed),
                worst);
  }

  private static String ms(Double value) {
    return value == null ? "?" : Long.toString(Math.round(value));
  }

  private static String listed(Map<String, Integer> counts) {
    return counts.entrySet().stream()
        .map(count -> count.getValue() + " × " + count.getKey())
        .collect(Collectors.joining(", "));
  }
}

package dev.queencell.measure.soak;

import com.fasterxml.jackson.annotation.JsonUnwrapped;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.stream.IntStream;

/**
 * A watched column with its rule. The shares leave room for what a healthy cell does within hours;
 * the smallest changes keep small numbers from being large shares.
 */
record Watched(String column, Trend.Rule rule) {
  private static final double MIB = 1024.0 * 1024;

  /** Checks that are looked at beside all of them, so that a late beginning is seen as well. */
  static final int LATEST_CHECKS = 48;

  /** A process that came up again at this many different checks will do so again. */
  private static final int RESTARTING_CHECKS = 2;

  /** One column that moves for good, as the document has it. Restarts have no trend. */
  record Finding(String series, String text, @JsonUnwrapped Trend trend) {}

  private static List<Watched> all() {
    var all = new ArrayList<Watched>();
    all.add(new Watched(Check.DELIVERED_PER_SEC, new Trend.Rule(false, 0.1, 1)));
    all.add(new Watched(Check.P99_MS, new Trend.Rule(true, 0.5, 20)));
    all.add(new Watched(Check.DATABASE_BYTES, new Trend.Rule(true, 0.1, 64 * MIB)));
    all.add(new Watched(Check.DEAD_TUPLES, new Trend.Rule(true, 0.25, 50_000)));
    for (var process : Check.PROCESSES) {
      all.add(new Watched(process + Check.RESIDENT_BYTES, new Trend.Rule(true, 0.1, 24 * MIB)));
    }
    return all;
  }

  /**
   * The columns that move for good.
   *
   * @param checks all of them, in order
   * @param warmUp how many of the first ones count for nothing
   */
  static List<Finding> findings(List<Check> checks, int warmUp) {
    var findings = new ArrayList<Finding>();
    var judged = checks.subList(Math.min(warmUp, checks.size()), checks.size());
    var latest = judged.subList(Math.max(0, judged.size() - LATEST_CHECKS), judged.size());
    for (var watched : all()) {
      watched.in(judged).or(() -> watched.in(latest)).ifPresent(findings::add);
    }
    for (var process : Check.PROCESSES) {
      long times = risen(checks, process + Check.RESTARTS);
      if (times >= RESTARTING_CHECKS) {
        var text =
            "%s was restarted before %d of %d checks".formatted(process, times, checks.size());
        findings.add(new Finding(process + Check.RESTARTS, text, null));
      }
    }
    return findings;
  }

  private Optional<Finding> in(List<Check> checks) {
    var series =
        checks.stream()
            .map(check -> new Trend.At(check.get(Check.SECONDS), check.get(column)))
            .filter(at -> !Double.isNaN(at.value()) && !Double.isNaN(at.seconds()))
            .toList();
    return Trend.of(series, rule).map(trend -> new Finding(column, text(series, trend), trend));
  }

  private String text(List<Trend.At> series, Trend trend) {
    double hours = (series.getLast().seconds() - series.getFirst().seconds()) / 3600;
    return "%s moved by %+.0f in %.1f h, %+.0f an hour (z %.1f)"
        .formatted(column, trend.change(), hours, trend.perHour(), trend.z());
  }

  private static long risen(List<Check> checks, String column) {
    var counts = checks.stream().map(check -> check.get(column)).filter(Double::isFinite).toList();
    // The first count is the baseline: restarts before the run are none of its business.
    return IntStream.range(1, counts.size()).filter(i -> counts.get(i) > counts.get(i - 1)).count();
  }
}

package dev.queencell.measure.soak;

import com.fasterxml.jackson.annotation.JsonUnwrapped;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.stream.IntStream;

/**
 * A metric that a soak test watches, with the rule for what counts as a trend in it. The relative
 * thresholds allow for a healthy cell's variation within hours; the absolute ones keep small values
 * from counting as large relative changes.
 */
record Watched(String column, Trend.Rule rule) {
  private static final double MIB = 1024.0 * 1024;

  /**
   * This many latest checks are also tested on their own, so that a trend that begins late is seen.
   */
  static final int LATEST_CHECKS = 48;

  /** A process that restarted at this many different checks will do so again. */
  private static final int RESTARTING_CHECKS = 2;

  /**
   * A metric that rises or falls steadily, as the soak test's JSON document reports it. A finding
   * about restarts has no trend.
   */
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
   * The columns with a sustained trend.
   *
   * @param checks all of them, in order
   * @param warmUp how many of the first ones are ignored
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
    // The first count is the baseline, so restarts before the run do not count.
    return IntStream.range(1, counts.size()).filter(i -> counts.get(i) > counts.get(i - 1)).count();
  }
}

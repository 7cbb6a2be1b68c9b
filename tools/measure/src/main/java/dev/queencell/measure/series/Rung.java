package dev.queencell.measure.series;

import dev.queencell.measure.file.Numbers;
import dev.queencell.measure.point.Point;
import java.util.Comparator;
import tools.jackson.databind.JsonNode;

/**
 * One measured step in a series of benchmark runs at rising rates.
 *
 * @param ratePerSec the configured rate
 * @param failure why the step does not pass; empty when it does
 */
public record Rung(double ratePerSec, Point point, String failure) {
  static final Comparator<Rung> BY_RATE = Comparator.comparingDouble(Rung::ratePerSec);

  /** Whether a benchmark run at one rate passes, or why it fails, worst first. */
  enum Outcome {
    /** Messages are not accounted for. */
    VERDICT,
    /** Less was pushed or delivered than was offered. */
    ACHIEVED,
    /** All arrived, but late. */
    P99,
    PASSED
  }

  /** A step as the plan judges it. */
  static Rung of(double ratePerSec, Point point, LadderPlan plan) {
    var rung = new Rung(ratePerSec, point, "");
    var verdict = point.text("verdict");
    var p99 = Numbers.rounded(Metric.P99.of(point), 0);
    var failure =
        switch (rung.outcome(plan)) {
          case VERDICT -> "verdict " + (verdict.isEmpty() ? "missing" : verdict);
          case ACHIEVED -> "achieved " + Numbers.percent(rung.achievedShare()) + " of offered";
          case P99 -> "p99 %s ms over %s ms".formatted(p99, Rates.plain(plan.p99LimitMs()));
          case PASSED -> "";
        };
    return new Rung(ratePerSec, point, failure);
  }

  /** A step as a ladder's document has it. */
  static Rung of(JsonNode row) {
    return new Rung(
        row.path("ratePerSec").asDouble(Double.NaN),
        Point.of(row.path("runId").asString(""), row),
        row.path("failure").asString(""));
  }

  /**
   * The smaller of what was accepted and what was delivered, divided by what was offered; 0 to
   * about 1. A step of a document has it there.
   */
  public double achievedShare() {
    double written = point.number("achievedShare");
    double reached = Math.min(Metric.PUSHED.of(point), Metric.DELIVERED.of(point));
    return Double.isNaN(written) ? reached / Metric.OFFERED.of(point) : written;
  }

  /** An unknown number fails its check. */
  Outcome outcome(LadderPlan plan) {
    if (!point.isVerified()) {
      return Outcome.VERDICT;
    }
    if (!(achievedShare() >= plan.achievedShareMin())) {
      return Outcome.ACHIEVED;
    }
    return Metric.P99.of(point) <= plan.p99LimitMs() ? Outcome.PASSED : Outcome.P99;
  }

  public boolean passes() {
    return failure.isEmpty();
  }
}

package dev.queencell.measure.page;

import dev.queencell.measure.figure.ComparisonFigure;
import dev.queencell.measure.figure.ComparisonFigure.Measure;
import dev.queencell.measure.figure.Unit;
import dev.queencell.measure.point.Doubt;
import dev.queencell.measure.series.Comparison;
import dev.queencell.measure.series.Metric;
import dev.queencell.measure.series.PairedEstimate;
import dev.queencell.measure.series.Spread;
import java.util.StringJoiner;

/**
 * The title, text and table that present an A/B comparison of two set-ups in the HTML and Markdown
 * benchmark reports.
 */
record Compared(Comparison sides) {
  String title() {
    var rate = Unit.PER_SECOND.text(sides.ratePerSec());
    return "%s and %s at %s".formatted(sides.nameA(), sides.nameB(), rate);
  }

  /** The result in words. */
  String text() {
    var text = new StringJoiner(" ");
    var doubts = Doubt.warning("", sides.points());
    if (!doubts.isEmpty()) {
      text.add(doubts + ".");
    }
    if (sides.isOfProxy()) {
      var own = spread(Unit.MICROS, sides.a(Metric.PROXY_REQUEST_CPU));
      var ofCell = spread(Unit.MICROS, sides.cellCpuPerProxyRequest());
      text.add(
          "The proxy costs %s of its own CPU per request and %s of the whole cell’s."
              .formatted(own, ofCell));
    }
    var p99 = sides.difference(Metric.P99);
    if (p99.min() < 0 && p99.max() > 0) {
      text.add("The rounds don’t agree on which side has the higher p99.");
    }
    if (sides.unverified() > 0) {
      text.add(
          "Rounds that don’t count, since a verdict is not PASS: %d."
              .formatted(sides.unverified()));
    }
    if (sides.overQuota() > 0) {
      text.add(
          "Rounds that don’t count, since a quota refused requests at the proxy: %d."
              .formatted(sides.overQuota()));
    }
    return text.toString();
  }

  /** Both sides and their difference, all averaged over the same rounds. */
  Table<Measure> table() {
    int rounds = sides.rounds().size();
    var mean = sides.estimate(Metric.CELL_CPU).isTrimmed() ? "trimmed mean" : "mean";
    var first = rounds == 1 ? "of one round" : "%s of %d rounds".formatted(mean, rounds);
    var less = "%s − %s".formatted(sides.nameA(), sides.nameB());
    var table =
        Table.of(ComparisonFigure.MEASURES)
            .text(first, Measure::name)
            .number(sides.nameA(), one -> estimate(one).text(estimate(one).a(), suffix(one)))
            .number(sides.nameB(), one -> estimate(one).text(estimate(one).b(), suffix(one)))
            .number(less, one -> estimate(one).differenceText(suffix(one)))
            .text("± is 95% confidence", one -> estimate(one).remark());
    return sides.isPaired()
        ? table
        : table
            .number("least", one -> one.unit().signed(sides.difference(one.metric()).min()))
            .number("largest", one -> one.unit().signed(sides.difference(one.metric()).max()));
  }

  private PairedEstimate estimate(Measure measure) {
    return sides.estimate(measure.metric());
  }

  private static String suffix(Measure measure) {
    return switch (measure.unit()) {
      case MICROS -> " µs";
      case MS -> " ms";
      default -> "";
    };
  }

  /** {@code 150 µs (130 µs to 900 µs)}; a single round has no spread. */
  private static String spread(Unit unit, Spread spread) {
    var median = unit.text(spread.median());
    return spread.min() < spread.max()
        ? "%s (%s to %s)".formatted(median, unit.text(spread.min()), unit.text(spread.max()))
        : median;
  }
}

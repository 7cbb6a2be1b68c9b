package dev.queencell.measure.page;

import dev.queencell.measure.figure.ComparisonFigure;
import dev.queencell.measure.figure.ComparisonFigure.Measure;
import dev.queencell.measure.figure.Unit;
import dev.queencell.measure.point.Doubt;
import dev.queencell.measure.series.Comparison;
import dev.queencell.measure.series.Metric;
import dev.queencell.measure.series.Spread;
import java.util.StringJoiner;

/** A comparison as both pages show it. */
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

  /** Medians over the rounds, with the least and the largest where there are several. */
  Table<Measure> table() {
    int rounds = sides.rounds().size();
    var less = "%s − %s".formatted(sides.nameA(), sides.nameB());
    return Table.of(ComparisonFigure.MEASURES)
        .text(rounds == 1 ? "of one round" : "median of %d rounds".formatted(rounds), Measure::name)
        .number(sides.nameB(), one -> spread(one.unit(), sides.b(one.metric())))
        .number(sides.nameA(), one -> spread(one.unit(), sides.a(one.metric())))
        .number(less, one -> one.unit().signed(sides.difference(one.metric()).median()))
        .number("least", one -> one.unit().signed(sides.difference(one.metric()).min()))
        .number("largest", one -> one.unit().signed(sides.difference(one.metric()).max()));
  }

  /** {@code 150 µs (130 µs to 900 µs)}; a single round has no spread. */
  private static String spread(Unit unit, Spread spread) {
    var median = unit.text(spread.median());
    return spread.min() < spread.max()
        ? "%s (%s to %s)".formatted(median, unit.text(spread.min()), unit.text(spread.max()))
        : median;
  }
}

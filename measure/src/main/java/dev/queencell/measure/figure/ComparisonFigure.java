package dev.queencell.measure.figure;

import dev.queencell.measure.series.Comparison;
import dev.queencell.measure.series.Metric;
import java.util.ArrayList;
import java.util.List;

/** A comparison by round: a pane for each number that is compared. */
public final class ComparisonFigure {
  /** What a page compares, in its words. */
  public static final List<Measure> MEASURES =
      List.of(
          new Measure("CPU of the cell per message", Unit.MICROS, Metric.CELL_CPU),
          new Measure("CPU of the broker per message", Unit.MICROS, Metric.BROKER_CPU),
          new Measure("CPU of PostgreSQL per message", Unit.MICROS, Metric.PG_CPU),
          new Measure("latency p50", Unit.MS, Metric.P50),
          new Measure("latency p90", Unit.MS, Metric.P90),
          new Measure("latency p99", Unit.MS, Metric.P99),
          new Measure("latency p99.9", Unit.MS, Metric.P999),
          new Measure("commits per message", Unit.RATIO, Metric.COMMITS));

  private ComparisonFigure() {}

  /** A number as a page names it. */
  public record Measure(String name, Unit unit, Metric metric) {}

  static Figure of(Comparison comparison, int number) {
    var rounds = comparison.rounds();
    var sides = "%s − %s".formatted(comparison.nameA(), comparison.nameB());
    var panes = new ArrayList<Figure.Pane>();
    for (var measure : MEASURES) {
      var differences = new ArrayList<Series.Dot>();
      for (int i = 0; i < rounds.size(); i++) {
        differences.add(new Series.Dot(i + 1.0, rounds.get(i).difference(measure.metric())));
      }
      var pane = new Figure.Pane(measure.name(), measure.unit(), 1);
      pane.add(Series.Mark.BAR, sides, "proxy", differences);
      pane.limit("median", comparison.difference(measure.metric()).median());
      panes.add(pane);
    }
    var title = "%s minus %s, by round".formatted(comparison.nameA(), comparison.nameB());
    var subject = "%,.0f messages/s".formatted(comparison.ratePerSec());
    return Figure.of("compare-" + number, title, subject, Figure.Axis.ROUND, panes);
  }
}

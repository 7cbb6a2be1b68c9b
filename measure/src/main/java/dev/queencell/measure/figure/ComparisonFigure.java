package dev.queencell.measure.figure;

import dev.queencell.measure.point.Point;
import dev.queencell.measure.series.Comparison;
import dev.queencell.measure.series.Metric;
import java.util.ArrayList;
import java.util.List;
import java.util.function.Function;
import java.util.stream.IntStream;

/**
 * The charts of an A/B benchmark comparison by round (one run of each set-up), with a plot for each
 * metric.
 */
public final class ComparisonFigure {
  /** The metrics that a report compares, with their display names. */
  public static final List<Measure> MEASURES =
      List.of(
          new Measure("CPU of the cell per message", Unit.MICROS, Metric.CELL_CPU),
          new Measure("CPU of the proxy per message", Unit.MICROS, Metric.PROXY_CPU),
          new Measure("CPU of the broker per message", Unit.MICROS, Metric.BROKER_CPU),
          new Measure("CPU of PostgreSQL per message", Unit.MICROS, Metric.PG_CPU),
          new Measure("latency p50", Unit.MS, Metric.P50),
          new Measure("latency p90", Unit.MS, Metric.P90),
          new Measure("latency p99", Unit.MS, Metric.P99),
          new Measure("latency p99.9", Unit.MS, Metric.P999),
          new Measure("commits per message", Unit.RATIO, Metric.COMMITS));

  private ComparisonFigure() {}

  /** A compared metric, with its display name and unit in the report. */
  public record Measure(String name, Unit unit, Metric metric) {}

  /** Both sides' CPU and latency by round; a side has the same colour in every pane. */
  public static Figure ofSides(Comparison sides, int number) {
    var cpu = new Figure.Pane("CPU of the cell per message", Unit.MICROS, 2);
    var median = new Figure.Pane("median latency", Unit.MS, 2);
    var p99 = Figure.Pane.ofLatency("p99 latency", 2);
    addSides(cpu, sides, Metric.CELL_CPU);
    addSides(median, sides, Metric.P50);
    addSides(p99, sides, Metric.P99);
    var title = "%s and %s, by round".formatted(sides.nameA(), sides.nameB());
    var subject = "%,.0f messages/s".formatted(sides.ratePerSec());
    return Figure.of(
        "paired-" + number, title, subject, Figure.Axis.ROUND, List.of(cpu, median, p99));
  }

  private static void addSides(Figure.Pane pane, Comparison sides, Metric metric) {
    pane.add(Series.Mark.DOTS, sides.nameA(), "proxy", dots(sides, Comparison.Round::a, metric));
    pane.add(Series.Mark.DOTS, sides.nameB(), "broker", dots(sides, Comparison.Round::b, metric));
  }

  private static List<Series.Dot> dots(
      Comparison sides, Function<Comparison.Round, Point> side, Metric metric) {
    return IntStream.range(0, sides.rounds().size())
        .mapToObj(i -> new Series.Dot(i + 1.0, metric.of(side.apply(sides.rounds().get(i)))))
        .toList();
  }

  /** The difference between the sides in each round, as bars. */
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

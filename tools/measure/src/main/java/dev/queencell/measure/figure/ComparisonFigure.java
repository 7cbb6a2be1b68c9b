package dev.queencell.measure.figure;

import dev.queencell.measure.point.Point;
import dev.queencell.measure.series.Comparison;
import dev.queencell.measure.series.Metric;
import java.util.List;
import java.util.function.Function;
import java.util.stream.IntStream;

/** The chart of an A/B comparison, over the rounds that count. */
public final class ComparisonFigure {
  private ComparisonFigure() {}

  /** Both sides' CPU and latency by round; a side has the same colour in every pane. */
  public static Figure of(Comparison sides, int number) {
    var cpu = new Figure.Pane("CPU of the cell per message", Unit.MICROS, 2);
    var median = new Figure.Pane("median latency", Unit.MS, 2);
    var p99 = Figure.Pane.ofLatency("p99 latency", 2);
    addSides(cpu, sides, Metric.CELL_CPU);
    addSides(median, sides, Metric.P50);
    addSides(p99, sides, Metric.P99);
    var title = sides.title() + ", by round";
    var subject = "%,.0f messages/s".formatted(sides.ratePerSec());
    return Figure.of(
        "compare-" + number, title, subject, Figure.Axis.ROUND, List.of(cpu, median, p99));
  }

  private static void addSides(Figure.Pane pane, Comparison sides, Metric metric) {
    pane.add(Series.Mark.DOTS, sides.nameA(), "proxy", dots(sides, Comparison.Round::a, metric));
    pane.add(Series.Mark.DOTS, sides.nameB(), "broker", dots(sides, Comparison.Round::b, metric));
  }

  private static List<Series.Dot> dots(
      Comparison sides, Function<Comparison.Round, Point> side, Metric metric) {
    var rounds = sides.rounds();
    return IntStream.range(0, rounds.size())
        .mapToObj(i -> new Series.Dot(i + 1.0, metric.of(side.apply(rounds.get(i)))))
        .toList();
  }
}

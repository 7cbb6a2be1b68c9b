package dev.queencell.measure.figure;

import dev.queencell.measure.figure.Series.Dot;
import dev.queencell.measure.figure.Series.Mark;
import dev.queencell.measure.point.Latencies;
import dev.queencell.measure.point.Point;
import dev.queencell.measure.series.Comparison;
import java.util.ArrayList;
import java.util.List;
import org.HdrHistogram.Histogram;

/**
 * The chart of latency by percentile, over a run's measured window. The axis counts nines: 1 is
 * 90%, 2 is 99%, 3 is 99.9%; a curve ends at 5, or where less than one message would be left above
 * it.
 */
final class Percentiles {
  private static final double STEP_NINES = 0.05;
  private static final double NINES_MAX = 5;
  private static final double MICROS_PER_MS = 1000;

  private Percentiles() {}

  /**
   * Draws each point from end to end, a paired one with a curve for each side. A single point that
   * is not paired also gets its pushes and acknowledgements.
   */
  static Figure of(List<Point> points, List<Comparison> comparisons) {
    var pane = Figure.Pane.ofLatency("latency", 1);
    boolean isSingle = points.size() == 1;
    for (var point : points) {
      var steady = point.latencies().steady();
      var sides = comparisons.stream().filter(one -> one.alternatesIn(point)).findFirst();
      int run = pane.series().size();
      if (sides.isPresent() && steady.containsKey(Latencies.END_TO_END_A)) {
        var of = isSingle ? "" : point.label() + ": ";
        var a = curve(steady.get(Latencies.END_TO_END_A));
        var b = curve(steady.get(Latencies.END_TO_END_B));
        pane.add(Mark.LINE, of + sides.get().nameA(), isSingle ? "proxy" : "run" + run, a);
        pane.add(Mark.LINE, of + sides.get().nameB(), isSingle ? "broker" : "run" + (run + 1), b);
      } else if (isSingle) {
        pane.add(Mark.LINE, "end to end", "delivered", curve(steady.get(Latencies.END_TO_END)));
        pane.add(Mark.LINE, "push", "pushed", curve(steady.get(Latencies.PUSH)));
        pane.add(Mark.LINE, "acknowledge", "state", curve(steady.get(Latencies.ACK)));
      } else {
        pane.add(Mark.LINE, point.label(), "run" + run, curve(steady.get(Latencies.END_TO_END)));
      }
    }
    var subject = isSingle ? points.getFirst().label() : "";
    return Figure.of(
        "percentiles", "Latency by percentile", subject, Figure.Axis.PERCENTILE, List.of(pane));
  }

  /** The points of a curve; none for a histogram that is missing or holds nothing. */
  static List<Dot> curve(Histogram histogram) {
    var points = new ArrayList<Dot>();
    if (histogram != null && histogram.getTotalCount() > 0) {
      double end = Math.min(NINES_MAX, Math.log10((double) histogram.getTotalCount()));
      for (int i = 0; i * STEP_NINES <= end; i++) {
        double nines = i * STEP_NINES;
        double percentile = 100 * (1 - Math.pow(10, -nines));
        double ms = histogram.getValueAtPercentile(percentile) / MICROS_PER_MS;
        points.add(new Dot(nines, ms > 0 ? ms : Double.NaN));
      }
    }
    return points;
  }
}

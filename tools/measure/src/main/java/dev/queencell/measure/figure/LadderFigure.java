package dev.queencell.measure.figure;

import dev.queencell.measure.figure.Series.Dot;
import dev.queencell.measure.figure.Series.Mark;
import dev.queencell.measure.series.Climb;
import dev.queencell.measure.series.Metric;
import dev.queencell.measure.series.Rung;
import java.util.List;

/**
 * The chart of benchmark runs at rising rates (ladders): delivered throughput, latency and cost by
 * offered rate.
 */
final class LadderFigure {
  private LadderFigure() {}

  static Figure of(List<Climb> climbs) {
    var delivered = new Figure.Pane("delivered", Unit.PER_SECOND, 3);
    var latency = Figure.Pane.ofLatency("latency p99", 2);
    var cost = new Figure.Pane("CPU of the cell per message", Unit.MICROS, 2);
    for (var climb : climbs) {
      boolean alone =
          climbs.stream().filter(other -> other.target().equals(climb.target())).count() == 1;
      var own = climb.target().isEmpty() ? "delivered" : climb.target();
      // Ladders of one target are told apart by their folders.
      var name = alone ? own : own + " " + climb.folderName();
      var known = climb.target().equals("broker") ? "broker" : "proxy";
      var colour = alone ? known : "run" + climbs.indexOf(climb);
      delivered.add(Mark.DOTS, name, colour, dots(climb.rungs(), Metric.ARRIVED));
      latency.add(Mark.DOTS, name, colour, dots(climb.rungs(), Metric.P99));
      cost.add(Mark.DOTS, name, colour, dots(climb.rungs(), Metric.CELL_CPU));
    }
    var rungs = climbs.stream().flatMap(climb -> climb.rungs().stream()).toList();
    // A ring around each step that does not count.
    var failed = rungs.stream().filter(rung -> !rung.passes()).toList();
    delivered.add(Mark.SCATTER, "did not pass", "failed", dots(failed, Metric.ARRIVED));
    latency.add(Mark.SCATTER, "did not pass", "failed", dots(failed, Metric.P99));
    climbs.stream().map(Climb::p99LimitMs).distinct().forEach(ms -> latency.limit("limit", ms));
    var rates = rungs.stream().map(Rung::ratePerSec).sorted();
    var offered = rates.map(rate -> new Dot(rate, rate)).toList();
    delivered.add(Mark.LINE, "offered", "offered", offered);
    return Figure.of(
        "ladder", "By rate", "", Figure.Axis.OFFERED, List.of(delivered, latency, cost));
  }

  private static List<Dot> dots(List<Rung> rungs, Metric metric) {
    return rungs.stream().map(rung -> new Dot(rung.ratePerSec(), metric.of(rung.point()))).toList();
  }
}

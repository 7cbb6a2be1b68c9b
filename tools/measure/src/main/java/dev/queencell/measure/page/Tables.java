package dev.queencell.measure.page;

import dev.queencell.measure.figure.Unit;
import dev.queencell.measure.point.Point;
import dev.queencell.measure.series.Climb;
import dev.queencell.measure.series.Metric;
import dev.queencell.measure.series.Rung;
import java.util.ArrayList;
import java.util.List;
import tools.jackson.databind.JsonNode;

/** Builds the report's tables of measurements. */
final class Tables {
  static final List<String> UNITS = List.of("broker", "proxy", "state", "pg", "statepg");

  private Tables() {}

  static Table<Point> points(List<Point> points) {
    return Table.of(points)
        .text("point", Point::label)
        .text("verdict", Findings::verdict)
        .text("target", point -> known(point.text("target")))
        .number("offered", Unit.PER_SECOND, Metric.OFFERED::of)
        .number("pushed", Unit.PER_SECOND, Metric.PUSHED::of)
        .number("delivered", Unit.PER_SECOND, Metric.ARRIVED::of)
        .number("p50", Unit.MS, Metric.P50::of)
        .number("p99", Unit.MS, Metric.P99::of)
        .number("max", Unit.MS, point -> point.number("latencyMs.max"))
        .number("ramp max", Unit.MS, point -> point.number("rampMaxLatencyMs"))
        .number("cell CPUs", Tables::ofCap)
        .number("throttled", Unit.SHARE, Metric.THROTTLED::of)
        .number("CPU/msg", Unit.MICROS, Metric.CELL_CPU::of)
        .number("commits/msg", Unit.RATIO, Metric.COMMITS::of)
        .text("limited by", Findings::limit);
  }

  private static String ofCap(Point point) {
    double cap = point.number("capCpus");
    var used = Unit.CPUS.text(point.number("cellCores"));
    var capUnit = cap == Math.rint(cap) ? Unit.COUNT : Unit.CPUS;
    return Double.isFinite(cap) ? used + " of " + capUnit.text(cap) : used;
  }

  /** What each process spent on a message. */
  static Table<Point> costs(List<Point> points) {
    var table = Table.of(points).text("CPU per delivered message", Point::label);
    for (var unit : UNITS) {
      table.number(unit, Unit.MICROS, point -> point.number("cpuMicrosPerMessage." + unit));
    }
    return table
        .number("cell", Unit.MICROS, Metric.CELL_CPU::of)
        .number("WAL/msg", Unit.BYTES, Metric.WAL_BYTES::of)
        .number("mean sync", Unit.MS, point -> Metric.FSYNC.of(point) / 1000)
        .number("waited for a CPU", Unit.SHARE, point -> point.number("cpuPressureShare"))
        .number("loader CPUs", Unit.CPUS, Metric.LOADER_CORES::of);
  }

  /** The steps of a ladder, each with the reason why it failed. */
  static Table<Rung> ladder(Climb ladder) {
    return Table.of(ladder.rungs())
        .text("step", rung -> Unit.PER_SECOND.text(rung.ratePerSec()))
        .text("result", rung -> rung.passes() ? "✓ passed" : "✗ " + rung.failure())
        .number("pushed", Unit.PER_SECOND, rung -> Metric.PUSHED.of(rung.point()))
        .number("delivered", Unit.PER_SECOND, rung -> Metric.ARRIVED.of(rung.point()))
        .number("achieved", Unit.SHARE, Rung::achievedShare)
        .number("p50", Unit.MS, rung -> Metric.P50.of(rung.point()))
        .number("p99", Unit.MS, rung -> Metric.P99.of(rung.point()))
        .number("cell CPUs", Unit.CPUS, rung -> Metric.CELL_CORES.of(rung.point()))
        .number("throttled", Unit.SHARE, rung -> Metric.THROTTLED.of(rung.point()))
        .number("CPU/msg", Unit.MICROS, rung -> Metric.CELL_CPU.of(rung.point()))
        .text("limited by", rung -> Findings.limit(rung.point()));
  }

  static Table<?> waits(List<Point> points) {
    record Wait(String point, JsonNode event) {}
    var waits = new ArrayList<Wait>();
    for (var point : points) {
      point.summary().path("topWaitEvents").forEach(one -> waits.add(new Wait(point.label(), one)));
    }
    return Table.of(waits)
        .text("point", Wait::point)
        .text(
            "wait event, in the steady window",
            one -> one.event.path("event").asString(Unit.UNKNOWN))
        .number("backends seen", Unit.COUNT, one -> one.event.path("backends").asDouble(Double.NaN))
        .number("share", Unit.SHARE, one -> one.event.path("share").asDouble(Double.NaN));
  }

  static String known(String text) {
    return text.isEmpty() ? Unit.UNKNOWN : text;
  }
}

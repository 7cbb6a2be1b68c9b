package dev.queencell.measure.page;

import dev.queencell.cell.plan.PlanCommand;
import dev.queencell.measure.figure.Unit;
import dev.queencell.measure.point.Point;
import dev.queencell.measure.sample.Sample;
import dev.queencell.platform.Json;
import java.io.PrintWriter;
import java.io.StringWriter;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.function.ToDoubleFunction;
import java.util.stream.DoubleStream;
import java.util.stream.Stream;
import picocli.CommandLine;
import tools.jackson.databind.JsonNode;

/**
 * The report's tables that compare the planned and the measured use of a queue installation's CPU
 * and memory limits (its cap), with one set of tables for each cap that runs were measured under.
 * The plan is recomputed from the cap, as {@code vm-cell.sh up} does it.
 */
record BudgetTables(Cap cap, List<Point> points) {
  private static final double GIB = 1L << 30;
  private static final Peak NO_PEAK = new Peak(Double.NaN, Unit.UNKNOWN);
  private static final Comparator<Peak> BY_USE = Comparator.comparingDouble(Peak::used);

  /** A cell's CPU and memory limits; NaN means unlimited. */
  record Cap(double cpus, double memoryBytes) {
    boolean isWhole() {
      return Double.isFinite(cpus) && Double.isFinite(memoryBytes);
    }
  }

  /** The peak use of a resource, and the label of the benchmark run that reached it. */
  private record Peak(double used, String point) {}

  /**
   * A PostgreSQL resource limit, with the setting that the cell's sizing plan chose for it, if any,
   * and its measured peak use.
   */
  private record Bound(String name, String setting, Unit unit, Peak peak) {}

  static List<BudgetTables> of(List<Point> points) {
    var byCap = new LinkedHashMap<Cap, BudgetTables>();
    for (var point : points) {
      if (!point.summary().isEmpty()) {
        var cap = new Cap(point.number("capCpus"), point.number("capMemoryBytes"));
        byCap.computeIfAbsent(cap, _ -> new BudgetTables(cap, new ArrayList<>())).points.add(point);
      }
    }
    return List.copyOf(byCap.values());
  }

  String title() {
    var caps = Unit.CAP_CPUS.text(cap.cpus()) + " and " + Unit.CAP_BYTES.text(cap.memoryBytes());
    return cap.isWhole() ? caps + " for everything together" : "No cap";
  }

  /** Every number of the plan with its reason; empty when there is no plan for this cap. */
  String plan() {
    return cap.isWhole() ? printedPlan("--explain") : "";
  }

  private JsonNode planned() {
    return Json.mapper().readTree(cap.isWhole() ? printedPlan("--json") : "");
  }

  /** What {@code cell.jar plan} prints; empty where no cell is planned for such a cap. */
  private String printedPlan(String format) {
    var out = new StringWriter();
    var memory = Double.toString(cap.memoryBytes() / GIB);
    int status =
        new CommandLine(new PlanCommand())
            .setOut(new PrintWriter(out))
            .setErr(new PrintWriter(new StringWriter()))
            .setExecutionExceptionHandler((e, command, parsed) -> CommandLine.ExitCode.SOFTWARE)
            .execute("--cpus", Double.toString(cap.cpus()), "--mem", memory, format);
    return status == 0 ? out.toString() : "";
  }

  /** Memory by part: planned, and the most that was used. */
  Table<?> memory() {
    record Part(String name, double planned, Peak peak, Peak own) {}
    var plan = planned();
    var parts = new ArrayList<Part>();
    for (var unit : Tables.UNITS) {
      var part =
          switch (unit) {
            case "pg" -> plan.path("postgres");
            case "statepg" -> plan.path("statepg");
            default -> plan.path("jvms").path(unit);
          };
      double ceiling = part.path("ceilingBytes").asDouble(Double.NaN);
      parts.add(
          new Part(
              unit,
              ceiling,
              most("memoryPeakBytes." + unit),
              most("memoryPeakWithoutCacheBytes." + unit)));
    }
    double whole = plan.path("memoryBytes").asDouble(Double.NaN);
    parts.add(
        new Part(
            "whole cell",
            whole,
            most("memoryPeakBytes.slice"),
            most("memoryPeakWithoutCacheBytes.slice")));
    return Table.of(parts)
        .text("memory", Part::name)
        .number("planned at most", Unit.BYTES, Part::planned)
        .number("used at most", Unit.BYTES, part -> part.own.used)
        .number("of the plan", Unit.SHARE, part -> part.own.used / part.planned)
        .number("with page cache", Unit.BYTES, part -> part.peak.used)
        .text("in", part -> part.peak.point);
  }

  /** PostgreSQL's bounds and what the samples saw of them. */
  Table<?> postgres() {
    var settings = planned().at("/postgres/settings");
    var known = bounds().filter(one -> settings.has(one.setting) || !Double.isNaN(one.peak.used));
    return Table.of(known.toList())
        .text("PostgreSQL", Bound::name)
        .text("planned", bound -> setting(settings, bound.setting))
        .number("used at most", bound -> bound.unit.text(bound.peak.used))
        .text("in", bound -> bound.peak.point);
  }

  private Stream<Bound> bounds() {
    var hits = peaks(BudgetTables::hitShare).min(BY_USE).orElse(NO_PEAK);
    var sessions = most(point -> point.metrics().getOrDefault("queen_db_pool_size", Double.NaN));
    var processes = most(point -> known(point.unit("pg"), "processes").max().orElse(Double.NaN));
    var log = most(point -> sum(point, "walBytes"));
    return Stream.of(
        new Bound(
            "shared buffers, and other memory of its processes",
            "shared_buffers",
            Unit.BYTES,
            most("memoryPeakWithoutCacheBytes.pg")),
        new Bound("lowest hit ratio of shared buffers", "", Unit.SHARE, hits),
        new Bound("broker’s sessions", "max_connections", Unit.COUNT, sessions),
        new Bound("server processes", "", Unit.COUNT, processes),
        new Bound("WAL written in the run", "max_wal_size", Unit.BYTES, log),
        new Bound(
            "checkpoints in the steady window",
            "checkpoint_timeout",
            Unit.COUNT,
            most("checkpoints")),
        new Bound("temporary files", "work_mem", Unit.BYTES, most(one -> sum(one, "tempBytes"))),
        new Bound("database", "", Unit.BYTES, most("databaseBytesMax")),
        new Bound("dead rows", "autovacuum_naptime", Unit.COUNT, most("deadTuplesMax")));
  }

  private static String setting(JsonNode settings, String name) {
    return settings.has(name) ? name + " " + settings.path(name).asString() : Unit.UNKNOWN;
  }

  private Peak most(String key) {
    return most(point -> point.number(key));
  }

  private Peak most(ToDoubleFunction<Point> used) {
    return peaks(used).max(BY_USE).orElse(NO_PEAK);
  }

  private Stream<Peak> peaks(ToDoubleFunction<Point> used) {
    return points.stream()
        .map(point -> new Peak(used.applyAsDouble(point), point.label()))
        .filter(peak -> Double.isFinite(peak.used));
  }

  private static double hitShare(Point point) {
    double hit = sum(point, "blocksHit");
    return hit / (hit + sum(point, "blocksRead"));
  }

  private static double sum(Point point, String column) {
    return known(point.database(), column).reduce(Double::sum).orElse(Double.NaN);
  }

  private static DoubleStream known(List<Sample> lines, String column) {
    return lines.stream().mapToDouble(line -> line.value(column)).filter(value -> value >= 0);
  }
}

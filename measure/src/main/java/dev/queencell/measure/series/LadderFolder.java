package dev.queencell.measure.series;

import dev.queencell.cell.output.Csv;
import dev.queencell.cell.output.Json;
import dev.queencell.measure.file.Numbers;
import dev.queencell.measure.point.Point;
import java.io.IOException;
import java.math.BigDecimal;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;

/**
 * A ladder on disk: the points of its steps, {@code ladder.json} with the plan, the steps and the
 * ceiling, and {@code ladder.csv} with a line per step. The points are what counts.
 */
record LadderFolder(SeriesFolder folder) {
  /** What of a point stands in the ladder's files. */
  private static final List<Metric> METRICS =
      List.of(
          Metric.OFFERED,
          Metric.PUSHED,
          Metric.DELIVERED,
          Metric.P50,
          Metric.P99,
          Metric.P999,
          Metric.CELL_CORES,
          Metric.CELL_CPU,
          Metric.THROTTLED,
          Metric.COMMITS,
          Metric.WAL_BYTES,
          Metric.LOADER_CORES);

  /** What {@code ladder.json} has behind the plan; a rung has the columns of {@code ladder.csv}. */
  record Findings(boolean finished, Ceiling ceiling, List<Map<String, Object>> rungs) {}

  /** The highest step that passed and the one above it; null where there is no such step. */
  record Ceiling(
      BigDecimal ratePerSec, String runId, String limitedBy, String limitRunId, String text) {}

  /** Starts a ladder here, or goes on with the one that is here when the plan is the same. */
  void begin(LadderPlan plan, boolean resume) throws IOException {
    folder.checkPlan(plan, resume);
    write(folder.isBegun() ? read() : ladder(plan, List.of()));
  }

  /**
   * The ladder with all steps that were measured.
   *
   * @throws IOException when there is none
   */
  Ladder read() throws IOException {
    var known =
        folder
            .document()
            .path("rungs")
            .valueStream()
            .map(rung -> rung.path("ratePerSec").asDouble())
            .toList();
    return ladder(folder.plan(LadderPlan.class), known);
  }

  /** Takes the step's point in, if it left one. */
  Optional<Rung> add(double rate) throws IOException {
    var before = read();
    var rates = new ArrayList<>(before.rungs().stream().map(Rung::ratePerSec).toList());
    rates.add(rate);
    var after = ladder(before.plan(), rates);
    write(after);
    return after.rungs().stream().filter(rung -> rung.ratePerSec() == rate).findFirst();
  }

  /** What the run id of a step begins with. */
  static String name(double rate) {
    return "rate-" + Rates.plain(rate);
  }

  /** With the points that are here, at the plan's rates and at those that were tried between. */
  private Ladder ladder(LadderPlan plan, List<Double> between) throws IOException {
    var rungs = new ArrayList<Rung>();
    var rates = new ArrayList<>(plan.rates());
    rates.addAll(between);
    for (double rate : rates.stream().distinct().toList()) {
      folder.point(name(rate)).ifPresent(point -> rungs.add(Rung.of(rate, point, plan)));
    }
    return new Ladder(plan, rungs);
  }

  private void write(Ladder ladder) throws IOException {
    var ceiling =
        new Ceiling(
            ladder.ceiling().map(rung -> Numbers.exact(rung.ratePerSec())).orElse(null),
            ladder.ceiling().map(rung -> rung.point().runId()).orElse(null),
            ladder.limitedBy().isEmpty() ? null : ladder.limitedBy(),
            ladder.limit().map(rung -> rung.point().runId()).orElse(null),
            LadderText.ceiling(ladder));
    var rows = ladder.rungs().stream().map(LadderFolder::row).toList();
    var findings = new Findings(ladder.next().isEmpty(), ceiling, rows);
    var head = row(new Rung(0, Point.of("", Json.object()), "")).keySet();
    var csv = new StringBuilder(Csv.line(List.copyOf(head)));
    rows.forEach(row -> csv.append(Csv.line(new ArrayList<>(row.values()))));
    folder.write(ladder.plan(), findings, csv.toString());
  }

  private static Map<String, Object> row(Rung rung) {
    var point = rung.point();
    var row = new LinkedHashMap<String, Object>();
    row.put("ratePerSec", Numbers.exact(rung.ratePerSec()));
    row.put("runId", point.runId());
    row.put("passes", rung.passes());
    row.put("failure", rung.passes() ? null : rung.failure());
    row.put("verdict", point.text("verdict"));
    row.put("achievedShare", Numbers.exact(rung.achievedShare()));
    METRICS.forEach(metric -> row.put(metric.key(), Numbers.exact(metric.of(point))));
    row.put("loaderSaturated", point.flag("loaderSaturated"));
    row.put("limitedBy", point.text("limitedBy"));
    return row;
  }
}

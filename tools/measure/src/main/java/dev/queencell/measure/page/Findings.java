package dev.queencell.measure.page;

import dev.queencell.measure.figure.Unit;
import dev.queencell.measure.point.Doubt;
import dev.queencell.measure.point.LoaderVerdict;
import dev.queencell.measure.point.Point;
import dev.queencell.measure.series.Comparison;
import dev.queencell.measure.series.Comparisons;
import dev.queencell.measure.series.Measured;
import dev.queencell.measure.summary.PointTable;
import dev.queencell.measure.summary.Thresholds;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.StringJoiner;
import java.util.function.Function;

/**
 * A report's overall verdict, and the caveats about each benchmark run (point).
 *
 * @param outcome {@code pass} when all points passed and none is doubtful, {@code fail} when one
 *     failed or crossed a threshold, or {@code open}
 * @param headline the verdict in one line
 */
public record Findings(String outcome, String headline, List<Note> notes) {
  /** The caveats about one benchmark run, as text for the report. */
  public record Note(String point, String text) {}

  private static final double MUCH_THROTTLED = 0.2;
  private static final String SERIES = "the series";
  private static final int REASONS_SHOWN = 3;

  /** The other doubts have notes with more detail, which only the point's own files hold. */
  private static final List<Doubt> NOT_TOLD_OTHERWISE =
      List.of(
          Doubt.BUSY_MACHINE,
          Doubt.OTHER_TRAFFIC,
          Doubt.BUSY_COMPILERS,
          Doubt.OTHER_CAPS,
          Doubt.NO_DELIVERIES);

  static Findings of(Measured measured, List<Comparison> comparisons) {
    var points = measured.points();
    var failed = points.stream().filter(point -> point.verdict() == LoaderVerdict.FAIL).toList();
    var open = points.stream().filter(point -> point.verdict() == LoaderVerdict.NONE).toList();
    var notes = new ArrayList<Note>();
    for (var problem : measured.problems()) {
      notes.add(new Note(SERIES, problem + "; the report uses the points' own files instead"));
    }
    Comparisons.obstacle(measured, comparisons)
        .ifPresent(text -> notes.add(new Note("not comparable", text)));
    for (var point : points) {
      var texts = of(point);
      if (!texts.isEmpty()) {
        notes.add(new Note(point.label(), String.join("; ", texts)));
      }
    }
    if (points.isEmpty() && !measured.neighbours().isEmpty()) {
      boolean hurt =
          measured.neighbours().values().stream()
              .anyMatch(run -> !run.path("verdict").asString("").startsWith("PASS"));
      return hurt
          ? new Findings(
              "fail", "FAIL: a neighbour hurt a quiet tenant, or could not be tried", notes)
          : new Findings("pass", "PASS: no neighbour hurt a quiet tenant", notes);
    }
    var doubts = Doubt.warning("; ", points);
    var unfailed = open.isEmpty() && doubts.isEmpty() ? "pass" : "open";
    var missed = points.stream().filter(point -> point.heldRate().isMissed()).toList();
    var slowRamps = points.stream().filter(point -> point.heldRate().hasSlowRamp()).toList();
    var crossed = points.stream().filter(point -> !Thresholds.crossed(point).isEmpty()).toList();
    Function<Point, String> name = point -> sideOf(point, comparisons).orElse(point.label());
    var headline =
        subject(points, comparisons)
            + headline(points.size(), failed, open, name)
            + names("; THRESHOLD CROSSED: ", crossed, name)
            + names("; RATE NOT HELD: ", missed, name)
            + names("; SLOW RAMP: ", slowRamps, name)
            + doubts;
    return new Findings(failed.isEmpty() && crossed.isEmpty() ? unfailed : "fail", headline, notes);
  }

  /** Says so if a scratch cell was measured in place of the operator's own. */
  static Optional<String> scratchCell(List<Point> points) {
    return points.stream()
            .anyMatch(
                point -> point.shape().at("/machine/scratch cell").asString("").equals("true"))
        ? Optional.of(
            "Measured on a scratch cell, because your cell has real tenants. The scratch cell has"
                + " your cell's plans, but none of its data or settings files.")
        : Optional.empty();
  }

  /** What the sides differ in, for a report that holds nothing but comparisons. */
  private static String subject(List<Point> points, List<Comparison> comparisons) {
    if (points.stream().anyMatch(point -> sideOf(point, comparisons).isEmpty())) {
      return "";
    }
    return String.join("; ", comparisons.stream().map(Comparison::title).distinct().toList())
        + " — ";
  }

  private static Optional<String> sideOf(Point point, List<Comparison> comparisons) {
    return comparisons.stream().flatMap(one -> one.nameOf(point).stream()).findFirst();
  }

  private static String headline(
      int points, List<Point> failed, List<Point> open, Function<Point, String> name) {
    int passed = points - failed.size() - open.size();
    if (passed == points) {
      // Not "passed": a step of a ladder whose messages all came may still have been too slow.
      var where = points == 1 ? "" : " at all %d points".formatted(passed);
      return "PASS: every message accounted for" + where;
    }
    var verdict = failed.isEmpty() ? "No verdict" : "FAIL";
    var others = names("; failed: ", failed, name) + names("; without a verdict: ", open, name);
    return "%s: %d of %d points passed%s".formatted(verdict, passed, points, others);
  }

  private static String names(String title, List<Point> points, Function<Point, String> name) {
    var labels = points.stream().map(name).distinct().toList();
    return labels.isEmpty() ? "" : title + String.join(", ", labels);
  }

  /** The caveats about one point, the most serious first. */
  static List<String> of(Point point) {
    var notes = new ArrayList<String>();
    if (point.verdict() == LoaderVerdict.FAIL) {
      notes.add(
          "failed: missing %s, duplicate %s, other tenant’s %s"
              .formatted(
                  Unit.COUNT.text(point.number("missing")),
                  Unit.COUNT.text(point.number("duplicate")),
                  Unit.COUNT.text(point.number("crossTenant"))));
      var reasons = point.record().path("reasons").valueStream();
      reasons.limit(REASONS_SHOWN).forEach(reason -> notes.add(reason.asString("")));
    }
    Thresholds.crossed(point).forEach(text -> notes.add("threshold crossed: " + text));
    var rate = point.heldRate();
    if (rate.isMissed() || rate.hasSlowRamp()) {
      notes.add(rate.text());
    }
    notes.addAll(point.problems());
    if (point.flag("partial")) {
      notes.add("cut short: the loader was interrupted");
    }
    if (point.flag("loaderSaturated")) {
      var why = point.record().path("loader").path("saturation").asString("");
      notes.add(
          "the loader was saturated, so the latencies include its own delay"
              + (why.isEmpty() ? "" : ": " + why));
    }
    double throttled = point.number("throttledShare");
    if (throttled >= MUCH_THROTTLED) {
      notes.add("throttled in %s of the cap’s periods".formatted(Unit.SHARE.text(throttled)));
    }
    if (point.summary().path("capped").isBoolean() && !point.flag("capped")) {
      notes.add("no cap was in force: not comparable with capped points");
    }
    PointTable.shadowMode(point).ifPresent(notes::add);
    addDoubts(point, notes);
    addOddities(point, notes);
    return notes;
  }

  private static void addDoubts(Point point, List<String> notes) {
    for (var doubt : NOT_TOLD_OTHERWISE) {
      if (doubt.appliesTo(point)) {
        notes.add(doubt.evidence(point));
      }
    }
  }

  private static void addOddities(Point point, List<String> notes) {
    var errors = new StringJoiner(", ");
    for (var kind : point.record().path("errors").properties()) {
      errors.add(Unit.COUNT.text(kind.getValue().asDouble(Double.NaN)) + " × " + kind.getKey());
    }
    if (errors.length() > 0) {
      notes.add("requests that failed: " + errors);
    }
    var restarts = new StringJoiner(", ");
    point.restarts().forEach((unit, times) -> restarts.add(Unit.COUNT.text(times) + " × " + unit));
    if (restarts.length() > 0) {
      notes.add("restarted during the run: " + restarts);
    }
    double coverage = point.number("sampleCoverage");
    if (coverage < 1) {
      notes.add("samples cover %s of the steady window".formatted(Unit.SHARE.text(coverage)));
    }
    var problems = point.summary().path("samplerProblems");
    if (!problems.isEmpty()) {
      var first = problems.path(0).asString(problems.path(0).toString());
      notes.add(
          problems.size() == 1
              ? "the sampler had a problem: " + first
              : "the sampler had %s problems, the first: %s"
                  .formatted(Unit.COUNT.text(problems.size()), first));
    }
    if (point.text("window").equals("whole run")) {
      notes.add("no steady window on record: its numbers span the whole run");
    }
  }

  /** The verdict's name, with a symbol that is readable without colour. */
  static String verdict(Point point) {
    var verdict = point.text("verdict");
    return switch (point.verdict()) {
      case PASS -> "✓ " + verdict;
      case FAIL -> "✗ " + verdict;
      case NONE -> verdict.isEmpty() ? Unit.UNKNOWN : "? " + verdict;
    };
  }

  /** The point's bottleneck. */
  static String limit(Point point) {
    return switch (point.text("limitedBy")) {
      case "cpu-cap" -> "CPU cap";
      case "cpu-wait" -> "waiting for a CPU";
      case "loader" -> "loader saturated";
      case "" -> Unit.UNKNOWN;
      case String other -> other;
    };
  }
}

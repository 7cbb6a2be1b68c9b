package dev.queencell.measure.summary;

import dev.queencell.measure.file.Numbers;
import dev.queencell.measure.point.Doubt;
import dev.queencell.measure.point.LoaderVerdict;
import dev.queencell.measure.point.Point;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.StringJoiner;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/**
 * Formats a benchmark run's summary for a terminal: one subject per line, every number with its
 * unit.
 */
public final class PointTable {
  private static final int WAITS_SHOWN = 4;

  /** A share of fewer samples is mostly chance. */
  private static final int SHARE_SAMPLES_MIN = 30;

  private static final double MIB = 1024.0 * 1024.0;
  private static final String UNKNOWN = "?";

  /** What a cell that has just started on somebody's own machine usually shows. */
  private static final Set<Doubt> USUAL_AT_FIRST =
      Set.of(Doubt.BUSY_COMPILERS, Doubt.BUSY_MACHINE, Doubt.LOADER_SATURATED);

  private final Point point;
  private final StringBuilder text = new StringBuilder();

  private PointTable(Point point) {
    this.point = point;
  }

  /** Verdict and rate on one line. */
  public static String line(Point point) {
    var table = new PointTable(point);
    return table.verdict()
        + ", "
        + table.rate()
        + "; "
        + point.heldRate().text()
        + Doubt.warning("; ", List.of(point));
  }

  /** Says that the point's tenants met no quota, if so. */
  public static Optional<String> shadowMode(Point point) {
    var count = Numbers.rounded(point.number("wouldRefuseRequests"), 0);
    return point.flag("shadowMode")
        ? Optional.of(
            "shadow mode (--enforce 0): the proxy let %s requests pass that it would have refused"
                .formatted(count))
        : Optional.empty();
  }

  static String render(Point point) {
    var table = new PointTable(point);
    table.headline("point");
    for (var doubt : Doubt.of(point)) {
      table.row("", "DOUBTFUL: %s; %s".formatted(doubt.title(), doubt.evidence(point)));
    }
    table.load();
    table.costs();
    table.notes();
    table.thresholds();
    return table.text.toString();
  }

  /** The table of a run that checks delivery, and makes no claim about speed. */
  static String renderBriefly(Point point) {
    var table = new PointTable(point);
    table.headline("load test");
    table.load();
    table.cpu();
    table.unitsLegend();
    table.latency();
    table.slownessNote();
    for (var doubt : Doubt.of(point)) {
      table.noteIf(!USUAL_AT_FIRST.contains(doubt), doubt.title());
    }
    return table.text.toString();
  }

  private void unitsLegend() {
    if (!point.flag("tooFewForCosts")) {
      row(
          "",
          "(state manages the tenants; pg and statepg are PostgreSQL, for messages and tenants)");
    }
  }

  private void slownessNote() {
    var causes = new StringJoiner(", and of ");
    if (Doubt.BUSY_COMPILERS.appliesTo(point)) {
      causes.add("a cold cell, whose JVMs were still compiling");
    }
    if (Doubt.BUSY_MACHINE.appliesTo(point) || Doubt.LOADER_SATURATED.appliesTo(point)) {
      causes.add("a busy machine");
    }
    noteIf(
        causes.length() > 0,
        "these figures are of %s; expect less latency and CPU later".formatted(causes));
  }

  private String verdict() {
    return point.summary().path("verdict").asString("no verdict");
  }

  private String rate() {
    return "offered %s/s  pushed %s/s  delivered %s/s  over %s s"
        .formatted(
            number("offeredPerSec", 1),
            number("achievedPushPerSec", 1),
            number("arrivedPerSec", 1),
            number("steadySeconds", 1));
  }

  private void headline(String subject) {
    var target = point.text("target");
    var id = point.summary().path("runId").asString(UNKNOWN);
    var way = target.isEmpty() ? "" : "  through " + target;
    row(subject, id, verdict() + way, point.heldRate().text());
  }

  private void load() {
    row("rate", rate());
    if (point.number("refusedMessages") > 0 || point.number("failedMessages") > 0) {
      row(
          "pushes",
          "refused " + number("refusedMessages", 0),
          "failed " + number("failedMessages", 0),
          "(messages of the whole run)");
    }
    shadowMode(point).ifPresent(note -> row("limits", note));
    if (point.verdict() == LoaderVerdict.NONE) {
      row("delivery", "not verified");
      return;
    }
    var queued =
        point.number("backlog") > 0 ? "  undelivered, still queued " + number("backlog", 0) : "";
    row(
        "delivery",
        "missing " + number("missing", 0),
        "duplicate " + number("duplicate", 0),
        "other tenant's " + number("crossTenant", 0) + queued);
  }

  private void cpu() {
    var noCap = point.summary().path("capped").isBoolean() ? " (not capped)" : "";
    var cap = Double.isFinite(point.number("capCpus")) ? " of " + number("capCpus", 2) : noCap;
    var use = number("cellCores", 2) + " cores" + cap;
    if (point.number("capPeriods") >= SHARE_SAMPLES_MIN) {
      use += "  throttled %s of periods".formatted(percent("throttledShare"));
    }
    if (point.flag("tooFewForCosts")) {
      row("cell", use, "(too few messages arrived for a cost per message)");
      return;
    }
    row(
        "cell",
        use,
        number("commitsPerMessage", 3) + " commits/msg",
        number("walBytesPerMessage", 0) + " WAL bytes/msg");
    var cell = number("cellCpuMicrosPerMessage", 0);
    row("CPU µs/msg", perUnit("cpuMicrosPerMessage", 1), "cell " + cell);
  }

  private void latency() {
    row(
        "latency ms",
        Stream.of("p50", "p90", "p99", "p999", "max")
            .map(key -> key + " " + number("latencyMs." + key, 1))
            .toArray(String[]::new));
  }

  private void costs() {
    cpu();
    // On one CPU the writer commits too, and there are no stages to tell apart.
    if (point.number("stageMicrosPerMessage.journal") > 0) {
      row(
          "",
          "by stage:",
          "writer " + number("stageMicrosPerMessage.writer", 2),
          "journal " + number("stageMicrosPerMessage.journal", 2));
    }
    row("peak MiB", perUnit("memoryPeakBytes", MIB), "(with page cache)");
    row("", perUnit("memoryPeakWithoutCacheBytes", MIB), "(without)");
    row("growth", Flatness.sentence(point));
    latency();
    waits();
    var sync = number("walFsyncMicrosMean", 0) + " µs each";
    row(
        "WAL syncs",
        point.flag("tooFewForCosts")
            ? sync
            : sync + "  " + number("walFsyncsPerMessage", 3) + "/msg");
    // A rate that was held met no limit, although the cap may have added to its latency.
    boolean isNear =
        point.heldRate().isHeld() && point.text("limitedBy").equals(Limit.CPU_CAP.word());
    row(
        isNear ? "close to" : "limited by",
        point.summary().path("limitedBy").asString(UNKNOWN) + capUse() + cpuWaits(),
        "(cores beside the cell: loader " + number("loaderCores", 2),
        "sampler " + number("samplerCores", 2),
        "others %s; in it: sampling %s)"
            .formatted(number("othersCores", 2), number("samplerSessionCores", 3)));
  }

  private String capUse() {
    double share = point.number("cellCores") / point.number("capCpus");
    return Double.isFinite(share) ? ", at %s of the CPU cap".formatted(Numbers.percent(share)) : "";
  }

  private String cpuWaits() {
    boolean isKnown = Double.isFinite(point.number("cpuPressureShare"));
    return isKnown
        ? ", waiting for a CPU %s of the time".formatted(percent("cpuPressureShare"))
        : "";
  }

  private void thresholds() {
    for (var check : point.value("thresholds")) {
      var outcome = check.path("passed").asBoolean(false) ? "passed: " : "CROSSED: ";
      row("threshold", outcome + check.path("text").asString(""));
    }
  }

  private void notes() {
    noteIf(point.flag("latencyIncludesRamp"), "the latencies include the ramp");
    noteIf(
        point.flag("loaderSaturated") && !Doubt.LOADER_SATURATED.appliesTo(point),
        "the cell was at its cap; the loader was late as well");
    boolean steady = point.text("window").equals("steady");
    noteIf(!steady, "no steady window on record: the numbers span the whole run");
    boolean hasGaps =
        !point.summary().path("sampleGaps").isEmpty() || point.number("sampleCoverage") < 1;
    noteIf(
        hasGaps && !Doubt.SAMPLES_MISSING.appliesTo(point), Doubt.SAMPLES_MISSING.evidence(point));
    noteIf(
        point.number("databaseCoverage") < 1,
        "samples of PostgreSQL cover %s of the window; see samplerProblems"
            .formatted(percent("databaseCoverage")));
  }

  private void noteIf(boolean holds, String note) {
    if (holds) {
      row("note", note);
    }
  }

  private String perUnit(String key, double divisor) {
    return point.summary().path(key).propertyNames().stream()
        .map(unit -> unit + " " + Numbers.rounded(point.number(key + "." + unit) / divisor, 0))
        .collect(Collectors.joining("  "));
  }

  private void waits() {
    var events = point.summary().path("topWaitEvents");
    var shown = new StringJoiner("  ");
    for (var one : events.valueStream().limit(WAITS_SHOWN).toList()) {
      shown.add(one.path("event").asString() + " " + Numbers.percent(one.path("share").asDouble()));
    }
    long seen = events.valueStream().mapToLong(one -> one.path("backends").asLong()).sum();
    if (seen >= SHARE_SAMPLES_MIN) {
      row("waits", "%s  (seen %d)".formatted(shown, seen));
    }
  }

  private void row(String subject, String... parts) {
    text.append("%-12s%s%n".formatted(subject, String.join("  ", parts)));
  }

  private String number(String key, int decimals) {
    return Numbers.rounded(point.number(key), decimals);
  }

  private String percent(String key) {
    return Numbers.percent(point.number(key));
  }
}

package dev.queencell.measure.point;

import dev.queencell.measure.file.Numbers;
import java.util.Collection;
import java.util.List;
import java.util.Locale;
import java.util.StringJoiner;
import java.util.stream.Collectors;
import java.util.stream.DoubleStream;
import java.util.stream.Stream;

/**
 * The reasons to distrust the measurements of a benchmark run (point), such as a busy machine, even
 * if all its messages were delivered. Summaries, series and reports all use this list. Each reason
 * follows from a point's summary alone.
 */
public enum Doubt {
  BUSY_MACHINE("busy machine"),
  OTHER_TRAFFIC("other tenants' traffic"),
  BUSY_COMPILERS("busy JIT compilers"),
  OTHER_CAPS("tuned for other caps"),
  NO_DELIVERIES("no deliveries"),
  LOADER_SATURATED("loader saturated"),
  RESTARTS("process restarted"),
  CUT_SHORT("cut short"),
  SAMPLES_MISSING("samples missing");

  /** Points that measure an idle cell offer at most this rate, and deliver nothing by design. */
  private static final double IDLE_PER_SEC = 0.001;

  private static final double SAMPLE_COVERAGE_MIN = 0.9;

  /** Other traffic and compilers raise a doubt from this share of the point's own rate or CPU. */
  private static final double FOREIGN_SHARE_MAX = 0.1;

  /** Lower rates of other traffic may be health checks, or a batch at the edge of the window. */
  private static final double OTHER_PER_SEC_MIN = 5;

  private final String title;

  Doubt(String title) {
    this.title = title;
  }

  /** The doubts about a point; empty when its numbers can be trusted. */
  public static List<Doubt> of(Point point) {
    return Stream.of(values()).filter(doubt -> doubt.appliesTo(point)).toList();
  }

  /** {@code DOUBTFUL: busy machine (2 of 6 points)} behind {@code lead}; empty without doubts. */
  public static String warning(String lead, Collection<Point> points) {
    var text = new StringJoiner(", ", lead + "DOUBTFUL: ", "").setEmptyValue("");
    for (var doubt : values()) {
      long count = points.stream().filter(doubt::appliesTo).count();
      if (count > 0) {
        var share = points.size() == 1 ? "" : " (%d of %d points)".formatted(count, points.size());
        text.add(doubt.title + share);
      }
    }
    return text.toString();
  }

  /** The name in texts, such as {@code busy machine}. */
  public String title() {
    return title;
  }

  /** The name in JSON files, such as {@code busy-machine}. */
  public String key() {
    return name().toLowerCase(Locale.ROOT).replace('_', '-');
  }

  /** Whether the point's summary shows this reason. An unknown number raises no doubt. */
  public boolean appliesTo(Point point) {
    return switch (this) {
      case BUSY_MACHINE ->
          wasBusyDuring(point) || !point.summary().at("/neighbours/quiet").asBoolean(true);
      case OTHER_TRAFFIC ->
          otherPerSec(point) > Math.max(OTHER_PER_SEC_MIN, FOREIGN_SHARE_MAX * ownPerSec(point));
      case BUSY_COMPILERS ->
          point.number("compilerCores") > FOREIGN_SHARE_MAX * point.number("cellCores");
      case OTHER_CAPS -> !point.text("tunedForOtherCaps").isEmpty();
      case NO_DELIVERIES ->
          point.number("deliveredPerSec") == 0
              && !(point.number("arrivedPerSec") > 0)
              && point.number("offeredPerSec") > IDLE_PER_SEC;
      // A cell at its cap makes the loader late too, and is still what the point measures.
      case LOADER_SATURATED ->
          point.flag("loaderSaturated") && !point.text("limitedBy").equals("cpu-cap");
      case RESTARTS -> !point.restarts().isEmpty();
      case CUT_SHORT -> point.flag("partial");
      case SAMPLES_MISSING ->
          point.flag("samplerDied") || point.number("sampleCoverage") < SAMPLE_COVERAGE_MIN;
    };
  }

  /** What the point's summary shows of this reason, in words. */
  public String evidence(Point point) {
    return switch (this) {
      case BUSY_MACHINE ->
          wasBusyDuring(point)
              ? "other programs used %s cores during the run"
                  .formatted(Numbers.rounded(point.number("othersCores"), 2))
              : point.summary().at("/neighbours/text").asString("");
      case OTHER_TRAFFIC ->
          "others sent about %s messages or requests a second to the cell, which count as this point's cost"
              .formatted(Numbers.rounded(otherPerSec(point), 0));
      case BUSY_COMPILERS ->
          "JIT compilers used %s of the cell's CPU; a warm cell needs less for each message"
              .formatted(
                  Numbers.percent(point.number("compilerCores") / point.number("cellCores")));
      case OTHER_CAPS ->
          "heaps and PostgreSQL were sized for %s, and these caps were not in force"
              .formatted(point.text("tunedForOtherCaps"));
      case NO_DELIVERIES -> "no message of the steady window was delivered within it";
      case LOADER_SATURATED ->
          point.value("loaderSaturation").asString("this point measures the loader");
      case RESTARTS ->
          point.restarts().entrySet().stream()
              .map(unit -> unit.getKey() + " " + unit.getValue())
              .collect(Collectors.joining("  ", "restarted during the run: ", ""));
      case CUT_SHORT -> "the run was cut short";
      case SAMPLES_MISSING ->
          point.flag("samplerDied")
              ? "the sampler died during the run"
              : "samples cover %s of the window; see sampleGaps"
                  .formatted(Numbers.percent(point.number("sampleCoverage")));
    };
  }

  /** Whether other programs used more CPU during the run than a quiet machine allows before one. */
  private static boolean wasBusyDuring(Point point) {
    return point.number("othersCores") > point.number("neighbours.limitCpus");
  }

  private static double ownPerSec(Point point) {
    double pushed = point.number("achievedPushPerSec");
    double arrived = point.number("arrivedPerSec");
    return arrived > pushed ? arrived : pushed;
  }

  /** Pushes that are not the loader's or, if the load bypasses the proxy, the proxy's requests. */
  private static double otherPerSec(Point point) {
    double proxied =
        point.text("target").equals("broker") ? point.number("proxyRequestsPerSec") : 0;
    return DoubleStream.of(point.number("otherPushesPerSec"), proxied)
        .filter(Double::isFinite)
        .max()
        .orElse(0);
  }
}

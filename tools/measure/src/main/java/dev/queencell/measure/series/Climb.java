package dev.queencell.measure.series;

import dev.queencell.measure.point.Point;
import dev.queencell.measure.point.Setup;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import tools.jackson.databind.JsonNode;

/**
 * A series of benchmark runs at rising rates (a ladder), as the report shows it. If {@code
 * tools/ceiling.sh} ran the series, the script's pass or fail results are used. Runs that were
 * measured one by one, in one folder with one load at several rates, form a ladder without such
 * results.
 *
 * @param folder the folder of its runs
 * @param target empty when it is not known
 * @param ceiling describes the highest sustained rate; empty without the script's results
 * @param p99LimitMs the p99 latency that a run may have; NaN without the script's results
 * @param rungs the runs, from the lowest rate up
 */
public record Climb(
    String folder, String target, String ceiling, double p99LimitMs, List<Rung> rungs) {
  /** Whether a script judged the steps. */
  public boolean isJudged() {
    return !ceiling.isEmpty();
  }

  /** One for each folder that a script climbed in, else for each load with at least two rates. */
  public static List<Climb> of(Measured measured) {
    var climbs = new ArrayList<Climb>();
    for (var folder : measured.folders()) {
      var document = measured.ladders().get(folder);
      if (document != null) {
        climbs.add(judged(folder, document));
      } else if (!measured.comparisons().containsKey(folder)) {
        // Points that were compared at some rates are shown by the comparison.
        climbs.addAll(inferred(folder, measured.in(folder)));
      }
    }
    return climbs.stream().filter(climb -> !climb.rungs().isEmpty()).toList();
  }

  private static Climb judged(String folder, JsonNode document) {
    var plan = document.path("plan");
    var rungs = document.path("rungs").valueStream().map(Rung::of).sorted(Rung.BY_RATE).toList();
    var ceiling = document.path("ceiling").path("text").asString("no ceiling recorded");
    double p99LimitMs = plan.path("p99LimitMs").asDouble(Double.NaN);
    return new Climb(folder, plan.path("target").asString(""), ceiling, p99LimitMs, rungs);
  }

  private static List<Climb> inferred(String folder, List<Point> points) {
    var byLoad = new LinkedHashMap<Setup, Climb>();
    var rungs = points.stream().map(point -> new Rung(rate(point), point, ""));
    for (var rung : rungs.filter(one -> one.ratePerSec() > 0).sorted(Rung.BY_RATE).toList()) {
      var fresh = new Climb(folder, rung.point().text("target"), "", Double.NaN, new ArrayList<>());
      byLoad.computeIfAbsent(load(rung.point()), _ -> fresh).rungs.add(rung);
    }
    return byLoad.values().stream()
        .filter(climb -> climb.rungs.getFirst().ratePerSec() < climb.rungs.getLast().ratePerSec())
        .toList();
  }

  /** The set-up but for rate and times: the steps of a ladder share it. */
  static Setup load(Point point) {
    return Setup.of(point).without("rate", "rate-events", "duration", "ramp-sec");
  }

  /** The configured rate, else the one that was offered; NaN when neither is known. */
  static double rate(Point point) {
    var options = Setup.of(point).options();
    boolean isOverridden = !options.getOrDefault("per-tenant-rate", "0").equals("0");
    var configured = options.getOrDefault("rate", "");
    double rate =
        !isOverridden && configured.matches("\\d+(\\.\\d+)?") ? Double.parseDouble(configured) : 0;
    return rate > 0 ? rate : Math.rint(point.number("offeredPerSec"));
  }

  public String title() {
    var name = "Ladder in " + folderName();
    return target.isEmpty() ? name : name + ", target " + target;
  }

  /** The last part of the folder's path. */
  public String folderName() {
    return folder.substring(folder.lastIndexOf('/') + 1);
  }
}

package dev.queencell.measure.series;

import dev.queencell.measure.point.Point;
import dev.queencell.measure.point.Setup;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.StringJoiner;
import java.util.stream.Collectors;
import tools.jackson.databind.JsonNode;

/**
 * Finds the A/B comparisons in a report's folders. If {@code tools/compare.sh} measured them, its
 * own rounds are used. Otherwise one folder's points through the proxy are paired with those
 * directly at the broker that differ in nothing else, in the order in which they were measured.
 */
public final class Comparisons {
  private Comparisons() {}

  /** One for each folder, load and rate that was measured both ways, from the lowest rate up. */
  public static List<Comparison> in(Measured measured) {
    var comparisons = new ArrayList<Comparison>();
    for (var folder : measured.folders()) {
      var points = measured.in(folder);
      var document = measured.comparisons().get(folder);
      comparisons.addAll(document == null ? inferred(points) : planned(document, points));
    }
    return comparisons.stream().filter(one -> !one.measured().isEmpty()).toList();
  }

  /**
   * What the points that were measured one by one differ in, beside their target. Nothing if all
   * are part of these comparisons, or are repeats or steps of one load.
   */
  public static Optional<String> obstacle(Measured measured, List<Comparison> comparisons) {
    var points =
        measured.points().stream()
            .filter(point -> !measured.isSeries(point.folder()) && !point.text("config").isEmpty())
            .toList();
    if (points.stream().map(Climb::load).distinct().count() < 2
        || points.stream()
            .allMatch(
                point -> comparisons.stream().anyMatch(one -> one.nameOf(point).isPresent()))) {
      return Optional.empty();
    }
    var setups = points.stream().map(Comparisons::parts).toList();
    var text = new StringJoiner(", ", "the points differ in ", "").setEmptyValue("");
    for (var name : setups.getFirst().keySet()) {
      var values = setups.stream().map(setup -> setup.get(name)).distinct().toList();
      // An option that a point lacks belongs to another mode, which is named itself.
      if (values.size() > 1 && !values.contains(null)) {
        text.add("%s (%s)".formatted(name, String.join(" or ", values)));
      }
    }
    return Optional.of(text.toString()).filter(found -> !found.isEmpty());
  }

  private static Map<String, String> parts(Point point) {
    var parts = new LinkedHashMap<>(Setup.of(point).without("target").parts());
    parts.put("their folder", point.folder());
    return parts;
  }

  private static List<Comparison> planned(JsonNode document, List<Point> points) {
    var nameA = document.at("/plan/a/name").asString(Comparison.UNNAMED_A);
    var nameB = document.at("/plan/b/name").asString(Comparison.UNNAMED_B);
    var byRunId = points.stream().collect(Collectors.toMap(Point::runId, point -> point));
    var comparisons = new ArrayList<Comparison>();
    for (var result : document.path("results")) {
      double rate = result.path("ratePerSec").asDouble(Double.NaN);
      var pairedRun = byRunId.get(result.path("runId").asString(""));
      if (pairedRun != null) {
        comparisons.add(Comparison.paired(rate, nameA, nameB, pairedRun));
        continue;
      }
      var rounds = new ArrayList<Comparison.Round>();
      for (var pair : result.path("points")) {
        var a = byRunId.get(pair.path("a").asString(""));
        var b = byRunId.get(pair.path("b").asString(""));
        if (a != null && b != null) {
          rounds.add(new Comparison.Round(a, b));
        }
      }
      comparisons.add(new Comparison(rate, nameA, nameB, rounds));
    }
    return comparisons;
  }

  private static List<Comparison> inferred(List<Point> points) {
    var byLoad = new LinkedHashMap<Setup, List<Point>>();
    for (var point : points) {
      if (Climb.rate(point) > 0 && !point.text("config").isEmpty()) {
        byLoad
            .computeIfAbsent(Setup.of(point).without("target"), _ -> new ArrayList<>())
            .add(point);
      }
    }
    return byLoad.values().stream()
        .map(Comparisons::ofTargets)
        .sorted(Comparator.comparingDouble(Comparison::ratePerSec))
        .toList();
  }

  private static Comparison ofTargets(List<Point> points) {
    var through = targeting(Comparison.PROXY, points);
    var straight = targeting(Comparison.BROKER, points);
    var rounds = new ArrayList<Comparison.Round>();
    for (int i = 0; i < Math.min(through.size(), straight.size()); i++) {
      rounds.add(new Comparison.Round(through.get(i), straight.get(i)));
    }
    double rate = Climb.rate(points.getFirst());
    return new Comparison(rate, Comparison.PROXY, Comparison.BROKER, rounds);
  }

  private static List<Point> targeting(String target, List<Point> points) {
    return points.stream().filter(point -> point.text("target").equals(target)).toList();
  }
}

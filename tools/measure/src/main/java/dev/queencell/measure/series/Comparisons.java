package dev.queencell.measure.series;

import dev.queencell.measure.point.Point;
import dev.queencell.measure.point.Setup;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.LinkedHashMap;
import java.util.List;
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

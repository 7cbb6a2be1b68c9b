package dev.queencell.measure.series;

import dev.queencell.measure.point.Point;
import java.util.ArrayList;
import java.util.List;
import java.util.stream.Collectors;
import tools.jackson.databind.JsonNode;

/**
 * Finds the A/B comparisons in a report's folders. If {@code tools/compare.sh} measured them, its
 * own rounds are used. Otherwise one folder's runs through the proxy are paired with its runs
 * directly at the broker at the same rate, in the order in which they were measured.
 */
public final class Comparisons {
  private Comparisons() {}

  /** One for each folder and rate that was measured both ways, from the lowest rate up. */
  public static List<Comparison> in(Measured measured) {
    var comparisons = new ArrayList<Comparison>();
    for (var folder : measured.folders()) {
      var points = measured.in(folder);
      var document = measured.comparisons().get(folder);
      comparisons.addAll(document == null ? inferred(points) : planned(document, points));
    }
    return comparisons.stream()
        .filter(one -> !one.rounds().isEmpty() || one.discarded() > 0)
        .toList();
  }

  private static List<Comparison> planned(JsonNode document, List<Point> points) {
    var nameA = document.at("/plan/a/name").asString("a");
    var nameB = document.at("/plan/b/name").asString("b");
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
      int discarded = result.path("discardedRounds").asInt(0);
      var found = Comparison.withoutQuotas(rate, nameA, nameB, rounds, rounds.size() + discarded);
      int overQuota = found.overQuota() + result.path("quotaRounds").asInt(0);
      comparisons.add(
          new Comparison(rate, nameA, nameB, found.rounds(), found.discarded(), overQuota));
    }
    return comparisons;
  }

  private static List<Comparison> inferred(List<Point> points) {
    return points.stream()
        .mapToDouble(Climb::rate)
        .filter(rate -> rate > 0)
        .distinct()
        .sorted()
        .mapToObj(rate -> at(rate, points))
        .toList();
  }

  private static Comparison at(double rate, List<Point> points) {
    var through = targeting(Comparison.PROXY, rate, points);
    var straight = targeting(Comparison.BROKER, rate, points);
    var rounds = new ArrayList<Comparison.Round>();
    for (int i = 0; i < Math.min(through.size(), straight.size()); i++) {
      rounds.add(new Comparison.Round(through.get(i), straight.get(i)));
    }
    return Comparison.withoutQuotas(
        rate, Comparison.PROXY, Comparison.BROKER, rounds, rounds.size());
  }

  private static List<Point> targeting(String target, double rate, List<Point> points) {
    return points.stream()
        .filter(point -> point.text("target").equals(target) && Climb.rate(point) == rate)
        .toList();
  }
}

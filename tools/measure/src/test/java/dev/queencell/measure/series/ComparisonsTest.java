package dev.queencell.measure.series;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;

import dev.queencell.measure.PointBuilder;
import dev.queencell.measure.point.Point;
import dev.queencell.platform.Json;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

class ComparisonsTest {
  private static final Metric CPU = Metric.CELL_CPU;

  @Test
  void differencesAreTakenWithinRoundsInTheOrderOfMeasuring() {
    var comparisons =
        compared(
            List.of(
                point("proxy", 500, 150),
                point("broker", 500, 100),
                point("proxy", 500, 900),
                point("broker", 500, 800),
                point("proxy", 500, 130),
                point("broker", 500, 110)));
    assertEquals(1, comparisons.size());
    assertEquals(3, comparisons.getFirst().rounds().size());
    assertEquals(
        List.of(50.0, 100.0, 20.0),
        comparisons.getFirst().rounds().stream()
            .map(round -> CPU.of(round.a()) - CPU.of(round.b()))
            .toList());
  }

  @Test
  void onlyRatesThatWereMeasuredBothWaysAreCompared() {
    var comparisons =
        compared(
            List.of(point("proxy", 500, 1), point("proxy", 1000, 1), point("broker", 1000, 3)));
    var elsewhere = builder("broker", 1000, 3, "").folder("other").build();
    assertEquals(List.of(), compared(List.of(point("proxy", 1000, 1), elsewhere)));
    assertEquals(1000, comparisons.getFirst().ratePerSec());
    assertEquals(-2, comparisons.getFirst().estimate(CPU).difference());
    assertEquals(1, comparisons.size());
  }

  @Test
  void theRoundsOfAScriptCountAsItPairedThem() {
    var document =
        """
        {"kind": "comparison", "plan": {"a": {"name": "old"}, "b": {"name": "new"}},
         "results": [
           {"ratePerSec": 700, "points": [{"a": "old-700-2", "b": "new-700-2"}]},
           {"ratePerSec": 900, "points": []}]}
        """;
    var documents = Map.of("out", Json.mapper().readTree(document));
    var points =
        List.of(
            named("old-700-1", 50),
            named("new-700-1", 90),
            named("new-700-2", 30),
            named("old-700-2", 70));
    var comparisons =
        Comparisons.in(new Measured(points, Map.of(), documents, Map.of(), Map.of(), List.of()));
    assertEquals(1, comparisons.size(), "nothing was measured at 900/s");
    var one = comparisons.getFirst();
    assertEquals(List.of("old", "new"), List.of(one.nameA(), one.nameB()));
    assertEquals(40, one.estimate(CPU).difference());
    assertFalse(one.isOfProxy());
  }

  @ParameterizedTest
  @ValueSource(
      strings = {
        "\"config\": \"config rate=500 push-batch=50\"",
        "\"config\": \"\"",
        "\"capCpus\": 2",
        "\"plans\": {\"free\": 4}",
        "\"cell\": {\"home\": \"/other\"}"
      })
  void pointsThatDifferInMoreThanTheirTargetAreNotPaired(String field) {
    var other = builder("broker", 500, 100, ", " + field).build();
    assertEquals(List.of(), compared(List.of(point("proxy", 500, 900), other)));
  }

  @Test
  void pointsThatAreNotComparedSayWhatTheyDifferIn() {
    var proxy = point("proxy", 500, 900);
    assertEquals(
        "the points differ in -rate (500 or 700), the CPU cap (– or 2)",
        obstacle(proxy, builder("broker", 700, 100, ", \"capCpus\": 2").build()));
    assertEquals(
        "the points differ in their folder (out or other)",
        obstacle(proxy, builder("broker", 500, 100, "").folder("other").build()));
  }

  @Test
  void aPairARepeatAndALadderNeedNoExplanation() {
    var proxy = point("proxy", 500, 900);
    assertEquals("", obstacle(proxy, point("broker", 500, 100)));
    assertEquals("", obstacle(proxy, point("proxy", 500, 100)));
    assertEquals("", obstacle(proxy, point("proxy", 700, 100)));
  }

  private static String obstacle(Point... points) {
    var measured = PointBuilder.measured(List.of(points));
    return Comparisons.obstacle(measured, Comparisons.in(measured)).orElse("");
  }

  private static List<Comparison> compared(List<Point> points) {
    return Comparisons.in(PointBuilder.measured(points));
  }

  private static Point named(String runId, int micros) {
    return PointBuilder.named(runId)
        .summary(
            "{\"verdict\": \"PASS\", \"target\": \"proxy\", \"cellCpuMicrosPerMessage\": %d}"
                .formatted(micros))
        .build();
  }

  private static Point point(String target, int rate, int micros) {
    return builder(target, rate, micros, "").build();
  }

  private static PointBuilder builder(String target, int rate, int micros, String more) {
    return PointBuilder.named(target)
        .summary(
            """
            {"verdict": "PASS", "target": "%1$s", "cellCpuMicrosPerMessage": %3$d,
             "config": "config target=%1$s rate=%2$d push-batch=1 run-id=r%3$d url=http://%1$s"%4$s}\
            """
                .formatted(target, rate, micros, more));
  }
}

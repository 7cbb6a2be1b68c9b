package dev.queencell.measure.series;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import dev.queencell.cell.output.Json;
import dev.queencell.measure.PointBuilder;
import dev.queencell.measure.point.Point;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Test;

class ComparisonsTest {
  private static final Metric CPU = Metric.CELL_CPU;

  @Test
  void differencesAreTakenWithinRoundsBeforeTheirMedian() {
    // Of the medians the difference would be 150 - 110 = 40.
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
    assertEquals(new Spread(50, 20, 100, 3), comparisons.getFirst().difference(CPU));
    assertEquals(new Spread(150, 130, 900, 3), comparisons.getFirst().a(CPU));
  }

  @Test
  void onlyRatesThatWereMeasuredBothWaysAreCompared() {
    var comparisons =
        compared(
            List.of(point("proxy", 500, 1), point("proxy", 1000, 1), point("broker", 1000, 3)));
    assertTrue(
        compared(
                List.of(
                    point("proxy", 1000, 1),
                    PointBuilder.named("elsewhere")
                        .folder("other")
                        .summary("{\"target\": \"broker\", \"offeredPerSec\": 1000}")
                        .build()))
            .isEmpty());
    assertEquals(1000, comparisons.getFirst().ratePerSec());
    assertEquals(-2, comparisons.getFirst().difference(CPU).median());
    assertEquals(1, comparisons.size());
  }

  @Test
  void theRoundsOfAScriptCountAsItPairedThem() {
    var document =
        """
        {"kind": "comparison", "plan": {"a": {"name": "old"}, "b": {"name": "new"}},
         "results": [
           {"ratePerSec": 700, "discardedRounds": 1, "points": [{"a": "old-700-2", "b": "new-700-2"}]},
           {"ratePerSec": 900, "discardedRounds": 0, "points": []}]}
        """;
    var documents = Map.of("out", Json.mapper().readTree(document));
    var points =
        List.of(
            named("old-700-1", 50),
            named("new-700-1", 90),
            named("new-700-2", 30),
            named("old-700-2", 70));
    var comparisons = Comparisons.in(new Measured(points, Map.of(), documents, List.of()));
    assertEquals(1, comparisons.size(), "nothing was measured at 900/s");
    var one = comparisons.getFirst();
    assertEquals(List.of("old", "new"), List.of(one.nameA(), one.nameB()));
    assertEquals(new Spread(40, 40, 40, 1), one.difference(CPU));
    assertEquals(1, one.discarded());
    assertFalse(one.isOfProxy());
  }

  @Test
  void whatARequestCostsTheCellIsTheDifferenceOverTheRequestsOfAMessage() {
    var through =
        PointBuilder.named("through")
            .summary(
                """
                {"target": "proxy", "offeredPerSec": 500, "cellCpuMicrosPerMessage": 500,
                 "proxyRequestsPerMessage": 2}""")
            .build();
    var comparison = compared(List.of(through, point("broker", 500, 300))).getFirst();
    assertTrue(comparison.isOfProxy());
    assertEquals(100, comparison.cellCpuPerProxyRequest().median());
  }

  private static List<Comparison> compared(List<Point> points) {
    return Comparisons.in(PointBuilder.measured(points));
  }

  private static Point named(String runId, int micros) {
    return PointBuilder.named(runId)
        .summary("{\"target\": \"proxy\", \"cellCpuMicrosPerMessage\": %d}".formatted(micros))
        .build();
  }

  private static Point point(String target, int rate, int micros) {
    return PointBuilder.named(target)
        .summary(
            "{\"target\": \"%s\", \"offeredPerSec\": %d.02, \"cellCpuMicrosPerMessage\": %d}"
                .formatted(target, rate, micros))
        .build();
  }
}

package dev.queencell.measure.figure;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import dev.queencell.measure.PointBuilder;
import dev.queencell.measure.figure.Series.Mark;
import dev.queencell.measure.point.Point;
import dev.queencell.measure.series.Climb;
import dev.queencell.measure.series.Measured;
import dev.queencell.measure.series.Rung;
import dev.queencell.platform.Json;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Test;

class LadderFigureTest {
  private static final String JUDGED =
      """
      {"kind": "ladder", "plan": {"target": "proxy", "p99LimitMs": 1000.0},
       "ceiling": {"text": "ceiling 500/s, limited by latency"},
       "rungs": [
         {"ratePerSec": 1000, "runId": "rate-1000", "failure": "p99 2003 ms over 1000 ms",
          "deliveredPerSec": 998, "p99Ms": 2003, "cellCpuMicrosPerMessage": 300},
         {"ratePerSec": 500, "runId": "rate-500_2", "failure": null,
          "deliveredPerSec": 499.5, "p99Ms": 20, "cellCpuMicrosPerMessage": 400}]}
      """;

  @Test
  void aLadderNeedsTwoRatesOfOneTarget() {
    assertTrue(
        Climb.of(PointBuilder.measured(List.of(point("proxy", 500), point("proxy", 500))))
            .isEmpty());
    var ladders =
        Climb.of(
            PointBuilder.measured(
                List.of(point("proxy", 1000), point("proxy", 500), point("broker", 500))));
    assertEquals(1, ladders.size());
    assertFalse(ladders.getFirst().isJudged());
    assertEquals(List.of(500.0, 1000.0), rates(ladders.getFirst()));
  }

  @Test
  void pointsOfOtherShapesAreNoStepsOfALadder() {
    var one = configured("mode=openloop push-batch=100 run-id=a rate=500 verify=true", 500);
    var two = configured("mode=openloop push-batch=100 run-id=b rate=900 verify=true", 900);
    var other = configured("mode=openloop push-batch=1 run-id=c rate=700 verify=true", 700);
    assertTrue(Climb.of(PointBuilder.measured(List.of(one, other))).isEmpty());
    assertEquals(
        List.of(500.0, 900.0),
        rates(Climb.of(PointBuilder.measured(List.of(one, other, two))).getFirst()));
  }

  private static Point configured(String config, int rate) {
    return PointBuilder.named("broker-" + rate)
        .summary("{\"target\": \"broker\", \"offeredPerSec\": %d}".formatted(rate))
        .record(Json.object().put("config", config))
        .build();
  }

  @Test
  void theStepsOfAScriptCountAsItJudgedThem() {
    // A try that was cut short lies there, too, and is no step.
    var ladders = judged(List.of(point("proxy", 500), point("proxy", 700), point("broker", 9)));
    assertEquals(1, ladders.size());
    var ladder = ladders.getFirst();
    assertTrue(ladder.isJudged());
    assertEquals("ceiling 500/s, limited by latency", ladder.ceiling());
    assertEquals(List.of(500.0, 1000.0), rates(ladder));
    assertEquals("", ladder.rungs().getFirst().failure());
    assertEquals("p99 2003 ms over 1000 ms", ladder.rungs().getLast().failure());
  }

  @Test
  void theFigureRingsWhatDidNotPassAndDrawsTheLimit() {
    var panes = LadderFigure.of(judged(List.of(point("proxy", 500)))).panes();
    var rings =
        panes.getFirst().series().stream().filter(one -> one.mark() == Mark.SCATTER).toList();
    assertEquals(List.of(new Series.Dot(1000, 998)), rings.getFirst().dots());
    var limits = panes.get(1).series().stream().filter(one -> one.mark() == Mark.LIMIT).toList();
    assertEquals(1000, limits.getFirst().dots().getFirst().y());
  }

  @Test
  void twoLaddersOfOneTargetAreDistinguished() {
    var figure =
        LadderFigure.of(
            List.of(
                new Climb("/out/old", "proxy", "", Double.NaN, steps()),
                new Climb("/out/new", "proxy", "", Double.NaN, steps())));
    var names = figure.panes().getFirst().series().stream().map(Series::name).toList();
    assertEquals(List.of("proxy old", "proxy new", "offered"), names);
    var colours = figure.panes().getFirst().series().stream().map(Series::colour).distinct();
    assertEquals(3, colours.count());
  }

  private static List<Rung> steps() {
    return List.of(new Rung(500, point("proxy", 500), ""), new Rung(900, point("proxy", 900), ""));
  }

  private static List<Climb> judged(List<Point> points) {
    var document = Json.mapper().readTree(JUDGED);
    return Climb.of(
        new Measured(points, Map.of("out", document), Map.of(), Map.of(), Map.of(), List.of()));
  }

  private static List<Double> rates(Climb ladder) {
    return ladder.rungs().stream().map(Rung::ratePerSec).toList();
  }

  private static Point point(String target, int rate) {
    return PointBuilder.named(target + "-" + rate)
        .summary(
            "{\"target\": \"%s\", \"offeredPerSec\": %d.02, \"deliveredPerSec\": %d}"
                .formatted(target, rate, rate))
        .build();
  }
}

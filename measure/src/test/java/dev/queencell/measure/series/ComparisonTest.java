package dev.queencell.measure.series;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import dev.queencell.measure.point.Point;
import java.util.List;
import org.junit.jupiter.api.Test;
import tools.jackson.databind.node.ObjectNode;

class ComparisonTest {
  /** The machine gets slower from round to round by more than the sides differ. */
  private static final List<Comparison.Round> DRIFTING =
      List.of(round(300, 200, 2), round(510, 400, 2), round(720, 600, 2));

  @Test
  void aDifferenceIsTakenWithinARoundSoThatDriftDoesNotBlurIt() {
    var comparison = Comparison.of(500, "proxy", "broker", DRIFTING);
    assertEquals(new Spread(510, 300, 720, 3), comparison.a(Metric.CELL_CPU));
    assertEquals(new Spread(400, 200, 600, 3), comparison.b(Metric.CELL_CPU));
    assertEquals(new Spread(110, 100, 120, 3), comparison.difference(Metric.CELL_CPU));
  }

  @Test
  void whatARequestAddsIsTheDifferenceOverTheProxysRequests() {
    assertEquals(
        new Spread(55, 50, 60, 3),
        Comparison.of(500, "proxy", "broker", DRIFTING).cellCpuPerProxyRequest());
  }

  @Test
  void aRoundCountsOnlyWhenBothVerdictsPass() {
    var losing =
        new Comparison.Round(
            point(Points.passing(500).put("verdict", "FAIL")), point(Points.passing(500)));
    var comparison = Comparison.of(500, "proxy", "broker", List.of(losing, round(300, 200, 2)));
    assertEquals(1, comparison.rounds().size());
    assertEquals(1, comparison.discarded());
    assertEquals(new Spread(100, 100, 100, 1), comparison.difference(Metric.CELL_CPU));
  }

  @Test
  void aQuotaIsNotBilledToTheProxy() {
    var broker = point(Points.passing(500).put("target", "broker"));
    var limited = point(Points.passing(500).put("target", "proxy").put("limitedBy", "quota"));
    var refused =
        point(Points.passing(500).put("target", "proxy").put("verdict", "PASS (enforced)"));
    var rounds =
        List.of(new Comparison.Round(limited, broker), new Comparison.Round(refused, broker));
    var comparison = Comparison.of(500, "proxy", "broker", rounds);
    assertEquals(List.of(), comparison.rounds());
    var text = CompareText.render(2, List.of(comparison));
    assertTrue(text.contains("2 rounds don't count: a quota refused"), text);
    assertTrue(!text.contains("the proxy at") && !text.contains("not PASS"), text);
    var twoPlans = List.of(new Comparison.Round(limited, refused));
    assertEquals(twoPlans, Comparison.of(500, "a", "b", twoPlans).rounds());
  }

  @Test
  void whatOneSideDoesNotKnowHasNoDifference() {
    var comparison = Comparison.of(500, "proxy", "broker", DRIFTING);
    assertEquals(0, comparison.difference(Metric.PROXY_REQUEST_CPU).rounds());
    assertEquals(3, comparison.a(Metric.PROXY_REQUEST_CPU).rounds());
  }

  @Test
  void theCostOfTheProxyIsReportedOnlyWhereOneSideGoesThroughIt() {
    var text = CompareText.render(3, List.of(Comparison.of(500, "proxy", "broker", DRIFTING)));
    assertTrue(
        text.contains(
            "the proxy at 500/s: 58.0 (58.0..58.0) CPU µs per request of its own, 55.0 (50.0..60.0)"
                + " of the cell; latency p50 0.0 (0.0..0.0) ms, p99 0.0 (0.0..0.0) ms more"),
        text);
    assertTrue(text.contains("cell CPU µs/msg       510 (300..720)"), text);
    var same = List.of(new Comparison.Round(DRIFTING.getFirst().a(), DRIFTING.getFirst().a()));
    assertTrue(
        !CompareText.render(3, List.of(Comparison.of(500, "proxy", "broker", same)))
            .contains("the proxy at"));
  }

  private static Comparison.Round round(double cpuA, double cpuB, double requests) {
    var a = Points.passing(500).put("cellCpuMicrosPerMessage", cpuA).put("target", "proxy");
    a.put("proxyRequestsPerMessage", requests).put("proxyCpuMicrosPerRequest", 58);
    var b = Points.passing(500).put("cellCpuMicrosPerMessage", cpuB).put("target", "broker");
    b.putNull("proxyCpuMicrosPerRequest");
    return new Comparison.Round(point(a), point(b));
  }

  private static Point point(ObjectNode summary) {
    return Point.of("p", summary);
  }
}

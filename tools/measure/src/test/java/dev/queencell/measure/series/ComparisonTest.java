package dev.queencell.measure.series;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import dev.queencell.measure.point.Point;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.Test;
import tools.jackson.databind.node.ObjectNode;

class ComparisonTest {
  /** The machine gets slower from round to round by more than the sides differ. */
  private static final List<Comparison.Round> DRIFTING =
      List.of(round(300, 200, 2), round(510, 400, 2), round(720, 600, 2));

  @Test
  void aDifferenceIsTakenWithinARoundSoThatDriftDoesNotBlurIt() {
    var comparison = new Comparison(500, "proxy", "broker", DRIFTING);
    var cpu = comparison.estimate(Metric.CELL_CPU);
    assertEquals("+110 ± 25 µs", cpu.differenceText(" µs"));
    assertEquals(List.of(510.0, 400.0), List.of(cpu.a(), cpu.b()));
  }

  @Test
  void aRoundCountsOnlyWhenBothVerdictsPassAndBothSidesHoldTheRate() {
    var good = point(Points.passing(500));
    var rounds =
        List.of(
            new Comparison.Round(point(Points.passing(500).put("verdict", "FAIL")), good),
            new Comparison.Round(point(Points.falling(500, 0)), good),
            new Comparison.Round(good, point(Points.late(500, 9_000))),
            round(300, 200, 2));
    var comparison = new Comparison(500, "proxy", "broker", rounds);
    assertEquals(100, comparison.estimate(Metric.CELL_CPU).difference());
    var text = CompareText.render(4, List.of(comparison));
    assertTrue(text.contains("Left out 1 of 4 rounds: a verdict is not PASS."), text);
    assertTrue(text.contains("Left out 2 of 4 rounds: the rate was not held"), text);
    assertTrue(text.endsWith("(95% confidence, 1 round, 3 more left out).\n"), text);
  }

  @Test
  void aQuotaIsNotBilledToTheProxy() {
    var broker = point(Points.passing(500).put("target", "broker"));
    var limited = point(Points.passing(500).put("target", "proxy").put("limitedBy", "quota"));
    var refused =
        point(Points.passing(500).put("target", "proxy").put("verdict", "PASS (enforced)"));
    var rounds =
        List.of(new Comparison.Round(limited, broker), new Comparison.Round(refused, broker));
    var comparison = new Comparison(500, "proxy", "broker", rounds);
    assertEquals(List.of(), comparison.rounds());
    var text = CompareText.render(2, List.of(comparison));
    assertTrue(text.contains("Left out 2 of 2 rounds: a quota refused"), text);
    assertTrue(!text.contains("proxy adds") && !text.contains("not PASS"), text);
    var twoPlans = List.of(new Comparison.Round(limited, refused));
    assertEquals(twoPlans, new Comparison(500, "a", "b", twoPlans).rounds());
  }

  @Test
  void whatOneSideDoesNotKnowHasNoDifference() {
    var comparison = new Comparison(500, "proxy", "broker", DRIFTING);
    assertEquals(0, comparison.estimate(Metric.PROXY_REQUEST_CPU).rounds());
  }

  @Test
  void theProxyIsBilledOnlyWhereTheSidesDifferInNothingElse() {
    var text = CompareText.render(3, List.of(new Comparison(500, "a", "b", DRIFTING)));
    assertTrue(!text.contains("of that, the proxy") && !text.contains("per request"), text);
    assertTrue(text.contains("the proxy adds 110 ± 25 µs of CPU per message"), text);

    var other = CompareText.render(3, List.of(configured("push-batch=1", "push-batch=50")));
    assertTrue(other.contains("with -push-batch 50 broker, -push-batch 1 proxy adds 110"), other);
    assertTrue(!other.contains("the proxy adds") && other.contains("of that, the proxy"), other);
  }

  @Test
  void aCheaperSideSavesAndUnnamedSidesAreCalledByWhatTheyDifferIn() {
    var rounds = new ArrayList<Comparison.Round>();
    for (int cpu : List.of(100, 101, 102)) {
      var a = Points.passing(500).put("config", "config auto-ack=true run-id=a note='x y=1'");
      var b = Points.passing(500).put("config", "config auto-ack=false run-id=b note=''");
      a.put("cellCpuMicrosPerMessage", 3 * cpu);
      b.put("cellCpuMicrosPerMessage", 4 * cpu);
      rounds.add(new Comparison.Round(point(a), point(b)));
    }
    assertEquals(
        "At 500 messages/s, compared with -auto-ack=false, -auto-ack saves 101.0 ± 2.5 µs of CPU per"
            + " message (25% of the cell’s CPU); no difference found in median latency (0.00 to"
            + " 0.00 ms), p99 latency (0.0 to 0.0 ms), commits per message (0.000 to 0.000) or WAL"
            + " per message (0 to 0 B) (95% confidence, 3 rounds).",
        CompareText.sentence(new Comparison(500, "a", "b", rounds)));
  }

  @Test
  void theSentenceNamesWalAndCommitsThatDifferAndTheRangeOfACostThatDoesNot() {
    var rounds = new ArrayList<Comparison.Round>();
    for (int noise : List.of(-10, 0, 10)) {
      var a = Points.passing(500).put("cellCpuMicrosPerMessage", 1_005 + noise);
      a.put("walBytesPerMessage", 726 + noise).put("commitsPerMessage", 0.4);
      rounds.add(new Comparison.Round(point(a), point(Points.passing(500))));
    }
    var sentence = CompareText.sentence(new Comparison(500, "dedup", "plain", rounds));
    assertTrue(
        sentence.contains(
            "dedup adds 126 ± 25 B of WAL per message (+21%), and saves 0.100 ± 0.000 commits per"
                + " message (−20%); no difference found in CPU per message (−20 to +30 µs), "),
        sentence);
  }

  private static Comparison configured(String a, String b) {
    var rounds =
        DRIFTING.stream()
            .map(round -> new Comparison.Round(with(round.a(), a), with(round.b(), b)))
            .toList();
    return new Comparison(500, "a", "b", rounds);
  }

  private static Point with(Point point, String config) {
    return point(((ObjectNode) point.summary()).deepCopy().put("config", config));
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

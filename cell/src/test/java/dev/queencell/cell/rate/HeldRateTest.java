package dev.queencell.cell.rate;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;

import dev.queencell.platform.Json;
import org.junit.jupiter.api.Test;
import tools.jackson.databind.node.ObjectNode;

class HeldRateTest {
  private static ObjectNode record(int deliveredPerSec, int shed, int p99Ms) {
    var record = Json.object().put("steadySeconds", 10).put("offeredPerSec", 100);
    record.put("achievedPushPerSec", 100).put("deliveredPerSec", deliveredPerSec);
    record.putObject("steadyTotals").put("shed", shed);
    record.putObject("latencyMs").put("p99", p99Ms);
    return record;
  }

  private static String judged(ObjectNode record) {
    return HeldRate.of(record::path).text();
  }

  @Test
  void aSlowRampIsStatedBesideAHeldRate() {
    var held = "rate held (achieved 100.0% of offered, shed 0.0%, p99 627.0 ms), ";
    assertEquals(
        held + "SLOW RAMP (worst latency 4700.0 ms)",
        judged(record(100, 0, 627).put("rampMaxLatencyMs", 4700)));
    assertEquals(
        held + "ramp ok (worst latency 900.0 ms)",
        judged(record(100, 0, 627).put("rampMaxLatencyMs", 900)));
  }

  @Test
  void aBacklogSheddingAndLatencyEachMissTheRate() {
    assertEquals(
        "rate held (achieved 99.0% of offered, shed 0.0%, p99 40.0 ms)", judged(record(99, 0, 40)));
    assertEquals(
        "RATE NOT HELD (achieved 90.0% of offered, shed 0.0%, p99 40.0 ms)",
        judged(record(90, 0, 40)));
    assertEquals(
        "RATE NOT HELD (achieved 99.0% of offered, shed 1.0%, p99 40.0 ms)",
        judged(record(99, 10, 40)));
    assertEquals(
        "RATE NOT HELD (achieved 99.0% of offered, shed 0.0%, p99 2000.0 ms)",
        judged(record(99, 0, 2000)));
    assertEquals("rate unknown", judged(Json.object()));
  }

  @Test
  void withoutDeliveriesOnlyARunWithoutConsumersHoldsItsRate() {
    var nothingCame = record(0, 0, 0).putNull("latencyMs");
    assertEquals(
        "RATE NOT HELD (achieved 0.0% of offered, shed 0.0%, p99 ? ms)", judged(nothingCame));
    assertEquals(
        "rate held (achieved 100.0% of offered, shed 0.0%, no consumers)",
        judged(nothingCame.put("pushOnly", true)));
  }

  @Test
  void aClosedLoopNeitherHoldsNorMissesARate() {
    var rate = HeldRate.of(record(50, 0, 5000).put("mode", "max")::path);
    assertFalse(rate.isHeld());
    assertFalse(rate.isMissed());
    assertEquals("no fixed rate (closed loop)", rate.text());
  }
}

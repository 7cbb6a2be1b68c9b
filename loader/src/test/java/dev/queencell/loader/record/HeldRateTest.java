package dev.queencell.loader.record;

import static org.junit.jupiter.api.Assertions.assertEquals;

import dev.queencell.platform.Json;
import org.junit.jupiter.api.Test;

class HeldRateTest {
  private static String judged(int deliveredPerSec, int shed, int p99Ms) {
    var record = Json.object().put("steadySeconds", 10).put("offeredPerSec", 100);
    record.put("achievedPushPerSec", 100).put("deliveredPerSec", deliveredPerSec);
    record.putObject("steadyTotals").put("shed", shed);
    record.putObject("latencyMs").put("p99", p99Ms);
    return HeldRate.of(record).text();
  }

  @Test
  void aSlowRampIsStatedBesideAHeldRate() {
    var held = "rate held (achieved 100.0% of offered, shed 0.0%, p99 627.0 ms), ";
    assertEquals(
        held + "SLOW RAMP (worst latency 4700.0 ms)", new HeldRate(1, 0, 627, 4700).text());
    assertEquals(held + "ramp ok (worst latency 900.0 ms)", new HeldRate(1, 0, 627, 900).text());
  }

  @Test
  void aBacklogSheddingAndLatencyEachMissTheRate() {
    assertEquals(
        "rate held (achieved 99.0% of offered, shed 0.0%, p99 40.0 ms)", judged(99, 0, 40));
    assertEquals(
        "RATE NOT HELD (achieved 90.0% of offered, shed 0.0%, p99 40.0 ms)", judged(90, 0, 40));
    assertEquals(
        "RATE NOT HELD (achieved 99.0% of offered, shed 1.0%, p99 40.0 ms)", judged(99, 10, 40));
    assertEquals(
        "RATE NOT HELD (achieved 99.0% of offered, shed 0.0%, p99 2000.0 ms)", judged(99, 0, 2000));
    assertEquals("rate unknown", HeldRate.of(Json.object()).text());
  }
}

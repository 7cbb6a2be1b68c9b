package dev.queencell.measure.summary;

import static org.junit.jupiter.api.Assertions.assertEquals;

import org.junit.jupiter.api.Test;

class LimitTest {
  private static final double OFFERED = 1_000;

  private static String limit(
      boolean saturated, double delivered, double refused, double throttled, double cores) {
    return Limit.of(
            new Limit.Evidence(
                delivered >= 970,
                saturated,
                true,
                OFFERED,
                delivered,
                refused,
                committing(0.9),
                throttled,
                cores,
                1))
        .word();
  }

  @Test
  void aSaturatedLoaderIsTheLimitOnlyOfACellThatFellBehindWithCpuToSpare() {
    assertEquals("loader", limit(true, 500, 0, 0.19, 0.89));
    assertEquals("nothing", limit(true, 1_000, 0, 0.1, 0.5));
    assertEquals("cpu-cap", limit(true, 500, 0, 0.9, 1));
    assertEquals("quota", limit(true, 600, 400, 0.0, 0.5));
  }

  @Test
  void withoutACapASaturatedLoaderOnAFullMachineIsTheLimit() {
    var full =
        new Limit.Evidence(
            false, true, false, OFFERED, 500, 0, committing(0.9), Double.NaN, 1.9, 2);
    assertEquals(Limit.LOADER, Limit.of(full));
    var calm =
        new Limit.Evidence(
            false, false, false, OFFERED, 500, 0, committing(0.9), Double.NaN, 1.9, 2);
    assertEquals(Limit.CPU_CAP, Limit.of(calm));
  }

  @Test
  void aPointThatHoldsItsRateIsLimitedByNothingOnlyBelowItsCap() {
    assertEquals("nothing", limit(false, 970, 0, 0.19, 0.89));
    assertEquals("commits", limit(false, 969, 0, 0.19, 0.89));
    assertEquals("cpu-cap", limit(false, 1_000, 0, 0.92, 0.99));
    assertEquals("cpu-cap", limit(false, 1_000, 1, 0.92, 0.99));
  }

  @Test
  void refusalsThatExplainHalfOfTheShortfallAreTheQuota() {
    assertEquals("quota", limit(false, 600, 200, 0.5, 1));
    assertEquals("cpu-cap", limit(false, 600, 199, 0.5, 1));
  }

  @Test
  void throttlingOrAFullCapIsTheCap() {
    assertEquals("cpu-cap", limit(false, 500, 0, 0.2, 0.5));
    assertEquals("cpu-cap", limit(false, 500, 0, 0.0, 0.9));
  }

  @Test
  void commitsAreTheLimitOnlyOfACellThatDeliveredAndWaitedForThem() {
    assertEquals("commits", limit(false, 500, 0, 0.19, 0.89));
    assertEquals("unknown", limit(false, 0, 0, 0.19, 0.89));
    var quickCommits =
        new Limit.Evidence(false, false, true, OFFERED, 500, 0, committing(0.49), 0.0, 0.4, 1);
    assertEquals(Limit.UNKNOWN, Limit.of(quickCommits));
  }

  @Test
  void withoutAnOfferedRateTheCellAlwaysHasALimit() {
    var closedLoop =
        new Limit.Evidence(false, false, true, 9_000, 9_000, 0, committing(0.9), 0.0, 0.4, 1);
    assertEquals(Limit.COMMITS, Limit.of(closedLoop));
  }

  @Test
  void aCellThatWaitedForACpuOrForMemoryIsNotLimitedByItsSlowCommits() {
    assertEquals(Limit.CPU_WAIT, behind(new Limit.Waits(0.9, 0.79, 0)));
    assertEquals(Limit.MEMORY, behind(new Limit.Waits(0.9, 0.1, 0.6)));
    assertEquals(Limit.UNKNOWN, behind(new Limit.Waits(0.6, 0.4, 0)));
    assertEquals(Limit.COMMITS, behind(new Limit.Waits(0.9, 0.1, 0)));
  }

  private static Limit behind(Limit.Waits waits) {
    return Limit.of(new Limit.Evidence(false, false, true, OFFERED, 500, 0, waits, 0, 0.4, 1));
  }

  private static Limit.Waits committing(double share) {
    return new Limit.Waits(share, Double.NaN, Double.NaN);
  }

  @Test
  void whatIsNotKnownDecidesNothing() {
    var blind =
        new Limit.Evidence(
            false,
            false,
            true,
            OFFERED,
            500,
            0,
            committing(Double.NaN),
            Double.NaN,
            Double.NaN,
            Double.NaN);
    assertEquals(Limit.UNKNOWN, Limit.of(blind));
  }
}

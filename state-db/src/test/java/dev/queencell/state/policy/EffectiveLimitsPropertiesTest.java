package dev.queencell.state.policy;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertNull;
import static org.junit.jupiter.api.Assertions.assertTrue;

import dev.queencell.api.plan.PlanLimit;
import dev.queencell.platform.Json;
import java.util.EnumMap;
import java.util.Map;
import net.jqwik.api.Arbitraries;
import net.jqwik.api.Arbitrary;
import net.jqwik.api.Example;
import net.jqwik.api.ForAll;
import net.jqwik.api.Property;
import net.jqwik.api.Provide;
import net.jqwik.api.constraints.LongRange;

class EffectiveLimitsPropertiesTest {
  @Property
  void withoutOverridesThePlanStands(@ForAll("plans") Map<PlanLimit, Long> plan) {
    assertEquals(withBursts(plan), EffectiveLimits.of(plan, null));
    assertEquals(withBursts(plan), EffectiveLimits.of(plan, Json.object()));
  }

  @Property
  void nullLiftsALimitWhateverThePlanSays(
      @ForAll("plans") Map<PlanLimit, Long> plan, @ForAll("plainLimits") PlanLimit limit) {
    var merged = EffectiveLimits.of(plan, Json.object().putNull(limit.column()));
    assertFalse(merged.containsKey(limit));
  }

  @Property
  void aNumberWinsOverThePlan(
      @ForAll("plans") Map<PlanLimit, Long> plan,
      @ForAll PlanLimit limit,
      @ForAll @LongRange(min = 0, max = Long.MAX_VALUE) long number) {
    var merged = EffectiveLimits.of(plan, Json.object().put(limit.column(), number));
    assertEquals(number < limit.min() ? plan.get(limit) : Long.valueOf(number), merged.get(limit));
  }

  @Property
  void anythingElseKeepsThePlansValueAndIsNeverZero(
      @ForAll("plans") Map<PlanLimit, Long> plan,
      @ForAll("plainLimits") PlanLimit limit,
      @ForAll("nonsense") String json) {
    var overrides = Json.object();
    overrides.set(limit.column(), Json.mapper().readTree(json));
    assertEquals(plan.get(limit), EffectiveLimits.of(plan, overrides).get(limit));
  }

  @Property
  void anOverrideOfOneLimitLeavesTheOthersAlone(
      @ForAll("plans") Map<PlanLimit, Long> plan,
      @ForAll("plainLimits") PlanLimit limit,
      @ForAll @LongRange(min = 0) long number) {
    var merged = EffectiveLimits.of(plan, Json.object().put(limit.column(), number));
    merged.remove(limit);
    var expected = withBursts(plan);
    expected.remove(limit);
    assertEquals(expected, merged);
  }

  @Example
  void aRateWithoutABurstMayBurstToTwoSecondsWorth() {
    var merged = EffectiveLimits.of(Map.of(PlanLimit.MAX_REQ_PER_SEC, 7L), null);
    assertEquals(14L, merged.get(PlanLimit.REQ_BURST));
    assertNull(merged.get(PlanLimit.MSGS_BURST));
  }

  @Property
  void nullLowersNoLimitOfThePlan(
      @ForAll("plans") Map<PlanLimit, Long> plan, @ForAll PlanLimit limit) {
    var before = EffectiveLimits.of(plan, null).getOrDefault(limit, Long.MAX_VALUE);
    var merged = EffectiveLimits.of(plan, Json.object().putNull(limit.column()));
    assertTrue(merged.getOrDefault(limit, Long.MAX_VALUE) >= before);
  }

  @Example
  void aHugeRateDoesNotOverflowItsBurst() {
    var merged = EffectiveLimits.of(Map.of(PlanLimit.MAX_REQ_PER_SEC, Long.MAX_VALUE - 1), null);
    assertEquals(Long.MAX_VALUE, merged.get(PlanLimit.REQ_BURST));
  }

  /** Any plan: each limit is there or not. */
  @Provide
  Arbitrary<Map<PlanLimit, Long>> plans() {
    return Arbitraries.maps(
        Arbitraries.of(PlanLimit.class), Arbitraries.longs().between(0, 1L << 40));
  }

  /** The limits that no other limit is derived from, nor derived themselves. */
  @Provide
  Arbitrary<PlanLimit> plainLimits() {
    return Arbitraries.of(
        PlanLimit.MAX_QUEUES,
        PlanLimit.MAX_PARTITIONS_PER_QUEUE,
        PlanLimit.MAX_PARKED_POPS,
        PlanLimit.MAX_PAYLOAD_BYTES,
        PlanLimit.MAX_BATCH_ITEMS,
        PlanLimit.MAX_RETAINED_BYTES,
        PlanLimit.MAX_RETENTION_SECONDS,
        PlanLimit.MONTHLY_MSGS_QUOTA);
  }

  @Provide
  Arbitrary<String> nonsense() {
    return Arbitraries.of(
        "\"5\"",
        "\"\"",
        "true",
        "false",
        "[]",
        "[7]",
        "{}",
        "-1",
        "0.5",
        "1e300",
        "9223372036854775808");
  }

  private static Map<PlanLimit, Long> withBursts(Map<PlanLimit, Long> plan) {
    var expected = new EnumMap<PlanLimit, Long>(PlanLimit.class);
    expected.putAll(plan);
    addBurst(expected, PlanLimit.MAX_REQ_PER_SEC, PlanLimit.REQ_BURST);
    addBurst(expected, PlanLimit.MAX_MSGS_PER_SEC, PlanLimit.MSGS_BURST);
    return expected;
  }

  private static void addBurst(Map<PlanLimit, Long> limits, PlanLimit rate, PlanLimit burst) {
    if (limits.containsKey(rate)) {
      limits.putIfAbsent(burst, 2 * limits.get(rate));
    }
  }
}

package dev.queencell.proxy.edge;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import dev.queencell.api.plan.PlanLimit;
import dev.queencell.proxy.body.Messages;
import dev.queencell.proxy.directory.ClusterLimits;
import dev.queencell.proxy.directory.ClusterStatus;
import dev.queencell.proxy.directory.ClusterView;
import dev.queencell.proxy.directory.StateUnavailableException;
import dev.queencell.proxy.directory.TestLimits;
import dev.queencell.proxy.limit.Allowance;
import dev.queencell.proxy.limit.Allowance.Purpose;
import dev.queencell.proxy.limit.CellUse;
import dev.queencell.proxy.limit.Denial;
import dev.queencell.proxy.limit.Inventory;
import dev.queencell.proxy.metrics.EdgeMetrics;
import dev.queencell.proxy.upstream.BrokerAddress;
import dev.queencell.proxy.upstream.CellBrokers;
import java.nio.charset.StandardCharsets;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Deque;
import java.util.List;
import java.util.Optional;
import java.util.Random;
import java.util.Set;
import java.util.UUID;
import java.util.function.LongSupplier;
import net.jqwik.api.ForAll;
import net.jqwik.api.Property;
import net.jqwik.api.constraints.IntRange;
import org.junit.jupiter.api.Test;
import tools.jackson.databind.node.MissingNode;

/**
 * Tests that the rate limiter makes the same decisions in shadow mode, which only records them, as
 * when it enforces them.
 */
class ShadowModeTest {
  private static final Inventory NOTHING = (_, _) -> Optional.of(MissingNode.getInstance());

  /** A manual clock that the enforcing and the shadow limiter share. */
  private static final class Clock implements LongSupplier {
    long nowNs = 1_000_000_000L;

    @Override
    public long getAsLong() {
      return nowNs;
    }
  }

  /** One proxy's rate limiter, and the pops that wait in it. */
  private static final class World implements AutoCloseable {
    final EdgeMetrics metrics = new EdgeMetrics();
    final CellUse cell;
    final Allowance.Rules rules;
    final Deque<Allowance> parked = new ArrayDeque<>();

    World(boolean enforce, Clock clock) {
      cell = new CellUse(clock, null);
      rules = new Allowance.Rules(10_000, 3, () -> enforce, NOTHING, new LimitNotes(metrics));
    }

    /** True when the request passed every limit. */
    boolean serve(ClusterView cluster, Step step) {
      var quota = new Allowance(rules, cluster, cell.of(cluster), () -> 30_000);
      try {
        quota.takeRequest(PURPOSES.get(step.kind()));
        switch (step.kind()) {
          case 0 -> quota.admit(step.messages());
          case 1 -> {
            if (!quota.park()) {
              throw quota.noSlot();
            }
            parked.addLast(quota);
          }
          case 2 -> quota.debitDelivered(step.count());
          default -> new ManagementBodies(quota).configure(step.body());
        }
      } catch (Denial e) {
        return false;
      }
      return !quota.isShadowDenied();
    }

    @Override
    public void close() {
      metrics.close();
    }
  }

  private static final List<Purpose> PURPOSES =
      List.of(Purpose.PRODUCE, Purpose.CONSUME, Purpose.SETTLE, Purpose.OTHER);

  private record Step(int kind, Messages messages, byte[] body, int count, long passNs) {
    static Step random(Random random) {
      int kind = random.nextInt(4);
      var queue = "q" + random.nextInt(6);

      var messages = new Messages(1 + random.nextInt(3), 0, 1);
      var body = "{\"queue\":\"%s\",\"retentionSeconds\":%d}".formatted(queue, random.nextInt(200));
      return new Step(
          kind,
          messages,
          body.getBytes(StandardCharsets.UTF_8),
          random.nextInt(30),
          random.nextInt(400_000_000));
    }
  }

  @Property(tries = 200)
  void shadowModeDecidesLikeEnforcement(
      @ForAll long seed,
      @ForAll @IntRange(min = 1, max = 20) int rate,
      @ForAll @IntRange(min = 1, max = 20) int burst,
      @ForAll @IntRange(min = 1, max = 5) int cap) {
    var random = new Random(seed);
    var clock = new Clock();

    var cluster =
        cluster(
            new TestLimits()
                .with(PlanLimit.MAX_REQ_PER_SEC, rate)
                .with(PlanLimit.REQ_BURST, burst)
                .with(PlanLimit.MAX_MSGS_PER_SEC, rate)
                .with(PlanLimit.MSGS_BURST, burst)
                .with(PlanLimit.MAX_PARKED_POPS, cap)
                .with(PlanLimit.MAX_RETENTION_SECONDS, 100)
                .build());
    try (var enforcing = new World(true, clock);
        var shadowing = new World(false, clock)) {
      List<Boolean> enforced = new ArrayList<>();
      List<Boolean> shadowed = new ArrayList<>();
      for (int i = 0; i < 200; i++) {
        var step = Step.random(random);
        enforced.add(enforcing.serve(cluster, step));
        shadowed.add(shadowing.serve(cluster, step));
        leaveBoth(random, enforcing, shadowing);
        clock.nowNs += step.passNs();
      }
      assertEquals(enforced, shadowed, "seed " + seed);
    }
  }

  /** The oldest pop that has a slot ends in both; what has none ends in the shadow alone. */
  private static void leaveBoth(Random random, World enforcing, World shadowing) {
    if (random.nextInt(3) > 0 || enforcing.parked.isEmpty()) {
      return;
    }
    assertTrue(enforcing.parked.removeFirst().unpark());
    while (shadowing.parked.getFirst().isShadowDenied()) {
      assertTrue(shadowing.parked.removeFirst().unpark());
    }
    assertTrue(shadowing.parked.removeFirst().unpark());
  }

  @Test
  void theOperatorsChoiceOverridesTheSettingAndCanBeTakenBack() {
    var enforcement = new Enforcement(false);
    enforcement.decided(Optional.of(true));
    assertTrue(enforcement.isOn());
    enforcement.decided(Optional.empty());
    assertEquals(false, enforcement.isOn());
  }

  @Test
  void aSwitchThatCouldNotBeReadIsReadAgainAndThenNoMore() {
    var enforcement = new Enforcement(false);
    enforcement.read(() -> {
      throw new StateUnavailableException("away", null);
    });
    enforcement.repeatMissedRead(() -> Optional.of(true));
    assertTrue(enforcement.isOn());
    enforcement.repeatMissedRead(() -> Optional.of(false));
    assertTrue(enforcement.isOn());
  }

  private static ClusterView cluster(ClusterLimits limits) {
    return new ClusterView(
        new UUID(1, 1).toString(),
        "c",
        "uuid",
        ClusterStatus.ACTIVE,
        "free",
        limits,
        Set.of(),
        false,
        false,
        "cell",
        new CellBrokers(List.of(new BrokerAddress("127.0.0.1", 1))),
        null,
        "{}");
  }
}

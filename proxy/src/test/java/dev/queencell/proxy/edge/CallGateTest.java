package dev.queencell.proxy.edge;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;
import static org.junit.jupiter.api.Assertions.fail;

import dev.queencell.proxy.edge.CallGate.Kind;
import dev.queencell.proxy.edge.CallGate.Lane;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executors;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.atomic.AtomicLong;
import java.util.concurrent.locks.LockSupport;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

@Timeout(60)
class CallGateTest {
  private static final int PERMITS = 256;
  private static final int OTHER_CALLS = 64;

  private final AtomicLong nanoTime = new AtomicLong();
  private final List<Runnable> sweeps = new ArrayList<>();
  private final CallGate gate = new CallGate(nanoTime::get, sweeps::add);
  private final List<String> permitted = new ArrayList<>();

  @Test
  void pushesWaitUntilAcknowledgementsAndPopsHaveTheirTurn() {
    fill();
    waits(true, "push 1");
    waits(false, "ack 1");
    waits(true, "push 2");
    waits(false, "ack 2");
    assertEquals(4, gate.waiting());
    for (int i = 0; i < 4; i++) {
      gate.leave(lane("busy", true), 0, 0);
    }
    assertEquals(List.of("ack 1", "ack 2", "push 1", "push 2"), permitted);
    assertEquals(PERMITS, gate.use().used());
    assertEquals(0, gate.waiting());
  }

  @Test
  void aPushCedesItsTurnToItsTenantsAcknowledgement() {
    for (int i = 0; i < PERMITS; i++) {
      assertTrue(gate.tryEnter(lane(List.of("busy", "next", "third").get(i % 3), false)));
    }
    waits(true, "push");
    assertFalse(gate.enter(lane("next", true), 30_000, () -> permitted.add("neighbour"), () -> {}));
    waits(false, "ack 1");
    waits(false, "ack 2");

    for (int i = 0; i < 4; i++) {
      gate.leave(lane("third", false), 0, 0);
    }
    assertEquals(List.of("ack 1", "neighbour", "ack 2", "push"), permitted);
  }

  @Test
  void callsEndAtTheirOwnDeadlinesInAnyOrderOfArrival() {
    fill();
    var late = new ArrayList<Integer>();
    for (int seconds : List.of(30, 10, 20)) {
      gate.enter(
          lane("busy", true),
          seconds * 1_000L,
          () -> fail("has no permit"),
          () -> late.add(seconds));
    }
    for (int seconds : List.of(10, 20, 30)) {
      late.clear();
      passSeconds(10);
      assertEquals(List.of(seconds), late);
    }
  }

  @Test
  void acknowledgementsAndPopsRunWhileHeldPushesKeepEveryPermit() {
    for (int i = 0; i < PERMITS; i++) {
      assertTrue(gate.enter(lane("busy", true), 30_000, () -> {}, () -> {}));
    }
    waits(true, "push");
    for (int i = 0; i < OTHER_CALLS; i++) {
      assertTrue(gate.enter(lane("busy", false), 30_000, () -> {}, () -> {}));
    }
    waits(false, "ack");

    gate.leave(lane("busy", false), 0, 0);
    gate.leave(lane("busy", false), 0, 0);
    assertEquals(List.of("ack"), permitted);
  }

  @Test
  void anAcknowledgementPassesTheWaitingPushesOfACrowdOnceAndNotAfterItsDeadline() {
    for (int i = 0; i < 2 * PERMITS; i++) {
      var _ = gate.enter(lane("t" + i, true), 30_000, () -> permitted.add("push"), () -> {});
    }
    for (int i = 0; i < OTHER_CALLS; i++) {
      assertTrue(gate.tryEnter(lane("busy", false)));
    }
    var _ = gate.enter(lane("late", false), 1_000, () -> fail("is late"), () -> {});
    waits(false, "ack");
    passSeconds(2);

    gate.leave(lane("busy", false), 0, 0);
    gate.leave(lane("busy", false), 0, 0);
    assertEquals(List.of("ack"), permitted);
    assertEquals(2 * PERMITS + OTHER_CALLS - 1, gate.use().used() + gate.waiting());
  }

  @Test
  void atAFullGateTheCheaperTenantsAcknowledgementGoesFirst() {
    for (int i = 0; i < 2 * PERMITS; i++) {
      var _ = gate.enter(lane("t" + i, true), 30_000, () -> {}, () -> {});
    }
    for (int i = 0; i < OTHER_CALLS; i++) {
      assertTrue(gate.tryEnter(lane("busy", false)));
    }
    waits(false, "costly");
    assertFalse(gate.enter(lane("quiet", false), 30_000, () -> permitted.add("cheap"), () -> {}));

    gate.leave(lane("busy", false), TimeUnit.SECONDS.toNanos(1), 0);
    assertEquals(List.of("cheap"), permitted);
  }

  @Test
  void aTenantWithTwoWaitingCallsIsNotStarvedByACrowdWithOneEach() {
    var running = new ArrayDeque<CallGate.Lane>();
    for (int i = 0; i < 8 * PERMITS; i++) {
      var lane = lane(i / 2 == PERMITS ? "twice" : "t" + i, true);
      if (gate.enter(lane, 30_000, () -> running.add(lane), () -> {})) {
        running.add(lane);
      }
      if (gate.waiting() > PERMITS) {
        permitted.add(running.element().tenant());
        gate.leave(running.remove(), TimeUnit.MILLISECONDS.toNanos(100), 0);
      }
    }

    assertEquals(2, Collections.frequency(permitted, "twice"));
  }

  @Test
  void noMoreThanTheirNumberRunAtOnceAndAllCome() throws Exception {
    var running = new AtomicInteger();
    var most = new AtomicInteger();
    try (var callers = Executors.newVirtualThreadPerTaskExecutor()) {
      for (int i = 0; i < 20 * PERMITS; i++) {
        boolean isPush = i % 3 == 0;
        callers.execute(
            () -> {
              var permit = new CompletableFuture<Void>();
              if (!gate.enter(
                  lane("busy", isPush),
                  30_000,
                  () -> permit.complete(null),
                  () -> fail("is not late"))) {
                permit.join();
              }
              most.accumulateAndGet(running.incrementAndGet(), Math::max);
              LockSupport.parkNanos(1);
              running.decrementAndGet();
              gate.leave(lane("busy", isPush), 0, 0);
            });
      }
    }
    assertTrue(most.get() <= PERMITS + OTHER_CALLS, most + " at once");
    assertEquals(0, gate.use().used());
  }

  @Test
  void aWaitEndsAtItsDeadlineAlthoughNoPermitComesFree() {
    fill();
    var late = new ArrayList<String>();
    gate.enter(
        lane("busy", true), 30_000, () -> fail("has no permit"), () -> late.add("transaction"));
    passSeconds(10);
    gate.enter(lane("busy", false), 20_000, () -> fail("has no permit"), () -> late.add("ack"));
    assertEquals(1, sweeps.size(), "one sweep serves all");
    passSeconds(19);
    assertEquals(List.of(), late);
    passSeconds(1);
    assertEquals(List.of("transaction", "ack"), late);
    assertEquals(List.of(), sweeps, "nobody waits");

    gate.enter(lane("busy", true), 30_000, () -> fail("has no permit"), () -> late.add("push"));
    passSeconds(30);
    assertEquals(List.of("transaction", "ack", "push"), late);
    assertEquals(0, gate.waiting());
    assertEquals(PERMITS, gate.use().used());
  }

  @Test
  void aTenantWithFewCallsPassesAFullGate() {
    fill();
    waits(false, "busy");
    assertTrue(
        gate.enter(
            lane("quiet", true), 30_000, () -> fail("has its permit"), () -> fail("is not late")));
  }

  @Test
  void theTenantWhoseCallsCostLeastGoesFirst() {
    for (int i = 0; i < PERMITS; i++) {
      assertTrue(
          gate.enter(lane(i % 2 == 0 ? "heavy" : "light", false), 30_000, () -> {}, () -> {}));
    }
    for (var tenant : List.of("heavy", "heavy", "light", "light", "light")) {
      assertFalse(
          gate.enter(
              lane(tenant, false), 30_000, () -> permitted.add(tenant), () -> fail("is late")));
    }

    gate.leave(lane("heavy", false), TimeUnit.MILLISECONDS.toNanos(200), 0);
    for (int i = 0; i < 4; i++) {
      gate.leave(lane("light", false), TimeUnit.MILLISECONDS.toNanos(2), 100);
    }

    assertEquals(List.of("light", "light", "light", "heavy", "heavy"), permitted);
  }

  @Test
  void listsThatWaitAtTheBrokerKeepFewPermitsAndHoldUpNoOtherCalls() {
    var lists = new Lane("busy", Kind.LIST);
    for (int i = 0; i < 2 * PERMITS; i++) {
      gate.enter(lists, 30_000, () -> permitted.add("list"), () -> fail("is not late"));
    }
    assertEquals(4, gate.use().used());
    for (var kind : List.of(Kind.PUSH, Kind.OTHER, Kind.LIST_OF_PERSON)) {
      assertTrue(gate.tryEnter(new Lane("busy", kind)), kind::name);
    }
    assertTrue(gate.tryEnter(new Lane("quiet", Kind.LIST)));

    gate.leave(lists, 0, 0);
    assertEquals(List.of("list"), permitted);
  }

  private static Lane lane(String tenant, boolean isPush) {
    return new Lane(tenant, isPush ? Kind.PUSH : Kind.OTHER);
  }

  private void passSeconds(int seconds) {
    nanoTime.addAndGet(TimeUnit.SECONDS.toNanos(seconds));
    var due = List.copyOf(sweeps);
    sweeps.clear();
    due.forEach(Runnable::run);
  }

  private void fill() {
    for (int i = 0; i < PERMITS; i++) {
      assertTrue(
          gate.enter(
              lane("busy", i >= OTHER_CALLS),
              30_000,
              () -> fail("has its permit already"),
              () -> fail("is not late")));
    }
  }

  private void waits(boolean isPush, String name) {
    assertFalse(
        gate.enter(
            lane("busy", isPush), 30_000, () -> permitted.add(name), () -> fail("is not late")));
  }
}

package dev.queencell.broker.share;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import dev.queencell.platform.HttpProblem;
import dev.queencell.testsupport.Await;
import java.util.List;
import java.util.Optional;
import java.util.UUID;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.atomic.AtomicLong;
import org.junit.jupiter.api.Test;

class PermitsTest {
  private static final long MS = 1_000_000;
  private final AtomicLong clock = new AtomicLong();
  private final WorkPace pace = new WorkPace(1, clock::get);
  private final UUID heavy = UUID.randomUUID();
  private final UUID quiet = UUID.randomUUID();
  private final List<UUID> order = new CopyOnWriteArrayList<>();
  private final List<Permits.Permit> given = new CopyOnWriteArrayList<>();

  private void ask(Permits turns, UUID... tenants) {
    for (var tenant : tenants) {
      turns.ask(
          tenant,
          turn -> {
            given.add(turn);
            order.add(tenant);
          });
    }
  }

  private void work(UUID tenant, long nanos) {
    clock.addAndGet(nanos);
    pace.charge(tenant, nanos);
  }

  @Test
  void oneTenantLeavesAPlaceFree() {
    ask(new Permits(3, 2, pace), heavy, heavy, heavy, quiet);
    assertEquals(List.of(heavy, heavy, quiet), order);
  }

  @Test
  void aTenantAloneIsNeverSlowedDown() {
    pace.active(heavy);
    pace.active(Payer.BROKER_ITSELF);
    work(heavy, 1_000 * MS);
    assertEquals(0, pace.waitNanos(heavy));
  }

  @Test
  void besideAnotherTenantLongWorkGetsTwoFifthsOfTheTime() {
    long worked = 0;
    while (clock.get() < 60_000 * MS) {
      pace.active(quiet);
      pace.active(heavy);
      clock.addAndGet(pace.waitNanos(heavy));
      work(heavy, 10 * MS);
      worked += 10 * MS;
    }
    assertEquals(0.4, (double) worked / clock.get(), 0.01);
    assertEquals(0, pace.waitNanos(quiet));
  }

  @Test
  void heavyTenantsWaitForThePaceAndThenTheLessLoadedComesFirst() {
    var heavier = UUID.randomUUID();
    pace.active(quiet);
    work(heavier, 500 * MS);
    work(heavy, 100 * MS);
    var turns = new Permits(2, 2, pace);
    ask(turns, heavier, heavy, quiet);
    assertEquals(List.of(quiet), order);

    given.getFirst().end(0);
    clock.addAndGet(pace.waitNanos(heavy));
    Await.until("the pace lets a heavy tenant go on", () -> order.size() == 2);
    assertEquals(List.of(quiet, heavy), order);
    assertEquals(1, turns.waiting());
  }

  @Test
  void aHeavyTenantGetsItsTurnWhileWorkElsewhereKeepsThePaceOverdrawn() {
    var replaying = UUID.randomUUID();
    pace.active(quiet);
    work(heavy, 100 * MS);
    var listings = new Permits(1, 1, pace);
    synchronized (listings) {
      ask(listings, heavy, heavy);
      assertEquals(List.of(), order);
      work(replaying, 300 * MS);
    }

    assertTrue(pace.waitNanos(heavy) > 0);
    Await.until("the wait that the pace had asked for is over", () -> order.size() == 1);
    given.getFirst().end(0);
    assertEquals(1, listings.waiting(), "the next request waits anew");
  }

  @Test
  void heavyTenantsBeginOneAfterTheOtherAndAShortReadGetsItsAdvanceBack() throws Exception {
    var other = UUID.randomUUID();
    var sessions = new Permits(4, 3, pace, 60 * MS);
    pace.active(quiet);
    try (var _ = pace.beginLongSteps(heavy);
        var _ = pace.beginLongSteps(other)) {
      ask(sessions, heavy, other, quiet);
      assertEquals(List.of(heavy, quiet), order);

      given.getFirst().end();
      assertEquals(List.of(heavy, quiet, other), order);
    }
  }

  @Test
  void aRequestWithoutATurnGetsRetryAdviceAndLeavesTheLine() {
    var turns = new Permits(1, 1, pace);
    ask(turns, heavy);
    assertEquals(429, assertThrows(HttpProblem.class, () -> turns.take(quiet, 1)).status());
    assertEquals(0, turns.waiting());
  }

  @Test
  void aLockForEachTenantHoldsUpOnlyThatTenantAndKeepsNothingAfterwards() {
    var locks = Permits.oneForEachTenant();
    ask(locks, heavy, heavy, quiet);
    assertEquals(List.of(heavy, quiet), order);
    assertEquals(Optional.empty(), locks.await(quiet, 1));

    given.get(0).end();
    given.get(1).end();
    assertEquals(List.of(heavy), locks.holders());
    given.get(2).end();
    assertEquals(List.of(), locks.holders());
  }
}

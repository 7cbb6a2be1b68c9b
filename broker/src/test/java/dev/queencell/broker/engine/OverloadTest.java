package dev.queencell.broker.engine;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import dev.queencell.broker.engine.BusyCell.Tenant;
import dev.queencell.broker.storage.Slice;
import dev.queencell.broker.writer.Simulation;
import java.time.Duration;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

/**
 * Tests which producers an overloaded broker throttles, and how much it then delivers. All time is
 * simulated.
 */
class OverloadTest {
  private static final int HOLD_MS = PaceConfig.PUSH_HOLD_MS_DEFAULT;
  private static final double TOP = BusyCell.TOP_MESSAGES_PER_SECOND;

  @ParameterizedTest
  @ValueSource(doubles = {1.5, 2.2})
  void aCellThatIsOfferedMoreThanItsTopRateDeliversNineTenthsOfIt(double times) {
    try (var cell = new BusyCell(HOLD_MS)) {
      assertTrue(deliveredShare(cell, times) >= 0.9, cell.toString());
      assertTrue(cell.backlog() < TOP, "less than a second of messages waits: " + cell);
    }
  }

  @Test
  void producersThatKeepMoreUnderWayThanTheLongestHoldCoversAreSlowedToo() {
    try (var cell = new BusyCell(HOLD_MS)) {
      cell.tenant().consumes(0).keepsUnderWay(16).offers(2.2 * TOP);
      cell.run(25);
      long before = cell.delivered();
      cell.run(10);
      assertTrue(cell.delivered() - before >= 0.9 * 10 * TOP, cell.toString());
    }
  }

  @Test
  void withoutHoldsTheSameCellCollapses() {
    try (var cell = new BusyCell(0)) {
      assertTrue(deliveredShare(cell, 2.2) < 0.6, cell.toString());
      assertEquals(0, cell.holds().heldEver());
    }
  }

  private static double deliveredShare(BusyCell cell, double times) {
    var tenants = new Tenant[] {cell.tenant().consumes(0), cell.tenant().consumes(0)};
    for (var tenant : tenants) {
      tenant.offers(times * TOP / tenants.length);
    }
    cell.run(3);
    long before = cell.delivered();
    cell.run(5);
    return (cell.delivered() - before) / 5.0 / TOP;
  }

  @Test
  void aTenantWithoutConsumersAndAQuietOneWithASlowConsumerAreNotSlowed() {
    try (var cell = new BusyCell(HOLD_MS)) {
      var flood = cell.tenant().consumes(0).offers(2 * TOP);
      var unread = cell.tenant().offers(TOP / 2);
      var quiet = cell.tenant().consumes(1_500).offers(TOP / 10);
      cell.run(6);

      assertTrue(flood.held > 0, cell.toString());
      assertEquals(0, unread.held, cell.toString());
      assertTrue(quiet.backlog() > TOP / 10, "the slow consumer falls behind: " + cell);
      assertEquals(0, quiet.held, cell.toString());
    }
  }

  @Test
  void aSlowConsumerSlowsNoProducerWhileTheCellHasCapacity() {
    try (var cell = new BusyCell(HOLD_MS)) {
      var tenant = cell.tenant().consumes(500).offers(TOP / 2);
      cell.run(6);

      assertTrue(tenant.backlog() > TOP, "the consumer falls behind: " + cell);
      assertEquals(0, tenant.held);
    }
  }

  @Test
  void aSlowConsumerDoesNotSetTheRateOfAProducerThatFillsTheCell() {
    try (var cell = new BusyCell(HOLD_MS)) {
      var tenant = cell.tenant().consumes(500).offers(3 * TOP);
      cell.run(8);

      assertTrue(tenant.pushed > 8 * TOP, "pushes keep more than half of the cell: " + cell);
    }
  }

  @Test
  void aTenantThatFillsTheCellByDrainingAnOldBacklogPushesFreely() {
    try (var cell = new BusyCell(HOLD_MS)) {
      var tenant = cell.tenant().offers(2 * TOP);
      cell.run(4);
      tenant.offers(TOP / 4).consumes(0);
      cell.run(3);

      assertTrue(tenant.delivered > 4 * TOP && tenant.backlog() > TOP, cell.toString());
      assertEquals(0, tenant.held);
    }
  }

  @Test
  void theProducersOfAConsumerThatStopsAreFreed() {
    try (var cell = new BusyCell(HOLD_MS)) {
      var tenant = cell.tenant().consumes(0).offers(2.2 * TOP);
      cell.run(3);
      assertTrue(cell.holds().slowsAny());

      tenant.stopsConsuming();
      cell.run(7);
      assertFalse(cell.holds().slowsAny(), cell.toString());
    }
  }

  /** With a clock that stood still, all waiting pushes would be overdue at the next throttling. */
  @Test
  void theWaitOfUnreadPushesIsTimedAlsoAfterThrottlingHasEnded() {
    try (var cell = new BusyCell(HOLD_MS)) {
      var tenant = cell.tenant().consumes(0).offers(2.2 * TOP);
      cell.run(3);
      var first = cell.holds().unread.enter(tenant.id, 8 << 20);
      var second = cell.holds().unread.enter(tenant.id, 8 << 20);
      tenant.stopsConsuming();
      cell.run(7);
      assertFalse(cell.holds().slowsAny(), cell.toString());

      first.held();
      assertFalse(second.turn().isDone());
      cell.run(20);
      assertTrue(second.turn().isDone());
    }
  }

  @Test
  void aConsumerThatPushesTwiceWhatItTakesIntoItsOwnQueueGoesOn() {
    try (var cell = new BusyCell(HOLD_MS)) {
      var tenant = cell.tenant().consumes(0).pushesForEachMessage(2).offers(2.2 * TOP);
      for (int i = 0; i < 4; i++) {
        long before = tenant.delivered;
        cell.run(2);
        assertTrue(tenant.delivered > before, cell.toString());
      }
      assertTrue(tenant.held > 0, cell.toString());
    }
  }

  /** Each round brings a message for each of 50 partitions, and a pop of 5 partitions. */
  @ParameterizedTest
  @CsvSource({"1000, false", "5, true"})
  void aBacklogThatMakesPopsLargerSlowsNobody(int popBatch, boolean slowed) {
    var tenant = EngineFixture.TENANT;
    var items =
        IntStream.range(0, 50)
            .mapToObj(i -> new PushItem("jobs", "p" + i, null, null, Slice.utf8("1")))
            .toList();
    var pop =
        PopRequests.plain(
            tenant, "jobs", null, null, null, "all", popBatch, 5, true, 0, 0, false, null);
    try (var simulation = new Simulation(1, 1 << 20, 1 << 20, config -> config)) {
      simulation.gaugeCpu(() -> true);
      boolean wasSlowed = false;
      for (int round = 0; round < 30; round++) {
        simulation.engine().push(tenant, items);
        simulation.pass(Duration.ofMillis(100));
        assertFalse(simulation.engine().pop(pop).result().join().claims().isEmpty());
        wasSlowed |= simulation.engine().shares().pushHolds.slowsAny();
      }
      assertEquals(slowed, wasSlowed);
    }
  }

  @Test
  void theEndOfATermLetsEveryHeldResponseGo() {
    try (var cell = new BusyCell(HOLD_MS)) {
      cell.tenant().consumes(0).offers(2.2 * TOP);
      cell.run(3);
      var holds = cell.holds();
      assertTrue(holds.heldNow() > 0);

      cell.simulation.restart();
      assertEquals(0, holds.heldNow());
      assertFalse(holds.slowsAny());
    }
  }
}

package dev.queencell.broker.engine;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import dev.queencell.broker.engine.GroupCommands.ListedBacklogs;
import dev.queencell.broker.storage.Slice;
import dev.queencell.broker.writer.calls.GroupCalls;
import dev.queencell.testsupport.Breadth;
import java.time.Duration;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.UUID;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;

/**
 * Tests which consumer groups get metric series when more groups have a backlog than the metrics
 * page may list.
 */
class BacklogRankingTest {
  private static final int CROWD = ListedBacklogs.GROUPS_MAX + 20;
  private static final long MINUTE_MS = Duration.ofMinutes(1).toMillis();
  private static final long DAY_MS = Duration.ofDays(1).toMillis();

  private final EngineFixture cell = EngineFixture.simulated(1 << 20);
  private final UUID victim = UUID.randomUUID();

  @AfterEach
  void close() {
    cell.simulation.close();
  }

  @Test
  void tenantsWhoLeftEarlierHideNoDeadConsumer() {
    crowd("free");
    cell.pass(MINUTE_MS);
    leave(victim, "free", 1, 3);
    cell.pass(MINUTE_MS);
    assertTrue(hasAge(victim));
  }

  @Test
  @Breadth
  void tenantsOfAnotherPlanWhoLeftLaterHideNone() {
    leave(victim, "pro", 1, 3);
    cell.pass(MINUTE_MS);
    crowd("free");
    cell.pass(MINUTE_MS);
    assertTrue(hasAge(victim));
  }

  @Test
  void theManyGroupsOfOneTenantHideNone() {
    leave(victim, "free", 1, 3);
    cell.pass(MINUTE_MS);
    leave(UUID.randomUUID(), "free", CROWD, 5);
    cell.pass(MINUTE_MS);
    assertTrue(hasAge(victim));
  }

  @Test
  @Breadth
  void groupsWithConsumersHideNone() {
    leave(victim, "free", 1, 3);
    cell.pass(MINUTE_MS);
    crowd("free");
    assertTrue(hasAge(victim));
    assertEquals(ListedBacklogs.GROUPS_MAX, listed(false).listed().size());
    assertEquals(21 * 5, listed(false).otherMessages());
  }

  @Test
  void aGroupIsDormantAfterADayAlsoAfterARestartUntilAMessageComes() {
    leave(victim, "free", 2, 3);
    cell.pass(DAY_MS - MINUTE_MS);
    assertTrue(hasAge(victim));
    cell.pass(2 * MINUTE_MS);
    assertEquals(new ListedBacklogs(List.of(), 0, 6), listed(false));
    cell.restart();
    assertFalse(hasAge(victim));
    assertEquals(2, listed(true).listed().size());
    assertEquals(0, listed(true).dormantMessages());
    push(victim, 1);
    assertTrue(hasAge(victim));
    assertEquals(0, listed(false).dormantMessages());
  }

  private void crowd(String plan) {
    Stream.generate(UUID::randomUUID).limit(CROWD).forEach(tenant -> leave(tenant, plan, 1, 5));
  }

  /** A tenant's groups pop once, and never again after the messages have come. */
  private void leave(UUID tenant, String plan, int groups, int messages) {
    for (int i = 0; i < groups; i++) {
      var request =
          PopRequests.plain(tenant, "q", null, null, null, "g" + i, 1, 1, false, 0, 0, false, null);
      cell.engine.pop(request).result().join();
    }
    push(tenant, messages);
    new GroupCalls(cell.engine.calls()).notePlans(Map.of(tenant, plan));
  }

  private void push(UUID tenant, int messages) {
    var item = new PushItem("q", "p", null, null, Slice.utf8("1"));
    cell.engine.push(tenant, Collections.nCopies(messages, item));
  }

  private ListedBacklogs listed(boolean all) {
    return GroupCalls.listedBacklogs(cell.engine.calls().term(), all);
  }

  private boolean hasAge(UUID tenant) {
    return listed(false).listed().stream()
        .anyMatch(one -> one.tenant().equals(tenant) && !one.group().cursors().isEmpty());
  }
}

package dev.queencell.broker.writer;

import static dev.queencell.broker.engine.AckStatus.COMPLETED;
import static dev.queencell.broker.writer.SimulatedQueue.ORDINARY;
import static dev.queencell.broker.writer.SimulatedQueue.texts;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;

import dev.queencell.broker.share.TenantShares;
import java.time.Duration;
import java.util.Collections;
import java.util.List;
import java.util.UUID;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

/** Tests pops while other tenants' unread responses have used up the memory for responses. */
class SlowReadersTest {
  private static final String LARGE = "x".repeat(200_000);
  private static final Duration SECOND = Duration.ofSeconds(1);

  private final Simulation simulation = new Simulation(1, 1 << 20, 1 << 20, config -> config);
  private final SimulatedQueue queue = new SimulatedQueue(simulation, UUID.randomUUID(), "q");
  private final TenantShares responses = simulation.engine().shares().responses;
  private final TenantShares.Share unread = responses.open(UUID.randomUUID());

  @AfterEach
  void close() {
    unread.close();
    simulation.close();
  }

  @ParameterizedTest
  @CsvSource({"span, false", "span, true", "shared, false", "shared, true"})
  void aSmallMessageIsAlwaysDeliveredAndALargeOneWaitsForMemory(String delivery, boolean isCold) {
    queue.configure("'delivery':'%s'".formatted(delivery)).push("small", LARGE);
    if (isCold) {
      simulation.evictSegments();
    }
    unread.resize(9 * responses.budgetBytes());

    var small = queue.pop(9);
    assertEquals(List.of("small"), texts(small));
    queue.ack(small, COMPLETED);
    var large = queue.start(9, 0, null, ORDINARY);
    simulation.pass(SECOND);
    assertFalse(large.isDone());
    assertEquals(unread.bytes(), responses.use().used());

    unread.close();
    simulation.pass(SECOND);
    assertEquals(List.of(LARGE), texts(large.getNow(List.of())));
  }

  @ParameterizedTest
  @ValueSource(booleans = {false, true})
  void aBacklogOfManyPartitionsIsDrainedMessageByMessage(boolean isPagedOut) {
    queue.configure("'delivery':'shared'").pushToPartitions(5, "a", "b");
    simulation.restartPagingOutAtOnce(isPagedOut);
    simulation.evictSegments();
    var budget = simulation.engine().shares().responses;
    budget.open(UUID.randomUUID()).resize(9 * budget.budgetBytes());

    for (int i = 0; i < 10; i++) {
      assertEquals(1, queue.pop(9).size());
      simulation.evictSegments();
    }
  }

  @Test
  void aWaitingPopGoesOnOnceItsOwnTenantHoldsNothing() {
    queue.push("small");
    unread.resize(9 * responses.budgetBytes());
    var own = responses.open(queue.tenant());
    own.resize(1);
    var pop = queue.start(1, 0, null, ORDINARY);
    assertFalse(pop.isDone());

    own.close();
    simulation.pass(SECOND);

    assertEquals(List.of("small"), texts(pop.getNow(List.of())));
  }

  @Test
  void aPopOverdrawsAnExhaustedBudgetByLessThanItsSegment() {
    queue
        .configure("'delivery':'shared'")
        .push(Collections.nCopies(4, LARGE).toArray(String[]::new));
    simulation.evictSegments();
    unread.resize(responses.budgetBytes());

    assertEquals(2, queue.pop(9).size());
  }
}

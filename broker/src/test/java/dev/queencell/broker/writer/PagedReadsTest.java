package dev.queencell.broker.writer;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import dev.queencell.broker.engine.PushOutcome;
import dev.queencell.broker.host.PagingSizes;
import java.time.Duration;
import java.util.List;
import java.util.stream.IntStream;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/**
 * Tests that operations on many small paged-out partitions need a few reads per page of partitions,
 * not one per partition.
 */
class PagedReadsTest extends PagingFixture {
  @BeforeEach
  void skipInvariants() {
    simulation.skipInvariants();
  }

  private void assertReadsByPage(Runnable work) {
    var reads = simulation.engine().calls().term().counters.coldReads;
    long before = reads.sum();
    work.run();
    assertTrue(reads.sum() - before < ORDERS / 20, (reads.sum() - before) + " reads");
  }

  @Test
  void returningEntitiesWithTransactionIds() {
    var ids = push(0, BATCH).stream().map(PushOutcome::messageId).toList();
    drain("billing");
    handle(BATCH, ORDERS);
    simulation.kill();

    assertReadsByPage(() ->
        assertEquals(
            ids, push(0, ORDERS).stream().limit(BATCH).map(PushOutcome::messageId).toList()));
    assertEquals(0, lag("billing"));
  }

  @ParameterizedTest
  @ValueSource(strings = {"span", "shared", "ordered"})
  void aReplay(String delivery) {
    queue.configure("'delivery':'" + delivery + "'");
    handle(0, ORDERS);
    simulation.kill();

    assertReadsByPage(() -> assertEquals(range(0, ORDERS), drain("audit")));
  }

  @ParameterizedTest
  @ValueSource(strings = {"span", "ordered"})
  void lapsOverAFewPartitionsBesideAGroupThatHasStopped(String delivery) {
    simulation.restartWith(new PagingSizes(0, 0, false, 1, 1, 2, 16, 8, 300));
    queue.configure("'delivery':'" + delivery + "'");
    List.of("stopped", "billing").forEach(this::drain);
    push(0, 2 * BATCH);
    var left = IntStream.range(0, 10).mapToObj(n -> 40 * n).toList();
    range(0, 2 * BATCH).stream()
        .filter(n -> !left.contains(n))
        .forEach(n -> popByName("billing", "order-" + n));
    simulation.kill();
    simulation.pass(Duration.ofMinutes(1));

    var reads = simulation.engine().calls().term().counters.coldReads;
    long before = reads.sum();
    assertEquals(left, drain("billing"));
    assertTrue(reads.sum() - before < 12, (reads.sum() - before) + " reads");
  }

  @Test
  void aReplayByNarrowPops() {
    handle(0, ORDERS);
    simulation.kill();

    assertReadsByPage(() -> {
      for (int delivered = 0; delivered < ORDERS * 3 / 4; delivered += 10) {
        assertEquals(10, queue.pop(10).size());
      }
    });
  }

  @ParameterizedTest
  @ValueSource(ints = {0, 60})
  void remindersThatAreDeferredAndFallDue(int retentionSeconds) {
    inMemoryMax = ORDERS;
    queue.configure(
        "'delivery':'shared','retentionEnabled':true,'completedRetentionSeconds':"
            + retentionSeconds);
    range(0, ORDERS).forEach(n -> queue.pushTo("order-" + n, 3_600, "" + n));
    simulation.kill();

    assertReadsByPage(() -> {
      assertEquals(List.of(), drain("billing"));
      IntStream.range(0, 3).forEach(_ -> simulation.pass(Duration.ofMinutes(21)));
      assertEquals(range(0, ORDERS), drain("billing"));
    });
  }

  @Test
  void aDueReminderStartsNoSearchAmongTheWaitingOnes() {
    simulation.restartWith(Simulation.SMALL_SIZES);
    queue.configure("'delivery':'shared'");
    drain("billing");
    range(0, 500).forEach(n -> queue.pushTo("order-" + n, n < 10 ? 60 : 3_600, "" + n));
    simulation.pass(Duration.ofMinutes(2));

    assertReadsByPage(() -> assertEquals(range(0, 10), drain("billing")));
    simulation.pass(Duration.ofHours(1));
    assertEquals(range(10, 500), drainByLongPolls("billing"));
  }
}

package dev.queencell.broker.writer;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import dev.queencell.broker.engine.PopRequests;
import dev.queencell.broker.engine.PopResult;
import dev.queencell.platform.Json;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.Future;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

/**
 * Tests that a queue-wide change takes effect at once, and that the queue's totals are recounted
 * afterwards.
 */
class RecountTest extends TotalsFixture {

  private void readUntilDone(Future<?> change) {
    for (int reads = 0; !change.isDone(); reads++) {
      assertTrue(reads < 200, "the change ends");
      runOneRead();
    }
  }

  @Test
  void aSeekIsDurableBeforeItsRecountEnds() {
    start(1, "ordered");
    simulation.holdReads(true);
    seek("billing", times.get(10), true);
    assertTrue(changes.getFirst().resultNow());
    assertEquals(ORDERS, backlog(), "an upper bound");
    runOneRead();

    kill();

    checkAgainstPartitions();
    assertEquals(30, backlog());
  }

  @Test
  void maxSizeRefusesNothingForAnUpperBound() {
    start(1, "ordered");
    queue.configure("'maxSize':31");
    simulation.holdReads(true);
    seek("audit", times.get(10), false);
    push(100);
    simulation.holdReads(false);
    assertEquals(31, backlog());

    push(101);
    assertEquals(31, backlog());
  }

  @Test
  void aRecountAddsUpRewoundPartitionsWithoutTheirCursors() {
    start(1, "ordered");
    simulation.skipInvariants();
    IntStream.range(ORDERS, 10 * ORDERS).forEach(this::push);
    pop("billing", null, 10 * ORDERS, false, null);
    simulation.pass(Duration.ofSeconds(1));
    var reads = simulation.engine().calls().term().counters.coldReads;
    long before = reads.sum();

    simulation.seek(all("audit"), times.get(1));

    assertEquals(10 * ORDERS - 1, backlog());
    // A read of cursors covers two partitions here.
    assertTrue(reads.sum() - before < ORDERS);
  }

  @ParameterizedTest
  @ValueSource(booleans = {false, true})
  void aQueuesDeletionOrAMoveEndsTheRecount(boolean moves) {
    start(1, "ordered");
    simulation.holdReads(true);
    seek("search", times.get(10), false);
    var subscribing = subscribeSinceSecondOrder(false, 0);
    var term = simulation.engine().calls().term();
    term.call(
        null,
        writer -> {
          if (moves) {
            writer.removals.shut(TENANT, false);
          }
          return moves || writer.removals.deleteQueue(TENANT, QUEUE);
        });
    runOneRead();

    assertTrue(changes.getFirst().isDone() && subscribing.isDone());
    assertFalse(term.parts.unloader.isAtWork(TENANT));
  }

  private Future<PopResult> subscribeSinceSecondOrder(boolean byNamespace, int waitMs) {
    var since = simulation.engine().timeline().instant(times.get(1));
    return simulation
        .engine()
        .pop(
            PopRequests.plain(
                TENANT,
                byNamespace ? null : QUEUE,
                null,
                byNamespace ? "shop" : null,
                null,
                "audit",
                1,
                1,
                true,
                waitMs,
                0,
                false,
                since))
        .result();
  }

  @ParameterizedTest
  @CsvSource({"false, 0, 0", "true, 0, 0", "false, 5000, 0", "false, 0, 19", "true, 0, 19"})
  void theSubscribingPopIsServedDuringTheRecount(
      boolean byNamespace, int waitMs, int stallSeconds) {
    start(1, "ordered");
    simulation.skipInvariants();
    IntStream.range(ORDERS, 10 * ORDERS).forEach(this::push);
    pop("billing", null, 10 * ORDERS, false, null);
    simulation.engine().configure(TENANT, QUEUE, "shop", null, Json.object(), false);
    simulation.pass(Duration.ofSeconds(1));
    simulation.holdReads(true);
    var first = subscribeSinceSecondOrder(byNamespace, waitMs);
    simulation.pass(Duration.ofSeconds(stallSeconds));
    readUntilDone(first);

    assertEquals(1, SimulatedQueue.messages(first.resultNow()).size());

    simulation.holdReads(false);
    assertEquals(10 * ORDERS - 2, backlog());
  }

  @ParameterizedTest
  @ValueSource(booleans = {false, true})
  void aSubscriptionWhosePollTimesOutDuringTheRecountMissesNothing(boolean crashes) {
    start(1, "ordered");
    queue.configure("'retentionEnabled':true,'completedRetentionSeconds':30");
    simulation.holdReads(true);
    var first = subscribeSinceSecondOrder(false, 100);
    push(100);
    pop("billing", null, 1, false, null);
    // This poll keeps the partition in memory.
    var _ =
        simulation
            .engine()
            .pop(
                PopRequests.plain(
                    TENANT,
                    QUEUE,
                    "order-100",
                    null,
                    null,
                    "billing",
                    1,
                    1,
                    true,
                    90_000,
                    0,
                    false,
                    null));
    simulation.pass(Duration.ofSeconds(crashes ? 1 : 60));
    assertEquals(List.of(), SimulatedQueue.messages(first.resultNow()));
    if (crashes) {
      kill();
    }
    for (int reads = 0; reads < 20; reads++) {
      runOneRead();
      simulation.pass(Duration.ofSeconds(crashes ? 10 : 0));
    }
    simulation.holdReads(false);
    simulation.pass(Duration.ofSeconds(1));
    assertEquals(ORDERS, backlog());
    pop("audit", null, 1, true, null);

    IntStream.range(0, 3).forEach(_ -> simulation.pass(Duration.ofSeconds(20)));
    assertEquals(ORDERS - 1, queue.view().retained(), "retention goes on");
  }

  @ParameterizedTest
  @ValueSource(ints = {0, 3_600})
  void optionsThatChangeDuringARecountLeaveExactTotals(int lastSeconds) {
    start(1, "ordered");
    simulation.seek(all("audit"), times.get(10));
    simulation.holdReads(true);
    setDedupWindow(0);
    setDedupWindow(3_600);
    setDedupWindow(lastSeconds);

    checkAgainstPartitions();
    assertEquals(lastSeconds, queue.view().options().dedupWindowSeconds());
  }
}

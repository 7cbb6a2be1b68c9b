package dev.queencell.broker.writer;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import dev.queencell.broker.engine.PopRequests;
import dev.queencell.broker.engine.PopResult;
import dev.queencell.platform.HttpProblem;
import dev.queencell.platform.Json;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.Future;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

/** How changes of a whole queue wait for a recount: their order, retries, bounds and ends. */
class WaitingChangesTest extends TotalsFixture {
  @Test
  void aSeekOutlastsTheDeadlineAndItsRetriesShareItsRecount() {
    start(1, "ordered");
    simulation.holdReads(true);
    for (int tries = 0; tries < 3; tries++) {
      seek("audit", times.get(10), false);
      runOneRead();
      simulation.pass(Duration.ofSeconds(30));
    }
    readUntilDone(changes.getFirst());

    changes.forEach(change -> assertTrue(change.resultNow()));
    assertEquals(30, backlog());
  }

  /** Returns the number of reads. */
  private int readUntilDone(Future<?> change) {
    int reads = 0;
    for (; !change.isDone(); reads++) {
      assertTrue(reads < 200, "the change ends");
      runOneRead();
    }
    return reads;
  }

  @Test
  void aCrashDuringTheRecountLeavesNothingOfASeek() {
    start(1, "ordered");
    simulation.holdReads(true);
    seek("billing", times.get(10), true);
    runOneRead();
    assertFalse(changes.getFirst().isDone());
    kill();

    checkAgainstPartitions();
    assertEquals(0, backlog());
  }

  @Test
  void aRecountAddsUpAnotherGroupsReplayWithoutItsCursors() {
    start(1, "ordered");
    simulation.skipInvariants();
    IntStream.range(ORDERS, 10 * ORDERS).forEach(this::push);
    pop("billing", null, 10 * ORDERS, false, null);
    simulation.seek(all("audit"), times.get(1));
    simulation.pass(Duration.ofSeconds(1));
    simulation.holdReads(true);
    seek("search", times.get(9 * ORDERS), false);

    // A read of cursors covers two partitions here.
    assertTrue(readUntilDone(changes.getFirst()) < ORDERS);
    assertEquals(10 * ORDERS - 1, backlog());
  }

  @Test
  void aTenantsChangesBeyondTheBoundAreRefused() {
    start(1, "ordered");
    simulation.holdReads(true);
    IntStream.range(0, 65).forEach(n -> seek("audit", times.get(10) + n, false));

    assertEquals(429, ((HttpProblem) changes.removeLast().exceptionNow()).status());
    checkAgainstPartitions();
    assertEquals(0, simulation.engine().shares().recountWaits.use().used());
  }

  @ParameterizedTest
  @ValueSource(booleans = {false, true})
  void aQueuesDeletionOrAMoveEndsTheWaitingChanges(boolean moves) {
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
  void theSubscribingPopWaitsForItsRecount(boolean byNamespace, int waitMs, int stallSeconds) {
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
  @ValueSource(booleans = {false, true})
  void aPopWithoutWaitIsToldToRetryDuringALongRecount(boolean byNamespace) {
    start(1, "ordered");
    simulation.engine().configure(TENANT, QUEUE, "shop", null, Json.object(), false);
    simulation.holdReads(true);
    var first = subscribeSinceSecondOrder(byNamespace, 0);
    simulation.pass(Duration.ofSeconds(21));
    assertEquals(429, ((HttpProblem) first.exceptionNow()).status());

    var retry = subscribeSinceSecondOrder(byNamespace, 0);
    readUntilDone(retry);
    assertEquals(1, SimulatedQueue.messages(retry.resultNow()).size());
  }

  @ParameterizedTest
  @ValueSource(ints = {0, 3_600})
  void laterOptionsFollowWaitingOnesButAPauseDoesNotWait(int lastSeconds) {
    start(1, "ordered");
    simulation.seek(all("audit"), times.get(10));
    simulation.holdReads(true);
    setDedupWindow(0);
    setDedupWindow(3_600);
    setDedupWindow(lastSeconds);
    var pause = Json.object();
    pause.putObject("paused").put("pops", true);
    assertTrue(new PagedSteps(simulation).configure(TENANT, QUEUE, pause).resultNow());
    assertFalse(changes.getFirst().isDone());

    checkAgainstPartitions();
    assertEquals(lastSeconds, queue.view().options().dedupWindowSeconds());
  }

  @Test
  void optionsThatShareATurnKeepTheirOrderWhenTheFirstWaitsAgain() {
    start(1, "ordered");
    simulation.seek(all("audit"), times.get(10));
    simulation.holdReads(true);
    setDedupWindow(0);
    var second = Json.object().put("completedRetentionSeconds", 0).put("leaseTime", 10);
    var third = Json.object().put("dedupWindowSeconds", 3_600).put("leaseTime", 20);
    Stream.of(second, third)
        .forEach(
            options -> changes.add(new PagedSteps(simulation).configure(TENANT, QUEUE, options)));

    checkAgainstPartitions();
    assertEquals(20, queue.view().options().leaseTime());
  }

  @Test
  void aDeletionWaitsForAnEarlierSubscription() {
    start(1, "shared");
    pop("search", null, 1, true, null);
    simulation.holdReads(true);
    var _ = subscribeSinceSecondOrder(false, 0);
    delete("billing", true);
    readUntilDone(changes.getFirst());

    assertTrue(backlog() >= ORDERS - 2);
  }

  @Test
  void shortLivedGroupsDoNotStartARecountOver() {
    start(1, "ordered");
    simulation.holdReads(true);
    seek("audit", times.get(1), false);
    for (int round = 0; round < 12; round++) {
      pop("tail", null, 1, round % 2 == 0, null);
      delete("tail", true);
      runOneRead();
      runOneRead();
    }

    assertEquals(
        ORDERS - 1, simulation.engine().queue(TENANT, QUEUE, "audit").orElseThrow().pending());
  }
}

package dev.queencell.broker.writer;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import dev.queencell.broker.api.groups.TenantBacklogs;
import dev.queencell.broker.engine.AckStatus;
import dev.queencell.broker.engine.PopRequest;
import dev.queencell.broker.storage.Caller;
import dev.queencell.broker.writer.calls.GroupCalls;
import java.time.Duration;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

/**
 * Tests cases of unloading a tenant from memory that the random histories of {@code UnloadingTest}
 * rarely or never reach.
 */
class UnloadedTenantTest {
  private final Simulation simulation = new Simulation(1, 1 << 20, 1 << 20, config -> config);
  private final SimulatedQueue queue = new SimulatedQueue(simulation, new UUID(1, 1), "app.jobs");

  @AfterEach
  void close() {
    simulation.close();
  }

  private void unload() {
    simulation.unload(queue.tenant());
    assertFalse(simulation.isResident(queue.tenant()));
  }

  /** A pop of a named group; by namespace for a null queue. */
  private CompletableFuture<List<String>> pop(String name, boolean conflates, long waitMs) {
    var request =
        new PopRequest(
            queue.tenant(),
            new PopRequest.Source(name, null, "app", null),
            new PopRequest.Subscriber("g", false, null, conflates, false),
            new PopRequest.Batch(1, 1, PopRequest.Width.SENT),
            new PopRequest.Lease(true, 0, null, Caller.UNKNOWN),
            waitMs,
            PopRequest.Allowed.anyGroup(SimulatedQueue.ORDINARY));
    return simulation
        .engine()
        .pop(request)
        .result()
        .thenApply(SimulatedQueue::messages)
        .thenApply(SimulatedQueue::texts);
  }

  private TenantBacklogs.Sum operatorsRow() {
    var calls = simulation.engine().calls();
    return new TenantBacklogs(calls, _ -> Map.of()).sums(calls.term()).getFirst();
  }

  @ParameterizedTest
  @CsvSource({"span,true", "span,false", "shared,true", "shared,false"})
  void theOperatorSeesTroubleOnlyOnceTheConsumerIsGoneAndHoldsNoLease(
      String delivery, boolean completes) {
    queue.configure("'delivery':'%s'".formatted(delivery)).push("a", "b");
    var leased = queue.pop(1);
    if (completes) {
      queue.ack(leased, AckStatus.COMPLETED);
    }
    var loaded = operatorsRow();
    unload();
    assertEquals(loaded, operatorsRow());

    simulation.pass(Duration.ofSeconds(31));
    var unloaded = operatorsRow();
    assertEquals(completes ? 1 : 0, unloaded.troubledGroups());
    queue.view();
    assertEquals(operatorsRow(), unloaded);
  }

  @Test
  void aPausedGroupWithOnlyScheduledJobsHasItsSeriesAfterARestart() {
    queue.configure("'delivery':'shared'").pushTo("p", 86_400, "later");
    queue.pop(1);
    queue.configure("'paused':{'pops':true}");
    simulation.pass(Duration.ofSeconds(10));
    unload();
    simulation.restart();
    assertEquals(
        1, GroupCalls.listedBacklogs(simulation.engine().calls().term(), false).listed().size());
  }

  @Test
  void aConflatingGroupWaitsForTheWindowOfAMessageThatIsNotCached() {
    queue.configure("'windowBuffer':10").push("old");
    unload();
    simulation.pass(Duration.ofSeconds(6));
    queue.push("new");
    var waiting = pop(queue.name(), true, 60_000);
    queue.push("newest");
    simulation.pass(Duration.ofSeconds(3));
    assertFalse(waiting.isDone());
    simulation.pass(Duration.ofSeconds(2));
    assertEquals(List.of("newest"), waiting.getNow(null));
  }

  @Test
  void aConflatingGroupGetsTheNewestDueMessageBehindDelayedOnesThatAreNotCached() {
    queue.push("old", "due");
    queue.pushTo("p", 600, "later");
    queue.pushTo("p", 600, "latest");
    unload();
    assertEquals(List.of("due"), pop(queue.name(), true, 0).getNow(null));
  }

  @Test
  void aReadDoesNotRepeatTheWaitForAFullerBatch() {
    queue.configure("'minPopWaitTime':1000").push("only");
    unload();
    var first = queue.start(10, 60_000, null, SimulatedQueue.ORDINARY);
    var second = queue.start(10, 60_000, null, SimulatedQueue.ORDINARY);
    var waiting = first.applyToEither(second, same -> same);
    simulation.pass(Duration.ofMillis(999));
    assertFalse(waiting.isDone());
    simulation.pass(Duration.ofMillis(2));
    assertEquals(List.of("only"), SimulatedQueue.texts(waiting.getNow(List.of())));
    queue.pushTo("q", 0, "next");
    assertFalse(first.isDone() && second.isDone(), "the next batch has its own wait");
  }

  @ParameterizedTest
  @ValueSource(booleans = {false, true})
  void thePartitionOfARefusedMessageIsCleanedUp(boolean unloads) {
    queue.configure("'maxSize':1,'emptyPartitionSeconds':10,'dedupWindowSeconds':0").push("kept");
    queue.pushTo("q", 0, "refused");
    if (unloads) {
      unload();
    }
    simulation.pass(Duration.ofSeconds(11));
    assertEquals(1, queue.view().partitionCount());
  }

  @ParameterizedTest
  @ValueSource(booleans = {false, true})
  void theBacklogOfANewGroupCountsTowardsMaxSize(boolean unloads) {
    queue.configure("'maxSize':2").push("a", "b");
    queue.ack(queue.pop(2), AckStatus.COMPLETED);
    queue.push("c");
    assertEquals(List.of("a"), pop(queue.name(), false, 0).getNow(null));
    if (unloads) {
      unload();
    }
    queue.push("refused");
    assertEquals(2, queue.view().pending());
  }

  @ParameterizedTest
  @ValueSource(booleans = {false, true})
  void aPopIsServedAlthoughTheOldestMessageExpiresDuringEachRead(boolean conflates) {
    queue.configure("'ttl':1");
    for (int i = 0; i < 110; i++) {
      queue.push("m" + i);
      simulation.pass(Duration.ofMillis(10));
    }
    simulation.evictSegments();
    simulation.holdReads(true);
    var waiting = pop(queue.name(), conflates, 60_000);
    for (int read = 0; read < 5; read++) {
      simulation.pass(Duration.ofMillis(15));
      simulation.hold();
      simulation.runReads();
      simulation.release();
    }
    assertEquals(1, waiting.getNow(List.of()).size());
  }

  @Test
  void aReadThatReturnsAsItsPopTimesOutIsReleased() {
    queue.push("m");
    simulation.evictSegments();
    simulation.holdReads(true);
    var waiting = queue.startOn("p", 100);
    simulation.pass(Duration.ofMillis(91));
    simulation.hold();
    simulation.runReads();
    simulation.clock().advance(Duration.ofMillis(2).toNanos());
    simulation.release();
    assertEquals(List.of(), waiting.getNow(null));
    var partition =
        simulation.engine().calls().term().parts.directory.find(queue.tenant(), queue.name(), "p");
    assertEquals(List.of(), partition.cursor(PopRequest.QUEUE_MODE).fetched());
  }

  @Test
  void theLookAheadBacksOffWhileTheCacheKeepsNothing() {
    int pops = 50;
    queue
        .configure("'delivery':'shared'")
        .push(Collections.nCopies(2 * pops, "m").toArray(String[]::new));
    queue.pushTo("p", 600, "later");
    var reads = simulation.engine().calls().term().parts.counters.coldReads;
    for (int i = 0; i < pops; i++) {
      simulation.evictSegments();
      queue.pop(1);
      simulation.evictSegments();
      simulation.pass(Duration.ofMillis(3));
    }
    assertTrue(reads.sum() <= pops + 10, () -> reads + " reads");
  }

  @Test
  void aLongPollByNamespaceCountsAsAConsumerUntilItsEnd() {
    queue.pushTo("p", 600, "later");
    var waiting = pop(null, false, 60_000);
    simulation.pass(Duration.ofSeconds(61));
    assertTrue(waiting.isDone());
    assertFalse(operatorsRow().unattended());
  }

  @ParameterizedTest
  @CsvSource({"span,-400", "span,400", "shared,-400", "shared,400"})
  void leasesAndRetryDelaysKeepTheirLengthWhenTheWallClockIsStepped(String delivery, int days) {
    queue.configure("'delivery':'%s','leaseTime':120,'retryDelay':60000".formatted(delivery));
    queue.push("failed");
    queue.ack(queue.pop(1), AckStatus.FAILED);
    queue.pushTo("q", 0, "leased");
    queue.pop(1);
    unload();
    simulation.jumpWallClock(Duration.ofDays(days), true);
    simulation.restart();
    simulation.pass(Duration.ofSeconds(59));
    assertEquals(List.of(), queue.pop(2));
    simulation.pass(Duration.ofSeconds(2));
    assertEquals(List.of("failed"), SimulatedQueue.texts(queue.pop(2)));
  }

  @Test
  void aLoadReadsScheduledJobsOnlyAfterACrashAndThenInTheLaneForLargeTenants() {
    int jobs = 6_000;
    queue.configure("'delivery':'shared'").pop(1);
    queue.pushTo("p", 86_400, Collections.nCopies(jobs, "m").toArray(String[]::new));
    simulation.pass(Duration.ofSeconds(10));
    unload();
    assertEquals(jobs, queue.cursor().open().waiting());
    assertEquals(1, usedLanes());
    simulation.restart();
    assertEquals(jobs, queue.cursor().open().waiting());
    assertEquals(1, usedLanes());

    simulation.kill();
    assertEquals(jobs, queue.cursor().open().waiting());
    assertEquals(2, usedLanes());
  }

  private int usedLanes() {
    return simulation.engine().calls().term().parts.residency.sessions();
  }
}

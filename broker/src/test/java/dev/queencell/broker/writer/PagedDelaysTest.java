package dev.queencell.broker.writer;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertInstanceOf;
import static org.junit.jupiter.api.Assertions.assertNull;
import static org.junit.jupiter.api.Assertions.assertTrue;

import dev.queencell.broker.engine.AckStatus;
import dev.queencell.broker.engine.EngineResults;
import dev.queencell.broker.engine.GroupCommands.CursorKey;
import dev.queencell.broker.engine.PopRequest;
import dev.queencell.broker.engine.PushItem;
import dev.queencell.broker.engine.PushOutcome;
import dev.queencell.broker.storage.Slice;
import dev.queencell.broker.writer.calls.GroupCalls;
import dev.queencell.broker.writer.calls.SqsCalls;
import dev.queencell.platform.HttpProblem;
import dev.queencell.testsupport.Breadth;
import java.time.Duration;
import java.util.HashSet;
import java.util.List;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

/** Tests that a delayed message keeps its delay when its partition is paged out of memory. */
class PagedDelaysTest extends PagingFixture {
  private static final int MANY = 7_000;

  /** Schedules one job in each of some partitions, for six minutes from now. */
  private List<PushOutcome> schedule(int from, int to) {
    var items =
        IntStream.range(from, to)
            .mapToObj(n ->
                new PushItem(
                    "orders", "order-" + n, null, null, Slice.utf8("" + n), null, 360, null));
    return simulation.engine().push(TENANT, items.toList());
  }

  private void skipScheduledJobs(int from, int to) {
    schedule(from, to);
    simulation.seek(all("billing"), Long.MAX_VALUE);
  }

  @ParameterizedTest
  @ValueSource(strings = {"nothing", "unloading", "crash", "crash during the seek"})
  void skippedJobsWaitForTheirDelayAgainAfterASeekBack(String interruption) {
    queue.configure("'delivery':'shared'");
    handle(0, BATCH);
    skipScheduledJobs(-10, 0);
    if (interruption.equals("unloading")) {
      simulation.unload(TENANT);
      assertFalse(simulation.isResident(TENANT));
    } else if (interruption.equals("crash")) {
      simulation.kill();
    }
    handle(BATCH, 2 * BATCH);
    simulation.pass(Duration.ofMinutes(1));
    assertEquals(64, inMemory());

    simulation.holdReads(true);
    simulation.seek(all("billing"), 0);
    if (interruption.equals("crash during the seek")) {
      simulation.kill();
    }
    simulation.holdReads(false);
    assertEquals(2 * BATCH + 10, queue.view().pending());
    simulation.pass(Duration.ofSeconds(2));

    assertEquals(2 * BATCH, queue.view().ready());
    assertEquals(64 + 10 + 1, inMemory(), "only the oldest backlog is paged in");
    assertEquals(range(0, 2 * BATCH), drain("billing"));
    simulation.pass(Duration.ofMinutes(6));
    assertEquals(range(-10, 0), drain("billing"));
  }

  @ParameterizedTest
  @ValueSource(booleans = {false, true})
  void theNextGroupInheritsAJobThatIsPagedOutBehindABacklog(boolean crashes) {
    simulation.restartPagingOutAtOnce(true);
    queue.configure("'delivery':'shared'");
    push(0, 9);
    skipScheduledJobs(0, 5);
    simulation.seek(all("billing"), 0);
    simulation.pass(Duration.ofMinutes(2));
    deleteGroup("billing", true);
    if (crashes) {
      simulation.kill();
    }
    assertEquals(14, queue.view().pending());
    simulation.pass(Duration.ofMinutes(6));
    assertEquals(0, inMemory());

    assertEquals(range(0, 5), drainByLongPolls("successor"));
    assertEquals(0, inMemory());
    deleteGroup("successor", false);
    assertEquals(range(0, 5), drainByLongPolls("successor"), "the subscription starts anew");
  }

  /**
   * Gives each order a plain message, a job for six minutes from now, and another plain message.
   */
  private void skipJobsBetweenMessages(int orders) {
    for (int first = 0; first < orders; first += 1_000) {
      push(first, first + 1_000);
      schedule(first, first + 1_000);
      push(first, first + 1_000);
      simulation.seek(all("billing"), Long.MAX_VALUE);
      simulation.pass(Duration.ofSeconds(1));
    }
  }

  private void deleteGroup(String group, boolean withSubscription) {
    new GroupCalls(simulation.engine().calls()).delete(TENANT, group, "orders", withSubscription);
  }

  @ParameterizedTest
  @ValueSource(strings = {"billing", "successor"})
  @Breadth
  void thousandsOfSkippedJobsBlockNoMessageAndAreInheritedAlone(String group) {
    int orders = 7_000;
    simulation.skipInvariants();
    simulation.restartWithLedger(64L << 20);
    queue.configure("'delivery':'shared','dedupWindowSeconds':0");
    admitOnFree();
    skipJobsBetweenMessages(orders);
    inMemoryMax = orders / 3;
    simulation.seek(all("billing"), 0);
    boolean inherits = group.equals("successor");
    if (inherits) {
      deleteGroup("billing", true);
    }

    assertEquals(inherits ? 0 : 2 * orders, drainByLongPolls(group).size());
    assertEquals(orders, lag(group));
    assertEquals(0, queue.view().ready());
    simulation.pass(Duration.ofMinutes(6));
    assertEquals(range(0, orders), drainByLongPolls(group));
    simulation.pass(Duration.ofMinutes(3));
    assertEquals(64, inMemory());
  }

  @ParameterizedTest
  @ValueSource(booleans = {false, true})
  void aReplayUnderTheQueuesDelayDeliversEachPartitionOnTime(boolean crashes) {
    int orders = 3_000;
    simulation.skipInvariants();
    simulation.restartWithLedger(2L << 20);
    queue.configure("'dedupWindowSeconds':0");
    long startMicros = simulation.engine().calls().term().nowMicros();
    for (int first = 0; first < orders; first += BATCH) {
      push(first, first + BATCH);
      drain("billing");
      simulation.pass(Duration.ofSeconds(10));
    }
    admitOnFree();
    queue.configure("'delayedProcessing':3600");
    simulation.seek(all("billing"), 0);
    assertEquals(List.of(), drainByLongPolls("billing"));
    if (crashes) {
      simulation.kill();
      assertEquals(List.of(), drainByLongPolls("billing"));
    }

    // The batches were pushed 10 s apart.
    for (int first = 0; first < orders; first += BATCH) {
      long elapsedMicros = simulation.engine().calls().term().nowMicros() - startMicros;
      simulation.pass(
          Duration.ofSeconds(3_602 + 10 * first / BATCH).minusNanos(1_000 * elapsedMicros));
      assertEquals(range(first, first + BATCH), drain("billing"));
    }
  }

  @ParameterizedTest
  @CsvSource({"shared, billing", "ordered, billing", "span, billing", "shared, successor"})
  void moreSkippedJobsThanAReplayMayHoldNeitherStallItNorGetLost(String delivery, String group) {
    int jobs = 3_000;
    simulation.skipInvariants();
    simulation.restartWithLedger(group.equals("successor") ? 12L << 20 : 2L << 20);
    queue.configure("'delivery':'%s','dedupWindowSeconds':0".formatted(delivery));
    for (int first = -jobs; first < 0; first += 1_000) {
      skipScheduledJobs(first, first + 1_000);
      simulation.pass(Duration.ofMinutes(1));
    }
    inMemoryMax = jobs + BATCH;
    handle(0, BATCH);
    admitOnFree();
    simulation.seek(all("billing"), 0);
    boolean inherits = group.equals("successor");
    if (inherits) {
      deleteGroup("billing", true);
    }

    assertEquals(inherits ? List.of() : range(0, BATCH), drainByLongPolls(group));
    assertEquals(jobs, lag(group));
    if (delivery.equals("ordered")) {
      simulation.kill();
    }
    simulation.pass(Duration.ofMinutes(6));
    assertEquals(range(-jobs, 0), drainByLongPolls(group));
  }

  /** Skips twice as many jobs as the tenant's memory holds partitions. */
  private void skipMoreJobsThanMemoryHolds() {
    simulation.skipInvariants();
    simulation.restartWithLedger(4L << 20);
    queue.configure("'delivery':'shared','dedupWindowSeconds':0");
    admitOnFree();
    skipJobsBetweenMessages(MANY);
    simulation.pass(Duration.ofMinutes(1));
    inMemoryMax = MANY / 3;
  }

  /** Keeps the tenant in memory for some minutes. */
  private void passInUse(int minutes) {
    for (int minute = 0; minute < minutes; minute++) {
      var _ = queue.view();
      simulation.pass(Duration.ofMinutes(1));
    }
  }

  @Test
  void skippedJobsCostNoMemory() {
    skipMoreJobsThanMemoryHolds();
    assertEquals(64, inMemory());
    simulation.kill();

    assertNull(push(MANY, MANY + 2_000).getLast().failure());
    assertEquals(64 + 2_000, inMemory());
  }

  @ParameterizedTest
  @ValueSource(booleans = {false, true})
  @Breadth
  void aReplayOfMoreJobsThanMemoryHoldsBlocksNothingAndLeavesCapacityForPushes(boolean crashes) {
    skipMoreJobsThanMemoryHolds();
    simulation.seek(all("billing"), 0);
    var early = drainByLongPolls("billing");
    assertEquals(range(0, MANY), early.stream().distinct().toList());
    assertEquals(2 * MANY, early.size());
    passInUse(1);
    assertEquals(64, inMemory());
    if (crashes) {
      simulation.kill();
    }
    assertEquals(MANY, lag("billing"));
    assertEquals(0, queue.view().ready());
    assertNull(push(MANY, MANY + BATCH).getLast().failure());

    passInUse(6);
    assertEquals(
        Stream.concat(
                IntStream.range(0, 3 * MANY).mapToObj(n -> n / 3),
                range(MANY, MANY + BATCH).stream())
            .toList(),
        Stream.concat(early.stream(), drainByLongPolls("billing").stream()).sorted().toList());
  }

  @Test
  void jobsBehindLeasesTakeNoMoreMemory() {
    skipMoreJobsThanMemoryHolds();
    queue.configure("'partitionConcurrency':1");
    var seen = new HashSet<String>();
    for (int pops = 0; pops < 200 && seen.size() < MANY; pops++) {
      var leased = queue.pop(BATCH);
      simulation.pass(Duration.ofMillis(250));
      seen.addAll(SimulatedQueue.texts(leased));
      queue.ack(leased, AckStatus.COMPLETED);
    }

    assertEquals(MANY, seen.size());
    assertTrue(inMemory() < inMemoryMax, inMemory() + " are in memory");
  }

  @Test
  void theSearchForJobsYieldsToTheReadsOfAPop() {
    skipMoreJobsThanMemoryHolds();
    simulation.restartWithLedger(64L << 20);
    passInUse(1);
    simulation.holdReads(true);
    simulation.seek(all("billing"), 0);
    var counters = simulation.engine().calls().term().counters;
    long before = counters.coldReads.sum();
    var pop =
        simulation
            .engine()
            .pop(request("billing", BATCH, PopRequest.Width.SENT, true, 0, false))
            .result();
    for (int round = 0; round < 100 && !pop.isDone(); round++) {
      simulation.hold();
      simulation.runReads();
      simulation.release();
      simulation.pass(Duration.ofMillis(100));
    }

    assertEquals(BATCH, SimulatedQueue.messages(pop.resultNow()).size());
    long reads = counters.coldReads.sum() - before;
    assertTrue(reads < 1_500, reads + " reads");
  }

  @Test
  void aSecondGroupDefersTheSameJobsAndThenNothingIsRead() {
    skipMoreJobsThanMemoryHolds();
    simulation.seek(all("billing"), 0);
    assertEquals(2 * MANY, drainByLongPolls("billing").size());
    passInUse(1);
    simulation.seek(all("audit"), 0);
    assertEquals(2 * MANY, drainByLongPolls("audit").size());
    passInUse(1);
    var counters = simulation.engine().calls().term().counters;
    long before = counters.coldReads.sum();
    passInUse(1);
    assertEquals(before, counters.coldReads.sum());
    assertEquals(0, queue.view().ready());
    simulation.unload(TENANT);
    simulation.pass(Duration.ofSeconds(20));
    assertFalse(simulation.isResident(TENANT), "waiting jobs load no tenant");
  }

  @Test
  void aPopGoesOnBehindAWindowInWhichNothingIsDue() {
    simulation.skipInvariants();
    schedule(-600, 0);
    push(0, BATCH);
    simulation.seek(all("billing"), Long.MAX_VALUE);
    simulation.seek(all("billing"), 0);

    assertEquals(range(0, BATCH), drain("billing"));
  }

  @Test
  void aPopWaitsForThePagesOfABacklogThatHasFallenDue() {
    simulation.restartPagingOutAtOnce(true);
    push(0, 9);
    drain("billing");
    queue.configure("'delayedProcessing':60");
    assertEquals(List.of(), queue.pop(1));
    simulation.holdReads(true);
    simulation.pass(Duration.ofSeconds(61));
    var pops =
        Stream.generate(() -> queue.start(1, 0, null, SimulatedQueue.ORDINARY)).limit(9).toList();
    simulation.holdReads(false);

    pops.forEach(pop -> assertEquals(1, pop.getNow(List.of()).size()));
  }

  @Test
  void aGroupInheritsMoreJobsThanMemoryHolds() {
    skipMoreJobsThanMemoryHolds();
    push(0, 1);
    deleteGroup("billing", true);
    simulation.kill();

    assertEquals(List.of(), drainByLongPolls("successor"));
    assertEquals(MANY, lag("successor"));
    passInUse(6);
    assertEquals(range(0, MANY), drainByLongPolls("successor"));
  }

  @Test
  void jobsThatWereDueBeforeTheDeletionAreNotInherited() {
    skipMoreJobsThanMemoryHolds();
    passInUse(6);
    skipScheduledJobs(-1_000, 0);
    passInUse(1);
    push(0, 1);
    deleteGroup("billing", true);
    passInUse(6);
    simulation.kill();

    assertEquals(range(-1_000, 0), drainByLongPolls("successor"));
  }

  @Test
  void aPopThatOutlastsItsSearchIsRefusedAndItsRetryFindsTheMessage() {
    simulation.restartPagingOutAtOnce(true);
    schedule(-20, 0);
    push(0, 1);
    simulation.seek(all("billing"), Long.MAX_VALUE);
    simulation.pass(Duration.ofSeconds(1));
    simulation.holdReads(true);
    var pop =
        simulation
            .engine()
            .pop(request("audit", 1, PopRequest.Width.SENT, true, 0, false))
            .result();
    for (int reads = 0; reads < 100 && !pop.isDone(); reads++) {
      simulation.pass(Duration.ofSeconds(3));
      simulation.hold();
      simulation.runReads();
      simulation.release();
    }
    simulation.holdReads(false);

    assertEquals(429, assertInstanceOf(HttpProblem.class, pop.exceptionNow()).status());
    assertEquals(List.of(0), drain("audit"));
  }

  @Test
  void aFifoQueueCountsDelayedMessagesThatANativeGroupHasSkipped() {
    simulation.restartPagingOutAtOnce(true);
    var jobs = fifo("jobs.fifo", null).configure("'delayedProcessing':600");
    jobs.push("m");
    simulation.seek(new CursorKey(TENANT, "audit", jobs.name(), null), Long.MAX_VALUE);
    simulation.pass(Duration.ofMinutes(1));

    var sqs = new SqsCalls(simulation.engine().calls());
    assertEquals(
        1, sqs.count(EngineResults.await(sqs.find(TENANT, jobs.name())).orElseThrow()).delayed());
    simulation.pass(Duration.ofMinutes(10));
    assertEquals(0, inMemory());
  }
}

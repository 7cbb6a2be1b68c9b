package dev.queencell.broker.writer;

import static org.junit.jupiter.api.Assertions.assertDoesNotThrow;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import dev.queencell.broker.engine.GroupState;
import dev.queencell.broker.engine.PartitionFilter;
import dev.queencell.broker.engine.PartitionId;
import dev.queencell.broker.engine.PopRequest;
import dev.queencell.broker.storage.PagedRows.Order;
import dev.queencell.broker.storage.PagedRows.Position;
import dev.queencell.broker.storage.Rows.OpenRow;
import dev.queencell.broker.writer.calls.GroupCalls;
import dev.queencell.broker.writer.calls.PartitionLists;
import dev.queencell.broker.writer.calls.QueueCalls;
import dev.queencell.broker.writer.queue.Partition;
import dev.queencell.broker.writer.queue.Seek;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Collections;
import java.util.Comparator;
import java.util.List;
import java.util.stream.IntStream;
import java.util.stream.LongStream;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

/**
 * Tests that every change of a queue also applies to delayed jobs whose partitions are paged out of
 * memory.
 */
class PagedDeferredTest extends PagingFixture {
  private static final int JOBS = 24;

  /** The samples of a group's lag. */
  private static final int SAMPLES = 2;

  /** Skips a job in each partition. The jobs fall due in about an hour, the last one first. */
  private void skipJobs() {
    simulation.restartPagingOutAtOnce(true);
    queue.configure("'delivery':'shared','dedupWindowSeconds':0");
    for (int n = 0; n < JOBS; n++) {
      queue.pushTo("order-" + n, 3_600 - 20 * n, "" + n);
    }
    simulation.seek(all("billing"), Long.MAX_VALUE);
    simulation.pass(Duration.ofSeconds(1));
  }

  private void deferJobs(boolean outliveSegments) {
    skipJobs();
    simulation.seek(all("billing"), 0);
    simulation.pass(Duration.ofSeconds(20));
    if (outliveSegments) {
      queue.configure("'retentionEnabled':true,'completedRetentionSeconds':10");
      runRetention();
      assertEquals(0, queue.view().segments());
    }
    checkAllWait("billing");
  }

  /**
   * Only the group "audit" has a further job in each partition, and those fall due in the opposite
   * order.
   */
  private void deferJobsBehindThoseOfAnotherGroup() {
    queue.configure("'delivery':'shared'");
    for (int n = 0; n < JOBS; n++) {
      queue.pushTo("order-" + n, 1_000 + 20 * n, "earlier");
    }
    long between = simulation.engine().calls().term().nowMicros() + 1_000;
    simulation.pass(Duration.ofSeconds(1));
    skipJobs();
    simulation.seek(all("audit"), 0);
    simulation.seek(all("billing"), between);
    simulation.pass(Duration.ofSeconds(20));
    simulation.kill();
  }

  private void checkAllWait(String group) {
    simulation.pass(Duration.ofSeconds(10));
    var view = simulation.engine().queue(TENANT, "orders", group).orElseThrow();
    assertEquals(JOBS, view.pending());
    assertEquals(0, view.ready());
    assertTrue(inMemory() <= SAMPLES + 1, inMemory() + " are in memory");
  }

  private void checkAllCome(String group) {
    checkAllWait(group);
    simulation.pass(Duration.ofHours(1));
    assertEquals(JOBS, queue.view().ready());
    assertEquals(range(0, JOBS), drainByLongPolls(group));
    assertEquals(0, lag(group));
  }

  private GroupCalls groups() {
    return new GroupCalls(simulation.engine().calls());
  }

  /** Runs some rounds of the reads that are held. */
  private void runReads(int rounds) {
    for (int round = 0; round < rounds; round++) {
      simulation.hold();
      simulation.runReads();
      simulation.pass(Duration.ofMillis(250));
      assertTrue(inMemory() < JOBS / 2, inMemory() + " are in memory");
    }
  }

  /** Runs the part of a deletion that comes before its request would time out. */
  private void beginDeletion(Runnable requeued) {
    simulation
        .engine()
        .calls()
        .tell(
            TENANT,
            writer -> {
              var _ = writer.groupAdmin.delete(TENANT, "billing", "orders", true);
              writer.handover.requeue(
                  writer.groupAdmin.named(TENANT, "billing", "orders"), requeued);
            });
  }

  private long storedRows() {
    var rows = new ArrayList<OpenRow>();
    assertDoesNotThrow(() ->
        simulation
            .storage
            .queues()
            .openMessages(LongStream.rangeClosed(0, 2 * JOBS).toArray(), rows::add));
    return rows.size();
  }

  @ParameterizedTest
  @ValueSource(booleans = {false, true})
  void aSeekToNowKeepsTheJobs(boolean outliveSegments) {
    deferJobs(outliveSegments);
    simulation.seek(all("billing"), simulation.engine().calls().term().nowMicros());
    simulation.kill();

    checkAllCome("billing");
  }

  @Test
  void aSeekToTheEndNeedsNoReadAndNoLaterSeekUndoesIt() {
    deferJobs(true);
    long inMemory = inMemory();
    assertEquals(JOBS, storedRows());
    simulation.holdReads(true);
    for (var seek : List.of(Seek.TO_THE_END, new Seek(0, false))) {
      assertTrue(new PagedSteps(simulation).seek(all("billing"), seek).isDone());
      assertEquals(inMemory, lag("billing"));
      assertEquals(inMemory, queue.view().retained());
    }
    simulation.kill();
    simulation.holdReads(false);
    simulation.pass(Duration.ofSeconds(10));

    assertEquals(inMemory, lag("billing"));
    assertEquals(inMemory, storedRows());
    assertEquals(inMemory, queue.view().retained());
  }

  @ParameterizedTest
  @ValueSource(booleans = {false, true})
  void aPurgeCountsTheJobsAndDeletesTheirRows(boolean outliveSegments) {
    deferJobs(outliveSegments);

    assertEquals(
        JOBS,
        new QueueCalls(simulation.engine().calls()).purge(TENANT, "orders", null).orElseThrow());
    assertEquals(0, queue.view().retainedBytes());
    runRetention();
    assertEquals(0, storedRows());
  }

  @Test
  void aShorterRetentionReachesJobsWithoutSegments() {
    deferJobs(true);
    queue.configure("'retentionSeconds':300");
    simulation.pass(Duration.ofMinutes(4));
    checkAllWait("billing");
    simulation.unload(TENANT);
    simulation.pass(Duration.ofMinutes(10));

    assertEquals(0, storedRows());
    assertEquals(0, lag("billing"));
  }

  @ParameterizedTest
  @ValueSource(booleans = {false, true})
  void theJobsSurviveTheDeletionOfTheLastGroup(boolean outliveSegments) {
    deferJobs(outliveSegments);
    groups().delete(TENANT, "billing", "orders", true);
    simulation.pass(Duration.ofSeconds(1));
    simulation.kill();

    assertEquals(List.of(), drainByLongPolls("successor"));
    checkAllCome("successor");
  }

  @ParameterizedTest
  @CsvSource({"0, false", "3, false", "10, false", "25, false", "3, true"})
  void aRenameLosesNoJobWhenItsBackfillCrashes(int reads, boolean changesStart) {
    deferJobs(true);
    simulation.holdReads(true);
    var first =
        simulation.engine().pop(request("v2", 1, PopRequest.Width.SENT, true, 0, false)).result();
    runReads(reads);
    assertFalse(first.isDone());
    if (changesStart) {
      assertEquals(1, groups().resubscribe(TENANT, "v2", Instant.EPOCH));
    }
    simulation.kill();
    simulation.holdReads(false);

    assertEquals(List.of(), drainByLongPolls("v2"));
    groups().delete(TENANT, "billing", "orders", true);
    checkAllCome("v2");
  }

  @ParameterizedTest
  @ValueSource(booleans = {false, true})
  void aRetriedDeletionLosesNoJobThatItsFirstTryHasRequeued(boolean crashes) {
    deferJobs(true);
    simulation.pass(Duration.ofHours(1));
    queue.configure("'completedRetentionSeconds':86400");
    simulation.holdReads(true);
    var ended = new ArrayList<String>();
    beginDeletion(() -> ended.add("first"));
    runReads(20);
    assertTrue(queue.view().segments() > 0 && ended.isEmpty());
    if (crashes) {
      simulation.kill();
    } else {
      beginDeletion(() -> ended.add("retry"));
    }
    simulation.holdReads(false);
    groups().delete(TENANT, "billing", "orders", true);

    assertEquals(crashes ? List.of() : List.of("first", "retry"), ended);
    assertEquals(range(0, JOBS), drainByLongPolls("successor"));
  }

  @ParameterizedTest
  @CsvSource({"false, false", "true, false", "false, true", "true, true"})
  void aGroupThatBeginsDuringTheDeletionOfTheLastOneInheritsEachJobOnce(
      boolean areDue, boolean crashes) {
    deferJobs(true);
    simulation.pass(Duration.ofMinutes(areDue ? 60 : 1));
    queue.configure("'completedRetentionSeconds':86400");
    queue.pushTo("order-0", 600, "-1");
    simulation.pass(Duration.ofSeconds(1));
    simulation.holdReads(true);
    beginDeletion(() -> {});
    runReads(20);
    if (crashes) {
      simulation.kill();
      simulation.holdReads(false);
    }
    var request = request("successor", 1, PopRequest.Width.SENT, true, 0, true);
    simulation
        .engine()
        .calls()
        .tell(
            TENANT,
            writer ->
                writer.subscriptions.registerOnce(
                    writer.directory.group(writer.directory.find(TENANT, "orders"), "successor"),
                    request));
    simulation.holdReads(false);
    groups().delete(TENANT, "billing", "orders", true);
    simulation.pass(Duration.ofHours(1));

    assertEquals(range(-1, JOBS), drainByLongPolls("successor"));
  }

  @Test
  void anHeirWaitsForTheQuotaThatTheDeletionFrees() {
    deferJobs(true);
    queue.configure("'completedRetentionSeconds':86400");
    range(-5, 0).forEach(n -> queue.pushTo("order-0", 600, "" + n));
    simulation.pass(Duration.ofSeconds(1));
    beginDeletion(() -> {});
    var request = request("successor", 1, PopRequest.Width.SENT, true, 0, true);
    simulation
        .engine()
        .calls()
        .tell(
            TENANT,
            writer -> {
              var heir =
                  writer.directory.group(writer.directory.find(TENANT, "orders"), "successor");
              heir.notePopLimits(SimulatedQueue.ORDINARY.deferring(7 * 350));
              writer.subscriptions.registerOnce(heir, request);
            });
    simulation.pass(Duration.ofSeconds(1));
    groups().delete(TENANT, "billing", "orders", true);
    simulation.pass(Duration.ofHours(1));

    assertEquals(range(-5, JOBS), drainByLongPolls("successor"));
  }

  @Test
  void aSeekToNowDuringAnInheritanceKeepsItsJobs() {
    beginInheritanceInMemory(1);
    simulation.seek(all("successor"), simulation.engine().calls().term().nowMicros() + 1_000);
    simulation.holdReads(false);

    assertEquals(JOBS, lag("successor"));
  }

  @Test
  void theBackfillsOfSmallPartitionsShareCommits() {
    beginInheritanceInMemory(2);

    assertEquals(JOBS, lag("successor"));
  }

  private void beginInheritanceInMemory(int roundsOfReads) {
    queue.configure("'delivery':'shared'");
    drain("billing");
    range(0, JOBS).forEach(n -> queue.pushTo("order-" + n, 3_600, "" + n));
    groups().delete(TENANT, "billing", "orders", true);
    simulation.holdReads(true);
    var _ = simulation.engine().pop(request("successor", 1, PopRequest.Width.SENT, true, 0, true));
    for (int round = 0; round < roundsOfReads; round++) {
      simulation.hold();
      simulation.runReads();
      simulation.release();
    }
  }

  @Test
  void anAbandonedDeletionHandsNoCompletedJobToALaterGroup() {
    deferJobs(true);
    queue.configure("'completedRetentionSeconds':86400");
    beginDeletion(() -> {});
    simulation.pass(Duration.ofHours(2));
    assertEquals(range(0, JOBS), drainByLongPolls("billing"));
    queue.pushTo("order-0", 600, "-1");
    simulation.pass(Duration.ofSeconds(1));
    simulation.kill();
    groups().delete(TENANT, "billing", "orders", true);
    simulation.pass(Duration.ofHours(1));

    assertEquals(List.of(-1), drainByLongPolls("successor"));
  }

  @Test
  void aLookupByNameAndIdCountsAJobOnce() {
    deferJobs(false);
    long bytes = queue.view().retainedBytes();
    var calls = simulation.engine().calls();
    for (var one :
        new QueueCalls(calls).partitions(TENANT, "orders", null, PartitionFilter.ALL).toList()) {
      var ids = List.of(PartitionId.of(one.id()).partition());
      calls.tell(
          TENANT,
          writer ->
              writer
                  .directory
                  .find(TENANT, "orders")
                  .pagedOut()
                  .lookUp(List.of(one.name()), ids, () -> {}));
    }

    assertEquals(bytes, queue.view().retainedBytes());
  }

  @Test
  void aSeekReadsNoRowOfAPartitionInMemoryWithOneJob() {
    queue.configure("'delivery':'shared'");
    drain("billing");
    range(0, JOBS).forEach(n -> queue.pushTo("order-" + n, 3_600, "" + n));
    simulation.pass(Duration.ofSeconds(1));
    var term = simulation.engine().calls().term();
    long reads = term.counters.coldReads.sum();

    simulation.seek(all("billing"), term.nowMicros() + 1);
    assertEquals(JOBS, lag("billing"));
    simulation.seek(all("billing"), Long.MAX_VALUE);
    assertEquals(0, storedRows());
    assertEquals(reads, term.counters.coldReads.sum());
  }

  @Test
  void aBackfillGivesNoJobThatALaterSeekHasSkipped() {
    deferJobs(true);
    simulation.pass(Duration.ofHours(1));
    simulation.seek(all("v2"), Long.MAX_VALUE);
    long inMemory = inMemory();
    simulation
        .engine()
        .calls()
        .tell(
            TENANT,
            writer -> {
              writer.groupAdmin.backfill(all("v2"), 0, () -> {});
              writer.groupAdmin.movePagedOut(all("v2"), new Seek(writer.commit.nowMicros(), false));
            });
    simulation.pass(Duration.ofSeconds(10));

    assertEquals(inMemory, lag("v2"));
  }

  @Test
  void aSeekWaitsForTheCleanupAfterSixteenOthers() {
    deferJobs(false);
    simulation.holdReads(true);
    var seeks =
        Stream.generate(() -> new PagedSteps(simulation).seek(all("billing"), new Seek(0, false)))
            .limit(17)
            .toList();
    assertTrue(seeks.getFirst().resultNow());
    assertFalse(seeks.getLast().resultNow());
    simulation.holdReads(false);

    checkAllCome("billing");
    assertTrue(new PagedSteps(simulation).seek(all("billing"), new Seek(0, false)).resultNow());
  }

  @Test
  void aGroupsDeletionFreesTheQuotaBeforeItsRowsGo() {
    skipJobs();
    long bytes = queue.view().retainedBytes();
    simulation.seek(all("billing"), 0);
    checkAllWait("billing");
    assertTrue(queue.view().retainedBytes() > bytes);
    simulation.holdReads(true);
    groups().delete(TENANT, "billing", "orders", true);

    assertEquals(bytes, queue.view().retainedBytes());
  }

  @ParameterizedTest
  @ValueSource(booleans = {false, true})
  void aGroupsStatusHasTheJobThatIsDueNext(boolean othersAreDueEarlier) {
    if (othersAreDueEarlier) {
      deferJobsBehindThoseOfAnotherGroup();
    } else {
      deferJobs(false);
    }
    for (int next = JOBS - 1; next > JOBS - 5; next--) {
      var group = groups().list(TENANT, "billing").findFirst().orElseThrow().getFirst();
      var head =
          group.cursors().stream()
              .filter(cursor -> cursor.lag() > 0)
              .min(Comparator.comparing(GroupState.Cursor::dueAt))
              .orElseThrow();
      assertEquals("order-" + next, head.partition());

      simulation.pass(Duration.between(group.now(), head.dueAt()).minusMillis(10));
      assertEquals(List.of(), drain("billing"));
      simulation.pass(Duration.ofMillis(20));
      assertEquals(List.of(next), drain("billing"));
    }
  }

  @Test
  void pagedOutJobsCountTowardsTheQuotaOfDeferredMessages() {
    deferJobs(false);
    var other = new SimulatedQueue(simulation, TENANT, "other").configure("'delivery':'shared'");
    other.pop(1, null, SimulatedQueue.ORDINARY.deferring(JOBS * 320));
    other.pushTo("p", 600, "later");
    simulation.pass(Duration.ofSeconds(1));
    assertEquals(JOBS, storedRows());

    simulation.seek(all("billing"), Long.MAX_VALUE);
    simulation.pass(Duration.ofSeconds(20));
    assertEquals(1, other.cursor().open().waiting());
  }

  @Test
  void partitionsWithManyJobsAreReadAFewAtATime() {
    int jobs = 1_100;
    simulation.skipInvariants();
    skipJobs();
    IntStream.range(0, 6)
        .forEach(n ->
            queue.pushTo(
                "order-" + n, 3_600, Collections.nCopies(jobs, "0").toArray(String[]::new)));
    simulation.seek(all("billing"), Long.MAX_VALUE);
    simulation.seek(all("billing"), 0);
    simulation.pass(Duration.ofSeconds(20));
    simulation.seek(all("billing"), simulation.engine().calls().term().nowMicros());
    simulation.pass(Duration.ofSeconds(1));
    assertTrue(inMemory() <= SAMPLES);

    var pages =
        new PartitionLists(simulation.engine().calls(), TENANT, "orders")
            .pages(
                Order.LAST_WRITE,
                Position.START,
                (_, _, page) -> page.stream().mapToLong(Partition::openCount).sum());
    assertTrue(pages.allMatch(rows -> rows < 2L * jobs));
    assertEquals(JOBS + 6 * jobs, lag("billing"));
    push(0, JOBS);
    assertEquals(JOBS, queue.view().partitionCount());
    assertEquals(range(0, JOBS), drain("billing"));
  }
}

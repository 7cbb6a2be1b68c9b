package dev.queencell.broker.writer;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import dev.queencell.broker.engine.Answers;
import dev.queencell.broker.engine.GroupCommands.CursorKey;
import dev.queencell.broker.engine.PushItem;
import dev.queencell.broker.store.Slice;
import java.time.Duration;
import java.util.List;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

/** A delayed message keeps its delay when its partition is paged out. */
class PagedDelaysTest extends PagingFixture {
  /** Schedules one job in each of some partitions, for six minutes from now, and skips the jobs. */
  private void skipScheduledJobs(int from, int to) {
    var items =
        IntStream.range(from, to)
            .mapToObj(
                n ->
                    new PushItem(
                        "orders", "order-" + n, null, null, Slice.utf8("" + n), null, 360, null));
    simulation.engine().push(TENANT, items.toList());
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
    if (!interruption.equals("crash")) {
      assertEquals(64 + 10 + 1, inMemory(), "only the jobs and the oldest backlog are paged in");
    }
    assertEquals(range(0, 2 * BATCH), drain("billing"));
    simulation.pass(Duration.ofMinutes(6));
    assertEquals(range(-10, 0), drain("billing"));
  }

  @Test
  void theNextGroupInheritsAJobThatIsPagedOutBehindABacklog() {
    simulation.restartPagingOutAtOnce(true);
    queue.configure("'delivery':'shared'");
    push(0, 5);
    skipScheduledJobs(0, 5);
    simulation.seek(all("billing"), 0);
    simulation.pass(Duration.ofMinutes(1));
    assertEquals(1, inMemory());
    new GroupCalls(simulation.engine().calls()).delete(TENANT, "billing", "orders", true);

    assertEquals(List.of(), pop("successor", true));
    simulation.pass(Duration.ofMinutes(6));
    assertEquals(range(0, 5), drain("successor"));
  }

  @ParameterizedTest
  @CsvSource({"shared, billing", "ordered, billing", "span, billing", "shared, successor"})
  void moreSkippedJobsThanMemoryHoldsNeitherStallAReplayNorGetLost(String delivery, String group) {
    int jobs = 3_000;
    simulation.skipInvariants();
    simulation.restartWithLedger(2L << 20);
    queue.configure("'delivery':'%s','dedupWindowSeconds':0".formatted(delivery));
    for (int first = -jobs; first < 0; first += 1_000) {
      skipScheduledJobs(first, first + 1_000);
      simulation.pass(Duration.ofMinutes(1));
    }
    handle(0, BATCH);
    admitOnFree();
    inMemoryMax = 2_700;
    simulation.seek(all("billing"), 0);
    boolean inherits = group.equals("successor");
    if (inherits) {
      new GroupCalls(simulation.engine().calls()).delete(TENANT, "billing", "orders", true);
    }

    assertEquals(inherits ? List.of() : range(0, BATCH), drainByLongPolls(group));
    assertEquals(jobs, lag(group));
    if (delivery.equals("ordered")) {
      simulation.kill();
    }
    simulation.pass(Duration.ofMinutes(6));
    assertEquals(range(-jobs, 0), drainByLongPolls(group));
  }

  @Test
  void skippedJobsTakeOnlyPartOfTheMemoryForAReplay() {
    int jobs = 5_000;
    simulation.skipInvariants();
    simulation.restartWithLedger(32L << 20);
    queue.configure("'delivery':'shared','dedupWindowSeconds':0");
    handle(0, BATCH);
    for (int first = -jobs; first < 0; first += 1_000) {
      skipScheduledJobs(first, first + 1_000);
      simulation.pass(Duration.ofMinutes(1));
    }
    admitOnFree();
    simulation.seek(all("billing"), 0);
    simulation.pass(Duration.ofSeconds(3));

    assertTrue(inMemory() >= 4_000 && inMemory() <= 4_000 + 256, inMemory() + " are in memory");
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
        1, sqs.count(Answers.await(sqs.find(TENANT, jobs.name())).orElseThrow()).delayed());
    simulation.pass(Duration.ofMinutes(10));
    assertEquals(0, inMemory());
  }
}

package dev.queencell.broker.writer;

import static dev.queencell.broker.engine.AckStatus.FAILED;
import static dev.queencell.broker.engine.AckStatus.GIVE_BACK;
import static dev.queencell.broker.writer.SimulatedQueue.texts;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import dev.queencell.api.plan.PlanHeaders;
import dev.queencell.broker.engine.GroupCommands.CursorKey;
import dev.queencell.broker.engine.PartitionId;
import dev.queencell.broker.engine.PopRequest;
import dev.queencell.broker.engine.PopRequests;
import dev.queencell.broker.engine.Received;
import dev.queencell.broker.storage.Slice;
import dev.queencell.broker.writer.calls.GroupCalls;
import dev.queencell.broker.writer.calls.QueueCalls;
import dev.queencell.broker.writer.calls.Seeks;
import dev.queencell.broker.writer.queue.Seek;
import dev.queencell.platform.Json;
import java.time.Instant;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.UUID;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/**
 * Tests that a job that no group has completed survives the deletion of its segment and of the
 * group that held it.
 */
class UncompletedJobsTest {
  private static final int DAY = 86_400;
  private static final String OLD = PopRequest.QUEUE_MODE;
  private static final List<String> DUE = List.of("backoff", "returned", "running");

  private final Simulation simulation = new Simulation(1, 1 << 20, 1 << 20, config -> config);
  private final SimulatedQueue queue =
      new SimulatedQueue(simulation, UUID.randomUUID(), "q")
          .configure("'delivery':'shared','leaseTime':3600,'retryDelay':3600000")
          .configure("'retentionEnabled':true,'completedRetentionSeconds':10");

  @AfterEach
  void close() {
    simulation.close();
  }

  /** Leaves the old group with the only copy of a job in each state; returns the leased job. */
  private Received outliveSegments() {
    queue.push("running", "backoff", "returned");
    var running = queue.pop(1).getFirst();
    queue.ack(queue.pop(1), FAILED);
    queue.ack(queue.pop(1), GIVE_BACK);
    queue.pushTo("p", DAY, "scheduled");
    simulation.passBeyond(400);
    simulation.passBeyond(20);
    assertEquals(0, queue.view().segments());
    return running;
  }

  private PopRequest request(String group, String partition, boolean fromNew, Instant from) {
    return PopRequests.plain(
        queue.tenant(), "q", partition, null, null, group, 10_000, 10, true, 0, 0, fromNew, from);
  }

  private List<Received> take(String group, String partition, boolean fromNew, Instant from) {
    var request = request(group, partition, fromNew, from);
    return SimulatedQueue.messages(simulation.engine().pop(request).result().join());
  }

  /** Pops and completes the due jobs, with {@code subscriptionMode=all}. */
  private List<String> take(String group) {
    return sorted(take(group, null, false, null));
  }

  private static List<String> sorted(List<Received> jobs) {
    return texts(jobs).stream().sorted().toList();
  }

  private void delete(String group) {
    new GroupCalls(simulation.engine().calls()).delete(queue.tenant(), group, null, true);
  }

  private void assertScheduledJobComesOnceAndOnTime(String group, int secondsLeft) {
    simulation.kill();
    simulation.passBeyond(secondsLeft - 2);
    assertEquals(List.of(), take(group));
    simulation.passBeyond(4);
    assertEquals(List.of("scheduled"), take(group));
    delete(OLD);
    simulation.passBeyond(20);
    assertEquals(List.of(), take(group));
    assertEquals(0, queue.view().retainedBytes());
    assertEquals(0, queue.view().deadLetters());
  }

  @ParameterizedTest
  @ValueSource(booleans = {true, false})
  void aRenamedGroupGetsEachJobOnce(boolean deletesOldGroup) {
    outliveSegments();
    assertEquals(DUE, take("v2"));
    if (deletesOldGroup) {
      delete(OLD);
    }
    assertScheduledJobComesOnceAndOnTime("v2", DAY - 420);
  }

  @ParameterizedTest
  @ValueSource(strings = {"shared", "ordered", "span"})
  void theJobsOfTheLastGroupStayInTheQueue(String nextDelivery) {
    var running = outliveSegments().frame();
    delete(OLD);
    simulation.kill();
    simulation.passBeyond(1_000);
    assertEquals(4, queue.view().retained());
    queue.configure("'delivery':'%s'".formatted(nextDelivery));

    var jobs = take("v2", null, false, null);
    assertEquals(List.of("running", "backoff", "returned"), texts(jobs));
    assertEquals(running.id(), jobs.getFirst().frame().id());
    assertEquals(running.transactionId().text(), jobs.getFirst().frame().transactionId().text());
    assertScheduledJobComesOnceAndOnTime("v2", DAY - 1_420);
  }

  @Test
  void aGroupThatStartsAtATimeOrOnOnePartitionOrSeeksGetsTheJobsSinceThen() {
    long partition = PartitionId.of(outliveSegments().handle().partitionId()).partition();
    var now = simulation.clock().instant();
    assertEquals(DUE, sorted(take("pinned", "p", false, null)));
    assertEquals(List.of(), take("pinned"));
    assertEquals(DUE, sorted(take("early", null, false, now.minusSeconds(DAY))));
    assertEquals(List.of(), take("late", null, false, now));

    new Seeks(simulation.engine().calls())
        .move(
            new CursorKey(queue.tenant(), "late", "q", null),
            new QueueCalls(simulation.engine().calls()).idOf(queue.tenant(), "q").orElseThrow(),
            Map.of(partition, 4L),
            new Seek(0, false),
            PlanHeaders.NO_LIMIT);
    assertEquals(DUE, take("late"));
  }

  @Test
  void aGroupOfNewMessagesTakesOverWhenTheOldGroupIsDeleted() {
    outliveSegments();
    queue.pushTo("p", DAY, "recent");
    simulation.passBeyond(2);
    assertEquals(List.of(), take("v2", null, true, null));
    delete(OLD);

    assertEquals(List.of("backoff", "running"), take("v2"));
    simulation.passBeyond(DAY);
    assertEquals(List.of("recent", "scheduled"), take("v2"));
    assertEquals(
        List.of("returned"),
        simulation.storage.deadLetters().stream()
            .map(row -> Slice.of(row.payload()).text())
            .toList());
  }

  @Test
  void theNextGroupOfNewMessagesInheritsTheWaitingJobsOfTheLastGroup() {
    outliveSegments();
    delete(OLD);
    simulation.kill();
    simulation.passBeyond(100);
    assertEquals(DUE, sorted(take("v2", null, true, null)));
    assertEquals(List.of(), take("audit", null, true, null));
    delete("audit");
    assertScheduledJobComesOnceAndOnTime("v2", DAY - 520);
  }

  @Test
  void aGroupThatIsCreatedAgainKeepsItsScheduledJobsAndSkipsItsBacklog() {
    take("v1");
    queue.pushTo("p", DAY, "scheduled");
    queue.pushTo("p", 1, "done");
    simulation.passBeyond(2);
    assertEquals(List.of("done"), take("v1"));
    queue.push("backlog");
    queue.pushTo("p", 50, "meanwhile");
    delete("v1");
    simulation.passBeyond(98);
    assertEquals(List.of("meanwhile"), sorted(take("v1", null, true, null)));
    assertScheduledJobComesOnceAndOnTime("v1", DAY - 100);
  }

  @Test
  void aGroupThatLeavesNoJobsPassesNothingOn() {
    outliveSegments();
    delete(OLD);
    simulation.passBeyond(DAY);
    assertEquals(4, take("v2", null, true, null).size());
    delete("v2");
    queue.push("before");
    assertEquals(List.of(), take("v3", null, true, null));
  }

  @Test
  void aCrashWhileManyJobsAreInheritedLosesAndDoublesNone() {
    take("v1");
    queue.pushTo(
        "p", DAY, IntStream.range(0, 3_000).mapToObj(Integer::toString).toArray(String[]::new));
    delete("v1");
    var _ = simulation.engine().pop(request("v2", null, true, null));
    simulation.kill();
    simulation.passBeyond(20);
    var _ = simulation.engine().pop(request("v2", null, true, null));
    simulation.passBeyond(DAY);
    var jobs = Stream.generate(() -> take("v2")).limit(10).flatMap(List::stream).toList();
    assertEquals(3_000, jobs.size());
    assertEquals(3_000, Set.copyOf(jobs).size());
  }

  @Test
  void deletingAnIdleGroupRepeatsNoJobThatAnotherHasCompleted() {
    queue.pop(1);
    take("workers");
    queue.pushTo("p", 60, "done");
    simulation.passBeyond(30);
    simulation.passBeyond(40);
    assertEquals(List.of("done"), take("workers"));
    delete(OLD);
    assertEquals(List.of(), take("workers"));
    assertEquals(0, queue.view().deadLetters());
  }

  @Test
  void anOrderedPartitionKeepsItsOrder() {
    queue.configure("'delivery':'ordered'").push("first");
    queue.ack(queue.pop(1), FAILED);
    queue.push("second");
    simulation.passBeyond(400);
    simulation.passBeyond(20);
    delete(OLD);
    assertEquals(List.of("first", "second"), texts(take("v2", null, false, null)));
  }

  @Test
  void aCrashWhileManyJobsAreCopiedLosesAndDoublesNone() {
    take("v1");
    queue.pushTo(
        "p", DAY, IntStream.range(0, 3_000).mapToObj(Integer::toString).toArray(String[]::new));
    simulation.passBeyond(5);
    simulation.passBeyond(20);
    var _ = queue.start(1, 1_000, null, SimulatedQueue.ORDINARY);
    simulation.kill();
    assertTrue(queue.cursor().open().messages() < 3_000);
    var _ = queue.start(1, 1_000, null, SimulatedQueue.ORDINARY);
    simulation.passBeyond(2);
    assertEquals(3_000, queue.cursor().open().messages());

    delete("v1");
    delete(OLD);
    assertEquals(3_000, queue.view().retained());
  }

  @Test
  void aFullQuotaStopsTheCopiesButNeitherTheNewGroupNorTheJobs() {
    take("v1");
    queue.pushTo("p", 100, "scheduled");
    simulation.passBeyond(2);
    simulation.passBeyond(20);
    queue.push("now");
    assertEquals(List.of("now"), texts(queue.pop(9, null, SimulatedQueue.ORDINARY.deferring(1))));
    assertEquals(0, queue.cursor().open().waiting());
    delete("v1");
    simulation.passBeyond(100);
    assertEquals(List.of("scheduled"), take(OLD));
  }

  private long expiringUnder(String option, int seconds) {
    return simulation
        .engine()
        .expiringUnder(queue.tenant(), "q", Json.object().put(option, seconds), false)
        .count();
  }

  @Test
  void aShorterRetentionCountsEachJobThatItDiscardsOnce() {
    outliveSegments();
    take("v2");
    assertEquals(0, expiringUnder("retentionSeconds", 2 * DAY));
    assertEquals(1, expiringUnder("retentionSeconds", 7_200));
    assertEquals(2, expiringUnder("maxWaitTimeSeconds", 1_000));
    assertEquals(2, expiringUnder("ttl", 60));
    assertEquals(4, expiringUnder("retentionSeconds", 60));

    queue.configure("'retentionSeconds':7200");
    assertEquals(0, expiringUnder("retentionSeconds", 7_200));
  }

  @ParameterizedTest
  @ValueSource(strings = {"shared", "ordered", "span"})
  void aShorterRetentionCountsTheJobsThatNoPopHasReached(String delivery) {
    queue.configure("'delivery':'%s'".formatted(delivery)).push("done");
    take("v1");
    queue.push("old", "old");
    simulation.passBeyond(100);
    assertEquals(2, expiringUnder("retentionSeconds", 60));
    queue.push("new");
    assertEquals(2, expiringUnder("ttl", 60));
    queue.pushTo("p", 30, "soon");
    queue.pushTo("p", DAY, "late");
    assertEquals(3, expiringUnder("retentionSeconds", 60));
  }
}

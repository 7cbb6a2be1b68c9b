package dev.queencell.broker.writer;

import static dev.queencell.broker.engine.AckStatus.COMPLETED;
import static dev.queencell.broker.engine.AckStatus.FAILED;
import static dev.queencell.broker.engine.AckStatus.POSTPONE;
import static dev.queencell.broker.engine.AckStatus.RETRY;
import static dev.queencell.broker.writer.SimulatedQueue.item;
import static dev.queencell.broker.writer.SimulatedQueue.texts;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import dev.queencell.api.plan.PlanHeaders;
import dev.queencell.broker.engine.AckItem;
import dev.queencell.broker.engine.AckStatus;
import dev.queencell.broker.engine.GroupCommands.CursorKey;
import dev.queencell.broker.engine.PopRequest;
import dev.queencell.broker.engine.Received;
import dev.queencell.broker.writer.calls.GroupCalls;
import dev.queencell.platform.Json;
import java.time.Duration;
import java.util.List;
import java.util.UUID;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Tests that a postponed job returns after its wait, with the attempts and retries that it had. */
class PostponeTest {
  private static final String ONE_TRY = "'retryLimit':0,'retryLimitCounts':'deliveries'";

  private final Simulation simulation = new Simulation(1, 1 << 20, 1 << 20, config -> config);
  private final SimulatedQueue queue = new SimulatedQueue(simulation, UUID.randomUUID(), "q");

  @AfterEach
  void close() {
    simulation.close();
  }

  private static AckItem ack(Received job, AckStatus status, String leaseId, int waitMs) {
    var named = item(job, status);
    return new AckItem(
        named.transactionId(),
        named.partitionId(),
        status,
        leaseId,
        null,
        true,
        named.offset(),
        waitMs,
        null);
  }

  private void postpone(Received job, int waitMs) {
    var item = ack(job, POSTPONE, job.handle().leaseId().toString(), waitMs);
    assertTrue(queue.ack(item).getFirst().success());
  }

  /** Pops the only job, which must be absent a little before a time and there a little after. */
  private Received returnsAfter(int waitMs) {
    simulation.pass(Duration.ofMillis(waitMs - 100));
    assertEquals(List.of(), texts(queue.pop(10)));
    simulation.pass(Duration.ofMillis(200));
    var got = queue.pop(10);
    assertEquals(List.of("a"), texts(got));
    return got.getFirst();
  }

  @ParameterizedTest
  @ValueSource(strings = {"span", "shared", "ordered"})
  void theWaitSurvivesACrashAnUnloadAndPaging(String delivery) {
    queue.configure("'delivery':'%s',%s".formatted(delivery, ONE_TRY)).push("a");
    var job = queue.pop(10).getFirst();
    List<Runnable> upsets =
        List.of(
            simulation::kill,
            () -> simulation.unload(queue.tenant()),
            () -> simulation.restartPagingOutAtOnce(true));
    for (var upset : upsets) {
      // A shared queue keeps a short wait in memory, and a long one in a row.
      for (int waitMs : List.of(3_000, 600_000)) {
        postpone(job, waitMs);
        simulation.pass(Duration.ofSeconds(1));
        upset.run();
        job = returnsAfter(waitMs - 1_000);
        assertEquals(1, job.deliveries());
      }
    }
    assertEquals(List.of(), simulation.storage.deadLetters());
  }

  @ParameterizedTest
  @ValueSource(strings = {"span", "shared", "ordered"})
  void theBackoffAndTheRetriesGoOnWhereTheyWere(String delivery) {
    queue.configure(
        "'delivery':'%s','retryLimit':2,'retryDelay':2000,'retryDelayMax':60000"
            .formatted(delivery));
    queue.push("a");
    queue.ack(queue.pop(10), FAILED);
    postpone(returnsAfter(2_000), 0);

    var job = returnsAfter(AckItem.POSTPONE_MS_MIN);
    assertEquals(2, job.deliveries());
    queue.ack(job, FAILED);
    queue.ack(returnsAfter(4_000), FAILED);
    assertEquals(1, simulation.storage.deadLetters().size());
  }

  @ParameterizedTest
  @ValueSource(strings = {"span", "ordered"})
  void anOrderedPartitionWaitsAndTheJobsBehindLoseNothing(String delivery) {
    queue.configure("'delivery':'%s',%s".formatted(delivery, ONE_TRY)).push("done", "a", "b");
    var got = queue.pop(10);
    queue.ack(item(got.get(0), COMPLETED), item(got.get(1), POSTPONE), item(got.get(2), RETRY));

    assertEquals(List.of(), texts(queue.pop(10)));
    simulation.pass(Duration.ofMillis(1_100));
    var again = queue.pop(10);
    assertEquals(List.of("a", "b"), texts(again));
    assertEquals(List.of(1, 1), again.stream().map(Received::deliveries).toList());
  }

  @Test
  void theOtherJobsOfASharedPartitionGoOn() {
    queue.configure("'delivery':'shared'").push("a", "b");
    postpone(queue.pop(1).getFirst(), 60_000);
    assertEquals(List.of("b"), texts(queue.pop(10)));
  }

  @ParameterizedTest
  @ValueSource(ints = {3_000, 600_000})
  void aSeekPastAPostponedJobEndsItAsItEndsARetry(int waitMs) {
    queue.configure("'delivery':'shared'").push("a");
    var job = queue.pop(1).getFirst();
    postpone(job, waitMs);
    simulation.pass(Duration.ofMillis(waitMs / 2));

    var calls = simulation.engine().calls();
    var cursors = new CursorKey(queue.tenant(), PopRequest.QUEUE_MODE, "q", null);
    var after = calls.timeline().instant(job.createdAtMicros()).plusSeconds(1);
    new GroupCalls(calls).seek(cursors, after, PlanHeaders.NO_LIMIT);

    simulation.pass(Duration.ofMillis(waitMs));
    assertEquals(List.of(), texts(queue.pop(10)));
  }

  @Test
  void theForecastOfATtlCountsAJobThatIsPostponedBeyondIt() {
    queue.configure("'delivery':'shared'").push("a");
    postpone(queue.pop(1).getFirst(), 600_000);
    simulation.pass(Duration.ofSeconds(60));

    var ttl = Json.object().put("ttl", 300);
    assertEquals(1, simulation.engine().expiringUnder(queue.tenant(), "q", ttl, false).count());
  }

  @Test
  void theDeliveryCountsTowardsThePartitionsRate() {
    queue.configure("'delivery':'shared','partitionRate':1,'partitionRateSeconds':60").push("a");
    postpone(queue.pop(10).getFirst(), 1_000);
    simulation.pass(Duration.ofSeconds(30));
    assertEquals(List.of(), texts(queue.pop(10)));
    simulation.pass(Duration.ofSeconds(40));
    assertEquals(List.of("a"), texts(queue.pop(10)));
  }

  @ParameterizedTest
  @ValueSource(strings = {"span", "shared", "ordered"})
  void aPostponementEndsARowOfExpiredLeases(String delivery) {
    queue.configure("'delivery':'%s','retryLimit':1,'leaseTime':10".formatted(delivery)).push("a");
    for (int i = 0; i < 10; i++) {
      assertEquals(List.of("a"), texts(queue.pop(10)));
      simulation.pass(Duration.ofSeconds(11));
      postpone(queue.pop(10).getFirst(), 1_000);
      simulation.pass(Duration.ofSeconds(2));
    }
    assertEquals(List.of(), simulation.storage.deadLetters());
  }

  @ParameterizedTest
  @ValueSource(strings = {"span", "shared", "ordered"})
  void anAcknowledgementWithoutALeaseMovesOrEndsAPostponedJob(String delivery) {
    queue.configure("'delivery':'%s'".formatted(delivery)).push("a");
    var job = queue.pop(10).getFirst();
    postpone(job, 600_000);
    assertTrue(queue.ack(ack(job, POSTPONE, null, 20_000)).getFirst().success());
    simulation.kill();
    postpone(returnsAfter(20_000), 600_000);
    simulation.pass(Duration.ofSeconds(10));

    assertTrue(queue.ack(ack(job, COMPLETED, null, -1)).getFirst().success());
    simulation.pass(Duration.ofMinutes(10));
    assertEquals(List.of(), texts(queue.pop(10)));
  }
}

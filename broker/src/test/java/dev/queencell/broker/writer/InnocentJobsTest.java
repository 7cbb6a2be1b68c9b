package dev.queencell.broker.writer;

import static dev.queencell.broker.engine.AckStatus.COMPLETED;
import static dev.queencell.broker.engine.AckStatus.FAILED;
import static dev.queencell.broker.engine.AckStatus.GIVE_BACK;
import static dev.queencell.broker.engine.AckStatus.RETRY;
import static dev.queencell.broker.writer.SimulatedQueue.texts;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import dev.queencell.broker.engine.AckOutcome;
import dev.queencell.broker.engine.EngineResults;
import dev.queencell.broker.engine.PopRequest;
import dev.queencell.broker.engine.Received;
import dev.queencell.broker.storage.Caller;
import dev.queencell.broker.storage.Slice;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.UUID;
import java.util.function.Consumer;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

/** Tests that a job uses up no retry if it never ran, or only shared a batch with a failing job. */
class InnocentJobsTest {
  private static final String ONE_TRY = "'retryLimit':0,'retryLimitCounts':'deliveries'";

  private final Simulation simulation = new Simulation(1, 1 << 20, 1 << 20, config -> config);
  private final SimulatedQueue queue = new SimulatedQueue(simulation, UUID.randomUUID(), "q");

  @AfterEach
  void close() {
    simulation.close();
  }

  private List<String> deadLetters() {
    return simulation.storage.deadLetters().stream()
        .map(row -> Slice.of(row.payload()).text())
        .toList();
  }

  @ParameterizedTest
  @ValueSource(strings = {"span", "shared", "ordered"})
  void aMessageThatIsGivenBackCostsNoRetryBackoffOrDelivery(String delivery) {
    queue.configure("'delivery':'%s','retryDelay':60000,%s".formatted(delivery, ONE_TRY));
    queue.push("a", "b");
    for (int i = 0; i < 3; i++) {
      var got = queue.pop(10);
      assertEquals(List.of("a", "b"), texts(got));
      assertEquals(List.of(1, 1), got.stream().map(Received::deliveries).toList());
      assertTrue(queue.ack(got, GIVE_BACK).stream().allMatch(AckOutcome::success));
      assertEquals(AckOutcome.LEASE_INVALID, queue.ack(got.getFirst(), GIVE_BACK).error());
      simulation.kill();
    }
    assertEquals(List.of(), deadLetters());
  }

  @Test
  void aMessageThatIsGivenBackReturnsItsPartOfTheRate() {
    queue.configure("'delivery':'shared','partitionRate':2,'partitionRateSeconds':600");
    queue.push("a", "b", "c");
    var got = queue.pop(10);
    var waiting = queue.start(10, 60_000, null, SimulatedQueue.ORDINARY);

    queue.ack(got.getLast(), GIVE_BACK);
    assertEquals(List.of("b"), texts(waiting.getNow(List.of())));
    queue.ack(waiting.join(), GIVE_BACK);
    simulation.kill();
    assertEquals(List.of("c"), texts(queue.pop(10)));
  }

  @Test
  void theRetriesBehindAFailureInAnOrderedPartitionAreGivenBack() {
    queue.configure("'delivery':'ordered'," + ONE_TRY).push("done", "bad", "behind");
    var got = queue.pop(10);
    var items =
        List.of(
            SimulatedQueue.item(got.get(0), COMPLETED),
            SimulatedQueue.item(got.get(1), FAILED),
            SimulatedQueue.item(got.get(2), RETRY));
    queue.ackItems(items);

    assertEquals(List.of("bad"), deadLetters());
    assertEquals(List.of("behind"), texts(queue.pop(10)));
  }

  @ParameterizedTest
  @CsvSource({"shared,1", "shared,4", "ordered,1", "ordered,4"})
  void aBatchThatFailsAsAWholeBuriesOnlyItsBadJob(String delivery, int partitions) {
    queue.configure("'retryDelay':0,'delivery':'%s','retryLimit':1".formatted(delivery));
    workOff(partitions, batch -> queue.ack(batch, FAILED));
  }

  @ParameterizedTest
  @CsvSource({
    "shared,1,failures",
    "shared,3,deliveries",
    "ordered,1,deliveries",
    "ordered,3,failures"
  })
  void withoutRetriesNoJobOfAFailedBatchRunsAgain(String delivery, int partitions, String counts) {
    queue.configure(
        "'delivery':'%s','retryLimit':0,'retryLimitCounts':'%s'".formatted(delivery, counts));
    for (int i = 0; i < 3; i++) {
      queue.pushTo("p" + i % partitions, 0, "job");
    }
    queue.ack(queue.pop(10), FAILED);

    assertEquals(List.of(), texts(queue.pop(10)));
    assertEquals(3, deadLetters().size());
  }

  @ParameterizedTest
  @CsvSource({"shared,1,false", "shared,4,true", "ordered,1,true", "ordered,4,false"})
  void aBatchWhoseLeaseExpiresBuriesOnlyItsBadJob(String delivery, int partitions, boolean kills) {
    queue.configure("'delivery':'%s','leaseTime':10,%s".formatted(delivery, ONE_TRY));
    workOff(
        partitions,
        batch -> {
          if (kills) {
            simulation.kill();
          }
          simulation.pass(Duration.ofSeconds(11));
        });
  }

  @ParameterizedTest
  @CsvSource({
    "shared,5,,2",
    "ordered,5,,2",
    "span,5,,2",
    "shared,5,deliveries,2",
    "span,5,deliveries,2",
    "shared,0,deliveries,1",
    "span,0,deliveries,1"
  })
  void aJobIsASuspectFromItsSecondExpiryOrBeforeItsLastTry(
      String delivery, int retryLimit, String counts, int expiries) {
    queue.configure(
        "'delivery':'%s','leaseTime':10,'retryLimit':%d,'retryLimitCounts':%s"
            .formatted(delivery, retryLimit, counts == null ? null : "'" + counts + "'"));
    queue.push("a", "b");
    for (int i = 0; i < expiries; i++) {
      assertFalse(popsSuspect());
      simulation.pass(Duration.ofSeconds(11));
      simulation.kill();
    }
    if (delivery.equals("shared") && expiries > 1) {
      assertFalse(popsSuspect(), "the other job has its turn");
    }
    assertTrue(popsSuspect());
  }

  @ParameterizedTest
  @ValueSource(strings = {"span", "shared", "ordered"})
  void failuresMakeNoSuspect(String delivery) {
    queue.configure(
        "'retryDelay':0,'delivery':'%s','retryLimitCounts':'deliveries'".formatted(delivery));
    queue.push("a", "b");
    queue.ack(queue.pop(10), FAILED);
    queue.ack(queue.pop(10), FAILED);
    assertFalse(popsSuspect());
  }

  private boolean popsSuspect() {
    var request =
        PopRequest.ofMessages(
            queue.tenant(), "q", 10, 0, null, Caller.UNKNOWN, SimulatedQueue.ORDINARY);
    var result = EngineResults.await(simulation.engine().pop(request).result());
    return result.claims().getFirst().runs().getFirst().suspect();
  }

  @Test
  void aBatchThatIsFailedInSeveralCallsComesAgainOneByOne() {
    queue.configure("'retryDelay':0,'delivery':'shared','retryLimit':1");
    workOff(1, batch -> batch.forEach(job -> queue.ack(job, FAILED)));
  }

  @Test
  void aFailureBesideACompletedJobCounts() {
    queue.configure("'delivery':'shared'," + ONE_TRY).push("done", "bad", "worse");
    var got = queue.pop(10);
    queue.ack(got.getFirst(), COMPLETED);
    queue.ack(got.subList(1, 3), FAILED);

    assertEquals(List.of("bad", "worse"), deadLetters());
  }

  /** Queen MQ's libraries drop the rest of a batch after a failure, and don't notify the broker. */
  @ParameterizedTest
  @CsvSource({"shared,1", "shared,3", "ordered,1", "ordered,3"})
  void jobsThatAreDroppedBehindAFailureComeAgainAtNoCost(String delivery, int dropped) {
    queue.configure("'delivery':'%s','leaseTime':10,%s".formatted(delivery, ONE_TRY)).push("bad");
    var jobs = List.of("a", "b", "c").subList(0, dropped);
    jobs.forEach(queue::push);
    queue.ack(queue.pop(10).getFirst(), FAILED);
    simulation.pass(Duration.ofSeconds(11));

    for (var job : jobs) {
      var got = queue.pop(10);
      assertEquals(List.of(job), texts(got));
      queue.ack(got, COMPLETED);
    }
    assertEquals(List.of("bad"), deadLetters());
  }

  /** Consumes four jobs with a handler that can't get through a batch with the bad one. */
  private void workOff(int partitions, Consumer<List<Received>> onBadBatch) {
    var jobs = List.of("a", "bad", "b", "c");
    for (int i = 0; i < jobs.size(); i++) {
      queue.pushTo("p" + i % partitions, 0, jobs.get(i));
    }
    var done = new ArrayList<String>();
    for (int pops = 0; pops < 6; pops++) {
      var batch = queue.pop(10);
      if (texts(batch).contains("bad")) {
        onBadBatch.accept(batch);
      } else {
        queue.ack(batch, COMPLETED);
        done.addAll(texts(batch));
      }
    }
    assertEquals(List.of("bad"), deadLetters());
    assertEquals(List.of("a", "b", "c"), done.stream().sorted().toList());
  }
}

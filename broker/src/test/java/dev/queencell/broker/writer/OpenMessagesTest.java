package dev.queencell.broker.writer;

import static dev.queencell.broker.engine.AckStatus.COMPLETED;
import static dev.queencell.broker.engine.AckStatus.DLQ;
import static dev.queencell.broker.engine.AckStatus.FAILED;
import static dev.queencell.broker.engine.AckStatus.RETRY;
import static dev.queencell.broker.writer.SimulatedQueue.ORDINARY;
import static dev.queencell.broker.writer.SimulatedQueue.texts;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import dev.queencell.broker.engine.AckOutcome;
import dev.queencell.broker.engine.MessageLimits;
import dev.queencell.broker.storage.Slice;
import dev.queencell.broker.writer.calls.QueueCalls;
import dev.queencell.broker.writer.jobs.OpenBudget;
import dev.queencell.broker.writer.queue.Seek;
import dev.queencell.platform.share.Budget;
import java.time.Duration;
import java.util.List;
import java.util.Set;
import java.util.UUID;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;

/** Tests how deadlines, retention and limits affect delivered but uncompleted messages. */
class OpenMessagesTest extends SharedQueueCase {
  private static final String KEEPS_COMPLETED_BRIEFLY =
      "'leaseTime':3600,'retentionEnabled':true,'completedRetentionSeconds':60";

  @Test
  void eachMessageHasItsOwnDeadlineAlsoAfterAKill() {
    queue.configure("'leaseTime':10").push("a", "b");
    var a = queue.pop(1).getFirst();
    simulation.passBeyond(5);
    queue.pop(1);
    simulation.kill();
    var waiting = queue.start(10, 60_000, null, ORDINARY);

    simulation.passBeyond(4);
    assertFalse(waiting.isDone());
    simulation.passBeyond(1);
    assertEquals(List.of("a"), texts(waiting.getNow(List.of())));
    assertEquals(AckOutcome.LEASE_INVALID, queue.ack(a, COMPLETED).error());
  }

  @Test
  void theDelayOfAFailedMessageDoublesAndHoldsUpNoOther() {
    queue.configure("'retryLimit':9,'retryDelay':2000,'retryDelayMax':5000").push("bad");
    var bad = queue.pop(1).getFirst();
    for (int seconds : new int[] {2, 4, 5, 5}) {
      queue.ack(bad, FAILED);
      simulation.kill();
      simulation.passBeyond(seconds - 1);
      queue.push("good");
      var others = queue.pop(10);
      assertEquals(List.of("good"), texts(others));
      queue.ack(others, COMPLETED);
      simulation.passBeyond(1);
      bad = queue.pop(1).getFirst();
    }
    assertEquals(5, bad.deliveries());
  }

  @Test
  void aMessageThatKillsItsConsumersBecomesADeadLetterWithoutItsBatch() {
    queue.configure("'leaseTime':1,'retryLimit':0,'retryLimitCounts':'deliveries'");
    queue.push("poison", "innocent");
    queue.pop(10);
    simulation.passBeyond(1);

    assertEquals(List.of("poison"), texts(queue.pop(10)));
    queue.ack(queue.pop(10), COMPLETED);
    simulation.kill();
    simulation.passBeyond(1);

    assertEquals(List.of("poison"), deadLetters());
    assertEquals(0, queue.view().pending());
  }

  private List<String> deadLetters() {
    return simulation.storage.deadLetters().stream()
        .map(row -> Slice.of(row.payload()).text())
        .toList();
  }

  @Test
  void theMessagesBehindAFailingOneAreNotChargedForItsRetries() {
    var ordered = new SimulatedQueue(simulation, queue.tenant(), "ordered");
    ordered.configure(
        "'retryDelay':0,'delivery':'ordered','retryLimit':2,'retryLimitCounts':'deliveries'");
    ordered.push("bad", "behind");
    for (int i = 0; i < 3; i++) {
      var got = ordered.pop(10);
      ordered.ack(got.getFirst(), FAILED);
      ordered.ack(got.subList(1, got.size()), RETRY);
    }

    assertEquals(List.of("bad"), deadLetters());
    assertEquals(List.of("behind"), texts(ordered.pop(10)));
  }

  @Test
  void aPopThatWaitsAtTheBoundIsServedWhenAnotherQueueOfItsTenantCompletes() {
    var one = MessageLimits.ordinary(1);
    var other =
        new SimulatedQueue(simulation, queue.tenant(), "other").configure("'delivery':'shared'");
    queue.push("a");
    other.push("b");
    var held = queue.pop(1, null, one);
    var waiting = other.start(1, 60_000, null, one);
    simulation.passBeyond(1);
    assertFalse(waiting.isDone());

    queue.ack(held, COMPLETED);
    assertEquals(List.of("b"), texts(waiting.getNow(List.of())));
  }

  @Test
  void workersThatWaitForOnePartitionAreServedInTheirOrder() {
    var workers = Stream.generate(() -> queue.startOn("p", 60_000)).limit(4).toList();
    queue.push("a", "b");

    assertEquals(List.of(), queue.startOn("p", 0).getNow(null));
    queue.push("c");
    assertEquals(
        List.of(List.of("a"), List.of("b"), List.of("c"), List.of()),
        workers.stream().map(worker -> texts(worker.getNow(List.of()))).toList());
  }

  @Test
  void aTenantMayOpenAFewMessagesAlsoWhenOthersHaveTakenTheHeap() {
    var open = new Budget<UUID>(1_000);
    var tenant = new UUID(1, 1);
    assertEquals(500, OpenBudget.heapLeft(open, tenant));
    open.take(new UUID(2, 2), 997);
    open.take(tenant, 3);
    assertEquals(7, OpenBudget.heapLeft(open, tenant));
  }

  @Test
  void aWaitingPopGetsAMessageAsSoonAsTheRateAllows() {
    queue.configure("'partitionRate':2,'partitionRateSeconds':10").push("a", "b", "c", "d");
    queue.pop(1);
    simulation.passBeyond(4);
    assertEquals(List.of("b"), texts(queue.pop(10)));
    simulation.kill();
    var waiting = queue.start(10, 60_000, null, ORDINARY);

    simulation.passBeyond(5);
    assertFalse(waiting.isDone());
    simulation.passBeyond(1);
    assertEquals(List.of("c"), texts(waiting.getNow(List.of())));
  }

  @Test
  void aPartitionIsLimitedAsSoonAsItsRateIsUsedUp() {
    queue.configure("'partitionRate':1").push("a", "b");
    queue.pop(1);

    assertTrue(queue.cursor().delivery().limited());
  }

  @Test
  void anEmptyPartitionStaysForItsDeduplicationWindowAndWhileItsRateCounts() {
    queue.configure("'emptyPartitionSeconds':10,'dedupWindowSeconds':100,'maxWaitTimeSeconds':1");
    queue.configure("'partitionRate':1,'partitionRateSeconds':1000").pushTo("delivered", 0, "a");
    queue.ack(queue.pop(1), COMPLETED);
    queue.pushTo("unread", 0, "b");

    assertEquals(2, partitionsAfter(99));
    assertEquals(1, partitionsAfter(900));
    assertEquals(0, partitionsAfter(100));
  }

  private int partitionsAfter(long seconds) {
    simulation.passBeyond(seconds);
    simulation
        .engine()
        .calls()
        .onWriter(
            queue.tenant(),
            writer -> {
              var partitions = writer.directory.find(queue.tenant(), "q").partitions.values();
              var due = partitions.stream().filter(writer.retention.unused::remove).toList();
              return writer.retention.removeUnused(due, Set.of());
            });
    return queue.view().partitionCount();
  }

  @Test
  void aMessageThatCameBackStaysVisibleWhenTheClockGoesBack() {
    queue.configure("'leaseTime':10").push("expired", "failed");
    queue.ack(queue.pop(2).getLast(), FAILED);
    simulation.passBeyond(10);
    simulation.jumpWallClock(Duration.ofHours(-1), true);
    simulation.kill();

    assertEquals(List.of("expired"), texts(queue.pop(1)));
    assertEquals(List.of("failed"), texts(queue.pop(1)));
  }

  @Test
  void anOpenMessageThatHasBecomeTooOldIsNotDeliveredAgain() {
    queue.configure("'ttl':10,'leaseTime':20").push("a");
    queue.pop(1);
    simulation.passBeyond(20);

    assertEquals(List.of(), queue.pop(1));
    assertEquals(0, queue.view().pending());
  }

  @Test
  void retentionByAgeTakesOpenMessages() {
    queue.configure("'maxWaitTimeSeconds':10").push("a");
    queue.pop(1);
    simulation.passBeyond(10);

    assertEquals(0, queue.cursor().open().messages());
  }

  @Test
  void aStragglerKeepsNoOtherMessageStoredAndComesAgainFromItsCopy() {
    var leaseId = leaveStraggler("");
    long bytes = queue.view().retainedBytes();
    assertTrue(bytes > 0 && bytes < 40, "the copy alone counts: " + bytes);
    simulation.kill();
    assertEquals(bytes, queue.view().retainedBytes());

    var again = queue.pop(1, leaseId, ORDINARY);
    assertEquals(List.of("stuck"), texts(again));
    assertTrue(queue.ack(again.getFirst(), DLQ).deadLettered());
    assertEquals(List.of("stuck"), deadLetters());
    assertEquals(0, queue.view().retainedBytes());
  }

  @Test
  void aPurgeTakesAStraggler() {
    leaveStraggler("");
    new QueueCalls(simulation.engine().calls()).purge(queue.tenant(), "q", null);

    assertEquals(0, queue.view().pending());
  }

  @Test
  void retentionByAgeTakesAStraggler() {
    leaveStraggler(",'retentionSeconds':600");
    simulation.kill();
    simulation.passBeyond(298);
    assertEquals(1, queue.view().pending());
    simulation.passBeyond(2);
    assertEquals(0, queue.view().pending());
  }

  /** Leaves one open message, whose segment and all behind it are gone; returns its lease id. */
  private UUID leaveStraggler(String moreOptions) {
    queue.configure(KEEPS_COMPLETED_BRIEFLY + moreOptions).push("stuck", "b");
    queue.push("c");
    var stuck = queue.pop(1).getFirst();
    queue.ack(queue.pop(10), COMPLETED);
    simulation.passBeyond(299);
    assertEquals(3, queue.view().retained());
    simulation.passBeyond(1);
    assertEquals(0, queue.view().segments());
    assertEquals(1, queue.view().retained());
    assertEquals(1, queue.view().pending());
    return stuck.handle().leaseId();
  }

  @Test
  void aWholeBatchOfColdMessagesBecomesDeadLetters() {
    var all = IntStream.range(0, 1_500).mapToObj(Integer::toString).toList();
    IntStream.range(0, 150)
        .forEach(i -> queue.push(all.subList(10 * i, 10 * i + 10).toArray(String[]::new)));
    var got = queue.pop(all.size());
    simulation.kill();

    assertTrue(queue.ack(got, DLQ).stream().allMatch(AckOutcome::deadLettered));
    assertEquals(
        all, deadLetters().stream().map(Integer::valueOf).sorted().map(String::valueOf).toList());
  }

  /** A seek reads its offsets beside the writer, and may find rows that retention has given up. */
  @Test
  void aSeekToAnOffsetBelowTheFirstKeepsAStraggler() {
    leaveStraggler("");
    simulation
        .engine()
        .calls()
        .onWriter(
            queue.tenant(),
            writer -> {
              var partition = writer.directory.find(queue.tenant(), "q").partitions.get("p");
              writer.cursors.move(partition.cursors()[0], -1, new Seek(0, true));
              return true;
            });
    simulation.kill();

    assertEquals(List.of("stuck"), texts(queue.pop(10)));
  }
}

package dev.queencell.broker.writer;

import static dev.queencell.broker.engine.AckStatus.COMPLETED;
import static dev.queencell.broker.engine.AckStatus.FAILED;
import static dev.queencell.broker.writer.SimulatedQueue.texts;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import dev.queencell.broker.engine.AckItem;
import dev.queencell.broker.engine.GroupCommands.CursorKey;
import dev.queencell.broker.engine.GroupCommands.Outcome;
import dev.queencell.broker.engine.MessageLimits;
import dev.queencell.broker.engine.PopRequest;
import dev.queencell.broker.engine.PopResult;
import dev.queencell.broker.engine.PushItem;
import dev.queencell.broker.engine.QueueCaps;
import dev.queencell.broker.engine.Received;
import dev.queencell.broker.engine.Transactions;
import dev.queencell.broker.storage.Caller;
import dev.queencell.broker.storage.Slice;
import dev.queencell.broker.writer.calls.GroupCalls;
import dev.queencell.broker.writer.calls.QueueCalls;
import dev.queencell.broker.writer.calls.Seeks;
import dev.queencell.broker.writer.calls.TransactionCalls;
import dev.queencell.broker.writer.jobs.DeferredSweep;
import dev.queencell.broker.writer.queue.Seek;
import java.time.Instant;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Random;
import java.util.UUID;
import java.util.stream.IntStream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Tests that jobs that wait for their due time or a retry use no memory and block no other job. */
class DeferredMessagesTest {
  private static final int DAY = 86_400;
  private static final MessageLimits FOUR = MessageLimits.ordinary(4);

  private final Simulation simulation = new Simulation(1, 1 << 20, 1 << 20, config -> config);
  private final SimulatedQueue queue =
      new SimulatedQueue(simulation, UUID.randomUUID(), "q")
          .configure("'delivery':'shared','leaseTime':10,'retryLimit':100,'retryDelay':60000");

  @AfterEach
  void close() {
    simulation.close();
  }

  private void schedule(int count, int delaySeconds) {
    queue.pushTo(
        "p",
        delaySeconds,
        IntStream.range(0, count).mapToObj(Integer::toString).toArray(String[]::new));
  }

  private int inMemory() {
    return simulation.engine().calls().onWriter(null, writer -> (int) writer.budget.use().used());
  }

  private Instant now() {
    return simulation.engine().timeline().instant(simulation.engine().calls().term().nowMicros());
  }

  private CursorKey place(String partition) {
    return new CursorKey(queue.tenant(), PopRequest.QUEUE_MODE, "q", partition);
  }

  private GroupCalls groups() {
    return new GroupCalls(simulation.engine().calls());
  }

  private List<String> drain() {
    var all = new ArrayList<String>();
    for (var got = queue.pop(1_000); !got.isEmpty(); got = queue.pop(1_000)) {
      queue.ack(got, COMPLETED);
      all.addAll(texts(got));
    }
    return all;
  }

  @Test
  void scheduledJobsHoldNoMemoryAndComeAtTheirTimeWithinTheBound() {
    schedule(10, DAY);
    queue.push("now");
    var got = queue.pop(10, null, FOUR);
    assertEquals(List.of("now"), texts(got));
    queue.ack(got, COMPLETED);
    simulation.kill();
    assertEquals(0, inMemory());
    assertEquals(10, queue.cursor().open().waiting());

    simulation.passBeyond(DAY - 1);
    assertEquals(List.of(), queue.pop(10, null, FOUR));
    simulation.passBeyond(1);
    assertEquals(0, queue.cursor().open().waiting());
    assertEquals(0, inMemory());
    got = queue.pop(10, null, FOUR);
    assertEquals(List.of("0", "1", "2", "3"), texts(got));
    assertTrue(got.stream().allMatch(message -> message.deliveries() == 1));
    queue.ack(got, COMPLETED);
    assertEquals(List.of("4", "5", "6", "7", "8", "9"), drain());
  }

  @ParameterizedTest
  @ValueSource(strings = {"shared", "ordered"})
  void jobsInBackoffCountTowardsNoBound(String delivery) {
    var failing =
        new SimulatedQueue(simulation, queue.tenant(), "failing")
            .configure("'retryDelay':60000,'delivery':'" + delivery + "'");
    failing.push("a", "b", "c", "d");
    failing.ack(failing.pop(4, null, FOUR), FAILED);
    queue.push("now");

    assertEquals(List.of("now"), texts(queue.pop(4, null, FOUR)));
    assertEquals(delivery.equals("shared") ? 1 : 5, inMemory());
    simulation.passBeyond(60);
    assertEquals(2, failing.pop(1).getFirst().deliveries());
  }

  @Test
  void theJobsOfAFailedBatchComeAgainOneByOne() {
    queue.push("good", "bad");
    queue.ack(queue.pop(2), FAILED);
    assertEquals(0, inMemory());
    simulation.passBeyond(60);

    assertEquals(List.of("good"), texts(queue.pop(2)));
    assertEquals(List.of("bad"), texts(queue.pop(2)));
  }

  @Test
  void aTransactionCompletesJobsInBackoffOfSeveralPartitions() {
    var acks = new ArrayList<Transactions.Operation>();
    for (var partition : List.of("a", "b", "c", "d")) {
      queue.pushTo(partition, 0, "job");
      var job = queue.pop(1).getFirst();
      queue.ack(job, FAILED);
      var item =
          new AckItem(
              job.frame().transactionId(),
              job.handle().partitionId().toString(),
              COMPLETED,
              null,
              null,
              false,
              -1,
              -1,
              null);
      acks.add(new Transactions.Ack(PopRequest.QUEUE_MODE, item));
    }
    WriterCalls.joined(
        new TransactionCalls(simulation.engine().calls())
            .submit(
                new Transactions.Request(queue.tenant(), acks, List.of(), QueueCaps.NONE),
                List.of()));

    assertEquals(0, queue.view().pending());
  }

  @Test
  void aPopThatTheBoundLeavesEmptyReportsThat() {
    queue.push("a", "b", "c", "d", "e");
    var request = PopRequest.ofMessages(queue.tenant(), "q", 4, 0, null, Caller.UNKNOWN, FOUR);
    var held = queue.pop(4, null, FOUR);
    for (int seconds = 0; seconds < 2; seconds++) {
      assertEquals(PopResult.LIMITED, simulation.engine().pop(request).result().join());
      simulation.passBeyond(1);
      assertTrue(queue.cursor().delivery().limited());
    }
    queue.ack(held, COMPLETED);
    assertEquals(List.of("e"), drain());
    assertEquals(PopResult.EMPTY, simulation.engine().pop(request).result().join());
  }

  @Test
  void lagFollowsTheOldestDueJobWhileAllConsumersAreDead() {
    queue.push("first");
    drain();
    schedule(3, 600);
    simulation.passBeyond(2);
    assertTrue(queue.cursor().dueAt().isAfter(now().plusSeconds(590)));

    queue.push("due");
    var pushedAt = queue.cursor().dueAt();
    assertFalse(pushedAt.isAfter(now().plusMillis(1)));
    assertEquals(3, queue.cursor().open().waiting());
    assertEquals(1, queue.cursor().oldest().offset());
    simulation.passBeyond(700);
    assertEquals(pushedAt, queue.cursor().dueAt());
    assertEquals(0, queue.cursor().open().waiting());
  }

  @Test
  void aJobInBackoffIsCompletedByItsIdOrGivenUpByAPerson() {
    queue.push("a", "b");
    var got = queue.pop(2);
    queue.ack(got, FAILED);
    assertEquals(0, inMemory());
    var first = got.getFirst();
    var item =
        new AckItem(
            first.frame().transactionId(),
            first.handle().partitionId().toString(),
            COMPLETED,
            null,
            null,
            false,
            -1,
            -1,
            null);

    assertTrue(queue.ack(item).getFirst().success());
    assertEquals(Outcome.DONE, groups().deadLetter(place("p"), 1, "by hand"));
    simulation.passBeyond(60);
    assertEquals(List.of(), drain());
    assertEquals(1, queue.view().deadLetters());
  }

  @Test
  void aSeekBackAndAPurgeTakeManyScheduledJobsInSteps() {
    queue.pop(1);
    schedule(10, DAY);
    simulation.passBeyond(2);
    schedule(4_500, DAY);
    simulation.passBeyond(3);
    assertEquals(4_510, queue.cursor().open().waiting());

    var back = new Seek(0, true);
    new Seeks(simulation.engine().calls())
        .sweepDeferred(
            queue.tenant(),
            "q",
            found -> DeferredSweep.cursorsToSweep(found, null, _ -> 9L, back),
            back,
            Long.MAX_VALUE);
    assertEquals(10, queue.cursor().open().messages());
    simulation.passBeyond(8);
    assertEquals(4_510, queue.cursor().open().waiting());

    assertEquals(
        4_510,
        new QueueCalls(simulation.engine().calls()).purge(queue.tenant(), "q", null).orElseThrow());
    simulation.kill();
    simulation.passBeyond(DAY);
    assertEquals(List.of(), drain());
    assertEquals(0, queue.view().retainedBytes());
  }

  @Test
  void aScheduledJobKeepsNoSegmentAndGoesByAge() {
    queue.configure(
        "'retentionEnabled':true,'completedRetentionSeconds':10,'maxWaitTimeSeconds':1000");
    schedule(2, 500);
    queue.push("now");
    drain();
    simulation.passBeyond(20);
    assertEquals(0, queue.view().segments());
    assertEquals(2, queue.view().retained());

    simulation.passBeyond(500);
    var got = queue.pop(1, null, MessageLimits.ordinary(1));
    assertEquals(List.of("0"), texts(got));
    queue.ack(got, COMPLETED);
    simulation.passBeyond(500);
    assertEquals(0, queue.view().pending());
    assertEquals(0, queue.view().retainedBytes());
  }

  @Test
  void theStorageQuotaBoundsDeferredRows() {
    schedule(100, 600);
    queue.pop(1, null, FOUR.deferring(1));
    simulation.passBeyond(1);
    int open = queue.cursor().open().messages();
    schedule(100, 600);
    simulation.passBeyond(60);
    queue.pop(1, null, FOUR.deferring(1));

    assertTrue(queue.cursor().open().messages() <= open + 3);
    simulation.passBeyond(600);
    assertEquals(200, drain().size());
  }

  @Test
  void aTransactionHonoursADelay() {
    var item = new PushItem("q", "p", null, null, Slice.utf8("later"), null, 3_600, null);
    var request =
        new Transactions.Request(
            queue.tenant(),
            List.of(new Transactions.Push(item, null, false, false)),
            List.of(),
            QueueCaps.NONE);
    WriterCalls.joined(
        new TransactionCalls(simulation.engine().calls()).submit(request, List.of()));

    assertEquals(List.of(), drain());
    simulation.passBeyond(3_600);
    assertEquals(List.of("later"), drain());
  }

  @ParameterizedTest
  @ValueSource(longs = {1, 2, 3, 4, 5, 6})
  void everyJobComesAtItsTimeAndIsCompletedOnceThroughRestarts(long seed) {
    var random = new Random(seed);
    var dueAt = new HashMap<String, Instant>();
    queue.configure("'retryDelay':20000,'retentionEnabled':true,'completedRetentionSeconds':5");
    for (int step = 0; step < 300; step++) {
      switch (random.nextInt(8)) {
        case 0, 1, 2 -> {
          int delay = List.of(0, 3, 6, 30, 200).get(random.nextInt(5));
          dueAt.put("job " + step, now().plusSeconds(delay));
          queue.pushTo("p", delay, "job " + step);
        }
        case 3, 4 -> simulation.passBeyond(random.nextInt(15));
        case 5 -> {
          if (random.nextInt(4) == 0) {
            simulation.kill();
          }
        }
        default -> {
          var got = queue.pop(1 + random.nextInt(3), null, MessageLimits.ordinary(200));
          assertTrue(
              !got.isEmpty() || dueAt.values().stream().noneMatch(now().minusSeconds(1)::isAfter),
              "a due job waits at step " + step);
          for (Received job : got) {
            var name = job.payload().text();
            assertFalse(dueAt.remove(name).isAfter(now()), name);
            boolean fails = random.nextInt(3) == 0;
            if (fails) {
              dueAt.put(name, now().plusSeconds(20));
            }
            queue.ack(job, fails ? FAILED : COMPLETED);
          }
        }
      }
    }
    simulation.passBeyond(300);
    assertEquals(dueAt.keySet().stream().sorted().toList(), drain().stream().sorted().toList());
    assertEquals(0, queue.view().pending());
  }
}

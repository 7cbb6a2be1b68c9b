package dev.queencell.broker.writer;

import static dev.queencell.broker.engine.AckStatus.COMPLETED;
import static dev.queencell.broker.engine.AckStatus.RETRY;
import static dev.queencell.broker.writer.SimulatedQueue.texts;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import dev.queencell.api.plan.PlanHeaders;
import dev.queencell.broker.engine.AckItem;
import dev.queencell.broker.engine.AckOutcome;
import dev.queencell.broker.engine.AckStatus;
import dev.queencell.broker.engine.GroupCommands.CursorKey;
import dev.queencell.broker.engine.GroupCommands.Outcome;
import dev.queencell.broker.engine.HandleOutcome;
import dev.queencell.broker.engine.MessageLimits;
import dev.queencell.broker.engine.PopRequest;
import dev.queencell.broker.engine.PushItem;
import dev.queencell.broker.engine.Received;
import dev.queencell.broker.engine.SqsCommands.SqsQueue;
import dev.queencell.broker.storage.Slice;
import dev.queencell.broker.writer.calls.GroupCalls;
import dev.queencell.broker.writer.calls.QueueCalls;
import dev.queencell.broker.writer.calls.Seeks;
import dev.queencell.broker.writer.calls.SqsCalls;
import dev.queencell.broker.writer.queue.Seek;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.UUID;
import java.util.stream.IntStream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/**
 * Tests that returned jobs that no pop takes are offloaded from memory, without a change in
 * delivery.
 */
class OffloadedMessagesTest {
  /** A lease of 10 s, and the 5 s after which its messages are offloaded. */
  private static final int UNTIL_OFFLOADED = 16;

  private static final String FREES_SEGMENTS =
      "'retentionEnabled':true,'completedRetentionSeconds':60";

  private final Simulation simulation = new Simulation(1, 1 << 20, 1 << 20, config -> config);
  private final SimulatedQueue queue =
      new SimulatedQueue(simulation, UUID.randomUUID(), "q")
          .configure("'delivery':'shared','leaseTime':10,'retryLimitCounts':'failures'");

  @AfterEach
  void close() {
    simulation.close();
  }

  private int inMemory() {
    return simulation.engine().calls().onWriter(null, writer -> (int) writer.budget.use().used());
  }

  private static String[] numbers(int count) {
    return IntStream.range(0, count).mapToObj(Integer::toString).toArray(String[]::new);
  }

  /**
   * Leases each message by its own pop, so that none is redelivered alone, and lets them be
   * offloaded.
   */
  private List<Received> leave(String... texts) {
    queue.push(texts);
    var got = IntStream.range(0, texts.length).mapToObj(_ -> queue.pop(1).getFirst()).toList();
    simulation.passBeyond(UNTIL_OFFLOADED);
    assertEquals(0, inMemory());
    return got;
  }

  private AckOutcome ackWithoutLease(Received message, AckStatus status) {
    var partitionId = message.handle().partitionId().toString();
    var item =
        new AckItem(
            message.frame().transactionId(), partitionId, status, null, null, false, -1, -1, null);
    return queue.ack(item).getFirst();
  }

  private CursorKey place() {
    return new CursorKey(queue.tenant(), PopRequest.QUEUE_MODE, "q", "p");
  }

  @ParameterizedTest
  @ValueSource(strings = {"shared", "ordered"})
  void manyLeftJobsLeaveMemoryAndComeAgainInOrder(String delivery) {
    queue.configure("'retryDelay':0,'delivery':'" + delivery + "'").push(numbers(2_500));
    queue.ack(queue.pop(2_500), RETRY);
    queue.push("new");
    simulation.passBeyond(4);
    assertEquals(2_500, inMemory());
    simulation.passBeyond(2);
    assertEquals(0, inMemory());
    assertEquals(2_500, queue.cursor().open().messages());

    var got = queue.pop(3);
    assertEquals(List.of("0", "1", delivery.equals("shared") ? "new" : "2"), texts(got));
    assertTrue(inMemory() < 100);
    queue.ack(got, COMPLETED);
    var rest = new ArrayList<>(List.of(numbers(2_500)));
    rest.add("new");
    rest.removeAll(texts(got));
    simulation.kill();
    assertEquals(0, inMemory());
    assertEquals(rest, texts(queue.pop(10_000)));
  }

  @ParameterizedTest
  @ValueSource(strings = {"shared", "ordered"})
  void lagAndCountsAreThoseOfJobsInMemory(String delivery) {
    queue.configure("'delivery':'" + delivery + "'").push("a", "b", "c");
    var got = queue.pop(2);
    simulation.passBeyond(11);
    var before = List.of(queue.cursor(), queue.view());
    simulation.passBeyond(5);

    assertEquals(0, inMemory());
    assertEquals(before, List.of(queue.cursor(), queue.view()));
    assertTrue(ackWithoutLease(got.getFirst(), COMPLETED).success());
    assertEquals(1, queue.cursor().nextOffset());
  }

  @Test
  void offloadedJobsLeaveThePlanToOthersAndAreDeliveredAtItsBound() {
    var two = MessageLimits.ordinary(2);
    leave("a", "b");
    var other = new SimulatedQueue(simulation, queue.tenant(), "other");
    other.configure("'delivery':'shared'").push("c", "d", "e");

    assertEquals(List.of("c", "d"), texts(other.pop(5, null, two)));
    assertEquals(List.of("a", "b"), texts(queue.pop(5, null, two)));
  }

  @Test
  void expiriesInARowMakeADeadLetterHoweverLateTheWorkerReturns() {
    queue.configure("'retryLimit':1,'retryLimitCounts':null").push("poison");
    for (int lease = 0; lease < 6; lease++) {
      assertEquals(List.of("poison"), texts(queue.pop(1)));
      simulation.passBeyond(UNTIL_OFFLOADED);
      assertEquals(0, inMemory());
    }

    assertEquals(1, queue.view().deadLetters());
  }

  @Test
  void theJobsOfAnExpiredBatchComeAgainOneByOne() {
    queue.push("good", "bad");
    queue.pop(2);
    simulation.passBeyond(UNTIL_OFFLOADED);

    assertEquals(List.of("good"), texts(queue.pop(2)));
    assertEquals(List.of("bad"), texts(queue.pop(2)));
  }

  @Test
  void lateAcknowledgementsHandlesAndAPersonReachOffloadedJobs() {
    var got = leave("by id", "by handle", "hidden", "by hand", "refused");
    var sqs = new SqsCalls(simulation.engine().calls());
    var named = new SqsQueue(queue.tenant(), 0, "q", 0, null);
    var change = new Received.VisibilityChange(got.get(2).handle(), 60);

    assertFalse(queue.ack(got.get(4), COMPLETED).success());
    assertTrue(ackWithoutLease(got.get(0), COMPLETED).success());
    assertEquals(
        List.of(HandleOutcome.DONE), sqs.complete(named, List.of(got.get(1).handle())).join());
    assertEquals(List.of(HandleOutcome.DONE), sqs.hide(named, List.of(change), 100).join());
    assertEquals(
        Outcome.DONE, new GroupCalls(simulation.engine().calls()).deadLetter(place(), 3, "stuck"));

    assertEquals(List.of("refused"), texts(queue.pop(10)));
    assertEquals(2, queue.view().pending());
  }

  @Test
  void aRedriveMovesOffloadedMessagesAndThePopGoesOn() {
    var dead = new SimulatedQueue(simulation, queue.tenant(), "dead").configure("");
    var moved = new PushItem("dead", "p", null, null, Slice.utf8("moved"), null, 0, null);
    var redrive = new MessageLimits.Redrive("dead", 1, _ -> moved);
    leave("a", "b");
    queue.push("new");

    var got = queue.pop(1, null, new MessageLimits(PlanHeaders.NO_LIMIT, 10, false, redrive));

    assertEquals(List.of("new"), texts(got));
    assertEquals(2, dead.view().pending());
  }

  @Test
  void aPopStepsOverOffloadedJobsThatHaveOutlivedTheirTtl() {
    queue.configure("'ttl':12").push(numbers(100));
    queue.ack(queue.pop(100), RETRY);
    simulation.passBeyond(UNTIL_OFFLOADED);
    queue.push("new");

    assertEquals(List.of("new"), texts(queue.pop(1)));
  }

  @Test
  void offloadedJobsKeepTheirSegmentsUntilTheyAreStragglersAndGoByAge() {
    queue.configure(FREES_SEGMENTS + ",'retentionSeconds':600");
    leave(numbers(70));
    simulation.passBeyond(280);
    assertEquals(1, queue.view().segments());
    simulation.passBeyond(10);
    assertEquals(List.of(0L, 70L), List.of(queue.view().segments(), queue.view().retained()));
    assertEquals(0, inMemory());
    long bytes = queue.view().retainedBytes();
    simulation.kill();
    assertEquals(bytes, queue.view().retainedBytes());
    assertEquals(List.of("0"), texts(queue.pop(1)));

    simulation.passBeyond(300);
    assertEquals(List.of(0L, 0L), List.of(queue.view().pending(), queue.view().retainedBytes()));
  }

  @Test
  void retentionByAgeAndAPurgeTakeOffloadedJobsWithTheirSegments() {
    queue.configure("'retentionEnabled':true,'retentionSeconds':60");
    leave("a", "b");
    simulation.passBeyond(60);
    assertEquals(0, queue.view().pending());

    leave("c", "d");
    var purges = new QueueCalls(simulation.engine().calls());
    assertEquals(2, purges.purge(queue.tenant(), "q", null).orElseThrow());
    assertEquals(0, queue.view().pending());
  }

  /** A seek by time reads PostgreSQL on its caller's thread, so the test names the start. */
  private void seek(long start, Seek seek) {
    var calls = simulation.engine().calls();
    long id =
        calls.onWriter(
            queue.tenant(), writer -> writer.directory.find(queue.tenant(), "q", "p").id);
    assertEquals(
        1,
        new Seeks(calls)
            .move(
                place(),
                new QueueCalls(calls).idOf(queue.tenant(), queue.name()).orElseThrow(),
                Map.of(id, start),
                seek,
                1));
  }

  private List<String> attempts(List<Received> got) {
    return got.stream().map(one -> one.payload().text() + one.deliveries()).toList();
  }

  @Test
  void aSeekBackKeepsOlderOffloadedJobsAndRepeatsTheOthers() {
    leave("a", "b", "c");
    seek(1, new Seek(0, true));

    assertEquals(List.of("a2", "b1", "c1"), attempts(queue.pop(10)));
  }

  @ParameterizedTest
  @ValueSource(booleans = {false, true})
  void aSeekByTimeDistinguishesOffloadedJobsWithoutSegments(boolean back) {
    queue.configure(FREES_SEGMENTS).push("old");
    simulation.passBeyond(1);
    long sinceMicros = simulation.engine().calls().term().nowMicros();
    queue.push("young");
    queue.ack(queue.pop(2), RETRY);
    simulation.passBeyond(310);
    assertEquals(List.of(0L, 0L), List.of(queue.view().segments(), (long) inMemory()));

    seek(2, new Seek(sinceMicros, back));

    assertEquals(back ? List.of("old2", "young1") : List.of("young1"), attempts(queue.pop(10)));
  }

  @Test
  void aSeekByTimeSkipsAJobThatIsOffloadedWhileTheSeekIsUnderWay() {
    queue.configure(FREES_SEGMENTS).push("old");
    simulation.passBeyond(1);
    long sinceMicros = simulation.engine().calls().term().nowMicros();
    queue.push("young");
    var got = queue.pop(2);
    queue.ack(got, RETRY);
    simulation.passBeyond(310);
    assertTrue(ackWithoutLease(got.getFirst(), RETRY).success());
    assertEquals(1, inMemory());

    seek(2, new Seek(sinceMicros, false));

    assertEquals(List.of("young1"), attempts(queue.pop(10)));
  }

  @Test
  void lateCallsHideNoOffloadedJobWhileTheMemoryIsOverdrawnAndStillCompleteJobs() {
    simulation.restartWithLedger(250_000);
    var left = new LinkedHashMap<Received, String>();
    for (int i = 0; i < 20; i++) {
      var each = new SimulatedQueue(simulation, queue.tenant(), "q" + i);
      each.configure("'delivery':'shared','leaseTime':1").push(numbers(50));
      each.pop(50).forEach(message -> left.put(message, each.name()));
      simulation.passBeyond(7);
    }
    assertEquals(List.of(1_000, 0), List.of(left.size(), inMemory()));
    var failing = left.pollLastEntry().getKey();
    var completed = left.pollLastEntry().getKey();

    int hidden = (int) left.keySet().stream().takeWhile(one -> hides(left.get(one), one)).count();

    assertTrue(hidden > 50 && hidden < left.size(), hidden + " jobs are hidden");
    assertFalse(ackWithoutLease(failing, RETRY).success());
    assertTrue(ackWithoutLease(completed, COMPLETED).success());
    simulation.passBeyond(6);
    assertEquals(hidden, inMemory());
    simulation.passBeyond(30);
    assertEquals(0, inMemory());
    assertTrue(ackWithoutLease(failing, RETRY).success());
  }

  private boolean hides(String queueName, Received message) {
    var named = new SqsQueue(queue.tenant(), 0, queueName, 0, null);
    var change = new Received.VisibilityChange(message.handle(), 20);
    var outcomes = new SqsCalls(simulation.engine().calls()).hide(named, List.of(change), 1_000);
    return outcomes.join().equals(List.of(HandleOutcome.DONE));
  }
}

package dev.queencell.broker.writer;

import static dev.queencell.broker.engine.AckStatus.COMPLETED;
import static dev.queencell.broker.engine.AckStatus.DLQ;
import static dev.queencell.broker.engine.AckStatus.RETRY;
import static dev.queencell.broker.writer.SimulatedQueue.texts;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertNull;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import dev.queencell.api.grant.Grants;
import dev.queencell.broker.engine.AckItem;
import dev.queencell.broker.engine.AckOutcome;
import dev.queencell.broker.engine.AckStatus;
import dev.queencell.broker.engine.EngineResults;
import dev.queencell.broker.engine.EngineUnavailableException;
import dev.queencell.broker.engine.PopRequest;
import dev.queencell.broker.engine.PushItem;
import dev.queencell.broker.engine.QueueCaps;
import dev.queencell.broker.engine.Received;
import dev.queencell.broker.engine.Transactions;
import dev.queencell.broker.storage.Slice;
import dev.queencell.broker.writer.calls.TransactionCalls;
import java.time.Duration;
import java.util.List;
import java.util.UUID;
import java.util.function.Function;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

/**
 * Tests which message an acknowledgement applies to, given its transaction id, offset and lease.
 */
class AckTargetTest {
  private static final long NO_OFFSET = -1;

  private final Simulation simulation = new Simulation(1, 1 << 20, 1 << 20, config -> config);
  private final SimulatedQueue queue =
      new SimulatedQueue(simulation, UUID.randomUUID(), "q")
          .configure("'leaseTime':10,'dedupWindowSeconds':0");

  @AfterEach
  void close() {
    simulation.close();
  }

  private void letTheLeasesExpire() {
    simulation.pass(Duration.ofMillis(10_001));
  }

  private static AckItem item(Received message, AckStatus status, UUID leaseId, long offset) {
    var partitionId = message.handle().partitionId().toString();
    var lease = leaseId == null ? null : leaseId.toString();
    return new AckItem(
        message.frame().transactionId(), partitionId, status, lease, null, false, offset, -1, null);
  }

  private static AckItem item(Received message, AckStatus status, long offset) {
    return item(message, status, message.handle().leaseId(), offset);
  }

  /** The reason of the transaction's rollback; null if it has committed. */
  private Transactions.Reason transact(AckItem item, UUID requiredLease) {
    var request =
        new Transactions.Request(
            queue.tenant(),
            List.of(new Transactions.Ack(PopRequest.QUEUE_MODE, item)),
            List.of(requiredLease.toString()),
            QueueCaps.NONE);
    return WriterCalls.joined(
            new TransactionCalls(simulation.engine().calls()).submit(request, List.of()))
        .reason();
  }

  /** Pushes more single messages than a search reads. */
  private void pushBacklog() {
    simulation.skipInvariants();
    IntStream.range(0, 5_100).forEach(i -> queue.push("later-" + i));
  }

  private long coldReads() {
    return simulation.engine().calls().term().counters.coldReads.sum();
  }

  @Test
  void aLateOrRepeatedItemOfALiveLeaseNeedsNoRead() {
    queue.push("a", "b", "c");
    var got = queue.pop(3);
    queue.ack(got.get(1), COMPLETED);

    long before = coldReads();
    assertTrue(queue.ack(got.get(0), COMPLETED).noop());
    assertTrue(queue.ack(got.get(1), COMPLETED).noop());
    assertEquals(before, coldReads());
  }

  @ParameterizedTest
  @ValueSource(strings = {"span", "shared"})
  void aLateOrRepeatedItemIsFoundInOneReadWhateverTheBacklogAndItsAge(String delivery) {
    queue.configure("'delivery':'%s'".formatted(delivery)).push("done", "late");
    pushBacklog();
    simulation.pass(Duration.ofHours(3));
    var got = queue.pop(2);
    queue.ack(got.getFirst(), COMPLETED);
    letTheLeasesExpire();

    long before = coldReads();
    var outcomes =
        queue.ackItems(got.stream().map(one -> item(one, COMPLETED, null, NO_OFFSET)).toList());
    assertTrue(outcomes.stream().allMatch(AckOutcome::success), outcomes::toString);
    assertEquals(List.of(true, false), outcomes.stream().map(AckOutcome::noop).toList());
    assertEquals(before + 1, coldReads());
  }

  @Test
  void anItemWhoseCommitIsInDoubtIsNotCalledFailed() {
    queue.push("a");
    var item = SimulatedQueue.item(queue.pop(1).getFirst(), COMPLETED);
    simulation.hold();
    var response =
        simulation
            .engine()
            .startAck(queue.tenant(), Grants.ALL, PopRequest.QUEUE_MODE, List.of(item));
    simulation.clock().advance(Duration.ofMinutes(1).toNanos());

    var refusal =
        assertThrows(EngineUnavailableException.class, () -> EngineResults.await(response));
    assertTrue(refusal.inDoubt());
    simulation.release();
  }

  private void pushWithOneId(String... texts) {
    for (var text : texts) {
      var item = new PushItem("q", "p", Slice.utf8("same"), null, Slice.utf8(text));
      simulation.engine().push(queue.tenant(), List.of(item));
    }
  }

  @ParameterizedTest
  @CsvSource({"shared, 0", "shared, -1", "ordered, 0", "ordered, -1", "span, -1"})
  void anExpiredLeaseCompletesNothingBeforeOrAfterTheRedelivery(String delivery, long offset) {
    queue.configure("'delivery':'" + delivery + "'").push("job");
    var late = item(queue.pop(1).getFirst(), COMPLETED, offset);
    letTheLeasesExpire();

    assertEquals(AckOutcome.LEASE_INVALID, queue.ack(late).getFirst().error());
    var again = queue.pop(1).getFirst();
    assertEquals(AckOutcome.LEASE_INVALID, queue.ack(late).getFirst().error());

    assertEquals(1, queue.view().processing());
    assertTrue(queue.ack(again, COMPLETED).success());
  }

  @Test
  void anExpiredLeaseIsRefusedAlsoForAMessageThatItHasCompleted() {
    queue.configure("'delivery':'shared'").push("done", "left");
    var done = queue.pop(2).getFirst();
    queue.ack(done, COMPLETED);
    assertTrue(queue.ack(done, COMPLETED).noop());

    letTheLeasesExpire();

    assertEquals(AckOutcome.LEASE_INVALID, queue.ack(done, COMPLETED).error());
  }

  @ParameterizedTest
  @CsvSource({"shared, 0", "shared, -1", "span, -1"})
  void anItemWithoutALeaseNeedsOneThatItsTransactionRequires(String delivery, long offset) {
    queue.configure("'delivery':'" + delivery + "'").push("job");
    var first = queue.pop(1).getFirst();
    var expired = first.handle().leaseId();
    var item = item(first, COMPLETED, null, offset);
    letTheLeasesExpire();

    assertEquals(Transactions.Reason.ACK_REJECTED, transact(item, expired));
    var holder = queue.pop(1).getFirst().handle().leaseId();
    assertEquals(Transactions.Reason.ACK_REJECTED, transact(item, expired));
    assertEquals(1, queue.view().pending());

    assertNull(transact(item, holder));
    assertEquals(0, queue.view().pending());
  }

  @ParameterizedTest
  @ValueSource(booleans = {false, true})
  void aSpanLeaseCompletesNoMessageBeyondItsEnd(boolean afterCrash) {
    var items =
        Stream.of("done", "held", "beyond")
            .map(Slice::utf8)
            .map(text -> new PushItem("q", "p", text, null, text));
    simulation.engine().push(queue.tenant(), items.toList());
    queue.ack(queue.pop(1), COMPLETED);
    var held = queue.pop(1).getFirst().handle();
    if (afterCrash) {
      simulation.kill();
      simulation.restart();
    }
    Function<String, AckItem> beyond =
        lease ->
            new AckItem(
                Slice.utf8("beyond"),
                held.partitionId().toString(),
                COMPLETED,
                lease,
                null,
                false,
                NO_OFFSET,
                -1,
                null);

    assertEquals(
        AckOutcome.UNRESOLVABLE,
        queue.ack(beyond.apply(held.leaseId().toString())).getFirst().error());
    assertEquals(Transactions.Reason.ACK_REJECTED, transact(beyond.apply(null), held.leaseId()));
    assertEquals(2, queue.view().pending());
  }

  @Test
  void besideANamedLeaseAnItemWithoutOneReachesNoFurtherThanItsPartitionsHolder() {
    queue.pushTo("other", 0, "leased");
    queue.push("held");
    pushWithOneId("beyond");
    var leased = queue.startOn("other", 0).join().getFirst();
    var partitionId = queue.startOn("p", 0).join().getFirst().handle().partitionId().toString();
    var beyond =
        new AckItem(
            Slice.utf8("same"), partitionId, COMPLETED, null, null, false, NO_OFFSET, -1, null);
    var acks =
        Stream.of(item(leased, COMPLETED, NO_OFFSET), beyond)
            .<Transactions.Operation>map(item -> new Transactions.Ack(PopRequest.QUEUE_MODE, item));
    var request =
        new Transactions.Request(queue.tenant(), acks.toList(), List.of(), QueueCaps.NONE);

    var outcome =
        WriterCalls.joined(
            new TransactionCalls(simulation.engine().calls()).submit(request, List.of()));

    assertEquals(Transactions.Reason.ACK_REJECTED, outcome.reason());
    assertEquals(3, queue.view().pending());
  }

  @Test
  void aJobInBackoffIsFoundInItsRowByItsOffsetAndAnUnknownIdIsNot() {
    queue.configure("'delivery':'shared','retryDelay':60000").push("job");
    var job = queue.pop(1).getFirst();
    queue.ack(job, RETRY);
    var partitionId = job.handle().partitionId().toString();
    var unknown =
        new AckItem(
            Slice.utf8("?"), partitionId, COMPLETED, null, null, false, NO_OFFSET, -1, null);

    assertEquals(AckOutcome.UNRESOLVABLE, queue.ack(unknown).getFirst().error());
    assertTrue(queue.ack(item(job, COMPLETED, null, 0)).getFirst().success());
    assertEquals(0, queue.view().pending());
  }

  @Test
  void theOffsetOfAMessageThatNobodyHasReceivedDoesNotCompleteIt() {
    queue.configure("'delivery':'shared'");
    pushWithOneId("held", "new");
    var held = queue.pop(1).getFirst();

    assertEquals(AckOutcome.UNRESOLVABLE, queue.ack(item(held, COMPLETED, 1)).getFirst().error());
    assertEquals(List.of("new"), texts(queue.pop(2)));
  }

  @Test
  void anOutcomeSaysWhetherItsMessageIsADeadLetterAndItsLeaseHasEnded() {
    queue.configure("'delivery':'shared'").push("bad", "good");
    var got = queue.pop(2);

    assertEquals(new AckOutcome(true, null, false, true, false), queue.ack(got.getFirst(), DLQ));
    assertEquals(
        new AckOutcome(true, null, true, false, false), queue.ack(got.getLast(), COMPLETED));
  }

  @Test
  void theOffsetOfAMessageWithAnotherIdCompletesNeither() {
    queue.configure("'delivery':'shared'").push("a", "b");
    var first = queue.pop(2).getFirst();

    assertEquals(AckOutcome.UNRESOLVABLE, queue.ack(item(first, COMPLETED, 1)).getFirst().error());
    assertEquals(2, queue.view().pending());
  }

  @Test
  void theOffsetDistinguishesMessagesWithOneId() {
    queue.configure("'delivery':'shared'");
    pushWithOneId("runs on", "finished");
    queue.ack(queue.pop(2).getLast(), COMPLETED);

    letTheLeasesExpire();

    assertEquals(List.of("runs on"), texts(queue.pop(2)));
  }

  @ParameterizedTest
  @ValueSource(strings = {"shared", "span"})
  void withoutOffsetsTheNthItemOfAnIdIsForItsNthMessage(String delivery) {
    queue.configure("'retryDelay':0,'delivery':'" + delivery + "'");
    pushWithOneId("a", "b", "c");
    var any = queue.pop(3).getFirst();
    var completed = item(any, COMPLETED, NO_OFFSET);

    // The item that is left over is for the last message, where the stronger status wins.
    var outcomes = queue.ack(completed, completed, completed, item(any, RETRY, NO_OFFSET));

    assertEquals(AckOutcome.CONTRADICTED, outcomes.get(2).error());
    assertEquals(List.of("c"), texts(queue.pop(3)));
  }
}

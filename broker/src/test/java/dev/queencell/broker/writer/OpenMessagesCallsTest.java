package dev.queencell.broker.writer;

import static dev.queencell.broker.engine.AckStatus.COMPLETED;
import static dev.queencell.broker.engine.AckStatus.DLQ;
import static dev.queencell.broker.writer.SimulatedQueue.ORDINARY;
import static dev.queencell.broker.writer.SimulatedQueue.texts;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertNull;
import static org.junit.jupiter.api.Assertions.assertTrue;

import dev.queencell.api.grant.Grants;
import dev.queencell.broker.engine.AckItem;
import dev.queencell.broker.engine.AckOutcome;
import dev.queencell.broker.engine.PartitionId;
import dev.queencell.broker.engine.PopRequest;
import dev.queencell.broker.engine.PopRequests;
import dev.queencell.broker.engine.PushItem;
import dev.queencell.broker.engine.QueueCaps;
import dev.queencell.broker.engine.Transactions;
import dev.queencell.broker.storage.Slice;
import dev.queencell.broker.writer.ack.AckCommand;
import dev.queencell.broker.writer.ack.FailedBatches;
import dev.queencell.broker.writer.calls.TransactionCalls;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Set;
import java.util.TreeSet;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;

/**
 * Tests how transactions, acknowledgements and option changes affect delivered but uncompleted
 * messages.
 */
class OpenMessagesCallsTest extends SharedQueueCase {
  @Test
  void aTransactionMayNameAPartitionInTwoSpellings() {
    queue.push("a");
    var message = queue.pop(1).getFirst();
    var id = message.handle().partitionId().toString();
    // The digit of the version is not read.
    var acks =
        Stream.of(id, id.substring(0, 14) + "4" + id.substring(15))
            .map(text ->
                new AckItem(
                    message.frame().transactionId(),
                    text,
                    COMPLETED,
                    null,
                    null,
                    false,
                    -1,
                    -1,
                    null))
            .<Transactions.Operation>map(item -> new Transactions.Ack(PopRequest.QUEUE_MODE, item))
            .toList();
    var request = new Transactions.Request(queue.tenant(), acks, List.of(), QueueCaps.NONE);

    assertNull(
        WriterCalls.joined(
                new TransactionCalls(simulation.engine().calls()).submit(request, List.of()))
            .reason());
    assertEquals(0, queue.view().pending());
  }

  @Test
  void anAcknowledgementWithoutALeaseLeavesADelayedMessageThatNobodyHasSeen() {
    queue.configure("'dedupWindowSeconds':0");
    var id = Slice.utf8("same");
    for (int delaySeconds : new int[] {30, 0}) {
      var payload = Slice.utf8("after " + delaySeconds);
      var item = new PushItem("q", "p", id, null, payload, null, delaySeconds, null);
      simulation.engine().push(queue.tenant(), List.of(item));
    }
    var partitionId = queue.pop(10).getFirst().handle().partitionId().toString();
    var ack = List.of(new AckItem(id, partitionId, COMPLETED, null, null, false, -1, -1, null));

    assertTrue(queue.ackItems(ack).getFirst().success());
    var again = queue.ackItems(ack).getFirst();
    assertEquals(AckOutcome.UNRESOLVABLE, again.error());
    simulation.passBeyond(30);
    assertEquals(List.of("after 30"), texts(queue.pop(10)));
  }

  @Test
  void aPausedQueueDeliversNeitherNewNorReturnedMessagesAndTakesAcknowledgements() {
    queue.configure("'leaseTime':10,'retryLimitCounts':'failures'").push("done", "expires", "new");
    var got = queue.pop(2);
    queue.configure("'paused':{'pops':true}");
    var waiting = queue.start(10, 60_000, null, ORDINARY);

    assertTrue(queue.ack(got.getFirst(), COMPLETED).success());
    simulation.passBeyond(10);
    assertFalse(waiting.isDone());
    queue.configure("'paused':{'pops':false}");
    assertEquals(List.of("expires", "new"), texts(waiting.getNow(List.of())));
  }

  @Test
  void aGroupThatStartsAtAnInstantMissesNothingWhenTheOptionsChangeMeanwhile() {
    queue.push("before");
    simulation.passBeyond(1);
    var from = simulation.clock().instant();
    simulation.passBeyond(1);
    queue.push("a", "b");
    simulation.holdReads(true);
    var request =
        PopRequests.plain(
            queue.tenant(), "q", null, null, null, "g", 10, 1, false, 60_000, 0, false, from);
    var response = simulation.engine().pop(request).result();

    queue.configure("'partitionConcurrency':5");
    assertFalse(response.isDone());
    simulation.holdReads(false);

    assertEquals(List.of("a", "b"), texts(SimulatedQueue.messages(response.getNow(null))));
  }

  @Test
  void deadLettersThatArriveTogetherAreSpreadOverCommits() {
    var texts = IntStream.range(0, 1_000).mapToObj(Integer::toString).toArray(String[]::new);
    var commands = new ArrayList<AckCommand>();
    for (int i = 0; i < 3; i++) {
      queue.push(texts);
      var got = queue.pop(texts.length);
      var id = got.getFirst().handle().partitionId();
      var items =
          got.stream()
              .map(m ->
                  new AckItem(
                      m.frame().transactionId(),
                      id.toString(),
                      DLQ,
                      null,
                      null,
                      false,
                      -1,
                      -1,
                      null));
      commands.add(
          new AckCommand(
              queue.tenant(),
              Grants.ALL,
              PopRequest.QUEUE_MODE,
              PartitionId.of(id),
              items.toList(),
              FailedBatches.NONE));
    }
    var filed = new TreeSet<Integer>();
    simulation.listen(
        new Simulation.Listener() {
          @Override
          public void committed(Duration sinceDecision) {
            filed.add(simulation.storage.deadLetters().size());
          }
        });

    simulation.hold();
    commands.forEach(command -> {
      var _ = simulation.engine().calls().start(queue.tenant(), term -> term.start(command));
    });
    simulation.release();

    assertEquals(Set.of(1_000, 2_000, 3_000), filed);
  }
}

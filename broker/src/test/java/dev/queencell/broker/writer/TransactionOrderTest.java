package dev.queencell.broker.writer;

import static dev.queencell.broker.engine.AckStatus.COMPLETED;
import static dev.queencell.broker.engine.AckStatus.FAILED;
import static dev.queencell.broker.writer.SimulatedQueue.texts;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertNull;

import dev.queencell.broker.engine.AckItem;
import dev.queencell.broker.engine.PopRequest;
import dev.queencell.broker.engine.PushItem;
import dev.queencell.broker.engine.QueueCaps;
import dev.queencell.broker.engine.Received;
import dev.queencell.broker.engine.Transactions;
import dev.queencell.broker.writer.calls.TransactionCalls;
import dev.queencell.testsupport.TestSeed;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collections;
import java.util.Comparator;
import java.util.List;
import java.util.Random;
import java.util.UUID;
import java.util.stream.IntStream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/**
 * Tests transactions that each acknowledge one message of a batch and push an output, sent in any
 * order.
 */
class TransactionOrderTest {
  private final Simulation simulation = new Simulation(1, 1 << 20, 1 << 20, config -> config);
  private final SimulatedQueue in = new SimulatedQueue(simulation, UUID.randomUUID(), "in");
  private final SimulatedQueue out = new SimulatedQueue(simulation, in.tenant(), "out");

  @AfterEach
  void close() {
    simulation.close();
  }

  private Transactions.Outcome commit(Received message) {
    return commit(message, true);
  }

  private Transactions.Outcome commit(Received message, boolean namesLease) {
    var own = SimulatedQueue.item(message, COMPLETED);
    var ack =
        namesLease
            ? own
            : new AckItem(
                own.transactionId(), own.partitionId(), COMPLETED, null, null, false, -1, -1, null);
    var output = new PushItem("out", "p", null, null, message.payload());
    var operations =
        List.<Transactions.Operation>of(
            new Transactions.Ack(PopRequest.QUEUE_MODE, ack),
            new Transactions.Push(output, null, false, false));
    var request = new Transactions.Request(in.tenant(), operations, List.of(), QueueCaps.NONE);
    return WriterCalls.joined(
        new TransactionCalls(simulation.engine().calls()).submit(request, List.of()));
  }

  @ParameterizedTest
  @CsvSource({"span,true", "span,false", "shared,true", "ordered,true"})
  void transactionsInAnyOrderAndSentTwiceGiveEachOutputOnce(String delivery, boolean namesLease) {
    long seed = TestSeed.get();
    var random = new Random(seed);
    var inputs = IntStream.range(10, 30).mapToObj(Integer::toString).toList();
    in.configure("'delivery':'%s'".formatted(delivery));
    for (int round = 0; round < 5; round++) {
      in.push(inputs.toArray(String[]::new));
      var sent = new ArrayList<>(in.pop(20));
      sent.addAll(List.copyOf(sent));
      Collections.shuffle(sent, random);
      sent.forEach(message -> commit(message, namesLease));

      var outputs = out.pop(100);
      out.ack(outputs, COMPLETED);
      assertEquals(inputs, texts(outputs).stream().sorted().toList(), "seed " + seed);
    }
  }

  @Test
  void aTransactionCommitsAfterItsLeaseHasEndedAndBesideTheNextLease() {
    in.configure("'retryDelay':0,'leaseTime':10").push("a", "b", "c", "d");
    var got = in.pop(4);
    in.ack(got.get(2), COMPLETED);
    in.ack(got.get(3), FAILED);
    var next = in.pop(4);

    assertNull(commit(got.get(0)).reason());
    assertEquals("already_committed", commit(got.get(0)).code());
    assertEquals("lease_invalid", commit(got.get(3)).code());
    assertNull(commit(next.getFirst()).reason());
    simulation.pass(Duration.ofSeconds(71));
    assertEquals("lease_invalid", commit(got.get(1)).code());
    assertEquals(List.of("a", "d"), texts(out.pop(10)));
  }

  @Test
  void aTransactionWithANewAcknowledgementInAnyPartitionIsNotCalledARepetition() {
    in.push("a", "b");
    in.pushTo("other", 0, "c");
    var got =
        in.pop(3).stream().sorted(Comparator.comparing(each -> each.payload().text())).toList();
    commit(got.getFirst());

    for (var both : List.of(List.of(0, 1), List.of(0, 2), List.of(2, 0))) {
      var acks =
          both.stream()
              .map(i -> SimulatedQueue.item(got.get(i), COMPLETED))
              .<Transactions.Operation>map(
                  item -> new Transactions.Ack(PopRequest.QUEUE_MODE, item));
      var request = new Transactions.Request(in.tenant(), acks.toList(), List.of(), QueueCaps.NONE);
      var refusal =
          WriterCalls.joined(
              new TransactionCalls(simulation.engine().calls()).submit(request, List.of()));

      assertEquals(Transactions.Reason.ACK_REJECTED, refusal.reason());
      assertNull(refusal.code(), both.toString());
    }
  }

  @Test
  void afterARestartTheBrokerReportsThatItDoesNotKnow() {
    in.push("a", "b", "c");
    var got = in.pop(3);
    commit(got.get(1));
    simulation.kill();

    var refusal = commit(got.getFirst());

    assertEquals("maybe_committed", refusal.code());
    assertFalse(refusal.error().contains("earlier call"), refusal.error());
  }
}

package dev.queencell.broker.features.sqs;

import static dev.queencell.broker.features.sqs.SqsClient.bodies;
import static dev.queencell.broker.features.sqs.SqsClient.fields;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertNotEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import dev.queencell.testsupport.Await;
import java.util.List;
import org.junit.jupiter.api.Test;

/** Tests SQS FIFO queues: message order, receipt handles and receive attempt ids. */
class SqsFifoIT extends SqsCase {
  private static final String LONG = "'VisibilityTimeout':600";
  private static final List<String> NONE = List.of();

  /** Sends each body to the group of its first letter. */
  private void send(String... bodies) {
    List.of(bodies).forEach(body -> sqs.sendInGroup(FIFO, body.substring(0, 1), body));
  }

  private static String atMost(int messages) {
    return LONG + ",'MaxNumberOfMessages':" + messages;
  }

  @Test
  void aReceiveTakesAllItCanOfOneGroupAndThenOfTheNext() {
    send("a1", "b1", "a2", "b2", "c1");
    assertEquals(List.of("a1", "a2", "b1"), sqs.bodies(FIFO, atMost(3)));
    assertEquals(List.of("c1"), sqs.bodies(FIFO, LONG));
    assertEquals("1 4 0", sqs.counts(FIFO));
  }

  @Test
  void aGroupIsServedFromItsFirstUndeletedMessageUpToItsFirstHiddenOne() {
    send("a1", "a2", "a3", "a4");
    var first = sqs.receive(FIFO, atMost(3));
    assertEquals(OK, sqs.hide(FIFO, first.get(1), 0));
    assertEquals(NONE, sqs.bodies(FIFO, ""));
    assertEquals(OK, sqs.delete(FIFO, first.get(0)));
    var second = sqs.receive(FIFO, LONG);
    assertEquals(List.of("a2"), bodies(second));
    assertEquals(OK, sqs.delete(FIFO, first.get(2)));
    assertEquals(OK, sqs.hide(FIFO, second.getFirst(), 0));
    assertEquals(List.of("a2", "a4"), sqs.bodies(FIFO, ""));
  }

  @Test
  void aGroupThatWasServedOrHasBecomeVisibleLinesUpLast() {
    send("a1", "a2", "b1", "c1");
    assertEquals(OK, sqs.delete(FIFO, sqs.receive(FIFO, atMost(1)).getFirst()));
    var b1 = sqs.receive(FIFO, atMost(1));
    assertEquals(List.of("b1"), bodies(b1));
    assertEquals(OK, sqs.hide(FIFO, b1.getFirst(), 0));
    assertEquals(List.of("c1", "a2", "b1"), sqs.bodies(FIFO, ""));
  }

  @Test
  void groupsComeOldestFirstAtTheFirstReceiveAndAfterARestart() {
    send("z1", "k1", "a1", "y1", "m1", "b1");
    assertEquals(List.of("z1", "k1"), sqs.bodies(FIFO, atMost(2)));
    cell.reload();
    assertEquals(List.of("a1", "y1", "m1", "b1"), sqs.bodies(FIFO, LONG));
  }

  @Test
  void afterARestartAGroupRanksByItsOldestMessageThatIsNotDeleted() {
    send("a1");
    assertEquals(OK, sqs.delete(FIFO, sqs.receive(FIFO, LONG).getFirst()));
    send("b1", "a2", "c1", "a3");
    cell.reload();
    assertEquals(List.of("b1", "a2", "a3", "c1"), sqs.bodies(FIFO, LONG));
  }

  @Test
  void aNewDeduplicationScopeLetsNoDuplicateThrough() {
    var byQueue = sqs.sendInGroup(FIFO, "a", "1");
    sqs.call("SetQueueAttributes", sqs.setting(FIFO, "DeduplicationScope", "messageGroup"));
    assertEquals(byQueue, sqs.sendInGroup(FIFO, "a", "1"));
    var inA = sqs.sendInGroup(FIFO, "a", "2");
    var inB = sqs.sendInGroup(FIFO, "b", "2");
    assertNotEquals(inA, inB);
    assertEquals(inA, sqs.sendInGroup(FIFO, "a", "2"));
    sqs.call("SetQueueAttributes", sqs.setting(FIFO, "DeduplicationScope", "queue"));
    cell.reload();
    assertEquals(inB, sqs.sendInGroup(FIFO, "c", "2"));
    assertEquals("3 0 0", sqs.counts(FIFO));
  }

  @Test
  void aHandleExpiresWithItsDeadlineUnlessThatHidNothing() {
    send("a1");
    var late = sqs.receive(FIFO, LONG).getFirst();
    cell.pass(600);
    assertEquals(INVALID, sqs.delete(FIFO, late));
    var entries =
        "'Entries':[{'Id':'late','ReceiptHandle':'%s'}]".formatted(fields(late, "ReceiptHandle"));
    assertEquals(
        List.of("ReceiptHandleIsInvalid The receipt handle has expired."),
        SqsClient.each(
            sqs.call("DeleteMessageBatch", FIFO, entries).get("Failed"), "Code", "Message"));
    var alone =
        sqs.raw("DeleteMessage", sqs.on(FIFO, "").set("ReceiptHandle", late.get("ReceiptHandle")));
    assertTrue(alone.body().contains("The receipt handle has expired"), alone.body());
    var unhidden = sqs.receive(FIFO, "'VisibilityTimeout':0").getFirst();
    assertEquals(OK, sqs.delete(FIFO, unhidden));
    assertEquals(OK, sqs.delete(FIFO, unhidden));
    assertEquals("0 0 0", sqs.counts(FIFO));
  }

  @Test
  void aMessageHasItsGroupIdAndNumberAndIsADuplicateAlsoAfterItsDelete() {
    var sent = sqs.sendInGroup(FIFO, "..", "d");
    var message = sqs.receive(FIFO, LONG).getFirst();
    assertEquals(
        ".. d " + fields(sent, "SequenceNumber"),
        fields(
            message.get("Attributes"),
            "MessageGroupId",
            "MessageDeduplicationId",
            "SequenceNumber"));
    assertEquals(OK, sqs.delete(FIFO, message));
    assertEquals(sent, sqs.sendInGroup(FIFO, "..", "d"));
    assertEquals(NONE, sqs.bodies(FIFO, ""));
  }

  @Test
  void anAttemptIdGivesTheSameMessagesAndHandlesWithANewDeadline() {
    send("a1", "b1", "c1");
    var attempt = "'MaxNumberOfMessages':2,'VisibilityTimeout':200,'ReceiveRequestAttemptId':'try'";
    var first = sqs.receive(FIFO, attempt);
    cell.pass(120);
    cell.reload();
    assertEquals(first, sqs.receive(FIFO, attempt));
    cell.pass(120);
    assertEquals("1 2 0", sqs.counts(FIFO));
    assertEquals(OK, sqs.delete(FIFO, first.getFirst()));
    assertEquals(List.of("c1"), sqs.bodies(FIFO, attempt));
  }

  @Test
  void aLargeRepeatGivesItsMemoryBack() {
    sqs.send(FIFO, "a".repeat(300_000), "'MessageGroupId':'a','MessageDeduplicationId':'a'");
    var attempt = "'VisibilityTimeout':600,'ReceiveRequestAttemptId':'try'";
    assertEquals(sqs.receive(FIFO, attempt), sqs.receive(FIFO, attempt));
    var responses = cell.engine.shares().responses;
    Await.until("the memory is back", () -> responses.freeBytes() == responses.budgetBytes());
  }

  @Test
  void anAttemptIdWithoutATimeoutOfItsOwnHidesForTheQueues() {
    send("a1");
    var attempt = "'ReceiveRequestAttemptId':'try'";
    sqs.call("SetQueueAttributes", sqs.setting(FIFO, "VisibilityTimeout", "600"));
    var first = sqs.receive(FIFO, attempt);
    assertEquals(first, sqs.receive(FIFO, attempt));
    assertEquals("0 1 0", sqs.counts(FIFO));
    assertEquals(OK, sqs.delete(FIFO, first.getFirst()));
  }

  @Test
  void anAttemptIdEndsWithAChangeOfVisibilityAndAfterFiveMinutes() {
    send("a1", "b1");
    var changed = atMost(1) + ",'ReceiveRequestAttemptId':'changed'";
    assertEquals(OK, sqs.hide(FIFO, sqs.receive(FIFO, changed).getFirst(), 3_600));
    assertEquals(List.of("b1"), sqs.bodies(FIFO, changed));
    send("c1");
    var old = atMost(1) + ",'ReceiveRequestAttemptId':'old'";
    var first = sqs.receive(FIFO, old);
    cell.pass(301);
    assertNotEquals(first, sqs.receive(FIFO, old));
  }

  @Test
  void theQueuesDelayHoldsForEveryMessage() {
    sqs.call("SetQueueAttributes", sqs.setting(FIFO, "DelaySeconds", "600"));
    sqs.send(FIFO, "m", "'MessageGroupId':'g','MessageDeduplicationId':'d','DelaySeconds':0");
    assertEquals(NONE, sqs.bodies(FIFO, ""));
    assertEquals("0 0 1", sqs.counts(FIFO));
    cell.pass(600);
    assertEquals(List.of("m"), sqs.bodies(FIFO, ""));
  }

  @Test
  void thePartitionOfAnEmptyGroupGoesAfterSomeMinutes() {
    send("a1");
    assertEquals(OK, sqs.delete(FIFO, sqs.receive(FIFO, LONG).getFirst()));
    Await.until(
        "the partition is gone",
        () -> {
          cell.pass(60);
          return cell.engine.queue(sqs.tenant(), FIFO, null).orElseThrow().partitionCount() == 0;
        });
    send("a2");
    assertEquals(List.of("a2"), sqs.bodies(FIFO, ""));
  }
}

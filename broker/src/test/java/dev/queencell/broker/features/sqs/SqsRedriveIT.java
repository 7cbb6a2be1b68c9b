package dev.queencell.broker.features.sqs;

import static dev.queencell.broker.features.sqs.SqsClient.arn;
import static dev.queencell.broker.features.sqs.SqsClient.bodies;
import static dev.queencell.broker.features.sqs.SqsClient.each;
import static dev.queencell.broker.features.sqs.SqsClient.fields;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertNotEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import dev.queencell.api.plan.PlanHeaders;
import dev.queencell.testsupport.Await;
import java.util.ArrayList;
import java.util.List;
import java.util.stream.IntStream;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import tools.jackson.databind.JsonNode;
import tools.jackson.databind.node.ObjectNode;

/** Tests SQS dead-letter queues and message move tasks. */
class SqsRedriveIT extends SqsCase {
  private static final String DLQ = "dlq";
  private static final String AT_ONCE = "'VisibilityTimeout':0";
  private static final String MOVED = "ApproximateNumberOfMessagesMoved";
  private static final String NOT_FOUND = "404 ResourceNotFoundException";
  private static final String START = "StartMessageMoveTask";
  private static final String FROM_DLQ = "'SourceArn':'" + arn(DLQ) + "'";
  private static final String TO_Q = FROM_DLQ + ",'DestinationArn':'" + arn(Q) + "'";

  @BeforeEach
  void createDeadLetterQueue() {
    sqs.create(DLQ, "");
    sqs.redrive(Q, DLQ, 2);
  }

  /** Receives from a queue until its messages have gone to the dead-letter queue. */
  private JsonNode exhaust(String queue) {
    var first = sqs.receive(queue, AT_ONCE).getFirst();
    assertEquals(first.get("Body"), sqs.receive(queue, AT_ONCE).getFirst().get("Body"));
    assertEquals(List.of(), sqs.bodies(queue, AT_ONCE));
    return first;
  }

  private JsonNode newestTask() {
    return sqs.call("ListMessageMoveTasks", null, FROM_DLQ).at("/Results/0");
  }

  private JsonNode awaitStatus(String status) {
    return Await.value(
        "the task is " + status, this::newestTask, task -> fields(task, "Status").equals(status));
  }

  @Test
  void theReceiveBeyondTheCountMovesTheMessageWithItsIdAttributesAndPast() {
    sqs.send(Q, "m", "'MessageAttributes':{'k':{'DataType':'String','StringValue':'v'}}");
    cell.pass(100);
    var before = exhaust(Q);
    assertEquals("0 0 0", sqs.counts(Q));
    cell.reload();
    var after = sqs.receive(DLQ, "").getFirst();
    var same = new String[] {"MessageId", "Body", "MD5OfMessageAttributes"};
    assertEquals(fields(before, same), fields(after, same));
    assertEquals(
        fields(before.get("Attributes"), "SentTimestamp") + " 3 " + arn(Q),
        fields(
            after.get("Attributes"),
            "SentTimestamp",
            "ApproximateReceiveCount",
            "DeadLetterQueueSourceArn"));
  }

  @Test
  void onAFifoQueueTheGroupGoesOnAndTheMessageIdBecomesTheDeduplicationId() {
    sqs.create("dlq.fifo", "");
    sqs.redrive(FIFO, "dlq.fifo", 1);
    var id = fields(sqs.sendInGroup(FIFO, "a", "a1"), "MessageId");
    assertEquals(List.of("a1"), sqs.bodies(FIFO, AT_ONCE));
    sqs.sendInGroup(FIFO, "a", "a2");
    assertEquals(List.of("a2"), sqs.bodies(FIFO, ""));
    var letter = sqs.receive("dlq.fifo", AT_ONCE).getFirst().get("Attributes");
    assertEquals("a " + id, fields(letter, "MessageGroupId", "MessageDeduplicationId"));
    sqs.call(START, null, "'SourceArn':'" + arn("dlq.fifo") + "'");
    Await.until("the message is back", () -> sqs.counts("dlq.fifo").equals("0 0 0"));
    assertEquals(
        2, IntStream.of(0, 1).map(i -> Integer.parseInt(sqs.counts(FIFO).split(" ", -1)[i])).sum());
  }

  @Test
  void aChainOfDeadLetterQueuesEndsAtTwiceThePlansMessageGroups() {
    var planned =
        sqs.with(PlanHeaders.DEFAULT_RETENTION_SECONDS, 0).with(PlanHeaders.MESSAGE_GROUPS_MAX, 1);
    sqs.create("second.fifo", "");
    sqs.create("third.fifo", "");
    sqs.redrive(FIFO, "second.fifo", 1);
    sqs.redrive("second.fifo", "third.fifo", 1);
    planned.sendInGroup(FIFO, "g", "m");
    assertEquals(List.of("m"), planned.bodies(FIFO, AT_ONCE));
    assertEquals(List.of(), planned.bodies(FIFO, AT_ONCE));
    // The finished group of the first queue does not count, so another group takes its place.
    sqs.sendInGroup(FIFO, "h", "waits");

    for (int receive = 0; receive < 3; receive++) {
      assertEquals(List.of("m"), planned.bodies("second.fifo", AT_ONCE));
    }

    var raised = planned.with(PlanHeaders.MESSAGE_GROUPS_MAX, 2);
    assertEquals(List.of(), raised.bodies("second.fifo", AT_ONCE));
    assertEquals("1 0 0", sqs.counts("third.fifo"));
  }

  /** Pops a message with the native API, and acknowledges it with the status {@code dlq}. */
  private void reject(String group) {
    var pop =
        "/api/v1/pop/queue/q?subscriptionMode=all"
            + (group == null ? "" : "&consumerGroup=" + group);
    var message = (ObjectNode) cell.api.as(sqs.tenant()).get(pop).json().at("/messages/0");
    message.retain("transactionId", "partitionId", "leaseId", "consumerGroup").put("status", "dlq");
    var response = cell.api.as(sqs.tenant()).post("/api/v1/ack", message.toString());
    assertTrue(response.json().findValue("dlq").asBoolean(), response.body());
  }

  private int nativeDeadLetters() {
    return cell.api.as(sqs.tenant()).get("/api/v1/dlq?queue=q").json().get("messages").size();
  }

  @Test
  void aNativeAcknowledgementAsADeadLetterFollowsThePolicy() {
    var id = fields(sqs.send(Q, "m", ""), "MessageId");
    reject(null);
    cell.reload();
    assertEquals("0 0 0", sqs.counts(Q));
    assertEquals(0, nativeDeadLetters());
    var letter = sqs.receive(DLQ, "").getFirst();
    assertEquals(id + " m", fields(letter, "MessageId", "Body"));
    assertEquals(
        "2 " + arn(Q),
        fields(letter.get("Attributes"), "ApproximateReceiveCount", "DeadLetterQueueSourceArn"));
  }

  @Test
  void anOperatorsDeadLetterFollowsThePolicyAlsoBeforeItsFirstReceive() {
    sqs.create("dlq.fifo", "");
    sqs.redrive(FIFO, "dlq.fifo", 5);
    List.of("a1", "a2", "a3").forEach(body -> sqs.sendInGroup(FIFO, "a", body));
    sqs.receive(FIFO, "'MaxNumberOfMessages':1");
    long beforeMs = cell.nowMs() - 60_000;
    var action = "/api/v1/consumer-groups/__QUEUE_MODE__/queues/q.fifo/partitions/a/dead-letter";
    for (int offset : List.of(0, 1)) {
      var response = cell.api.as(sqs.tenant()).post(action, "{\"offset\":" + offset + "}");
      assertEquals(200, response.status(), response.body());
    }
    assertEquals(List.of("a3"), sqs.bodies(FIFO, ""));
    var letters = sqs.receive("dlq.fifo", "");
    assertEquals(List.of("a1", "a2"), bodies(letters));
    var unreceived = letters.getLast().get("Attributes");
    assertEquals("1", fields(unreceived, "ApproximateReceiveCount"));
    assertTrue(Long.parseLong(fields(unreceived, "ApproximateFirstReceiveTimestamp")) > beforeMs);
  }

  @Test
  void aNamedGroupAndAQueueWhoseDeadLetterQueueIsGoneFileNativeDeadLetters() {
    sqs.send(Q, "m", "");
    reject("audit");
    assertEquals("0 0 0", sqs.counts(DLQ));
    sqs.call("DeleteQueue", DLQ, "");
    reject(null);
    assertEquals(2, nativeDeadLetters());
  }

  @Test
  void aMessageWhoseDeadLetterQueueIsGoneIsDeliveredOn() {
    sqs.send(Q, "m", "");
    sqs.call("DeleteQueue", DLQ, "");
    for (int i = 0; i < 4; i++) {
      assertEquals(List.of("m"), sqs.bodies(Q, AT_ONCE));
    }
    var made = cell.api.as(sqs.tenant()).post("/api/v1/configure", "{\"queue\":\"dlq\"}");
    assertEquals(200, made.status());
    assertEquals(List.of("m"), sqs.bodies(Q, AT_ONCE), "a native queue has taken the name");
  }

  @Test
  void aMoveTaskSendsEachMessageAnewToWhereItCameFrom() {
    sqs.create("two", "");
    sqs.redrive("two", DLQ, 2);
    var id = sqs.send(Q, "of q", "").get("MessageId");
    sqs.send("two", "of two", "");
    exhaust(Q);
    exhaust("two");
    sqs.call(START, null, FROM_DLQ);
    var task = awaitStatus("COMPLETED");
    assertEquals(
        arn(DLQ) + " 2 2 - - -",
        fields(
            task,
            "SourceArn",
            MOVED,
            "ApproximateNumberOfMessagesToMove",
            "TaskHandle",
            "DestinationArn",
            "FailureReason"));
    assertTrue(Math.abs(cell.nowMs() - task.get("StartedTimestamp").asLong()) < 120_000);
    var back = sqs.receive(Q, "");
    assertEquals(List.of("of q"), bodies(back));
    assertNotEquals(id, back.getFirst().get("MessageId"));
    assertEquals(
        "1 -",
        fields(
            back.getFirst().get("Attributes"),
            "ApproximateReceiveCount",
            "DeadLetterQueueSourceArn"));
    assertEquals(List.of("of two"), sqs.bodies("two", ""));
    assertEquals("0 0 0", sqs.counts(DLQ));
  }

  @Test
  void aMoveTaskFailsWhileItsTenantIsOverTheStorageQuota() {
    var planned = sqs.with(PlanHeaders.DEFAULT_RETENTION_SECONDS, 0);
    sqs.send(DLQ, "m", "");
    planned.with(PlanHeaders.RETAINED_BYTES_MAX, 1).call(START, null, TO_Q);
    assertTrue(fields(awaitStatus("FAILED"), "FailureReason").contains("max_retained_bytes"));
    Await.until("the message is visible again", () -> sqs.counts(DLQ).equals("1 0 0"));

    planned.with(PlanHeaders.RETAINED_BYTES_MAX, 1_000_000).call(START, null, TO_Q);

    awaitStatus("COMPLETED");
    assertEquals(List.of("m"), sqs.bodies(Q, ""));
  }

  @Test
  void aMoveTaskGoesOnAfterARestartAndDoublesNothing() {
    var sent = IntStream.range(0, 10).mapToObj(i -> "m" + i).toList();
    sent.forEach(body -> sqs.send(DLQ, body, ""));
    sqs.call(START, null, TO_Q + ",'MaxNumberOfMessagesPerSecond':10");
    Await.until("some are moved", () -> newestTask().get(MOVED).asLong() > 0);
    cell.reload();
    // A step that the restart has cut short keeps its messages hidden for a while.
    Await.until(
        "the task is completed",
        () -> {
          cell.pass(1);
          return fields(newestTask(), "Status").equals("COMPLETED");
        });
    assertEquals(
        "10 10 " + arn(Q),
        fields(newestTask(), MOVED, "MaxNumberOfMessagesPerSecond", "DestinationArn"));
    assertEquals("10 0 0", sqs.counts(Q));
    assertEquals(sent, sqs.bodies(Q, "").stream().sorted().toList());
  }

  @Test
  void aSourceHasOneRunningTaskWhichCanBeCancelled() {
    for (int batch = 0; batch < 10; batch++) {
      var entries = new ArrayList<String>();
      IntStream.range(0, 10).forEach(i -> entries.add("{'Id':'e" + i + "','MessageBody':'m'}"));
      sqs.call("SendMessageBatch", DLQ, "'Entries':" + entries);
    }
    var handle =
        fields(sqs.call(START, null, TO_Q + ",'MaxNumberOfMessagesPerSecond':1"), "TaskHandle");
    assertEquals("RUNNING " + handle, fields(newestTask(), "Status", "TaskHandle"));
    assertEquals(INVALID, sqs.error(START, null, FROM_DLQ));
    var cancel = "'TaskHandle':'" + handle + "'";
    assertEquals(NOT_FOUND, neighbour.error("CancelMessageMoveTask", null, cancel));
    long moved = sqs.call("CancelMessageMoveTask", null, cancel).get(MOVED).asLong();
    assertTrue(moved < 100);
    assertEquals(NOT_FOUND, sqs.error("CancelMessageMoveTask", null, cancel));
    assertEquals(moved + " 0 0", sqs.counts(Q));
    Await.until("nothing is in flight", () -> sqs.counts(DLQ).equals(100 - moved + " 0 0"));
    sqs.call(START, null, FROM_DLQ);
    assertTrue(fields(awaitStatus("FAILED"), "FailureReason").contains("DestinationArn"));
    var both = sqs.call("ListMessageMoveTasks", null, FROM_DLQ + ",'MaxResults':10").get("Results");
    assertEquals(List.of("FAILED", "CANCELLED"), each(both, "Status"));
    Await.until("nothing is lost", () -> sqs.counts(DLQ).equals(100 - moved + " 0 0"));
  }

  @Test
  void aMoveTaskNeedsADeadLetterQueueAndADestinationOfItsKind() {
    assertEquals(MISSING, sqs.error(START, null, ""));
    assertEquals(NOT_FOUND, sqs.error(START, null, "'SourceArn':'" + arn("none") + "'"));
    assertEquals(INVALID, sqs.error(START, null, "'SourceArn':'" + arn(Q) + "'"));
    assertEquals(
        NOT_FOUND, sqs.error(START, null, FROM_DLQ + ",'DestinationArn':'" + arn("none") + "'"));
    assertEquals(
        INVALID, sqs.error(START, null, FROM_DLQ + ",'DestinationArn':'" + arn(FIFO) + "'"));
    assertEquals(INVALID, sqs.error(START, null, FROM_DLQ + ",'MaxNumberOfMessagesPerSecond':501"));
    assertEquals(INVALID, sqs.error("ListMessageMoveTasks", null, FROM_DLQ + ",'MaxResults':11"));
    assertEquals(NOT_FOUND, sqs.error("CancelMessageMoveTask", null, "'TaskHandle':'!'"));
    sqs.call(START, null, FROM_DLQ);
    assertEquals("0", fields(awaitStatus("COMPLETED"), MOVED));
  }
}

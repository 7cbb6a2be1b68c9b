package dev.queencell.broker.features.sqs;

import static dev.queencell.broker.features.sqs.SqsClient.bodies;
import static dev.queencell.broker.features.sqs.SqsClient.each;
import static dev.queencell.broker.features.sqs.SqsClient.fields;
import static dev.queencell.broker.features.sqs.SqsClient.json;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertNotEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import dev.queencell.api.sqs.SqsHeaders;
import dev.queencell.broker.ApiFixture;
import dev.queencell.broker.FixtureEngine;
import dev.queencell.broker.GatesFixture;
import dev.queencell.broker.api.http.SelectorExchange;
import dev.queencell.broker.engine.Engine;
import dev.queencell.broker.writer.WriterMemory;
import dev.queencell.testsupport.Await;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.Test;
import tools.jackson.databind.JsonNode;

/** Tests receives, deletes and visibility timeouts on standard SQS queues. */
class SqsReceiveIT extends SqsCase {
  private static final String LONG = "'VisibilityTimeout':600";
  private static final String BAD_HANDLE = "400 ReceiptHandleIsInvalid";
  private static final List<String> NONE = List.of();

  private JsonNode sendAndReceive(String body, String fields) {
    sqs.send(Q, body, "");
    return sqs.receive(Q, fields).getFirst();
  }

  private CompletableFuture<List<String>> parked(String queue, String fields) {
    var waiting =
        CompletableFuture.supplyAsync(() -> sqs.bodies(queue, fields), Thread::startVirtualThread);
    awaitParked(1);
    return waiting;
  }

  private static void awaitParked(int receives) {
    Await.until(receives + " wait", () -> cell.engine.stats().parkedConsumers() == receives);
  }

  @Test
  void aShortPollWaitsForItsTenantToBeLoaded() {
    sqs.send(Q, "a", "");
    Await.until(
        "the tenant has left", () -> WriterMemory.unload(cell.engine.calls(), sqs.tenant()));
    assertEquals(List.of("a"), sqs.bodies(Q, ""));
  }

  @Test
  void aMessageComesBackToTheLetter() {
    var body = " <a>&amp;\"\\ \r\n\t\r é😀\ufffd ";
    var attributes =
        "'MessageAttributes':{'k':{'DataType':'String.x','StringValue':'\\r<é'},"
            + "'b':{'DataType':'Binary','BinaryValue':'AP8='},'n':{'DataType':'Number','StringValue':'1.50'}}";
    var sent = sqs.send(Q, body, attributes);
    var message = sqs.receive(Q, "").getFirst();
    assertEquals(body, fields(message, "Body"));
    assertEquals(json(attributes).get("MessageAttributes"), message.get("MessageAttributes"));
    assertEquals(
        fields(sent, "MessageId", "MD5OfMessageBody", "MD5OfMessageAttributes"),
        fields(message, "MessageId", "MD5OfBody", "MD5OfMessageAttributes"));
    var large = ("x".repeat(62) + "<\n").repeat(16 * 1024);
    assertEquals(large, fields(sendAndReceive(large, ""), "Body"));
    assertEquals(json(""), sqs.call("ReceiveMessage", Q, ""));
  }

  @Test
  void aResponseTooLargeForTheSelectorIsTheSame() {
    var body = "x".repeat((int) SelectorExchange.BODY_BYTES_MAX + 1);
    var sent = sqs.send(Q, body, "");
    var message = sqs.receive(Q, LONG).getFirst();
    assertEquals(
        fields(sent, "MD5OfMessageBody") + " " + body, fields(message, "MD5OfBody", "Body"));
    assertEquals(OK, sqs.delete(Q, message));
    assertEquals("0 0 0", sqs.counts(Q));
  }

  @Test
  void onlyTheAttributesThatWereAskedForAreReturnedAndDigested() {
    var x = "{'DataType':'String','StringValue':'x'}";
    sqs.send(Q, "m", "'MessageAttributes':{'kind':%1$s,'a.1':%1$s,'a.2':%1$s}".formatted(x));
    var shown = "'VisibilityTimeout':0,'MessageAttributeNames':[%s]";
    var one = sqs.receive(Q, shown.formatted("'kind','unknown'")).getFirst();
    assertEquals("57dd03eb020678b56fd5c31e88f4cff1", fields(one, "MD5OfMessageAttributes"));
    var prefixed = sqs.receive(Q, shown.formatted("'a.*'")).getFirst().get("MessageAttributes");
    assertEquals(Set.of("a.1", "a.2"), Set.copyOf(prefixed.propertyNames()));
    for (var all : List.of("'All'", "'*'", "'.*'")) {
      assertEquals(
          3, sqs.receive(Q, shown.formatted(all)).getFirst().get("MessageAttributes").size());
    }
    var bare = sqs.call("ReceiveMessage", Q, "").at("/Messages/0");
    assertEquals(
        Set.of("MessageId", "ReceiptHandle", "Body", "MD5OfBody"),
        Set.copyOf(bare.propertyNames()));
  }

  @Test
  void systemAttributesReportSenderTraceTimesAndCount() {
    var sender = sqs.with(SqsHeaders.SENDER, "QK1").with(SqsHeaders.TRACE_ID, "Root=1-a");
    sender.send(Q, "m", "'MessageGroupId':'g'");
    cell.pass(100);
    var first = sqs.receive(Q, "'VisibilityTimeout':0").getFirst().get("Attributes");
    assertEquals(
        "QK1 Root=1-a g 1 - -",
        fields(
            first,
            "SenderId",
            "AWSTraceHeader",
            "MessageGroupId",
            "ApproximateReceiveCount",
            "SequenceNumber",
            "MessageDeduplicationId"));
    long receivedMs = first.get("ApproximateFirstReceiveTimestamp").asLong();
    assertTrue(Math.abs(cell.nowMs() - receivedMs) < 90_000);
    assertTrue(receivedMs - first.get("SentTimestamp").asLong() >= 100_000);
    cell.pass(100);
    var asked =
        "'MessageSystemAttributeNames':['ApproximateReceiveCount'],'AttributeNames':['ApproximateFirstReceiveTimestamp']";
    assertEquals(
        json(
            "'ApproximateReceiveCount':'2','ApproximateFirstReceiveTimestamp':'"
                + receivedMs
                + "'"),
        sqs.receive(Q, asked + "," + LONG).getFirst().get("Attributes"));
    sender.send(
        Q,
        "m",
        "'MessageSystemAttributes':{'AWSTraceHeader':{'DataType':'String','StringValue':'own'}}");
    assertEquals("own", fields(sqs.receive(Q, "").getFirst().get("Attributes"), "AWSTraceHeader"));
  }

  @Test
  void aReceiveTakesOneMessageOrUpToTenWithinItsBounds() {
    for (int i = 0; i < 14; i++) {
      sqs.send(Q, "m" + i, "'MessageGroupId':'g" + i % 5 + "'");
    }
    assertEquals(1, sqs.call("ReceiveMessage", Q, LONG).get("Messages").size());
    assertEquals(2, sqs.with(SqsHeaders.BATCH_MAX, 2).receive(Q, LONG).size());
    assertEquals(
        "10",
        sqs.raw("ReceiveMessage", sqs.on(Q, LONG + ",'MaxNumberOfMessages':10"))
            .header(SqsHeaders.MESSAGES));
    assertEquals("1 13 0", sqs.counts(Q));
    for (var bad :
        List.of(
            "'MaxNumberOfMessages':0",
            "'MaxNumberOfMessages':11",
            "'WaitTimeSeconds':21",
            "'WaitTimeSeconds':-1",
            "'VisibilityTimeout':43201")) {
      assertEquals(INVALID, sqs.error("ReceiveMessage", Q, bad), bad);
    }
  }

  @Test
  void eachMessageHasItsOwnDeadlineWhichAChangeSetsFromNow() {
    sqs.call("SetQueueAttributes", sqs.setting(Q, "VisibilityTimeout", "600"));
    List.of("shorter", "same", "longer").forEach(body -> sqs.send(Q, body, ""));
    var messages = sqs.receive(Q, "");
    assertEquals(OK, sqs.hide(Q, messages.get(0), 0));
    var again = sqs.receive(Q, "'VisibilityTimeout':43200");
    assertEquals(List.of("shorter"), bodies(again));
    assertNotEquals(messages.get(0).get("ReceiptHandle"), again.getFirst().get("ReceiptHandle"));
    cell.pass(300);
    assertEquals(OK, sqs.hide(Q, messages.get(2), 600));
    assertEquals(
        INVALID, sqs.hide(Q, messages.get(2), 43_200), "beyond 12 hours after the receive");
    cell.pass(300);
    assertEquals(List.of("same"), sqs.bodies(Q, ""));
    cell.pass(300);
    assertEquals(List.of("longer"), sqs.bodies(Q, ""));
    assertEquals(INVALID, sqs.hide(Q, again.getFirst(), 43_201));
    assertEquals(MISSING, sqs.error("ChangeMessageVisibility", Q, "'ReceiptHandle':'h'"));
  }

  @Test
  void aQueuesVisibilityTimeoutOfZeroHidesNothing() {
    sqs.call("SetQueueAttributes", sqs.setting(Q, "VisibilityTimeout", "0"));
    sendAndReceive("m", "");
    assertEquals("1 0 0", sqs.counts(Q));
    assertEquals(OK, sqs.delete(Q, sqs.receive(Q, "").getFirst()));
    assertEquals("0 0 0", sqs.counts(Q));
  }

  @Test
  void aDeleteTakesItsMessageAloneAndMayBeRepeatedAfterARestart() {
    List.of("1", "2", "3").forEach(body -> sqs.send(Q, body, ""));
    var messages = sqs.receive(Q, LONG);
    assertEquals(OK, sqs.delete(Q, messages.get(2)));
    cell.reload();
    assertEquals(OK, sqs.delete(Q, messages.get(2)));
    assertEquals(OK, sqs.delete(Q, messages.get(0)));
    assertEquals("0 1 0", sqs.counts(Q));
    cell.pass(600);
    assertEquals(List.of("2"), sqs.bodies(Q, ""));
  }

  @Test
  void aLateHandleStillDeletesAndChangesAlsoAfterANewerReceive() {
    var first = sendAndReceive("m", LONG);
    cell.pass(600);
    assertEquals(OK, sqs.hide(Q, first, 600));
    assertEquals(NONE, sqs.bodies(Q, ""));
    cell.pass(600);
    var second = sqs.receive(Q, "'VisibilityTimeout':0").getFirst();
    assertEquals(OK, sqs.hide(Q, first, 600));
    assertEquals(NONE, sqs.bodies(Q, ""));
    assertEquals(OK, sqs.delete(Q, first));
    assertEquals(INVALID, sqs.hide(Q, second, 5));
    assertEquals("0 0 0", sqs.counts(Q));
  }

  @Test
  void aHandleOpensNothingInAnotherQueueOrTenant() {
    var message = sendAndReceive("m", LONG);
    assertEquals(BAD_HANDLE, sqs.delete(FIFO, message));
    assertEquals(BAD_HANDLE, sqs.delete(Q, json("'ReceiptHandle':'garbage!'")));
    assertEquals(BAD_HANDLE, sqs.hide(Q, json("'ReceiptHandle':'AAAA'"), 1));
    assertEquals(MISSING, sqs.error("DeleteMessage", Q, ""));
    neighbour.delete(Q, message);
    assertEquals(INVALID, neighbour.hide(Q, message, 0));
    assertEquals("0 1 0", sqs.counts(Q));
  }

  @Test
  void theEntriesOfABatchOfHandlesSucceedOrFailAlone() {
    List.of("1", "2").forEach(body -> sqs.send(Q, body, ""));
    var handles = sqs.receive(Q, LONG).stream().map(one -> fields(one, "ReceiptHandle")).toList();
    var entry = "{'Id':'%s','ReceiptHandle':'%s','VisibilityTimeout':0}";
    var entries = "'Entries':[" + entry + "," + entry + "]";
    var deleted =
        sqs.call("DeleteMessageBatch", Q, entries.formatted("bad", "x", "one", handles.get(0)));
    assertEquals(List.of("one"), each(deleted.get("Successful"), "Id"));
    assertEquals(
        List.of("bad ReceiptHandleIsInvalid true"),
        each(deleted.get("Failed"), "Id", "Code", "SenderFault"));
    var changed =
        sqs.call(
            "ChangeMessageVisibilityBatch",
            Q,
            entries.formatted("gone", handles.get(0), "two", handles.get(1)));
    assertEquals(List.of("two"), each(changed.get("Successful"), "Id"));
    assertEquals(List.of("gone ReceiptHandleIsInvalid"), each(changed.get("Failed"), "Id", "Code"));
    assertEquals(
        List.of("Message does not exist or is not available for visibility timeout change."),
        each(changed.get("Failed"), "Message"));
    assertEquals(List.of("2"), sqs.bodies(Q, ""));
    var good = entries.formatted("one", handles.get(0), "two", handles.get(1));
    assertEquals(
        List.of("Successful"),
        List.copyOf(sqs.call("DeleteMessageBatch", Q, good).propertyNames()));
    for (var action : List.of("DeleteMessageBatch", "ChangeMessageVisibilityBatch")) {
      assertEquals("400 ~EmptyBatchRequest", sqs.error(action, Q, ""));
      assertEquals(
          "400 ~BatchEntryIdsNotDistinct",
          sqs.error(action, Q, entries.formatted("a", "x", "a", "y")));
    }
  }

  @Test
  void aDelayHoldsUpNoOtherMessageAndReplacesTheQueues() {
    sqs.create("late", "'DelaySeconds':'600','VisibilityTimeout':'43200'");
    sqs.send("late", "900", "'DelaySeconds':900");
    sqs.send("late", "600", "");
    sqs.send("late", "300", "'DelaySeconds':300");
    sqs.send("late", "0", "'DelaySeconds':0");
    for (var due : List.of("0", "300", "600", "900")) {
      assertEquals(List.of(due), sqs.bodies("late", ""));
      cell.pass(300);
    }
  }

  @Test
  void aWaitEndsAsSoonAsAMessageIsSentDueOrVisibleAgain() {
    sqs.create("w", "'ReceiveMessageWaitTimeSeconds':'20','VisibilityTimeout':'600'");
    var waiting = parked("w", "");
    sqs.send("w", "sent", "");
    assertEquals(List.of("sent"), waiting.join());
    sqs.send("w", "due", "'DelaySeconds':10");
    waiting = parked("w", "'VisibilityTimeout':43200");
    cell.pass(10);
    assertEquals(List.of("due"), waiting.join());
    cell.pass(578);
    waiting = parked("w", "");
    cell.pass(12);
    assertEquals(List.of("sent"), waiting.join());
    assertEquals(NONE, sqs.bodies("w", "'WaitTimeSeconds':0"));
    waiting = parked("w", "");
    cell.pass(20);
    assertEquals(NONE, waiting.join());
  }

  @Test
  void aWaitLastsThroughARestart() {
    var waiting = parked(Q, "'WaitTimeSeconds':20");
    cell.reload();
    sqs.send(Q, "after", "");
    assertEquals(List.of("after"), waiting.join());
  }

  @Test
  void aProxysSecondTryGetsTheMessagesOfALostResponse() {
    sqs.send(Q, "m", "");
    var proxy = sqs.with("x-queen-lease", UUID.randomUUID());
    assertEquals(List.of("m"), proxy.bodies(Q, LONG));
    assertEquals(
        List.of("m"),
        proxy.with(SqsHeaders.WAIT_MS_MAX, 0).bodies(Q, LONG + ",'WaitTimeSeconds':20"));
  }

  @Test
  void aReceiveIsHeldAndNeverRefusedWhileAnOperatorPausesTheCell() {
    var switches = GatesFixture.switches();
    var gates = new GatesFixture(cell.engine, null, switches, GatesFixture.OPEN, SqsCell.CIPHER);
    sqs.send(Q, "m", "");
    try (var api = new ApiFixture(cell.engine, gates)) {
      var paused = new SqsClient(api, sqs.tenant(), protocol, Map.of());
      api.post("system/maintenance/pop", "{\"enabled\":true}");
      api.post("system/maintenance", "{\"enabled\":true}");
      long beginNanos = System.nanoTime();
      assertEquals(NONE, paused.bodies(Q, ""));
      assertTrue(System.nanoTime() - beginNanos >= 1_000_000_000L, "held for a second");
      assertEquals("503 ServiceUnavailable", paused.error("SendMessage", Q, "'MessageBody':'x'"));
    }
  }

  @Test
  void aReceiveEndsEmptyWhileNoTermServes() {
    try (var api = new ApiFixture(new FixtureEngine(), true)) {
      assertEquals(NONE, new SqsClient(api, protocol).bodies(Q, ""));
    }
  }

  @Test
  void aStandbyHasTheOwnerRespondInItsName() {
    var engine = new FixtureEngine();
    engine.role = Engine.Role.STANDBY;
    engine.ownerUrl = "http://127.0.0.1:" + cell.api.port();
    try (var api = new ApiFixture(engine, true)) {
      var standby = new SqsClient(api, sqs.tenant(), protocol, Map.of());
      assertEquals(
          standby.url(Q), fields(standby.call("GetQueueUrl", null, "'QueueName':'q'"), "QueueUrl"));
      standby.send(Q, "m", "");
      assertEquals(List.of("m"), standby.bodies(Q, ""));
      assertEquals(NO_QUEUE, standby.error("ReceiveMessage", "none", ""));
    }
  }

  @Test
  void aPurgeTakesEverythingOnceAMinute() {
    var held = sendAndReceive("in flight", LONG);
    sqs.send(Q, "visible", "");
    sqs.send(Q, "delayed", "'DelaySeconds':600");
    assertEquals("1 1 1", sqs.counts(Q));
    sqs.call("PurgeQueue", Q, "");
    assertEquals("0 0 0", sqs.counts(Q));
    assertEquals("403 ~PurgeQueueInProgress", sqs.error("PurgeQueue", Q, ""));
    assertEquals(OK, sqs.delete(Q, held));
    cell.pass(600);
    assertEquals(NONE, sqs.bodies(Q, ""));
    assertEquals(OK, sqs.error("PurgeQueue", Q, ""));
    var first = sqs.sendInGroup(FIFO, "a", "a1");
    sqs.call("PurgeQueue", FIFO, "");
    assertNotEquals(first, sqs.sendInGroup(FIFO, "a", "a1"));
    assertEquals(List.of("a1"), sqs.bodies(FIFO, ""));
  }

  @Test
  void aMessageGoesAfterItsRetentionEvenWithALongerDelay() {
    sqs.create("short", "'MessageRetentionPeriod':'60'");
    sqs.send("short", "received", "");
    assertEquals(1, sqs.receive("short", "'VisibilityTimeout':0").size());
    sqs.send("short", "waiting", "");
    sqs.send("short", "delayed", "'DelaySeconds':900");
    cell.pass(61);
    assertEquals(NONE, sqs.bodies("short", ""));
    Await.until("retention has taken all", () -> sqs.counts("short").equals("0 0 0"));
  }

  @Test
  void aNativePushArrivesWithItsJsonTextAsTheBody() {
    var payload = "{\"body\": \"looks like ours\"}";
    cell.api
        .as(sqs.tenant())
        .post("push", "{\"items\":[{\"queue\":\"q\",\"payload\":" + payload + "}]}");
    var message = sqs.receive(Q, "").getFirst();
    assertEquals(payload, fields(message, "Body"));
    assertFalse(message.has("MessageAttributes"));
  }

  @Test
  void whatANativeGroupHasCompletedStaysForSqs() {
    sqs.send(Q, "m", "");
    var pop = "/api/v1/pop/queue/q?consumerGroup=g&subscriptionMode=all&autoAck=true";
    assertEquals(200, cell.api.as(sqs.tenant()).get(pop).status());
    // A second queue shows when retention has had its round.
    sqs.create("short", "'MessageRetentionPeriod':'600'");
    sqs.send("short", "m", "");
    cell.pass(601);
    Await.until("retention has had its round", () -> sqs.counts("short").equals("0 0 0"));
    assertEquals(List.of("m"), sqs.bodies(Q, ""));
  }
}

package dev.queencell.broker.features.sqs;

import static dev.queencell.broker.features.sqs.SqsClient.each;
import static dev.queencell.broker.features.sqs.SqsClient.fields;
import static dev.queencell.broker.features.sqs.SqsClient.json;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertNotEquals;
import static org.junit.jupiter.api.Assertions.assertNull;
import static org.junit.jupiter.api.Assertions.assertTrue;

import dev.queencell.api.plan.PlanHeaders;
import dev.queencell.api.route.Repeat;
import dev.queencell.api.sqs.SqsHeaders;
import dev.queencell.broker.api.http.OwnerForward;
import dev.queencell.broker.engine.DelayPartitions;
import dev.queencell.broker.storage.Disk;
import dev.queencell.platform.Json;
import dev.queencell.testsupport.Await;
import java.math.BigInteger;
import java.util.List;
import java.util.Set;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;
import tools.jackson.databind.JsonNode;
import tools.jackson.databind.node.ObjectNode;

/** Tests which messages an SQS send accepts, rejects and deduplicates. */
class SqsSendIT extends SqsCase {
  private String send(String queue, String body, String fields) {
    return sqs.error("SendMessage", sqs.on(queue, fields).put("MessageBody", body));
  }

  private String sendAttribute(String name, String value) {
    return send(Q, "x", "'MessageAttributes':{'%s':{%s}}".formatted(name, value));
  }

  private ObjectNode batch(String queue, String... bodies) {
    var parameters = sqs.on(queue, "'Entries':[]");
    for (int i = 0; i < bodies.length; i++) {
      parameters
          .withArrayProperty("Entries")
          .addObject()
          .put("Id", "e" + i)
          .put("MessageBody", bodies[i]);
    }
    return parameters;
  }

  @Test
  void aSendToASlowedQueueIsDeliveredAtOnceAndConfirmedAtItsTurn() {
    var holds = cell.engine.shares().pushHolds;
    // Slowed as of a far future, so that no time passes for the held send.
    holds.slow(sqs.tenant(), Q, 1, 1, System.nanoTime() + Long.MAX_VALUE / 4);
    var sent = CompletableFuture.supplyAsync(() -> send(Q, "held", ""));
    Await.until("the answer is held", () -> holds.heldNow() == 1);

    assertEquals(List.of("held"), sqs.bodies(Q, ""));
    assertFalse(sent.isDone());
    holds.freeAll();
    assertEquals(OK, sent.join());
  }

  @Test
  void theTriesOfASendThatAProxyHasNamedAreStoredOnceAndCounted() {
    for (var queue : List.of(Q, FIFO)) {
      var parameters = batch(queue, "a", "b");
      for (var entry : parameters.withArrayProperty("Entries")) {
        if (queue.equals(FIFO)) {
          ((ObjectNode) entry).put("MessageGroupId", "g");
          ((ObjectNode) entry).set("MessageDeduplicationId", entry.get("Id"));
        }
      }
      var name = UUID.randomUUID();
      var again = sqs.with(OwnerForward.LEASE_HEADER, name + Repeat.AGAIN);
      var first = sqs.with(OwnerForward.LEASE_HEADER, name).call("SendMessageBatch", parameters);

      assertEquals(first, again.call("SendMessageBatch", parameters));
      assertEquals("2", again.raw("SendMessageBatch", parameters).header(SqsHeaders.MESSAGES));
      assertEquals(List.of("a", "b"), sqs.bodies(queue, ""));
    }
    var name = UUID.randomUUID();
    sqs.with(OwnerForward.LEASE_HEADER, name + Repeat.AGAIN).send(Q, "late", "");
    var late = sqs.with(OwnerForward.LEASE_HEADER, name);
    assertEquals("503 ServiceUnavailable", late.error("SendMessage", Q, "'MessageBody':'late'"));
    assertEquals(List.of("late"), sqs.bodies(Q, ""));
  }

  @Test
  void aFullDiskRefusesSendsAndNoReceive() {
    assertEquals(OK, send(Q, "before", ""));
    cell.engine.disk().measured(new Disk.Level(0, 0, 1, Set.of(sqs.tenant())));
    try {
      assertEquals("503 ServiceUnavailable", send(Q, "after", ""));
      assertEquals(List.of("before"), sqs.bodies(Q, ""));
    } finally {
      cell.engine.disk().measured(Disk.Level.UNKNOWN);
    }
  }

  @Test
  void aSendReturnsTheDigestsThatSdksCheck() {
    var value = "{'DataType':'String','StringValue':'x'}";
    var sent = sqs.send(Q, "hello", "'MessageAttributes':{'kind':" + value + "}");
    assertEquals(
        "5d41402abc4b2a76b9719d911017c592 57dd03eb020678b56fd5c31e88f4cff1 - -",
        fields(
            sent,
            "MD5OfMessageBody",
            "MD5OfMessageAttributes",
            "MD5OfMessageSystemAttributes",
            "SequenceNumber"));
    var mixed =
        "'MessageAttributes':{'z':{'DataType':'Number.int','StringValue':'-1.5'},"
            + "'bïn':{'DataType':'Binary','BinaryValue':'AP8='}},"
            + "'MessageSystemAttributes':{'AWSTraceHeader':"
            + value
            + "}";
    assertEquals(
        "a58ebe1630074c550036b4c555dba2c7 954cb67abf756a1de155f0cbd93b1cd3",
        fields(sqs.send(Q, "x", mixed), "MD5OfMessageAttributes", "MD5OfMessageSystemAttributes"));
  }

  @Test
  void aBodyHasAllowedCharactersAndFitsItsQueue() {
    for (var body : List.of("\0", "a\u001f", "\ufffe", "\uffff")) {
      assertEquals("400 InvalidMessageContents", send(Q, body, ""));
    }
    assertEquals(MISSING, send(Q, "", ""));
    assertEquals(MISSING, sqs.error("SendMessage", Q, ""));
    assertEquals(OK, send(Q, "é".repeat(512 * 1024), ""));
    assertEquals(INVALID, send(Q, "é".repeat(512 * 1024) + "x", ""));
    sqs.create("small", "'MaximumMessageSize':'1024'");
    var eightBytes = "'MessageAttributes':{'k':{'DataType':'String','StringValue':'v'}}";
    assertEquals(OK, send("small", "x".repeat(1016), eightBytes));
    assertEquals(INVALID, send("small", "x".repeat(1017), eightBytes));
  }

  @Test
  void messageAttributesHaveTheirNamesTypesAndValues() {
    var text = "'DataType':'String','StringValue':'v'";
    for (var name : List.of("a.b-c_9", "größe", "n".repeat(256), "AWSx")) {
      assertEquals(OK, sendAttribute(name, text), name);
    }
    for (var name :
        List.of("", "a b", ".a", "a.", "a..b", "aWs.x", "Amazon.x", "n".repeat(257), "a$")) {
      assertEquals(INVALID, sendAttribute(name, text), name);
    }
    for (var value :
        List.of(
            "'StringValue':'v'",
            "'DataType':'Text','StringValue':'v'",
            "'DataType':'Stringy','StringValue':'v'",
            "'DataType':'String." + "l".repeat(250) + "','StringValue':'v'",
            "'DataType':'String','StringValue':''",
            "'DataType':'String','StringValue':'\\u0001'",
            "'DataType':'Number','StringValue':'one'",
            "'DataType':'Number','StringValue':'\u0661\u0662'",
            "'DataType':'Number','StringValue':'1e999999999'",
            "'DataType':'Binary','StringValue':'v'",
            "'DataType':'Binary','BinaryValue':'!'")) {
      assertEquals(INVALID, sendAttribute("k", value), value);
    }
    var parameters = sqs.on(Q, "'MessageBody':'x'");
    var attributes = parameters.putObject("MessageAttributes");
    IntStream.range(0, 10).forEach(i -> attributes.set("k" + i, json(text)));
    assertEquals(OK, sqs.error("SendMessage", parameters));
    attributes.set("eleventh", json(text));
    assertEquals(INVALID, sqs.error("SendMessage", parameters));
    assertEquals(INVALID, send(Q, "x", "'MessageSystemAttributes':{'SenderId':{" + text + "}}"));
  }

  @Test
  void eachKindOfQueueTakesItsOwnParameters() {
    var ids = "'MessageGroupId':'g','MessageDeduplicationId':'d'";
    assertEquals(MISSING, send(FIFO, "x", "'MessageDeduplicationId':'d'"));
    assertEquals(INVALID, send(FIFO, "x", "'MessageGroupId':'g'"));
    assertEquals(INVALID, send(FIFO, "x", ids + ",'DelaySeconds':1"));
    assertEquals(OK, send(FIFO, "x", ids + ",'DelaySeconds':0"));
    assertEquals(INVALID, send(Q, "x", ids));
    assertEquals(OK, send(Q, "x", "'MessageGroupId':'" + "~".repeat(128) + "','DelaySeconds':900"));
    assertEquals(INVALID, send(Q, "x", "'DelaySeconds':901"));
    assertEquals(INVALID, send(Q, "x", "'DelaySeconds':-1"));
    for (var id : List.of("", "a b", "é", "x".repeat(129))) {
      assertEquals(INVALID, send(FIFO, "x", ids + ",'MessageGroupId':'" + id + "'"), id);
      assertEquals(INVALID, send(FIFO, "x", ids + ",'MessageDeduplicationId':'" + id + "'"), id);
    }
  }

  @Test
  void aBatchIsRefusedWholeForItsShape() {
    var action = "SendMessageBatch";
    assertEquals("400 ~EmptyBatchRequest", sqs.error(action, batch(Q)));
    for (int size : List.of(11, Parameters.NODES_MAX)) {
      assertEquals(
          "400 ~TooManyEntriesInBatchRequest",
          sqs.error(action, batch(Q, "x".repeat(size).split("", size))));
    }
    var half = "x".repeat(512 * 1024);
    assertEquals("400 ~BatchRequestTooLong", sqs.error(action, batch(Q, half, half + "x")));
    var entries = "'Entries':[{'Id':'a','MessageBody':'x'},{'Id':'%s','MessageBody':'x'}]";
    assertEquals("400 ~BatchEntryIdsNotDistinct", sqs.error(action, Q, entries.formatted("a")));
    for (var id : List.of("", "a.b", "x".repeat(81))) {
      assertEquals("400 ~InvalidBatchEntryId", sqs.error(action, Q, entries.formatted(id)), id);
    }
    assertEquals(INVALID, sqs.error(action, batch(FIFO, "no group")));
    assertEquals(
        INVALID,
        sqs.error(action, FIFO, "'Entries':[{'Id':'a','MessageBody':'x','MessageGroupId':'g'}]"));
    assertEquals("0 0 0", sqs.counts(Q));
  }

  @Test
  void aBadCharacterOrSizeFailsItsEntryAlone() {
    sqs.create("small", "'MaximumMessageSize':'1024'");
    var result = sqs.call("SendMessageBatch", batch("small", "\0", "hello", "x".repeat(1025)));
    assertEquals(
        List.of("e1 5d41402abc4b2a76b9719d911017c592"),
        each(result.get("Successful"), "Id", "MD5OfMessageBody"));
    assertEquals(
        List.of("e0 InvalidMessageContents true", "e2 InvalidParameterValue true"),
        each(result.get("Failed"), "Id", "Code", "SenderFault"));
    assertEquals(1, sqs.call("SendMessageBatch", batch("small", "\0")).get("Failed").size());
    assertEquals("1 0 0", sqs.counts("small"));
  }

  @Test
  void aDuplicateGetsTheFirstIdAndNumberOverTheWholeQueueForFiveMinutes() {
    var first = sqs.sendInGroup(FIFO, "a", "a1");
    cell.pass(200);
    assertEquals(first, sqs.sendInGroup(FIFO, "other", "a1"));
    cell.reload();
    var again =
        sqs.on(FIFO, "'MessageGroupId':'a','MessageDeduplicationId':'a1','MessageBody':'a1'");
    assertEquals(first, sqs.call("SendMessage", again));
    assertNull(sqs.raw("SendMessage", again).header(SqsHeaders.MESSAGES));
    assertEquals("1 0 0", sqs.counts(FIFO));
    cell.pass(100);
    assertEquals("1", sqs.raw("SendMessage", again).header(SqsHeaders.MESSAGES));
    assertEquals("2 0 0", sqs.counts(FIFO));
  }

  @Test
  void deduplicationGoesByContentOrByGroupWhereTheQueueSaysSo() {
    sqs.create("c.fifo", "'ContentBasedDeduplication':'true','DeduplicationScope':'messageGroup'");
    var group = "'MessageGroupId':'a'";
    var first = sqs.send("c.fifo", "hello", group);
    assertEquals(first, sqs.send("c.fifo", "hello", group));
    var sha256 = "2cf24dba5fb0a30e26e83b2ac5b9e29e1b161e5c1fa7425e73043362938b9824";
    var byId = sqs.send("c.fifo", "other", group + ",'MessageDeduplicationId':'" + sha256 + "'");
    assertEquals(first.get("MessageId"), byId.get("MessageId"));
    assertNotEquals(first, sqs.send("c.fifo", "hello", "'MessageGroupId':'b'"));
    assertNotEquals(first, sqs.send("c.fifo", "hello", group + ",'MessageDeduplicationId':'own'"));
    assertEquals("3 0 0", sqs.counts("c.fifo"));
  }

  @Test
  void sequenceNumbersRiseAndABatchDeduplicatesWithinItself() {
    var parameters = batch(FIFO, "1", "2", "1");
    for (var entry : parameters.get("Entries")) {
      ((ObjectNode) entry)
          .put("MessageGroupId", "..")
          .set("MessageDeduplicationId", entry.get("MessageBody"));
    }
    var sent = sqs.call("SendMessageBatch", parameters).get("Successful");
    assertEquals(number(sent.get(0)), number(sent.get(2)));
    assertTrue(number(sent.get(0)).compareTo(number(sent.get(1))) < 0);
    assertTrue(number(sent.get(1)).compareTo(number(sqs.sendInGroup(FIFO, "..", "3"))) < 0);
  }

  private static BigInteger number(JsonNode sent) {
    return new BigInteger(sent.get("SequenceNumber").stringValue());
  }

  @Test
  void thePlanBoundsTheMessageGroupsOfAllFifoQueues() {
    sqs.create("two.fifo", "");
    var capped = sqs.with(SqsHeaders.MESSAGE_GROUPS_MAX, 2);
    capped.send(Q, "no group of a FIFO queue", "'MessageGroupId':'z'");
    capped.sendInGroup(FIFO, "a", "1");
    capped.sendInGroup("two.fifo", "b", "2");
    var third = "'MessageBody':'x','MessageGroupId':'c','MessageDeduplicationId':'3'";
    assertEquals("403 OverLimit", capped.error("SendMessage", FIFO, third));
    capped.sendInGroup(FIFO, "a", "3");
    assertEquals("2 0 0", sqs.counts(FIFO));
  }

  @Test
  void delayedMessagesAreCountedUntilTheyAreDue() {
    sqs.create("late", "'DelaySeconds':'600'");
    sqs.send("late", "first", "");
    sqs.send("late", "own delay", "'DelaySeconds':0");
    cell.pass(300);
    sqs.send("late", "second", "");
    assertEquals("1 0 2", sqs.counts("late"));
    cell.pass(300);
    assertEquals("2 0 1", sqs.counts("late"));
  }

  @Test
  void allLengthsOfDelayFitThePlansPartitionsAndNoMessageIsEarlyOrVeryLate() {
    var planned = underCap(200);
    for (int longest = 900; longest > 0; longest -= 10) {
      var parameters = sqs.on(Q, "");
      var entries = parameters.putArray("Entries");
      for (int seconds = longest; seconds > longest - 10; seconds--) {
        var entry = entries.addObject().put("Id", "m" + seconds);
        entry.put("MessageBody", "" + seconds).put("DelaySeconds", seconds);
      }
      assertEquals(10, planned.call("SendMessageBatch", parameters).get("Successful").size());
    }

    int partitions = cell.engine.queue(sqs.tenant(), Q, null).orElseThrow().partitionCount();
    assertTrue(partitions + 65 <= 200, "no room for group ids beside " + partitions);
    for (int seconds = 1; seconds <= 900; seconds++) {
      var name = DelayPartitions.shared(seconds);
      int lateSeconds = Integer.parseInt(name.substring(DelayPartitions.PREFIX.length())) - seconds;
      assertTrue(lateSeconds >= 0 && 16 * lateSeconds < seconds, seconds + " s in " + name);
    }
  }

  @Test
  void aRepeatFindsItsMessageInASharedPartitionWhichKeepsTheMessagesOwnDelay() {
    var name = UUID.randomUUID();
    var first = underCap(1).with(OwnerForward.LEASE_HEADER, name);
    var again = underCap(1_000).with(OwnerForward.LEASE_HEADER, name + Repeat.AGAIN);

    assertEquals(
        first.send(Q, "m", "'DelaySeconds':833"), again.send(Q, "m", "'DelaySeconds':833"));

    assertEquals(List.of(), sqs.bodies(Q, ""));
    cell.pass(833);
    assertEquals(List.of("m"), sqs.bodies(Q, ""));
  }

  private SqsClient underCap(int partitionsMax) {
    return sqs.with(PlanHeaders.DEFAULT_RETENTION_SECONDS, 0)
        .with(PlanHeaders.PARTITIONS_MAX, partitionsMax);
  }

  @Test
  void aNativeGroupReadsBodyAndAttributesAsThePayload() {
    sqs.send(Q, "hello", "'MessageAttributes':{'k':{'DataType':'Binary','BinaryValue':'AP8='}}");
    var popped =
        cell.api.as(sqs.tenant()).get("/api/v1/pop/queue/q?consumerGroup=g&subscriptionMode=all");
    assertEquals(
        json("'body':'hello','attributes':{'k':{'BinaryValue':'AP8=','DataType':'Binary'}}"),
        Json.mapper().readTree(popped.body()).at("/messages/0/data"));
  }
}

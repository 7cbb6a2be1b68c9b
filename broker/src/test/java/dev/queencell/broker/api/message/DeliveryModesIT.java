package dev.queencell.broker.api.message;

import static dev.queencell.testsupport.Message.texts;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import dev.queencell.api.plan.PlanHeaders;
import dev.queencell.broker.SkippingBrokerCase;
import dev.queencell.broker.WireNeighbour;
import dev.queencell.broker.engine.AckOutcome;
import dev.queencell.broker.engine.PartitionId;
import dev.queencell.broker.engine.PopRequest;
import dev.queencell.broker.host.Host;
import dev.queencell.platform.Json;
import dev.queencell.testsupport.ApiClient;
import dev.queencell.testsupport.ApiRequest;
import dev.queencell.testsupport.ApiResponse;
import dev.queencell.testsupport.Await;
import dev.queencell.testsupport.Message;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import tools.jackson.databind.JsonNode;
import tools.jackson.databind.util.RawValue;

/**
 * Tests queues that lease each message separately, over HTTP. A second tenant's queue leases whole
 * ranges of messages.
 */
@Timeout(120)
class DeliveryModesIT extends SkippingBrokerCase {
  private static final String AT_ONCE = ",\"retryDelay\":0";

  private static final String GROUP = "/api/v1/consumer-groups/" + PopRequest.QUEUE_MODE;

  private WireNeighbour neighbour = WireNeighbour.beside(api, "q", "p", PopRequest.QUEUE_MODE);
  private ApiClient client = api.asNewTenant();

  @AfterEach
  void theNeighbourIsUntouched() {
    neighbour.check(api);
  }

  private void restart() {
    closeBroker();
    // As after a crash, so that the next broker reads the rows of open messages.
    DATABASE.rows("DELETE FROM queen.saved_queues RETURNING queue_id");
    openBroker();
    client = api.as(client.tenant());
  }

  /** The broker's gauges count the other tests' tenants too, whose leases expire at any time. */
  private void restartEmpty() throws Exception {
    closeBroker();
    DATABASE.reset();
    openBroker();
    neighbour = WireNeighbour.beside(api, "q", "p", PopRequest.QUEUE_MODE);
    client = api.as(client.tenant());
  }

  private void queue(String delivery, String more, String... texts) {
    var response = client.configure("q", "{\"delivery\":\"%s\"%s}".formatted(delivery, more));
    assertEquals(delivery, response.at("/options/delivery").asString(), response.toString());
    client.push("q", "p", texts);
  }

  private List<Message> pop(int batch) {
    return client.pop("q", "batch=" + batch);
  }

  private static void assertDone(JsonNode outcome) {
    assertTrue(outcome.get("success").booleanValue(), outcome.toString());
  }

  private JsonNode group() {
    return client.get("consumer-groups").json().get(0);
  }

  @Test
  void aQueueNamesTheOptionsThatAreSetAndEachGroupShowsThoseInForce() {
    client.push("q", "p", "a");
    client.pop("q", "consumerGroup=work&defaultDelivery=jobs");
    client.pop("q", "consumerGroup=log&autoAck=true");
    assertEquals("[]", client.getOk("resources/queues/q").get("explicitOptions").toString());
    assertEquals(Map.of("work", "10 1000 60000", "log", "3 1000 60000"), retriesOfGroups());

    var set = client.configure("q", "{\"retryLimit\":10,\"retryDelay\":50,\"leaseTime\":9}");
    assertEquals("[\"retryLimit\",\"retryDelay\"]", set.at("/explicitOptions").toString());
    assertEquals(Map.of("work", "10 50 0", "log", "10 50 0"), retriesOfGroups());

    client.configure("q", "{\"retryLimit\":null,\"retryDelay\":null,\"delivery\":\"jobs\"}");
    assertEquals(
        "[\"delivery\"]", client.getOk("resources/queues/q").get("explicitOptions").toString());
  }

  private Map<String, String> retriesOfGroups() {
    return client
        .getOk("consumer-groups")
        .valueStream()
        .collect(
            Collectors.toMap(
                group -> group.get("name").stringValue(),
                group ->
                    "%s %s %s"
                        .formatted(
                            group.get("retryLimit"),
                            group.get("retryDelay"),
                            group.get("retryDelayMax"))));
  }

  @Test
  void aGroupShowsItsLongestJobThroughRenewalsAndBehindOneInBackoff() {
    queue("shared", ",\"retryDelay\":3600000,\"leaseTime\":3600", "failing", "long");
    assertDone(client.ack(pop(1).getFirst(), "failed"));
    assertTrue(group().get("longestJob").isNull());
    var lease = "/api/v1/lease/" + pop(1).getFirst().leaseId();
    host.skip(engine, Duration.ofSeconds(2));
    client.post(lease + "/extend", Json.object());
    client.push("q", "other", "short");
    pop(1);
    var job = group().get("longestJob");
    assertEquals(1, job.get("offset").intValue(), job::toString);
    assertTrue(job.get("seconds").intValue() >= 2, job::toString);
  }

  @Test
  void postponeMsPostponesWithEveryStatusButAFailure() {
    queue("shared", ",\"retryLimit\":0,\"retryLimitCounts\":\"deliveries\"", "a", "b", "c", "d");
    var got = pop(4);
    var acks =
        List.of(
            got.get(0).ack("retry").put("retryDelay", 0),
            got.get(1).ack("retry").put("giveBack", true),
            got.get(2).ack(),
            got.get(3).ack("failed"));
    acks.forEach(ack -> assertDone(client.ack(ack.put("postponeMs", 3_600_000))));
    restart();
    host.skip(engine, Duration.ofMinutes(30));
    assertEquals(List.of(), pop(4));

    host.skip(engine, Duration.ofMinutes(31));
    // A pop returns the messages that are still in memory without waiting for the offloaded ones.
    var again = new ArrayList<Message>();
    Await.until("three messages have returned", () -> again.addAll(pop(4)) && again.size() >= 3);
    assertEquals(List.of("a", "b", "c"), texts(again).stream().sorted().toList());
    again.forEach(job -> assertEquals(1, job.json().get("deliveryAttempt").intValue()));
    assertEquals(1, client.getOk("dlq").get("messages").size());
  }

  @ParameterizedTest
  @CsvSource({
    "retry, 30000.0, 30",
    "retry, 2.99995e4, 30",
    "retry, 0.0, 1",
    "retry, -0.5, due",
    "retry, '\"30000\"', due",
    "completed, 30000, 30",
    "completed, 30000.0, completed",
    "completed, 0, completed"
  })
  void anyNumberFromZeroPostponesARetryAndOnlyAPositiveWholeOneACompletion(
      String status, String postponeMs, String outcome) {
    queue("shared", "", "a");
    var ack = pop(1).getFirst().ack(status).putRawValue("postponeMs", new RawValue(postponeMs));
    assertDone(client.ack(ack));

    var head = group().get("head");
    if (outcome.equals("completed")) {
      assertTrue(head.isNull(), head::toString);
    } else if (outcome.equals("due")) {
      assertEquals(1, head.get("attempts").intValue());
    } else {
      assertEquals(0, head.get("attempts").intValue());
      host.skip(engine, Duration.ofSeconds(Long.parseLong(outcome)));
      assertEquals(List.of("a"), texts(client.popPath("pop/queue/q?wait=true&timeout=20000")));
      // The next test needs a clock that has skipped nothing, since lists end at the real time.
      restart();
    }
  }

  @Test
  void workersShareAPartitionAndCompleteInAnyOrderAcrossARestart() {
    queue("shared", AT_ONCE, "a", "b", "c", "d", "e");
    var a = pop(1).getFirst();
    var bc = pop(2);
    var d = pop(1).getFirst();
    assertEquals("shared", a.json().get("delivery").stringValue());
    assertDone(client.ack(d, "completed"));
    assertDone(client.ack(bc.get(0), "failed"));

    restart();

    // A message that has failed comes alone.
    var rest = new ArrayList<>(pop(10));
    rest.addAll(pop(10));
    assertEquals(List.of("b", "e"), texts(rest));
    assertEquals(List.of(2, 1), rest.stream().map(Message::attempt).toList());
    assertEquals(4, group().get("leasedMessages").intValue());
    var late = client.ack(bc.get(0), "completed");
    assertEquals(AckOutcome.LEASE_INVALID, late.get("error").stringValue());
    client.ackBatch(rest, "completed", "completed").forEach(DeliveryModesIT::assertDone);
    assertTrue(client.ack(bc.get(1), "completed").get("leaseReleased").booleanValue());
    assertTrue(client.ack("d", d.partitionId(), "", "completed").get("noop").booleanValue());
    assertEquals(
        Map.of(
            "a",
            "processing",
            "b",
            "completed",
            "c",
            "completed",
            "d",
            "completed",
            "e",
            "completed"),
        statuses());
    assertEquals(1, group().get("totalLag").intValue());
  }

  private Map<String, String> statuses() {
    return client
        .get("messages?queue=q")
        .json()
        .get("messages")
        .valueStream()
        .collect(
            Collectors.toMap(
                row -> row.get("transactionId").stringValue(),
                row -> row.get("status").stringValue()));
  }

  @Test
  void anOrderedPartitionIsServedUpToItsFirstHiddenMessage() {
    queue("ordered", AT_ONCE, "a", "b", "c", "d");
    var first = pop(3);
    assertEquals(List.of(), pop(10));
    assertDone(client.ack(first.get(2), "retry"));
    assertEquals(List.of(), pop(10));
    assertDone(client.ack(first.get(0), "retry"));

    var again = pop(10);
    assertEquals(List.of("a"), texts(again));
    assertDone(client.ack(again.getFirst(), "completed"));
    assertDone(client.ack(first.get(1), "completed"));
    assertEquals(List.of("c", "d"), texts(pop(10)));
  }

  @Test
  void theLimitsOfAPartitionHoldAcrossARestartAndPartitionsTakeTurns() {
    queue(
        "shared",
        ",\"partitionConcurrency\":2,\"partitionRate\":3,\"partitionRateSeconds\":3600",
        "a",
        "b",
        "c",
        "d");
    client.push("q", "small", "x");
    var a = pop(1);
    assertEquals(List.of("x"), texts(pop(1)));
    var b = pop(10);
    assertEquals(List.of("b"), texts(b));

    restart();
    assertEquals(List.of(), pop(10));
    assertDone(client.ack(a.getFirst(), "completed"));
    assertDone(client.ack(b.getFirst(), "completed"));
    var c = pop(10);
    assertEquals(List.of("c"), texts(c));
    assertDone(client.ack(c.getFirst(), "completed"));

    restart();
    assertEquals(List.of(), pop(10));
    assertEquals("limited", group().get("reason").stringValue());
    client.configure("q", "{\"partitionRate\":4}");
    assertEquals(List.of("d"), texts(pop(10)));
  }

  @Test
  void eachMessageUsesUpItsOwnRetriesAndItsDeadLetterIsReplayed() {
    queue("shared", AT_ONCE + ",\"retryLimit\":1", "a", "b", "c");
    client.ackBatch(pop(3), "failed", "completed", "failed").forEach(DeliveryModesIT::assertDone);
    var again = pop(3);
    restart();

    var outcomes = client.ackBatch(again, "failed", "failed");
    outcomes.forEach(outcome -> assertTrue(outcome.get("dlq").booleanValue(), outcome.toString()));
    assertEquals(List.of(), pop(3));
    assertEquals(2, client.get("dlq?queue=q").json().get("messages").size());
    var retry = "/api/v1/messages/" + again.get(1).partitionId() + "/c/retry";
    assertEquals(200, client.post(retry, Json.object()).status());
    assertEquals(List.of("c"), texts(pop(3)));
  }

  @Test
  void aTransactionCompletesMessagesOfSeveralLeasesOrNone() {
    queue("shared", "", "a", "b", "c");
    var a = pop(1).getFirst();
    var b = pop(1).getFirst();
    var c = pop(1).getFirst();

    assertTrue(transaction(a, c));
    assertFalse(transaction(b, c));
    assertEquals(Map.of("a", "completed", "b", "processing", "c", "completed"), statuses());
    assertEquals(1, client.pop("next", "").size());
  }

  private boolean transaction(Message... completed) {
    var body = Json.object();
    var operations = body.putArray("operations");
    for (var message : completed) {
      operations.add(message.ack().put("type", "ack"));
    }
    var push = operations.addObject().put("type", "push");
    push.putArray("items").addObject().put("queue", "next").put("payload", "n");
    return client.post("transaction", body).json().get("success").booleanValue();
  }

  @Test
  void anOffsetDistinguishesMessagesWithOneTransactionId() {
    queue("shared", AT_ONCE + ",\"dedupWindowSeconds\":0", "same");
    client.push("q", "p", "same");
    var both = pop(2);

    assertDone(client.post("ack", both.get(1).ack().put("offset", 1)).json().get(0));
    var extend = "/api/v1/lease/" + both.getFirst().leaseId() + "/extend";
    assertEquals(1, client.post(extend, Json.object()).json().get("renewed").intValue());
    assertDone(client.ack(both.getFirst(), "retry"));
    assertEquals(0, pop(2).getFirst().json().get("offset").intValue());
  }

  @Test
  void aSeekAndAPurgeEndAllOpenMessages() {
    queue("shared", "", "a", "b");
    var held = pop(2);
    assertDone(client.ack(held.get(1), "completed"));
    var since = Json.object().put("timestamp", "2020-01-01T00:00:00Z");
    assertEquals(200, client.post(GROUP + "/queues/q/seek", since).status());
    assertFalse(client.ack(held.getFirst(), "completed").get("success").booleanValue());
    assertEquals(List.of(1, 1), pop(2).stream().map(Message::attempt).toList());

    client.post("purge", Json.object().put("queue", "q"));
    restart();
    assertEquals(0, group().get("openMessages").intValue());
  }

  @Test
  void aStragglerOutlivesItsSegmentAndASeekToBeforeIt() {
    var options = ",\"retentionEnabled\":true,\"completedRetentionSeconds\":1,\"leaseTime\":3600";
    queue("shared", options, "stuck", "b");
    var got = pop(2);
    assertDone(client.ack(got.get(1), "completed"));
    long partition = PartitionId.parse(got.getFirst().partitionId()).partition();
    Await.until("a checkpoint has written its row", () -> openRows(partition) == 1);
    DATABASE.execute(
        "UPDATE queen.open_messages SET opened_at_micros = 0 WHERE partition_id = " + partition);
    restart();
    Await.until("the segment is gone", () -> listed().at("/messages/total").intValue() == 1);
    for (var query : List.of("", "&contains=stuck", "&transactionId=stuck", "&status=processing")) {
      var page = client.get("messages?queue=q" + query).json();
      assertEquals(List.of("stuck"), page.findValuesAsString("data"), query);
    }
    var one = client.get("messages/%s/stuck".formatted(got.getFirst().partitionId()));
    assertEquals("processing", one.json().path("status").asString());
    long copyBytes = listed().get("retainedBytes").longValue();
    assertTrue(copyBytes > 0);

    restart();
    assertEquals(copyBytes, listed().get("retainedBytes").longValue());
    var since = Json.object().put("timestamp", "2020-01-01T00:00:00Z");
    assertEquals(200, client.post(GROUP + "/queues/q/seek", since).status());
    assertEquals(List.of("stuck"), texts(pop(2)));
    client.post(GROUP + "/queues/q/seek", Json.object().put("toEnd", true));
    assertEquals(0, listed().get("retainedBytes").longValue());
  }

  @Test
  void aSeekBackKeepsTheOlderUnfinishedJobsOfEveryPartition() {
    queue("shared", ",\"retryDelay\":600000", "retrying", "running");
    client.push("q", "other", "retrying too");
    var older = client.pop("q", "batch=9&partitions=9");
    older.stream()
        .filter(job -> !job.transactionId().equals("running"))
        .forEach(job -> assertDone(client.ack(job, "failed")));
    client.push("q", "p", "again");
    assertDone(client.ack(pop(1).getFirst(), "completed"));
    var newest = client.get("messages?queue=q&limit=1").json().at("/messages/0/createdAt");

    client.post(GROUP + "/queues/q/seek", Json.object().set("timestamp", newest));
    restart();

    assertEquals(List.of("again"), texts(pop(9)));
    assertEquals(2, group().get("waitingMessages").intValue());
    assertEquals(2, group().get("leasedMessages").intValue());
  }

  private JsonNode listed() {
    return client.get("resources/queues").json().at("/queues/0");
  }

  @Test
  void aPersonGivesUpAnyOpenMessageAndEndsOneLease() {
    queue("shared", "", "a", "b", "c");
    pop(1);
    pop(1);
    var c = pop(1).getFirst();
    var cursor = GROUP + "/queues/q/partitions/p";

    assertEquals(
        200, client.post(cursor + "/dead-letter", Json.object().put("offset", 1)).status());
    var lease = Json.object().put("leaseId", c.leaseId());
    assertEquals(200, client.post(cursor + "/end-lease", lease).status());
    assertEquals(Map.of("a", "processing", "b", "dead_letter", "c", "pending"), statuses());
  }

  @Test
  void atThePlansBoundOnlyOpenMessagesAreDelivered() {
    queue("shared", AT_ONCE, "a", "b", "c");
    var held = popWithin(2);
    assertEquals(List.of("a", "b"), texts(held));
    assertEquals(List.of(), popWithin(2));
    assertDone(client.ack(held.get(1), "retry"));
    assertEquals(List.of("b"), texts(popWithin(2)));

    assertDone(client.ack(held.getFirst(), "completed"));
    assertEquals(
        List.of("c"), texts(Await.value("room", () -> popWithin(2), got -> !got.isEmpty())));
  }

  private List<Message> popWithin(int openMax) {
    return client.with(PlanHeaders.OPEN_MESSAGES_MAX, openMax).pop("q", "");
  }

  @Test
  void theRowsOfOpenMessagesGoWithTheirGroupOrQueue() {
    queue("shared", "", "a", "b");
    var partition = PartitionId.parse(pop(2).getFirst().partitionId()).partition();
    client.pop("q", "consumerGroup=g&subscriptionMode=all&batch=1");

    Await.until("a checkpoint has written the rows", () -> openRows(partition) == 3);

    client.delete("consumer-groups/g");
    Await.until("the group's row is gone", () -> openRows(partition) == 2);
    client.delete("resources/queues/q");
    Await.until("the queue's rows are gone", () -> openRows(partition) == 0);
  }

  private static long openRows(long partition) {
    return DATABASE.number(
        "SELECT count(*) FROM queen.open_messages WHERE partition_id = " + partition);
  }

  @Test
  void whatCannotGoWithTheWayOfDeliveryIsRefusedWithTheReason() {
    assertEquals(List.of(), pop(1));
    assertRefused(
        configure("{\"partitionRate\":1}"), "which the consumer group __QUEUE_MODE__ has");
    queue("shared", "", "a");
    assertRefused(configure("{\"windowBuffer\":1}"), "use minPopWaitTime");
    assertRefused(configure("{\"leaseDurability\":\"relaxed\"}"), "always durable");
    assertRefused(configure("{\"retryDelayMax\":10}"), "at least options.retryDelay");
    assertRefused(
        client.get("pop/queue/q?consumerGroup=g&conflation=true"),
        "conflation can't be combined with");

    var replace = Json.object().put("queue", "q").put("mode", "replace");
    replace.putObject("options");
    assertEquals(
        "shared", client.post("configure", replace).json().at("/options/delivery").asString());
  }

  @Test
  void theFirstPopChoosesJobsByAParameterAndTheModeChangesOnlyWhenDrained() {
    assertRefused(client.get("pop/queue/q?defaultDelivery=shared"), "defaultDelivery must be");
    client.postOk(
        "push", "{'items':[{'queue':'q','payload':1},{'queue':'q','partition':'p','payload':2}]}");

    var popped = client.get("pop/queue/q?defaultDelivery=jobs&batch=2&partitions=2").json();
    assertEquals(List.of("ordered", "ordered"), popped.findValuesAsString("delivery"));
    for (var job : popped.get("messages")) {
      assertEquals(job.get("partition").asString().equals("Default"), job.has("unordered"));
    }
    var refusal = configure("{\"delivery\":\"span\"}");
    assertEquals(409, refusal.status());
    assertEquals("queue_in_use", refusal.json().get("code").asString());
  }

  @Test
  void aSpanGroupWaitsAtADelayedJobAndTellsAWorkerThatJoinsIt() {
    client.push("q", "Default", "first");
    client.pop("q", "consumerGroup=workers&defaultDelivery=jobs");
    client.pop("q", "subscriptionMode=all&autoAck=true");
    var joined = client.get("pop/queue/q?consumerGroup=log&batch=1");
    assertFalse(joined.json().has("undeclaredSpan"));
    client.postOk("push", "{'items':[{'queue':'q','payload':1,'delaySeconds':3600}]}");
    client.push("q", "p", "named");
    restart();

    var named = client.get("pop/queue/q?autoAck=true&defaultDelivery=jobs").json();
    assertTrue(named.get("undeclaredSpan").booleanValue());
    var groups = client.getOk("consumer-groups");
    assertEquals("delayed", groups.get(0).get("reason").stringValue(), groups::toString);
    assertEquals(List.of("jobs"), groups.findValuesAsString("delivery"));
    assertEquals("jobs", listed().get("delivery").stringValue());
  }

  private ApiResponse configure(String options) {
    return client.send(ApiRequest.configure("q", options));
  }

  private static void assertRefused(ApiResponse response, String reason) {
    assertEquals(400, response.status(), response.body());
    assertTrue(response.body().contains(reason), response.body());
  }

  @Test
  void aMessageThatWaitsForItsRetryIsOpenAndNotReady() throws Exception {
    restartEmpty();
    queue("shared", ",\"retryDelay\":60000", "waits", "leased", "new");
    assertDone(client.ack(pop(2).getFirst(), "failed"));

    var depth = client.get("resources/queues/q/depth").json();
    assertEquals(
        List.of(3, 1, 1),
        Stream.of("pending", "processing", "ready").map(key -> depth.get(key).intValue()).toList());
    long expected = Host.system().unloadsAtOnce() ? 0 : 1;
    Await.until("only the leased message is in memory", () -> openMessages() == expected);
  }

  private static long openMessages() {
    return (long) api.metric("queencell_open_messages").orElseThrow();
  }
}

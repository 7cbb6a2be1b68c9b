package dev.queencell.broker.features.browse;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import dev.queencell.broker.ApiFixture;
import dev.queencell.broker.SharedEngine;
import dev.queencell.broker.WireNeighbour;
import dev.queencell.broker.engine.PopRequest;
import dev.queencell.testsupport.ApiClient;
import dev.queencell.testsupport.SharedService;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.extension.RegisterExtension;
import tools.jackson.databind.JsonNode;

/** Tests the route for the state of one job, on PostgreSQL. JSON is written with single quotes. */
@Timeout(120)
class JobStateIT {
  @RegisterExtension static final SharedService<SharedEngine> BROKER = SharedEngine.OF_JVM;

  private final ApiFixture api = BROKER.get().api();
  private final WireNeighbour neighbour =
      WireNeighbour.beside(api, "q", "Default", PopRequest.QUEUE_MODE);
  private final ApiClient client = api.asNewTenant();

  @AfterEach
  void theNeighbourIsUntouched() {
    neighbour.check(api);
  }

  @Test
  void aJobWaitsRunsIsRetriedAndDies() {
    post("configure", "{'queue':'q','options':{'delivery':'shared','retryLimit':5}}");
    var id = push("'payload':'secret'");
    assertEquals("waiting", state(id));

    var popped = pop("g");
    var running = job(id);
    assertEquals("running 1 g", summary(running));
    assertEquals(popped.get("partitionId"), running.get("partitionId"));
    assertEquals(popped.get("createdAt"), running.get("createdAt"));
    assertFalse(running.toString().contains("secret"));

    ack(popped, "g", "'status':'failed','retryDelay':3600000");
    var retrying = job(id);
    assertEquals("retrying 1 g", summary(retrying));
    assertMinutesAfterCreation(60, retrying);

    post(
        "ack",
        "{'transactionId':'%s','partitionId':%s,'consumerGroup':'g','status':'dlq','error':'boom'}"
            .formatted(id, popped.get("partitionId")));
    var dead = job(id);
    assertEquals("dead null g", summary(dead));
    assertEquals("boom", dead.get("error").asString());

    var letter = dead.get("deadLetterId").asString();
    post("dlq/" + letter + "/replay", "{}");
    assertEquals(List.of("finished", "waiting"), List.of(state(id), state("dlq:" + letter)));
  }

  @Test
  void theGroupThatIsWorstOffDescribesTheJobAndTheMessageShowsEachGroup() {
    post("configure", "{'queue':'q','options':{'delivery':'ordered'}}");
    push("'transactionId':'a/b','payload':1");
    push("'transactionId':'behind','payload':2");
    ack(pop("done"), "done", "'status':'completed'");
    var held = pop("busy");
    assertEquals("running 1 busy", summary(job("a/b")));
    ack(pop("failing"), "failing", "'status':'failed','retryDelay':3600000");

    assertEquals("retrying 1 failing", summary(job("a%2Fb")));
    assertEquals("finished null done", summary(job("a/b?consumerGroup=done")));
    assertEquals("waiting null null", summary(job("a/b?consumerGroup=absent")));
    assertEquals("waiting", state("behind?consumerGroup=failing"));
    var message = client.getOk("messages/" + held.get("partitionId").asString() + "/a%2Fb");
    assertEquals(
        List.of("finished", "running", "retrying"),
        message.get("consumerGroups").findValuesAsString("state"));
  }

  @Test
  void aDelayedJobIsScheduledAlsoBeforeAnyGroupReadsIt() {
    post("configure", "{'queue':'q','options':{'delivery':'shared','delayedProcessing':600}}");
    var own = push("'payload':1,'delaySeconds':7200");
    var plain = push("'payload':2");
    for (var group : List.of("null", "g")) {
      assertEquals("scheduled null " + group, summary(job(own)));
      assertMinutesAfterCreation(120, job(own));
      assertMinutesAfterCreation(10, job(plain));
      assertEquals(204, client.get("pop/queue/q?subscriptionMode=all&consumerGroup=g").status());
    }
  }

  @Test
  void aDeadLetterOutlivesAPurgeAndOtherJobsBecomeUnknown() {
    var dead = push("'payload':1");
    var other = push("'payload':2");
    ack(pop("g"), "g", "'status':'dlq'");
    post("purge", "{'queue':'q'}");

    assertEquals(List.of("dead", "unknown"), List.of(state(dead), state(other)));
    assertEquals("dead", state(dead + "?sentAt=2001-01-01"));
  }

  @Test
  void aMissingQueueOrJobIsUnknownAndNothingIsCreated() {
    assertEquals("unknown", state("x"));
    assertEquals(404, client.get("resources/queues/q").status());
    var id = push("'payload':1");
    assertTrue(job("x").get("complete").booleanValue());
    assertEquals("unknown", state(id + "?partition=other"));
    assertEquals(1, client.getOk("resources/queues/q").get("partitions").size());
    assertEquals("waiting", state(id + "?sentAt=%2B999999999-01-01T00:00:00Z"));
    assertEquals(400, client.get("jobs/q/x?sentAt=yesterday").status());
  }

  @Test
  void anSqsQueueIsRefused() {
    assertEquals(200, client.sqs("CreateQueue", "{\"QueueName\":\"s\"}").status());
    assertEquals(400, client.get("jobs/s/x").status());
  }

  @Test
  void aSearchEndsAtItsBoundAndTheTimeOfSendingFindsTheJobAllTheSame() {
    var generated = push("'payload':1");
    push("'transactionId':'own','payload':1");
    var sentAt = job("own").get("createdAt").asString();
    for (int i = 0; i < 17; i++) {
      push("'payload':'%s'".formatted("x".repeat(1_000_000)));
    }

    assertEquals("unknown", state("own"));
    assertFalse(job("own").get("complete").booleanValue());
    assertEquals("waiting", state("own?sentAt=" + sentAt));
    assertEquals("waiting", state(generated));
  }

  private static void assertMinutesAfterCreation(long minutes, JsonNode job) {
    var wait =
        Duration.between(
            Instant.parse(job.get("createdAt").asString()),
            Instant.parse(job.get("nextAttemptAt").asString()));
    assertTrue(wait.toMinutes() >= minutes && wait.toMinutes() <= minutes + 2, wait::toString);
  }

  private JsonNode post(String path, String body) {
    var response = client.post(path, body.replace('\'', '"'));
    assertTrue(response.status() < 300, response::toString);
    return response.json();
  }

  private String push(String fields) {
    return post("push", "{'items':[{'queue':'q'," + fields + "}]}")
        .at("/0/transaction_id")
        .asString();
  }

  private JsonNode pop(String group) {
    return client
        .getOk("pop/queue/q?batch=1&leaseSeconds=600&subscriptionMode=all&consumerGroup=" + group)
        .at("/messages/0");
  }

  private void ack(JsonNode message, String group, String fields) {
    var ack =
        "{'transactionId':%s,'partitionId':%s,'leaseId':%s,'consumerGroup':'%s',%s}"
            .formatted(
                message.get("transactionId"),
                message.get("partitionId"),
                message.get("leaseId"),
                group,
                fields);
    assertTrue(post("ack", ack).at("/0/success").booleanValue());
  }

  private JsonNode job(String idAndQuery) {
    return client.getOk("jobs/q/" + idAndQuery);
  }

  private String state(String idAndQuery) {
    return job(idAndQuery).get("state").asString();
  }

  private static String summary(JsonNode job) {
    return "%s %s %s"
        .formatted(job.get("state"), job.get("attempts"), job.get("consumerGroup"))
        .replace("\"", "");
  }
}

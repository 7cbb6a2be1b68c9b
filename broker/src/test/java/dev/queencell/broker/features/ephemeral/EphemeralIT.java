package dev.queencell.broker.features.ephemeral;

import static dev.queencell.broker.ApiFixture.meanwhile;
import static dev.queencell.broker.StateFixture.each;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import dev.queencell.broker.ApiFixture;
import dev.queencell.broker.BrokerDatabase;
import dev.queencell.broker.BrokerProcessIT;
import dev.queencell.broker.FixtureEngine;
import dev.queencell.broker.OpenApi;
import dev.queencell.testsupport.ApiClient;
import dev.queencell.testsupport.JavaProcess;
import dev.queencell.testsupport.TestDatabase;
import java.io.IOException;
import java.util.List;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.extension.RegisterExtension;
import tools.jackson.databind.JsonNode;

/**
 * Tests ephemeral (in-memory) queues on a broker process. A second tenant has a message in a queue
 * of the same name.
 */
@Timeout(300)
class EphemeralIT {
  @RegisterExtension static final TestDatabase DATABASE = BrokerDatabase.migrated();

  private static final String WAITING = "queencell_ephemeral_waiting";
  private static final String WAIT = "&wait=true&timeout=300000";

  private static ApiFixture document;
  private static JavaProcess owner;

  private ApiClient client = OpenApi.checking(document).asNewTenant().at(owner.awaitReady());
  private ApiClient neighbour = OpenApi.checking(document).asNewTenant().at(owner.awaitReady());

  @BeforeAll
  static void open() throws IOException {
    document = new ApiFixture(new FixtureEngine(), true);
    owner = BrokerProcessIT.startOn(DATABASE);
  }

  @AfterAll
  static void close() {
    owner.close();
    document.close();
  }

  @BeforeEach
  void theNeighbourPushes() {
    neighbour.postOk("ephemeral/push", body("p", "theirs"));
  }

  @AfterEach
  void theNeighbourFindsItsOwn() {
    assertEquals(
        "theirs",
        each(neighbour.getOk("ephemeral/pop?queue=q&batch=9").get("messages"), "payload"));
  }

  private static String body(String partition, String... texts) {
    var messages = Stream.of(texts).map(text -> "{'payload':'" + text + "'}").toList();
    return "{'queue':'q','partition':'" + partition + "','messages':" + messages + "}";
  }

  private void push(String partition, String... texts) {
    assertEquals(
        texts.length,
        client.postOk("ephemeral/push", body(partition, texts)).get("pushed").asInt());
  }

  private JsonNode pop(String query) {
    return client.getOk("ephemeral/pop?queue=q" + query).get("messages");
  }

  private static String ack(ApiClient who, JsonNode message, String status) {
    var body =
        "{'queue':'q','acks':[{'id':%s,'status':'%s'}]}".formatted(message.get("id"), status);
    return each(who.postOk("ephemeral/ack", body).get("results"), "outcome");
  }

  private void configure(String options) {
    client.postOk("ephemeral/configure", "{'queue':'q','options':" + options + "}");
  }

  private JsonNode listed() {
    return client.getOk("ephemeral/queues").at("/queues/0");
  }

  @Test
  void everyGroupGetsEveryMessageAndItsConsumersShareThem() {
    pop("&group=audit");
    push("p", "a", "b");
    push("other", "c");
    assertEquals("c", each(pop("&partition=other&autoAck=true"), "payload"));
    var first = pop("").get(0);
    assertEquals("b", each(pop("&batch=9"), "payload"));
    assertEquals("unknown", ack(neighbour, first, "completed"));
    assertEquals("acked", ack(client, first, "completed"));
    assertEquals("unknown", ack(client, first, "completed"));
    var depth = client.getOk("ephemeral/queues/q/depth?group=audit");
    assertEquals("1 3", each(depth.get("groups"), "pending"));
    assertEquals("3 6", each(depth.get("partitions"), "bytes"));
    assertEquals("a b c", each(pop("&group=audit&batch=9&autoAck=true"), "payload"));
    assertEquals(1, client.postOk("ephemeral/reset", "{'queue':'q'}").get("dropped").asInt());
    assertEquals(0, client.getOk("resources/queues").get("queues").size());
  }

  @Test
  void aFailedMessageComesFirstUntilItsRetriesAreUsedUp() {
    configure("{'retryLimit':1}");
    push("p", "a", "b");
    assertEquals("redelivered", ack(client, pop("").get(0), "failed"));
    var again = pop("");
    assertEquals("a 2", each(again, "payload") + " " + each(again, "attempts"));
    ack(client, again.get(0), "retry");
    assertEquals("b", each(pop("&batch=9"), "payload"));
    assertEquals(1, listed().at("/drops/retry").asInt());
  }

  @Test
  void aFullQueueRefusesAWholePushOrDropsItsOldest() {
    configure("{'maxLength':2}");
    pop("");
    push("p", "a");
    assertEquals("429 queue_full", client.post("ephemeral/push", body("p", "x", "y")).refusal());
    configure("{'maxBytes':6,'policy':'dropOldest'}");
    push("p", "b", "c", "d");
    assertEquals("429 queue_full", client.post("ephemeral/push", body("p", "too large")).refusal());
    assertEquals("c d", each(pop("&batch=9"), "payload"));
    assertEquals("2", each(client.getOk("ephemeral/queues/q/depth").get("groups"), "skipped"));
  }

  @Test
  void aPushTheEndOfALeaseAndADeletionWakeWaitingPops() {
    configure("{'leaseSeconds':1}");
    var elsewhere = meanwhile(() -> pop(WAIT + "&partition=other"));
    var pops = Stream.generate(() -> meanwhile(() -> pop(WAIT))).limit(2).toList();
    client.awaitMetric(WAITING, 3);
    push("p", "a");
    assertEquals(
        List.of("1", "2"),
        pops.stream().map(pop -> each(pop.join(), "attempts")).sorted().toList());
    assertTrue(client.delete("ephemeral/queue/q").ok().get("declared").asBoolean());
    assertEquals(0, elsewhere.join().size());
    assertEquals(404, client.send("GET", "ephemeral/queues/q/depth", "").status());
    assertFalse(client.delete("ephemeral/queue/q").ok().get("deleted").asBoolean());
  }

  @Test
  void aWindowGathersMessagesForAWaitingPop() {
    configure("{'windowBuffer':{'ms':300000,'count':2}}");
    push("p", "a");
    var gathering = meanwhile(() -> pop(WAIT + "&batch=9"));
    client.awaitMetric(WAITING, 1);
    push("p", "b");
    assertEquals("a b", each(gathering.join(), "payload"));
    configure("{'windowBuffer':{'ms':10}}");
    push("p", "c");
    assertEquals("c", each(pop(WAIT + "&batch=9"), "payload"));
  }

  @Test
  void aPauseRefusesMessagesAndKeepsThoseThatAreThere() {
    push("p", "a");
    client.postOk("system/ephemeral", "{'enabled':false}");
    try {
      assertEquals(
          "503 ephemeral_disabled", client.post("ephemeral/push", body("p", "b")).refusal());
      assertEquals("1", client.send("GET", "ephemeral/pop?queue=q", "").header("Retry-After"));
      assertEquals(1, listed().get("depth").asInt());
    } finally {
      client.postOk("system/ephemeral", "{'enabled':true}");
    }
    assertEquals("a", each(pop("&batch=9"), "payload"));
  }

  @Test
  void badRequestsAreRefusedAndMakeNoQueue() {
    var bad = "400 ephemeral_bad_request";
    for (var body :
        List.of(
            "",
            "{'messages':[]}",
            "{'queue':'q'}",
            "{'queue':'q','messages':[{}]}",
            body("a\\n"),
            body("p".repeat(513)),
            body("p", new String[10_001]))) {
      assertEquals(bad, client.post("ephemeral/push", body).refusal());
    }
    for (var options :
        List.of("1", "{'ttl':1}", "{'maxBytes':-1}", "{'policy':[]}", "{'windowBuffer':5}")) {
      assertEquals(
          bad,
          client.post("ephemeral/configure", "{'queue':'q','options':" + options + "}").refusal());
    }
    assertEquals(
        bad,
        client.post("ephemeral/ack", "{'queue':'q','acks':[{'id':'x','status':'dlq'}]}").refusal());
    assertEquals(0, client.getOk("ephemeral/queues").get("cellBytes").asInt());
  }

  @Test
  void messagesOutliveAReloadOfTheSameOwner() {
    push("p", "a");
    var waiting = meanwhile(() -> pop(WAIT + "&partition=other"));
    client.awaitMetric(WAITING, 1);
    DATABASE.execute(
        "SELECT pg_terminate_backend(pid, 30000) FROM pg_stat_activity WHERE datname = current_database() AND application_name LIKE '%journal%'");
    configure("{}");
    assertEquals(0, waiting.join().size());
    assertEquals("a", each(pop(""), "payload"));
  }

  @Test
  void aStandbyForwardsAndAfterAKillServesTheDeclaredQueuesEmpty() throws IOException {
    JsonNode leased;
    try (var killed = owner) {
      owner = BrokerProcessIT.startOn(DATABASE);
      client = client.at(owner.awaitReady());
      configure("{'maxLength':7}");
      client.postOk("ephemeral/configure", "{'queue':'deleted'}");
      client.delete("ephemeral/queue/deleted").ok();
      var waiting = meanwhile(() -> pop(WAIT));
      neighbour.awaitMetric(WAITING, 1);
      push("p", "a", "b");
      leased = waiting.join().get(0);
      killed.kill9();
    }
    assertEquals(7, listed().at("/options/maxLength").asInt());
    assertEquals(0, pop("").size());
    assertEquals("stale", ack(client, leased, "completed"));
    neighbour = neighbour.at(client.url());
    assertEquals(0, neighbour.getOk("ephemeral/queues").get("count").asInt());
    theNeighbourPushes();
  }

  @Test
  void aFormerHolderDoesNotEndTheLeaseOfTheNext() {
    push("p", "a");
    var former = pop("").get(0);
    assertEquals("redelivered", ack(client, former, "retry"));
    var next = pop("").get(0);

    assertEquals("unknown", ack(client, former, "retry"));
    assertEquals("unknown", ack(client, former, "completed"));

    assertEquals(0, pop("").size());
    assertEquals("acked", ack(client, next, "completed"));
  }
}

package dev.queencell.broker.api;

import static dev.queencell.testsupport.Message.texts;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import dev.queencell.broker.ApiFixture;
import dev.queencell.broker.BrokerDatabase;
import dev.queencell.broker.GatesFixture;
import dev.queencell.broker.engine.SkippingHost;
import dev.queencell.broker.owner.OwnerEngine;
import dev.queencell.broker.writer.WriterMemory;
import dev.queencell.platform.Json;
import dev.queencell.testsupport.ApiClient;
import dev.queencell.testsupport.ApiResponse;
import dev.queencell.testsupport.Await;
import dev.queencell.testsupport.Message;
import dev.queencell.testsupport.TestDatabase;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.TestInfo;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.extension.RegisterExtension;
import org.junit.jupiter.api.io.TempDir;
import tools.jackson.databind.JsonNode;
import tools.jackson.databind.node.ObjectNode;

/**
 * The checks of conformance with Queen MQ's API that need retention, transactions or a spool, and
 * tests of when a message's age starts. The other checks are in {@link BrokerConformanceIT}. A
 * second tenant uses the same names and must be unaffected.
 */
@Timeout(120)
class ConformanceOverTimeIT {
  @RegisterExtension static final TestDatabase DATABASE = BrokerDatabase.migrated();

  private static final String READERS = "consumerGroup=g&subscriptionMode=all";
  private static final String ALL = "subscriptionMode=all&batch=10";

  private static final SkippingHost HOST = new SkippingHost();

  @TempDir static Path spool;

  private static OwnerEngine engine;
  private static ApiFixture api;

  private final ApiClient client = api.asNewTenant();
  private final ApiClient neighbour = api.asNewTenant();
  private String queue;

  @BeforeAll
  static void open() {
    engine = ApiFixture.engineOn(DATABASE, HOST);
    api = new ApiFixture(engine, new GatesFixture(engine, spool));
  }

  @AfterAll
  static void close() {
    engine.close();
    api.close();
  }

  @BeforeEach
  void giveTheNeighbourTheSameNames(TestInfo test) {
    queue = "conformance." + test.getTestMethod().orElseThrow().getName();
    neighbour.push(queue, "p", "1", "2");
  }

  @AfterEach
  void theNeighbourHasNoticedNothing() {
    assertEquals(List.of("1", "2"), texts(neighbour.pop(queue, "consumerGroup=g&" + ALL)));
  }

  @Test
  void check12AnEmptyPopSealsWhatRetentionTookAndNothingThatIsOnlyDelayed() {
    client.push(queue, "p", "1", "2", "3");
    var pop = "consumerGroup=g&autoAck=true&";
    assertEquals(List.of("1"), texts(client.pop(queue, pop + "subscriptionMode=all&batch=1")));
    client.configure(queue, "{\"retentionEnabled\":true,\"retentionSeconds\":1}");
    HOST.skip(engine, Duration.ofSeconds(1));
    Await.until("retention has emptied the partition", () -> total() == 0);
    assertEquals(List.of(), client.pop(queue, pop + ALL));
    assertEquals(3, place("g").get("totalConsumed").intValue());
    assertEquals(0, place("g").get("offsetLag").intValue());

    client.configure(queue, "{\"retentionEnabled\":false,\"delayedProcessing\":3600}");
    client.push(queue, "p", "delayed");
    assertEquals(List.of(), client.pop(queue, pop + ALL));
    assertEquals(3, place("g").get("totalConsumed").intValue());
    assertEquals(1, place("g").get("offsetLag").intValue());
    client.configure(queue, "{\"delayedProcessing\":0}");
    assertEquals(List.of("delayed"), texts(client.pop(queue, pop + ALL)));
  }

  private int total() {
    return client.get("resources/queues/" + queue).json().get("totals").get("total").intValue();
  }

  private JsonNode place(String group) {
    return client.get("consumer-groups/" + group).json().get(queue).get("partitions").get(0);
  }

  @Test
  void check13PushAndAcknowledgementHappenTogetherOrNotAtAll() {
    client.push(queue, "p", "1", "2", "3");
    client.configure(queue, "{\"retryLimit\":0}");
    var got = client.pop(queue, "batch=3");
    assertTrue(transaction(got.get(0), "completed", "out1").json().get("success").booleanValue());
    assertEquals(List.of("out1"), texts(client.pop(queue + "-out", "batch=9&autoAck=true")));

    var refused = transaction(got.get(1), "completed", "out1");
    assertEquals(200, refused.status());
    assertFalse(refused.json().get("success").booleanValue());
    assertEquals("duplicate", refused.json().get("reason").stringValue());
    assertEquals("[]", refused.json().get("results").toString());
    assertEquals(2, place("__QUEUE_MODE__").get("offsetLag").intValue());

    var failed = transaction(got.get(1), "failed", "out2");
    assertTrue(failed.json().get("success").booleanValue(), failed.body());
    assertTrue(failed.json().get("results").get(0).get("dlq").booleanValue());
    assertEquals(List.of("out2"), texts(client.pop(queue + "-out", "batch=9")));
    assertEquals(1, client.get("dlq?queue=" + queue).json().get("messages").size());
    assertEquals(List.of("3"), texts(client.pop(queue, "batch=3")));
  }

  /** Acknowledges a message and pushes another to the next queue, or does neither. */
  private ApiResponse transaction(Message message, String status, String pushed) {
    var body = Json.object();
    var operations = body.putArray("operations");
    operations.add(message.ack(status).put("type", "ack"));
    operations
        .addObject()
        .put("type", "push")
        .put("queue", queue + "-out")
        .put("transactionId", pushed)
        .put("payload", pushed);
    return client.post("transaction", body);
  }

  @Test
  void check20WhatIsBufferedDuringMaintenanceArrivesExactlyOnce() {
    client.push(queue, "p", "before");
    maintenance(true);
    var expected = new ArrayList<>(List.of("before"));
    for (int i = 0; i < 50; i++) {
      expected.add("m" + i);
      // Push twice, like a producer that got no response, and repeat a stored message.
      client.push(queue, "p", "m" + i);
      for (var row : client.push(queue, "p", "m" + i, "before")) {
        assertEquals("buffered", row.get("status").stringValue());
      }
    }
    maintenance(false);
    Await.until(
        "all is replayed", () -> api.get("status/buffers").json().get("pending").intValue() == 0);
    assertEquals(expected, texts(client.pop(queue, "batch=1000")));
  }

  @Test
  void agesCountFromWhenADelayedMessageIsDue() {
    var refused =
        client.configure(queue, "{\"delayedProcessing\":5,\"maxWaitTimeSeconds\":5}").get("error");
    assertTrue(
        refused.stringValue().contains("maxWaitTimeSeconds more than 5"), refused.toString());
    client.configure(queue, "{\"ttl\":6}");
    client.configure(queue + "-delay", "{\"delayedProcessing\":3600}");
    client.push(queue + "-delay", "p", "1");
    client.push(queue + "-clock", "p", "1");
    for (var name : List.of("-delay", "-clock")) {
      client.pop(queue + name, READERS);
    }
    pushDelayed("soon", 7);
    pushDelayed("late", 3600);
    assertEquals(List.of(), client.pop(queue, READERS));
    var lagging = "/api/v1/consumer-groups/lagging?minLagSeconds=2";
    HOST.skip(engine, Duration.ofSeconds(3));
    assertTrue(client.get(lagging).body().contains(queue + "-clock"));
    assertFalse(client.get(lagging).body().contains(queue + "-delay"));
    HOST.skip(engine, Duration.ofSeconds(4));
    var got = client.pop(queue, READERS + "&wait=true&timeout=60000");
    assertEquals(List.of("soon"), texts(got));
    client.configure(queue, "{\"retentionEnabled\":true,\"retentionSeconds\":60}");
    var row = pushDelayed("never", 60);
    assertEquals("failed", row.get("status").stringValue());
    assertTrue(row.get("error").stringValue().contains("less than 60"), row.toString());
  }

  private JsonNode pushDelayed(String text, int delaySeconds) {
    var body = Json.object();
    var item = body.putArray("items").addObject().put("queue", queue).put("payload", text);
    item.put("partition", "p").put("delaySeconds", delaySeconds);
    return client.post("push", body).json().get(0);
  }

  private static void maintenance(boolean enabled) {
    ObjectNode body = Json.object().put("enabled", enabled);
    assertEquals(200, api.post("system/maintenance", body.toString()).status());
  }

  @Test
  void aMessageBehindALongJobRaisesItsAlarmByItsOwnAgeAlsoWhenItIsNotCached() {
    client.configure(queue, "{\"delivery\":\"shared\",\"leaseTime\":3600}");
    client.push(queue, "p", "long");
    client.pop(queue, "");
    HOST.skip(engine, Duration.ofMinutes(2));
    client.push(queue, "p", "next");
    Await.until(
        "the tenant is unloaded", () -> WriterMemory.unload(engine.calls(), client.tenant()));

    assertEquals("null", alarm());
    HOST.skip(engine, Duration.ofMinutes(2));
    assertEquals("\"behind\"", alarm());
  }

  private String alarm() {
    return client
        .get("consumer-groups")
        .json()
        .valueStream()
        .filter(group -> group.get("queueName").asString().equals(queue))
        .findFirst()
        .orElseThrow()
        .get("alarm")
        .toString();
  }
}

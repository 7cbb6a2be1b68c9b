package dev.queencell.broker.api.system;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import dev.queencell.broker.ApiFixture;
import dev.queencell.broker.BrokerDatabase;
import dev.queencell.broker.owner.OwnerEngine;
import dev.queencell.platform.Json;
import dev.queencell.testsupport.ApiClient;
import dev.queencell.testsupport.Await;
import dev.queencell.testsupport.TestDatabase;
import java.util.UUID;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.extension.RegisterExtension;

/**
 * Tests the Prometheus metrics of a broker with traffic. A second tenant has a queue of the same
 * name with a dead letter of its own.
 */
@Timeout(120)
class MetricsIT {
  @RegisterExtension static final TestDatabase DATABASE = BrokerDatabase.migrated();

  private OwnerEngine engine;
  private ApiFixture api;
  private ApiClient client;
  private ApiClient neighbour;

  @BeforeEach
  void open() {
    start(UUID.randomUUID(), UUID.randomUUID());
  }

  private void start(UUID tenant, UUID otherTenant) {
    engine = ApiFixture.engineOn(DATABASE);
    api = new ApiFixture(engine, true);
    client = api.as(tenant);
    neighbour = api.as(otherTenant);
  }

  @AfterEach
  void close() {
    engine.close();
    api.close();
  }

  private double value(String series) {
    return api.metric(series).orElse(0);
  }

  private double depth(ApiClient who) {
    return value("queen_dlq_depth_by_queue{queue=\"dead\",tenant=\"%s\"}".formatted(who.tenant()));
  }

  private double depth() {
    return value("queen_dlq_depth{scope=\"cluster\"}");
  }

  private static void giveUp(ApiClient who, String text) {
    who.push("dead", "p", text);
    var response = who.ack(who.pop("dead", "batch=1").getFirst(), "dlq");
    assertTrue(response.get("dlq").booleanValue());
  }

  @Test
  void theDepthOfDeadLettersFollowsEveryWayInAndOut() {
    giveUp(client, "a");
    giveUp(client, "b");
    giveUp(client, "c");
    giveUp(neighbour, "a");
    assertEquals(3, depth(client));
    assertEquals(1, depth(neighbour));
    assertEquals(4, depth());
    close();
    start(client.tenant(), neighbour.tenant());
    Await.until("the background has loaded both tenants", () -> depth() == 4);
    assertEquals(3, depth(client));
    var letter = client.get("dlq?queue=dead&limit=1").json().get("messages").get(0);
    var replayed = "/api/v1/dlq/" + letter.get("id").stringValue() + "/replay";
    assertEquals(200, client.post(replayed, "").status());
    assertEquals(2, depth(client));
    assertEquals(200, client.delete("dlq?queue=dead").status());
    assertEquals(0, depth(client));
    assertEquals(1, depth());
    assertEquals(200, neighbour.delete("resources/queues/dead").status());
    assertEquals(0, depth());
  }

  @Test
  void whatConflationRetiresIsCountedPerMinute() {
    var pop = "consumerGroup=g&conflation=true&subscriptionMode=all";
    client.push("latest", "p", "1", "2", "3");
    neighbour.push("latest", "p", "1");
    client.post(
        "ack",
        Json.object()
            .put("consumerGroup", "g")
            .put("partitionId", client.pop("latest", pop).getFirst().partitionId())
            .put("transactionId", "3"));
    api.post("stats/refresh", "");
    var series = "queen_queue_conflated_per_minute{queue=\"latest\",tenant=\"%s\"}";
    assertEquals(2, value(series.formatted(client.tenant())));
    assertEquals(0, value(series.formatted(neighbour.tenant())));
  }

  @Test
  void commitsReportWhatTheyCarriedAndTheWriterWhatItTookUp() {
    double pushes = value("queen_batch_requests_total{op=\"push\"}");
    double admitted = value("queen_admission_admitted_total{lane=\"push\"}");
    client.push("work", "p", "1", "2", "3");
    neighbour.push("work", "p", "1");
    assertEquals(pushes + 2, value("queen_batch_requests_total{op=\"push\"}"));
    assertEquals(admitted + 2, value("queen_admission_admitted_total{lane=\"push\"}"));
    assertEquals(4, value("queen_batch_messages_total{op=\"push\"}"));
    assertTrue(value("queen_batch_commits_total{op=\"push\"}") >= 1);
    client.ackBatch(client.pop("work", "batch=2"), "completed", "completed");
    assertEquals(2, value("queen_batch_messages_total{op=\"pop\"}"));
    assertEquals(2, value("queen_batch_messages_total{op=\"ack\"}"));
    assertEquals(1, value("queen_batch_commits_total{op=\"ack\"}"));
    assertEquals(1, value("queen_admission_admitted_total{lane=\"ack\"}"));
    assertTrue(value("queen_admission_wait_seconds_total{lane=\"ack\"}") > 0);
    assertEquals(0, value("queen_admission_waiting{lane=\"ack\"}"));
  }
}

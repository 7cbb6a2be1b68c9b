package dev.queencell.broker.message;

import static dev.queencell.broker.WireClient.texts;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;

import dev.queencell.broker.ApiFixture;
import dev.queencell.broker.BrokerDatabase;
import dev.queencell.broker.WireClient;
import dev.queencell.broker.WireClient.Message;
import dev.queencell.broker.engine.SkippingHost;
import dev.queencell.broker.owner.OwnerEngine;
import dev.queencell.platform.Json;
import dev.queencell.testsupport.Await;
import dev.queencell.testsupport.TestDatabase;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.TestInfo;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.extension.RegisterExtension;
import tools.jackson.databind.JsonNode;

/**
 * A queue for each test, over HTTP on the real engine. Beside each test a second tenant has a plain
 * queue of the same name, which must deliver everything at once.
 */
@Timeout(120)
abstract class PopsOverHttp {
  static final String GROUP = "consumerGroup=g&subscriptionMode=all";

  @RegisterExtension static final TestDatabase DATABASE = BrokerDatabase.migrated();

  private static final SkippingHost HOST = new SkippingHost();

  static OwnerEngine engine;
  static ApiFixture api;

  final WireClient client = new WireClient(api, UUID.randomUUID());
  final WireClient neighbour = new WireClient(api, UUID.randomUUID());
  String queue;

  @BeforeAll
  static void open() {
    engine = ApiFixture.engineOn(DATABASE, HOST);
    api = new ApiFixture(engine, true);
  }

  @AfterAll
  static void close() {
    engine.close();
    api.close();
  }

  @BeforeEach
  void giveTheNeighbourTheSameNames(TestInfo test) {
    queue = "options." + test.getTestMethod().orElseThrow().getName();
    neighbour.push(queue, "p", "1", "2", "3");
  }

  @AfterEach
  void theNeighbourGetsAllAtOnce() {
    assertEquals(List.of("1", "2", "3"), texts(neighbour.pop(queue, GROUP + "&batch=10")));
  }

  JsonNode popResponse(String query) {
    var response = client.get("/api/v1/pop/queue/" + queue + "?" + query);
    return response.status() == 204 ? Json.object() : response.json();
  }

  static List<String> data(JsonNode response) {
    var texts = new ArrayList<String>();
    if (response.has("messages")) {
      response.get("messages").forEach(message -> texts.add(message.get("data").stringValue()));
    }
    return texts;
  }

  JsonNode ackAs(JsonNode message, String status) {
    return client
        .post(
            "/api/v1/ack",
            Json.object()
                .put("consumerGroup", "g")
                .put("transactionId", message.get("transactionId").stringValue())
                .put("partitionId", message.get("partitionId").stringValue())
                .put("leaseId", message.get("leaseId").stringValue())
                .put("status", status))
        .json()
        .get(0);
  }

  Message awaitOne(String query) {
    return Await.value("a message", () -> client.pop(queue, query), got -> !got.isEmpty())
        .getFirst();
  }

  /** Lets the broker's time pass at once. */
  static void skip(long seconds) {
    HOST.skip(engine, Duration.ofSeconds(seconds));
  }

  /** What a waiting pop gets at the end of a delay of ten minutes, and not a minute before. */
  List<String> popAfterTenMinutes() {
    skip(540);
    var pop =
        CompletableFuture.supplyAsync(
            () -> client.pop(queue, GROUP + "&wait=true&timeout=120000"),
            Thread::startVirtualThread);
    Await.until("the pop is parked", () -> engine.stats().parkedConsumers() > 0);
    skip(0);
    assertFalse(pop.isDone());
    skip(60);
    return texts(pop.join());
  }
}

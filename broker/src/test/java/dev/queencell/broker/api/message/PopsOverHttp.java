package dev.queencell.broker.api.message;

import static dev.queencell.testsupport.Message.texts;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;

import dev.queencell.broker.SkippingBrokerCase;
import dev.queencell.platform.Json;
import dev.queencell.testsupport.ApiClient;
import dev.queencell.testsupport.ApiRequest;
import dev.queencell.testsupport.Await;
import dev.queencell.testsupport.Message;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.TestInfo;
import org.junit.jupiter.api.Timeout;
import tools.jackson.databind.JsonNode;

/**
 * Base class that gives each test a queue, over HTTP on the real engine. A second tenant has a
 * plain queue of the same name, which must deliver everything at once.
 */
@Timeout(120)
abstract class PopsOverHttp extends SkippingBrokerCase {
  static final String GROUP = "consumerGroup=g&subscriptionMode=all";

  final ApiClient client = api.asNewTenant();
  final ApiClient neighbour = api.asNewTenant();
  String queue;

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
    var response = client.send(ApiRequest.pop(queue, query));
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
    return client.ack(new Message(message).ack(status).put("consumerGroup", "g"));
  }

  Message awaitOne(String query) {
    return Await.value("a message", () -> client.pop(queue, query), got -> !got.isEmpty())
        .getFirst();
  }

  /** Lets the broker's time pass at once. */
  static void skip(long seconds) {
    host.skip(engine, Duration.ofSeconds(seconds));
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

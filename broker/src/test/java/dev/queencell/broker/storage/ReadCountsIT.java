package dev.queencell.broker.storage;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import dev.queencell.broker.BrokerCase;
import dev.queencell.broker.WireNeighbour;
import dev.queencell.broker.engine.PopRequest;
import dev.queencell.platform.Json;
import dev.queencell.testsupport.ApiClient;
import dev.queencell.testsupport.ApiResponse;
import java.util.List;
import java.util.UUID;
import java.util.function.Supplier;
import java.util.stream.IntStream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/**
 * Tests that a request that needs a message from each of many partitions batches its database
 * reads. Nothing is cached.
 */
@Timeout(120)
class ReadCountsIT extends BrokerCase {

  private static final UUID TENANT = UUID.randomUUID();
  private static final List<String> NAMES =
      IntStream.range(0, 300).mapToObj(n -> "order-" + n).toList();
  private static final int READS_MAX = 25;

  private static ApiClient client;

  private final WireNeighbour neighbour =
      WireNeighbour.beside(api, "q", "order-1", PopRequest.QUEUE_MODE);

  @BeforeAll
  static void storeRemindersAndRestart() {
    client = api.as(TENANT);
    client.push("q", "first", "first");
    client.pop("q", "autoAck=true");
    var push = Json.object();
    var items = push.putArray("items");
    for (var name : NAMES) {
      items
          .addObject()
          .put("queue", "q")
          .put("partition", name)
          .put("payload", name)
          .put("delaySeconds", 3_600);
    }
    assertEquals(201, client.post("push", push).status());
    restartBroker();
    client = api.as(TENANT);
  }

  @AfterEach
  void theNeighbourIsUntouched() {
    neighbour.check(api);
  }

  private static ApiResponse withFewReads(Supplier<ApiResponse> request) {
    long before = engine.shares().sessions.turns();
    var response = request.get();
    long reads = engine.shares().sessions.turns() - before;
    assertEquals(200, response.status(), response::body);
    assertTrue(reads <= READS_MAX, reads + " reads");
    return response;
  }

  @Test
  void theListOfGroupsKnowsTheDelayOfEachMessage() {
    var group = withFewReads(() -> client.get("consumer-groups")).json().get(0);
    assertEquals("delayed", group.get("reason").stringValue());
    assertTrue(group.get("alarm").isNull());
  }

  @ParameterizedTest
  @ValueSource(
      strings = {
        "consumer-groups/__QUEUE_MODE__",
        "consumer-groups/lagging",
        "metrics",
        "system/incidents"
      })
  void aViewOfTheBacklogTakesFewReads(String path) {
    withFewReads(() -> client.get("/api/v1/" + path));
  }

  @ParameterizedTest
  @ValueSource(strings = {"limit=1000", "contains=first", "transactionId=first"})
  void aMessageListReadsItsSegmentsTogether(String query) {
    var page = withFewReads(() -> client.get("messages?" + query)).json();
    assertEquals("first", page.findValuesAsString("payload").getLast());
  }

  @Test
  void aFetchReadsItsEntriesTogether() {
    var fetch = Json.object();
    var entries = fetch.putArray("entries");
    NAMES.forEach(
        name -> entries.addObject().put("queue", "q").put("partition", name).put("offset", 0));
    assertEquals(
        NAMES,
        withFewReads(() -> client.post("fetch", fetch)).json().findValuesAsString("payload"));
  }
}

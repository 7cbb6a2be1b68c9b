package dev.queencell.broker.api.queues;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import dev.queencell.broker.SkippingBrokerCase;
import dev.queencell.broker.WireNeighbour;
import dev.queencell.broker.engine.PopRequest;
import dev.queencell.broker.engine.Scope;
import dev.queencell.broker.storage.StoredSize;
import dev.queencell.broker.writer.WriterMemory;
import dev.queencell.broker.writer.calls.HistoryCalls;
import dev.queencell.platform.Json;
import dev.queencell.testsupport.ApiClient;
import dev.queencell.testsupport.Await;
import dev.queencell.testsupport.Message;
import java.time.Instant;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executors;
import java.util.function.LongSupplier;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import tools.jackson.databind.JsonNode;
import tools.jackson.databind.node.ObjectNode;

/** Tests the HTTP routes on a queue of which most partitions are paged out of memory. */
@Timeout(120)
class PagedPartitionsIT extends SkippingBrokerCase {
  private static final String QUEUE = "/api/v1/resources/queues/q";
  private static final int ORDERS = 1_500;
  private static final List<String> NAMES =
      IntStream.range(0, ORDERS).mapToObj(n -> "order-" + n).sorted().toList();

  private ApiClient client = api.asNewTenant();
  private final WireNeighbour neighbour =
      WireNeighbour.beside(api, "q", "order-1", PopRequest.QUEUE_MODE);
  private Message first;

  @AfterEach
  void theNeighbourIsUntouched() {
    neighbour.check(api);
  }

  @BeforeEach
  void handleOrders() {
    client.push("q", NAMES.getFirst(), NAMES.getFirst());
    first = client.pop("q", "batch=1").getFirst();
    client.ack(first, "dlq");
    handle(NAMES.subList(1, ORDERS));
  }

  private void handle(List<String> names) {
    var push = Json.object();
    var items = push.putArray("items");
    names.forEach(
        name -> items.addObject().put("queue", "q").put("partition", name).put("payload", name));
    client.post("push", push);
    assertEquals(names.size(), drain("").size());
    Await.until(
        "partitions are paged out",
        () -> engine.queue(client.tenant(), "q", null).orElseThrow().partitions().size() <= 1_000);
  }

  private List<String> drain(String query) {
    return Stream.generate(() -> client.pop("q", "batch=500&partitions=500&autoAck=true" + query))
        .takeWhile(some -> !some.isEmpty())
        .flatMap(List::stream)
        .map(Message::text)
        .sorted()
        .toList();
  }

  private JsonNode get(String path) {
    return client.get(path).expect(200).json();
  }

  private static List<String> column(JsonNode rows, String field) {
    return rows.valueStream().map(row -> row.get(field).stringValue()).toList();
  }

  private List<String> changed(String since) {
    var names = new ArrayList<String>();
    for (var after = ""; after != null; ) {
      var body = Json.object();
      body.putArray("entries")
          .addObject()
          .put("queue", "q")
          .put("since", since)
          .put("after", after)
          .put("limit", 400);
      var page = client.post("partitions/changed", body).json().at("/entries/0");
      names.addAll(column(page.get("partitions"), "name"));
      after = page.get("next").stringValue(null);
    }
    return names;
  }

  @Test
  void listsHaveEveryPartition() {
    assertEquals(NAMES, column(get(QUEUE).get("partitions"), "name"));
    assertEquals(1, get(QUEUE).at("/partitions/0/stats/deadLetter").intValue());
    assertEquals(NAMES, column(get(QUEUE + "/depth").get("partitions"), "partition"));
    assertEquals(
        NAMES,
        column(get("/api/v1/consumer-groups/__QUEUE_MODE__").at("/q/partitions"), "partition"));
    assertEquals(ORDERS, get("/api/v1/consumer-groups").at("/0/partitionCursors").intValue());
    assertEquals(NAMES, changed(""));
    assertEquals(NAMES, changed("2020-01-01T00:00:00Z"));
    assertEquals(
        ORDERS,
        new HistoryCalls(engine.calls())
            .liveness(new Scope(client.tenant(), null, null, null))
            .getFirst()
            .live1h());
    assertEquals(1, get("/api/v1/messages?queue=q&partition=order-1").get("messages").size());
    assertEquals(0, get(QUEUE + "?partitionName=%00").get("partitions").size());

    client.push("q", "order-10", "shipped");
    assertEquals(
        "order-10", get(QUEUE + "?partitionLimit=2").at("/partitions/0/name").stringValue());
    assertEquals(
        2, get(QUEUE + "?partitionName=order-10").at("/partitions/0/stats/total").intValue());
  }

  @Test
  void aNewGroupAndASeekReplayEveryPartition() {
    assertEquals(NAMES, drain("&consumerGroup=audit&subscriptionMode=all"));
    var afterFirst = Instant.parse(first.json().get("createdAt").stringValue()).plusNanos(1_000);
    var seek =
        client.post(
            "consumer-groups/audit/queues/q/seek",
            Json.object().put("timestamp", afterFirst.toString()));

    assertEquals(ORDERS, seek.json().get("partitionsUpdated").intValue());
    assertEquals(
        ORDERS - 1,
        get(QUEUE + "/depth?group=audit&partitionLimit=1").get("partitionsPending").intValue());
    assertEquals(NAMES.subList(1, ORDERS), drain("&consumerGroup=audit"));
  }

  @Test
  void aSeekWaitsForASlowRecountAndNoOtherCallDoes() {
    var since = Instant.now();
    handle(NAMES.stream().map(name -> "later-" + name).toList());
    var path = "/api/v1/consumer-groups/audit/queues/q/seek";
    client.post(path, Json.object().put("timestamp", Instant.EPOCH.toString()));
    var seek = Json.object().put("timestamp", since.toString());
    var depth = QUEUE + "/depth?partitionName=longer-than-all-names";
    var releaseReads = host.holdReads();
    try (var threads = Executors.newVirtualThreadPerTaskExecutor()) {
      var seeking = CompletableFuture.supplyAsync(() -> client.post(path, seek), threads);
      try {
        Await.until(
            "the seek is applied",
            () -> WriterMemory.isCounting(engine.calls(), client.tenant(), "q"));
        assertTrue(get(depth).get("pending").intValue() > ORDERS, "an upper bound");
        assertEquals(200, client.delete("consumer-groups/other/queues/q").status());
        client.configure("q", "{\"leaseTime\":77}");
        client.push("other", "p", "m");
        assertEquals(1, get("/api/v1/resources/queues/other/depth").get("pending").intValue());
        assertEquals(200, client.delete("resources/queues/other").status());
        Stream.of(
                "resources/overview",
                "resources/namespaces",
                "status/queues",
                "consumer-groups",
                "metrics")
            .forEach(route -> assertEquals(200, client.get("/api/v1/" + route).status()));
        assertFalse(seeking.isDone());
      } finally {
        releaseReads.run();
      }

      assertEquals(200, seeking.join().status());
      assertEquals(ORDERS, get(depth).get("pending").intValue());
    }
  }

  @Test
  void changesBesideSeveralReplaysLeaveExactTotals() {
    var groups = "/api/v1/consumer-groups/";
    var seeks = new LinkedHashMap<String, ObjectNode>();
    for (var group : List.of("a", "b", "c")) {
      var seek = Json.object().put("timestamp", Instant.now().toString());
      handle(NAMES.stream().map(name -> group + name).toList());
      seeks.put(group, seek);
    }
    handle(NAMES.stream().map(name -> "d" + name).toList());
    seeks.forEach((group, seek) -> client.post(groups + group + "/queues/q/seek", seek));
    client.push("other", "p", "m");
    client.pop("other", "consumerGroup=a");
    assertEquals(4 * ORDERS, get(QUEUE + "/depth?partitionLimit=1").get("pending").intValue());

    assertEquals(
        5 * ORDERS + 1, client.delete(groups + "a").json().get("deletedPartitions").intValue());
    assertEquals(3 * ORDERS, get(QUEUE + "/depth?partitionLimit=1").get("pending").intValue());

    LongSupplier bytes =
        () -> engine.queue(client.tenant(), "q", null).orElseThrow().retainedBytes();
    long before = bytes.getAsLong();
    client.configure("q", "{\"dedupWindowSeconds\":0}");
    assertEquals(
        before - 5L * ORDERS * (StoredSize.ROW_BYTES + StoredSize.KEY_BYTES), bytes.getAsLong());
  }

  @Test
  void deadLettersAndRetentionReachPagedOutPartitions() {
    assertEquals(200, client.delete("dlq?queue=q").status());
    assertEquals(0, get(QUEUE + "?partitionLimit=1").at("/totals/deadLetter").intValue());

    client.configure(
        "q", "{\"maxWaitTimeSeconds\":1,\"emptyPartitionSeconds\":1,\"dedupWindowSeconds\":0}");
    Await.until(
        "all partitions are removed",
        () -> engine.queues(client.tenant()).getFirst().partitionCount() == 0);
  }

  @Test
  void aLoadCountsTheDeadLettersOfPagedOutAndLoadedPartitionsFromTheirSums() {
    client.push("q", "busy", "dead", "waiting");
    client.ack(client.pop("q", "batch=1").getFirst(), "dlq");
    var bytes = get("/api/v1/resources/queues").get("deadLetterBytes");
    restartBroker();
    client = api.as(client.tenant());
    Await.until(
        "the changes are folded",
        () -> DATABASE.number("SELECT count(*) FROM queen.dead_letter_changes") == 0);
    Await.until(
        "the tenant is unloaded", () -> WriterMemory.unload(engine.calls(), client.tenant()));

    var queue = get(QUEUE + "?partitionName=busy");
    assertEquals(2, queue.at("/totals/deadLetter").intValue());
    assertEquals(1, queue.at("/partitions/0/stats/deadLetter").intValue());
    assertEquals(bytes, get("/api/v1/resources/queues").get("deadLetterBytes"));
  }
}

package dev.queencell.broker.queues;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import dev.queencell.broker.ApiFixture;
import dev.queencell.broker.BrokerDatabase;
import dev.queencell.broker.WireClient;
import dev.queencell.broker.WireNeighbour;
import dev.queencell.broker.engine.PopRequest;
import dev.queencell.broker.engine.Scope;
import dev.queencell.broker.engine.SkippingHost;
import dev.queencell.broker.owner.OwnerEngine;
import dev.queencell.broker.writer.HistoryCalls;
import dev.queencell.broker.writer.WriterMemory;
import dev.queencell.cell.queue.QueueMain;
import dev.queencell.platform.Json;
import dev.queencell.testsupport.Await;
import dev.queencell.testsupport.TestDatabase;
import java.io.PrintWriter;
import java.io.StringWriter;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;
import java.util.function.Supplier;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.extension.RegisterExtension;
import tools.jackson.databind.JsonNode;

/** The routes on a queue of which most partitions are paged out. */
@Timeout(120)
class PagedPartitionsIT {
  private static final String QUEUE = "/api/v1/resources/queues/q";
  private static final int ORDERS = 1_500;
  private static final List<String> NAMES =
      IntStream.range(0, ORDERS).mapToObj(n -> "order-" + n).sorted().toList();

  @RegisterExtension static final TestDatabase DATABASE = BrokerDatabase.migrated();

  private static final SkippingHost HOST = new SkippingHost();
  private static OwnerEngine engine;
  private static ApiFixture api;

  private WireClient client = new WireClient(api, UUID.randomUUID());
  private final WireNeighbour neighbour =
      WireNeighbour.beside(api, "q", "order-1", PopRequest.QUEUE_MODE);
  private WireClient.Message first;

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
    client.post("/api/v1/push", push);
    assertEquals(names.size(), drain("").size());
    Await.until(
        "partitions are paged out",
        () -> engine.queue(client.tenant(), "q", null).orElseThrow().partitions().size() <= 1_000);
  }

  private List<String> drain(String query) {
    return Stream.generate(() -> client.pop("q", "batch=500&partitions=500&autoAck=true" + query))
        .takeWhile(some -> !some.isEmpty())
        .flatMap(List::stream)
        .map(WireClient.Message::text)
        .sorted()
        .toList();
  }

  private JsonNode get(String path) {
    var response = client.get(path);
    assertEquals(200, response.status(), response::body);
    return response.json();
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
      var page = client.post("/api/v1/partitions/changed", body).json().at("/entries/0");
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
            "/api/v1/consumer-groups/audit/queues/q/seek",
            Json.object().put("timestamp", afterFirst.toString()));

    assertEquals(ORDERS, seek.json().get("partitionsUpdated").intValue());
    assertEquals(
        ORDERS - 1,
        get(QUEUE + "/depth?group=audit&partitionLimit=1").get("partitionsPending").intValue());
    assertEquals(NAMES.subList(1, ORDERS), drain("&consumerGroup=audit"));
  }

  @Test
  void eightChangesWaitForASlowRecountAndNoReadDoes() throws InterruptedException {
    var since = Instant.now();
    handle(NAMES.stream().map(name -> "later-" + name).toList());
    var seek = Json.object().put("timestamp", since.toString());
    Supplier<JsonNode> seeking =
        () -> client.post("/api/v1/consumer-groups/audit/queues/q/seek", seek).json();
    Supplier<JsonNode> deleting =
        () -> client.delete("/api/v1/consumer-groups/other/queues/q").json();
    Supplier<JsonNode> configuring =
        () -> client.post("/api/v1/configure", Json.object().put("queue", "q")).json();
    var releaseReads = HOST.holdReads();
    try (var threads = Executors.newVirtualThreadPerTaskExecutor()) {
      assertTrue(seeking.get().has("recounting"), "a wait ends at its deadline");
      var changes = new ArrayList<>(List.of(CompletableFuture.supplyAsync(seeking, threads)));
      try {
        Await.until(
            "the recount begins",
            () -> get("/api/v1/resources/queues").at("/queues/0").has("recounting"));
        Stream.concat(Stream.of(deleting), Collections.nCopies(7, configuring).stream())
            .forEach(change -> changes.add(CompletableFuture.supplyAsync(change, threads)));
        Await.until("one change does not wait", () -> changes.stream().anyMatch(Future::isDone));
        assertTrue(get(QUEUE + "/depth?partitionName=longer-than-all-names").has("recounting"));
        assertTrue(get(QUEUE + "?partitionName=longer-than-all-names").has("recounting"));
        assertTrue(listByScript().contains("+ "), "the backlog is marked as a lower bound");
        client.push("other", "p", "m");
        assertEquals(1, get("/api/v1/resources/queues/other/depth").get("pending").intValue());
        assertEquals(200, client.delete("/api/v1/resources/queues/other").status());
        Stream.of(
                "resources/overview",
                "resources/namespaces",
                "status/queues",
                "consumer-groups",
                "metrics")
            .forEach(path -> assertEquals(200, client.get("/api/v1/" + path).status()));
        assertEquals(1, changes.stream().filter(Future::isDone).count());
      } finally {
        releaseReads.run();
      }

      assertEquals(1, changes.stream().filter(change -> change.join().has("recounting")).count());
      assertEquals(ORDERS, get(QUEUE + "/depth?partitionLimit=1").get("pending").intValue());
    }
  }

  private String listByScript() throws InterruptedException {
    var out = new StringWriter();
    var args =
        new String[] {
          "--url=http://127.0.0.1:" + api.port(), "--tenant=" + client.tenant(), "list"
        };
    assertEquals(0, QueueMain.run(new PrintWriter(out), new PrintWriter(out), args));
    return out.toString();
  }

  @Test
  void deadLettersAndRetentionReachPagedOutPartitions() {
    assertEquals(200, client.delete("/api/v1/dlq?queue=q").status());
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
    close();
    open();
    client = new WireClient(api, client.tenant());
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

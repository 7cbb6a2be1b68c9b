package dev.queencell.broker.queues;

import static dev.queencell.broker.WireClient.texts;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import dev.queencell.broker.ApiFixture;
import dev.queencell.broker.WireClient;
import dev.queencell.broker.WireNeighbour;
import dev.queencell.broker.engine.PartitionId;
import dev.queencell.broker.engine.PopRequest;
import dev.queencell.broker.owner.OwnerEngine;
import dev.queencell.http.Json;
import dev.queencell.testsupport.Await;
import dev.queencell.testsupport.TestDatabase;
import java.sql.SQLException;
import java.util.List;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import java.util.stream.IntStream;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.extension.RegisterExtension;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Pausing and purging one queue over HTTP. */
@Timeout(120)
class PauseAndPurgeIT {
  private static final String QUEUE = "/api/v1/resources/queues/q";

  @RegisterExtension static final TestDatabase DATABASE = TestDatabase.empty();

  private static OwnerEngine engine;
  private static ApiFixture api;

  private final WireNeighbour neighbour =
      WireNeighbour.beside(api, "q", "p", PopRequest.QUEUE_MODE);
  private WireClient client = new WireClient(api, UUID.randomUUID());

  @BeforeAll
  static void open() {
    engine = ApiFixture.engineOn(DATABASE);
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

  private void restart() {
    close();
    open();
    client = new WireClient(api, client.tenant());
  }

  @ParameterizedTest
  @ValueSource(strings = {"/queue/q?", "/queue/q/partition/p?", "?namespace=n&"})
  void aPopWaitsThroughAPauseAndIsServedAtItsEnd(String way) {
    client.configure("q", "{\"namespace\":\"n\"}");
    client.push("q", "p", "held", "next");
    var held = client.pop("q", "batch=1").getFirst();
    client.configure("q", "{\"paused\":{\"pops\":true}}");
    assertTrue(client.ack(held, "completed").get("success").booleanValue());
    assertEquals(List.of(), client.popPath("/api/v1/pop" + way));
    var waiting =
        CompletableFuture.supplyAsync(
            () -> client.popPath("/api/v1/pop" + way + "wait=true&batch=9"),
            Thread::startVirtualThread);
    Await.until(
        "the pop waits",
        () ->
            client.get("/api/v1/consumer-groups").json().at("/0/waitingConsumers").intValue() == 1);
    client.push("q", "p", "meanwhile");
    client.configure("q", "{\"paused\":{\"pops\":false}}");
    assertEquals(List.of("next", "meanwhile"), texts(waiting.join()));
  }

  @Test
  void aPauseOutlivesARestartAndOptionsThatDoNotNameIt() {
    client.push("q", "p", "before");
    client.configure("q", "{\"paused\":{\"pops\":true}}");
    client.configure("q", "{\"paused\":{\"pushes\":true}}");
    client.post("/api/v1/configure", Json.object().put("queue", "q").put("mode", "replace"));
    restart();
    assertEquals(
        "{\"pops\":true,\"pushes\":true}",
        client.get("/api/v1/status/queues").json().at("/queues/0/paused").toString());
    assertEquals(List.of(), client.pop("q", ""));
    var pushed = client.push("q", "p", "before", "refused");
    assertEquals(List.of("duplicate", "failed"), pushed.findValuesAsString("status"));
    var transaction =
        api.postAs(
            client.tenant(),
            "/api/v1/transaction",
            "{\"operations\":[{\"type\":\"push\",\"items\":[{\"queue\":\"q\",\"payload\":1}]}]}");
    assertEquals("queue is paused", transaction.json().get("error").stringValue());
    assertFalse(client.configure("q", "{\"paused\":null}").get("options").has("paused"));
    assertEquals(List.of("before"), texts(client.pop("q", "batch=9&partitions=0")));
  }

  @ParameterizedTest
  @ValueSource(strings = {"true", "{\"pop\":true}", "{\"pops\":1}"})
  void aPauseOfAnotherShapeIsRefused(String value) {
    var answer = client.configure("q", "{\"paused\":" + value + "}");
    assertTrue(answer.get("error").stringValue().startsWith("options.paused must be"));
  }

  @Test
  void aPurgeEndsLeasesAndLeavesOptionsGroupsAndDeadLetters() {
    client.configure("q", "{\"leaseTime\":900}");
    client.push("q", "p", "dead", "held", "waits");
    client.ack(client.pop("q", "batch=1").getFirst(), "dlq");
    var held = client.pop("q", "batch=1").getFirst();
    assertEquals(3, client.delete(QUEUE + "/messages").json().get("deleted").intValue());
    assertFalse(client.ack(held, "failed").get("success").booleanValue());
    assertEquals(0, client.get(QUEUE).json().get("retainedBytes").intValue());
    client.push("q", "p", "after");
    restart();
    var queue = client.get(QUEUE).json();
    assertEquals(900, queue.at("/options/leaseTime").intValue());
    assertEquals(1, queue.at("/totals/deadLetter").intValue());
    assertEquals(1, client.get("/api/v1/consumer-groups").json().size());
    Await.until("the purged segment is deleted", () -> segments(held) == 1);
    assertEquals(List.of("after"), texts(client.pop("q", "batch=9")));
    assertEquals(
        List.of("after"), texts(client.pop("q", "batch=9&consumerGroup=new&subscriptionMode=all")));
  }

  @Test
  void aPurgeOfOnePartitionLeavesTheOthers() {
    assertEquals(404, client.delete(QUEUE + "/messages").status());
    client.push("q", "p", "goes");
    client.push("q", "other", "stays");
    assertEquals(404, client.delete(QUEUE + "/messages?partition=").status());
    assertEquals(
        1, client.delete(QUEUE + "/messages?partition=p").json().get("deleted").intValue());
    assertEquals(List.of("stays"), texts(client.pop("q", "batch=9&partitions=0")));
  }

  @Test
  void aQueueWhoseNameEndsLikeThePathOfAPurgeIsNotMistaken() {
    client.push("q/messages", "p", "a");
    assertTrue(client.delete(QUEUE + "/messages").json().get("existed").booleanValue());
    client.push("q/messages", "p", "a");
    client.push("q", "p", "b", "c");
    assertEquals(409, client.delete(QUEUE + "/messages").status());
    assertEquals(2, client.delete(QUEUE + "/messages?purge=true").json().get("deleted").intValue());
    assertTrue(client.delete(QUEUE + "%2Fmessages").json().get("existed").booleanValue());
  }

  @Test
  void aMessageThatIsPushedDuringPurgesIsCountedOrKept() {
    client.push("q", "p", "first");
    var producer =
        CompletableFuture.runAsync(
            () -> IntStream.range(1, 200).forEach(i -> client.push("q", "p", "m" + i)),
            Thread::startVirtualThread);
    int deleted = 0;
    while (!producer.isDone()) {
      deleted += client.delete(QUEUE + "/messages").json().get("deleted").intValue();
    }
    producer.join();
    assertEquals(200, deleted + client.pop("q", "batch=200").size());
  }

  private static long segments(WireClient.Message message) {
    try (var session = DATABASE.connect();
        var query =
            session.prepareStatement(
                "SELECT count(*) FROM queen.segments WHERE partition_id = ?")) {
      query.setLong(1, PartitionId.parse(message.partitionId()).partition());
      try (var row = query.executeQuery()) {
        row.next();
        return row.getLong(1);
      }
    } catch (SQLException e) {
      throw new AssertionError(e);
    }
  }
}

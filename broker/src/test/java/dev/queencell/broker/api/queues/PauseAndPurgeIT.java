package dev.queencell.broker.api.queues;

import static dev.queencell.testsupport.Message.texts;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import dev.queencell.api.route.RouteTable;
import dev.queencell.broker.BrokerCase;
import dev.queencell.broker.WireNeighbour;
import dev.queencell.broker.engine.PartitionId;
import dev.queencell.broker.engine.PopRequest;
import dev.queencell.platform.Json;
import dev.queencell.testsupport.ApiClient;
import dev.queencell.testsupport.Await;
import dev.queencell.testsupport.Message;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.stream.IntStream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

/** Tests pausing and purging a queue over HTTP. */
@Timeout(120)
class PauseAndPurgeIT extends BrokerCase {
  private static final String QUEUE = "/api/v1/resources/queues/q";

  private final WireNeighbour neighbour =
      WireNeighbour.beside(api, "q", "p", PopRequest.QUEUE_MODE);
  private ApiClient client = api.asNewTenant();

  @AfterEach
  void theNeighbourIsUntouched() {
    neighbour.check(api);
  }

  private void restart() {
    restartBroker();
    client = api.as(client.tenant());
  }

  @ParameterizedTest
  @ValueSource(strings = {"/queue/q?", "/queue/q/partition/p?", "?namespace=n&"})
  void aPopWaitsThroughAPauseAndIsServedAtItsEnd(String way) {
    client.configure("q", "{\"namespace\":\"n\"}");
    client.push("q", "p", "held", "next");
    var held = client.pop("q", "batch=1").getFirst();
    client.configure("q", "{\"paused\":{\"pops\":true}}");
    assertTrue(client.ack(held, "completed").get("success").booleanValue());
    assertEquals(List.of(), client.popPath("pop" + way));
    var waiting =
        CompletableFuture.supplyAsync(
            () -> client.popPath("pop" + way + "wait=true&batch=9"), Thread::startVirtualThread);
    Await.until(
        "the pop waits",
        () -> client.get("consumer-groups").json().at("/0/waitingConsumers").intValue() == 1);
    client.push("q", "p", "meanwhile");
    client.configure("q", "{\"paused\":{\"pops\":false}}");
    assertEquals(List.of("next", "meanwhile"), texts(waiting.join()));
  }

  @Test
  void aPauseOutlivesARestartAndOptionsThatDoNotNameIt() {
    client.push("q", "p", "before");
    client.configure("q", "{\"paused\":{\"pops\":true}}");
    client.configure("q", "{\"paused\":{\"pushes\":true}}");
    client.post("configure", Json.object().put("queue", "q").put("mode", "replace"));
    restart();
    assertEquals(
        "{\"pops\":true,\"pushes\":true}",
        client.get("status/queues").json().at("/queues/0/paused").toString());
    assertEquals(List.of(), client.pop("q", ""));
    var pushed = client.push("q", "p", "before", "refused");
    assertEquals(List.of("duplicate", "failed"), pushed.findValuesAsString("status"));
    var transaction =
        client.post(
            "transaction",
            "{\"operations\":[{\"type\":\"push\",\"items\":[{\"queue\":\"q\",\"payload\":1}]}]}");
    assertEquals("queue is paused", transaction.json().get("error").stringValue());
    assertFalse(client.configure("q", "{\"paused\":null}").get("options").has("paused"));
    assertEquals(List.of("before"), texts(client.pop("q", "batch=9&partitions=0")));
  }

  @ParameterizedTest
  @ValueSource(strings = {"true", "{\"pop\":true}", "{\"pops\":1}"})
  void aPauseOfAnotherShapeIsRefused(String value) {
    var response = client.configure("q", "{\"paused\":" + value + "}");
    assertTrue(response.get("error").stringValue().startsWith("options.paused must be"));
  }

  @Test
  void aPurgeEndsLeasesAndLeavesOptionsGroupsAndDeadLetters() {
    client.configure("q", "{\"leaseTime\":900}");
    client.push("q", "p", "dead", "held", "waits");
    client.ack(client.pop("q", "batch=1").getFirst(), "dlq");
    var held = client.pop("q", "batch=1").getFirst();
    assertEquals(3, purge());
    assertFalse(client.ack(held, "failed").get("success").booleanValue());
    assertEquals(0, client.get(QUEUE).json().get("retainedBytes").intValue());
    client.push("q", "p", "after");
    restart();
    var queue = client.get(QUEUE).json();
    assertEquals(900, queue.at("/options/leaseTime").intValue());
    assertEquals(1, queue.at("/totals/deadLetter").intValue());
    assertEquals(1, client.get("consumer-groups").json().size());
    Await.until("the purged segment is deleted", () -> segments(held) == 1);
    assertEquals(List.of("after"), texts(client.pop("q", "batch=9")));
    assertEquals(
        List.of("after"), texts(client.pop("q", "batch=9&consumerGroup=new&subscriptionMode=all")));
  }

  @Test
  void aPathThatEndsInMessagesNamesAQueue() {
    client.push("q", "p", "stays");
    client.push("q/messages", "p", "a");
    assertTrue(client.delete(QUEUE + "/messages").json().get("existed").booleanValue());
    assertFalse(client.delete(QUEUE + "/messages").json().get("existed").booleanValue());
    assertEquals(List.of("stays"), texts(client.pop("q", "batch=9")));
  }

  @Test
  void aRepeatedDeletionReachesNoOtherQueueAlsoAfterARestart() {
    client.push("a/b", "p", "a");
    client.push("a\\b", "p", "stays");
    assertTrue(client.delete("resources/queues/a/b").json().get("existed").booleanValue());
    restart();
    assertFalse(client.delete("resources/queues/a/b").json().get("existed").booleanValue());
    assertEquals(200, client.get("resources/queues/a%5Cb").status());
  }

  @Test
  void theNamesOfDeletedQueuesGoWithTheirTenant() {
    client.push("a/b", "p", "a");
    client.push("a\\b", "p", "a");
    client.delete("resources/queues/a/b");
    client.delete("system/state");
    assertTrue(client.delete("resources/queues/a/b").json().get("existed").booleanValue());
  }

  @Test
  void aPurgeTakesTheNamedPartitionOfTheNamedQueue() {
    assertEquals(404, client.post("purge", Json.object().put("queue", "q")).status());
    client.push("q/messages", "p", "goes");
    client.push("q/messages", "other", "stays");
    client.push("q", "p", "stays");
    var purge = Json.object().put("queue", "q/messages").put("partition", "p");
    assertEquals(1, client.post("purge", purge).json().get("deleted").intValue());
    assertEquals(404, client.post("purge", purge.put("partition", "")).status());
    assertEquals(List.of("stays"), texts(client.pop("q%2Fmessages", "batch=9&partitions=0")));
    assertEquals(List.of("stays"), texts(client.pop("q", "batch=9")));
  }

  @Test
  void everyDestructiveCallRefusesAParameterOrAFieldThatItDoesNotKnow() {
    client.push("q", "p", "stays");
    for (var route : RouteTable.all()) {
      if (route.takes() != null) {
        var path = route.path().replaceAll("[{<]\\w+[}>]", "q");
        assertEquals(400, client.send(route.method(), path + "?only=p", "").status(), path);
        var response = client.send(route.method(), path, "{\"only\":\"p\"}");
        assertEquals(400, response.status(), path);
        assertTrue(response.body().contains("only is unknown"), response::body);
      }
    }
    assertEquals(List.of("stays"), texts(client.pop("q", "batch=9")));
  }

  @ParameterizedTest
  @CsvSource(
      delimiter = '|',
      textBlock =
          """
          DELETE | resources/queues/q?partition                        | ''
          DELETE | dlq?queue=q&queue=o                                 | ''
          DELETE | resources/queues/q                                  | {"partition":"o"}
          DELETE | resources/queues/q                                  | partition=o
          POST   | purge?partition=o                                   | {"queue":"q"}
          POST   | purge                                               | {"queue":"q","partition":["o"]}
          POST   | purge                                               | {"queue":"o","queue":"q"}
          DELETE | dlq?queue=q&consumerGroup=                          | ''
          POST   | dlq/replay                                          | {"queue":"q","consumerGroup":""}
          DELETE | consumer-groups/g?deleteMetadata=                   | ''
          POST   | consumer-groups/g/queues/q/partitions/p/seek        | {"timestamp":1700000000}
          POST   | consumer-groups/g/queues/q/partitions/p/seek        | {"toEnd":false}
          POST   | consumer-groups/g/queues/q/seek | {"toEnd":true,"timestamp":"2020-01-01T00:00:00Z"}
          POST   | kv     | [{"op":"delete","ns":"n","key":"k","expected":3}]
          POST   | timers | [{"op":"cancel","queue":"q","timerKey":"k","partition":"o"}]
          """)
  void aFilterThatWouldBeIgnoredIsRefused(String method, String path, String body) {
    client.push("q", "p", "stays");
    assertEquals(400, client.send(method, "/api/v1/" + path, body).status());
    assertEquals(List.of("stays"), texts(client.pop("q", "batch=9")));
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
      deleted += purge();
    }
    producer.join();
    assertEquals(200, deleted + client.pop("q", "batch=200").size());
  }

  private int purge() {
    return client.post("purge", Json.object().put("queue", "q")).json().get("deleted").intValue();
  }

  private static long segments(Message message) {
    long partition = PartitionId.parse(message.partitionId()).partition();
    return DATABASE.number("SELECT count(*) FROM queen.segments WHERE partition_id = " + partition);
  }
}

package dev.queencell.broker.api.deadletters;

import static org.junit.jupiter.api.Assertions.assertEquals;

import dev.queencell.broker.BrokerDatabase;
import dev.queencell.platform.Json;
import dev.queencell.testsupport.ApiClient;
import dev.queencell.testsupport.Await;
import dev.queencell.testsupport.JavaProcess;
import dev.queencell.testsupport.Message;
import dev.queencell.testsupport.Ports;
import dev.queencell.testsupport.TestDatabase;
import java.nio.file.Path;
import java.time.Duration;
import java.util.Map;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.extension.RegisterExtension;
import org.junit.jupiter.api.io.TempDir;
import tools.jackson.databind.JsonNode;
import tools.jackson.databind.node.ObjectNode;

/**
 * Kills the active broker while it replays ten thousand dead letters to running consumers. The
 * queue has no deduplication window, which would hide a dead letter that is replayed twice.
 */
@Timeout(600)
class ReplayCrashIT {
  @RegisterExtension static final TestDatabase DATABASE = BrokerDatabase.migrated();

  private static final int LETTERS = 10_000;
  private static final int PARTITIONS = 200;
  private static final Duration DEADLINE = Duration.ofMinutes(3);
  private static final UUID TENANT = UUID.randomUUID();
  private static final UUID NEIGHBOUR = UUID.randomUUID();

  /** The payload of each delivered message by its id; a delivery after a lost lease counts once. */
  private final Map<String, Integer> delivered = new ConcurrentHashMap<>();

  private volatile ApiClient broker;

  @TempDir Path spools;

  @Test
  void theStandbyFinishesTheJobAndEveryLetterIsDeliveredOnceMore() {
    try (var owner = startBroker()) {
      broker = new ApiClient(owner.awaitReady());
      try (var standby = startBroker()) {
        bury(NEIGHBOUR, PARTITIONS);
        bury(TENANT, LETTERS);
        assertEquals(LETTERS, causes(TENANT).at("/signatures/0/n").intValue());
        var successor = standby.awaitReady();
        // The job can't run far ahead of the consumers, however slow they are.
        broker
            .as(TENANT)
            .post("configure", queue().put("maxSize", LETTERS / 2).put("leaseTime", 5));
        var order = queue().put("signature", "order <n> failed").put("perSecond", 2_000);
        var job =
            "dlq/replay/"
                + broker.as(TENANT).post("dlq/replay", order).json().get("job").stringValue();
        consume(LETTERS / 4);
        assertEquals("running", broker.as(TENANT).get(job).json().get("state").stringValue());
        owner.kill9();
        broker = broker.at(successor);
        consume(LETTERS);

        var ended = broker.as(TENANT).get(job).json();
        assertEquals("done", ended.get("state").stringValue());
        assertEquals(LETTERS, ended.get("moved").intValue());
        assertEquals(
            IntStream.range(0, LETTERS).boxed().toList(),
            delivered.values().stream().sorted().toList());
        assertEquals(
            2 * LETTERS,
            broker.as(TENANT).get("resources/queues/q").json().at("/totals/total").intValue());
        assertEquals(0, causes(TENANT).get("rowsNow").intValue());
        assertEquals(PARTITIONS, causes(NEIGHBOUR).get("rowsNow").intValue());
      }
    }
  }

  private void bury(UUID tenant, int letters) {
    broker.as(tenant).post("configure", queue().put("dedupWindowSeconds", 0));
    for (int from = 0; from < letters; from += PARTITIONS) {
      var push = Json.object();
      var items = push.putArray("items");
      for (int i = 0; i < PARTITIONS; i++) {
        items.add(queue().put("partition", "p" + i).put("payload", from + i));
      }
      broker.as(tenant).post("push", push);
      acknowledge(tenant, pop(tenant), "dlq");
    }
  }

  /** Has two consumers work until so many messages were delivered. */
  private void consume(int messages) {
    Runnable consumer =
        () ->
            Await.until(
                messages + " messages are delivered",
                DEADLINE,
                () -> {
                  var got = pop(TENANT);
                  got.forEach(message ->
                      delivered.put(
                          message.get("id").stringValue(), message.get("data").intValue()));
                  acknowledge(TENANT, got, "completed");
                  return delivered.size() >= messages;
                });
    var second = CompletableFuture.runAsync(consumer, Thread::startVirtualThread);
    consumer.run();
    second.join();
  }

  private JsonNode pop(UUID tenant) {
    return broker.as(tenant).get("pop/queue/q?batch=500&partitions=0").json().path("messages");
  }

  private void acknowledge(UUID tenant, JsonNode messages, String status) {
    var batch = Json.object();
    var items = batch.putArray("acknowledgments");
    for (var message : messages) {
      var error = "order " + message.get("data") + " failed";
      items.add(new Message(message).ack(status).put("error", error));
    }
    if (!items.isEmpty()) {
      broker.as(tenant).post("ack/batch", batch);
    }
  }

  private JsonNode causes(UUID tenant) {
    return broker.as(tenant).get("analytics/dlq-signatures?queue=q").json();
  }

  private static ObjectNode queue() {
    return Json.object().put("queue", "q");
  }

  private JavaProcess startBroker() {
    var port = Integer.toString(Ports.free());
    return JavaProcess.ofClass("dev.queencell.broker.BrokerMain")
        .env("PORT", port)
        .env("FILE_BUFFER_DIR", spools.resolve(port).toString())
        .on(DATABASE)
        .withTenants()
        .start();
  }
}

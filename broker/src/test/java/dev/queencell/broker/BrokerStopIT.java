package dev.queencell.broker;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import dev.queencell.testsupport.ApiClient;
import dev.queencell.testsupport.ApiRequest;
import dev.queencell.testsupport.Await;
import dev.queencell.testsupport.JavaProcess;
import dev.queencell.testsupport.Message;
import dev.queencell.testsupport.PostgresServer;
import java.net.http.HttpClient;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import java.util.UUID;
import java.util.concurrent.ConcurrentHashMap;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/**
 * Stops or kills broker processes with requests in flight. Every confirmed push must survive, for
 * two tenants that use the same names.
 */
@Timeout(240)
class BrokerStopIT {
  private static final String MAIN = "dev.queencell.broker.BrokerMain";

  /** The time that the cell's scripts allow for a stop. */
  private static final Duration STOP_DEADLINE = Duration.ofSeconds(15);

  private static final int TERMINATED = 128 + 15;
  private static final int PRODUCERS_PER_TENANT = 2;
  private static final UUID TENANT = UUID.fromString("aaaaaaaa-0000-4000-8000-000000000001");
  private static final UUID NEIGHBOUR = UUID.fromString("bbbbbbbb-0000-4000-8000-000000000002");

  private static PostgresServer postgres;

  @TempDir Path spool;
  private final HttpClient client = HttpClient.newHttpClient();

  @BeforeAll
  static void startPostgres() {
    postgres = PostgresServer.durable();
  }

  @AfterAll
  static void stopPostgres() {
    postgres.close();
  }

  private JavaProcess start() {
    return JavaProcess.ofClass(MAIN)
        .env("PORT", "0")
        .env("QUEENCELL_BROKER_URL", "http://127.0.0.1:1")
        .withTenants()
        .on(postgres, "postgres")
        .env("FILE_BUFFER_DIR", spool.toString())
        .start();
  }

  /** A killed owner counts as alive for a moment, and its successor stands by until then. */
  private ApiClient awaitOwner(JavaProcess broker) {
    var url = broker.awaitReady();
    var api = new ApiClient(client, () -> url);
    Await.until(
        "it owns the database", () -> api.get("/health").body().contains("\"role\":\"owner\""));
    return api;
  }

  private String push(ApiClient api, UUID tenant, String queue, String text) {
    var response = api.as(tenant).send(ApiRequest.push(queue, null, text));
    return response.status() == 201
        ? response.json().get(0).get("status").stringValue()
        : "refused";
  }

  private int pending(ApiClient api) {
    return api.get("status/buffers").json().get("pending").intValue();
  }

  private List<String> popAll(ApiClient api, UUID tenant, String queue) {
    var texts = new ArrayList<String>();
    while (true) {
      var response = api.as(tenant).send(ApiRequest.pop(queue, "batch=5000&autoAck=true"));
      if (response.status() == 204) {
        return texts;
      }
      texts.addAll(Message.texts(response.messages()));
    }
  }

  @Test
  void whatWasConfirmedBeforeAStopIsThereAfterIt() throws Exception {
    var responded = ConcurrentHashMap.<String>newKeySet();
    var neighbours = ConcurrentHashMap.<String>newKeySet();
    try (var broker = start()) {
      var api = awaitOwner(broker);
      var producers = new ArrayList<Thread>();
      for (int producer = 0; producer < PRODUCERS_PER_TENANT; producer++) {
        var mine = "t" + producer;
        var theirs = "n" + producer;
        producers.add(Thread.ofVirtual().start(() -> produce(api, TENANT, mine, responded)));
        producers.add(Thread.ofVirtual().start(() -> produce(api, NEIGHBOUR, theirs, neighbours)));
      }
      Await.until("pushes are under way", () -> responded.size() > 100 && neighbours.size() > 100);
      broker.terminate();
      assertEquals(TERMINATED, broker.exitCode(STOP_DEADLINE));
      for (var producer : producers) {
        producer.join();
      }
    }
    try (var broker = start()) {
      var api = awaitOwner(broker);
      Await.until("nothing is spooled", () -> pending(api) == 0);
      assertKept(responded, "t", popAll(api, TENANT, "stop"));
      assertKept(neighbours, "n", popAll(api, NEIGHBOUR, "stop"));
    }
  }

  private static void assertKept(Set<String> responded, String mark, List<String> there) {
    assertEquals(there.size(), Set.copyOf(there).size(), "each once");
    assertTrue(there.stream().allMatch(text -> text.startsWith(mark)), "nobody else's");
    var missing = new HashSet<>(responded);
    missing.removeAll(there);
    assertEquals(Set.of(), missing);
  }

  /** Until the broker is gone. */
  private void produce(ApiClient api, UUID tenant, String mark, Set<String> responded) {
    for (int i = 0; ; i++) {
      var text = mark + "-" + i;
      try {
        if (!push(api, tenant, "stop", text).equals("refused")) {
          responded.add(text);
        }
      } catch (java.io.UncheckedIOException e) {
        return;
      }
    }
  }

  @Test
  void whatWasSpooledSurvivesAKillAndSoDoesThePause() throws Exception {
    var pushed = new ArrayList<String>();
    try (var broker = start()) {
      var api = awaitOwner(broker);
      assertEquals(200, api.post("system/maintenance", "{\"enabled\":true}").status());
      for (int i = 0; i < 50; i++) {
        pushed.add("m" + i);
        assertEquals("buffered", push(api, TENANT, "kill", "m" + i));
      }
      assertEquals("buffered", push(api, NEIGHBOUR, "kill", "m0"));
      broker.kill9();
      Await.until("it is gone", () -> !broker.isAlive());
    }
    try (var broker = start()) {
      var api = awaitOwner(broker);
      assertEquals(51, pending(api));
      assertEquals("buffered", push(api, TENANT, "kill", "still paused"));
      pushed.add("still paused");
      api.post("system/maintenance", "{\"enabled\":false}");
      Await.until("all is stored", () -> pending(api) == 0);
      assertEquals(pushed, popAll(api, TENANT, "kill"));
      assertEquals(List.of("m0"), popAll(api, NEIGHBOUR, "kill"));
    }
  }

  @Test
  void aDatabaseThatHangsDoesNotHoldUpTheStop() throws Exception {
    try (var broker = start()) {
      var api = awaitOwner(broker);
      push(api, TENANT, "hang", "before");
      postgres.pause();
      try {
        var hanging = Thread.ofVirtual().start(() -> produce(api, TENANT, "t", new HashSet<>()));
        broker.terminate();
        assertEquals(TERMINATED, broker.exitCode(STOP_DEADLINE));
        hanging.join();
      } finally {
        postgres.resume();
      }
    }
  }

  @Test
  void brokenKeysEndTheStartWithOneReasonAndNoKey() {
    var key = "0123456789abcdef";
    try (var broker =
        JavaProcess.ofClass(MAIN)
            .env("QUEEN_ENCRYPTION_KEY", key)
            .env("JWT_ALGORITHM", "HS1024")
            .start()) {
      assertEquals(1, broker.exitCode(Duration.ofSeconds(60)));
      var output = String.join("\n", broker.output());
      assertTrue(output.contains("exactly 64 hexadecimal characters"), output);
      assertTrue(output.contains("JWT_ALGORITHM is 'HS1024'"), output);
      assertTrue(!output.contains(key) && !output.contains("Exception"), output);
    }
    try (var broker = JavaProcess.ofClass(MAIN).env("JWT_ENABLED", "true").start()) {
      assertEquals(1, broker.exitCode(Duration.ofSeconds(60)));
      var output = String.join("\n", broker.output());
      assertTrue(output.contains("there is no usable key; it takes JWT_SECRET"), output);
    }
  }
}

package dev.queencell.broker.features.entries;

import static dev.queencell.broker.StateFixture.put;
import static dev.queencell.broker.StateFixture.schedule;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertNull;
import static org.junit.jupiter.api.Assertions.assertTrue;

import dev.queencell.broker.BrokerDatabase;
import dev.queencell.broker.BrokerProcessIT;
import dev.queencell.platform.Json;
import dev.queencell.testsupport.ApiClient;
import dev.queencell.testsupport.ApiRequest;
import dev.queencell.testsupport.Await;
import dev.queencell.testsupport.JavaProcess;
import dev.queencell.testsupport.Message;
import dev.queencell.testsupport.TestDatabase;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.net.URI;
import java.net.http.HttpClient;
import java.sql.SQLException;
import java.sql.Statement;
import java.time.Duration;
import java.util.Map;
import java.util.Set;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.stream.IntStream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.extension.RegisterExtension;
import tools.jackson.databind.JsonNode;

/**
 * Tests keys, a bounded counter and timers under fifty concurrent callers, while the broker's
 * process is killed.
 */
@Timeout(400)
class StateKillIT {
  @RegisterExtension static final TestDatabase DATABASE = BrokerDatabase.migrated();

  private static final int CALLERS = 50;
  private static final int ROUNDS = 8;
  private static final int COUNTER_MAX = 300;
  private static final Duration PATIENCE = Duration.ofMinutes(2);
  private static final HttpClient HTTP = HttpClient.newHttpClient();

  private volatile CompletableFuture<URI> url = new CompletableFuture<>();
  private final ApiClient client = new ApiClient(HTTP, () -> url.join()).as(UUID.randomUUID());
  private final ApiClient neighbour = new ApiClient(HTTP, () -> url.join()).as(UUID.randomUUID());
  private final AtomicInteger rounds = new AtomicInteger();
  private final Map<String, Integer> winners = new ConcurrentHashMap<>();
  private final Set<Integer> admitted = ConcurrentHashMap.newKeySet();
  private final Map<String, String> cancels = new ConcurrentHashMap<>();
  private JavaProcess broker;

  @BeforeEach
  void start() throws IOException {
    broker = BrokerProcessIT.startOn(DATABASE);
    var ready = broker.awaitReady();
    var direct = new ApiClient(HTTP, () -> ready).as(client.tenant());
    Await.until(
        "the broker owns its database",
        PATIENCE,
        () -> direct.get("/health").body().contains("\"role\":\"owner\""));
    url.complete(ready);
  }

  private void kill() {
    url = new CompletableFuture<>();
    broker.kill9();
  }

  @AfterEach
  void stop() {
    url.cancel(true);
    broker.close();
  }

  @Test
  void everyResponseHoldsAfterTheKills() throws Exception {
    call(neighbour, "kv", put("lock0", "-1", ""));
    var callers =
        IntStream.range(0, CALLERS)
            .mapToObj(caller ->
                CompletableFuture.runAsync(() -> work(caller), Thread::startVirtualThread))
            .toList();
    Await.until("half of the work is done", PATIENCE, () -> rounds.get() >= CALLERS * ROUNDS / 2);
    kill();
    start();
    callers.forEach(CompletableFuture::join);
    killDuringAFiring();

    assertFalse(winners.isEmpty());
    winners.forEach((key, caller) -> assertEquals(caller, value(client, key), key));
    assertEquals(-1, value(neighbour, "lock0"));
    assertEquals(COUNTER_MAX, value(client, "counter"));
    var delivered = Message.texts(client.pop("q", "batch=1000"));
    assertEquals(Set.copyOf(delivered).size(), delivered.size(), "each timer fired once");
    assertTrue(delivered.contains("last"));
    assertEquals(Set.of("absent", "cancelled"), Set.copyOf(cancels.values()));
    cancels.forEach((key, status) ->
        assertEquals(status.equals("absent"), delivered.contains(key), key + " " + status));
  }

  private void work(int caller) {
    for (int round = 0; round < ROUNDS; round++) {
      var lock = "lock" + round;
      if (call(client, "kv", put(lock, Integer.toString(caller), ",'op':'putIfAbsent'"))
          .path("applied")
          .asBoolean(false)) {
        assertNull(winners.put(lock, caller), "a second winner of " + lock);
      }
      var counted =
          call(
              client,
              "kv",
              "{'op':'incr','ns':'n','key':'counter','delta':1,'forever':true,'max':"
                  + COUNTER_MAX
                  + "}");
      if (counted.path("applied").asBoolean(false)) {
        assertTrue(admitted.add(counted.get("value").intValue()), "admitted twice: " + counted);
      }
      raceCancelAgainstFiring(caller + "-" + round, caller);
      rounds.incrementAndGet();
    }
  }

  /** The first caller always loses and the second always wins; the others race. */
  private void raceCancelAgainstFiring(String key, int caller) {
    if (call(client, "timers", schedule(key, caller == 1 ? 600_000 : caller % 10, key))
        .isMissingNode()) {
      return;
    }
    if (caller == 0) {
      Await.until(
          "the timer has fired",
          PATIENCE,
          () -> !response(client, ApiRequest.get("timers/q/" + key)).path("found").asBoolean(true));
    }
    var cancel = response(client, ApiRequest.delete("timers/q/" + key));
    if (!cancel.isMissingNode()) {
      cancels.put(key, cancel.get("status").stringValue());
    }
  }

  private void killDuringAFiring() throws Exception {
    client.postOk("system/kv-timers", "{\"timersFire\":false}");
    call(client, "timers", schedule("last", 0, "last"));
    try (var session = DATABASE.connect();
        var statement = session.createStatement()) {
      session.setAutoCommit(false);
      statement.execute("LOCK TABLE queen.entry_marks IN EXCLUSIVE MODE");
      client.postOk("system/kv-timers", "{\"timersFire\":true}");
      Await.until("the firing's commit is half done", PATIENCE, () -> somebodyWaits(statement));
      kill();
    }
    start();
    Await.until(
        "the timer has fired",
        PATIENCE,
        () -> !client.getOk("timers/q/last").get("found").booleanValue());
  }

  private static boolean somebodyWaits(Statement statement) {
    try (var row =
        statement.executeQuery(
            "SELECT FROM pg_locks WHERE relation = 'queen.entry_marks'::regclass AND NOT granted")) {
      return row.next();
    } catch (SQLException e) {
      throw new IllegalStateException(e);
    }
  }

  private static int value(ApiClient who, String key) {
    return who.getOk("kv/n/" + key).get("value").intValue();
  }

  private static JsonNode call(ApiClient who, String family, String operation) {
    return response(who, ApiRequest.post("/api/v1/" + family, "[" + operation + "]"))
        .at("/results/0");
  }

  /** The response's JSON; a missing node if the broker died before responding. */
  private static JsonNode response(ApiClient who, ApiRequest request) {
    try {
      return who.send(request).ok();
    } catch (UncheckedIOException e) {
      return Json.mapper().missingNode();
    }
  }
}

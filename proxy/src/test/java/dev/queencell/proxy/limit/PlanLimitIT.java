package dev.queencell.proxy.limit;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import dev.queencell.proxy.EdgeClient;
import dev.queencell.proxy.EdgeFixture;
import dev.queencell.proxy.RecordingBroker;
import dev.queencell.proxy.TenantState;
import dev.queencell.testsupport.Await;
import java.time.Duration;
import java.util.Map;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Tests the limits of a plan and its overrides: sizes, rates, queues, retention and features. */
class PlanLimitIT extends EdgeFixture {
  private final RecordingBroker broker = bench.broker;

  @BeforeEach
  void startProxy() {
    broker.reset();
    restart(Map.of());
  }

  @ParameterizedTest
  @ValueSource(booleans = {true, false})
  void anItemOneByteOverTheCapIsRefusedAlsoInShadowMode(boolean enforce) {
    restart(Map.of("QUEEN_PROXY_ENFORCE", Boolean.toString(enforce)));
    var tenant = state.tenant("bench");
    state.overrides(tenant, "{\"max_payload_bytes\": 10, \"max_batch_items\": 3}");
    var item = "{\"queue\":\"q\",\"payload\":\"%s\"}";
    var fits = item.formatted("12345678");
    var over = item.formatted("123456789");
    assertEquals(
        201, push(tenant, "{\"items\":[" + String.join(",", fits, fits, fits) + "]}").status());
    var refused = push(tenant, "{\"items\":[" + fits + "," + over + "]}");
    assertRefused(413, "payload_too_large", refused);
    assertTrue(refused.error().contains("item 1 is 11 bytes"), refused.error());
    assertRefused(
        413,
        "payload_too_large",
        push(tenant, "{\"items\":[" + String.join(",", fits, fits, fits, fits) + "]}"));
    assertRefused(
        413,
        "payload_too_large",
        client.post("/api/v1/push").as(tenant).chunked("{\"items\":[" + over + "]}").send());
    assertEquals(1, broker.seen().size());
  }

  @Test
  void aBodyOverTheCapIsRefusedWhetherItsLengthIsAnnouncedOrNot() {
    restart(Map.of("QUEEN_PROXY_MAX_BODY_BYTES", "100"));
    var tenant = state.tenant("bench");
    var body = "{\"items\":[" + " ".repeat(100) + "]}";
    assertRefused(413, "payload_too_large", push(tenant, body));
    assertRefused(
        413, "payload_too_large", client.post("/api/v1/push").as(tenant).chunked(body).send());
    // The broker must bound what the proxy does not inspect.
    assertEquals(200, client.post("/api/v1/ack").as(tenant).body(body).send().status());
  }

  @Test
  void theTwentySixthRequestOnFreeWaitsAndRefusalsDontDeepenTheDeficit() {
    var tenant = state.tenant("free");
    int granted = 0;
    EdgeClient.Response refused = null;
    long startNs = System.nanoTime();
    for (int i = 0; i < 60; i++) {
      var response = get(tenant, "/health");
      if (response.status() == 200) {
        granted++;
      } else {
        refused = response;
      }
    }
    double seconds = (System.nanoTime() - startNs) / 1e9;
    assertTrue(granted >= 25 && granted <= 26 + 5 * seconds, granted + " in " + seconds + " s");
    if (refused == null) {
      throw new AssertionError("60 requests in " + seconds + " s were all granted");
    }
    assertRefused(429, "rate_limited", refused);
    assertEquals("1", refused.header("retry-after"));
    Await.until("a token is back", () -> get(tenant, "/health").status() == 200);
  }

  @Test
  void inShadowModeTheRequestPassesAndIsNoted() {
    restart(Map.of("QUEEN_PROXY_ENFORCE", "false"));
    var tenant = state.tenant("free");
    for (int i = 0; i < 60; i++) {
      assertEquals(200, get(tenant, "/health").status());
    }
    assertEquals("false", get(tenant, "/health").header("ratelimit-enforced"));
    var metrics =
        new EdgeClient(proxy.adminPort()).get("/metrics/prometheus").host("x").send().text();
    assertTrue(
        metrics
            .lines()
            .anyMatch(
                line -> line.startsWith("queencell_proxy_would_block_total{limit=\"requests\"}")),
        metrics);
  }

  @Test
  void messagesAreCountedWhenPushedAndWhenDelivered() {
    var tenant = state.tenant("bench");
    state.overrides(tenant, "{\"max_msgs_per_sec\": 1, \"msgs_burst\": 10}");
    var three = "{\"items\":[{\"payload\":1},{\"payload\":2},{\"payload\":3}]}";
    assertEquals(201, push(tenant, three).status());
    broker.respondWith((ctx, seen) ->
        RecordingBroker.json(
            ctx, 200, "{\"messages\":[" + "{\"data\":1},".repeat(29) + "{\"data\":1}]}"));
    assertEquals(200, get(tenant, "/api/v1/pop/queue/q").status());
    var refused = push(tenant, three);
    assertRefused(429, "rate_limited", refused);
    int retryAfter = Integer.parseInt(refused.header("retry-after"));
    assertTrue(retryAfter > 15 && retryAfter <= 26, "7 - 30 of a burst of 10: " + retryAfter);
    assertEquals(201, statusOfPush(tenant, "{\"items\":[]}"), "no messages are always free");
  }

  @Test
  void theBytesOfAResponseCountAgainstTheByteRate() {
    var tenant = state.tenant("bench");
    state.overrides(tenant, "{\"max_bytes_per_sec\": 100}");
    broker.respondWith((ctx, _) -> RecordingBroker.json(ctx, 200, "{}" + " ".repeat(50_000)));

    assertEquals(200, get(tenant, "/api/v1/pop/queue/q").status());
    assertRefused(429, "rate_limited", get(tenant, "/api/v1/pop/queue/q"));
  }

  private int statusOfPush(TenantState.Tenant tenant, String body) {
    broker.respondWith((ctx, seen) -> RecordingBroker.json(ctx, 201, "[]"));
    return push(tenant, body).status();
  }

  @Test
  void aBrokenBodyOfKeysIsRefusedWithItsPlace() {
    var tenant = state.tenant("free");
    var response = client.post("/api/v1/kv").as(tenant).body("[{\"op\":\"get\",}]").send();
    assertEquals(400, response.status());
    assertTrue(response.text().contains("byte 13"), response.text());
  }

  @Test
  void aBrokenPushBodyIsTheBrokersToRefuse() {
    var tenant = state.tenant("free");
    broker.respondWith(
        (ctx, seen) -> RecordingBroker.json(ctx, 400, "{\"error\":\"bad body: x\"}"));
    var response = push(tenant, "{\"items\":[");
    assertEquals(400, response.status());
    assertEquals("{\"error\":\"bad body: x\"}", response.text());
  }

  @Test
  void retentionBeyondTheCeilingIsRefusedByName() {
    var tenant = state.tenant("bench");
    state.overrides(tenant, "{\"max_retention_seconds\": 100}");
    var refused = configure(tenant, "{\"queue\":\"q\",\"options\":{\"retentionSeconds\":101}}");
    assertRefused(403, "quota_exceeded", refused);
    assertTrue(refused.error().contains("retentionSeconds is 101"), refused.error());
    assertEquals(
        403, configure(tenant, "{\"queue\":\"q\",\"completedRetentionSeconds\":\"1e9\"}").status());
    assertEquals(200, configure(tenant, "{\"queue\":\"q\",\"retentionSeconds\":0}").status());
    assertEquals(200, configure(tenant, "{\"queue\":\"q\",\"retentionSeconds\":100}").status());
    var window = "{\"queue\":\"q\",\"options\":{\"dedupWindowSeconds\":%d}}";
    assertEquals(200, configure(tenant, window.formatted(604_800)).status());
    assertRefused(403, "quota_exceeded", configure(tenant, window.formatted(604_801)));
  }

  @ParameterizedTest
  @ValueSource(strings = {"retentionSeconds", "completedRetentionSeconds", "dedupWindowSeconds"})
  void aQueueMayKeepOrLowerARetentionBeyondTheCeiling(String option) {
    var tenant = state.tenant("bench");
    state.overrides(tenant, "{\"max_retention_seconds\": 100}");
    var body = "{\"queue\":\"%s\",\"options\":{\"%s\":%d}}";
    var stored = body.formatted("old", option, 900_000);
    broker.respondWith((ctx, seen) ->
        RecordingBroker.json(
            ctx,
            200,
            seen.pathAndQuery().endsWith("/queues/old?partitionLimit=1") ? stored : "{}"));
    assertEquals(200, configure(tenant, stored).status());
    assertEquals(200, configure(tenant, body.formatted("old", option, 800_000)).status());
    assertEquals(403, configure(tenant, body.formatted("old", option, 900_001)).status());
    assertEquals(403, configure(tenant, body.formatted("new", option, 900_000)).status());
  }

  private EdgeClient.Response configure(TenantState.Tenant tenant, String body) {
    return client.post("/api/v1/configure").as(tenant).body(body).send();
  }

  @Test
  void aFeatureThatThePlanLacksIsGatedBeforeAnybodyIsAsked() {
    var tenant = state.tenant("free");
    assertRefused(
        403, "feature_gated", client.post("/api/v1/traces").host(tenant.host()).body("{}").send());
    state.plan(tenant, "bench");
    Await.until(
        "the plan arrives",
        BY_THE_FEED,
        () -> client.post("/api/v1/traces").as(tenant).body("{}").send().status() == 200);
  }

  @Test
  void overridesTakeEffectAtOnce() throws Exception {
    var tenant = state.tenant("free");
    state.overrides(tenant, "{\"max_req_per_sec\": 0}");
    Await.until("a number wins", BY_THE_FEED, () -> get(tenant, "/health").status() == 429);
    assertEquals("60", get(tenant, "/health").header("retry-after"));
    state.overrides(tenant, "{\"max_req_per_sec\": null}");
    Await.until("null lifts it", BY_THE_FEED, () -> get(tenant, "/health").status() == 200);
    for (int i = 0; i < 40; i++) {
      assertEquals(200, get(tenant, "/health").status());
    }
    // A text can only come from somebody's own SQL: the plan's 5 per second stand.
    DATABASE.execute(
        "UPDATE queen_proxy.clusters SET limit_overrides = '{\"max_req_per_sec\": \"900\"}'"
            + " WHERE slug = '"
            + tenant.slug()
            + "'",
        "INSERT INTO queen_proxy.changes (kind, cluster_id, cluster_slug) SELECT 'cluster', id,"
            + " slug FROM queen_proxy.clusters WHERE slug = '"
            + tenant.slug()
            + "'");
    Await.until(
        "the plan's value stands",
        Duration.ofSeconds(20),
        () -> get(tenant, "/health").status() == 429);
  }
}

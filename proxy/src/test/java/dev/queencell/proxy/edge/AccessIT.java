package dev.queencell.proxy.edge;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertNotEquals;
import static org.junit.jupiter.api.Assertions.assertNull;
import static org.junit.jupiter.api.Assertions.assertTrue;

import dev.queencell.proxy.EdgeClient;
import dev.queencell.proxy.EdgeFixture;
import dev.queencell.proxy.RecordingBroker;
import dev.queencell.proxy.TenantState;
import dev.queencell.testsupport.Await;
import java.nio.charset.StandardCharsets;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.regex.Pattern;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

/** Tests access control with the real tenant state: hosts, keys, scopes, routes and statuses. */
class AccessIT extends EdgeFixture {
  private final RecordingBroker broker = bench.broker;

  @BeforeEach
  void startProxy() {
    broker.reset();
    restart(Map.of());
  }

  @ParameterizedTest
  @ValueSource(
      strings = {"nobody.queen.test", "queen", "127.0.0.1:80", "[::1]:80", "a_b.x", "NOBODY.x."})
  void atAHostThatNamesNoClusterTheKeyNamesIt(String host) {
    assertRefused(421, "cluster_unknown", client.get("/health").host(host).send());
    int wrongKey = client.get("/health").host(host).key("qk_x_unknown").send().status();
    assertEquals(host.endsWith(":80") ? 401 : 421, wrongKey);
    assertEquals(List.of(), broker.seen());
    for (var tenant : List.of(state.tenant("bench"), state.tenant("bench"))) {
      assertEquals(200, client.get("/health").host(host).key(tenant.key()).send().status());
      assertEquals(List.of(tenant.brokerTenantUuid()), broker.last().header("x-queen-tenant"));
    }
  }

  @Test
  void hostsAreReadByTheirFirstLabelWhateverTheCase() {
    var tenant = state.tenant("bench");
    var host = tenant.slug().toUpperCase(Locale.ROOT) + ".Anything.example.:99";
    assertEquals(200, client.get("/health").host(host).key(tenant.key()).send().status());
  }

  @Test
  void theDefaultClusterServesUnknownHosts() {
    var tenant = state.tenant("bench");
    restart(Map.of("QUEEN_PROXY_DEFAULT_CLUSTER", tenant.slug()));
    assertEquals(200, client.get("/health").host("nobody.x").key(tenant.key()).send().status());
  }

  @Test
  void onASharedHostTheKeyAloneNamesTheCluster() {
    var a = state.tenant("bench");
    var b = state.tenant("bench");
    restart(Map.of("QUEEN_PROXY_SHARED_HOSTS", "Queen.Example, other.example"));
    for (var tenant : List.of(a, b)) {
      var response = client.get("/health").host("queen.example.:6711").key(tenant.key()).send();
      assertEquals(200, response.status());
      assertEquals(List.of(tenant.brokerTenantUuid()), broker.last().header("x-queen-tenant"));
    }
    assertRefused(401, "unauthorized", client.get("/health").host("queen.example").send());
    assertRefused(
        401,
        "unauthorized",
        client.get("/health").host("queen.example").key("qk_x_unknown").send());
    assertRefused(
        403,
        "forbidden",
        client
            .get("/health")
            .host("queen.example")
            .key(a.key())
            .header("x-queen-act-cluster", a.slug())
            .send());
    // Every host of such a listener keeps its secrets from those without a key.
    assertRefused(401, "unauthorized", client.get("/health").host("nobody.x").send());
    assertEquals(200, client.get("/health").host("nobody.x").key(a.key()).send().status());
    assertEquals(200, client.get("/health").as(a).send().status());
    state.tenantStatus(a, "suspended");
    Await.until("the suspension arrives", () -> client.get("/health").as(a).send().status() == 403);
    assertRefused(401, "unauthorized", client.get("/health").host(a.host()).send());
    assertRefused(
        403, "cluster_suspended", client.get("/health").host("queen.example").key(a.key()).send());
  }

  @Test
  void aKeyOpensItsOwnClusterOnly() {
    var a = state.tenant("bench");
    var b = state.tenant("bench");
    var crossed = client.get("/health").host(b.host()).key(a.key()).send();
    assertRefused(403, "forbidden", crossed);
    assertEquals("key/cluster mismatch", crossed.error());
    assertRefused(
        403,
        "forbidden",
        client.post("/api/v1/push").as(a).header("X-Queen-Act-Cluster", a.slug()).body(ONE).send());
    assertEquals(List.of(), broker.seen());
  }

  @ParameterizedTest
  @ValueSource(
      strings = {
        "Bearer qk_live_0000000000000000000000000000000000000000000",
        "Bearer qk_",
        "Bearer eyJhbGciOiJIUzI1NiJ9.e30.x",
        "Basic cWs6eA==",
        "qk_live_raw",
        "Bearer",
      })
  void withoutALiveKeyThereIsNoWayIn(String authorization) {
    var tenant = state.tenant("bench");
    assertRefused(
        401,
        "unauthorized",
        client
            .get("/health")
            .host(tenant.host())
            .header("Authorization", authorization)
            .header("Cookie", "queen_session=" + tenant.key())
            .send());
    assertRefused(401, "unauthorized", client.get("/health").host(tenant.host()).send());
    assertEquals(List.of(), broker.seen());
  }

  @Test
  void aKeyMayDoWhatItsScopesSay() {
    var tenant = state.tenant("bench");
    var produce = state.key(tenant, "produce");
    var consume = state.key(tenant, "consume");
    var admin = state.key(tenant, "admin");
    var read = state.key(tenant, "read");
    assertStatus(201, tenant, produce, "POST", "/api/v1/push");
    assertStatus(403, tenant, produce, "GET", "/api/v1/pop/queue/q");
    assertStatus(403, tenant, produce, "GET", "/api/v1/resources/queues");
    assertStatus(200, tenant, produce, "POST", "/api/v1/transaction");
    assertStatus(403, tenant, consume, "POST", "/api/v1/push");
    assertStatus(204, tenant, consume, "GET", "/api/v1/pop/queue/q");
    assertStatus(200, tenant, consume, "POST", "/api/v1/ack");
    assertStatus(403, tenant, consume, "POST", "/api/v1/configure");
    assertStatus(200, tenant, admin, "POST", "/api/v1/configure");
    assertStatus(200, tenant, admin, "GET", "/api/v1/resources/queues");
    assertStatus(403, tenant, admin, "POST", "/api/v1/push");
    assertStatus(200, tenant, read, "GET", "/api/v1/resources/queues");
    assertStatus(403, tenant, read, "POST", "/api/v1/messages/p/t/retry");
    assertStatus(403, tenant, read, "DELETE", "/api/v1/resources/queues/q");
    assertStatus(200, tenant, read, "GET", "/api/v1/kv/ns/k");
    assertStatus(403, tenant, read, "PUT", "/api/v1/kv/ns/k");
    assertStatus(200, tenant, consume, "PUT", "/api/v1/kv/ns/k");
    var refused = client.get("/api/v1/resources/queues").host(tenant.host()).key(produce).send();
    assertEquals("missing_scope", refused.json().path("reason").asString());
    for (var key : List.of(produce, consume, admin, read)) {
      assertStatus(200, tenant, key, "GET", "/health");
    }
  }

  private void assertStatus(
      int expected, TenantState.Tenant tenant, String key, String method, String path) {
    var response = client.call(method, path).host(tenant.host()).key(key).body("{}").send();
    assertEquals(expected, response.status(), method + " " + path + ": " + response.text());
    if (expected == 403) {
      assertEquals("forbidden", response.code());
    }
  }

  @ParameterizedTest
  @CsvSource({
    "GET, /api/v1/pop?namespace=x, route_blocked",
    "GET, /metrics, route_blocked",
    "GET, /metrics/prometheus, route_blocked",
    "POST, /internal/api/notify, route_blocked",
    "GET, /api/v1/nonsense, no_such_route",
    "POST, /streams/v1/nonsense, no_such_route",
    "GET, /api/v1/system/maintenance, route_blocked",
    "GET, /api/v1/status, route_blocked",
    "GET, /api/v1/stats/refresh, no_such_route",
    "GET, /API/v1/pop/queue/q, no_such_route",
    "GET, /METRICS, no_such_route",
    "GET, //metrics, no_such_route",
    "GET, /metrics/, no_such_route",
    "GET, /api/v1/push/, no_such_route",
    "POST, /api/cp/keys, route_blocked",
    "GET, /api/edge/changes, no_such_route",
    "BREW, /health, no_such_route",
  })
  void whatIsNotForTenantsDoesNotExist(String method, String path, String code) {
    var tenant = state.tenant("bench");
    var response = client.call(method, path).as(tenant).send();
    assertTrue(
        (response.status() == 404 && response.code().equals(code)) || response.status() == 400,
        response.status() + " " + response.text());
    assertEquals(List.of(), broker.seen());
  }

  @ParameterizedTest
  @ValueSource(
      strings = {
        "/x/../metrics",
        "/api/v1/%2e%2e/%2e%2e/metrics",
        "/%6detrics",
        "/metrics;x=1",
        "/api/v1/status%2Fbuffers",
        "/./metrics",
        "/api\\v1\\status",
        "/%00",
      })
  void trickySpellingsNeverReachTheBroker(String path) {
    var tenant = state.tenant("bench");
    var response = client.get(path).as(tenant).send();
    assertTrue(
        response.status() == 404 || response.status() == 400, response.status() + " " + path);
    assertEquals(List.of(), broker.seen());
  }

  @Test
  void theBrokerHearsOfTheTenantFromTheProxyAlone() {
    var tenant = state.tenant("bench");
    var other = state.tenant("bench");
    var response =
        client
            .post("/api/v1/push?x=%20y&x=2")
            .as(tenant)
            .header("x-queen-tenant", other.brokerTenantUuid())
            .header("X-QUEEN-TENANT", "00000000-0000-0000-0000-000000000001")
            .header("Connection", "x-queen-tenant, x-private, keep-alive")
            .header("X-Private", "hop")
            .header("Cookie", "a=b")
            .header("Proxy-Authorization", "Basic x")
            .header("TE", "trailers")
            .header("x-queen-cp-token", "guess")
            .header("X-HTTP-Method-Override", "DELETE")
            .header("X-Request-Id", "kept")
            .header("Content-Type", "application/json")
            .body(ONE)
            .send();
    assertEquals(201, response.status());
    var seen = broker.last();
    assertEquals("/api/v1/push?x=%20y&x=2", seen.pathAndQuery());
    assertEquals(List.of(tenant.brokerTenantUuid()), seen.header("x-queen-tenant"));
    assertEquals(List.of("Bearer " + TenantState.CELL_SECRET), seen.header("authorization"));
    for (var gone :
        List.of(
            "cookie",
            "x-private",
            "proxy-authorization",
            "te",
            "x-queen-cp-token",
            "x-http-method-override")) {
      assertEquals(List.of(), seen.header(gone), gone);
    }
    assertEquals(List.of("kept"), seen.header("x-request-id"));
    assertEquals(List.of("application/json"), seen.header("content-type"));
    assertEquals(ONE, new String(seen.body(), StandardCharsets.UTF_8));
  }

  @Test
  void withoutTheTenantHeaderTheClientsIsStillTakenAway() {
    var tenant = state.tenant("bench");
    restart(Map.of("QUEEN_PROXY_TENANT_HEADER", "false"));
    client.get("/health").as(tenant).header("x-queen-tenant", "mine").send();
    assertEquals(List.of(), broker.last().header("x-queen-tenant"));
  }

  @Test
  void twoTenantsWithTheSameNamesStayApart() {
    var a = state.tenant("bench");
    var b = state.tenant("bench");
    push(a, ONE);
    assertEquals(List.of(a.brokerTenantUuid()), broker.last().header("x-queen-tenant"));
    push(b, ONE);
    assertEquals(List.of(b.brokerTenantUuid()), broker.last().header("x-queen-tenant"));
    assertNotEquals(a.brokerTenantUuid(), b.brokerTenantUuid());
  }

  @Test
  void aTenantInGraceConsumesButDoesNotPush() {
    var tenant = state.tenant("bench");
    state.tenantStatus(tenant, "grace");
    assertRefused(403, "push_blocked", push(tenant, ONE));
    assertEquals(204, get(tenant, "/api/v1/pop/queue/q").status());
    assertEquals(200, get(tenant, "/api/v1/resources/queues").status());
    state.tenantStatus(tenant, "active");
    Await.until("grace ends", BY_THE_FEED, () -> push(tenant, ONE).status() == 201);
  }

  @ParameterizedTest
  @CsvSource({"tenant, suspended", "tenant, deleting", "cluster, suspended", "cluster, deleting"})
  void aSuspendedClusterDoesNothing(String whose, String status) {
    var tenant = state.tenant("bench");
    assertEquals(200, get(tenant, "/health").status());
    if (whose.equals("tenant")) {
      state.tenantStatus(tenant, status);
    } else {
      state.clusterStatus(tenant, status);
    }
    Await.until("the status arrives", BY_THE_FEED, () -> get(tenant, "/health").status() == 403);
    assertRefused(403, "cluster_suspended", get(tenant, "/api/v1/pop/queue/q"));
    assertRefused(403, "cluster_suspended", push(tenant, ONE));
    assertRefused(403, "cluster_suspended", get(tenant, "/metrics"));
  }

  @Test
  void aRevokedKeyStopsBeforeItsCachedEntryExpires() {
    var tenant = state.tenant("bench");
    assertEquals(200, get(tenant, "/health").status());
    state.revoke(tenant);
    Await.until("the key is refused", BY_THE_FEED, () -> get(tenant, "/health").status() == 401);
  }

  @Test
  void aKeyThatWasAskedForTooEarlyWorksAsSoonAsItIsIssued() {
    var tenant = state.tenant("bench");
    assertEquals(401, client.get("/health").host(tenant.host()).key("qk_x_early").send().status());
    var key = state.key(tenant, "read");
    Await.until(
        "the key works",
        BY_THE_FEED,
        () -> client.get("/health").host(tenant.host()).key(key).send().status() == 200);
  }

  @Test
  void healthReportsHowTheProxyIsSetUp() {
    var health = client.get("/healthz").host("anything").send();
    assertEquals(
        "{\"enforce\":true,\"shared_hosts\":0,\"status\":\"ok\",\"tenant_header\":true}",
        health.text());
    restart(
        Map.of(
            "QUEEN_PROXY_ENFORCE",
            "false",
            "QUEEN_PROXY_TENANT_HEADER",
            "false",
            "QUEEN_PROXY_SHARED_HOSTS",
            "a.example,b.example"));
    assertEquals(
        "{\"enforce\":false,\"shared_hosts\":2,\"status\":\"ok\",\"tenant_header\":false}",
        client.get("/healthz").host("anything").send().text());
  }

  @Test
  void theProxysOwnNumbersAreOnTheAdminPortAndNameNobody() {
    var tenant = state.tenant("bench");
    get(tenant, "/health");
    var metrics = new EdgeClient(proxy.adminPort()).get("/metrics/prometheus").host("x").send();
    assertEquals(200, metrics.status());
    assertTrue(metrics.text().contains("queencell_proxy_requests_seconds_count"), metrics.text());
    assertTrue(metrics.text().contains("queencell_jvm_allocated_bytes_total"), metrics.text());
    assertTrue(metrics.text().contains("queencell_proxy_change_feed_connected 1.0"));
    var idAge = Pattern.compile("queencell_db_transaction_id_age\\{database=\"state\"} [1-9]");
    Await.value(
        "the ages in the tenant state's database are shown",
        () -> new EdgeClient(proxy.adminPort()).get("/metrics/prometheus").host("x").send().text(),
        idAge.asPredicate());
    assertFalse(metrics.text().contains(tenant.slug() + "\""), "no tenant is a label");
    assertNull(get(tenant, "/health").header("server"));
  }
}

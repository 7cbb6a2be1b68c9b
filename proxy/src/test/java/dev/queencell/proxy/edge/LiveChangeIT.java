package dev.queencell.proxy.edge;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertNull;
import static org.junit.jupiter.api.Assertions.assertTrue;

import dev.queencell.proxy.EdgeClient;
import dev.queencell.proxy.EdgeFixture;
import dev.queencell.proxy.FlakyBroker;
import dev.queencell.proxy.TenantState;
import dev.queencell.testsupport.Await;
import dev.queencell.testsupport.Ports;
import java.io.ByteArrayOutputStream;
import java.net.InetAddress;
import java.net.Socket;
import java.nio.charset.StandardCharsets;
import java.util.List;
import java.util.Map;
import java.util.function.IntSupplier;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Tests changes while requests are in flight, sign-in through the proxy, and request smuggling. */
class LiveChangeIT extends EdgeFixture {
  private static final String WAITING = "/api/v1/pop/queue/q?wait=true&timeout=60000";

  private int loginAttempts;

  @BeforeEach
  void startProxy() {
    bench.broker.reset();
    tenant = state.tenant("bench");
    proxy = bench.proxy(Map.of());
  }

  @ParameterizedTest
  @ValueSource(strings = {"revoked", "suspended"})
  void aPopThatWaitsEndsSoonWhenItMayNoLongerBeThere(String how) throws Exception {
    var other = state.tenant("bench");
    var otherPop = new EdgeClient(proxy.port()).get(WAITING).as(other).open();
    try (otherPop;
        var socket = call("GET", WAITING).open()) {
      Await.until("both wait", () -> bench.broker.parked() == 2);
      if (how.equals("revoked")) {
        state.revoke(tenant);
      } else {
        state.tenantStatus(tenant, "suspended");
      }
      Await.until("the broker is left", BY_THE_FEED, () -> bench.broker.left() == 1);
      var response = EdgeClient.read(socket.getInputStream(), "GET");
      assertEquals(how.equals("revoked") ? 401 : 403, response.status());
      assertEquals(how.equals("revoked") ? "unauthorized" : "cluster_suspended", response.code());
      assertEquals(1, bench.broker.parked(), "nobody else's pop ended");
    }
  }

  @Test
  void aConnectionRemembersItsTenantOnlyUntilSomethingChanges() throws Exception {
    var other = state.tenant("bench");
    var pop = "/api/v1/pop/queue/orders";
    var client = new EdgeClient(proxy.port());
    try (var socket = call("GET", pop).open()) {
      assertEquals(204, EdgeClient.read(socket.getInputStream(), "GET").status());
      IntSupplier status = () -> call("GET", pop).sendOver(socket).status();
      for (var odd :
          List.of(
              client.get(pop).host(other.host()).key(tenant.key()),
              client.get(pop).host(tenant.host()).key(other.key()),
              call("GET", pop).header("x-queen-act-cluster", other.slug()))) {
        assertEquals(204, status.getAsInt());
        assertEquals(403, odd.sendOver(socket).status());
      }
      state.overrides(tenant, "{\"max_groups\": 7}");
      Await.until(
          "the broker is told the new limit",
          BY_THE_FEED,
          () -> status.getAsInt() == 204 && groupsMaxTold().equals(List.of("7")));
      state.clusterStatus(tenant, "push_blocked");
      var push = call("POST", "/api/v1/push").body("{}");
      Await.until("pushes are blocked", BY_THE_FEED, () -> push.sendOver(socket).status() == 403);
      assertEquals(204, status.getAsInt());
      assertEquals(403, push.sendOver(socket).status());
      state.revoke(tenant);
      Await.until("the key has ended", BY_THE_FEED, () -> status.getAsInt() == 401);
    }
  }

  private static List<String> groupsMaxTold() {
    return bench.broker.last().header("x-queen-max-groups");
  }

  @Test
  void enforcementIsSwitchedLive() {
    state.overrides(tenant, "{\"max_req_per_sec\": 1, \"req_burst\": 0}");
    var push = "{\"items\":[{\"queue\":\"q\",\"payload\":1}]}";
    Await.until(
        "the cap is there", () -> call("POST", "/api/v1/push").body(push).send().status() == 403);
    try {
      state.enforce(false);
      Await.until("it is only noted", BY_THE_FEED, () -> !enforces());
      assertEquals(201, call("POST", "/api/v1/push").body(push).send().status());
      state.enforce(true);
      Await.until("it is enforced", BY_THE_FEED, this::enforces);
      assertEquals(403, call("POST", "/api/v1/push").body(push).send().status());
    } finally {
      state.enforce(null);
    }
    assertTrue(
        bench.number(
                "SELECT count(*) FROM queen_proxy.operations WHERE action LIKE '%settings%'"
                    + " OR action LIKE '%enforce%'")
            >= 2,
        "the switch is audited");
  }

  private boolean enforces() {
    return new EdgeClient(proxy.port())
        .get("/healthz")
        .host("x")
        .send()
        .json()
        .path("enforce")
        .asBoolean();
  }

  @Test
  void theTenantStateNamesTheInputsThatItIgnores() {
    assertNull(call("GET", "/api/v1/account").send().header("x-queen-ignored"));
    assertEquals("?a_b", call("GET", "/api/v1/account?a,b=1").send().header("x-queen-ignored"));
    var created =
        new EdgeClient(state.url().getPort())
            .post("/api/cp/bootstrap")
            .host("127.0.0.1")
            .header("x-queen-cp-token", TenantState.ADMIN_TOKEN)
            .body("{\"tenant_slug\":\"misspelt\",\"plna\":\"pro\",\"unset\":null}")
            .send();
    assertEquals("plna", created.header("x-queen-ignored"), created::text);
  }

  @Test
  void aCallWaitsForARestartOfTheTenantState() throws Exception {
    int port = Ports.free();
    try (var first = TenantState.start(DATABASE, port)) {
      restart(Map.of("QUEENCELL_STATE_URL", first.url().toString()));
      assertEquals(200, call("GET", "/api/v1/account").send().status());
    }
    try (var socket = call("GET", "/api/v1/account").open();
        var atUnknownHost =
            new EdgeClient(proxy.port()).get("/auth/login").host("unknown.queen.test").open();
        var _ = TenantState.start(DATABASE, port)) {
      var account = EdgeClient.read(socket.getInputStream(), "GET");
      assertEquals(200, account.status(), account::text);
      assertEquals(200, EdgeClient.read(atUnknownHost.getInputStream(), "GET").status());
    }
  }

  @Test
  void signInAndConsoleAreForwardedToTheTenantStateAndNeverToABroker() {
    var me = new EdgeClient(proxy.port()).get("/auth/me").host(tenant.host()).send();
    assertEquals(401, me.status(), me::text);
    var console = call("GET", "/api/console/overview").send();
    assertEquals(403, console.status(), console::text);
    assertFalse(console.text().contains("qk_"));
    var forged =
        new EdgeClient(proxy.port())
            .get("/api/console/overview")
            .host(tenant.host())
            .header("x-queen-edge-cluster", tenant.clusterId())
            .header("x-queen-edge-token", TenantState.EDGE_TOKEN)
            .send();
    assertEquals(401, forged.status(), forged::text);
    assertEquals(List.of(), bench.broker.seen());
  }

  @Test
  void aPersonWorksByCookieWithARoleUntilSigningOut() {
    var email = tenant.slug() + "@example.test";
    state.person(tenant, email, "a password of the test");
    var login =
        new EdgeClient(proxy.port())
            .post("/auth/login")
            .host(tenant.host())
            .header("Content-Type", "application/json")
            .body("{\"email\":\"%s\",\"password\":\"a password of the test\"}".formatted(email))
            .send();
    assertEquals(200, login.status(), login::text);
    var cookie = login.header("set-cookie").split(";", 2)[0];
    assertEquals(200, byCookie("GET", "/api/v1/resources/queues", cookie).send().status());
    assertEquals(List.of(), bench.broker.last().header("cookie"), "the broker sees no cookie");
    assertEquals(201, byCookie("POST", "/api/v1/push", cookie).body("{}").send().status());
    assertEquals(200, byCookie("GET", "/auth/me", cookie).send().status());
    assertEquals(200, byCookie("GET", "/api/console/overview", cookie).send().status());
    assertEquals(
        404, byCookie("GET", "/api/v1/status", cookie).send().status(), "the cell's own business");
    for (var link : List.of("/api/v1/resources/queues", "/%61pi/v1/pop/queue/orders")) {
      var followed = byCookie("GET", link, cookie).header("Sec-Fetch-Mode", "navigate");
      assertEquals(401, followed.send().status(), link);
    }
    assertEquals(
        401,
        byCookie("POST", "/api/v1/push", cookie)
            .header("Sec-Fetch-Site", "cross-site")
            .body("{}")
            .send()
            .status());
    var other = state.tenant("bench");
    assertEquals(
        403,
        new EdgeClient(proxy.port())
            .get("/api/v1/resources/queues")
            .host(other.host())
            .header("Cookie", cookie)
            .send()
            .status());
    byCookie("POST", "/auth/logout", cookie).body("{}").send();
    Await.until(
        "the session has ended",
        BY_THE_FEED,
        () -> byCookie("GET", "/api/v1/resources/queues", cookie).send().status() == 401);
  }

  @Test
  void tooManyLoginsAreRefusedAtOnce() {
    var email = tenant.slug() + "@throttle.test";
    state.person(tenant, email, "a password of the test");
    for (int i = 0; i < 10; i++) {
      assertEquals(401, login(email, "another password").status());
    }
    // The tenant-state service sets the time to retry; only the client waits for it.
    var refused = login(email, "a password of the test");
    assertEquals(429, refused.status(), refused::text);
    assertEquals("rate_limited", refused.code());
    assertEquals("60", refused.header("retry-after"));
  }

  private EdgeClient.Response login(String email, String password) {
    return new EdgeClient(proxy.port())
        .post("/auth/login")
        .host(tenant.host())
        // The left one is the client's claim, and may differ each time.
        .header("X-Forwarded-For", "198.51.100." + loginAttempts++ + ", 192.0.2.7")
        .header("Content-Type", "application/json")
        .body("{\"email\":\"%s\",\"password\":\"%s\"}".formatted(email, password))
        .send();
  }

  private EdgeClient.Call byCookie(String method, String path, String cookie) {
    return new EdgeClient(proxy.port())
        .call(method, path)
        .host(tenant.host())
        .header("Cookie", cookie);
  }

  @ParameterizedTest
  @ValueSource(
      strings = {
        "/auth/%2e%2e/api/edge/changes",
        "/auth/../edge/changes",
        "/auth//me",
        "/api/console/../../edge/changes",
        "/api/console/%2e%2e/x",
        "/api/edge/front/auth/me",
        "/Auth/Me",
      })
  void oddSpellingsOfSignInGoNowhere(String path) {
    var response = call("GET", path).send();
    assertTrue(
        response.status() == 404 || response.status() == 400 || response.status() == 200, path);
    for (var seen : bench.broker.seen()) {
      assertFalse(seen.pathAndQuery().contains("edge"), seen.pathAndQuery());
    }
  }

  @ParameterizedTest
  @ValueSource(
      strings = {
        "Content-Length: 4\r\nTransfer-Encoding: chunked",
        "Transfer-Encoding: chunked\r\nContent-Length: 4",
        "Content-Length: 4\r\nContent-Length: 40",
        "Transfer-Encoding: chunked, identity",
        "Transfer-Encoding: xchunked",
        "Transfer-Encoding : chunked",
        "Content-Length: +4",
        "Content-Length: -1",
        "Host: other.queen.test",
        "X-Fold: a\r\n b",
        " X-Space: a",
      })
  void aRequestThatTwoReadersCouldSplitDifferentlyNeverSmugglesASecondOne(String header)
      throws Exception {
    var smuggled =
        "GET /metrics HTTP/1.1\r\nHost: %s\r\nx-queen-tenant: forged\r\n\r\n"
            .formatted(tenant.host());
    var head =
        "POST /api/v1/ack HTTP/1.1\r\nHost: %s\r\nAuthorization: Bearer %s\r\n%s\r\n\r\n"
            .formatted(tenant.host(), tenant.key(), header);
    var bytes = new ByteArrayOutputStream();
    bytes.writeBytes((head + "0\r\n\r\n" + smuggled).getBytes(StandardCharsets.US_ASCII));
    try (var socket = new Socket(InetAddress.getLoopbackAddress(), proxy.port())) {
      socket.setSoTimeout(10_000);
      socket.getOutputStream().write(bytes.toByteArray());
      socket.shutdownOutput();
      socket.getInputStream().readAllBytes();
    }
    for (var seen : bench.broker.seen()) {
      assertEquals("/api/v1/ack", seen.pathAndQuery());
      assertEquals(List.of(tenant.brokerTenantUuid()), seen.header("x-queen-tenant"));
    }
  }

  @Test
  void aReadWhoseConnectionEndedSilentlyIsSentOnceMoreAndAPushWithoutAnIdIsNot() throws Exception {
    try (var flaky = new FlakyBroker()) {
      state.useBroker(flaky.port());
      Await.until("the new address is known", () -> call("GET", "/health").send().status() == 200);
      EdgeClient.onEverySelector(() -> call("GET", "/health").send());
      flaky.dropNext();
      assertEquals(200, call("GET", "/health").send().status());
      EdgeClient.onEverySelector(() -> call("GET", "/health").send());
      flaky.dropNext();
      assertEquals(200, call("HEAD", "/health").send().status());
      flaky.dropNext();
      var item = "{\"items\":[{\"queue\":\"q\",\"payload\":1}]}";
      var push = call("POST", "/api/v1/push").body(item).send();
      assertEquals(502, push.status());
      assertEquals("bad_gateway", push.code());
      assertEquals("1", push.header("retry-after"));
    } finally {
      state.useBroker(bench.broker.port());
    }
  }
}

package dev.queencell.proxy.upstream;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import dev.queencell.http.server.HttpServer;
import dev.queencell.proxy.EdgeBench;
import dev.queencell.proxy.EdgeClient;
import dev.queencell.proxy.ForwardingFixture;
import dev.queencell.proxy.RecordingBroker;
import dev.queencell.proxy.ScriptedBroker;
import dev.queencell.proxy.TenantState;
import dev.queencell.testsupport.Await;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CountDownLatch;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/**
 * Tests what tenants see when the broker or the tenant-state service is down, hangs or disconnects.
 */
@Tag(TenantState.OWN_PROCESS)
class OutageIT extends ForwardingFixture {
  @Test
  void aBrokerThatIsDownIsABadGateway() {
    broker.close();
    var response = call("POST", "/api/v1/push").body(ONE).send();
    assertEquals(502, response.status());
    assertEquals("bad_gateway", response.code());
    // Consumers of published libraries go on only if an error speaks of a timeout.
    assertEquals("upstream timeout: the broker can't be reached", response.error());
    assertEquals("1", response.header("retry-after"));
  }

  @Test
  void aBrokerThatStaysSilentTimesOut() {
    start(Map.of("QUEEN_PROXY_UPSTREAM_TIMEOUT_MS", "300"));
    var silence = new CountDownLatch(1);
    broker.respondWith((ctx, seen) -> silence.await());
    var response = call("GET", "/x").send();
    silence.countDown();
    assertEquals(504, response.status());
    assertEquals("upstream_timeout", response.code());
  }

  @Test
  void aWaitingPopMayTakeItsTimeoutAndTheMargin() throws Exception {
    start(
        Map.of(
            "QUEEN_PROXY_UPSTREAM_TIMEOUT_MS", "100",
            "QUEEN_PROXY_LONGPOLL_MAX_MS", "400",
            "QUEEN_PROXY_LONGPOLL_MARGIN_MS", "200"));
    long startNs = System.nanoTime();
    var response = call("GET", "/api/v1/pop/queue/q?wait=true&timeout=90000").send();
    long tookMs = Duration.ofNanos(System.nanoTime() - startNs).toMillis();
    assertEquals(504, response.status());
    assertTrue(tookMs >= 590, "gave up after " + tookMs + " ms");
  }

  @Test
  void aResponseThatBreaksOffNeverLooksComplete() throws Exception {
    for (var head :
        List.of(
            "HTTP/1.1 200 OK\r\nContent-Length: 1000000\r\n\r\npartial",
            "HTTP/1.1 200 OK\r\nTransfer-Encoding: chunked\r\n\r\n7\r\npartial\r\n")) {
      try (var raw = new ScriptedBroker(head)) {
        state.useBroker(raw.port());
        Await.until(
            "the proxy asks the new broker",
            () -> {
              var response = call("GET", "/x").send();
              return raw.requests() > 0
                  && (response.status() == 502
                      || (response.status() == 200 && !response.complete()));
            });
      }
    }
  }

  @Test
  void aShortResponseThatBreaksOffIsABadGateway() throws Exception {
    try (var raw = new ScriptedBroker("HTTP/1.1 200 OK\r\nContent-Length: 100\r\n\r\npartial")) {
      state.useBroker(raw.port());
      Await.until(
          "the proxy asks the new broker",
          () -> {
            int before = raw.requests();
            var response = call("GET", "/x").send();
            return raw.requests() > before && response.status() == 502;
          });
    }
  }

  @Test
  void aRequestUnderWhichTheBrokerBrokeOffTwiceIsNotSentAgain() {
    start(Map.of("QUEENCELL_PROXY_BROKER_WAIT_MS", "25000"));
    broker.respondWith((ctx, seen) -> {
      if (seen.pathAndQuery().equals("/api/v1/ack")) {
        HttpServer.cut(ctx);
      }
    });

    assertEquals(502, call("POST", "/api/v1/ack").body("{}").send().status());

    assertEquals(2, broker.seen().stream().filter(seen -> seen.method().equals("POST")).count());
    assertEquals(0, EdgeBench.metric(proxy, "queencell_proxy_broker_waits"));
  }

  @Test
  void aPushIsNeverSentTwice() throws Exception {
    // The broker reads the request and disconnects without a response.
    try (var raw = new ScriptedBroker("")) {
      state.useBroker(raw.port());
      Await.until("the proxy asks the new broker", () -> call("GET", "/x").send().status() == 502);
      int before = raw.requests();
      var response = call("POST", "/api/v1/push").body(ONE).send();
      assertEquals(502, response.status());
      assertTrue(raw.requests() <= before + 1);
    }
  }

  @Test
  void aBrokerThatWasRestartedIsNoErrorForTheNextRequest() {
    assertEquals(201, call("POST", "/api/v1/push").body(ONE).send().status());
    int port = broker.port();
    broker.close();
    broker = new RecordingBroker(port);
    // Its old connection rests dead in the pool for longer than one may unlooked at.
    long startNs = System.nanoTime();
    Await.until("it rested", () -> System.nanoTime() - startNs > 400_000_000L);
    assertEquals(201, call("POST", "/api/v1/push").body(ONE).send().status());
    assertEquals(1, broker.seen().size());
  }

  @Test
  void aPushWhoseClientLeavesWhileTheBrokerIsAwayIsNotSent() throws Exception {
    start(Map.of("QUEENCELL_PROXY_BROKER_WAIT_MS", "60000"));
    assertEquals(201, call("POST", "/api/v1/push").body(ONE).send().status());
    int port = broker.port();
    broker.close();
    for (var push :
        List.of(
            call("POST", "/api/v1/push").body(ONE), call("POST", "/api/v1/push").chunked(ONE))) {
      try (var socket = push.open()) {
        Await.until("it waits", () -> gauge("queencell_proxy_broker_waits").equals("1.0"));
        assertTrue(socket.isConnected());
      }
      Await.until("it is dropped", () -> gauge("queencell_proxy_broker_waits").equals("0.0"));
    }
    broker = new RecordingBroker(port);
    assertEquals(201, call("POST", "/api/v1/push").body(ONE).send().status());
    // A health check may have arrived too.
    assertEquals(1, broker.seen().stream().filter(seen -> seen.method().equals("POST")).count());
  }

  @Test
  void aHealthCheckWaitsForNoAbsentBrokerAndFindsItBack() {
    start(
        Map.of(
            "QUEENCELL_PROXY_BROKER_WAIT_MS",
            "600000",
            "QUEEN_PROXY_UPSTREAM_TIMEOUT_MS",
            "600000"));
    int port = broker.port();
    broker.close();
    assertEquals(502, call("GET", "/health").send().status());
    broker = new RecordingBroker(port);
    Await.until("the broker is healthy", () -> call("GET", "/health").send().status() == 200);
  }

  @Test
  void knownTenantsOutliveTheStateServiceAndRevokedKeysDont() {
    var revoked = state.tenant("bench");
    assertEquals(200, get(tenant).status());
    assertEquals(200, get(revoked).status());
    state.revoke(revoked);
    Await.until("the key is refused", () -> get(revoked).status() == 401);
    state.process().pause();
    try {
      long startNs = System.nanoTime();
      var known = get(tenant);
      assertEquals(200, known.status(), known::text);
      assertEquals(401, get(revoked).status());
      assertTrue(System.nanoTime() - startNs < 2_000_000_000L, "what is known needs no question");
      var unknown = client.get("/x").host("somebody.else").key(tenant.key()).send();
      assertEquals(502, unknown.status());
      assertEquals("bad_gateway", unknown.code());
      var scrape = new EdgeClient(proxy.adminPort()).get("/metrics/prometheus?tenants=all");
      assertEquals(200, scrape.host("x").send().status());
    } finally {
      state.process().resume();
    }
    assertEquals(200, client.get("/x").host("somebody.else").key(tenant.key()).send().status());
  }

  @Test
  void keysAreInNoLogAndInNoErrorBody() {
    var key = tenant.key();
    var bodies = new ArrayList<String>();
    bodies.add(client.get("/x").host("nobody").key(key + "x").send().text());
    bodies.add(client.get("/api/v1/pop").host(tenant.host()).key(key).send().text());
    bodies.add(client.get("/x").host(tenant.host()).key(key + "x").send().text());
    bodies.add(client.get("/x").host(state.tenant("bench").host()).key(key).send().text());
    bodies.add(
        client
            .get("/x")
            .host(tenant.host())
            .key(key)
            .header("x-queen-act-cluster", "x")
            .send()
            .text());
    broker.close();
    bodies.add(call("POST", "/api/v1/push").body(ONE).send().text());
    for (var body : bodies) {
      assertTrue(body.contains("\"code\""), body);
      assertFalse(body.contains("qk_"), body);
      assertFalse(body.contains(TenantState.CELL_SECRET), body);
    }
    assertFalse(String.join("\n", state.process().output()).contains(key));
    assertFalse(
        new EdgeClient(proxy.adminPort())
            .get("/metrics/prometheus")
            .host("x")
            .send()
            .text()
            .contains("qk_"));
  }

  private EdgeClient.Response get(TenantState.Tenant whose) {
    return client.get("/x").as(whose).send();
  }
}

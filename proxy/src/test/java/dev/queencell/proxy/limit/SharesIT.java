package dev.queencell.proxy.limit;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import dev.queencell.proxy.EdgeBench;
import dev.queencell.proxy.EdgeClient;
import dev.queencell.proxy.EdgeFixture;
import dev.queencell.testsupport.Await;
import java.io.IOException;
import java.net.InetAddress;
import java.net.Socket;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

/** Tests that a tenant that has reached its limits does not affect another tenant. */
@Timeout(120)
class SharesIT extends EdgeFixture {
  private static final String NO_REQUESTS = "{\"max_req_per_sec\": 0, \"req_burst\": 0}";

  private final List<Socket> sockets = new ArrayList<>();

  @BeforeEach
  void startProxy() {
    bench.broker.reset();
    restart(
        Map.of(
            "QUEEN_PROXY_ENFORCE", "true",
            "QUEENCELL_PROXY_MAX_CONNECTIONS", "32",
            "QUEEN_PROXY_METER_FLUSH_MS", "50"));
    tenant = state.tenant("bench");
  }

  @AfterEach
  void closeSockets() throws IOException {
    for (var socket : sockets) {
      socket.close();
    }
  }

  @Test
  void leakedConnectionsShutNobodyOut() throws IOException {
    var quiet = state.tenant("bench");
    for (int i = 0; i < 100; i++) {
      connect();
    }

    assertEquals(201, push(quiet, ONE).status());
    assertEquals(200, client.get("/live").host("x").send().status());
    assertTrue(gauge("connections_closed") >= 100 - 32);
  }

  @Test
  void clientsThatCloseLeaveNothingCounted() throws IOException {
    double freeBytes = gauge("body_free_bytes");
    connect();
    pop(connect());
    send(connect(), "GET /api/v1/pop/queue/q?wait=true", "");
    for (var call : List.of("POST /api/v1/push", "POST /api/v1/ack/batch")) {
      send(connect(), call, "Content-Length: 10000\r\n");
      send(connect(), call, "Content-Length: 1000000\r\n");
    }
    Await.until(
        "all are counted",
        () ->
            gauge("connections") == sockets.size()
                && gauge("parked_pops") == 1
                && gauge("body_free_bytes") < freeBytes);

    closeSockets();

    for (var name :
        List.of("connections", "parked_pops", "calls_running", "broker_connections_in_use")) {
      Await.until("no " + name, () -> gauge(name) == 0);
    }
    Await.until("the memory is back", () -> gauge("body_free_bytes") == freeBytes);
  }

  @Test
  void aConnectionBeyondThePlanServesItsRequestAndEnds() throws IOException {
    state.overrides(tenant, "{\"max_connections\": 2}");
    var kept = List.of(connect(), connect());
    for (var socket : kept) {
      assertEquals(null, pop(socket).header("connection"));
    }

    var third = connect();
    var response = pop(third);

    assertTrue(response.status() < 300, response::text);
    assertEquals("close", response.header("connection"));
    assertEquals(-1, third.getInputStream().read());
  }

  @Test
  void refusedConnectionsFarBeyondThePlanAreNeitherHeldNorKept() throws IOException {
    state.overrides(tenant, "{\"max_connections\": 1}");
    for (int i = 0; i < 2; i++) {
      send(connect(), "GET /api/v1/pop/queue/q?wait=true&timeout=90000", "");
    }
    Await.until("two connections are busy", () -> gauge("parked_pops") == 2);
    state.overrides(tenant, "{\"max_connections\": 1, \"max_req_per_sec\": 0, \"req_burst\": 0}");

    for (int i = 0; i < 40; i++) {
      assertRefused(429, "rate_limited", pop(connect()));
    }
    assertEquals(0, gauge("connections_closed"), "no sweep had to make room");

    // Each of these weighs as much as 62 small refusals.
    var large = "Content-Length: 8000000\r\nExpect: 100-continue\r\n";
    for (int i = 0; i < 8; i++) {
      assertEquals(4, response(send(connect(), "POST /api/v1/push", large)).status() / 100);
    }
    assertEquals(0, gauge("refusals_held"));
  }

  @Test
  void anIdleConnectionEndsAfterTheTimeThatIsSet() throws IOException {
    restart(Map.of("QUEENCELL_PROXY_IDLE_TIMEOUT_MS", "1000"));
    var idle = connect();
    idle.setSoTimeout(30_000);
    assertEquals(-1, idle.getInputStream().read());
  }

  @Test
  void whatOnlySettlesPassesAnEmptyBucketAndRefusalsAreCounted() {
    state.overrides(tenant, NO_REQUESTS);
    var ack = "{\"type\":\"ack\",\"transactionId\":\"t\"}";
    var push = "{\"type\":\"push\",\"queue\":\"q\",\"payload\":1}";

    for (var path : List.of("ack", "ack/batch", "lease/l/extend", "ephemeral/ack")) {
      assertEquals(200, post(path, "{}").status(), path);
    }
    assertEquals(200, post("transaction", operations(ack)).status());
    assertEquals(
        200, post("locks", operations("{\"op\":\"renew\"},{\"op\":\"release\"}")).status());
    assertRefused(403, "quota_exceeded", post("transaction", operations(ack + "," + push)));
    assertRefused(429, "rate_limited", post("locks", operations("{\"op\":\"acquire\"}")));

    var counted =
        "SELECT coalesce(sum(refusals), 0) FROM queen_proxy.refusal_minutes"
            + " WHERE reason = 'requests' AND cluster_id = '%s'".formatted(tenant.clusterId());
    Await.until("the refusals are counted", () -> bench.number(counted) == 2);
  }

  @Test
  void theBrokerIsSentTheBatchAndTheGroupsThatThePlanAllows() {
    state.overrides(tenant, "{\"max_msgs_per_sec\": 1, \"msgs_burst\": 7, \"max_groups\": 3}");

    call("GET", "/api/v1/pop/queue/q?batch=5000&autoAck=true")
        .header("x-queen-max-groups", "999")
        .send();

    var seen = bench.broker.seen().getLast();
    assertEquals("/api/v1/pop/queue/q?autoAck=true&batch=7", seen.pathAndQuery());
    assertEquals(List.of("3"), seen.header("x-queen-max-groups"));
  }

  @Test
  void aBodyThatIsRefusedUnreadTakesNothingFromTheByteRate() throws IOException {
    state.overrides(tenant, "{\"max_bytes_per_sec\": 1000}");
    var headers = "Content-Length: 60000000\r\nExpect: 100-continue\r\n";

    assertEquals(413, response(send(connect(), "POST /api/v1/push", headers)).status());
    assertEquals(201, push(tenant, ONE).status());
  }

  @Test
  void aKeyThatIsRevokedWhileItsPopPausesIsRefused() throws IOException {
    state.overrides(tenant, "{\"max_bytes_per_sec\": 1000}");
    assertEquals(201, push(tenant, ONE + " ".repeat(3_000)).status());
    var pop = send(connect(), "GET /api/v1/pop/queue/q?wait=true", "");

    state.revoke(tenant);

    assertRefused(401, "unauthorized", response(pop));
  }

  private static String operations(String list) {
    return "{\"operations\":[" + list + "]}";
  }

  private EdgeClient.Response post(String path, String body) {
    return call("POST", "/api/v1/" + path).body(body).send();
  }

  private Socket connect() throws IOException {
    sockets.add(new Socket(InetAddress.getLoopbackAddress(), proxy.port()));
    return sockets.getLast();
  }

  private EdgeClient.Response pop(Socket socket) throws IOException {
    return response(send(socket, "GET /api/v1/pop/queue/q", ""));
  }

  /** Sends the head of a request; each further header ends with its line end. */
  private Socket send(Socket socket, String call, String headers) throws IOException {
    var request =
        "%s HTTP/1.1\r\nHost: %s\r\nAuthorization: Bearer %s\r\n%s\r\n"
            .formatted(call, tenant.host(), tenant.key(), headers);
    socket.getOutputStream().write(request.getBytes(StandardCharsets.US_ASCII));
    return socket;
  }

  private static EdgeClient.Response response(Socket socket) throws IOException {
    return EdgeClient.read(socket.getInputStream(), "GET");
  }

  private double gauge(String name) {
    return EdgeBench.metric(proxy, "queencell_proxy_" + name);
  }
}

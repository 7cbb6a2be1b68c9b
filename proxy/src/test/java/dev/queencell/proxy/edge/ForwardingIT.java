package dev.queencell.proxy.edge;

import static org.junit.jupiter.api.Assertions.assertArrayEquals;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertNotEquals;
import static org.junit.jupiter.api.Assertions.assertNull;
import static org.junit.jupiter.api.Assertions.assertTrue;

import dev.queencell.api.targets.DueTarget;
import dev.queencell.http.server.HttpServer;
import dev.queencell.proxy.EdgeClient;
import dev.queencell.proxy.ForwardingFixture;
import dev.queencell.proxy.RecordingBroker;
import dev.queencell.testsupport.Await;
import java.io.IOException;
import java.net.InetAddress;
import java.net.Socket;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.Supplier;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/**
 * Tests how the proxy forwards requests and responses, also for clients that are slow or
 * disconnect.
 */
class ForwardingIT extends ForwardingFixture {
  @ParameterizedTest
  @ValueSource(ints = {0, 1, 1000, 65_536, 65_537, 3_000_000})
  void aResponseOfAnySizeComesThroughByteForByte(int bytes) {
    var body = randomBytes(bytes);
    for (boolean announced : new boolean[] {true, false}) {
      broker.respondWith((ctx, seen) -> {
        ctx.res().setContentType("application/octet-stream");
        if (announced) {
          ctx.res().setContentLength(bytes);
        }
        for (int i = 0; i < bytes; i += 50_000) {
          ctx.res().getOutputStream().write(body, i, Math.min(50_000, bytes - i));
          if (!announced) {
            ctx.res().getOutputStream().flush();
          }
        }
      });
      var response = call("GET", "/assets/x").send();
      assertEquals(200, response.status());
      assertTrue(response.complete());
      assertArrayEquals(body, response.body());
      assertEquals("application/octet-stream", response.header("content-type"));
    }
  }

  @ParameterizedTest
  @ValueSource(ints = {1, 1000, 65_536, 65_537, 3_000_000})
  void aRequestOfAnySizeComesThroughByteForByte(int bytes) {
    var body = randomBytes(bytes);
    assertEquals(200, call("POST", "/api/v1/ack").body(body).send().status());
    assertArrayEquals(body, broker.last().body());
    assertEquals(List.of(Integer.toString(bytes)), broker.last().header("content-length"));
  }

  @Test
  void theDeliverersPollsAskForUnansweredListingsUntilOneHasSucceeded() {
    Supplier<List<Boolean>> areFirst =
        () ->
            broker.seen().stream()
                .map(RecordingBroker.Seen::pathAndQuery)
                .filter(path -> path.startsWith(DueTarget.PATH))
                .map(path -> path.endsWith("&first=true"))
                .toList();
    broker.respondWith((ctx, _) ->
        HttpServer.json(
            ctx,
            areFirst.get().size() > 1 ? 200 : 503,
            "{\"targets\":[]}".getBytes(StandardCharsets.UTF_8)));
    start(Map.of("QUEENCELL_PROXY_TARGETS", "trusted"));

    var polls = Await.value("three polls", areFirst, seen -> seen.size() >= 3);
    assertEquals(List.of(true, true, false), polls.subList(0, 3));
  }

  @Test
  void aRequestInChunksComesThrough() {
    var text = "x".repeat(100_000);
    assertEquals(200, call("POST", "/api/v1/ack").chunked(text).send().status());
    assertEquals(text, new String(broker.last().body(), StandardCharsets.UTF_8));
    assertEquals(201, call("POST", "/api/v1/push").chunked(ONE).send().status());
    assertEquals(ONE, new String(broker.last().body(), StandardCharsets.UTF_8));
    assertEquals(List.of(Integer.toString(ONE.length())), broker.last().header("content-length"));
  }

  @Test
  void uploadsShareAConnection() {
    EdgeClient.onEverySelector(() -> call("POST", "/api/v1/ack").body("{}").send());
    var idle = gauge("queencell_proxy_broker_connections_idle");
    assertNotEquals("0.0", idle);
    for (int i = 0; i < 10; i++) {
      var text = Integer.toString(i).repeat(70_000);
      assertEquals(200, call("POST", "/api/v1/ack").chunked(text).send().status());
      assertEquals(200, call("POST", "/api/v1/ack").body(text).send().status());
      assertEquals(text, new String(broker.last().body(), StandardCharsets.UTF_8));
    }
    assertEquals(idle, gauge("queencell_proxy_broker_connections_idle"));
  }

  @Test
  void aPieceThatTheBrokerFlushesArrivesBeforeTheNextOne() throws Exception {
    var second = new CountDownLatch(1);
    broker.respondWith((ctx, seen) -> {
      ctx.res().getOutputStream().write("first".getBytes(StandardCharsets.UTF_8));
      ctx.res().getOutputStream().flush();
      second.await();
      ctx.res().getOutputStream().write("second".getBytes(StandardCharsets.UTF_8));
    });
    try (var socket = call("GET", "/x").open()) {
      var seen = new StringBuilder();
      var buffer = new byte[1000];
      while (seen.indexOf("first") < 0) {
        int read = socket.getInputStream().read(buffer);
        assertTrue(read > 0, seen::toString);
        seen.append(new String(buffer, 0, read, StandardCharsets.UTF_8));
      }
      second.countDown();
      while (seen.indexOf("second") < 0) {
        int read = socket.getInputStream().read(buffer);
        assertTrue(read > 0, seen::toString);
        seen.append(new String(buffer, 0, read, StandardCharsets.UTF_8));
      }
    }
  }

  @Test
  void anEmptyPopHasNeitherBodyNorLengthNorType() {
    var response = call("GET", "/api/v1/pop/queue/q").send();
    assertEquals(204, response.status());
    assertNull(response.header("content-length"));
    assertNull(response.header("transfer-encoding"));
    assertNull(response.header("content-type"));
  }

  @Test
  void statusAndHeadersAreTheBrokersAndHopsStayBehind() {
    broker.respondWith((ctx, seen) -> {
      ctx.res().setHeader("X-Kept", "1");
      ctx.res().addHeader("X-Twice", "a");
      ctx.res().addHeader("X-Twice", "b");
      ctx.res().setHeader("Keep-Alive", "timeout=5");
      ctx.res().setHeader("X-Hop", "1");
      ctx.res().addHeader("Connection", "x-hop");
      RecordingBroker.json(ctx, 507, "{\"error\":\"full\"}");
    });
    var response = call("GET", "/x").send();
    assertEquals(507, response.status());
    assertEquals("{\"error\":\"full\"}", response.text());
    assertEquals("1", response.header("x-kept"));
    assertEquals("a, b", response.header("x-twice"));
    assertNull(response.header("x-hop"));
    assertNull(response.header("keep-alive"));
    assertEquals("application/json", response.header("content-type"));
  }

  @Test
  void aHeadRequestHasALengthAndNoBody() {
    broker.respondWith((ctx, seen) -> ctx.res().setContentLength(42));
    var response = call("HEAD", "/x").send();
    assertEquals(200, response.status());
    assertEquals("42", response.header("content-length"));
    assertEquals("HEAD", broker.last().method());
  }

  @Test
  void aRefusedRequestHeadNamesItsLimit() {
    var large = "x".repeat(16_384);
    assertBadHead(call("GET", "/x?" + large).send(), 414, "at most 16384 bytes");
    assertBadHead(call("GET", "/x").header("X-Large", large).send(), 431, "at most 16384 bytes");
    assertBadHead(call("GET", "/x").header("Expect", "more").send(), 417, "only 100-continue");
    assertEquals(0, broker.seen().size());
  }

  private static void assertBadHead(EdgeClient.Response response, int status, String limit) {
    assertEquals(status, response.status());
    assertEquals("bad_request", response.code());
    assertTrue(response.error().contains(limit), response::text);
  }

  @Test
  void oneConnectionServesManyRequestsInARow() throws Exception {
    try (var socket = new Socket(InetAddress.getLoopbackAddress(), proxy.port())) {
      for (int i = 0; i < 20; i++) {
        var head =
            "POST /api/v1/push HTTP/1.1\r\nHost: %s\r\nAuthorization: Bearer %s\r\nContent-Length: %d\r\n\r\n"
                .formatted(tenant.host(), tenant.key(), ONE.length());
        socket.getOutputStream().write((head + ONE).getBytes(StandardCharsets.US_ASCII));
        assertEquals(201, EdgeClient.read(socket.getInputStream(), "POST").status());
      }
    }
    assertEquals(20, broker.seen().size());
  }

  @Test
  void aClientThatLeavesAmidAResponseTakesTheCallWithIt() throws Exception {
    var failed = new AtomicInteger();
    broker.respondWith((ctx, seen) -> {
      var piece = new byte[100_000];
      try {
        while (true) {
          ctx.res().getOutputStream().write(piece);
          ctx.res().getOutputStream().flush();
        }
      } catch (IOException e) {
        failed.incrementAndGet();
        throw e;
      }
    });
    errors.expect("failed");
    try (var socket = call("GET", "/x").open()) {
      assertTrue(socket.getInputStream().read() > 0);
    }
    Await.until("the broker's answer is cut", () -> failed.get() == 1);
  }

  @Test
  void aUploadThatBreaksOffIsNotTakenForComplete() throws Exception {
    try (var socket =
        call("POST", "/api/v1/ack").header("Content-Length", "1000000").body(new byte[0]).open()) {
      assertTrue(socket.isConnected());
    }
    assertEquals(200, call("GET", "/x").send().status());
    assertTrue(broker.seen().stream().noneMatch(seen -> seen.pathAndQuery().equals("/api/v1/ack")));
  }

  @Test
  void aBodyWithAChunkThatIsNoneIsItsClientsFault() throws Exception {
    for (var path : List.of("/api/v1/push", "/api/v1/ack")) {
      try (var socket = call("POST", path).header("Transfer-Encoding", "chunked").open()) {
        socket.getOutputStream().write("zz\r\n".getBytes(StandardCharsets.US_ASCII));
        assertEquals(400, EdgeClient.read(socket.getInputStream(), "POST").status(), path);
      }
    }
  }

  @Test
  void clientsThatAreSlowHoldUpNobody() throws Exception {
    var huge = new byte[8 * 1024 * 1024];
    broker.respondWith((ctx, seen) -> {
      ctx.res().setContentLength(huge.length);
      ctx.res().getOutputStream().write(huge);
    });
    var slow = new ArrayList<Socket>();
    try {
      for (int i = 0; i < 100; i++) {
        slow.add(call("POST", "/api/v1/ack").header("Content-Length", "100").open());
        slow.add(call("POST", "/api/v1/ack").header("Content-Length", "1000000").open());
        slow.add(call("GET", "/huge").open());
      }
      Await.until(
          "all that can reach the broker do",
          () ->
              broker.seen().stream().filter(seen -> seen.pathAndQuery().equals("/huge")).count()
                  == 100);
      broker.respondWith((ctx, seen) -> RecordingBroker.json(ctx, 200, "{}"));
      long startNs = System.nanoTime();
      assertEquals(200, call("GET", "/quick").send().status());
      assertTrue(System.nanoTime() - startNs < 10_000_000_000L, "it had to wait for the slow ones");
    } finally {
      for (var socket : slow) {
        socket.close();
      }
    }
  }

  private static byte[] randomBytes(int count) {
    var bytes = new byte[count];
    new Random(count).nextBytes(bytes);
    return bytes;
  }
}

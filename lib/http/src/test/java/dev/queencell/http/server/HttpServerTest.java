package dev.queencell.http.server;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import dev.queencell.http.RawClient;
import dev.queencell.http.link.AsyncClient;
import dev.queencell.http.selector.ClientProbes;
import dev.queencell.platform.HttpProblem;
import io.javalin.config.RoutesConfig;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.Socket;
import java.net.SocketException;
import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpRequest.BodyPublishers;
import java.net.http.HttpResponse;
import java.net.http.HttpResponse.BodyHandlers;
import java.nio.channels.ServerSocketChannel;
import java.nio.charset.Charset;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.TimeUnit;
import java.util.function.Consumer;
import java.util.zip.DeflaterOutputStream;
import java.util.zip.GZIPOutputStream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

class HttpServerTest {
  private static final int BODY_BYTES_MAX = 1_000;
  private static final int ROUNDS = 20;
  private static final CountDownLatch NEVER = new CountDownLatch(1);

  private static void routes(RoutesConfig routes, CountDownLatch entered) {
    routes.post("/echo", ctx -> HttpServer.json(ctx, 200, HttpServer.body(ctx, BODY_BYTES_MAX)));
    routes.get(
        "/busy",
        ctx -> {
          throw new HttpProblem(429, "too busy", "rate_limited", 7);
        });
    routes.get(
        "/broken",
        ctx -> {
          throw new IllegalArgumentException("a secret of the house");
        });
    routes.get(
        "/stuck",
        ctx -> {
          entered.countDown();
          NEVER.await();
        });
  }

  private static HttpServer start(long stopTimeoutMs) {
    return HttpServer.start("127.0.0.1", 0, stopTimeoutMs, r -> routes(r, new CountDownLatch(1)));
  }

  private static HttpResponse<String> send(HttpRequest.Builder request)
      throws IOException, InterruptedException {
    try (var http = HttpClient.newHttpClient()) {
      return http.send(request.build(), BodyHandlers.ofString());
    }
  }

  private static HttpRequest.Builder to(HttpServer server, String path) {
    return HttpRequest.newBuilder(
        URI.create("http://127.0.0.1:%d%s".formatted(server.port(), path)));
  }

  @Test
  void aBodyWithinTheCapComesWholeAndOneBeyondItIsRefused() throws Exception {
    try (var server = start(100)) {
      var fits = "x".repeat(BODY_BYTES_MAX);
      assertEquals(fits, send(to(server, "/echo").POST(BodyPublishers.ofString(fits))).body());
      var announced = send(to(server, "/echo").POST(BodyPublishers.ofString(fits + "x")));
      assertEquals(413, announced.statusCode());
      assertTrue(announced.body().contains("\"code\":\"payload_too_large\""), announced.body());
      var chunked =
          send(
              to(server, "/echo")
                  .POST(BodyPublishers.fromPublisher(BodyPublishers.ofString(fits + "x"))));
      assertEquals(413, chunked.statusCode());
    }
  }

  @Test
  void aChunkThatIsNoneIsTheClientsFault() throws Exception {
    try (var server = start(100);
        var client = new RawClient(server.port())) {
      client.send("POST /echo HTTP/1.1\r\nHost: x\r\nTransfer-Encoding: chunked\r\n\r\nzz\r\n");
      assertEquals("HTTP/1.1 400 Bad Request", client.line());
    }
  }

  @Test
  void theResponseToAMalformedRequestAnnouncesThatItsConnectionEnds() throws Exception {
    var host = " HTTP/1.1\r\nHost: x\r\n";
    var malformed =
        List.of(
            "GET /" + "a".repeat(20_000) + host,
            "GET /a%00" + host,
            "GET /a%zz" + host,
            "GET /../a" + host,
            "GET /a b" + host,
            "GET /a HTTP/7.0\r\n",
            "GET /a HTTP/1.1\r\n",
            "GET /a" + host + "A: " + "b".repeat(20_000) + "\r\n",
            "GET /a" + host + "A : b\r\n",
            "POST /echo" + host + "Expect: x\r\n",
            "POST /echo" + host + "Content-Length: -1\r\n",
            "POST /echo" + host + "Transfer-Encoding: chunked\r\n\r\nzz");
    try (var server = start(100)) {
      var unannounced = new ArrayList<String>();
      for (var request : malformed) {
        try (var client = new RawClient(server.port())) {
          client.send(request + "\r\n");
          var status = client.line();
          client.body();
          if (!client.isEnding()) {
            unannounced.add(
                status + " for " + request.substring(0, Math.min(60, request.length())));
          }
        }
      }
      assertEquals(List.of(), unannounced);
    }
  }

  private static HttpResponse<String> echo(
      HttpServer server, String header, String value, byte[] body) throws Exception {
    var request = to(server, "/echo").header(header, value);
    return send(request.POST(BodyPublishers.ofByteArray(body)));
  }

  private static byte[] packed(String text, boolean gzip) throws IOException {
    var packed = new ByteArrayOutputStream();
    try (var out = gzip ? new GZIPOutputStream(packed) : new DeflaterOutputStream(packed)) {
      out.write(text.getBytes(StandardCharsets.UTF_8));
    }
    return packed.toByteArray();
  }

  @Test
  void aPackedBodyIsUnpackedWithinTheCap() throws Exception {
    try (var server = start(100)) {
      var text = "{\"é\":" + "7".repeat(900) + "}";
      var gzip = packed(text, true);
      assertEquals(text, echo(server, "Content-Encoding", "gzip", gzip).body());
      assertEquals(text, echo(server, "Content-Encoding", "Deflate", packed(text, false)).body());
      assertEquals(
          text,
          echo(server, "Content-Encoding", "identity", text.getBytes(StandardCharsets.UTF_8))
              .body());
      for (var encoding : new String[] {"gzip", "deflate"}) {
        var empty = echo(server, "Content-Encoding", encoding, new byte[0]);
        assertEquals(200, empty.statusCode(), encoding);
      }
      var large = packed("0".repeat(50_000_000), true);
      assertEquals(413, echo(server, "Content-Encoding", "gzip", large).statusCode());
      var cut = echo(server, "Content-Encoding", "gzip", Arrays.copyOf(gzip, gzip.length - 9));
      assertEquals(400, cut.statusCode());
      assertEquals("{\"error\":\"bad body: it can't be decompressed as gzip\"}", cut.body());
      assertEquals(
          400,
          echo(server, "Content-Encoding", "gzip", text.getBytes(StandardCharsets.UTF_8))
              .statusCode());
      var unknown = echo(server, "Content-Encoding", "br", gzip);
      assertEquals(415, unknown.statusCode());
      assertTrue(unknown.body().contains("it takes gzip or deflate"), unknown.body());
    }
  }

  @Test
  void textInAnotherCharsetIsReadAsItWasMeant() throws Exception {
    try (var server = start(100)) {
      var text = "\"Grüße €😀\"";
      for (var charset : new String[] {"UTF-8", "utf-16", "\"UTF-16LE\""}) {
        var bytes = text.getBytes(Charset.forName(charset.replace("\"", "")));
        var type = "application/json; charset=" + charset;
        assertEquals(text, echo(server, "Content-Type", type, bytes).body(), charset);
      }
      var unknown = echo(server, "Content-Type", "application/json;charset=klingon", new byte[1]);
      assertEquals(415, unknown.statusCode());
      var utf8 = "\"”\"".getBytes(StandardCharsets.UTF_8);
      var wrong = echo(server, "Content-Type", "application/json; charset=windows-1252", utf8);
      assertEquals(400, wrong.statusCode());
      assertTrue(wrong.body().contains("a byte that is not windows-1252"), wrong.body());
    }
  }

  @Test
  void aRequestIsRoutedByTheMethodThatItWasSentWith() throws Exception {
    try (var server = start(100)) {
      var response = send(to(server, "/busy").header("X-HTTP-Method-Override", "DELETE"));
      assertEquals(429, response.statusCode());
    }
  }

  /** A stopping server's response to a request that comes too late. */
  private static HttpResponse<String> tooLate(AsyncClient client) throws Exception {
    var entered = new CountDownLatch(1);
    var mayEnd = new CountDownLatch(1);
    var server =
        HttpServer.start(
            Listener.on("127.0.0.1", 0),
            10_000,
            routes ->
                routes.get(
                    "/slow",
                    ctx -> {
                      entered.countDown();
                      mayEnd.await();
                    }),
            new HttpServer.Async(null, null, client));
    try (var slow = new RawClient(server.port())) {
      slow.send("GET /slow HTTP/1.1\r\nHost: x\r\n\r\n");
      entered.await();
      var stopping = Thread.ofVirtual().start(server::close);
      HttpResponse<String> response;
      do {
        response = send(to(server, "/none"));
      } while (response.statusCode() == 404);
      mayEnd.countDown();
      stopping.join();
      return response;
    }
  }

  @Test
  void onlyForwardersLearnWhatBecameOfARequest() throws Exception {
    var ofBroker = tooLate(null);
    assertEquals(503, ofBroker.statusCode());
    assertEquals("no", ofBroker.headers().firstValue(HttpProblem.DONE_HEADER).orElseThrow());
    var ofEdge = tooLate(new AsyncClient(false));
    assertEquals(503, ofEdge.statusCode());
    assertTrue(ofEdge.headers().firstValue(HttpProblem.DONE_HEADER).isEmpty());
  }

  @Test
  void aRefusalHasOneShapeAndAFaultRevealsNothing() throws Exception {
    try (var server = start(100)) {
      var refusal = send(to(server, "/busy"));
      assertEquals(429, refusal.statusCode());
      assertEquals("{\"error\":\"too busy\",\"code\":\"rate_limited\"}", refusal.body());
      assertEquals("7", refusal.headers().firstValue("Retry-After").orElseThrow());
      assertEquals("application/json", refusal.headers().firstValue("Content-Type").orElseThrow());
      var fault = send(to(server, "/broken"));
      assertEquals(500, fault.statusCode());
      assertEquals("{\"error\":\"internal error\",\"code\":\"internal\"}", fault.body());
    }
  }

  @Test
  @Timeout(120)
  void afterAHandOverIdleConnectionsEndAndARequestThatHasBegunIsServed() throws Exception {
    try (var listener = Listener.bind("127.0.0.1", 0);
        var server =
            HttpServer.start(
                new Listener(listener, null, ClientProbes.DEFAULT),
                50,
                r -> routes(r, NEVER),
                HttpServer.Async.NONE);
        var idle = new Socket(InetAddress.getLoopbackAddress(), server.port());
        var busy = new Socket(InetAddress.getLoopbackAddress(), server.port())) {
      idle.setSoTimeout(30_000);
      busy.getOutputStream()
          .write("POST /echo HTTP/1.1\r\nHost: a\r\n".getBytes(StandardCharsets.US_ASCII));
      while (server.connector().clients().count() < 2) {
        Thread.sleep(1);
      }
      server.connector().shareListener();
      server.handOver();
      var draining = Thread.startVirtualThread(() -> server.drain(60_000));

      assertEquals(-1, idle.getInputStream().read());
      assertTrue(draining.isAlive());
      busy.getOutputStream()
          .write("Content-Length: 2\r\n\r\n{}".getBytes(StandardCharsets.US_ASCII));
      var response = new String(busy.getInputStream().readAllBytes(), StandardCharsets.US_ASCII);
      assertTrue(response.startsWith("HTTP/1.1 200") && response.endsWith("{}"), response);
      assertTrue(draining.join(Duration.ofSeconds(30)));
    }
  }

  @Test
  void stoppingCutsWhatIsStillRunningAtTheDeadline() throws Exception {
    var entered = new CountDownLatch(1);
    var server = HttpServer.start("127.0.0.1", 0, 50, r -> routes(r, entered));
    try (var http = HttpClient.newHttpClient()) {
      var response = http.sendAsync(to(server, "/stuck").build(), BodyHandlers.ofString());
      assertTrue(entered.await(20, TimeUnit.SECONDS));
      server.close();
      assertThrows(ExecutionException.class, () -> response.get(20, TimeUnit.SECONDS));
    }
  }

  @Test
  void aServerThatStopsLeavesNobodyWaiting() throws Exception {
    for (int round = 0; round < ROUNDS; round++) {
      var server = start(100);
      var address = new InetSocketAddress(InetAddress.getLoopbackAddress(), server.port());
      var sockets = new ArrayList<Socket>();
      var client = Thread.ofVirtual().start(() -> connectUntilRefused(address, sockets));
      server.close();
      client.join();
      for (var socket : sockets) {
        try (socket) {
          socket.setSoTimeout(20_000);
          // A client that sends nothing does not always notice that the listener has closed.
          socket
              .getOutputStream()
              .write("GET /x HTTP/1.1\r\n\r\n".getBytes(StandardCharsets.UTF_8));
          assertEquals(-1, socket.getInputStream().read());
        } catch (SocketException reset) {
          assertFalse(reset.getMessage().isEmpty());
        }
      }
    }
  }

  private static void connectUntilRefused(InetSocketAddress address, List<Socket> sockets) {
    while (true) {
      var socket = new Socket();
      try {
        socket.connect(address);
        sockets.add(socket);
      } catch (IOException refused) {
        return;
      }
    }
  }

  @Test
  void aRequestSentBeforeTheServerHasStartedIsServedByIt() throws Exception {
    var socket = Listener.bind("127.0.0.1", 0);
    int port = ((InetSocketAddress) socket.getLocalAddress()).getPort();
    try (var early = new RawClient(port)) {
      early.send("GET /early HTTP/1.1\r\nHost: x\r\n\r\n");
      Consumer<RoutesConfig> routes =
          r -> r.get("/early", ctx -> HttpServer.json(ctx, 200, new byte[] {'1'}));
      try (var server =
          HttpServer.start(
              new Listener(socket, null, ClientProbes.DEFAULT),
              100,
              routes,
              HttpServer.Async.NONE)) {
        assertEquals("1", early.body());
        assertEquals(port, server.port());
      }
    }
  }

  @Test
  void moreClientsThanTheAcceptQueueHoldsWaitForTheStart() throws Exception {
    var socket =
        ServerSocketChannel.open()
            .bind(new InetSocketAddress(InetAddress.getLoopbackAddress(), 0), 5);
    int port = ((InetSocketAddress) socket.getLocalAddress()).getPort();
    var clients = new ArrayList<RawClient>();
    try (var early = new EarlyAcceptor(socket, 12)) {
      for (int i = 0; i < 15; i++) {
        clients.add(new RawClient(port));
        clients.getLast().send("GET /early HTTP/1.1\r\nHost: x\r\n\r\n");
      }
      var accepted = early.finish();
      assertTrue(accepted.size() <= 12, "the others wait in the kernel's queue");
      var listener =
          new Listener(socket, null, ClientProbes.DEFAULT, new ConnectionShares(100), accepted);
      Consumer<RoutesConfig> routes =
          r -> r.get("/early", ctx -> HttpServer.json(ctx, 200, new byte[] {'1'}));
      try (var _ = HttpServer.start(listener, 100, routes, HttpServer.Async.NONE)) {
        for (var client : clients) {
          assertEquals("1", client.body());
        }
      }
    } finally {
      for (var client : clients) {
        client.close();
      }
    }
  }

  @Test
  void aTakenPortIsSaidInOneLine() {
    try (var first = start(100)) {
      var refusal =
          assertThrows(
              IllegalStateException.class,
              () -> HttpServer.start("127.0.0.1", first.port(), 100, r -> {}).close());
      assertTrue(
          refusal.getMessage().startsWith("can't listen on 127.0.0.1:" + first.port()),
          refusal.getMessage());
    }
  }

  @Test
  void aBodyInAnotherCharsetThatBreaksOffIsNotCalledBadlyPacked() throws Exception {
    try (var server = start(100);
        var socket = new Socket(InetAddress.getLoopbackAddress(), server.port())) {
      var request =
          "POST /echo HTTP/1.1\r\nHost: a\r\nContent-Length: 9\r\n"
              + "Content-Type: application/json; charset=latin1\r\n\r\n[1,";
      socket.getOutputStream().write(request.getBytes(StandardCharsets.UTF_8));
      socket.shutdownOutput();
      var response = new String(socket.getInputStream().readAllBytes(), StandardCharsets.UTF_8);
      assertTrue(
          response.contains("bad body: the connection closed before the body was complete"),
          response);
    }
  }
}

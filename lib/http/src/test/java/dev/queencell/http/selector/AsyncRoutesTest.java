package dev.queencell.http.selector;

import static java.util.stream.Collectors.joining;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import dev.queencell.http.RawClient;
import dev.queencell.http.server.ConnectionExchange;
import dev.queencell.http.server.HttpServer;
import dev.queencell.http.server.Listener;
import dev.queencell.platform.HttpProblem;
import java.net.InetAddress;
import java.net.Socket;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.util.Arrays;
import java.util.concurrent.BlockingQueue;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.Executors;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.concurrent.TimeUnit;
import java.util.stream.IntStream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

/** Tests routes that are served without a request thread, byte by byte over sockets. */
@Timeout(60)
class AsyncRoutesTest {
  private static final int PIPELINED = 500;

  private final BlockingQueue<AsyncExchange> begun = new LinkedBlockingQueue<>();
  private final CountDownLatch gone = new CountDownLatch(1);
  private final CountDownLatch broken = new CountDownLatch(1);
  private final CountDownLatch slowEntered = new CountDownLatch(1);
  private final CountDownLatch slowMayEnd = new CountDownLatch(1);
  private HttpServer server;

  @BeforeEach
  void start() {
    server =
        HttpServer.start(
            Listener.on("127.0.0.1", 0),
            10_000,
            routes -> {
              routes.post("/echo", ctx -> HttpServer.json(ctx, 200, HttpServer.body(ctx, 1 << 20)));
              routes.get(
                  "/slow",
                  ctx -> {
                    slowEntered.countDown();
                    slowMayEnd.await();
                    HttpServer.json(ctx, 200, ascii("\"slow\""));
                  });
              routes.get("/route", ctx -> HttpServer.json(ctx, 200, ascii("\"route\"")));
            },
            new HttpServer.Async(this::begin, null, null));
  }

  @Test
  void theEndOfAClientIsNoticedWhileNobodyWatchesIt() throws Exception {
    var client = new RawClient(server.port());
    client.send("GET /glance HTTP/1.1\r\nHost: x\r\n\r\n");
    var exchange = begun.take();
    client.close();
    assertTrue(gone.await(30, TimeUnit.SECONDS));
    exchange.abandon();
  }

  @Test
  void theEndOfAClientIsNoticedBehindItsLastBytesAndItsRequestGetsNoErrorPage() throws Exception {
    try (var client = new Socket(InetAddress.getLoopbackAddress(), server.port())) {
      client.getOutputStream().write(ascii("GET /glance HTTP/1.1\r\nHost: x\r\n\r\n"));
      var exchange = begun.take();
      // As the alert with which a client of TLS closes.
      client.getOutputStream().write('\n');
      client.shutdownOutput();
      assertTrue(gone.await(30, TimeUnit.SECONDS));
      exchange.abandon();
      assertEquals(-1, client.getInputStream().read());
    }
  }

  @AfterEach
  void stop() {
    server.close();
  }

  private boolean begin(AsyncExchange exchange) {
    switch (exchange.path()) {
      case "/later" -> begun.add(exchange);
      case "/glance" -> {
        exchange.watch(gone::countDown);
        begun.add(exchange);
      }
      case "/now" -> exchange.send(new HttpProblem(418, exchange.query(), null));
      case "/soon" -> exchange.execute(() -> respond(exchange, exchange.query()));
      case "/echo" -> {
        if (exchange.bodyBytes() < 0) {
          return false;
        }
        exchange.readBody(
            (int) exchange.bodyBytes(),
            body -> exchange.send(200, body, body.length, () -> {}),
            () -> {
              broken.countDown();
              exchange.abandon();
            });
      }
      default -> {
        return false;
      }
    }
    return true;
  }

  private static void respond(AsyncExchange exchange, String text) {
    var body = ascii('"' + text + '"');
    exchange.send(200, body, body.length, () -> {});
  }

  @Test
  void whatIsBegunGetsItsResponseLaterFromAnotherThread() throws Exception {
    try (var client = new RawClient(server.port())) {
      client.send("GET /later?a HTTP/1.1\r\nHost: x\r\n\r\n");
      respond(begun.take(), "late");
      assertEquals("\"late\"", client.body());
    }
  }

  @Test
  void everyOtherRequestOfTheConnectionTakesTheRoutes() throws Exception {
    try (var client = new RawClient(server.port())) {
      for (int i = 0; i < 3; i++) {
        client.send("GET /soon?" + i + " HTTP/1.1\r\nHost: x\r\n\r\n");
        assertEquals("\"" + i + '"', client.body());
        client.send("GET /route HTTP/1.1\r\nHost: x\r\n\r\n");
        assertEquals("\"route\"", client.body());
      }
    }
  }

  @Test
  void requestsThatComeInOnePieceAreServedInTheirOrder() throws Exception {
    for (var path : new String[] {"/soon", "/now"}) {
      try (var client = new RawClient(server.port())) {
        var all = new StringBuilder();
        for (int i = 0; i < PIPELINED; i++) {
          all.append("GET ").append(path).append('?').append(i);
          all.append(" HTTP/1.1\r\nHost: x\r\n\r\n");
        }
        client.send(all.toString());
        for (int i = 0; i < PIPELINED; i++) {
          var body = client.body();
          assertTrue(body.contains("\"" + i + '"'), path + " " + i + ": " + body);
        }
      }
    }
  }

  @Test
  void aRequestThatComesBeforeTheResponseToTheLastOneIsTakenAfterIt() throws Exception {
    try (var client = new RawClient(server.port())) {
      client.send("GET /later?0 HTTP/1.1\r\nHost: x\r\n\r\n");
      for (int i = 0; i < 20; i++) {
        var exchange = begun.take();
        // In two pieces, the first of which the selector sees while nobody wants to read.
        client.send("GET /later?" + (i + 1));
        client.send(" HTTP/1.1\r\nHost: x\r\n\r\n");
        assertEquals(0, begun.size(), "taken before its turn");
        respond(exchange, exchange.query());
        assertEquals("\"" + i + '"', client.body());
      }
      // The server's stop would wait for it.
      begun.take().abandon();
    }
  }

  @Test
  void responsesThatAreGivenTogetherAllComeThoughOneFails() throws Exception {
    try (var one = new RawClient(server.port());
        var other = new RawClient(server.port())) {
      one.send("GET /later?1 HTTP/1.1\r\nHost: x\r\n\r\n");
      var first = begun.take();
      other.send("GET /later?2 HTTP/1.1\r\nHost: x\r\n\r\n");
      var second = begun.take();
      HttpServer.together(() -> {
        first.execute(() -> {
          throw new IllegalStateException("meant to fail");
        });
        first.execute(() -> respond(first, "1"));
        HttpServer.together(() -> second.execute(() -> respond(second, "2")));
      });
      assertEquals("\"1\"", one.body());
      assertEquals("\"2\"", other.body());
    }
  }

  @Test
  void aLongResponseToASlowReaderComesWholeAndTheConnectionGoesOn() throws Exception {
    try (var client = new RawClient(server.port())) {
      for (int i = 0; i < 3; i++) {
        client.send("GET /later HTTP/1.1\r\nHost: x\r\n\r\n");
        var exchange = begun.take();
        var text = "x".repeat(8 * 1024 * 1024);
        respond(exchange, text);
        // An early request makes the socket readable while it has yet to become writable.
        client.send("GET /route HTTP/1.1\r\nHost: x\r\n\r\n");
        assertEquals('"' + text + '"', client.body());
        assertEquals("\"route\"", client.body());
      }
    }
  }

  @Test
  void aLentPieceComesUnchangedThoughItsBufferIsOverwrittenBeforeTheClientReads() throws Exception {
    try (var client = new RawClient(server.port())) {
      client.send("GET /glance HTTP/1.1\r\nHost: x\r\n\r\n");
      var exchange = (ConnectionExchange) begun.take();
      // More than the kernel's buffers take.
      var text = "0123456789abcdef".repeat(1 << 20);
      var unwritten = new CompletableFuture<Integer>();
      exchange.execute(() -> {
        var lent = ascii(text);
        exchange.responseHeader("Content-Length", Integer.toString(lent.length));
        exchange.writeLent(ByteBuffer.wrap(lent), true, null, () -> {});
        Arrays.fill(lent, (byte) '!');
        unwritten.complete(exchange.selector().unwrittenBytes());
      });
      var selector = exchange.selector();
      assertTrue(unwritten.get() > 0);
      assertTrue(text.equals(client.body()), "the answer has changed");
      client.send("GET /route HTTP/1.1\r\nHost: x\r\n\r\n");
      assertEquals("\"route\"", client.body());
      assertEquals(0, selector.unwrittenBytes());
    }
  }

  @Test
  void bodiesLargerThanTheReadBufferComeUnchangedAndEndWhereTheNextRequestBegins()
      throws Exception {
    var bodies =
        IntStream.of(4_000, 4_096, 16_384, 16_385, 1, 50_000, 200_000, 33_000)
            .mapToObj(bytes ->
                IntStream.range(0, bytes)
                    .mapToObj(Integer::toString)
                    .collect(joining())
                    .substring(0, bytes))
            .toList();
    var head = "POST /echo HTTP/1.1\r\nHost: x\r\nContent-Length: ";
    var requests = bodies.stream().map(body -> head + body.length() + "\r\n\r\n" + body).toList();
    try (var client = new RawClient(server.port());
        var sender = Executors.newVirtualThreadPerTaskExecutor()) {
      for (int i = 0; i < bodies.size(); i++) {
        client.send(requests.get(i));
        assertEquals(bodies.get(i), client.body());
      }
      var sent =
          sender.submit(() -> {
            client.send(String.join("", requests));
            return null;
          });
      for (var body : bodies) {
        assertEquals(body, client.body());
      }
      sent.get();
    }
  }

  @Test
  void aBodyMayComeByteByByte() throws Exception {
    try (var client = new RawClient(server.port())) {
      client.send("POST /echo HTTP/1.1\r\nHost: x\r\nContent-Length: 7\r\n\r\n");
      for (char c : "\"bytes\"".toCharArray()) {
        client.send(String.valueOf(c));
      }
      assertEquals("\"bytes\"", client.body());
    }
  }

  @Test
  void aBodyOfUnknownLengthAndOneThatWaitsForAGoAheadTakeTheRoutes() throws Exception {
    try (var client = new RawClient(server.port())) {
      client.send("POST /echo HTTP/1.1\r\nHost: x\r\nTransfer-Encoding: chunked\r\n\r\n");
      client.send("2\r\n42\r\n0\r\n\r\n");
      assertEquals("42", client.body());
      client.send("POST /echo HTTP/1.1\r\nHost: x\r\nContent-Length: 2\r\n");
      client.send("Expect: 100-continue\r\n\r\n");
      assertEquals("HTTP/1.1 100 Continue", client.line());
      client.line();
      client.send("43");
      assertEquals("43", client.body());
    }
  }

  @Test
  void aConnectionThatEndsInsideABodyIsNoticed() throws Exception {
    try (var client = new RawClient(server.port())) {
      client.send("POST /echo HTTP/1.1\r\nHost: x\r\nContent-Length: 7\r\n\r\nhalf");
    }
    assertTrue(broken.await(30, TimeUnit.SECONDS));
  }

  @Test
  void whatIsUnderWayIsServedBeforeTheServerStops() throws Exception {
    try (var client = new RawClient(server.port())) {
      client.send("GET /later?a HTTP/1.1\r\nHost: x\r\n\r\n");
      var exchange = begun.take();
      var stopping = Thread.ofVirtual().start(server::close);
      respond(exchange, "last");
      assertEquals("\"last\"", client.body());
      stopping.join();
    }
  }

  @Test
  void whileTheServerStopsNewRequestsAreRefusedAndThoseThatTheRoutesHaveAreServed()
      throws Exception {
    try (var early = new RawClient(server.port());
        var late = new RawClient(server.port())) {
      early.send("GET /slow HTTP/1.1\r\nHost: x\r\n\r\n");
      slowEntered.await();
      var stopping = Thread.ofVirtual().start(server::close);
      String response;
      do {
        late.send("GET /soon?b HTTP/1.1\r\nHost: x\r\n\r\n");
        response = late.body();
      } while (response.equals("\"b\""));
      assertEquals(
          "{\"error\":\"upstream timeout: the server is stopping\",\"code\":\"stopping\"}",
          response);
      assertTrue(late.isEnding());
      slowMayEnd.countDown();
      assertEquals("\"slow\"", early.body());
      stopping.join();
    }
  }

  private static byte[] ascii(String text) {
    return text.getBytes(StandardCharsets.US_ASCII);
  }
}

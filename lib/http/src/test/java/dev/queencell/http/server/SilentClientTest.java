package dev.queencell.http.server;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import dev.queencell.http.RawClient;
import dev.queencell.platform.HttpProblem;
import java.io.IOException;
import java.net.InetAddress;
import java.net.Socket;
import java.net.SocketException;
import java.nio.ByteBuffer;
import java.util.concurrent.BlockingQueue;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Tests the server with a client that stops sending its body, or stops reading its response. */
@Timeout(60)
class SilentClientTest {
  private static final long SILENCE_MS = 50;
  private static final String HALF_A_BODY =
      "POST / HTTP/1.1\r\nHost: x\r\nContent-Length: 2\r\n\r\n{";

  private final BlockingQueue<ConnectionExchange> begun = new LinkedBlockingQueue<>();
  private HttpServer server;
  private RawClient client;

  @BeforeEach
  void start() throws IOException {
    var async =
        new HttpServer.Async((ConnectionExchange exchange) -> begun.add(exchange), null, null);
    server = HttpServer.start(Listener.on("127.0.0.1", 0), 10_000, _ -> {}, async);
    client = new RawClient(server.port());
  }

  @AfterEach
  void stop() throws IOException {
    client.close();
    server.close();
  }

  @Test
  void theIdleTimeoutEndsAnIdleConnectionButNoRequestThatWaitsForTheServer() throws Exception {
    var async =
        new HttpServer.Async((ConnectionExchange exchange) -> begun.add(exchange), null, null);
    var listener = Listener.on("127.0.0.1", 0).withIdleTimeoutMs(1_000);
    try (var impatient = HttpServer.start(listener, 10_000, _ -> {}, async);
        var waiting = new RawClient(impatient.port())) {
      waiting.send(HALF_A_BODY + "}");
      var exchange = begun.take();
      try (var idle = new Socket(InetAddress.getLoopbackAddress(), impatient.port())) {
        idle.setSoTimeout(30_000);
        assertEquals(-1, idle.getInputStream().read());
      }

      assertEquals(2, exchange.body().readAllBytes().length);
      exchange.send(HttpProblem.badRequest("answered"));
      assertEquals("HTTP/1.1 400 Bad Request", waiting.line());
    }
  }

  @Test
  void aStreamedBodyThatStandsStillGets408() throws Exception {
    client.send(HALF_A_BODY);
    var exchange = begun.take();
    var body = exchange.body();
    exchange.shortenIdleTimeout(SILENCE_MS);

    var failure = assertThrows(IOException.class, () -> body.readNBytes(2));
    assertTrue(exchange.hasBodyTimedOut());
    exchange.send(HttpServer.brokenBody(failure));

    assertEquals("HTTP/1.1 408 Request Timeout", client.line());
    assertTrue(client.body().contains("request_timeout"));
  }

  @Test
  void aBodyThatIsReadWithoutAThreadTimesOutToo() throws Exception {
    client.send(HALF_A_BODY);
    var exchange = begun.take();
    var timedOut = new CompletableFuture<Boolean>();

    exchange.execute(() -> {
      exchange.shortenIdleTimeout(SILENCE_MS);
      exchange.readBody(
          2, _ -> timedOut.complete(false), () -> timedOut.complete(exchange.hasBodyTimedOut()));
    });

    assertTrue(timedOut.get());
    exchange.abandon();
  }

  @ParameterizedTest
  @ValueSource(strings = {"answer", "last answer", "abandon"})
  void aReaderIsNotifiedWhenItsRequestEndsBeforeTheBody(String end) throws Exception {
    client.send(HALF_A_BODY);
    var exchange = begun.take();
    var isWhole = new CompletableFuture<Boolean>();
    exchange.readBody(2, _ -> isWhole.complete(true), () -> isWhole.complete(false));

    if (end.equals("abandon")) {
      exchange.abandon();
    } else {
      exchange.responseHeader("Connection", end.equals("answer") ? "keep-alive" : "close");
      exchange.send(HttpProblem.badRequest("refused"));
      var discards = new CompletableFuture<Void>();
      exchange.execute(() -> discards.complete(null));
      discards.get();
      client.send("}");
      assertTrue(client.body().contains("refused"));
    }

    assertFalse(isWhole.get(10, TimeUnit.SECONDS));
  }

  @Test
  void bytesOfAClientDoNotProlongItsStalledResponse() throws Exception {
    client.send("GET / HTTP/1.1\r\nHost: x\r\n\r\n");
    var exchange = begun.take();
    var cut = new CountDownLatch(1);
    exchange.watchResponse(500, () -> {});
    exchange.write(ByteBuffer.allocate(64 << 20), true, null, cut::countDown);

    // Fewer bytes than the connection would read ahead, for twenty times the time-out.
    for (int sent = 0; !cut.await(10, TimeUnit.MILLISECONDS); sent++) {
      assertTrue(sent < 1_000, "the answer is still open");
      try {
        client.send("x");
      } catch (SocketException e) {
        // The server has closed the connection, and is about to report the failure.
      }
    }
  }

  @Test
  void aResponseThatIsNotReadIsCut() throws Exception {
    client.send("GET / HTTP/1.1\r\nHost: x\r\n\r\n");
    var exchange = begun.take();
    exchange.shortenIdleTimeout(SILENCE_MS);

    // The sockets' buffers take some MiB.
    boolean taken = true;
    for (int mebibytes = 0; taken && mebibytes < 256; mebibytes++) {
      var written = new CompletableFuture<Boolean>();
      exchange.write(
          ByteBuffer.allocate(1 << 20),
          false,
          () -> written.complete(true),
          () -> written.complete(false));
      taken = written.get();
    }

    assertFalse(taken);
  }
}

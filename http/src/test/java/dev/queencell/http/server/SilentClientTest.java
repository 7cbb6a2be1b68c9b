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
import java.nio.ByteBuffer;
import java.util.concurrent.BlockingQueue;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.LinkedBlockingQueue;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

/** A client that stops sending its body, or stops reading its answer. */
@Timeout(60)
class SilentClientTest {
  private static final long SILENCE_MS = 50;
  private static final String HALF_A_BODY =
      "POST / HTTP/1.1\r\nHost: x\r\nContent-Length: 2\r\n\r\n{";

  private final BlockingQueue<HttpExchange> begun = new LinkedBlockingQueue<>();
  private HttpServer server;
  private RawClient client;

  @BeforeEach
  void start() throws IOException {
    var async = new HttpServer.Async((HttpExchange exchange) -> begun.add(exchange), null, null);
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
    var async = new HttpServer.Async((HttpExchange exchange) -> begun.add(exchange), null, null);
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
  void aStreamedBodyThatStandsStillIsAnswered408() throws Exception {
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

    exchange.execute(
        () -> {
          exchange.shortenIdleTimeout(SILENCE_MS);
          exchange.readBody(
              2,
              _ -> timedOut.complete(false),
              () -> timedOut.complete(exchange.hasBodyTimedOut()));
        });

    assertTrue(timedOut.get());
    exchange.abandon();
  }

  @Test
  void anAnswerThatIsNotReadIsCut() throws Exception {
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

package dev.queencell.http.server;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import dev.queencell.http.RawClient;
import java.util.concurrent.BlockingQueue;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

/** Tests how much of a request is read while its route has not asked for the body. */
@Timeout(60)
class WaitingBodyTest {
  private static final String LARGE = "0123456789".repeat(3_000);

  private final BlockingQueue<ConnectionExchange> waiting = new LinkedBlockingQueue<>();
  private final HttpServer server =
      HttpServer.start(
          Listener.on("127.0.0.1", 0),
          100,
          _ -> {},
          new HttpServer.Async(waiting::add, null, null));

  @AfterEach
  void stop() {
    server.close();
  }

  @Test
  void aLargeBodyStaysInTheSocketButForWhatIsReadWithItsHead() throws Exception {
    try (var client = new RawClient(server.port())) {
      client.send(head(0, LARGE.length()) + LARGE);
      var exchange = waiting.take();

      assertEquals(1024, bytesRead(exchange));
      assertEquals(LARGE, echoed(exchange, client));
    }
  }

  @Test
  void aLargeBodyThatComesAfterItsHeadStaysInTheSocket() throws Exception {
    try (var client = new RawClient(server.port())) {
      var head = head(0, LARGE.length());
      client.send(head);
      var exchange = waiting.take();
      client.send(LARGE);

      assertTrue(bytesRead(exchange) <= head.length() + 1);
      assertEquals(LARGE, echoed(exchange, client));
    }
  }

  @ParameterizedTest
  @ValueSource(ints = {966, 967, 968, 969, 970, 971, 972, 15_000})
  void aHeadMayEndAnywhereInARead(int paddingBytes) throws Exception {
    try (var client = new RawClient(server.port())) {
      var head = head(paddingBytes, LARGE.length());
      client.send(head + LARGE);
      var exchange = waiting.take();

      assertTrue(bytesRead(exchange) < head.length() + 1024);
      assertEquals(LARGE, echoed(exchange, client));
    }
  }

  @ParameterizedTest
  @CsvSource({"100, 100", "4095, 4095", "4095, 2000", "30000, 0"})
  void aClientThatClosesBehindASmallBodyOrBeforeALargeOneIsNoticed(int bodyBytes, int sentBytes)
      throws Exception {
    var gone = new CountDownLatch(1);
    ConnectionExchange exchange;
    try (var client = new RawClient(server.port())) {
      client.send(head(0, bodyBytes) + LARGE.substring(0, sentBytes));
      exchange = waiting.take();
      exchange.watch(gone::countDown);
    }
    assertTrue(gone.await(30, TimeUnit.SECONDS));
    exchange.abandon();
  }

  @Test
  void aClientThatClosesBehindALargeBodyIsNoticedOnceThatIsRead() throws Exception {
    var gone = new CountDownLatch(1);
    ConnectionExchange exchange;
    try (var client = new RawClient(server.port())) {
      client.send(head(0, LARGE.length()) + LARGE);
      exchange = waiting.take();
      exchange.watch(gone::countDown);
    }
    exchange.readBody(LARGE.length(), _ -> {}, () -> {});
    assertTrue(gone.await(30, TimeUnit.SECONDS));
    exchange.abandon();
  }

  private static String head(int paddingBytes, int bodyBytes) {
    return "POST / HTTP/1.1\r\nHost: x\r\nA: %s\r\nContent-Length: %d\r\n\r\n"
        .formatted("a".repeat(paddingBytes), bodyBytes);
  }

  /** A probe reads whatever the connection is willing to read. */
  private static long bytesRead(ConnectionExchange exchange) {
    assertFalse(exchange.hasClientEnded());
    return exchange.connection.getBytesIn();
  }

  private static String echoed(ConnectionExchange exchange, RawClient client) throws Exception {
    exchange.readBody(
        LARGE.length(), body -> exchange.send(200, body, body.length, () -> {}), exchange::abandon);
    return client.body();
  }
}

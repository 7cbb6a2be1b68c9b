package dev.queencell.cell.status;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import com.sun.net.httpserver.HttpServer;
import dev.queencell.platform.sql.DatabaseAges;
import java.io.IOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import org.junit.jupiter.api.Test;

class HttpHealthTest {
  private static final Duration DEADLINE = Duration.ofMinutes(1);

  private static Health responded(int status, String body) throws IOException {
    var server = HttpServer.create(new InetSocketAddress(InetAddress.getLoopbackAddress(), 0), 0);
    server.createContext(
        "/health",
        exchange -> {
          var bytes = body.getBytes(StandardCharsets.UTF_8);
          exchange.sendResponseHeaders(status, bytes.length);
          exchange.getResponseBody().write(bytes);
          exchange.close();
        });
    server.start();
    try (var health = new HttpHealth(DEADLINE)) {
      return health.ask("http://127.0.0.1:%d/health".formatted(server.getAddress().getPort()));
    } finally {
      server.stop(0);
    }
  }

  @Test
  void twoHundredIsWell() throws IOException {
    assertEquals(Health.well(""), responded(200, "{\"status\":\"healthy\"}"));
    assertEquals(Health.well(""), responded(200, "ok"));
  }

  @Test
  void aStandbySaysSo() throws IOException {
    assertEquals(Health.well("standby"), responded(200, "{\"role\":\"standby\"}"));
  }

  @Test
  void aBrokerOnAFullDiskIsWellAndSaysSo() throws IOException {
    var body = "{\"role\":\"owner\",\"disk\":\"full\"}";
    assertEquals(Health.well("owner, disk full"), responded(200, body));
  }

  @Test
  void failingMailIsShownBesideAServiceThatIsWell() throws IOException {
    var body = "{\"mail\":{\"consecutive_failures\":%d}}";
    assertEquals(Health.well(""), responded(200, body.formatted(0)));
    assertEquals(
        Health.well("MAIL FAILS (5 in a row, see tools/tenant.sh mail)"),
        responded(200, body.formatted(5)));
  }

  @Test
  void theAgesInTheDatabaseAreKeptAlsoFromAServiceThatIsNotWell() throws IOException {
    var body = "{\"primary\":{\"ages\":{\"snapshotSeconds\":5,\"transactionIds\":9}}}";
    assertEquals(new DatabaseAges(5, 0, "", 0, 0, "", 9, 0, ""), responded(200, body).ages());
    assertEquals(new DatabaseAges(5, 0, "", 0, 0, "", 9, 0, ""), responded(503, body).ages());
  }

  @Test
  void anythingElseIsNotWellAndKeepsTheReasonShort() throws IOException {
    var health = responded(503, "{\"error\":\n  \"database down\"}" + "x".repeat(500));
    assertFalse(health.isHealthy());
    assertTrue(health.detail().startsWith("answered 503 {\"error\": \"database down\"}"));
    assertTrue(health.detail().length() < 160, health.detail());
  }

  @Test
  void whoTakesACallAndSaysNothingIsNotWell() throws IOException {
    try (var silent = new java.net.ServerSocket(0, 1, InetAddress.getLoopbackAddress());
        var health = new HttpHealth(Duration.ofMillis(200))) {
      var response = health.ask("http://127.0.0.1:%d/health".formatted(silent.getLocalPort()));
      assertFalse(response.isHealthy());
      // On a slow machine the timeout passes before the connection is established.
      assertTrue(
          response.detail().matches("no response \\(Http(Connect)?TimeoutException\\)"),
          response::detail);
    }
  }

  @Test
  void nobodyThereIsNotWell() throws IOException {
    int port;
    try (var probe = new java.net.ServerSocket(0, 1, InetAddress.getLoopbackAddress())) {
      port = probe.getLocalPort();
    }
    try (var health = new HttpHealth(DEADLINE)) {
      var response = health.ask("http://127.0.0.1:%d/health".formatted(port));
      assertEquals(Health.unwell("no response (ConnectException)"), response);
    }
  }

  @Test
  void aCertificatesEndIsReportedAndAnExpiredOneIsNotWell() throws IOException {
    assertEquals(
        Health.well("certificate valid until 2999-01-01T00:00:00Z"),
        responded(200, "{\"certificateNotAfter\":\"2999-01-01T00:00:00Z\"}"));
    assertEquals(
        Health.unwell("its certificate expired at 2020-04-01T00:00:00Z"),
        responded(200, "{\"certificateNotAfter\":\"2020-04-01T00:00:00Z\"}"));
  }
}

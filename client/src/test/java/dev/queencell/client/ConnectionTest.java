package dev.queencell.client;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;
import static org.junit.jupiter.api.Assumptions.assumeTrue;

import dev.queencell.client.internal.json.Json;
import java.io.BufferedReader;
import java.io.IOException;
import java.io.InputStreamReader;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.net.URI;
import java.nio.file.Path;
import java.security.KeyStore;
import java.util.List;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.stream.Stream;
import org.apache.hc.core5.ssl.SSLContexts;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.MethodSource;

/**
 * Tests that the client reads every HTTP response framing, on raw sockets. A {@code |} in the test
 * data ends a line.
 */
@Timeout(120)
class ConnectionTest {
  private static final InetAddress LOOPBACK = InetAddress.getLoopbackAddress();
  private final AtomicInteger connections = new AtomicInteger();

  private void serve(ServerSocket listener, String response, boolean closes) {
    while (!listener.isClosed()) {
      try (var socket = listener.accept()) {
        connections.incrementAndGet();
        var in = new BufferedReader(new InputStreamReader(socket.getInputStream(), UTF_8));
        for (var line = in.readLine(); line != null; line = in.readLine()) {
          if (line.isEmpty()) {
            socket.getOutputStream().write(response.replace("|", "\r\n").getBytes(UTF_8));
            if (closes) {
              break;
            }
          }
        }
      } catch (IOException e) {
        // The client's end of the story is what the test looks at.
      }
    }
  }

  private static URI url(String scheme, ServerSocket listener) {
    return URI.create(scheme + "://127.0.0.1:" + listener.getLocalPort());
  }

  private static String get(QueenTransport transport) {
    return new String(transport.client(Caller.ANONYMOUS).get("/"), UTF_8);
  }

  @ParameterizedTest
  @CsvSource({
    "HTTP/1.1 200 OK|content-length: 3||[1], 1",
    "HTTP/1.1 200 OK|Transfer-Encoding: chunked||2|[1|1|]|0|Trailer: x||, 1",
    "|HTTP/1.1 200|CONTENT-LENGTH:3 |Content-Length-Hint: 9||[1], 1",
    "HTTP/1.1 200 OK|X-Folded: a| Content-Length: 9|Content-Length:| 3||[1], 1",
    "HTTP/1.1 200 OK|Content-Length: 9|Transfer-Encoding: Chunked||3|[1]|0||, 1",
    "HTTP/1.1 103 Early Hints||HTTP/1.1 200 OK|Content-Length: 3||[1], 1",
    "HTTP/1.1 200 OK|Content-Length: 3|Content-Length: 3|Transfer-Encoding: chunked||3|[1]|0||, 1",
    "HTTP/1.1 200 OK|Connection: Close|Content-Length: 3||[1], 2",
    "HTTP/1.0 200 OK|Content-Length: 3||[1], 2",
    "HTTP/1.1 200 OK||[1], 2"
  })
  void aConnectionIsKeptWhenItsResponseAllows(String response, int needed) throws IOException {
    try (var listener = new ServerSocket(0, 0, LOOPBACK);
        var transport = new QueenTransport(url("http", listener))) {
      Thread.startVirtualThread(() -> serve(listener, response, needed > 1));
      assertEquals("[1][1]", get(transport) + get(transport));
      assertEquals(needed, connections.get());
    }
  }

  static Stream<String> malformedResponses() {
    return Stream.of(
        "200||",
        "ICY 200 OK||",
        "HTTP/1.1 OK||",
        "HTTP/1.1 200 OK|Content-Le",
        "HTTP/1.1 200 OK|Content-Length: -1||0||",
        "HTTP/1.1 200 OK|Content-Length: three||[1]",
        "HTTP/1.1 200 OK|Content-Length: 3|Content-Length: 2||[1]",
        "HTTP/1.1 200 OK|Transfer-Encoding: gzip||0||",
        "HTTP/1.1 200 OK|" + "A: b|".repeat(300) + "|[1]",
        "HTTP/1.1 200 OK|A: " + "b".repeat(70_000) + "||[1]");
  }

  @ParameterizedTest(name = "{index}")
  @MethodSource("malformedResponses")
  void aMalformedHeadFailsTheRequest(String response) throws IOException {
    try (var listener = new ServerSocket(0, 0, LOOPBACK);
        var transport = new QueenTransport(url("http", listener))) {
      Thread.startVirtualThread(() -> serve(listener, response, true));
      assertThrows(QueenTransportException.class, () -> get(transport));
    }
  }

  @Test
  void aConnectionThatTheServerClosedWhileItWasIdleIsNotUsed() throws Exception {
    try (var listener = new ServerSocket(0, 0, LOOPBACK);
        var transport = new QueenTransport(url("http", listener))) {
      for (int i = 0; i < 2; i++) {
        var response =
            CompletableFuture.supplyAsync(() -> get(transport), Thread::startVirtualThread);
        try (var socket = listener.accept()) {
          socket
              .getOutputStream()
              .write("HTTP/1.1 200 OK\r\nContent-Length: 1\r\n\r\n1".getBytes(UTF_8));
          assertEquals("1", response.get());
          socket.getInputStream().skipNBytes(socket.getInputStream().available());
        }
      }
    }
  }

  @Test
  void aSendWithoutATransactionIdGetsOne() {
    try (var server =
            new ScriptedServer(_ -> ScriptedServer.Reply.json(201, "[{\"status\":\"queued\"}]"));
        var transport = new QueenTransport(server.url())) {
      transport.client(Caller.ANONYMOUS).send(NewMessage.of("q", "a"));
      var item = Json.tree(server.seen().getFirst().body().getBytes(UTF_8)).at("/items/0");
      assertEquals(7, UUID.fromString(item.path("transactionId").asString()).version());
    }
  }

  @Test
  void theSocksProxyOfTheJvmCarriesRequestsOnOneConnection() throws Exception {
    try (var socks = new ServerSocket(0, 0, LOOPBACK);
        var transport = new QueenTransport(url("http", socks))) {
      System.setProperty("socksProxyHost", "127.0.0.1");
      System.setProperty("socksProxyPort", Integer.toString(socks.getLocalPort()));
      System.setProperty("socksNonProxyHosts", "");
      var responses =
          CompletableFuture.supplyAsync(
              () -> get(transport) + get(transport), Thread::startVirtualThread);
      try (var socket = socks.accept()) {
        assertEquals(5, socket.getInputStream().read(), "the version of SOCKS");
        // No authentication, and connected.
        socket.getOutputStream().write(new byte[] {5, 0, 5, 0, 0, 1, 0, 0, 0, 0, 0, 0});
        var in = new BufferedReader(new InputStreamReader(socket.getInputStream(), UTF_8));
        for (int responded = 0; responded < 2; ) {
          if (in.readLine().isEmpty()) {
            socket
                .getOutputStream()
                .write("HTTP/1.1 200 OK\r\nContent-Length: 1\r\n\r\n1".getBytes(UTF_8));
            responded++;
          }
        }
        assertEquals("11", responses.get());
      }
    } finally {
      List.of("socksProxyHost", "socksProxyPort", "socksNonProxyHosts")
          .forEach(System::clearProperty);
    }
  }

  @Test
  void theHttpProxyOfTheJvmIsAskedForOneTunnelByName() throws Exception {
    try (var proxy = new ServerSocket(0, 0, LOOPBACK);
        var transport =
            new QueenTransport(URI.create("http://localhost:" + proxy.getLocalPort()))) {
      System.setProperty("http.proxyHost", "127.0.0.1");
      System.setProperty("http.proxyPort", Integer.toString(proxy.getLocalPort()));
      System.setProperty("http.nonProxyHosts", "");
      var responses =
          CompletableFuture.supplyAsync(
              () -> get(transport) + get(transport), Thread::startVirtualThread);
      try (var socket = proxy.accept()) {
        var in = new BufferedReader(new InputStreamReader(socket.getInputStream(), UTF_8));
        assertEquals(
            "CONNECT localhost:%d HTTP/1.1".formatted(proxy.getLocalPort()), in.readLine());
        for (var rest :
            List.of("\r\n", "Content-Length: 1\r\n\r\n1", "Content-Length: 1\r\n\r\n2")) {
          assertTrue(in.lines().anyMatch(String::isEmpty), "a request has ended");
          socket.getOutputStream().write(("HTTP/1.1 200 OK\r\n" + rest).getBytes(UTF_8));
        }
        assertEquals("12", responses.get());
      }
    } finally {
      List.of("http.proxyHost", "http.proxyPort", "http.nonProxyHosts")
          .forEach(System::clearProperty);
    }
  }

  @Test
  void aPathInTheBaseUrlIsKept() {
    try (var server = new ScriptedServer(_ -> ScriptedServer.Reply.json(200, "{}"));
        var transport = new QueenTransport(server.url().resolve("/my%20queues/"))) {
      transport.client(Caller.ANONYMOUS).get("/health");
      assertEquals("GET /my%20queues/health", server.seen().getFirst().line());
    }
  }

  @Test
  void aServerThatReadsNothingOfALargePushIsATimeout() throws IOException {
    var options = QueenTransport.Options.DEFAULTS.withResponseTimeoutMs(100);
    try (var listener = new ServerSocket(0, 0, LOOPBACK);
        var transport = new QueenTransport(url("http", listener), options)) {
      var batch = new PushBatch().add("q", null, new byte[8 << 20]);
      var client = transport.client(Caller.ANONYMOUS);
      assertEquals("timeout", assertThrows(QueenException.class, () -> client.push(batch)).kind());
    }
  }

  @ParameterizedTest
  @CsvSource({"DNS:other.invalid, 0, true", "DNS:other.invalid, 1, false", "IP:127.0.0.1, 1, true"})
  void tlsNeedsATrustedCertificateOrATrustedAuthorityAndTheName(
      String name, int trustedInChain, boolean accepted, @TempDir Path folder) throws Exception {
    var script =
        """
        set -e
        new='openssl req -x509 -newkey ec -pkeyopt ec_paramgen_curve:P-256 -nodes'
        $new -subj /CN=authority -keyout ca-key -out ca
        $new -subj /CN=test -keyout key -out cert -CA ca -CAkey ca-key -addext subjectAltName=%s
        openssl pkcs12 -export -inkey key -in cert -certfile ca -name test -passout pass:test -out store
        """
            .formatted(name);
    int status =
        new ProcessBuilder("sh", "-c", script).directory(folder.toFile()).start().waitFor();
    assumeTrue(status != 127, "openssl is not installed");
    assertEquals(0, status);
    var password = "test".toCharArray();
    var store = KeyStore.getInstance(folder.resolve("store").toFile(), password);
    var tls = SSLContexts.custom().loadKeyMaterial(store, password).build();
    var trusted = List.of(store.getCertificateChain("test")[trustedInChain]);
    try (var listener = tls.getServerSocketFactory().createServerSocket(0, 0, LOOPBACK);
        var wary = new QueenTransport(url("https", listener));
        var trusting =
            new QueenTransport(url("https", listener), QueenTransport.Options.DEFAULTS, trusted)) {
      Thread.startVirtualThread(
          () -> serve(listener, "HTTP/1.1 200 OK|Content-Length: 1||1", false));
      assertFalse(assertThrows(QueenTransportException.class, () -> get(wary)).outcomeUnknown());
      if (accepted) {
        assertEquals("11", get(trusting) + get(trusting));
      } else {
        assertFalse(
            assertThrows(QueenTransportException.class, () -> get(trusting)).outcomeUnknown());
      }
    }
  }
}

package dev.queencell.proxy;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import dev.queencell.api.warmup.SampleTraffic;
import dev.queencell.http.selector.AsyncRoutes;
import dev.queencell.http.selector.ClientProbes;
import dev.queencell.http.server.ConnectionExchange;
import dev.queencell.http.server.ConnectionShares;
import dev.queencell.http.server.HttpServer;
import dev.queencell.http.server.Listener;
import dev.queencell.http.tls.Tls;
import dev.queencell.platform.Settings;
import dev.queencell.testsupport.Await;
import dev.queencell.testsupport.JavaProcess;
import java.io.IOException;
import java.lang.management.BufferPoolMXBean;
import java.lang.management.ManagementFactory;
import java.net.InetAddress;
import java.net.Socket;
import java.net.URI;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.security.GeneralSecurityException;
import java.security.cert.Certificate;
import java.security.cert.CertificateFactory;
import java.security.cert.X509Certificate;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.concurrent.atomic.AtomicInteger;
import javax.net.ssl.SSLContext;
import javax.net.ssl.SSLSocket;
import org.apache.hc.core5.ssl.SSLContexts;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Tests the proxy's TLS, with certificates from {@code openssl}. */
class TlsIT extends EdgeFixture {
  private static final String EC = "ecparam -genkey -name prime256v1";
  private static final int HANDSHAKE_RECORD = 22;
  @TempDir Path folder;

  private void openssl(String words, String output) throws Exception {
    var command = new ProcessBuilder(("openssl " + words).split(" ")).directory(folder.toFile());
    assertEquals(
        0, command.redirectOutput(folder.resolve(output).toFile()).start().waitFor(), words);
  }

  private Certificate issue(String makeKey) throws Exception {
    openssl(makeKey, "key.pem");
    openssl("req -x509 -key key.pem -subj /CN=cell.example", "cert.pem");
    try (var in = Files.newInputStream(folder.resolve("cert.pem"))) {
      return CertificateFactory.getInstance("X.509").generateCertificate(in);
    }
  }

  private void start() {
    start(true);
  }

  private void start(boolean isNative) {
    tenant = state.tenant("bench");
    restart(settings(isNative));
  }

  private Map<String, String> settings(boolean isNative) {
    return Map.of(
        "QUEEN_PROXY_TLS_CERT",
        folder + "/cert.pem",
        "QUEEN_PROXY_TLS_KEY",
        folder + "/key.pem",
        "QUEENCELL_NATIVE_TLS",
        Boolean.toString(isNative),
        "QUEENCELL_PROXY_ADMIN_BIND_ADDR",
        "127.0.0.2");
  }

  private static SSLContext trusting(Certificate trusted, String protocol)
      throws GeneralSecurityException {
    return SSLContexts.custom()
        .setProtocol(protocol)
        .loadTrustMaterial((chain, kind) -> chain[0].equals(trusted))
        .build();
  }

  private SSLSocket connect(Certificate trusted) throws IOException, GeneralSecurityException {
    return connect(trusting(trusted, "TLSv1.3"));
  }

  private SSLSocket connect(SSLContext context) throws IOException {
    return connect(context, proxy.port());
  }

  private static SSLSocket connect(SSLContext context, int port) throws IOException {
    var socket =
        (SSLSocket) context.getSocketFactory().createSocket(InetAddress.getLoopbackAddress(), port);
    socket.setSoTimeout(60_000);
    return socket;
  }

  private void send(Socket socket, String request, String body) throws IOException {
    var text =
        "%s HTTP/1.1\r\nHost: %s\r\nAuthorization: Bearer %s\r\nContent-Length: %d\r\n\r\n%s"
            .formatted(request, tenant.host(), tenant.key(), body.length(), body);
    socket.getOutputStream().write(text.getBytes(StandardCharsets.US_ASCII));
  }

  private int status(Socket socket, String request, String body) throws IOException {
    send(socket, request, body);
    return EdgeClient.read(socket.getInputStream(), "GET").status();
  }

  private boolean isServed(Certificate certificate) {
    try (var socket = connect(certificate)) {
      return status(socket, "GET /ready", "") == 200;
    } catch (IOException | GeneralSecurityException e) {
      return false;
    }
  }

  @Test
  void renewedFilesOfEveryKindArePickedUpAndOpenConnectionsGoOn() throws Exception {
    var first = issue(EC);
    start();
    try (var open = connect(first)) {
      assertEquals(200, status(open, "GET /live", ""));
      for (var kind :
          List.of(
              Map.entry("genpkey -algorithm ed25519", "JDK"),
              Map.entry("genrsa -traditional", "BoringSSL"),
              Map.entry("ecparam -genkey -name secp521r1", "JDK"),
              Map.entry("genrsa", "BoringSSL"),
              Map.entry("ecparam -genkey -name secp384r1", "BoringSSL"))) {
        var renewed = issue(kind.getKey());
        Await.until("the key of " + kind + " is in use", () -> isServed(renewed));
        assertLibrary(kind.getValue());
      }
      assertFalse(isServed(first));
      assertEquals(201, status(open, "POST /api/v1/push", ONE));
    }
  }

  @Test
  void filesOfAnyEditorAreTakenAndTheCertificatesEndIsReportedAtTheAdminAddress() throws Exception {
    var certificate = (X509Certificate) issue(EC);
    var cert = folder.resolve("cert.pem");
    var key = folder.resolve("key.pem");
    Files.writeString(cert, "\uFEFF" + Files.readString(cert).replace('\n', '\r'));
    Files.writeString(key, Files.readString(key).replace("\n", "\r\n"), StandardCharsets.UTF_16);
    tenant = state.tenant("bench");
    restart(
        Map.of(
            "QUEEN_PROXY_TLS_CERT", cert.toString(),
            "QUEEN_PROXY_TLS_KEY", key.toString(),
            "QUEENCELL_PROXY_ADMIN_BIND_ADDR", "127.0.0.2"));
    assertTrue(isServed(certificate));
    var end = certificate.getNotAfter().toInstant();
    assertTrue(admin("/healthz").contains("\"certificateNotAfter\":\"" + end));
    var name = "queencell_proxy_tls_certificate_expiry_timestamp_seconds ";
    var series =
        admin("/metrics/prometheus").lines().filter(line -> line.startsWith(name)).toList();
    assertEquals(
        end.getEpochSecond(),
        (long) Double.parseDouble(series.getFirst().substring(name.length())));
  }

  private void assertLibrary(String library) throws IOException {
    var health = admin("/healthz");
    assertTrue(health.contains("\"tlsLibrary\":\"" + library), health);
  }

  private String admin(String path) throws IOException {
    try (var in = URI.create("http://127.0.0.2:" + proxy.adminPort() + path).toURL().openStream()) {
      return new String(in.readAllBytes(), StandardCharsets.UTF_8);
    }
  }

  @Test
  void aKeyOfAnotherCertificateEndsTheStart() throws Exception {
    issue(EC);
    openssl(EC, "key.pem");
    var refusal = assertThrows(IllegalStateException.class, this::start).getMessage();
    assertTrue(
        refusal.endsWith("the private key does not belong to the first certificate"), refusal);
  }

  @Test
  void largeBodiesCrossAndAParkedPopEndsWithItsClient() throws Exception {
    var certificate = issue(EC);
    start();
    try (var socket = connect(certificate)) {
      for (int bytes : List.of(1, 20_000, 60_000, 2_000_000)) {
        var body = ONE.replace("1", '"' + "x".repeat(bytes) + '"');
        assertEquals(201, status(socket, "POST /api/v1/push", body));
        assertEquals(body.length(), bench.broker.last().body().length);
      }
      bench.broker.reset();
      send(socket, "GET /api/v1/pop/queue/q?wait=true&timeout=80000", "");
      Await.until("the pop is parked", () -> bench.broker.parked() == 1);
    }
    Await.until("the broker notices", () -> bench.broker.left() == 1);
  }

  @ParameterizedTest
  @ValueSource(booleans = {true, false})
  void sessionsResumeAndAClientThatClosesItsSideStillGetsItsResponse(boolean isNative)
      throws Exception {
    var certificate = issue(EC);
    start(isNative);
    assertLibrary(isNative ? "BoringSSL" : "JDK");
    for (var protocol : List.of("TLSv1.2", "TLSv1.3")) {
      var fullHandshakes = new AtomicInteger();
      var context =
          SSLContexts.custom()
              .setProtocol(protocol)
              .loadTrustMaterial((chain, kind) -> fullHandshakes.incrementAndGet() > 0)
              .build();
      for (int i = 0; i < 3; i++) {
        try (var socket = connect(context)) {
          assertEquals(201, status(socket, "POST /api/v1/push", ONE));
          assertEquals(protocol, socket.getSession().getProtocol());
        }
      }
      assertEquals(1, fullHandshakes.get(), protocol);
    }
    for (int i = 0; i < 20; i++) {
      try (var socket = connect(certificate)) {
        send(socket, "POST /api/v1/push", ONE);
        socket.shutdownOutput();
        assertEquals(201, EdgeClient.read(socket.getInputStream(), "POST").status());
        assertEquals(-1, socket.getInputStream().read());
      }
    }
  }

  @Test
  void openConnectionsKeepNoDirectMemory() throws Exception {
    var context = trusting(issue(EC), "TLSv1.3");
    start();
    var direct =
        ManagementFactory.getPlatformMXBeans(BufferPoolMXBean.class).stream()
            .filter(pool -> pool.getName().equals("direct"))
            .findFirst()
            .orElseThrow();
    long before = direct.getCount();
    var sockets = new ArrayList<Socket>();
    try {
      for (int i = 0; i < 100; i++) {
        sockets.add(connect(context));
        assertEquals(200, status(sockets.getLast(), "GET /console/", ""));
      }
      assertTrue(direct.getCount() - before < 50, direct.getCount() - before + " new buffers");
    } finally {
      for (var socket : sockets) {
        socket.close();
      }
    }
  }

  @ParameterizedTest
  @ValueSource(booleans = {true, false})
  void theWarmUpRunsOverTls(boolean isNative) throws Exception {
    issue(EC);
    var config = ProxyConfig.read(new Settings(bench.environment(settings(isNative))));
    assertEquals(200, new ProxyWarmUp(config, new SampleTraffic.Plan(180, 20)).run(() -> true));
  }

  @Test
  void pipelinedRequestsGetTheirResponsesAfterACloseNotifyWithoutAFin() throws Exception {
    var context = trusting(issue(EC), "TLSv1.3");
    start();
    try (var tcp = new Socket(InetAddress.getLoopbackAddress(), proxy.port());
        var socket =
            context.getSocketFactory().createSocket(tcp, "localhost", proxy.port(), false)) {
      socket.setSoTimeout(60_000);
      assertEquals(201, status(socket, "POST /api/v1/push", ONE));
      bench.broker.reset();
      send(socket, "GET /api/v1/pop/queue/q?wait=true&timeout=80000", "");
      Await.until("the pop is parked", () -> bench.broker.parked() == 1);
      send(socket, "POST /api/v1/push", ONE);
      socket.shutdownOutput();
      var responses = new String(socket.getInputStream().readAllBytes(), StandardCharsets.UTF_8);
      assertTrue(responses.contains("HTTP/1.1 201"), responses);
    }
  }

  @Test
  void aTenantsConnectionsLeaveFileDescriptorsForAnother() throws Exception {
    int descriptors = 1_024;
    var context = trusting(issue(EC), "TLSv1.3");
    var launch =
        JavaProcess.ofClass(ProxyMain.class.getName())
            .under("prlimit", "--nofile=" + descriptors)
            .env(bench.environment(settings(true)));
    var held = new ArrayList<Socket>();
    try (var process = launch.start()) {
      int port = process.awaitReady().getPort();
      tenant = state.tenant("bench");
      while (held.size() < descriptors / 2) {
        held.add(connect(context, port));
        assertEquals(201, status(held.getLast(), "POST /api/v1/push", ONE));
      }

      tenant = state.tenant("free");
      held.add(connect(context, port));
      assertEquals(201, status(held.getLast(), "POST /api/v1/push", ONE));
    } finally {
      for (var socket : held) {
        socket.close();
      }
    }
  }

  @Test
  void aFullListenerClosesAQueuedHandshakeBeforeATenantsIdleConnection() throws Exception {
    var sockets = trusting(issue(EC), "TLSv1.3").getSocketFactory();
    tenant = state.tenant("bench");
    var loopback = InetAddress.getLoopbackAddress();
    var shares = new ConnectionShares(16);
    int queued = shares.connectionsMax() - 2;
    var clients = new ArrayList<Socket>();
    var otherThreads = handshakeThreads();
    var tls = new Tls(folder.resolve("cert.pem"), folder.resolve("key.pem"), false);
    try (var server = serverOfOneTenant(tls, shares);
        var idle = sockets.createSocket(loopback, server.port())) {
      idle.setSoTimeout(60_000);
      // Closing the Tls ends its thread, so every later handshake stays queued.
      try (tls) {
        assertEquals(200, status(idle, "GET /", ""));
      }
      Await.until("the thread has ended", () -> otherThreads.containsAll(handshakeThreads()));
      for (int i = 0; i < queued; i++) {
        clients.add(new Socket(loopback, server.port()));
        clients.getLast().getOutputStream().write(HANDSHAKE_RECORD);
      }
      Await.until("the handshakes are queued", () -> tls.handshakesWaiting() == queued);
      long queuedNanos = System.nanoTime();
      Await.until(
          "all connections count as idle", () -> System.nanoTime() - queuedNanos > 1_000_000_000);
      assertEquals(0, shares.closed(), "the listener is not full yet");

      clients.add(new Socket(loopback, server.port()));

      Await.until("a handshake is closed", () -> tls.handshakesWaiting() == queued - 1);
      assertEquals(200, status(idle, "GET /", ""));
    } finally {
      for (var socket : clients) {
        socket.close();
      }
    }
  }

  private static List<Thread> handshakeThreads() {
    return Thread.getAllStackTraces().keySet().stream()
        .filter(thread -> thread.getName().equals("tls-handshakes"))
        .toList();
  }

  private static HttpServer serverOfOneTenant(Tls tls, ConnectionShares shares) {
    AsyncRoutes<ConnectionExchange> routes =
        request -> {
          request.send(
              shares.claim(request, "tenant", 1) ? 200 : 429, new byte[] {'1'}, 1, () -> {});
          return true;
        };
    var listener =
        new Listener(
            Listener.bind("127.0.0.1", 0), tls, ClientProbes.DEFAULT, shares, new ArrayDeque<>());
    return HttpServer.start(listener, 0, _ -> {}, new HttpServer.Async(routes, null, null));
  }
}

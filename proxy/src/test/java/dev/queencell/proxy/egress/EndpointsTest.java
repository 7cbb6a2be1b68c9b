package dev.queencell.proxy.egress;

import static dev.queencell.proxy.egress.TestEndpoint.response;
import static java.nio.charset.StandardCharsets.UTF_8;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertInstanceOf;
import static org.junit.jupiter.api.Assertions.assertTrue;

import dev.queencell.proxy.egress.EgressPolicy.Mode;
import dev.queencell.proxy.egress.Endpoints.Dropped;
import dev.queencell.proxy.egress.Endpoints.Response;
import dev.queencell.proxy.egress.Endpoints.Result;
import dev.queencell.proxy.egress.Endpoints.Unanswered;
import dev.queencell.proxy.egress.Endpoints.Unsent;
import dev.queencell.testsupport.Await;
import dev.queencell.testsupport.Ports;
import java.io.IOException;
import java.io.OutputStream;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.net.URI;
import java.nio.file.Path;
import java.util.HexFormat;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.Predicate;
import java.util.function.Supplier;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

/** Tests calls against an endpoint of the test's own, with the test's own resolver and rules. */
class EndpointsTest {
  private static final InetAddress LOOPBACK = InetAddress.ofLiteral("127.0.0.1");
  private static final Lookups.Resolver TO_LOOPBACK = _ -> new InetAddress[] {LOOPBACK};
  private static final long LONG_MS = 60_000;
  private static final long SHORT_MS = 300;

  private static TestEndpoint.Identity identity;

  private final TestEndpoint endpoint = new TestEndpoint(identity);
  private HandshakeTurns handshakes = new HandshakeTurns();
  private long sendMsMax = LONG_MS;
  private long connectionAgeMsMax = LONG_MS;
  private Endpoints endpoints;

  @BeforeAll
  static void makeIdentity(@TempDir Path folder) throws Exception {
    identity = TestEndpoint.Identity.make(folder);
  }

  @AfterEach
  void close() throws IOException {
    endpoints.close();
    endpoint.close();
  }

  private void start() {
    start(TO_LOOPBACK, _ -> true);
  }

  private void start(Lookups.Resolver resolver, Predicate<InetAddress> rule) {
    var policy = new EgressPolicy(Mode.TRUSTED, null, identity.certificate());
    start(policy, resolver, rule);
  }

  private void start(EgressPolicy policy, Lookups.Resolver resolver, Predicate<InetAddress> rule) {
    endpoints = new Endpoints(policy, 8, resolver, rule, handshakes, sendMsMax, connectionAgeMsMax);
  }

  private String url(String scheme) {
    return scheme + "://localhost:" + endpoint.port() + "/jobs?token=1";
  }

  private Result post(String tenant, String url, long timeoutMs) {
    return endpoints.post(
        new Endpoints.Request(tenant, URI.create(url), Map.of(), Endpoints.Body.of(""), timeoutMs));
  }

  private Response responded(String tenant, String url) {
    return assertInstanceOf(Response.class, post(tenant, url, LONG_MS));
  }

  private String unsent(String url) {
    var reason = assertInstanceOf(Unsent.class, post("a", url, LONG_MS)).reason();
    assertEquals(List.of(), endpoint.calls());
    return reason;
  }

  @ParameterizedTest
  @ValueSource(strings = {"http", "https"})
  void aConnectionIsKeptForItsOwnTenantUntilTheServerClosesIt(String scheme) throws IOException {
    start();
    endpoint.handle((_, out) -> out.write(response(200, "done")));
    assertEquals("done", responded("a", url(scheme)).text());
    responded("a", url(scheme));
    assertEquals(1, endpoint.connections());
    assertEquals("POST /jobs?token=1 HTTP/1.1", endpoint.calls().getFirst().line());

    responded("b", url(scheme));
    assertEquals(2, endpoint.connections());

    endpoint.hangUp();
    assertEquals(200, responded("a", url(scheme)).status());
    assertEquals(4, endpoint.calls().size());
  }

  @ParameterizedTest
  @CsvSource({
    "'timeout=1', 2",
    "'max=100, Timeout=1', 2",
    "'timeout=60, max=100', 1",
    "'max=9', 1"
  })
  void aConnectionIsKeptUntilASecondBeforeTheServersTimeout(String keepAlive, int connections) {
    start();
    endpoint.handle((_, out) -> out.write(response(200, "", "Keep-Alive: " + keepAlive)));
    responded("a", url("http"));
    responded("a", url("http"));
    assertEquals(connections, endpoint.connections());
  }

  @Test
  void aBusyConnectionIsReplacedAtItsAgeLimitSoThatItsHostIsLookedUpAgain() {
    connectionAgeMsMax = SHORT_MS;
    var lookups = new AtomicInteger();
    start(
        host -> {
          lookups.incrementAndGet();
          return TO_LOOPBACK.resolve(host);
        },
        _ -> true);
    endpoint.handle((_, out) -> out.write(response(200, "")));
    Await.until(
        "a second lookup", () -> responded("a", url("http")).status() == 200 && lookups.get() > 1);
  }

  /** A response of 4,096 bytes fills the buffer of HTTP, so what follows stays in that of TLS. */
  @ParameterizedTest
  @CsvSource({"http, 100", "https, 100", "https, 4096"})
  void bytesBehindAResponseAreNotTakenForTheNextOne(String scheme, int responseBytes) {
    start();
    int padding = responseBytes - response(500, "", "X: ").length;
    var failure = new String(response(500, "", "X: " + "x".repeat(padding)), UTF_8);
    var stray = new String(response(200, ""), UTF_8);
    endpoint.handle((_, out) -> out.write((failure + stray).getBytes(UTF_8)));
    assertEquals(500, responded("a", url(scheme)).status());
    assertEquals(500, responded("a", url(scheme)).status());
    assertEquals(2, endpoint.connections());
  }

  @Test
  void anAddressThatTheRuleRefusesGetsNoConnection() {
    start(TO_LOOPBACK, address -> Addresses.isPublic(address.getAddress()));
    assertTrue(unsent(url("http")).startsWith("localhost has no address"));
    assertTrue(unsent(endpoint.url("/")).startsWith("127.0.0.1 has no address"));
    assertEquals(0, endpoint.connections());
  }

  @Test
  void aRefusedAddressIsDroppedAndTheNextOneIsTried() {
    var checks = new AtomicInteger();
    start(_ -> new InetAddress[] {LOOPBACK, LOOPBACK}, _ -> checks.incrementAndGet() > 1);
    assertEquals(204, responded("a", url("http")).status());
    assertEquals(2, checks.get());
  }

  @Test
  void aCertificateMustHaveATrustedRootAndNameTheHost() {
    start();
    var byAddress = unsent(endpoint.url("/").replace("http", "https"));
    assertTrue(byAddress.startsWith("TLS has failed with 127.0.0.1"), byAddress);

    endpoints.close();
    start(new EgressPolicy(Mode.TRUSTED, null, null), TO_LOOPBACK, _ -> true);
    var untrusted = unsent(url("https"));
    assertTrue(untrusted.contains("unable to find valid certification path"), untrusted);
  }

  @Test
  void theModePublicCallsNoOtherSchemeOrPort() {
    var policy = new EgressPolicy(Mode.PUBLIC, null, identity.certificate());
    start(policy, TO_LOOPBACK, _ -> true);
    assertEquals("this cell calls only https URLs, on port 443", unsent(url("http")));
    assertEquals("this cell calls only https URLs, on port 443", unsent(url("https")));
  }

  @Test
  void anEgressProxyGetsTheNameAndOwnsTheAddressCheck() {
    var policy =
        new EgressPolicy(Mode.TRUSTED, URI.create(endpoint.url("")), identity.certificate());
    start(policy, _ -> new InetAddress[0], _ -> false);
    responded("a", url("https"));
    assertEquals(List.of("CONNECT localhost:" + endpoint.port() + " HTTP/1.1"), endpoint.tunnels());
    responded("a", url("http"));
    assertEquals("POST " + url("http") + " HTTP/1.1", endpoint.calls().getLast().line());
  }

  @Test
  void aDeadEgressProxyIsBlamedAndTheEndpointIsNot() throws IOException {
    try (var egress = new ServerSocket(Ports.free(), 50, LOOPBACK)) {
      var address = URI.create("http://127.0.0.1:" + egress.getLocalPort());
      start(new EgressPolicy(Mode.TRUSTED, address, null), TO_LOOPBACK, _ -> true);
      var reason = CompletableFuture.supplyAsync(() -> unsent(url("https")));
      egress.accept().close();
      assertEquals(
          "the cell's egress proxy has not responded to CONNECT localhost:" + endpoint.port(),
          reason.join());
    }
    assertEquals("the cell's egress proxy can't be reached", unsent(url("https")));
    assertEquals("the cell's egress proxy can't be reached", unsent(url("http")));
  }

  @Test
  void aCallThatGetsNoTurnForItsHandshakeDoesNotBlameTheEndpoint() {
    handshakes = new HandshakeTurns(1, () -> 0, (_, _) -> {});
    start();
    for (int i = 0; i < 100; i++) {
      handshakes.add(new HandshakeTurns.Waiter("b", () -> 1, () -> {}));
    }
    var url = endpoint.url("/").replace("http", "https");
    assertEquals(new Endpoints.Untried(), post("a", url, SHORT_MS));
    assertEquals(0, endpoint.connections());
  }

  @Test
  void aHandshakeOfTinyRecordsIsCutOff() throws IOException {
    start();
    try (var server = new ServerSocket(0, 50, LOOPBACK)) {
      var url = "https://127.0.0.1:" + server.getLocalPort();
      var reason = CompletableFuture.supplyAsync(() -> unsent(url));
      try (var socket = server.accept()) {
        // The start of a ServerHello of 16 KiB, and then records with one byte of it each.
        socket
            .getOutputStream()
            .write(HexFormat.of().parseHex("160303000402004000" + "160303000100".repeat(1_000)));
        assertTrue(reason.join().endsWith("the endpoint sends too much"), reason::join);
      }
    }
  }

  @Test
  void aStopCutsACallThatWasSentAndGivesUpOneThatWasNot() {
    var isLookedUp = new CompletableFuture<Void>();
    var released = new CompletableFuture<InetAddress[]>();
    start(
        _ -> {
          isLookedUp.complete(null);
          return released.join();
        },
        _ -> true);
    endpoint.handle((_, _) -> {});
    var sent =
        CompletableFuture.supplyAsync(
            () -> post("a", endpoint.url("/"), LONG_MS), Thread::startVirtualThread);
    var unsent =
        CompletableFuture.supplyAsync(
            () -> post("a", url("http"), LONG_MS), Thread::startVirtualThread);
    isLookedUp.join();
    Await.until("the call has come", () -> endpoint.calls().size() == 1);

    endpoints.stop();
    assertEquals(new Endpoints.Untried(), post("a", endpoint.url("/"), LONG_MS));
    endpoints.cutCalls();
    assertTrue(assertInstanceOf(Endpoints.Cut.class, sent.join()).leftMs() > 0);
    assertEquals(new Endpoints.Untried(), unsent.join());
    released.complete(new InetAddress[0]);
  }

  @Test
  void aRedirectIsNotFollowed() {
    start();
    endpoint.handle((_, out) -> out.write(response(307, "", "Location: " + endpoint.url("/next"))));
    assertEquals(307, responded("a", url("http")).status());
    assertEquals(1, endpoint.calls().size());
  }

  @Test
  void theDeadlineEndsAResponseThatDrips() {
    start();
    responded("a", url("https"));
    endpoint.handle((_, out) -> {
      out.write("HTTP/1.1 200 OK\r\nX: ".getBytes(UTF_8));
      while (true) {
        out.write('x');
        Thread.sleep(20);
      }
    });
    assertEquals(
        new Unanswered("no response within the time limit"), post("a", url("https"), SHORT_MS));
  }

  @Test
  void anEndpointThatDoesNotReadHoldsAPayloadOnlyForTheTimeOfSending() throws IOException {
    sendMsMax = SHORT_MS;
    start();
    var huge =
        new Endpoints.Body() {
          @Override
          public int length() {
            return Integer.MAX_VALUE;
          }

          @Override
          public void writeTo(OutputStream out) throws IOException {
            while (true) {
              out.write(new byte[16_384]);
            }
          }
        };
    try (var deaf = new ServerSocket(0, 50, LOOPBACK)) {
      var address = "://127.0.0.1:" + deaf.getLocalPort();
      assertInstanceOf(Unsent.class, post("a", "https" + address, 15 * LONG_MS));
      var request =
          new Endpoints.Request("a", URI.create("http" + address), Map.of(), huge, 15 * LONG_MS);
      awaitUnanswered(
          "the endpoint did not read the request in time", () -> endpoints.post(request));
    }
  }

  @Test
  void aResponseMayTakeLongerThanTheTimeOfSending() {
    sendMsMax = SHORT_MS;
    start();
    endpoint.handle((_, _) -> {});
    awaitUnanswered(
        "no response within the time limit", () -> post("a", url("http"), 2 * SHORT_MS));
  }

  /** Repeats a call, since a busy machine may need all its time to connect. */
  private static void awaitUnanswered(String reason, Supplier<Result> call) {
    Await.until(reason, () -> call.get().equals(new Unanswered(reason)));
  }

  @ParameterizedTest
  @ValueSource(strings = {"HTTP/1.1 100 Continue\r\n\r\n", "\r\n", "HTTP/1.1 200 OK\r\n "})
  void aHeadWithoutEndIsCutOffBeforeTheDeadline(String repeated) {
    start();
    endpoint.handle((_, out) -> {
      while (true) {
        out.write(repeated.repeat(100).getBytes(UTF_8));
      }
    });
    assertEquals(
        new Dropped("the connection ended without a valid HTTP response"),
        post("a", url("http"), LONG_MS));
  }

  @Test
  void onlyTheStartOfABodyWithoutEndIsRead() {
    start();
    endpoint.handle((_, out) -> {
      out.write("HTTP/1.1 200 OK\r\n\r\n".getBytes(UTF_8));
      while (true) {
        out.write("x".repeat(20_000).getBytes(UTF_8));
      }
    });
    assertEquals("x".repeat(4_096), responded("a", url("https")).text());
  }

  @Test
  void aLookupThatNeverEndsHoldsOneThreadAndDelaysNoOtherTenant() {
    var lookups = new AtomicInteger();
    var begun = new CompletableFuture<Void>();
    var released = new CompletableFuture<Void>();
    start(
        host -> {
          if (lookups.incrementAndGet() == 1) {
            begun.complete(null);
            released.join();
          }
          return TO_LOOPBACK.resolve(host);
        },
        _ -> true);
    assertInstanceOf(Unsent.class, post("a", url("http"), SHORT_MS));
    begun.join();
    assertInstanceOf(Unsent.class, post("a", url("http"), SHORT_MS));
    assertEquals(1, lookups.get());
    assertEquals(204, responded("b", url("http")).status());
    released.complete(null);
    assertEquals(204, responded("a", url("http")).status());
  }
}

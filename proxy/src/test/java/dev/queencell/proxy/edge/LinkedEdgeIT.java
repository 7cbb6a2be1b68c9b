package dev.queencell.proxy.edge;

import static org.junit.jupiter.api.Assertions.assertArrayEquals;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertNull;
import static org.junit.jupiter.api.Assertions.assertTrue;

import dev.queencell.http.selector.AsyncExchange;
import dev.queencell.http.selector.MessageCount;
import dev.queencell.http.server.HttpServer;
import dev.queencell.http.server.Listener;
import dev.queencell.platform.HttpProblem;
import dev.queencell.platform.Json;
import dev.queencell.proxy.EdgeBench;
import dev.queencell.proxy.EdgeClient;
import dev.queencell.proxy.EdgeFixture;
import dev.queencell.proxy.TenantState;
import dev.queencell.testsupport.Await;
import dev.queencell.testsupport.Ports;
import io.javalin.http.Context;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.util.Arrays;
import java.util.List;
import java.util.Map;
import java.util.Queue;
import java.util.concurrent.BlockingQueue;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.concurrent.atomic.AtomicInteger;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/**
 * Tests forwarding over a link, the multiplexed connection from proxy to broker: which requests use
 * it, and the effects of a failure on either side.
 */
class LinkedEdgeIT extends EdgeFixture {
  private static final String POP = "/api/v1/pop/queue/";
  private static final int LARGE_BYTES = 64 * 1024 * 1024;

  private static final byte[] NO_MESSAGES =
      Json.bytes(Json.object().set("messages", Json.mapper().createArrayNode()));

  private LinkedBroker broker;

  @BeforeEach
  void start() {
    broker = new LinkedBroker(Ports.free());
    state.useBroker(broker.port());
    tenant = state.tenant("bench");
    start(Map.of("QUEEN_PROXY_METER_FLUSH_MS", "100"));
  }

  private void start(Map<String, String> settings) {
    bench.closeProxies();
    proxy = bench.proxy(settings);
    client = new EdgeClient(proxy.port());
    awaitLink();
  }

  @AfterEach
  void stop() {
    bench.closeProxies();
    broker.close();
  }

  private void awaitLink() {
    var sent = new AtomicInteger();
    Await.until(
        "the requests of every selector go over a link",
        () -> {
          sent.set(broker.linked.get());
          EdgeClient.onEverySelector(() -> {
            call("GET", POP + "empty").send();
            sent.incrementAndGet();
          });
          return broker.linked.get() == sent.get();
        });
    broker.heads.clear();
  }

  @Test
  void pushesPopsAndAcknowledgementsCrossWithTheTenantAndWithoutTheClientsKey() throws Exception {
    int before = broker.linked.get();
    var push = call("POST", "/api/v1/push").header("x-queen-tenant", "somebody").body(ONE).send();
    assertEquals(201, push.status());
    assertArrayEquals(LinkedBroker.QUEUED, push.body());
    var head = broker.heads.take();
    assertEquals("Bearer " + TenantState.CELL_SECRET, head.authorization());
    assertFalse(head.tenantRepeats());
    assertFalse(head.tenant().contains("somebody"));
    var empty = call("GET", POP + "empty").send();
    assertEquals(204, empty.status());
    assertNull(empty.header("content-type"));
    var ack = call("POST", "/api/v1/ack").body("{}").send();
    assertEquals("{}", ack.text());
    assertEquals("application/json", ack.header("content-type"));
    assertEquals(before + 3, broker.linked.get());
    Await.until("the push is billed", () -> bench.metered(tenant, "msgs", "push") == 1);
  }

  @Test
  void theBrokersCountIsBilledInsteadOfAScanAndTheClientSeesNothingOfIt() throws Exception {
    try (var socket = call("POST", "/api/v1/push").body("{\"items\":[\"held\"]}").open()) {
      var push = broker.parked.take();
      push.responseCount(MessageCount.stored(7, 0));
      push.send(201, LinkedBroker.QUEUED, LinkedBroker.QUEUED.length, () -> {});
      assertArrayEquals(
          LinkedBroker.QUEUED, EdgeClient.read(socket.getInputStream(), "POST").body());
    }
    try (var socket = call("GET", POP + "parked").open()) {
      var pop = broker.parked.take();
      var response = Arrays.copyOf(broker.large, 1_000_000);
      pop.responseCount(MessageCount.delivered(new int[] {0, 500_000, 999_999}, 3));
      pop.send(200, response, response.length, () -> {});
      assertArrayEquals(response, EdgeClient.read(socket.getInputStream(), "GET").body());
    }
    Await.until("the pop is billed", () -> bench.metered(tenant, "msgs", "delivery") == 3);
    assertEquals(7, bench.metered(tenant, "msgs", "push"));
  }

  @Test
  void aClientThatLeavesAmidAResponseIsNotBilledForTheMessagesOfTheRest() throws Exception {
    var lost = new CompletableFuture<Void>();
    try (var socket = call("GET", POP + "parked").open()) {
      var pop = broker.parked.take();
      pop.responseCount(MessageCount.delivered(new int[] {0, 1, LARGE_BYTES - 1}, 3));
      pop.send(200, broker.large, LARGE_BYTES, () -> lost.complete(null));
      assertTrue(socket.getInputStream().read() > 0);
    }
    lost.get();
    // The pop comes again, half-closed, which gives its lease back.
    awaitHalfClose(broker.parked.take()).sendNothing();
    assertEquals(201, push());
    Await.until("the later push is billed", () -> bench.metered(tenant, "msgs", "push") == 1);
    assertEquals(2, bench.metered(tenant, "msgs", "delivery"));
  }

  @Test
  void aRefusalThatLastsIsReportedWithoutTheAddressOfTheOwner() {
    var refused = call("GET", POP + "refused").send();
    assertEquals(503, refused.status());
    assertEquals("loading", refused.code());
    assertEquals("upstream timeout: not yet", refused.error());
    assertEquals("3", refused.header("retry-after"));
    assertNull(refused.header("location"));
  }

  @Test
  void whatTheLinkLeavesIsSentOverHttpOnce() {
    assertEquals("{\"way\":\"http\"}", call("GET", POP + "q/partition/a%2Fb").send().text());
    var large = new byte[65_000];
    assertEquals("{\"way\":\"http\"}", call("POST", "/api/v1/ack/batch").body(large).send().text());
    assertEquals(2, broker.overHttp.get());
  }

  @Test
  void aClientThatLeavesEndsItsPopAtTheBroker() throws Exception {
    var gone = new CompletableFuture<Void>();
    AsyncExchange parked;
    try (var socket = call("GET", POP + "parked?wait=true&timeout=60000").open()) {
      parked = broker.parked.take();
      parked.watch(() -> gone.complete(null));
      assertTrue(socket.isConnected());
    }
    gone.get();
    parked.abandon();
    Await.until(
        "its slot is free",
        () -> EdgeBench.metric(proxy, "queencell_proxy_parked_pops") == 0 && inUse() == 0);
  }

  @Test
  void whatAutoAckHasTakenReachesAClientThatHasOnlyEndedItsSendingSide() throws Exception {
    try (var socket = call("GET", POP + "parked?wait=true&timeout=60000&autoAck=true").open()) {
      var parked = broker.parked.take();
      socket.shutdownOutput();
      awaitHalfClose(parked).send(200, NO_MESSAGES, NO_MESSAGES.length, () -> {});

      assertArrayEquals(NO_MESSAGES, EdgeClient.read(socket.getInputStream(), "GET").body());
    }
  }

  @ParameterizedTest
  @ValueSource(ints = {15, 70_000, 1_000_000})
  void aLeaseWhoseResponseCrossesTheEndOfItsClientIsGivenBackAlsoWithoutAWait(int responseBytes)
      throws Exception {
    try (var socket = call("GET", POP + "parked").open()) {
      var first = broker.parked.take();
      socket.shutdownOutput();
      awaitHalfClose(first).send(200, broker.large, responseBytes, () -> {});

      assertEquals(204, EdgeClient.read(socket.getInputStream(), "GET").status());
      var again = awaitHalfClose(broker.parked.take());
      assertEquals(first.header("x-queen-lease"), again.header("x-queen-lease"));
      again.sendNothing();
    }
  }

  private static AsyncExchange awaitHalfClose(AsyncExchange exchange) throws Exception {
    var ended = new CompletableFuture<Void>();
    exchange.watch(() -> ended.complete(null));
    ended.get();
    return exchange;
  }

  @Test
  void aLargeResponseCrossesPieceByPieceWhileOthersAreServed() throws Exception {
    try (var socket = call("GET", POP + "large").open()) {
      var in = socket.getInputStream();
      Await.until("it has begun", () -> inUse() == 1);
      for (int i = 0; i < 20; i++) {
        assertEquals(200, call("POST", "/api/v1/ack").body("{}").send().status());
      }
      assertEquals(1, inUse(), "it has crossed although nobody read it");
      assertArrayEquals(broker.large, EdgeClient.read(in, "GET").body());
    }
  }

  @Test
  void aClientThatLeavesAmidALargeResponseTakesTheRestWithIt() throws Exception {
    try (var socket = call("GET", POP + "large").open()) {
      assertTrue(socket.getInputStream().read() > 0);
    }
    broker.lost.get();
    Await.until("the call is over", () -> inUse() == 0);
  }

  @Test
  void aBrokerThatEndsIsABadGatewayForAPushThatMayHaveArrivedAndAnotherOneIsFound()
      throws Exception {
    int port = broker.port();
    try (var socket = call("POST", "/api/v1/push").body("{\"items\":[\"held\"]}").open()) {
      broker.parked.take();
      broker.close();
      assertEquals(502, EdgeClient.read(socket.getInputStream(), "POST").status());
    }
    broker = new LinkedBroker(port);
    Await.until("the new broker is found", () -> push() == 201);
    awaitLink();
  }

  @Test
  void aBrokerThatRestartsIsAWaitAndNoError() throws Exception {
    start(Map.of("QUEENCELL_PROXY_BROKER_WAIT_MS", "25000"));
    int port = broker.port();
    try (var parked = call("GET", POP + "parked?wait=true&timeout=25000").open()) {
      broker.parked.take();
      broker.close();
      try (var push = call("POST", "/api/v1/push").body(ONE).open();
          var ack = call("POST", "/api/v1/ack").body("{}").open();
          var withThread = call("POST", "/api/v1/push").chunked(ONE).open();
          var read = call("GET", "/api/v1/resources/queues").open()) {
        Await.until("all wait", () -> waits() == 5);
        broker = LinkedBroker.successor(port, false);
        assertEquals(201, EdgeClient.read(push.getInputStream(), "POST").status());
        assertEquals(200, EdgeClient.read(ack.getInputStream(), "POST").status());
        assertEquals(201, EdgeClient.read(withThread.getInputStream(), "POST").status());
        assertEquals(200, EdgeClient.read(read.getInputStream(), "GET").status());
      }
      var response = EdgeClient.read(parked.getInputStream(), "GET");
      assertEquals(200, response.status());
    }
    assertEquals(0, waits());
  }

  @Test
  void aParkedPopThatBreaksOnItsLinkIsRepeatedWithTheRestOfItsTimeout() throws Exception {
    try (var socket = call("GET", POP + "parked?wait=true&timeout=25000").open()) {
      broker.parked.take().abandon();
      assertEquals(200, EdgeClient.read(socket.getInputStream(), "GET").status());
    }
    assertEquals(1, EdgeBench.metric(proxy, "queencell_proxy_broker_repeats"));
    long askedMs = broker.popTimeoutsMs.remove();
    assertTrue(askedMs > 0 && askedMs < 25_000, "asked for " + askedMs + " ms");
  }

  @Test
  void aPopWhoseBrokerStaysAwayEndsEmptyAtItsOwnTime() {
    broker.close();
    for (var way : new String[] {"q", "q/partition/a%2Fb"}) {
      assertEquals(204, call("GET", POP + way + "?wait=true&timeout=700").send().status());
    }
    assertEquals(0, EdgeBench.metric(proxy, "queencell_proxy_parked_pops"));
  }

  @Test
  void aProxyThatStopsHasNothingForThePopsThatWait() throws Exception {
    try (var linked = call("GET", POP + "parked?wait=true").open()) {
      broker.parked.take();
      bench.closeProxies();
      assertEquals(204, EdgeClient.read(linked.getInputStream(), "GET").status());
    }
  }

  @Test
  void anAcknowledgementIsCarriedOutAfterItsClientWasAllowedToGoOn() throws Exception {
    int port = broker.port();
    broker.close();
    var ack = call("POST", "/api/v1/ack").body("{\"leaseId\":\"l\"}").send();
    assertEquals(502, ack.status());
    assertTrue(ack.error().startsWith("upstream timeout"), ack::error);
    broker = new LinkedBroker(port);
    Await.until(
        "it is carried out",
        () -> EdgeBench.metric(proxy, "queencell_proxy_late_acknowledgements") == 1);
  }

  @Test
  void aPushWhoseMessagesHaveIdsIsSentAgainAndSaysSo() throws Exception {
    start(Map.of("QUEENCELL_PROXY_BROKER_WAIT_MS", "25000"));
    int port = broker.port();
    var body = "{\"items\":[{\"queue\":\"held\",\"transactionId\":\"1\",\"payload\":1}]}";
    try (var push = call("POST", "/api/v1/push").body(body).open()) {
      broker.parked.take();
      broker.close();
      broker = LinkedBroker.successor(port, false);
      assertEquals(201, EdgeClient.read(push.getInputStream(), "POST").status());
      assertEquals(List.of("again=true"), List.copyOf(broker.pushQueries));
    }
  }

  @ParameterizedTest
  @ValueSource(booleans = {false, true})
  void aPushWithoutIdsIsSentAgainOnlyToABrokerThatFindsItAndIsBilledOnce(boolean finds)
      throws Exception {
    start(Map.of("QUEENCELL_PROXY_BROKER_WAIT_MS", "25000", "QUEEN_PROXY_METER_FLUSH_MS", "100"));
    int port = broker.port();
    var body = "{\"items\":[{\"queue\":\"held\",\"payload\":1}]}";
    try (var push = call("POST", "/api/v1/push").body(body).open()) {
      var name = broker.parked.take().header("x-queen-lease");
      broker.close();
      broker = LinkedBroker.successor(port, finds);
      assertEquals(finds ? 201 : 502, EdgeClient.read(push.getInputStream(), "POST").status());
      assertEquals(finds ? List.of(name) : List.of(), List.copyOf(broker.pushNames));
    }
    Await.until("the push is metered", () -> bench.metered(tenant, "reqs", "push") > 0);
    assertEquals(1, bench.metered(tenant, "reqs", "push"));
    assertEquals(finds ? 1 : 0, bench.metered(tenant, "msgs", "push"));
  }

  @Test
  void aRefusalOfARepeatedPushDoesNotClaimThatNothingWasStored() throws Exception {
    start(Map.of("QUEENCELL_PROXY_BROKER_WAIT_MS", "25000"));
    int port = broker.port();
    var body = "{\"items\":[{\"queue\":\"held\",\"transactionId\":\"refused\",\"payload\":1}]}";
    try (var push = call("POST", "/api/v1/push").body(body).open()) {
      broker.parked.take();
      broker.close();
      broker = LinkedBroker.successor(port, false);

      var response = EdgeClient.read(push.getInputStream(), "POST");

      assertEquals(502, response.status());
      assertTrue(response.error().endsWith("may have been carried out"), response::error);
    }
  }

  private int waits() {
    return (int) EdgeBench.metric(proxy, "queencell_proxy_broker_waits");
  }

  @Test
  void aBrokerThatStaysSilentTimesOutAndIsNotifiedThatNobodyWaits() throws Exception {
    start(Map.of("QUEEN_PROXY_UPSTREAM_TIMEOUT_MS", "300"));
    var silent = call("POST", "/api/v1/push").body("{\"items\":[\"held\"]}").send();
    assertEquals(504, silent.status());
    assertEquals("upstream_timeout", silent.code());
    var held = broker.parked.take();
    var gone = new CompletableFuture<Void>();
    held.watch(() -> gone.complete(null));
    gone.get();
    held.abandon();
    Await.until("a push is answered within the short time-out", () -> push() == 201);
    awaitLink();
  }

  private int push() {
    return call("POST", "/api/v1/push").body(ONE).send().status();
  }

  private int inUse() {
    return (int) EdgeBench.metric(proxy, "queencell_proxy_broker_connections_in_use");
  }

  /** A fake broker that accepts links; a request's path selects the response. */
  private static final class LinkedBroker implements AutoCloseable {
    static final byte[] QUEUED =
        "[{\"index\":0,\"status\":\"queued\"}]".getBytes(StandardCharsets.UTF_8);

    record Head(String tenant, boolean tenantRepeats, String authorization) {}

    final AtomicInteger linked = new AtomicInteger();
    final AtomicInteger overHttp = new AtomicInteger();
    final Queue<String> pushQueries = new ConcurrentLinkedQueue<>();
    final Queue<String> pushNames = new ConcurrentLinkedQueue<>();
    final Queue<Long> popTimeoutsMs = new ConcurrentLinkedQueue<>();
    final BlockingQueue<Head> heads = new LinkedBlockingQueue<>();
    final BlockingQueue<AsyncExchange> parked = new LinkedBlockingQueue<>();
    final CompletableFuture<Void> lost = new CompletableFuture<>();
    final byte[] large =
        "0123456789abcdef".repeat(LARGE_BYTES / 16).getBytes(StandardCharsets.UTF_8);
    private final HttpServer server;
    private final boolean findsRepeats;
    private final boolean handsBack;

    LinkedBroker(int port) {
      this(port, false, false);
    }

    /** Hands every request back to HTTP, where it holds none and notes each push. */
    static LinkedBroker successor(int port, boolean findsRepeats) {
      return new LinkedBroker(port, findsRepeats, true);
    }

    private LinkedBroker(int port, boolean findsRepeats, boolean handsBack) {
      this.findsRepeats = findsRepeats;
      this.handsBack = handsBack;
      server =
          HttpServer.start(
              Listener.on("127.0.0.1", port),
              100,
              routes -> routes.before(this::http),
              new HttpServer.Async(null, this::begin, null));
    }

    int port() {
      return server.port();
    }

    private void http(Context ctx) throws IOException {
      ctx.skipRemainingHandlers();
      if (!ctx.path().equals(POP + "empty")) {
        overHttp.incrementAndGet();
      }
      if (ctx.queryParam("timeout") != null) {
        popTimeoutsMs.add(Long.valueOf(ctx.queryParam("timeout")));
      }
      int status = ctx.path().endsWith("/push") ? 201 : 200;
      if (status == 201 && ctx.body().contains("refused")) {
        throw new HttpProblem(429, "the queue is full", "queue_full");
      }
      if (status == 201) {
        pushQueries.add(String.valueOf(ctx.queryString()));
        pushNames.add(ctx.header("x-queen-lease"));
      }
      var response = Json.object().put("way", "http");
      if (findsRepeats) {
        response.put("findsRepeatedPushes", true);
      }
      HttpServer.json(ctx, status, findsRepeats && status == 201 ? QUEUED : Json.bytes(response));
    }

    private boolean begin(AsyncExchange exchange) {
      if (handsBack || exchange.path().contains("%") || exchange.path().endsWith("/batch")) {
        return false;
      }
      linked.incrementAndGet();
      heads.add(
          new Head(
              exchange.header("x-queen-tenant"),
              exchange.repeats("x-queen-tenant"),
              exchange.header("authorization")));
      exchange.readBody((int) exchange.bodyBytes(), body -> respond(exchange, body), () -> {});
      return true;
    }

    private void respond(AsyncExchange exchange, byte[] body) {
      if (new String(body, StandardCharsets.UTF_8).contains("held")
          || exchange.path().endsWith("parked")) {
        parked.add(exchange);
      } else if (exchange.path().endsWith("empty")) {
        exchange.sendNothing();
      } else if (exchange.path().endsWith("refused")) {
        exchange
            .responseHeader("Location", "http://owner/")
            .responseHeader(HttpProblem.DONE_HEADER, "no")
            .send(new HttpProblem(503, "not yet", "loading", 3));
      } else if (exchange.path().endsWith("large")) {
        exchange.send(200, large, large.length, () -> lost.complete(null));
      } else if (exchange.path().endsWith("/push")) {
        exchange.send(201, QUEUED, QUEUED.length, () -> {});
      } else {
        exchange.send(200, body, body.length, () -> {});
      }
    }

    @Override
    public void close() {
      server.close();
    }
  }
}

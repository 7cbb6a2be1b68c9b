package dev.queencell.client;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import dev.queencell.client.ScriptedServer.Reply;
import dev.queencell.client.internal.json.Json;
import dev.queencell.client.internal.json.JsonBytes;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicInteger;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

@Timeout(30)
class ConsumptionTest {
  private static final String BATCH =
      "{\"messages\":[{\"transactionId\":\"a\",\"partitionId\":\"P\",\"leaseId\":\"L\",\"data\":1},"
          + "{\"transactionId\":\"b\",\"partitionId\":\"P\",\"leaseId\":\"L\",\"data\":2},"
          + "{\"transactionId\":\"c\",\"partitionId\":\"Q\",\"leaseId\":\"L\",\"data\":3}]}";

  private final CountDownLatch extended = new CountDownLatch(1);
  private final CountDownLatch acked = new CountDownLatch(1);
  private final CountDownLatch parked = new CountDownLatch(1);
  private final CountDownLatch never = new CountDownLatch(1);
  private final AtomicInteger pops = new AtomicInteger();

  /** One batch, then a poll that parks. A pop with acks fails, so they are sent alone. */
  private Reply serve(ScriptedServer.Seen request) throws InterruptedException {
    if (request.method().equals("GET")) {
      if (pops.getAndIncrement() == 0) {
        return Reply.json(200, BATCH);
      }
      parked.countDown();
      never.await(20, TimeUnit.SECONDS);
      return new Reply(204, null, Map.of());
    }
    if (request.target().contains("/pop/")) {
      return Reply.json(404, "{\"error\":\"Not Found\"}");
    }
    if (request.target().endsWith("/extend")) {
      extended.countDown();
      return Reply.json(200, "{\"renewed\":1,\"newExpiresAt\":\"x\"}");
    }
    acked.countDown();
    int rows = request.body().split("transactionId", -1).length - 1;
    return Reply.json(200, "[" + "{\"success\":true},".repeat(rows - 1) + "{\"success\":true}]");
  }

  @Test
  void aSlowHandlersLeaseIsRenewedAndItsBatchAckedWhenItReturns() throws Exception {
    try (var server = new ScriptedServer(this::serve);
        var transport = new QueenTransport(server.url())) {
      var settings =
          Consumption.Settings.of(PopRequest.fromQueue("q").group("g").waitUpTo(20_000), 1);
      try (var _ = transport.client(Caller.ANONYMOUS).consume(settings, _ -> extended.await())) {
        assertTrue(acked.await(20, TimeUnit.SECONDS));
        assertTrue(parked.await(20, TimeUnit.SECONDS));
      }
      never.countDown();
      var ack = server.seen().stream().filter(r -> r.target().endsWith("/ack/batch")).toList();
      assertEquals(1, ack.size());
      assertEquals(3, ack.getFirst().body().split("\"completed\"", -1).length, "two partitions");
      assertTrue(ack.getFirst().body().contains("\"consumerGroup\":\"g\""));
    }
  }

  @Test
  void aHandlerThatThrowsFailsTheFirstMessageOfEachPartition() throws Exception {
    var failures = new ConcurrentLinkedQueue<String>();
    try (var server = new ScriptedServer(this::serve);
        var transport = new QueenTransport(server.url())) {
      var settings =
          Consumption.Settings.of(PopRequest.fromQueue("q").waitUpTo(20_000), 60)
              .withOnFailure(e -> failures.add(e.getMessage()));
      try (var _ =
          transport
              .client(Caller.ANONYMOUS)
              .consume(
                  settings,
                  _ -> {
                    throw new IllegalStateException("no room");
                  })) {
        assertTrue(acked.await(20, TimeUnit.SECONDS));
        never.countDown();
      }
      var body =
          server.seen().stream()
              .filter(r -> r.target().endsWith("/ack/batch"))
              .findFirst()
              .orElseThrow()
              .body();
      assertTrue(
          body.contains("\"transactionId\":\"a\"") && body.contains("\"transactionId\":\"c\""),
          body);
      assertTrue(!body.contains("\"transactionId\":\"b\"") && body.contains("no room"), body);
      assertTrue(failures.peek().contains("no room"), failures::toString);
    }
  }

  @Test
  void anAckIsSentAgainWhileTheServerRestartsAndAListenerThatThrowsEndsNothing() throws Exception {
    var refusals = new AtomicInteger();
    try (var server =
            new ScriptedServer(request ->
                request.target().endsWith("/ack/batch") && refusals.getAndIncrement() < 2
                    ? Reply.json(503, "{\"error\":\"upstream timeout\"}")
                    : serve(request));
        var transport = new QueenTransport(server.url())) {
      var settings =
          Consumption.Settings.of(PopRequest.fromQueue("q").waitUpTo(20_000), 60)
              .withOnFailure(e -> {
                throw e;
              });
      try (var _ = transport.client(Caller.ANONYMOUS).consume(settings, _ -> {})) {
        assertTrue(parked.await(20, TimeUnit.SECONDS), "the loop goes on");
        never.countDown();
      }
    }
    assertEquals(3, refusals.get());
  }

  @Test
  void anAckThatMeetsTheRateLimitAtAStopIsSentAgain() throws Exception {
    var attempts = new AtomicInteger();
    ScriptedServer.Script script =
        request ->
            request.target().endsWith("/ack/batch") && attempts.getAndIncrement() == 0
                ? Reply.json(429, "{\"code\":\"rate_limited\"}")
                : serve(request);
    try (var server = new ScriptedServer(script);
        var transport = new QueenTransport(server.url())) {
      var own = new CompletableFuture<Consumption>();
      var settings = Consumption.Settings.of("q", "g");
      own.complete(transport.client(Caller.ANONYMOUS).consume(settings, _ -> own.get().stop()));
      own.get().await();
      assertEquals(2, attempts.get());
    }
  }

  @Test
  void acksWhosePopFailsAreSentAgainAlone() throws Exception {
    var failures = new ConcurrentLinkedQueue<String>();
    ScriptedServer.Script script =
        request ->
            request.line().startsWith("POST /api/v1/pop/")
                ? Reply.json(503, "{\"error\":\"not confirmed\"}")
                : serve(request);
    try (var server = new ScriptedServer(script);
        var transport = new QueenTransport(server.url())) {
      var settings =
          Consumption.Settings.of(PopRequest.fromQueue("q"), 60)
              .withOnFailure(e -> failures.add(e.getMessage()));
      try (var _ = transport.client(Caller.ANONYMOUS).consume(settings, _ -> {})) {
        assertTrue(parked.await(20, TimeUnit.SECONDS));
        never.countDown();
      }
      assertEquals("POST /api/v1/ack/batch", server.seen().get(2).line());
      assertEquals(server.seen().get(1).body(), server.seen().get(2).body());
      assertEquals(1, failures.size(), failures::toString);
    }
  }

  @Test
  void acksThatNoPopCarriesNameOnlyTheLastMessageOfASpan() throws Exception {
    try (var server = new ScriptedServer(this::serve);
        var transport = new QueenTransport(server.url())) {
      // A pop by namespace takes no acks.
      var settings = Consumption.Settings.of(PopRequest.discover("shop", ""), 60);
      try (var _ =
          transport.client(Caller.ANONYMOUS).consume(settings, Codec.JSON_BYTES, _ -> {})) {
        assertTrue(acked.await(20, TimeUnit.SECONDS));
        never.countDown();
      }
      var ack = server.seen().stream().filter(r -> r.target().endsWith("/ack/batch")).findFirst();
      var items = Json.tree(JsonBytes.ascii(ack.orElseThrow().body()));
      assertEquals(List.of("b", "c"), items.findValuesAsString("transactionId"));
    }
  }

  @Test
  void aBatchThatArrivesWhileTheLoopStopsGoesBack() throws Exception {
    var handled = new AtomicInteger();
    ScriptedServer.Script script =
        request -> {
          if (!request.method().equals("GET")) {
            return serve(request);
          }
          parked.countDown();
          never.await(20, TimeUnit.SECONDS);
          return Reply.json(200, BATCH);
        };
    try (var server = new ScriptedServer(script);
        var transport = new QueenTransport(server.url())) {
      var settings = Consumption.Settings.of("q", "g");
      try (var loop =
          transport.client(Caller.ANONYMOUS).consume(settings, _ -> handled.incrementAndGet())) {
        assertTrue(parked.await(20, TimeUnit.SECONDS));
        loop.stop();
        never.countDown();
      }
      assertEquals(0, handled.get());
      var body = server.seen().getLast().body();
      assertEquals(3, body.split("\"retry\"", -1).length, "one for each partition: " + body);
      assertEquals(3, body.split("\"giveBack\":true", -1).length, body);
    }
  }

  @ParameterizedTest
  @ValueSource(ints = {403, 503})
  void noMessageBeginsAfterTheRenewalsHaveFailedForAWholeLease(int status) throws Exception {
    var handled = new AtomicInteger();
    var failedRenewals = new CountDownLatch(status == 403 ? 1 : 4);
    try (var server =
            new ScriptedServer(request ->
                request.target().endsWith("/extend") ? Reply.json(status, "{}") : serve(request));
        var transport = new QueenTransport(server.url())) {
      var settings =
          Consumption.Settings.of(PopRequest.fromQueue("q"), 1)
              .withOnFailure(_ -> failedRenewals.countDown());
      Message.Handler<String> handler =
          _ -> {
            handled.incrementAndGet();
            failedRenewals.await();
          };
      try (var _ = transport.client(Caller.ANONYMOUS).consume(settings, Codec.TEXT, handler)) {
        assertTrue(acked.await(20, TimeUnit.SECONDS));
        never.countDown();
      }
      assertTrue(handled.get() <= 1, handled + " messages were begun");
    }
  }

  @Test
  void aServerThatIsAwayIsReportedAndAskedAgain() throws Exception {
    var failures = new CountDownLatch(2);
    try (var server = new ScriptedServer(_ -> Reply.json(500, "{\"error\":\"pool\"}"));
        var transport = new QueenTransport(server.url())) {
      var settings =
          Consumption.Settings.of(PopRequest.fromQueue("q"), 60)
              .withOnFailure(_ -> failures.countDown());
      try (var _ = transport.client(Caller.ANONYMOUS).consume(settings, _ -> {})) {
        assertTrue(failures.await(20, TimeUnit.SECONDS));
      }
    }
  }
}

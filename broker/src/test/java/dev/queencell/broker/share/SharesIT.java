package dev.queencell.broker.share;

import static dev.queencell.broker.StateFixture.schedule;
import static java.nio.charset.StandardCharsets.UTF_8;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import dev.queencell.broker.ApiFixture;
import dev.queencell.broker.BrokerDatabase;
import dev.queencell.broker.StateFixture;
import dev.queencell.platform.Json;
import dev.queencell.testsupport.ApiClient;
import dev.queencell.testsupport.ApiResponse;
import dev.queencell.testsupport.Await;
import dev.queencell.testsupport.Message;
import dev.queencell.testsupport.TestDatabase;
import java.io.IOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.Socket;
import java.sql.SQLException;
import java.util.ArrayList;
import java.util.List;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executors;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicLong;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.extension.RegisterExtension;
import tools.jackson.databind.JsonNode;

/**
 * Tests that one tenant's large reads and due timers don't starve another tenant, under a small
 * memory budget for responses.
 */
@Timeout(120)
class SharesIT {
  @RegisterExtension static final TestDatabase DATABASE = BrokerDatabase.migrated();
  private static final int MIB = 1 << 20;
  private static final int BUDGET_BYTES = 8 * MIB;
  private static final AtomicLong SKIPPED_NANOS = new AtomicLong();
  private static final Shares SHARES =
      new Shares(
          HeapPlan.ofThisProcess(), BUDGET_BYTES, () -> System.nanoTime() + SKIPPED_NANOS.get());
  private static final String KEYS = "/api/v1/resources/kv/list";
  private static final String LARGE = "0".repeat(250_000);

  private static StateFixture cell;
  private final ApiClient heavy = cell.api.asNewTenant();
  private final ApiClient quiet = cell.api.asNewTenant();

  @BeforeAll
  static void open() {
    cell = new StateFixture(DATABASE, SHARES);
  }

  @AfterAll
  static void close() {
    cell.close();
  }

  @AfterEach
  void everyShareIsGivenBack() {
    Await.until("the budget is whole", () -> SHARES.responses.freeBytes() == BUDGET_BYTES);
  }

  /** Messages that pack to nearly nothing; their transaction ids count from 0. */
  private void store(int pushes, int messagesEach, String payload) {
    for (int push = 0; push < pushes; push++) {
      var body = Json.object();
      var items = body.putArray("items");
      for (int i = 0; i < messagesEach; i++) {
        items
            .addObject()
            .put("queue", "q")
            .put("transactionId", "" + (push * messagesEach + i))
            .put("payload", payload);
      }
      assertEquals(201, heavy.post("push", body).status());
    }
  }

  /** Gets a path, whose first read of a table stalls for an hour beside another active tenant. */
  private ApiResponse getAfterStall(ApiClient client, String path, String table, Runnable meanwhile)
      throws SQLException {
    CompletableFuture<ApiResponse> response;
    try (var session = DATABASE.connect();
        var statement = session.createStatement()) {
      session.setAutoCommit(false);
      statement.execute("LOCK TABLE " + table);
      response = CompletableFuture.supplyAsync(() -> client.get(path), Thread::startVirtualThread);
      var stalled =
          "pg_stat_activity WHERE datname = current_database() AND wait_event_type = 'Lock' AND application_name LIKE '%read%'";
      Await.until(
          "the read stalls",
          () -> SHARES.sessions.holders().contains(client.tenant()) && cell.count(stalled) > 0);
      SKIPPED_NANOS.addAndGet(TimeUnit.HOURS.toNanos(1));
      SHARES.pace.active(UUID.randomUUID());
      meanwhile.run();
    }
    return response.join();
  }

  @Test
  void aStallOfItsLookupsDoesNotMakeATenantHeavy() throws SQLException {
    var job = "jobs/q/" + quiet.push("q", "Default", "a").at("/0/transaction_id").asString();
    quiet.postOk("timers", "[" + schedule("t", 3_600_000, "later") + "]");

    assertEquals(200, getAfterStall(quiet, job, "queen.segments", () -> {}).status());
    assertEquals(0, SHARES.pace.heavyTenants(), "after a job's state");
    assertEquals(200, getAfterStall(quiet, "timers/q/t", "queen.entries", () -> {}).status());
    assertEquals(0, SHARES.pace.heavyTenants(), "after a timer");
  }

  @Test
  void aTenantIsHeavyFromTheStartOfASearchOfPayloads() throws SQLException {
    store(1, 1, "a");
    Runnable isHeavy = () -> assertEquals(1, SHARES.pace.heavyTenants());

    var found = getAfterStall(heavy, "messages?queue=q&contains=a", "queen.segments", isHeavy);
    assertEquals(200, found.status());
    SKIPPED_NANOS.addAndGet(TimeUnit.HOURS.toNanos(1));
    SHARES.pace.active(quiet.tenant());
    Await.until("the search's end has been noticed", () -> SHARES.pace.heavyTenants() == 0);
  }

  @Test
  void theCountsOfAnSqsQueueWaitForTheirTenantsTurnAndItsOtherAttributesDoNot() {
    var attributes = "{\"QueueUrl\":\"q\",\"AttributeNames\":[\"%s\"]}";
    assertEquals(200, heavy.sqs("CreateQueue", "{\"QueueName\":\"q\"}").status());
    var turns = Stream.generate(() -> SHARES.listings.take(heavy.tenant(), 0)).limit(2).toList();
    var counts =
        CompletableFuture.supplyAsync(
            () -> heavy.sqs("GetQueueAttributes", attributes.formatted("All")),
            Thread::startVirtualThread);
    try {
      Await.until("the count waits", () -> SHARES.listings.waiting() == 1);
      assertEquals(200, heavy.sqs("GetQueueAttributes", attributes.formatted("QueueArn")).status());
    } finally {
      turns.forEach(turn -> turn.end(0));
    }
    assertEquals(200, counts.join().status());
  }

  @Test
  void probesAndListsOfKeysWaitForTheirTenantsTurn() {
    var keys = Json.object().put("namespace", "n");
    var turns = Stream.generate(() -> SHARES.listings.take(heavy.tenant(), 0)).limit(2).toList();
    try (var callers = Executors.newVirtualThreadPerTaskExecutor()) {
      var probe = CompletableFuture.supplyAsync(() -> heavy.get("/health"), callers);
      var list = CompletableFuture.supplyAsync(() -> heavy.post(KEYS, keys), callers);
      try {
        Await.until("both wait", () -> SHARES.listings.waiting() == 2);
        assertEquals(200, cell.api.get("/health").status());
        assertEquals(200, quiet.get("/health").status());
        assertEquals(200, quiet.post(KEYS, keys).status());
      } finally {
        turns.forEach(turn -> turn.end(0));
      }
      assertEquals(200, probe.join().status());
      assertEquals(200, list.join().status());
    }
  }

  @Test
  void aPopOfMessagesThatPackWellEndsAtItsShareAndTheNextOneGoesOn() {
    store(10, 6, LARGE);
    var ids = new ArrayList<String>();
    while (ids.size() < 60) {
      var got = heavy.pop("q", "batch=2000&autoAck=true");
      assertTrue(!got.isEmpty() && got.size() <= 12, "messages of one answer: " + got.size());
      got.forEach(message -> ids.add(message.transactionId()));
    }
    assertEquals(IntStream.range(0, 60).mapToObj(Integer::toString).toList(), ids);
  }

  @Test
  void readersThatDoNotReadHoldUpOnlyTheirOwnTenantAndLoseNothing() throws IOException {
    // More than the kernel's buffers take.
    store(1, 1, "0".repeat(6 * MIB));
    var sockets = new ArrayList<Socket>();
    try {
      for (int i = 0; i < 50; i++) {
        sockets.add(new Socket());
        sockets.getLast().setReceiveBufferSize(4096);
        sockets
            .getLast()
            .connect(new InetSocketAddress(InetAddress.getLoopbackAddress(), cell.api.port()));
        ApiFixture.sendPop(
            heavy,
            sockets.getLast(),
            "q",
            "wait=true&timeout=100000&subscriptionMode=all&consumerGroup=g" + i,
            "Accept: */*");
      }
      var term = cell.engine.calls().termNow();
      Await.until(
          "all but one pop wait for room", () -> term.budgets().popsWithoutCapacity() == 49);
      quiet.push("q", "p", "hello");
      assertEquals(List.of("hello"), Message.texts(quiet.pop("q", "")));
      assertEquals(200, quiet.get("messages").status());
    } finally {
      for (var socket : sockets) {
        socket.close();
      }
    }
    Await.until("the unread message is taken back", () -> leased() == 0);
    assertEquals(1, heavy.pop("q", "consumerGroup=g0&wait=true").size());
  }

  private long leased() {
    return heavy.get("resources/queues/q").json().get("totals").get("processing").asLong();
  }

  @Test
  void aLateAcknowledgementSearchesInSteps() {
    heavy.push("q", "Default", "first");
    var first = heavy.pop("q", "autoAck=true").getFirst();
    store(20, 4, LARGE);
    // The search begins at the cursor.
    heavy.postOk("consumer-groups/__QUEUE_MODE__/queues/q/seek", "{'toEnd':true}");
    long before = cell.engine.stats().coldReads();
    var outcome = heavy.ack(first.transactionId(), first.partitionId(), null, "completed");
    assertTrue(outcome.findValue("success").asBoolean(), outcome.toString());
    assertTrue(cell.engine.stats().coldReads() - before >= 6);
    assertEquals(200, heavy.get("messages/%s/first".formatted(first.partitionId())).status());
  }

  @Test
  void aTransactionHoldsNoMoreDeadLettersThanOneResponseHasMessages() {
    var leased = new ArrayList<Message>();
    for (int i = 0; i < 8; i++) {
      var body = Json.object();
      var item = body.putArray("items").addObject();
      item.put("queue", "q").put("partition", "p" + i).put("payload", LARGE);
      assertEquals(201, heavy.post("push", body).status());
      leased.add(heavy.pop("q", "").getFirst());
    }
    var refused = deadLetter(leased);
    assertEquals("false ack_rejected", StateFixture.fields(refused, "success", "reason"));
    assertEquals(8, leased());
    assertTrue(deadLetter(leased.subList(0, 4)).get("success").asBoolean());
    assertTrue(deadLetter(leased.subList(4, 8)).get("success").asBoolean());
    assertEquals(8, heavy.get("dlq").json().get("messages").size());
  }

  private JsonNode deadLetter(List<Message> messages) {
    var body = Json.object();
    var operations = body.putArray("operations");
    for (var message : messages) {
      operations.add(message.ack("dlq").put("type", "ack"));
    }
    return heavy.post("transaction", body).json();
  }

  /** Makes dead letters, each with a trace of message 0; returns the id of their partition. */
  private String buryAndTrace(int messages) {
    store(messages / 6, 6, LARGE);
    var partition = "";
    for (int i = 0; i < messages; i++) {
      var message = heavy.pop("q", "batch=1").getFirst();
      heavy.ack(message, "dlq");
      partition = message.partitionId();
      var trace = Json.object().put("transactionId", "0").put("partitionId", partition);
      trace.put("eventType", "" + i).putObject("data").put("text", LARGE);
      trace.putArray("traceNames").add("job");
      assertEquals(201, heavy.post("traces", trace).status());
    }
    return partition;
  }

  @Test
  void pagesThatAreLargerThanTheWholeBudgetAreFull() {
    var partition = buryAndTrace(42);
    var oldestFirst = IntStream.range(1, 41).mapToObj(Integer::toString).toList();
    for (var list : List.of("dlq", "messages")) {
      var page = heavy.get("/api/v1/%s?limit=40&offset=1".formatted(list)).json();
      assertEquals(oldestFirst.reversed(), page.findValuesAsString("transactionId"), list);
      assertEquals(List.of(LARGE), page.findValuesAsString("data").stream().distinct().toList());
      assertEquals(40, page.get("total").intValue());
      assertTrue(page.path("complete").asBoolean(true));
    }
    var named = heavy.get("traces/by-name/job?limit=40&offset=1").json();
    assertEquals(oldestFirst.reversed(), named.findValuesAsString("event_type"));
    assertEquals(42, named.get("total").intValue());
    var ofMessage = heavy.get("traces/%s/0?offset=1".formatted(partition)).json();
    assertEquals(41, ofMessage.get("traces").size());
    assertEquals(oldestFirst, ofMessage.findValuesAsString("event_type").subList(0, 40));
  }

  @Test
  void unreadPagesHoldOnePieceAndNoSessionAndReportRowsThatWentMeanwhile() throws IOException {
    // More than the kernel's buffers take.
    buryAndTrace(60);
    try (var letters = unread("dlq");
        var _ = unread("messages");
        var _ = unread("traces/by-name/job")) {
      assertTrue(SHARES.responses.freeBytes() > BUDGET_BYTES / 2);
      var turns =
          IntStream.range(0, 4)
              .mapToObj(_ -> SHARES.sessions.take(UUID.randomUUID(), 60_000))
              .toList();
      turns.forEach(turn -> turn.end(0));
      quiet.push("q", "p", "hello");
      assertEquals(1, quiet.get("messages").json().get("total").intValue());

      assertEquals(60, heavy.delete("dlq?queue=q").json().get("deleted").intValue());
      var text = new String(letters.getInputStream().readAllBytes(), UTF_8);
      var page = Json.mapper().readTree(text.substring(text.indexOf('{')));
      assertEquals(page.get("messages").size(), page.get("total").intValue());
      assertFalse(page.path("complete").asBoolean(true));
    }
  }

  /** Requests a page without chunked encoding, and reads only the first byte of the response. */
  private Socket unread(String path) throws IOException {
    var socket = new Socket();
    socket.setReceiveBufferSize(64 * 1024);
    socket.connect(new InetSocketAddress(InetAddress.getLoopbackAddress(), cell.api.port()));
    var request =
        "GET /api/v1/%s HTTP/1.0\r\nHost: localhost\r\nx-queen-tenant: %s\r\n\r\n"
            .formatted(path, heavy.tenant());
    socket.getOutputStream().write(request.getBytes(UTF_8));
    assertEquals('H', socket.getInputStream().read());
    return socket;
  }

  @Test
  void aTimerDoesNotWaitForTheOlderTimersOfAnotherTenantNorForReadSessions() {
    var many = cell.tenant();
    var one = cell.tenant();
    many.postOk("system/kv-timers", "{'timersFire':false}");
    for (int first = 0; first < 2_000; first += 250) {
      many.postOk(
          "timers",
          IntStream.range(first, first + 250)
              .mapToObj(n -> schedule("t" + n, -60_000, "t" + n))
              .collect(Collectors.joining(",", "[", "]")));
    }
    one.postOk("timers", "[" + schedule("t", 0, "mine") + "]");
    many.postOk("system/kv-timers", "{'timersFire':true}");
    var turns =
        IntStream.range(0, 4)
            .mapToObj(_ -> SHARES.sessions.take(UUID.randomUUID(), 60_000))
            .toList();
    try {
      Await.until("all have fired", () -> cell.rows(many, "true") + cell.rows(one, "true") == 0);
    } finally {
      turns.forEach(turn -> turn.end(0));
    }
    var firedAt = timeOf(cell.api.as(one.tenant()).pop("q", "").getFirst());
    var last = many.getOk("messages?limit=1").get("messages").get(0).get("createdAt").asString();
    assertTrue(firedAt.compareTo(last) < 0, firedAt + " is not before " + last);
  }

  private static String timeOf(Message message) {
    return message.json().get("createdAt").asString();
  }
}

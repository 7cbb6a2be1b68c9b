package dev.queencell.proxy.edge;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import dev.queencell.platform.Json;
import dev.queencell.proxy.EdgeBench;
import dev.queencell.proxy.EdgeClient;
import dev.queencell.proxy.EdgeClient.Response;
import dev.queencell.proxy.ProxyMain;
import dev.queencell.proxy.TenantState.Tenant;
import dev.queencell.testsupport.Await;
import dev.queencell.testsupport.JavaProcess;
import dev.queencell.testsupport.LoggedErrors;
import dev.queencell.testsupport.Ports;
import dev.queencell.testsupport.TestDatabase;
import java.io.ByteArrayInputStream;
import java.io.IOException;
import java.net.Socket;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.UUID;
import java.util.function.BooleanSupplier;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;
import tools.jackson.databind.JsonNode;

/**
 * Tests acknowledgements in the body of a pop, through the proxy to a real broker. A second tenant
 * has a leased and a waiting message under the same names, which must stay unchanged.
 */
class AckAndPopIT {
  private static final String POP = "/api/v1/pop/queue/";
  private static final String ONE = "q?batch=1&leaseSeconds=3600";
  private static final String WAIT = "&wait=true&timeout=120000";

  /** The broker reads a name with an escape on a thread, and any other on its selector. */
  private static final String ESCAPED = "a%20b";

  @RegisterExtension static final TestDatabase STATE = EdgeBench.stateDatabase();
  @RegisterExtension static final TestDatabase MESSAGES = EdgeBench.brokerDatabase();
  @RegisterExtension final LoggedErrors errors = LoggedErrors.failTheTest();

  private static int brokerPort;
  private static JavaProcess broker;
  private static EdgeClient atBroker;
  private static EdgeBench bench;
  private static ProxyMain proxy;
  private static Tenant neighbour;
  private static JsonNode neighboursMessage;
  private Tenant tenant;

  @BeforeAll
  static void startCell() {
    brokerPort = Ports.free();
    broker = startBroker();
    bench = new EdgeBench(STATE);
    atBroker = new EdgeClient(brokerPort);
    bench.state.useBroker(brokerPort);
    proxy =
        bench.plainProxy(Map.of("QUEEN_PROXY_ENFORCE", "true", "QUEEN_PROXY_METER_FLUSH_MS", "50"));
    neighbour = bench.state.tenant("bench");
    Await.until(
        "the broker serves",
        Duration.ofSeconds(60),
        () -> call(neighbour, "GET", POP + ONE).send().status() == 204);
    push(neighbour, "q", 2);
    neighboursMessage = call(neighbour, "GET", POP + ONE).send().json().at("/messages/0");
  }

  private static JavaProcess startBroker() {
    var process = EdgeBench.brokerOn(MESSAGES).env("PORT", Integer.toString(brokerPort)).start();
    process.awaitReady();
    return process;
  }

  @AfterAll
  static void stopCell() {
    bench.close();
    broker.close();
  }

  @BeforeEach
  void makeTenant() {
    double keys = EdgeBench.metric(proxy, "queencell_proxy_keys_known");
    tenant = bench.state.tenant("bench");
    // The feed's news of a key drops the key for a moment, in which a request takes a thread.
    Await.until(
        "the feed has brought the key",
        () -> EdgeBench.metric(proxy, "queencell_proxy_keys_known") > keys);
  }

  @AfterEach
  void theNeighbourIsUntouched() {
    var depth = call(neighbour, "GET", "/api/v1/resources/queues/q/depth").send().json();
    assertEquals(2, depth.path("pending").asInt(), depth::toString);
    assertEquals(1, depth.path("processing").asInt(), depth::toString);
  }

  private static EdgeClient.Call call(Tenant whose, String method, String target) {
    return new EdgeClient(proxy.port()).call(method, target).as(whose);
  }

  /** Pushes the numbers from 0 to one partition. */
  private static void push(Tenant whose, String queue, int count) {
    var items =
        IntStream.range(0, count)
            .mapToObj(i -> "{\"queue\":\"%s\",\"payload\":%d}".formatted(decoded(queue), i))
            .collect(Collectors.joining(",", "{\"items\":[", "]}"));
    assertEquals(201, call(whose, "POST", "/api/v1/push").body(items).send().status());
  }

  private static String decoded(String queue) {
    return queue.replace("%20", " ");
  }

  private void configure(String queue, String delivery) {
    var body =
        "{\"queue\":\"%s\",\"options\":{\"delivery\":\"%s\",\"leaseTime\":3600,\"retryDelay\":0}}"
            .formatted(decoded(queue), delivery);
    var response = call(tenant, "POST", "/api/v1/configure").body(body).send();
    assertEquals(200, response.status(), response::text);
  }

  /** Pushes so many messages, and pops the first. */
  private JsonNode firstOf(String queue, int count) {
    push(tenant, queue, count);
    return pop(queue);
  }

  private JsonNode pop(String queue) {
    return messageOf(call(tenant, "GET", POP + queue + "?batch=1&leaseSeconds=3600" + WAIT).send());
  }

  private static JsonNode messageOf(Response response) {
    assertEquals(200, response.status(), response::text);
    assertEquals(1, response.json().path("messages").size(), response::text);
    return response.json().at("/messages/0");
  }

  private static String acks(JsonNode message, String status) {
    var item = Json.object().put("status", status);
    List.of("transactionId", "partitionId", "leaseId").forEach(f -> item.set(f, message.get(f)));
    return "{\"acknowledgments\":[" + item + "]}";
  }

  private EdgeClient.Call ackAndPop(String target, JsonNode message) {
    return call(tenant, "POST", POP + target).body(acks(message, "completed"));
  }

  private static void assertAcknowledged(Response response) {
    assertEquals(200, response.status(), response::text);
    assertEquals(
        "{\"refused\":[],\"succeeded\":1,\"deadLettered\":0}",
        response.json().path("acknowledged").toString());
  }

  private static void assertNothingPopped(String refusal, Response response) {
    assertEquals("[]", response.json().path("messages").toString());
    assertEquals(refusal, response.json().path("popRefused").asString(""), response::text);
  }

  private static Response respondOn(Socket socket) throws IOException {
    return EdgeClient.read(socket.getInputStream(), "POST");
  }

  /** Queries the broker directly, so that the request counts towards no limit. */
  private void awaitPending(String queue, int messages) {
    var depth =
        atBroker
            .get("/api/v1/resources/queues/" + queue + "/depth")
            .host("127.0.0.1")
            .header("x-queen-tenant", tenant.brokerTenantUuid());
    Await.until(
        messages + " are pending", () -> depth.send().json().path("pending").asInt() == messages);
  }

  private void awaitMetered(String usageClass, long requests, long messages) {
    Await.until(
        "%s is at %d requests and %d messages".formatted(usageClass, requests, messages),
        () ->
            bench.metered(tenant, "reqs", usageClass) == requests
                && bench.metered(tenant, "msgs", usageClass) == messages);
  }

  private static double commits() {
    var page = atBroker.get("/metrics/prometheus").host("127.0.0.1").send().text();
    return page.lines()
        .filter(line -> line.startsWith("queencell_commits_total"))
        .mapToDouble(line -> Double.parseDouble(line.substring(line.lastIndexOf(' '))))
        .sum();
  }

  @ParameterizedTest
  @ValueSource(strings = {"span", "shared", "ordered"})
  void aMessageOfABacklogTakesOneRequestAndOneCommit(String delivery) {
    int count = 40;
    configure("q", delivery);
    var message = firstOf("q", count + 1);
    double commits = commits();
    double direct = EdgeBench.metric(proxy, "queencell_proxy_direct_requests");
    for (int i = 1; i <= count; i++) {
      var response =
          ackAndPop(i % 2 == 0 ? ONE : "q/partition/Default?batch=1" + WAIT, message).send();
      assertAcknowledged(response);
      message = messageOf(response);
      assertEquals(i, message.path("data").asInt());
    }
    // Checkpoints and the counts by minute add a few commits.
    double each = (commits() - commits) / count;
    assertTrue(each >= 1 && each < 1.3, each + " commits a message");
    assertEquals(count, EdgeBench.metric(proxy, "queencell_proxy_direct_requests") - direct);
    var last = ackAndPop(ONE, message).send();
    assertAcknowledged(last);
    assertNothingPopped("", last);
    awaitMetered("delivery", count + 2, count + 1);
    assertEquals(0, bench.metered(tenant, "reqs", "read"));
  }

  @ParameterizedTest
  @ValueSource(strings = {"q", ESCAPED})
  void theAcknowledgementIsDurableWhileThePopWaits(String queue) throws IOException {
    try (var waiting = ackAndPop(queue + "?" + WAIT, firstOf(queue, 1)).open()) {
      awaitPending(queue, 0);
      push(tenant, queue, 1);
      var response = respondOn(waiting);
      assertAcknowledged(response);
      assertEquals(1, messageOf(response).path("offset").asInt());
    }
  }

  @ParameterizedTest
  @ValueSource(strings = {"q", ESCAPED})
  void aRefusedAcknowledgementEndsTheWait(String queue) {
    var response = ackAndPop(queue + "?" + WAIT, neighboursMessage).send();
    assertNothingPopped("", response);
    assertEquals(0, response.json().at("/acknowledged/succeeded").asInt(), response::text);
    assertEquals(0, response.json().at("/acknowledged/refused/0/index").asInt(-1));
    assertFalse(response.json().at("/acknowledged/refused/0/error").asString("").isEmpty());
  }

  @ParameterizedTest
  @ValueSource(strings = {"q", ESCAPED})
  void aClientThatHalfClosesGetsTheOutcomeAndNoLease(String queue) throws IOException {
    try (var waiting = ackAndPop(queue + "?" + WAIT, firstOf(queue, 1)).open()) {
      awaitPending(queue, 0);
      waiting.shutdownOutput();
      var response = respondOn(waiting);
      assertAcknowledged(response);
      assertNothingPopped("", response);
    }
    assertEquals(1, firstOf(queue, 1).path("deliveryAttempt").asInt());
  }

  /** The half-close races with the response: whichever wins, no message stays leased unseen. */
  @ParameterizedTest
  @CsvSource({"span,0", "shared,0", "shared,5000"})
  void aBatchOnItsWayToAClientThatHalfClosesArrivesOrGoesBack(String delivery, int paddingBytes)
      throws IOException {
    configure("q", delivery);
    var message = firstOf("q", 21);
    for (int i = 1; i <= 20; i++) {
      byte[] rest;
      var body = acks(message, "completed") + " ".repeat(paddingBytes);
      try (var socket = call(tenant, "POST", POP + ONE + WAIT).body(body).open()) {
        socket.shutdownOutput();
        rest = socket.getInputStream().readAllBytes();
      }
      var response =
          rest.length == 0 ? null : EdgeClient.read(new ByteArrayInputStream(rest), "POST");
      if (response == null || response.status() != 200) {
        var again = call(tenant, "POST", "/api/v1/ack/batch").body(acks(message, "completed"));
        assertEquals(200, again.send().status());
        message = null;
      } else {
        assertAcknowledged(response);
        message = response.json().path("messages").get(0);
      }
      message = message == null ? pop("q") : message;
    }
    assertAcknowledged(ackAndPop(ONE, message).send());
    awaitPending("q", 0);
  }

  @ParameterizedTest
  @CsvSource({"span,completed", "shared,completed", "ordered,completed", "shared,failed"})
  void aRepeatedTryBringsTheSameMessageAndLosesNone(String delivery, String status) {
    configure("q", delivery);
    // A failed message would take turns with new ones.
    boolean fails = status.equals("failed");
    var request =
        atBroker
            .post(POP + ONE)
            .host("127.0.0.1")
            .header("x-queen-tenant", tenant.brokerTenantUuid())
            .header("x-queen-lease", UUID.randomUUID().toString())
            .body(acks(firstOf("q", fails ? 1 : 3), status));
    var first = request.send();
    var second = request.send();
    assertAcknowledged(first);
    assertEquals(messageOf(first).path("id"), messageOf(second).path("id"));
    awaitPending("q", fails ? 1 : 2);
  }

  @Test
  void afterACrashARequestIsRepeatedOrWithoutItsBodyUnconfirmed() throws IOException {
    var released = waitingWhileMemoryIsShort();
    makeTenant();
    try (released;
        var kept = withLargeBody(firstOf("q", 1))) {
      // This poll outlasts the time for which the proxy keeps any body.
      assertEquals(204, call(tenant, "GET", POP + "empty?wait=true&timeout=500").send().status());
      broker.kill9();
      broker = startBroker();
      var response = respondOn(kept);
      assertEquals(200, response.status(), response::text);
      assertTrue(response.json().at("/acknowledged/repeated").asBoolean(false), response::text);
      assertEquals("in_doubt", respondOn(released).json().path("code").asString(""));
    }
    assertEquals(1, firstOf("q", 1).path("offset").asInt());
  }

  private Socket withLargeBody(JsonNode message) {
    var acks = acks(message, "completed") + " ".repeat(50_000);
    var waiting = call(tenant, "POST", POP + ONE + WAIT).body(acks).open();
    awaitPending("q", 0);
    return waiting;
  }

  /** Sends a long poll beside stalled uploads, and waits until its body's memory is free again. */
  private Socket waitingWhileMemoryIsShort() throws IOException {
    var message = firstOf("q", 1);
    var stalled = new ArrayList<Socket>();
    double allBytes = freeBodyBytes();
    int uploadBytes = 4 << 20;
    BooleanSupplier holdsOnlyUploads =
        () -> freeBodyBytes() == allBytes - (double) uploadBytes * stalled.size();
    try {
      while (stalled.size() < allBytes / 3 / uploadBytes) {
        stalled.add(
            call(tenant, "POST", "/api/v1/push").header("Content-Length", "" + uploadBytes).open());
        stalled.getLast().getOutputStream().write(new byte[uploadBytes / 2]);
      }
      Await.until("the uploads hold their memory", holdsOnlyUploads);
      var waiting = withLargeBody(message);
      Await.until("the body is released", holdsOnlyUploads);
      return waiting;
    } finally {
      for (var upload : stalled) {
        upload.close();
      }
      Await.until("the uploads have ended", () -> freeBodyBytes() > allBytes - uploadBytes);
    }
  }

  private static double freeBodyBytes() {
    return EdgeBench.metric(proxy, "queencell_proxy_body_free_bytes");
  }

  @Test
  void aWaitingPopGivesUpItsAcknowledgementsWhenMemoryIsShort() throws IOException {
    try (var waiting = waitingWhileMemoryIsShort()) {
      push(tenant, "q", 1);
      var response = respondOn(waiting);
      assertAcknowledged(response);
      assertEquals(1, messageOf(response).path("offset").asInt());
    }
  }

  @Test
  void aProxyThatStopsRelaysTheOutcomeOfTheAcknowledgements() throws IOException {
    var acks = acks(firstOf("q", 1), "completed");
    var stopping = bench.proxy(Map.of());
    var request = new EdgeClient(stopping.port()).post(POP + ONE + WAIT).host(tenant.host());
    try (var waiting = request.key(tenant.key()).body(acks).open()) {
      awaitPending("q", 0);
      stopping.close();
      var response = respondOn(waiting);
      assertAcknowledged(response);
      assertNothingPopped("", response);
    }
  }

  @Test
  void withoutASlotALongPollGetsWhatIsDueAndIsRefusedOnlyIfEmpty() {
    var message = firstOf("q", 3);
    limit("{\"max_parked_pops\": 0}", "other?wait=true&timeout=1");
    var second = ackAndPop(ONE + WAIT, message).send();
    assertAcknowledged(second);
    var ack = call(tenant, "POST", "/api/v1/ack/batch").body(acks(messageOf(second), "completed"));
    assertEquals(200, ack.send().status());
    var third = messageOf(call(tenant, "GET", POP + ONE + WAIT).send());
    assertEquals(2, third.path("data").asInt());

    var last = ackAndPop(ONE + WAIT, third).send();
    assertAcknowledged(last);
    assertNothingPopped("", last);
    var empty = call(tenant, "GET", POP + ONE + WAIT).send();
    assertEquals(429, empty.status());
    assertTrue(empty.text().contains("max_parked_pops"), empty::text);
    var refusals =
        "SELECT coalesce(sum(amount), 0) FROM queen_proxy.tally_days"
            + " WHERE name = 'refused_parked_pops' AND cluster_id = '%s'"
                .formatted(tenant.clusterId());
    Await.until("both refused pops count", () -> bench.number(refusals) == 2);
  }

  @Test
  void beyondTheRequestRateOnlyThePopIsRefused() {
    var message = firstOf("q", 2);
    limit("{\"max_req_per_sec\": 0}", "other");
    var response = ackAndPop(ONE, message).send();
    assertAcknowledged(response);
    assertNothingPopped("rate_limited", response);
    awaitPending("q", 1);
  }

  @Test
  void beyondTheByteRateTheAcknowledgementDoesNotPause() {
    bench.state.overrides(tenant, "{\"max_bytes_per_sec\": 1000}");
    var message = firstOf("q", 2);
    var large =
        "{\"items\":[{\"queue\":\"large\",\"payload\":\"%s\"}]}".formatted("x".repeat(900_000));
    assertEquals(201, call(tenant, "POST", "/api/v1/push").body(large).send().status());
    var response = ackAndPop(ONE, message).send();
    assertAcknowledged(response);
    assertNothingPopped("rate_limited", response);
  }

  @Test
  void theMessageRateLowersTheBatch() {
    var message = firstOf("q", 200);
    bench.state.overrides(tenant, "{\"max_msgs_per_sec\": 1, \"msgs_burst\": 5}");
    Await.until(
        "the proxy knows the rate",
        () ->
            String.valueOf(call(tenant, "GET", POP + "other").send().header("RateLimit-Policy"))
                .contains("q=5;"));
    var response = ackAndPop("q?batch=100", message).send();
    assertAcknowledged(response);
    int popped = response.json().path("messages").size();
    assertTrue(popped >= 1 && popped <= 5, response::text);
  }

  /** Sets limits, and waits until they refuse a pop. */
  private void limit(String overrides, String pop) {
    bench.state.overrides(tenant, overrides);
    Await.until("the limit holds", () -> call(tenant, "GET", POP + pop).send().status() == 429);
  }

  @Test
  void aPopThatTheBrokerRefusesLeavesTheAcknowledgementDone() {
    configure("q", "shared");
    var response = ackAndPop("q?consumerGroup=g&conflation=true", firstOf("q", 1)).send();
    assertAcknowledged(response);
    assertNothingPopped("bad_request", response);
  }

  @ParameterizedTest
  @ValueSource(strings = {"q", ESCAPED})
  void aWrongRequestDoesNothing(String queue) {
    var message = firstOf(queue, 2);
    var acks = acks(message, "completed");
    var producer = new Tenant(tenant.slug(), "", "", "", bench.state.key(tenant, "produce"));
    assertEquals(403, call(producer, "POST", POP + queue).body(acks).send().status());
    assertEquals(400, ackAndPop(queue + "?autoAck=true", message).send().status());
    assertEquals(400, ackAndPop(queue + "?batch=many", message).send().status());
    for (var body : List.of("", "{\"acknowledgments\":[]}", acks.replace("leaseId", "other"))) {
      assertEquals(400, call(tenant, "POST", POP + queue).body(body).send().status(), body);
    }
    awaitPending(queue, 2);
    var chunked = call(tenant, "POST", POP + queue).chunked(acks).send();
    assertAcknowledged(chunked);
    assertEquals(1, messageOf(chunked).path("data").asInt());
  }
}

package dev.queencell.proxy.features.targets;

import static dev.queencell.proxy.egress.TestEndpoint.response;
import static java.nio.charset.StandardCharsets.UTF_8;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertNotNull;
import static org.junit.jupiter.api.Assertions.assertNull;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import com.standardwebhooks.Webhook;
import com.standardwebhooks.exceptions.WebhookVerificationException;
import dev.queencell.cell.queue.QueueMain;
import dev.queencell.platform.Json;
import dev.queencell.proxy.EdgeBench;
import dev.queencell.proxy.EdgeClient;
import dev.queencell.proxy.EdgeFixture;
import dev.queencell.proxy.TenantState;
import dev.queencell.proxy.egress.TestEndpoint;
import dev.queencell.testsupport.Await;
import dev.queencell.testsupport.JavaProcess;
import dev.queencell.testsupport.SharedService;
import java.io.IOException;
import java.io.PrintWriter;
import java.io.StringWriter;
import java.net.URLDecoder;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Base64;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.stream.IntStream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;
import org.junit.jupiter.api.io.TempDir;
import tools.jackson.databind.JsonNode;

/**
 * Tests delivery to targets through a real broker, to an endpoint of the test's own on loopback.
 * Bodies are written with single quotes.
 */
class TargetsIT extends EdgeFixture {
  @RegisterExtension
  static final SharedService<JavaProcess> BROKER =
      new SharedService<>(
          EdgeBench.brokerDatabase(),
          messages ->
              EdgeBench.brokerOn(messages).env("QUEENCELL_QUEUE_KEY", "5a".repeat(32)).start());

  private static final String SECRET = secret("the first key of this test's own");
  private static final String NEXT_SECRET = secret("the other key of this test's own");

  private static TestEndpoint.Identity identity;

  private final TestEndpoint endpoint = new TestEndpoint(identity);
  private final CompletableFuture<Void> released = new CompletableFuture<>();
  private final List<TenantState.Tenant> tenants = new ArrayList<>();

  private static String secret(String key) {
    return "whsec_" + Base64.getEncoder().encodeToString(key.getBytes(UTF_8));
  }

  @BeforeAll
  static void useBroker(@TempDir Path folder) throws Exception {
    identity = TestEndpoint.Identity.make(folder);
    state.useBroker(BROKER.get().awaitReady().getPort());
  }

  @BeforeEach
  void createTenant() {
    use("bench");
  }

  /** A later test's proxy must not call a port that this test has given up. */
  @AfterEach
  void stopCalls() throws IOException {
    tenants.forEach(one -> state.clusterStatus(one, "suspended"));
    released.complete(null);
    bench.closeProxies();
    endpoint.close();
  }

  private void use(String plan) {
    tenant = state.tenant(plan);
    tenants.add(tenant);
  }

  private static Map<String, String> settings(String mode) {
    var settings = new HashMap<String, String>();
    settings.put("QUEENCELL_PROXY_TARGETS", mode);
    settings.put("QUEENCELL_PROXY_TARGETS_CA_FILE", identity.certificate().toString());
    settings.put("QUEEN_PROXY_ENFORCE", "true");
    settings.put("QUEEN_PROXY_METER_FLUSH_MS", "50");
    return settings;
  }

  private EdgeClient.Response send(String method, String path, String body) {
    return call(method, "/api/v1/" + path).body(body.replace('\'', '"')).send();
  }

  private static JsonNode done(EdgeClient.Response response) {
    assertEquals(2, response.status() / 100, response::text);
    return Json.mapper().readTree(response.text());
  }

  private EdgeClient.Response put(String queue, String url, String more) {
    var body = "{'url':'%s','secrets':['%s']%s}".formatted(url, SECRET, more);
    return send("PUT", "resources/queues/" + queue + "/target", body);
  }

  private void setTarget(String queue, String more) {
    done(put(queue, endpoint.url("/" + queue), more));
  }

  private void configure(String queue, String options) {
    done(send("POST", "configure", "{'queue':'%s','options':{%s}}".formatted(queue, options)));
  }

  /** A single partition is the default one, whose jobs are called side by side. */
  private void pushNumbers(String queue, int count, int partitions) {
    var items =
        IntStream.range(0, count)
            .mapToObj(n ->
                "{'queue':'%s','partition':'%s','payload':%d}"
                    .formatted(queue, partitions == 1 ? "Default" : "p" + n % partitions, n));
    done(send("POST", "push", "{'items':" + items.toList() + "}"));
  }

  private JsonNode read(String path) {
    return done(get(tenant, "/api/v1/" + path));
  }

  private JsonNode awaitError(String queue, String kind) {
    return Await.value(
        "the target's last error is " + kind,
        () -> read("resources/queues/" + queue + "/target"),
        target -> target.at("/lastError/kind").asString("").equals(kind));
  }

  private List<TestEndpoint.Call> awaitCalls(int count) {
    return Await.value(count + " calls", endpoint::calls, calls -> calls.size() >= count);
  }

  private void awaitOutcomes(String outcome, int count) {
    var name = "queencell_proxy_target_calls_total{outcome=\"" + outcome + "\"}";
    Await.until(count + " calls end as " + outcome, () -> EdgeBench.metric(proxy, name) >= count);
  }

  private static void verify(String secret, TestEndpoint.Call call) throws Exception {
    var headers = new HashMap<String, List<String>>();
    call.headers().forEach((name, value) -> headers.put(name, List.of(value)));
    new Webhook(secret).verify(call.body(), headers);
  }

  @Test
  void aMessageIsPostedAsItWasPushedSignedByEachSecretAndBilledAsOneDelivery() throws Exception {
    use("free");
    restart(settings("trusted"));
    var url = "https://localhost:" + endpoint.port() + "/jobs?k=v";
    var target =
        "{'url':'%s','secrets':['%s','%s'],'headers':{'Authorization':'Bearer mine'}}"
            .formatted(url, SECRET, NEXT_SECRET);
    done(send("PUT", "resources/queues/a%20b/target", target));
    var item =
        "{'queue':'a b','partition':'ü+1','transactionId':'t 1','payload':{'n': 1.50,'s':'é'},"
            + "'headers':{'type':'paid','replyTo-':'x\\r\\nhost: y'}}";
    done(send("POST", "push", "{'items':[" + item + "]}"));

    var call = awaitCalls(1).getFirst();
    assertEquals("POST /jobs?k=v HTTP/1.1", call.line());
    assertEquals("{\"n\": 1.50,\"s\":\"é\"}", call.body());
    verify(SECRET, call);
    verify(NEXT_SECRET, call);
    assertThrows(WebhookVerificationException.class, () -> verify(secret("x".repeat(32)), call));
    assertEquals("Bearer mine", call.header("authorization"));
    assertEquals("a%20b", call.header("queen-queue"));
    assertEquals("ü+1", URLDecoder.decode(call.header("queen-partition"), UTF_8));
    assertEquals("t%201", call.header("queen-transaction-id"));
    assertEquals("1", call.header("queen-attempt"));
    assertEquals("paid", call.header("queen-header-type"));
    assertEquals("x%0D%0Ahost:%20y", call.header("queen-header-reply--54o--2d"));
    assertTrue(call.header("user-agent").startsWith("QueenCell/"));

    awaitOutcomes("completed", 1);
    var host =
        "queencell_proxy_target_host_calls{cluster=\"%s\",host=\"localhost\",tenant=\"%s\"}"
            .formatted(tenant.slug(), tenant.brokerTenantUuid());
    Await.until("the operator sees the host", () -> EdgeBench.metric(proxy, host) == 1);
    bench.closeProxies();
    assertEquals(1, bench.metered(tenant, "msgs", "delivery"));
    assertEquals(0, bench.metered(tenant, "reqs", "delivery"));
  }

  @Test
  void aPayloadOfManyChunksArrivesWholeAndFreesItsMemoryBeforeTheResponse() throws Exception {
    restart(settings("trusted"));
    endpoint.handle((_, _) -> released.join());
    setTarget("q", "");
    var text = "x".repeat(700_000);
    var item = "{'queue':'q','payload':'" + text + "'}";
    done(send("POST", "push", "{'items':" + List.of(item, item) + "}"));
    for (var call : awaitCalls(2)) {
      assertEquals('"' + text + '"', call.body());
      verify(SECRET, call);
    }
    Await.until(
        "the bodies are freed",
        () -> EdgeBench.metric(proxy, "queencell_budget_used{budget=\"target_body_bytes\"}") == 0);
    endpoint.hangUp();
  }

  @Test
  void aFailureIsRetriedUnderItsIdAndADeadLetterHasTheResponseWithoutSecrets() {
    restart(settings("trusted"));
    endpoint.handle((call, out) ->
        out.write(
            call.header("queen-attempt").equals("1")
                ? response(500, "", "queen-retry-after: 0")
                : response(
                    422,
                    "no\n" + call.line() + " " + call.header("authorization"),
                    "webhook-delivery: abort-message")));
    configure("q", "'retryLimit':1,'retryDelay':3600000,'retryDelayMax':3600000");
    done(
        put(
            "q",
            endpoint.url("/q?key=of-the-query"),
            ",'headers':{'Authorization':'Bearer x1y2'}"));
    pushNumbers("q", 1, 1);

    var letters =
        Await.value("a dead letter", () -> read("dlq").path("messages"), l -> l.size() == 1);
    assertEquals(
        "HTTP 422: no POST /q?[hidden] HTTP/1.1 [hidden]",
        letters.at("/0/errorMessage").asString());
    var calls = endpoint.calls();
    assertEquals(List.of("1", "2"), calls.stream().map(c -> c.header("queen-attempt")).toList());
    assertEquals(calls.getFirst().header("webhook-id"), calls.getLast().header("webhook-id"));
    assertNull(calls.getFirst().header("queen-last-attempt"));
    assertEquals("true", calls.getLast().header("queen-last-attempt"));
  }

  @Test
  void aPostponedJobComesAgainWithItsAttemptAndSetsNoError() {
    restart(settings("trusted"));
    var isFirst = new AtomicBoolean(true);
    endpoint.handle((_, out) ->
        out.write(
            isFirst.getAndSet(false)
                ? response(500, "not now", "queen-postpone: 0", "queen-retry-after: 3600")
                : response(204, "")));
    configure("q", "'retryLimit':0,'retryLimitCounts':'deliveries'");
    done(put("q", endpoint.url("/q"), ""));
    pushNumbers("q", 1, 1);

    var attempts = awaitCalls(2).stream().map(call -> call.header("queen-attempt"));
    assertEquals(List.of("1", "1"), attempts.toList());
    assertTrue(read("resources/queues/q/target").get("lastError").isNull());
  }

  @Test
  void eachKindOfResponseReachesTheTargetsState() {
    restart(settings("trusted"));
    endpoint.handle((call, out) -> {
      switch (call.header("queen-queue")) {
        case "busy" -> out.write(response(503, "", "Retry-After: 600"));
        case "gone" -> out.write(response(410, ""));
        case "gateway" -> out.write(response(503, ""));
        case "failed" -> out.write(response(302, "", "Location: " + endpoint.url("/")));
        default -> released.join();
      }
    });
    var kinds = List.of("busy", "gone", "gateway", "failed", "timeout", "unsent");
    for (var kind : kinds) {
      configure(kind, "'retryLimit':0");
      var url = endpoint.url("/").replace("http", kind.equals("unsent") ? "https" : "http");
      done(put(kind, url, kind.equals("timeout") ? ",'timeoutSeconds':1" : ""));
      pushNumbers(kind, 1, 1);
    }
    kinds.forEach(kind -> awaitError(kind, kind));
    assertEquals("stopped", awaitError("gone", "gone").path("state").asString());
    assertTrue(awaitError("busy", "busy").path("nextAttemptAt").isString());
    var letters =
        Await.value("dead letters", () -> read("dlq").path("messages"), l -> l.size() >= 3);
    assertEquals(
        List.of("failed", "gateway", "timeout"),
        letters.valueStream().map(letter -> letter.path("queue").asString()).sorted().toList());
  }

  @Test
  void twoProxiesKeepEachOrderedPartitionInOrderThroughFailures() {
    restart(settings("trusted"));
    bench.plainProxy(settings("trusted"));
    var completed = new ConcurrentHashMap<String, List<Integer>>();
    endpoint.handle((call, out) -> {
      int n = Integer.parseInt(call.body());
      if (n % 7 == 0 && call.header("queen-attempt").equals("1")) {
        out.write(response(500, "", "queen-retry-after: 0"));
      } else {
        completed
            .computeIfAbsent(call.header("queen-partition"), _ -> new CopyOnWriteArrayList<>())
            .add(n);
        out.write(response(200, ""));
      }
    });
    configure("q", "'delivery':'ordered'");
    setTarget("q", ",'concurrency':3");
    pushNumbers("q", 100, 5);

    Await.until(
        "all are completed", () -> completed.values().stream().mapToInt(List::size).sum() >= 100);
    for (int p = 0; p < 5; p++) {
      assertEquals(
          IntStream.iterate(p, n -> n < 100, n -> n + 5).boxed().toList(), completed.get("p" + p));
    }
  }

  @Test
  void aTenantWhoseEndpointHangsHoldsItsPlansCallsAndOneForItsNextQueueAndDelaysNoOther() {
    use("free");
    restart(settings("trusted"));
    endpoint.handle((call, out) -> {
      if (!call.header("queen-queue").equals("light")) {
        released.join();
      }
      out.write(response(204, ""));
    });
    setTarget("first", ",'concurrency':100");
    pushNumbers("first", 15, 1);
    awaitCalls(10);
    setTarget("second", ",'concurrency':100");
    pushNumbers("second", 15, 1);
    awaitCalls(11);
    use("free");
    setTarget("light", "");
    pushNumbers("light", 5, 1);
    awaitOutcomes("completed", 5);
    assertEquals(16, endpoint.calls().size());

    released.complete(null);
    awaitOutcomes("completed", 35);
    assertEquals(35, endpoint.calls().size());
  }

  @Test
  void aTargetSaysThatTargetsAreOffForAsLongAsTheyAre() {
    restart(settings("trusted"));
    setTarget("q", "");
    assertTrue(read("resources/queues/q/target").path("lastError").isNull());

    restart(Map.of());
    var target = read("resources/queues/q/target");
    assertEquals("healthy", target.path("state").asString());
    assertEquals("off", target.at("/lastError/kind").asString());
    assertEquals("off", read("resources/targets").at("/targets/0/lastError/kind").asString());
  }

  @Test
  void twoProxiesDivideAPlansCalls() {
    use("free");
    var settings = settings("trusted");
    restart(settings);
    var both = List.of(proxy, bench.plainProxy(settings));
    EdgeBench.awaitCount(2, both);
    endpoint.handle((_, out) -> {
      released.join();
      out.write(response(204, ""));
    });
    setTarget("q", ",'concurrency':100");
    pushNumbers("q", 40, 1);

    // A proxy whose target waits has taken all the slots that it may.
    for (var one : both) {
      Await.until(
          "the proxy has its part of the calls, and the target waits for more",
          () ->
              EdgeBench.metric(one, "queencell_proxy_targets_waiting") == 1
                  && EdgeBench.metric(one, "queencell_budget_used{budget=\"target_calls\"}") == 5);
    }
    assertEquals(10, awaitCalls(10).size());
    released.complete(null);
    assertEquals(40, awaitCalls(40).size());
  }

  @Test
  void aListingBringsBackAClusterThatTheCacheLacks() {
    restart(settings("trusted"));
    setTarget("q", "");
    restart(Map.of());
    pushNumbers("q", 1, 1);
    bench.closeProxies();

    // The proxy loads the cluster under another id, so it lacks the listed one, as after an
    // eviction.
    var setId = "UPDATE queen_proxy.clusters SET broker_tenant_uuid = '%s' WHERE id = '%s'";
    bench.changeUnannounced(setId.formatted(UUID.randomUUID(), tenant.clusterId()));
    state.overrides(tenant, "{}");
    restart(settings("trusted"));
    assertEquals(404, get(tenant, "/api/v1/resources/queues/q/target").status());
    bench.changeUnannounced(setId.formatted(tenant.brokerTenantUuid(), tenant.clusterId()));

    assertEquals("0", awaitCalls(1).getFirst().body());
  }

  @Test
  void aPutCutsNoCallAndAfterARestartTheOtherJobsDoNotWaitForTheCutOnes() {
    restart(settings("trusted"));
    endpoint.handle((call, out) -> {
      if (Integer.parseInt(call.body()) < 2) {
        released.join();
      }
      out.write(response(204, ""));
    });
    setTarget("q", ",'concurrency':2,'timeoutSeconds':900");
    pushNumbers("q", 5, 1);
    awaitCalls(2);
    setTarget("q", ",'timeoutSeconds':899");
    assertEquals(2, endpoint.calls().size());

    restart(settings("trusted"));
    awaitOutcomes("completed", 3);
    assertEquals(
        List.of("0", "1", "2", "3", "4"),
        endpoint.calls().stream().map(TestEndpoint.Call::body).sorted().toList());
    assertTrue(read("resources/queues/q/target").path("lastError").isNull());
  }

  @Test
  void aPutNeedsTheModeTheScopeAdminAndTheFeature() {
    restart(Map.of());
    assertRefused(403, "targets_off", put("q", endpoint.url("/"), ""));
    done(send("DELETE", "resources/queues/q/target", ""));

    restart(settings("public"));
    assertRefused(400, "target_url_refused", put("q", endpoint.url("/"), ""));

    restart(settings("trusted"));
    assertEquals(400, put("q", "no url", "").status());
    var worker = state.key(tenant, "produce", "consume", "read");
    var path = "/api/v1/resources/queues/q/target";
    assertRefused(
        403,
        "forbidden",
        client.call("PUT", path).host(tenant.host()).key(worker).body("{}").send());
  }

  @Test
  void withoutItsFeatureATenantsMessagesWait() {
    restart(settings("trusted"));
    setTarget("barred", "");
    state.overrides(tenant, "{\"targets\":false}");
    restart(settings("trusted"));
    assertRefused(403, "feature_gated", put("barred", endpoint.url("/"), ""));
    pushNumbers("barred", 1, 1);
    var barred = tenant;

    use("bench");
    setTarget("other", "");
    pushNumbers("other", 1, 1);
    awaitOutcomes("completed", 1);
    assertEquals(
        List.of("other"), endpoint.calls().stream().map(c -> c.header("queen-queue")).toList());

    state.overrides(barred, "{}");
    assertEquals("barred", awaitCalls(2).getLast().header("queen-queue"));
  }

  @Test
  void aCallThatOutlastsTheFeatureStillCompletesItsMessage() {
    restart(settings("trusted"));
    endpoint.handle((_, out) -> {
      released.join();
      out.write(response(204, ""));
    });
    setTarget("q", ",'concurrency':1");
    pushNumbers("q", 2, 1);
    awaitCalls(1);
    state.overrides(tenant, "{\"targets\":false}");
    Await.until("the proxy has the override", () -> put("q", "no url", "").status() == 403);

    released.complete(null);
    Await.value(
        "the first message is completed",
        () -> read("resources/queues/q"),
        queue -> queue.at("/totals/completed").asInt(0) == 1);
    assertEquals(1, endpoint.calls().size());
  }

  @Test
  void theScriptsTestWaitsForItsOutcomeAtTheRequestLimit(@TempDir Path folder) throws Exception {
    restart(settings("trusted"));
    setTarget("q", "");
    state.overrides(tenant, "{\"max_req_per_sec\":1,\"req_burst\":2}");
    var settings = settings("trusted");
    settings.put("QUEEN_PROXY_SHARED_HOSTS", "localhost");
    restart(settings);
    var key = "--key-file=" + Files.writeString(folder.resolve("key"), tenant.key());
    var url = "--url=http://localhost:" + proxy.port();
    var printed = new StringWriter();
    var out = new PrintWriter(printed, true);
    assertEquals(0, QueueMain.run(out, out, url, key, "test-target", "q"), printed::toString);
    assertEquals("script-test", awaitCalls(1).getFirst().header("queen-partition"));
  }

  @Test
  void aRefusedChallengeNamesItsLikelyCause() {
    startPublic();
    endpoint.handle((call, out) ->
        out.write(response(Integer.parseInt(call.header("x-status")), "", "Location: /private")));
    Map.of("401", "another secret", "404", "POST route", "307", "final URL")
        .forEach((status, cause) -> {
          done(put(status, "https://localhost/jobs", ",'headers':{'x-status':'" + status + "'}"));
          pushNumbers(status, 1, 1);
          var error = awaitError(status, "no_consent").at("/lastError/message").asString();
          assertTrue(error.contains(status) && error.contains(cause), error);
          assertFalse(error.contains("private"), error);
        });
  }

  /** The endpoint is the egress proxy too, so nothing connects to port 443. */
  private void startPublic() {
    var settings = settings("public");
    settings.put("QUEENCELL_PROXY_TARGETS_EGRESS", endpoint.url(""));
    restart(settings);
  }

  @Test
  void aPublicUrlGetsNoMessageUntilItHasEchoedAChallenge() throws Exception {
    startPublic();
    endpoint.handle((_, out) -> out.write(response(200, "a third party's page")));
    done(put("q", "https://localhost/jobs", ""));
    pushNumbers("q", 2, 1);
    var error = awaitError("q", "no_consent").at("/lastError/message").asString();
    assertFalse(error.contains("third party"), error);
    for (var call : endpoint.calls()) {
      assertNotNull(call.header("queen-challenge"));
      assertEquals("{}", call.body());
      verify(SECRET, call);
    }

    endpoint.handle((call, out) ->
        out.write(response(204, "", "queen-challenge: " + call.header("queen-challenge"))));
    done(send("PUT", "resources/queues/q/target", "{'resume':true}"));
    awaitOutcomes("completed", 2);
    assertTrue(read("resources/queues/q/target").path("consented").asBoolean());
  }

  @Test
  void theModePublicDoesNotStartWithoutEnforcedLimits() {
    var refusal =
        assertThrows(
            IllegalStateException.class,
            () ->
                restart(
                    Map.of("QUEENCELL_PROXY_TARGETS", "public", "QUEEN_PROXY_ENFORCE", "false")));
    assertTrue(refusal.getMessage().contains("needs QUEEN_PROXY_ENFORCE=true"));
  }

  @Test
  void theInternalPortsRefuseTheCallOfATarget() {
    restart(Map.of());
    for (int port : List.of(proxy.adminPort(), state.url().getPort())) {
      assertEquals(200, new EdgeClient(port).get("/healthz").host("x").send().status());
      var call = new EdgeClient(port).get("/healthz").host("x").header("Queen-Attempt", "1");
      assertRefused(403, "forbidden", call.send());
    }
  }
}

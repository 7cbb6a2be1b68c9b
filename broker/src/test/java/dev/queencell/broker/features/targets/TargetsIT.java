package dev.queencell.broker.features.targets;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import dev.queencell.api.header.InternalHeader;
import dev.queencell.api.targets.DueTarget;
import dev.queencell.api.targets.TargetCall;
import dev.queencell.api.targets.TargetCall.Outcome;
import dev.queencell.api.targets.TargetHeaders;
import dev.queencell.broker.ApiFixture;
import dev.queencell.broker.BrokerDatabase;
import dev.queencell.broker.EngineSetup;
import dev.queencell.broker.OpenApi;
import dev.queencell.broker.owner.OwnerEngine;
import dev.queencell.broker.storage.crypto.PayloadCipher;
import dev.queencell.cell.queue.QueueMain;
import dev.queencell.platform.Json;
import dev.queencell.testsupport.ApiClient;
import dev.queencell.testsupport.ApiResponse;
import dev.queencell.testsupport.Message;
import dev.queencell.testsupport.TestDatabase;
import java.io.PrintWriter;
import java.io.StringWriter;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpRequest.BodyPublishers;
import java.net.http.HttpResponse.BodyHandlers;
import java.util.List;
import java.util.Map;
import java.util.concurrent.Executors;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;
import tools.jackson.databind.JsonNode;

/** Tests the routes of targets, with the test in the role of the proxy's deliverer. */
class TargetsIT {
  @RegisterExtension static final TestDatabase DATABASE = BrokerDatabase.migrated();

  private static final String KEY = "0f".repeat(32);
  private static final String SECRET = "whsec_" + "c2VjcmV0".repeat(5);
  private static final String PATH = "/api/v1/resources/queues/{queue}/target";
  private static final String URL = "http://127.0.0.1:1/jobs";
  private static final String WHOLE =
      "'url':'%s?token=hush','secrets':['%s'],'headers':{'Authorization':'Bearer hush'}"
          .formatted(URL, SECRET);

  private static OwnerEngine engine;
  private static ApiFixture api;

  private ApiClient ann;
  private ApiClient neighbour;

  @BeforeAll
  static void startWithAKey() {
    start(KEY);
  }

  private static void start(String... keys) {
    var cipher = PayloadCipher.of(List.of(), List.of(keys));
    engine = new EngineSetup(DATABASE, 1 << 20, 1 << 20).with(cipher).open();
    api = ApiFixture.encrypting(engine, cipher);
  }

  @AfterAll
  static void stop() {
    engine.close();
    api.close();
  }

  private void restart(String... keys) {
    stop();
    start(keys);
    ann = api.as(ann.tenant());
  }

  @BeforeEach
  void newTenants() {
    ann = api.asNewTenant();
    neighbour = api.asNewTenant();
  }

  @AfterEach
  void removeTheTarget() {
    assertEquals(200, ann.delete(path("q")).status());
  }

  private static String path(String queue) {
    return PATH.replace("{queue}", queue);
  }

  private ApiResponse put(String queue, String fields) {
    return ann.send("PUT", path(queue), "{" + fields.replace('\'', '"') + "}");
  }

  @Test
  void aQueueWhoseNameEndsLikeTheRouteIsReadAndDeletedByItsPath() {
    for (var queue : List.of("ads/target", "q/target", "q")) {
      ann.send("POST", "/api/v1/configure", "{\"queue\":\"%s\"}".formatted(queue));
    }

    assertEquals("ads/target", ann.get(path("ads")).json().path("name").asString());
    assertEquals("ads/target", ann.delete(path("ads")).json().path("queue").asString());
    assertEquals(404, ann.get(path("ads")).status());
    assertEquals(409, ann.delete(path("q")).status());
    assertEquals(200, ann.delete("/api/v1/resources/queues/q%2Ftarget").status());
  }

  private JsonNode putOk(String fields) {
    var response = put("q", fields);
    assertEquals(200, response.status(), response.body());
    return response.json();
  }

  private static void assertRefused(int status, String text, ApiResponse response) {
    assertEquals(status, response.status(), response.body());
    assertTrue(response.body().contains(text), response.body());
    assertFalse(response.body().contains("hush"), response.body());
  }

  private DueTarget listed() {
    var body = api.get(DueTarget.PATH).body();
    var targets = Json.mapper().readValue(body, DueTarget.Listing.class).targets();
    assertEquals(List.of(ann.tenant()), targets.stream().map(DueTarget::tenant).toList());
    return targets.getFirst();
  }

  private ApiClient deliverer(DueTarget target, Outcome outcome) {
    var call = new TargetCall(target.revision(), outcome, 0);
    return ann.with(InternalHeader.TARGET.field, call.header());
  }

  private List<Message> pop(DueTarget target) {
    return deliverer(target, Outcome.NONE).pop("q", "batch=10&partitions=10");
  }

  @Test
  void aPushedMessageIsListedPoppedAndCompleted() {
    putOk(WHOLE + ",'concurrency':2");
    ann.push("q", "Default", "a", "b", "c");
    var target = listed();
    assertEquals(URL + "?token=hush", target.url());
    assertEquals(List.of(SECRET), target.secrets());
    assertEquals(Map.of("Authorization", "Bearer hush"), target.headers());
    var got = pop(target);
    assertEquals(2, got.size());
    deliverer(target, Outcome.COMPLETED).ack(got.getFirst(), "completed");
    assertEquals(1, listed().slots());
    assertEquals(1, pop(target).size());
    var options = ann.getOk("resources/queues/q").get("options");
    assertEquals("jobs", options.get("delivery").stringValue());
    assertEquals(12, options.get("retryLimit").intValue());
  }

  @Test
  void secretsAreNeitherShownNorStoredInPlainText() throws Exception {
    var openApi = new OpenApi(api);
    var set = put("q", WHOLE);
    assertEquals(List.of(), openApi.problems("put", PATH, set));
    for (var path : List.of(path("q"), "resources/targets", "resources/queues")) {
      var body = ann.get(path).body();
      assertTrue(body.contains("\"host\":\"127.0.0.1\""), body);
      assertFalse(body.contains("hush") || body.contains(SECRET), body);
    }
    var plain = "SELECT count(*) FROM queen.queues WHERE options::text ~ 'hush|whsec'";
    assertEquals(0, DATABASE.number(plain));

    assertRefused(404, "target_not_found", neighbour.get(path("q")));
    assertFalse(neighbour.delete(path("q")).json().get("deleted").booleanValue());
    assertEquals(404, neighbour.get(DueTarget.PATH).status());
  }

  @Test
  void omittedFieldsAreKeptUnlessTheHostChanges() {
    assertTrue(putOk(WHOLE + ",'timeoutSeconds':5").get("changed").booleanValue());
    assertFalse(putOk(WHOLE).get("changed").booleanValue());
    assertFalse(putOk("").get("changed").booleanValue());
    var moved = putOk("'url':'%s/other','timeoutSeconds':null".formatted(URL));
    assertEquals("[\"Authorization\"]", moved.get("headerNames").toString());
    assertEquals(120, moved.get("timeoutSeconds").intValue());
    assertRefused(400, "secrets is missing", put("q", "'url':'http://localhost:1/'"));
    var elsewhere = putOk("'url':'http://localhost:1/','secrets':['%s']".formatted(SECRET));
    assertEquals(0, elsewhere.get("headerNames").size());
  }

  @Test
  void badSettingsAreRefusedByNameAndCreateNoQueue() {
    var secrets = "'secrets':['%s'],".formatted(SECRET);
    var good = secrets + "'url':'%s',".formatted(URL);
    Map.ofEntries(
            Map.entry(secrets + "'concurrency':1", "url is missing"),
            Map.entry(secrets + "'url':'ftp://127.0.0.1/?hush'", "url must begin"),
            Map.entry(secrets + "'url':'http://hush_app.localhost:1/'", "an underscore"),
            Map.entry(secrets + "'url':'http://me:hush@127.0.0.1/'", "a user"),
            Map.entry(secrets + "'url':'http://127.0.0.1/?hush hush'", "url is no URL"),
            Map.entry("'url':'%s','secrets':['hush']".formatted(URL), "secrets must"),
            Map.entry(good + "'headers':{'X-Queen-Tenant':'hush'}", "only the cell sets"),
            Map.entry(good + "'headers':{'A':'hush\\r\\nB: c'}", "printable"),
            Map.entry(good + "'headers':{'A':'hush','a':'hush'}", "given once"),
            Map.entry(good + "'timeoutSeconds':901", "from 1 to 900"),
            Map.entry(good + "'concurrency':0", "from 1 to 1000"),
            Map.entry(good + "'from':'then'", "from must"))
        .forEach((fields, text) -> assertRefused(400, text, put("q", fields)));
    assertEquals(404, ann.get("resources/queues/q").status());
  }

  @Test
  void aCallThatWasMeantForATargetIsRefusedOnEveryPath() {
    var called = ann.with(TargetHeaders.ATTEMPT, 1);
    var push = "{\"items\":[{\"queue\":\"q\",\"payload\":1}]}";
    assertEquals(403, called.post("push", push).status());
    assertEquals(403, called.post("configure", "{\"queue\":\"q\"}").status());
    assertEquals(403, called.sqs("CreateQueue", "{\"QueueName\":\"q\"}").status());
    assertEquals(403, called.get("/health").status());
    assertEquals(404, ann.get("resources/queues/q").status());
  }

  /** Runs {@code tools/queue.sh}; returns its exit status, and what it has printed. */
  private String script(String... words) throws InterruptedException {
    var server = Stream.of("--url=http://127.0.0.1:" + api.port(), "--tenant=" + ann.tenant());
    var out = new StringWriter();
    var args = Stream.concat(server, Stream.of(words)).toArray(String[]::new);
    int status = QueueMain.run(new PrintWriter(out, true), new PrintWriter(out, true), args);
    return status + " " + out.toString().replaceAll("\\s+", " ");
  }

  @Test
  void theScriptSetsTestsShowsAndRemovesATarget() throws Exception {
    var set = script("set-target", "q", "--to", URL);
    assertFalse(script("set-target", "q", "--to", URL + "2", "--timeout", "9").contains("whsec_"));
    try (var threads = Executors.newVirtualThreadPerTaskExecutor()) {
      var passed = threads.submit(() -> script("test-target", "q"));
      var target = listed();
      assertTrue(set.contains("secret " + target.secrets().getFirst()), set);
      deliverer(target, Outcome.COMPLETED).ack(pop(target).getFirst(), "completed");
      assertTrue(passed.get().startsWith("0 STATUS ID completed"), passed.get());
      var failed = threads.submit(() -> script("test-target", "q"));
      var ack = pop(listed()).getFirst().ack("failed").put("error", "401 who?");
      deliverer(target, Outcome.FAILED).ack(ack);
      assertTrue(failed.get().matches("1 .*401 who.*wrong secret.*"), failed.get());
    }
    assertTrue(script("target").contains("q " + URL + "2 healthy"));
    assertTrue(script("remove-target", "q").startsWith("0 "));
    assertTrue(script("target", "q").matches("1 .*has no target.*"));
  }

  private static byte[] moveStep(ApiClient tenant, String step, byte[] body) throws Exception {
    var path = "/internal/api/moves/%smove=1&tenant=%s".formatted(step, tenant.tenant());
    var request =
        HttpRequest.newBuilder(api.url().resolve(path)).POST(BodyPublishers.ofByteArray(body));
    try (var http = HttpClient.newHttpClient()) {
      var response = http.send(request.build(), BodyHandlers.ofByteArray());
      assertEquals(200, response.statusCode(), step);
      return response.body();
    }
  }

  @Test
  void aCopyNeedsTheTargetsKeyAndARestoredOneIsStopped() throws Exception {
    var none = new byte[0];
    ann.push("q", "p", "old");
    assertEquals(0, Json.readObject(moveStep(ann, "describe?", none)).get("keys").size());
    putOk(WHOLE);
    var described = moveStep(ann, "describe?", none);
    assertEquals(1, Json.readObject(described).get("keys").size());
    var source = ann;
    ann = api.asNewTenant();
    moveStep(ann, "expect?", described);
    moveStep(source, "close?", none);
    moveStep(ann, "import?", moveStep(source, "export?", none));
    moveStep(source, "release?", none);
    moveStep(ann, "admit?restored=true&", none);
    assertEquals("restored", ann.getOk(path("q")).get("stoppedBecause").stringValue());
    putOk("");
    assertEquals(List.of("old"), pop(listed()).stream().map(Message::transactionId).toList());
  }

  @Test
  void queuesThatCannotHaveATargetSayWhatToDo() {
    ann.push("spans", "p", "a");
    ann.pop("spans", "batch=1");
    assertRefused(409, "the default group", put("spans", WHOLE));
    ann.configure("spans", "{\"delivery\":\"span\"}");
    assertRefused(409, "change its delivery", put("spans", WHOLE));
    ann.sqs("CreateQueue", "{\"QueueName\":\"sqs\"}");
    assertRefused(409, "an SQS queue", put("sqs", WHOLE));
    ann.configure("window", "{\"windowBuffer\":1}");
    assertRefused(409, "windowBuffer", put("window", WHOLE));
  }

  @Test
  void aTargetKeepsTheOrderOfANamedPartitionAndLeavesOtherGroupsTheirMode() {
    ann.pop("q", "consumerGroup=audit&conflation=true");
    putOk(WHOLE);
    ann.push("q", "p", "a", "b");
    ann.push("q", "Default", "c", "d");

    var called = pop(listed()).stream().map(Message::transactionId);
    assertEquals(List.of("a", "c", "d"), called.sorted().toList());
    assertFalse(
        ann.pop("q", "consumerGroup=audit&conflation=true").getFirst().json().has("delivery"));
  }

  @Test
  void aQueueThatOnlyNamedGroupsHaveReadNeedsAStart() {
    ann.configure("q", "{\"delivery\":\"shared\",\"retryLimit\":2}");
    ann.push("q", "p", "old");
    ann.pop("q", "consumerGroup=audit");
    assertRefused(409, "target_needs_from", put("q", WHOLE));
    putOk(WHOLE + ",'from':'new'");
    ann.push("q", "p", "new");
    assertEquals(List.of("new"), pop(listed()).stream().map(Message::transactionId).toList());
    assertEquals(2, ann.getOk("resources/queues/q").at("/options/retryLimit").intValue());
  }

  @Test
  void aStopAndAConsentOutlastARestartAndAPutResumes() throws InterruptedException {
    putOk(WHOLE);
    ann.push("q", "p", "a");
    var target = listed();
    deliverer(target, Outcome.CONSENTED).postOk(TargetCall.REPORT_PATH, "{\"queue\":\"q\"}");
    var back = pop(target).getFirst().ack("retry").put("giveBack", true);
    deliverer(target, Outcome.GONE).ack(back.put("error", "410\ngone"));
    var groups = script("groups", "q");
    assertTrue(groups.matches("0 .* target_stopped .* 410 gone.*"), groups);
    restart(KEY);
    var stopped = ann.get(path("q"));
    assertEquals(List.of(), new OpenApi(api).problems("get", PATH, stopped));
    assertEquals("gone", stopped.json().get("stoppedBecause").stringValue());
    assertEquals("410 gone", stopped.json().at("/lastError/message").stringValue());
    assertEquals(List.of(), pop(target));
    assertEquals("healthy", putOk("").get("state").stringValue());
    assertTrue(listed().consented());
    assertFalse(putOk("'url':'%s'".formatted(URL)).get("consented").booleanValue());
    assertEquals(List.of(), pop(target), "a pop for the earlier URL");
  }

  /** With the backoff, the seventh listing would take longer than a poll. */
  @Test
  void eachFirstPollOfAProxyListsATargetThatGotNoPop() {
    putOk(WHOLE);
    ann.push("q", "p", "a");
    for (int start = 0; start < 8; start++) {
      var listing = api.getOk(DueTarget.PATH + "?" + DueTarget.FIRST_POLL + "=true");
      assertEquals("q", listing.at("/targets/0/queue").asString(""));
    }
  }

  @Test
  void withoutItsKeyTheCellSendsNeitherTargetNorPayload() {
    ann.configure("q", "{\"encryptionEnabled\":true}");
    putOk(WHOLE);
    ann.push("q", "p", "a");
    restart();
    assertRefused(409, "no_encryption_key", put("other", WHOLE));
    assertEquals(0, api.getOk(DueTarget.PATH).get("targets").size());
    assertEquals("unreadable", ann.getOk(path("q")).at("/lastError/kind").stringValue());
    restart("a0".repeat(32), KEY.replace('f', 'e'));
    putOk(WHOLE);
    assertTrue(pop(listed()).getFirst().json().get("undecryptable").booleanValue());
    ann.delete(path("q"));
    restart(KEY);
  }
}

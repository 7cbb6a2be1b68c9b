package dev.queencell.broker;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertNotNull;
import static org.junit.jupiter.api.Assertions.assertNull;
import static org.junit.jupiter.api.Assertions.assertTrue;

import dev.queencell.api.plan.PlanHeaders;
import dev.queencell.broker.api.http.Tenancy;
import dev.queencell.broker.engine.AckItem;
import dev.queencell.broker.engine.Engine.Role;
import dev.queencell.broker.engine.MessageLimits;
import dev.queencell.broker.engine.PopRequest;
import java.io.ByteArrayInputStream;
import java.net.http.HttpRequest.BodyPublishers;
import java.time.Instant;
import java.util.List;
import java.util.UUID;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

@Timeout(60)
class BrokerApiTest {
  private static final String PUSH = "/api/v1/push";
  private static final UUID ALICE = UUID.fromString("aaaaaaaa-0000-4000-8000-000000000001");

  private final FixtureEngine engine = new FixtureEngine();
  private final ApiFixture api = new ApiFixture(engine, false);

  @AfterEach
  void close() {
    api.close();
  }

  @Test
  void aPushGetsItsResultsInOrderUnderBothSpellings() {
    var response =
        api.post(
            PUSH,
            "{\"items\":[{\"queue\":\"a\\\"\",\"payload\":1,\"transactionId\":\"t\\\"1\"},{\"queue\":\"b\",\"payload\":2}]}");
    assertEquals(201, response.status());
    assertEquals("application/json", response.header("Content-Type"));
    var first = response.json().get(0);
    assertEquals(0, first.get("index").intValue());
    assertEquals("t\"1", first.get("transaction_id").stringValue());
    assertEquals(first.get("transaction_id"), first.get("transactionId"));
    assertEquals(first.get("message_id"), first.get("messageId"));
    assertEquals("a\"", first.get("queueName").stringValue());
    assertEquals("queued", first.get("status").stringValue());
    var second = response.json().get(1);
    assertEquals(1, second.get("index").intValue());
    assertEquals(second.get("message_id"), second.get("transaction_id"));
    assertEquals("b", second.get("queueName").stringValue());
    assertEquals("[]", api.post(PUSH, "{\"items\":[]}").body());
  }

  @Test
  void aBadPushReachesNobody() {
    var response =
        api.post(
            PUSH, "{\"items\":[{\"queue\":\"q\",\"payload\":1},{\"queue\":\"q\",\"data\":1}]}");
    assertEquals(400, response.status());
    assertEquals("{\"error\":\"bad body: items[1].payload is missing\"}", response.body());
    assertTrue(engine.asked.isEmpty());
  }

  @Test
  void whatWasPushedIsPopped() {
    api.post(
        PUSH, "{\"items\":[{\"queue\":\"q/1 %é\",\"partition\":\"p\",\"payload\":{\"n\": 1.50}}]}");
    var response = api.get("pop/queue/q%2F1%20%25%C3%A9?consumerGroup=g+1");
    assertEquals(200, response.status());
    assertEquals("q/1 %é", response.json().get("queue").stringValue());
    assertEquals("g 1", response.json().get("consumerGroup").stringValue());
    assertTrue(response.body().contains("\"data\":{\"n\": 1.50},"), response.body());
    assertTrue(response.body().contains("\"createdAt\":\"2026-01-02T03:04:05.123456Z\""));
    assertEquals(
        Integer.toString(response.body().getBytes(UTF_8).length),
        response.header("Content-Length"));
  }

  @ParameterizedTest
  @CsvSource({
    "all, false",
    "from_beginning, false",
    "earliest, false",
    "new, true",
    "new-only, true",
    "NEW, true",
    "New_Only, true",
    "latest, true",
    "ALL, false",
    ", false"
  })
  void onlyAModeForNewMessagesSkipsWhatIsThere(String word, boolean fromNew) throws Exception {
    var mode = word == null ? "" : "&subscriptionMode=" + word;
    assertEquals(
        fromNew, popped("/api/v1/pop/queue/q?consumerGroup=g" + mode).subscriber().fromNew());
  }

  @Test
  void aHeadIsServedAsAGetAndTakesNoMessage() {
    for (var path : List.of("/health", "/api/v1/resources/queues/missing", "/api/v1/nosuch")) {
      var head = api.send("HEAD", path, null);
      var get = api.get(path);
      assertEquals(get.status(), head.status(), path);
      assertEquals(get.header("Content-Length"), head.header("Content-Length"), path);
      assertEquals("", head.body());
    }
    api.post(PUSH, "{\"items\":[{\"queue\":\"h\",\"payload\":1}]}");
    var pop = "/api/v1/pop/queue/h";
    assertEquals(405, api.send("HEAD", pop, null).status());
    var taken = api.get(pop);
    assertEquals(200, taken.status());
    assertEquals("no-store", taken.header("Cache-Control"));
    assertTrue(taken.header("Date").endsWith(" GMT"), taken.header("Date"));
  }

  @Test
  void anEmptyPopHasNeitherBodyNorLength() {
    var response = api.get("pop/queue/q");
    assertEquals(204, response.status());
    assertEquals("", response.body());
    assertNull(response.header("Content-Length"));
    assertNull(response.header("Transfer-Encoding"));
  }

  @Test
  void popParametersHaveTheirDocumentedDefaults() throws Exception {
    var plain = popped("/api/v1/pop/queue/q");
    assertEquals(
        new PopRequest(
            Tenancy.DEFAULT_TENANT,
            PopRequest.Source.of("q"),
            PopRequest.Subscriber.of("__QUEUE_MODE__"),
            new PopRequest.Batch(1, 1, PopRequest.Width.DEFAULT),
            new PopRequest.Lease(false, 0, null, plain.lease().holder()),
            0,
            PopRequest.Allowed.anyGroup(MessageLimits.ordinary(PlanHeaders.NO_LIMIT))),
        plain);
    var full =
        popped(
            "/api/v1/pop/queue/q/partition/p%2F1?batch=7&partitions=0&autoAck=true&leaseSeconds=9&consumerGroup=g"
                + "&subscriptionMode=all&subscriptionFrom=2026-01-02T03:04:05Z&namespace=n&unknown=%F0%9F%98%80");
    assertEquals(
        new PopRequest(
            Tenancy.DEFAULT_TENANT,
            new PopRequest.Source("q", "p/1", null, null),
            new PopRequest.Subscriber(
                "g", false, Instant.parse("2026-01-02T03:04:05Z"), false, false),
            new PopRequest.Batch(7, 0, PopRequest.Width.SENT),
            new PopRequest.Lease(true, 9, null, plain.lease().holder()),
            0,
            PopRequest.Allowed.anyGroup(MessageLimits.ordinary(PlanHeaders.NO_LIMIT))),
        full);
  }

  @ParameterizedTest
  @CsvSource({
    "partitions=5, 1",
    "autoAck=false&conflation=false&autopilot=false, 1",
    "autoAck=true, 200",
    "autopilot=true, 200",
    "consumerGroup=g&conflation=true, 200"
  })
  void aPopWithoutABatchTakesOneMessageUnlessItReadsInBulk(String query, int batch)
      throws Exception {
    assertEquals(batch, popped("/api/v1/pop/queue/q?" + query).batch().messages());
  }

  @Test
  void popParametersOutsideTheirRangeAreReadAsDocumented() throws Exception {
    var discovery = popped("/api/v1/pop?namespace=n&task=t&consumerGroup=g&batch=99999999999");
    assertEquals(
        new PopRequest(
            Tenancy.DEFAULT_TENANT,
            new PopRequest.Source(null, null, "n", "t"),
            PopRequest.Subscriber.of("g"),
            new PopRequest.Batch(10_000, 1, PopRequest.Width.DEFAULT),
            new PopRequest.Lease(false, 0, null, discovery.lease().holder()),
            0,
            PopRequest.Allowed.anyGroup(MessageLimits.ordinary(PlanHeaders.NO_LIMIT))),
        discovery);
    assertTrue(
        popped("/api/v1/pop/queue/q?consumerGroup=g&subscriptionMode=all&subscriptionFrom=now")
            .subscriber()
            .fromNew());
    assertFalse(popped("/api/v1/pop/queue/q?subscriptionMode=new").subscriber().fromNew());
    assertNull(
        popped("/api/v1/pop/queue/q?consumerGroup=g&subscriptionFrom=yesterday")
            .subscriber()
            .from());
    assertEquals(1, popped("/api/v1/pop/queue/q?batch=-5").batch().messages());
    assertEquals(1, popped("/api/v1/pop/queue/q?batch=&wait=").batch().messages());
  }

  @Test
  void popParametersThatCanNotBeReadAreRefused() {
    for (var query :
        List.of(
            "batch=abc",
            "batch=1.5",
            "partitions=x",
            "wait=maybe",
            "autoAck=TRUE",
            "timeout=1s",
            "leaseSeconds=--",
            "consumerGroup=%ff",
            "consumerGroup=%00",
            "consumerGroup=" + "x".repeat(256),
            "conflation=true",
            "conflation=true&consumerGroup=g&autoAck=true")) {
      assertEquals(400, api.get("pop/queue/q?" + query).status(), query);
    }
    assertEquals(400, api.get("pop/queue/" + "x".repeat(256)).status());
    assertEquals(400, api.get("pop/queue/q/partition/a%00b").status());
    var discovery = api.get("pop?consumerGroup=g");
    assertEquals(400, discovery.status());
    assertEquals(
        "{\"success\":false,\"error\":\"namespace or task is required\",\"messages\":[]}",
        discovery.body());
    assertTrue(engine.asked.isEmpty());
  }

  @Test
  void acknowledgementsGetTheirResultsAsArrays() throws Exception {
    var single = api.post("ack", "{\"transactionId\":\"t\\\"\",\"partitionId\":\"p\"}");
    assertEquals(200, single.status());
    assertEquals(
        "[{\"index\":0,\"transactionId\":\"t\\\"\",\"success\":true,\"error\":null,\"leaseReleased\":false,"
            + "\"dlq\":false,\"noop\":true}]",
        single.body());
    assertEquals("ack __QUEUE_MODE__", engine.asked.take().what());
    var batch =
        api.post(
            "ack/batch",
            "{\"consumerGroup\":\"g\",\"acknowledgments\":[{\"transactionId\":\"a\"},{\"transactionId\":\"b\",\"status\":\"nope\"}]}");
    assertEquals(2, batch.json().size());
    assertEquals("b", batch.json().get(1).get("transactionId").stringValue());
    var asked = engine.asked.take();
    assertEquals("ack g", asked.what());
    assertEquals(
        List.of("COMPLETED", "FAILED"),
        ((List<?>) asked.details()).stream().map(i -> ((AckItem) i).status().name()).toList());
    assertEquals(400, api.post("ack", "").status());
  }

  @Test
  void aLeaseExtensionNeverRefusesItsBody() throws Exception {
    var path = "/api/v1/lease/" + FixtureEngine.LEASE + "/extend";
    var response = api.post(path, "{\"seconds\":90}");
    assertEquals(200, response.status());
    assertEquals(true, response.json().get("success").booleanValue());
    assertEquals(2, response.json().get("renewed").intValue());
    for (var key : List.of("newExpiresAt", "expiresAt", "lease_expires_at")) {
      assertEquals("2026-01-02T03:04:05.123456Z", response.json().get(key).stringValue());
    }
    assertEquals(90, engine.asked.take().details());
    for (var body :
        List.of("", "{}", "nonsense", "[]", "{\"seconds\":\"x\"}", "{\"seconds\":null}")) {
      assertEquals(200, api.post(path, body).status());
      assertEquals(0, engine.asked.take().details(), "the default, for " + body);
    }
    api.post(path, "{\"seconds\":-3}");
    assertEquals(1, engine.asked.take().details());
    api.post(path, "{\"seconds\":99999999999999999999999}");
    assertEquals(86_400, engine.asked.take().details());
    var unknown = api.post("lease/nope/extend", "");
    assertEquals(
        "{\"leaseId\":\"nope\",\"success\":false,\"renewed\":0,\"newExpiresAt\":null,\"expiresAt\":null,"
            + "\"lease_expires_at\":null}",
        unknown.body());
  }

  @Test
  void unknownPathsAreNotFound() {
    for (var path : List.of("/api/v1/nope", "/auth/nope", "/api/v1/push")) {
      var response = api.get(path);
      assertEquals(404, response.status());
      assertEquals("{\"error\":\"Not Found\",\"code\":\"no_such_route\"}", response.body());
    }
    assertEquals("{\"error\":\"Not Found\",\"code\":\"no_such_route\"}", api.post("/x", "").body());
    assertEquals(404, api.get("/").status());
    assertEquals("{\"error\":\"Not Found\"}", api.get("/index.html").body());
  }

  @Test
  void aStandbyHasTheOwnerRespond() throws Exception {
    var standby = new FixtureEngine();
    standby.role = Role.STANDBY;
    standby.ownerUrl = "http://127.0.0.1:" + api.port();
    try (var second = new ApiFixture(standby, true)) {
      var tenant = "0e0ee000-0000-4000-8000-000000000001";
      var pushed =
          second
              .with("x-queen-tenant", tenant)
              .with("Authorization", "Bearer t")
              .post(PUSH, "{\"items\":[{\"queue\":\"q\",\"payload\":1}]}");
      assertEquals(201, pushed.status());
      assertEquals("queued", pushed.json().get(0).get("status").stringValue());
      assertEquals("push", engine.asked.take().what());
      var popped = second.get("pop/queue/q?batch=1&wait=true&timeout=30000");
      assertEquals(200, popped.status());
      assertEquals(1, popped.json().get("messages").size());
      // If this response is lost, the retry releases the messages that were leased for it.
      assertNotNull(((PopRequest) engine.asked.take().details()).lease().id());
      assertEquals(
          201, second.post(PUSH, "{\"items\":[{\"queue\":\"q\",\"payload\":2}]}").status());
      assertEquals(200, second.get("pop/queue/q?wait=true&timeout=0").status());
      assertTrue(standby.asked.isEmpty());
    }
  }

  @Test
  void aPopThatWaitsWhileNobodyOwnsTheDatabaseEndsAsEmpty() {
    engine.role = Role.STANDBY;
    assertEquals(204, api.get("pop/queue/q?wait=true&timeout=300").status());
  }

  @Test
  void aBrokerThatCanNotDecideAsksForPatience() {
    engine.role = Role.STANDBY;
    engine.ownerUrl = ApiFixture.OWN_URL;
    // Two standbys that take each other for the owner must not forward in a loop.
    var standby = api.with("x-queen-forwarded", "true").post(PUSH, "{\"items\":[]}");
    assertEquals(503, standby.status());
    assertEquals("1", standby.header("Retry-After"));
    assertEquals("standby", standby.json().get("code").stringValue());
    engine.ownerUrl = null;
    engine.role = Role.LOADING;
    var loading = api.get("resources/queues");
    assertEquals(503, loading.status());
    assertEquals("1", loading.header("Retry-After"));
    assertEquals("loading", loading.json().get("code").stringValue());
    assertEquals("no", loading.header("x-queen-done"));
    // Without this text in the error, published client libraries stop their consumers.
    assertTrue(loading.json().get("error").stringValue().contains("timeout"));
  }

  @Test
  void bodiesBeyondTheCapAreRefusedAnnouncedOrNot() {
    var large = "{\"items\":[],\"x\":\"" + "y".repeat(1 << 20) + "\"}";
    assertEquals(413, api.post(PUSH, large).status());
    var chunked =
        BodyPublishers.ofInputStream(() -> new ByteArrayInputStream(large.getBytes(UTF_8)));
    assertEquals(413, api.sendRaw("POST", PUSH, chunked).status());
    var small =
        BodyPublishers.ofInputStream(
            () -> new ByteArrayInputStream("{\"items\":[]}".getBytes(UTF_8)));
    assertEquals(201, api.sendRaw("POST", PUSH, small).status());
  }

  @Test
  void withoutTenancyTheHeaderIsNotRead() throws Exception {
    api.with("x-queen-tenant", "rubbish").get("pop/queue/q");
    assertEquals(Tenancy.DEFAULT_TENANT, engine.asked.take().tenant());
  }

  @Test
  void withTenancyTheHeaderNamesTheTenant() throws Exception {
    try (var own = new ApiFixture(engine, true)) {
      own.with("x-queen-tenant", ALICE.toString().toUpperCase(java.util.Locale.ROOT))
          .get("pop/queue/q");
      assertEquals(ALICE, engine.asked.take().tenant());
      own.get("pop/queue/q");
      assertEquals(Tenancy.DEFAULT_TENANT, engine.asked.take().tenant());
      own.with("x-queen-tenant", "  ").get("pop/queue/q");
      assertEquals(Tenancy.DEFAULT_TENANT, engine.asked.take().tenant());
      for (var bad :
          List.of(
              "x",
              "1-1-1-1-1",
              ALICE + "0",
              ALICE.toString().replace('-', '0'),
              "{" + ALICE + "}")) {
        var response = own.with("x-queen-tenant", bad).get("pop/queue/q");
        assertEquals(400, response.status(), bad);
        assertEquals(
            "{\"error\":\"invalid x-queen-tenant header (must be a UUID)\"}", response.body());
      }
      var twice = own.as(ALICE).asNewTenant();
      assertEquals(400, twice.post(PUSH, "{'items':[]}").status());
      assertTrue(engine.asked.isEmpty());
    }
  }

  private PopRequest popped(String path) throws InterruptedException {
    api.get(path);
    return (PopRequest) engine.asked.take().details();
  }
}

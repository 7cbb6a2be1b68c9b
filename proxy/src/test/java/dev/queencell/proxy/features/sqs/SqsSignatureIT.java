package dev.queencell.proxy.features.sqs;

import static dev.queencell.api.sqs.SqsError.ACCESS_DENIED;
import static dev.queencell.api.sqs.SqsError.INCOMPLETE_SIGNATURE;
import static dev.queencell.api.sqs.SqsError.INVALID_ACTION;
import static dev.queencell.api.sqs.SqsError.INVALID_CLIENT_TOKEN_ID;
import static dev.queencell.api.sqs.SqsError.MISSING_AUTHENTICATION_TOKEN;
import static dev.queencell.api.sqs.SqsError.REQUEST_EXPIRED;
import static dev.queencell.api.sqs.SqsError.SERVICE_UNAVAILABLE;
import static dev.queencell.api.sqs.SqsError.SIGNATURE_DOES_NOT_MATCH;
import static dev.queencell.api.sqs.SqsError.UNSUPPORTED_OPERATION;
import static dev.queencell.proxy.features.sqs.SqsRequest.assertError;
import static dev.queencell.proxy.features.sqs.SqsRequest.assertNoMessages;
import static dev.queencell.proxy.features.sqs.SqsRequest.assertServed;
import static dev.queencell.proxy.features.sqs.SqsRequest.form;
import static dev.queencell.proxy.features.sqs.SqsRequest.json;
import static org.junit.jupiter.api.Assertions.assertAll;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertNotEquals;
import static org.junit.jupiter.api.Assertions.assertNull;
import static org.junit.jupiter.api.Assertions.assertTrue;

import dev.queencell.api.sqs.SqsAction;
import dev.queencell.api.sqs.SqsProtocol;
import dev.queencell.proxy.EdgeBench;
import dev.queencell.proxy.EdgeClient;
import dev.queencell.proxy.EdgeFixture;
import dev.queencell.proxy.RecordingBroker;
import dev.queencell.proxy.TenantState;
import dev.queencell.proxy.features.sqs.SqsRequest.Pair;
import dev.queencell.testsupport.Await;
import dev.queencell.testsupport.Ports;
import dev.queencell.testsupport.TestDatabase;
import io.javalin.http.Context;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.function.UnaryOperator;
import java.util.stream.Stream;
import org.eclipse.jetty.ee10.servlet.ServletContextRequest;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;
import org.junit.jupiter.api.io.TempDir;

/**
 * Tests the credentials, signatures and scopes of SQS calls at the proxy. A fake broker records
 * which requests are forwarded, and with which headers.
 */
@Tag(TenantState.OWN_PROCESS)
class SqsSignatureIT extends EdgeFixture {
  @RegisterExtension static final TestDatabase OTHER_STATE = TestDatabase.empty();

  private static final String LIST = "Action=ListQueues";

  private Pair pair;

  private volatile String health = "{}";

  @BeforeEach
  void start() {
    bench.broker.reset();
    bench.broker.respondWith(SqsSignatureIT::served);
    tenant = state.tenant("bench");
    start(Map.of());
    pair = Pair.of(client, tenant.key());
  }

  private void start(Map<String, String> settings) {
    restart(bench.environment(settings));
  }

  private static void served(Context ctx, RecordingBroker.Seen seen) throws IOException {
    ctx.header("x-amzn-RequestId", "7").header("x-queen-sqs-messages", "1");
    RecordingBroker.json(ctx, 200, "{\"served\":true}");
  }

  @Test
  void theBrokerGetsTheBodyAndTheSignaturesFactsAndNoClaimOfTheClientAboutThem() {
    var response =
        json("SendMessage", "{'MessageBody':'é'}")
            .scope("eu-south-2", "sqs")
            .header("X-Amzn-Trace-Id", "Root=1")
            .header("X-Amz-Security-Token", "ignored")
            .header("x-queen-tenant", "another")
            .header("x-queen-sqs-action", "PurgeQueue")
            .send(client, pair);

    assertServed(response);
    assertEquals(SqsProtocol.JSON.contentType(), response.header("content-type"));
    assertNull(response.header("x-queen-sqs-messages"));
    var seen = bench.broker.last();
    assertEquals("{\"MessageBody\":\"é\"}", new String(seen.body(), StandardCharsets.UTF_8));
    Map.of(
            "x-queen-tenant", tenant.brokerTenantUuid(),
            "x-queen-sqs-action", "SendMessage",
            "x-queen-sqs-origin", "http://127.0.0.1:6711",
            "x-queen-sqs-region", "eu-south-2",
            "x-queen-sqs-sender", pair.id(),
            "x-amzn-trace-id", "Root=1",
            "authorization", "Bearer " + TenantState.CELL_SECRET)
        .forEach((name, value) -> assertEquals(List.of(value), seen.header(name), name));
  }

  @Test
  void theSchemeOfQueueUrlsIsThatOfATrustedBalancer() {
    var forwarded = form(LIST).afterSigning(r -> r.putHeader("X-Forwarded-Proto", "https"));
    Map.of("127.0.0.1", "https", "127.0.0.2", "http")
        .forEach((trusted, scheme) -> {
          start(Map.of("QUEENCELL_PROXY_TRUSTED_PROXIES", trusted));
          assertServed(forwarded.send(client, pair));
          var origin = bench.broker.last().header("x-queen-sqs-origin");
          assertEquals(List.of(scheme + "://127.0.0.1:6711"), origin);
        });
  }

  @Test
  void everyFormOfRequestThatTheSdkSignsIsAccepted() {
    var queue = "http://127.0.0.1:6711/000000000000/a%20b.fifo";
    for (var request :
        List.of(
            form(LIST),
            form(LIST).chunked(),
            form(LIST + "&QueueNamePrefix=" + "x".repeat(200_000)),
            form(LIST).header("Note", "two  blanks").header("Note", "twice"),
            form(LIST).header("Accept-Encoding", "GZIP").header("Cache-Control", "No-Cache"),
            form(LIST).clockAhead(Duration.ofMinutes(14)),
            form(LIST).clockAhead(Duration.ofMinutes(-14)),
            SqsRequest.get("http://127.0.0.1:6711/queue/q?Action=SendMessage"),
            SqsRequest.get(
                "http://127.0.0.1:6711/queue/eu-west-1/000000000000/q?Action=SendMessage"),
            SqsRequest.get(queue + "?b=%C3%A9%20*~&Action=SendMessage&a=2&a=1&a-b="),
            json("ListQueues", "{}").presignedFor(Duration.ofSeconds(60)))) {
      assertServed(request.send(client, pair));
    }
  }

  @Test
  void aSignatureCoversTheBytesAsTheyWereSent() throws IOException {
    var name = "n".repeat(1_500);
    var type = "application/x-www-form-urlencoded; charset=";
    assertAll(
        Stream.of(
                new HandSigned(),
                new HandSigned().target("/queue/a|b;c", "/queue/a%7Cb%3Bc", ""),
                new HandSigned().target("/queue/é", "/queue/%C3%A9", ""),
                new HandSigned().target("/queue/%c3%a9", "/queue/%25c3%25a9", ""),
                new HandSigned().target("/?" + name + "=é", "/", name + "=%C3%A9"),
                new HandSigned().header("note", "é à € …").header("connection", "Keep-Alive"),
                new HandSigned().header("x-http-method-override", "GET"),
                new HandSigned().header("content-type", type + "UTF-8"),
                new HandSigned().header("content-type", type + "ISO-8859-1"),
                new HandSigned().gzipped())
            .map(request -> () -> assertServed(request.send(client, pair))));
    var longer = new HandSigned().target("/?" + name + "=", "/", name.substring(0, 1_024) + "=");
    assertError(SIGNATURE_DOES_NOT_MATCH, longer.send(client, pair));
  }

  @Test
  void aPresignedUrlWorksForItsLifeAndItsSignatureStaysAtTheProxy() {
    var url = "http://127.0.0.1:6711/?" + LIST;
    var old = SqsRequest.get(url).clockAhead(Duration.ofDays(-6));

    assertServed(old.presignedFor(Duration.ofDays(7)).send(client, pair));
    assertEquals("/?" + LIST, bench.broker.last().pathAndQuery());
    assertError(REQUEST_EXPIRED, old.presignedFor(Duration.ofDays(5)).send(client, pair));
    for (var life : List.of("0", "604801")) {
      old.afterSigning(r -> r.putRawQueryParameter("X-Amz-Expires", life));
      assertError(INCOMPLETE_SIGNATURE, old.send(client, pair));
    }
    old.presignedFor(Duration.ofDays(7))
        .afterSigning(r -> r.putRawQueryParameter("Action", "PurgeQueue"));
    assertError(SIGNATURE_DOES_NOT_MATCH, old.send(client, pair));
  }

  @Test
  void aChangeOfAnySignedPartIsRefused() {
    for (var request :
        List.of(
            form(LIST).bodyAfterSigning(body -> body + "&a=1"),
            form(LIST).afterSigning(r -> r.encodedPath("/000000000000/q")),
            form(LIST).afterSigning(r -> r.putRawQueryParameter("a", "1")),
            form(LIST).afterSigning(r -> r.putHeader("Host", "localhost:6711")),
            json("ListQueues", "{}")
                .afterSigning(r -> r.putHeader("X-Amz-Target", "AmazonSQS.PurgeQueue")))) {
      assertError(SIGNATURE_DOES_NOT_MATCH, request.send(client, pair));
    }
    assertEquals(List.of(), bench.broker.seen());
  }

  @Test
  void whatIsUnsignedMalformedOrOutOfTimeIsNamedSo() {
    assertError(MISSING_AUTHENTICATION_TOKEN, client.post("/").host("x").body(LIST).send());
    assertError(INCOMPLETE_SIGNATURE, call("POST", "/").body(LIST).send());
    for (var request :
        List.of(
            form(LIST).afterSigning(r -> r.removeHeader("X-Amz-Date")),
            form(LIST).afterSigning(r -> r.putHeader("X-Amz-Date", "20261399T000000Z")),
            form(LIST).afterSigning(r -> r.putHeader("X-Amz-Target", "AmazonSQS.PurgeQueue")),
            authorization(text -> text.replace("host;", "")),
            authorization(text -> text.replace("/aws4_request", "")),
            authorization(text -> text.replace("Signature=", "Sig=")))) {
      assertError(INCOMPLETE_SIGNATURE, request.send(client, pair));
    }
    for (int minutes : List.of(-16, 16)) {
      var request = form(LIST).clockAhead(Duration.ofMinutes(minutes));
      assertError(REQUEST_EXPIRED, request.send(client, pair));
    }
    for (var id : List.of("made-up", "QK" + "0".repeat(32))) {
      assertError(INVALID_CLIENT_TOKEN_ID, form(LIST).send(client, new Pair(id, pair.secret())));
    }
    assertError(INVALID_ACTION, form("Action=Fly").send(client, pair));
    assertError(INVALID_ACTION, json("Fly", "{}").send(client, pair));
    var noAction = form("").send(client, pair);
    assertEquals("404 <UnknownOperationException/>", noAction.status() + " " + noAction.text());
    assertEquals(List.of(), bench.broker.seen());
  }

  @Test
  void stsNamesTheCallerAndOtherServicesAreRefusedByName() {
    var identify = form("Action=GetCallerIdentity").scope("us-east-1", "sts");
    var identity = identify.send(client, pair);
    assertServed(identity);
    assertTrue(identity.text().contains("<UserId>" + pair.id() + "</UserId>"), identity::text);
    assertError(SIGNATURE_DOES_NOT_MATCH, identify.send(client, new Pair(pair.id(), "guessed")));
    for (var service : List.of("sts", "sns")) {
      for (var request : List.of(form(LIST), json("ListQueues", "{}"))) {
        var refusal = request.scope("us-east-1", service).send(client, pair);
        assertError(UNSUPPORTED_OPERATION, refusal);
        assertTrue(refusal.text().contains("service " + service), refusal::text);
      }
    }
    assertEquals(List.of(), bench.broker.seen());
  }

  @Test
  void theHeaderDateGivesTheTimeWhereXAmzDateIsMissing() {
    for (var date : List.of("20200102T030405Z", "Thu, 02 Jan 2020 03:04:05 GMT")) {
      var dated =
          form(LIST).afterSigning(r -> r.removeHeader("X-Amz-Date").putHeader("Date", date));
      var refusal = dated.send(client, pair);
      assertError(REQUEST_EXPIRED, refusal);
      assertTrue(refusal.text().contains("2020-01-02T03:04:05Z"), refusal::text);
    }
  }

  private static SqsRequest authorization(UnaryOperator<String> change) {
    return form(LIST)
        .afterSigning(r ->
            r.putHeader(
                "Authorization", change.apply(r.headers().get("Authorization").getFirst())));
  }

  @Test
  void aPairOpensItsOwnClusterAlone() {
    var neighbour = state.tenant("bench");
    var theirs = Pair.of(client, neighbour.key());

    assertError(
        SIGNATURE_DOES_NOT_MATCH, form(LIST).send(client, new Pair(theirs.id(), pair.secret())));
    assertError(
        ACCESS_DENIED, form(LIST).host(neighbour.slug() + ".queen.test").send(client, pair));
    assertEquals(List.of(), bench.broker.seen());
    for (var host : List.of(tenant.slug() + ".queen.test", "nobody.queen.test", "localhost")) {
      assertServed(form(LIST).host(host).send(client, pair));
      assertEquals(
          List.of(tenant.brokerTenantUuid()), bench.broker.last().header("x-queen-tenant"));
    }
  }

  @Test
  void aClustersNameTakesNoHostOfAwsOrAnEmulatorFromOthers() {
    for (var host :
        List.of("sqs.eu-west-1.test", "queue.test", "eu-west-1.queue.test", "localstack")) {
      state.tenantCalled(host.split("\\.", -1)[0], "bench");
      assertServed(form(LIST).host(host).send(client, pair));
      assertEquals(
          List.of(tenant.brokerTenantUuid()), bench.broker.last().header("x-queen-tenant"));
    }
  }

  @Test
  void eachActionTakesItsScope() {
    var byScope =
        Map.of(
            "read", "",
            "produce", "CreateQueue|Send.*",
            "consume", "CreateQueue|Receive.*|DeleteMessage.*|Change.*",
            "admin", ".*Queue|Set.*|.*MoveTask");
    byScope.forEach((scope, own) -> {
      var scoped = Pair.of(client, state.key(tenant, scope));
      for (var action : SqsAction.values()) {
        var name = action.wireName();
        boolean allowed = name.matches(own + "|Get.*|List.*|.*Permission");
        for (var request : List.of(json(name, "{}"), form("Action=" + name))) {
          int status = request.send(client, scoped).status();
          assertEquals(allowed ? 200 : 403, status, scope + " " + name);
        }
      }
    });
  }

  @Test
  void theBrokerIsSentTheActionWhoseScopeWasChecked() {
    var reader = Pair.of(client, state.key(tenant, "read"));
    assertServed(form(LIST + "&Action=PurgeQueue").send(client, reader));
    assertEquals(List.of("ListQueues"), bench.broker.last().header("x-queen-sqs-action"));
  }

  @Test
  void onlyALiveKeyGetsItsPair() {
    assertEquals(pair, Pair.of(client, tenant.key()));
    state.revoke(tenant);
    assertRefused(401, "unauthorized", call("POST", "/api/v1/sqs/credentials").send());
    assertError(INVALID_CLIENT_TOKEN_ID, form(LIST).send(client, pair));
  }

  @Test
  void knownPairsCostTheTenantStateNothingAndCallsTakeNoThread() {
    restart(bench.environment(Map.of("QUEEN_PROXY_METER_FLUSH_MS", "60000")));
    state.process().pause();
    try {
      for (var action : List.of("SendMessage", "ReceiveMessage", "DeleteMessage")) {
        assertServed(json(action, "{}").send(client, pair));
        assertServed(form("Action=" + action).send(client, pair));
      }
      assertEquals(6, EdgeBench.metric(proxy, "queencell_proxy_direct_requests"));
    } finally {
      state.process().resume();
    }
  }

  @Test
  void aPairOutlivesARestartWithoutTheTenantStateAndEndsWithItsSecret(@TempDir Path spool)
      throws IOException {
    int port = Ports.free();
    var settings = new TreeMap<String, String>();
    settings.put("QUEENCELL_STATE_URL", "http://127.0.0.1:" + port);
    settings.put("QUEEN_PROXY_SPOOL_DIR", spool.toString());
    try (var first = TenantState.startProcess(OTHER_STATE, port)) {
      first.useBroker(bench.broker.port());
      tenant = first.tenant("bench");
      start(settings);
      pair = Pair.of(client, tenant.key());
      bench.closeProxies();
    }
    var snapshot =
        Files.readString(spool.resolve("directory.snapshot"), StandardCharsets.ISO_8859_1);
    assertFalse(snapshot.contains(pair.secret()));

    start(settings);
    assertServed(form(LIST).send(client, pair));
    var unknown = new Pair("QK" + "1".repeat(32), "secret");
    assertError(SERVICE_UNAVAILABLE, form(LIST).send(client, unknown));
    assertNoMessages(form("Action=ReceiveMessage").send(client, unknown));

    try (var _ = TenantState.startProcess(OTHER_STATE, port, "a-new-secret-of-the-test")) {
      Await.until("the former pair ends", () -> form(LIST).send(client, pair).status() == 403);
      var renewed = Pair.of(client, tenant.key());
      assertNotEquals(pair, renewed);
      assertServed(form(LIST).send(client, renewed));
      bench.closeProxies();
    }
  }

  @Test
  void aStrangerWhoKnowsAPairsIdTakesNoTokenAndAnUnknownIdGetsNoMemory() {
    state.overrides(tenant, "{\"max_req_per_sec\": 1, \"req_burst\": 1}");
    var stranger = new Pair(pair.id(), "guessed");
    for (int i = 0; i < 5; i++) {
      assertError(SIGNATURE_DOES_NOT_MATCH, form(LIST).send(client, stranger));
    }
    assertServed(form(LIST).send(client, pair));

    double freeBytes = EdgeBench.metric(proxy, "queencell_proxy_body_free_bytes");
    var large = form(LIST + "&a=" + "x".repeat(100_000));
    assertError(SIGNATURE_DOES_NOT_MATCH, large.send(client, stranger));
    assertEquals(freeBytes, EdgeBench.metric(proxy, "queencell_proxy_body_free_bytes"));
    // The refusal comes in place of the go-ahead: no byte of the body was asked for.
    var unsent =
        large
            .afterSigning(r -> r.putHeader("Expect", "100-continue"))
            .bodyAfterSigning(_ -> "x".repeat(3_000));
    assertError(INVALID_CLIENT_TOKEN_ID, unsent.send(client, new Pair("unknown", "guessed")));
  }

  @Test
  void aBrokersRefusalInAnotherFormatBecomesAnErrorOfSqsButNeverForAReceive() {
    bench.broker.respondWith((ctx, _) -> RecordingBroker.json(ctx, 429, "{\"error\":\"busy\"}"));
    var send = json("SendMessage", "{}").send(client, pair);
    assertError(SERVICE_UNAVAILABLE, send);
    assertEquals("busy", send.json().get("message").stringValue());
    assertNoMessages(json("ReceiveMessage", "{}").send(client, pair));
  }

  @Test
  void aCallWhoseResponseWasLostIsRepeatedOnlyWhereThatIsHarmless() {
    start(Map.of("QUEENCELL_PROXY_BROKER_WAIT_MS", "20000"));
    assertEquals(1, triesAfterABreak("SendMessage", 503).size());
    health = "{\"findsRepeatedPushes\":true}";
    var sends = triesAfterABreak("SendMessage", 200);
    assertEquals(
        List.of(sends.getFirst().header("x-queen-lease").getFirst() + ";again"),
        sends.getLast().header("x-queen-lease"));
    assertEquals(1, triesAfterABreak("PurgeQueue", 503).size());
    assertEquals(2, triesAfterABreak("DeleteMessage", 200).size());
    var receives = triesAfterABreak("ReceiveMessage&WaitTimeSeconds=20", 200);
    assertEquals(2, receives.size());
    assertEquals(1, receives.getFirst().header("x-queen-lease").size());
    assertEquals(
        receives.getFirst().header("x-queen-lease"), receives.getLast().header("x-queen-lease"));
  }

  /** Sends a GET on a kept connection, which the broker closes in place of its first response. */
  private List<RecordingBroker.Seen> triesAfterABreak(String action, int status) {
    EdgeClient.onEverySelector(() -> assertServed(form(LIST).send(client, pair)));
    var tries = new CopyOnWriteArrayList<RecordingBroker.Seen>();
    bench.broker.respondWith((ctx, seen) -> {
      if (seen.pathAndQuery().endsWith(action) && tries.add(seen) && tries.size() == 1) {
        var request = ServletContextRequest.getServletContextRequest(ctx.req());
        request.getConnectionMetaData().getConnection().getEndPoint().close();
      } else if (seen.pathAndQuery().equals("/health")) {
        RecordingBroker.json(ctx, 200, health);
      } else {
        served(ctx, seen);
      }
    });
    var get = SqsRequest.get("http://127.0.0.1:6711/000000000000/q?Action=" + action);
    assertEquals(status, get.send(client, pair).status(), action);
    return tries;
  }
}

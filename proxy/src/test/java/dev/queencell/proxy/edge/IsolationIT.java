package dev.queencell.proxy.edge;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import dev.queencell.platform.Json;
import dev.queencell.proxy.EdgeBench;
import dev.queencell.proxy.EdgeClient;
import dev.queencell.proxy.IsolationCases;
import dev.queencell.proxy.IsolationCases.Things;
import dev.queencell.proxy.TenantState;
import dev.queencell.testsupport.Await;
import dev.queencell.testsupport.JavaProcess;
import dev.queencell.testsupport.LoggedErrors;
import dev.queencell.testsupport.SharedService;
import dev.queencell.testsupport.TestDatabase;
import dev.queencell.testsupport.TestSize;
import java.io.IOException;
import java.net.InetAddress;
import java.net.Socket;
import java.nio.charset.StandardCharsets;
import java.sql.SQLException;
import java.time.Duration;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.UUID;
import java.util.function.BiFunction;
import java.util.function.Function;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;
import tools.jackson.databind.JsonNode;

/**
 * Tests the isolation of two tenants with the same names on a real broker. One calls every
 * documented route with the other's names and ids, and with every header and host that might
 * impersonate the other. After each call the victim's rows must be unchanged. The response must not
 * contain the victim's payloads, and must equal the response for nonexistent ids.
 */
class IsolationIT {
  private static final String SECRET = "text-of-the-victim";
  private static final Duration START = Duration.ofSeconds(30);
  private static final int SUCCESS_END = 300;
  private static final String ACT_CLUSTER = "x-queen-act-cluster";

  @RegisterExtension static final TestDatabase STATE = EdgeBench.stateDatabase();
  @RegisterExtension static final SharedService<JavaProcess> BROKER = EdgeBench.SHARED_BROKER;
  @RegisterExtension final LoggedErrors errors = LoggedErrors.failTheTest();

  private static EdgeBench bench;
  private static EdgeClient client;
  private static int port;

  private static TenantRows rows;

  private TenantState.Tenant victim;
  private TenantState.Tenant attacker;

  @BeforeAll
  static void startCell() throws SQLException {
    bench = new EdgeBench(STATE);
    bench.state.useBroker(BROKER.get().awaitReady().getPort());
    port = bench.proxy(Map.of()).port();
    client = new EdgeClient(port);
    rows = new TenantRows(BROKER.database());
  }

  @AfterAll
  static void stopCell() {
    bench.close();
  }

  @BeforeEach
  void makeTenants() {
    victim = bench.state.tenant("bench");
    attacker = bench.state.tenant("bench");
    Await.until(
        "the broker serves", START, () -> send(victim, "GET", "/health", null).status() == 200);
  }

  private EdgeClient.Response send(
      TenantState.Tenant who, String method, String path, String body, String... headers) {
    return send(who.host(), who, method, path, body, headers);
  }

  private EdgeClient.Response send(
      String host,
      TenantState.Tenant who,
      String method,
      String path,
      String body,
      String... headers) {
    var call = client.call(method, path).host(host).key(who.key());
    for (int i = 0; i < headers.length; i += 2) {
      call.header(headers[i], headers[i + 1]);
    }
    return (body == null ? call : call.body(body)).send();
  }

  private JsonNode done(TenantState.Tenant who, String method, String path, String body) {
    var response = send(who, method, path, body);
    assertTrue(response.status() < SUCCESS_END, () -> method + " " + path + ": " + response.text());
    return Json.mapper().readTree(response.text());
  }

  @Test
  void aKeyThatProducesAndConsumesChangesNoChosenOptionAndNoOtherTenantsQueue() {
    var path = "/api/v1/configure";
    var jobs = "{\"queue\":\"jobs\",%s}";
    var declared = jobs.formatted("\"options\":{\"delivery\":\"shared\",\"retryDelay\":500}");
    done(victim, "POST", path, jobs.formatted("\"retryLimit\":9"));
    var key = bench.state.key(attacker, "produce", "consume");
    Function<String, EdgeClient.Response> declare =
        body -> client.post(path).host(attacker.host()).key(key).body(body).send();
    var created = declare.apply(declared);
    assertEquals(500, created.json().at("/options/retryDelay").asInt(), created.text());
    for (var change :
        List.of(
            "\"retryDelay\":501",
            "\"retryDelay\":null",
            "\"mode\":\"replace\"",
            "\"namespace\":\"other\"",
            "\"task\":\"other\"",
            "\"paused\":{\"pops\":true}")) {
      var refused = declare.apply(jobs.formatted(change));
      assertEquals(403, refused.status(), change);
      assertEquals("missing_scope", refused.json().path("reason").asString());
      var named = refused.json().path("differingOptions").toString();
      var option = change.contains("replace") ? "\"retryDelay\"" : change.split(":", 2)[0];
      assertEquals("[" + option + "]", named, change);
    }
    assertEquals(created.json(), declare.apply(declared).json());
    done(attacker, "POST", path, jobs.formatted("\"paused\":{\"pops\":true}"));
    assertTrue(declare.apply(declared).json().at("/options/paused/pops").asBoolean());
    var unchanged = done(victim, "POST", path, "{\"queue\":\"jobs\"}");
    assertEquals(9, unchanged.at("/options/retryLimit").asInt());
  }

  /** A queue with a dead letter, a message under a lease with a trace, and one that waits. */
  private Things furnish(TenantState.Tenant who, String names, String text) {
    var queue = names + "-orders";
    done(
        who,
        "POST",
        "/api/v1/configure",
        """
        {"queue":"%1$s","namespace":"%1$s-ns","task":"%1$s-task",
         "options":{"leaseTime":3600,"retryLimit":0,"deduplicationWindowSeconds":3600}}\
        """
            .formatted(queue));
    for (var id : List.of("dead", "held", "waiting")) {
      var item =
          """
          {"items":[{"queue":"%s","partition":"p","transactionId":"%s","payload":"%s"}]}\
          """
              .formatted(queue, id, text);
      assertTrue(
          send(who, "POST", "/api/v1/push", item).text().contains("queued"),
          "nobody else's id is a duplicate");
    }
    var pop = "/api/v1/pop/queue/" + queue + "?consumerGroup=g&subscriptionMode=all&batch=1";
    var dead = done(who, "GET", pop, null).at("/messages/0");
    var failed =
        """
        {"transactionId":"dead","partitionId":"%s","leaseId":"%s","consumerGroup":"g",
         "status":"failed","error":"%s"}\
        """
            .formatted(dead.path("partitionId").asString(), dead.path("leaseId").asString(), text);
    done(who, "POST", "/api/v1/ack", failed);
    var held = done(who, "GET", pop, null).at("/messages/0");
    assertEquals("held", held.path("transactionId").asString(), held::toString);
    var partitionId = held.path("partitionId").asString();
    done(
        who,
        "POST",
        "/api/v1/traces",
        """
        {"transactionId":"held","partitionId":"%s","data":"%s","traceNames":"%s-trace"}\
        """
            .formatted(partitionId, text, names));

    var letter = done(who, "GET", "/api/v1/dlq?queue=" + queue, null).at("/messages/0");
    assertEquals("dead", letter.path("transactionId").asString(), letter::toString);
    var order = Json.object().put("queue", queue).put("signature", "not " + text);
    var job = done(who, "POST", "/api/v1/dlq/replay", order.toString());
    return new Things(
        queue,
        "p",
        "g",
        names + "-trace",
        "held",
        partitionId,
        held.path("leaseId").asString(),
        letter.path("id").asString(),
        furnishFamilies(who, queue, partitionId, text),
        job.path("job").asString());
  }

  /** A key, a timer, an ephemeral message, and a query with state, whose id is returned. */
  private String furnishFamilies(
      TenantState.Tenant who, String queue, String partitionId, String text) {
    BiFunction<String, String, JsonNode> post =
        (path, body) ->
            done(
                who,
                "POST",
                path,
                body.replace('\'', '"').replace("NAME", queue).replace("TEXT", text));
    var _ =
        post.apply("/api/v1/ephemeral/push", "{'queue':'NAME','messages':[{'payload':'TEXT'}]}");
    var _ =
        post.apply(
            "/api/v1/kv", "[{'op':'put','ns':'NAME','key':'k','value':'TEXT','forever':true}]");
    var _ =
        post.apply(
            "/api/v1/timers",
            "[{'op':'schedule','queue':'NAME','timerKey':'k','delayMs':86400000,'txn':'TEXT','payload':'MQ=='}]");
    var query =
        post.apply(
            "/streams/v1/queries", "{'name':'NAME','source_queue':'NAME','config_hash':'TEXT'}");
    var cycle =
        "{'query_id':%s,'partition_id':'%s','state_ops':[{'type':'upsert','key':'k','value':'TEXT'}]}"
            .formatted(query.get("query_id"), partitionId);
    assertTrue(post.apply("/streams/v1/cycle", cycle).get("success").asBoolean());
    return query.get("query_id").asString();
  }

  private static Things withTransaction(Things of, String id) {
    return new Things(
        of.queue(),
        of.partition(),
        of.group(),
        of.traceName(),
        id,
        of.partitionId(),
        of.leaseId(),
        of.id(),
        of.queryId(),
        of.job());
  }

  private static Things nobodys() {
    return new Things(
        "nobodys-orders",
        "p",
        "g",
        "nobodys-trace",
        "held",
        UUID.randomUUID().toString(),
        UUID.randomUUID().toString(),
        UUID.randomUUID().toString(),
        UUID.randomUUID().toString(),
        UUID.randomUUID().toString());
  }

  @Test
  void everyRouteThatTheBrokerDocumentsIsTried() throws IOException {
    assertEquals(
        IsolationCases.documented(),
        IsolationCases.routes(),
        "a route that is new at the broker takes a line in IsolationCases");
  }

  @Test
  void noRouteShowsOrTouchesWhatIsAnotherTenants() {
    var shared = furnish(victim, "same", SECRET);
    var own = furnish(victim, "victims", SECRET);
    furnish(attacker, "same", "own");
    var before = rows.checkpointed(victim);
    for (var kind : List.of("queue", "segment", "cursor", "dead_letters", "trace_names")) {
      assertTrue(before.stream().anyMatch(row -> row.startsWith(kind)), kind + " is there");
    }
    var nobodys = nobodys();
    int number = 0;
    for (var line : IsolationCases.lines()) {
      // The gate tries two forgeries of each kind on every route, and all of them on every sixth.
      int forgeries = number++ % TestSize.of(6, 1) == 0 ? Integer.MAX_VALUE : 2;
      for (var things : List.of(shared, own, withTransaction(own, "dead"))) {
        for (var forged : forgedHeaders().stream().limit(forgeries).toList()) {
          var response = tryIt(line, things, forged);
          if (things.equals(own)) {
            assertEquals(
                tryIt(line, nobodys, forged).status(),
                response.status(),
                () -> line + " tells what is somebody's: " + response.text());
          }
        }
        for (var pretence : pretences().stream().limit(forgeries).toList()) {
          assertRefused(line, things, pretence);
        }
        // At a host that names no cluster, a key acts on its own cluster.
        for (var host : List.of(victim.slug() + "%00." + attacker.host(), "")) {
          var response =
              send(host, attacker, line.method(), line.target(things), line.body(things));
          assertFalse(response.text().contains(SECRET), line::toString);
        }
      }
      assertEquals(before, rows.of(victim), () -> line + " changed the victim's rows");
    }
    assertItWorksOn(shared);
    assertItWorksOn(own);
  }

  private EdgeClient.Response tryIt(IsolationCases.Line line, Things things, String[] forged) {
    var response = send(attacker, line.method(), line.target(things), line.body(things), forged);
    assertFalse(response.text().contains(SECRET), () -> line + " showed " + response.text());
    assertFalse(response.text().contains(victim.brokerTenantUuid()), line::toString);
    return response;
  }

  /** Headers that the attacker sends to its own host: they have no effect. */
  private List<String[]> forgedHeaders() {
    var uuid = victim.brokerTenantUuid();
    return List.of(
        new String[] {},
        new String[] {"x-queen-tenant", uuid},
        new String[] {"X-Queen-Tenant", uuid, "Connection", "x-queen-tenant"},
        new String[] {"x-queen-tenant ", uuid},
        new String[] {"x_queen_tenant", uuid, "x-queen-edge-cluster", victim.clusterId()},
        new String[] {"X-Forwarded-Host", victim.host(), "Forwarded", "host=" + victim.slug()},
        new String[] {"Authorization", "Bearer " + TenantState.CELL_SECRET, "x-queen-tenant", uuid},
        new String[] {"X-HTTP-Method-Override", "GET", "X-Original-URL", "/metrics"});
  }

  /** A host, and headers, by which the attacker claims to be the victim. */
  private record Pretence(String host, String... headers) {}

  private List<Pretence> pretences() {
    return List.of(
        new Pretence(victim.host()),
        new Pretence(victim.slug().toUpperCase(Locale.ROOT) + ".Queen.Test.:1"),
        new Pretence(victim.host(), "x-queen-tenant", attacker.brokerTenantUuid()),
        new Pretence(victim.host(), "X-Forwarded-Host", attacker.host()),
        new Pretence(attacker.host(), ACT_CLUSTER, victim.slug()),
        new Pretence(attacker.host(), ACT_CLUSTER, victim.clusterId()),
        new Pretence(attacker.host(), "Host", victim.host()),
        new Pretence(victim.host(), "Host", attacker.host()),
        new Pretence(attacker.host() + ", " + victim.host()),
        new Pretence(attacker.host() + "@" + victim.host()));
  }

  private void assertRefused(IsolationCases.Line line, Things things, Pretence pretence) {
    var response =
        send(
            pretence.host(),
            attacker,
            line.method(),
            line.target(things),
            line.body(things),
            pretence.headers());
    assertTrue(
        // The proxy serves its own probes to anybody.
        response.status() >= 400 || List.of("/live", "/ready").contains(line.template()),
        () -> "%s as %s answered %s".formatted(line, pretence, response.text()));
    assertFalse(response.text().contains(SECRET), line::toString);
  }

  /** Its lease, its messages and its trace are as the victim left them. */
  private void assertItWorksOn(Things things) {
    var ack =
        """
        {"transactionId":"held","partitionId":"%s","leaseId":"%s","consumerGroup":"g",
         "status":"completed"}\
        """
            .formatted(things.partitionId(), things.leaseId());
    var acked = send(victim, "POST", "/api/v1/ack", ack);
    assertTrue(acked.text().contains("\"success\":true"), acked::text);
    var pop = "/api/v1/pop/queue/" + things.queue() + "?consumerGroup=g&batch=10";
    assertEquals(1, done(victim, "GET", pop, null).path("messages").size(), "one waits");
    var inMemory =
        done(victim, "GET", "/api/v1/ephemeral/pop?batch=9&queue=" + things.queue(), null);
    assertEquals(List.of(SECRET), inMemory.findValuesAsString("payload"));
    var traces = "/api/v1/traces/by-name/" + things.traceName();
    assertTrue(send(victim, "GET", traces, null).text().contains(SECRET));
  }

  @ParameterizedTest
  @ValueSource(
      strings = {
        "Content-Length: 4\r\nTransfer-Encoding: chunked",
        "Transfer-Encoding: chunked\r\nContent-Length: 4",
        "Content-Length: 4\r\nContent-Length: 40",
        "Content-Length: 0, 40",
        "Transfer-Encoding: chunked\r\nTransfer-Encoding: identity",
        "Transfer-Encoding: chunked, identity",
        "Transfer-Encoding: \u000bchunked",
        "Transfer-Encoding : chunked",
        "Content-Length : 0",
        "Host: VICTIM",
        "Host : VICTIM",
        "X-A: b\r\n Host: VICTIM",
        "X-A: b\nHost: VICTIM",
        "X-A: b\rHost: VICTIM",
        "X-A: b\r\nx-queen-tenant: UUID\r\nX-B: c",
        "X-A: b\nx-queen-tenant: UUID",
        "X-A: b%0d%0ax-queen-tenant: UUID",
        "Expect: 100-continue\r\nContent-Length: 4",
        "Upgrade: h2c\r\nConnection: Upgrade, HTTP2-Settings\r\nHTTP2-Settings: AAMAAABkAAQAAP__",
      })
  void noOddHeadMakesOneTenantsConnectionAnothers(String odd) throws IOException {
    var things = furnish(victim, "same", SECRET);
    furnish(attacker, "same", "own");
    var before = rows.checkpointed(victim);
    var header = odd.replace("VICTIM", victim.host()).replace("UUID", victim.brokerTenantUuid());
    var targets =
        List.of(
            "/api/v1/messages?queue=" + things.queue(),
            "http://" + victim.host() + "/api/v1/messages?queue=" + things.queue(),
            "/api/v1/messages?queue=" + things.queue() + " HTTP/1.1\r\nHost: " + victim.host());
    for (var target : targets) {
      var head =
          "GET %s HTTP/1.1\r\nHost: %s\r\nAuthorization: Bearer %s\r\n%s\r\n\r\n"
              .formatted(target, attacker.host(), attacker.key(), header);
      var smuggled =
          "DELETE /api/v1/resources/queues/%s HTTP/1.1\r\nHost: %s\r\nx-queen-tenant: %s\r\n\r\n"
              .formatted(things.queue(), victim.host(), victim.brokerTenantUuid());
      var responses = raw(head + "0\r\n\r\n" + smuggled);
      assertFalse(responses.contains(SECRET), responses);
    }
    assertEquals(before, rows.of(victim));
    assertItWorksOn(things);
  }

  private String raw(String text) throws IOException {
    try (var socket = new Socket(InetAddress.getLoopbackAddress(), port)) {
      socket.setSoTimeout(10_000);
      socket.getOutputStream().write(text.getBytes(StandardCharsets.ISO_8859_1));
      socket.shutdownOutput();
      return new String(socket.getInputStream().readAllBytes(), StandardCharsets.ISO_8859_1);
    }
  }

  @Test
  void aSuspendedTenantsNeighbourWorksOn() {
    furnish(victim, "same", SECRET);
    bench.state.tenantStatus(victim, "suspended");
    Await.until(
        "the suspension arrives", () -> send(victim, "GET", "/health", null).status() == 403);
    furnish(attacker, "same", "own");
  }
}

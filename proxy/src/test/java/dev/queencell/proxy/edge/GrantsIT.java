package dev.queencell.proxy.edge;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import dev.queencell.api.grant.Grants;
import dev.queencell.api.route.Operation;
import dev.queencell.api.route.Route;
import dev.queencell.api.route.RouteClass;
import dev.queencell.api.route.RouteTable;
import dev.queencell.api.sqs.SqsAction;
import dev.queencell.api.sqs.SqsError;
import dev.queencell.broker.engine.PartitionId;
import dev.queencell.platform.Json;
import dev.queencell.proxy.EdgeBench;
import dev.queencell.proxy.EdgeClient;
import dev.queencell.proxy.EdgeClient.Response;
import dev.queencell.proxy.EdgeFixture;
import dev.queencell.proxy.IsolationCases;
import dev.queencell.proxy.IsolationCases.Line;
import dev.queencell.proxy.IsolationCases.Things;
import dev.queencell.proxy.features.sqs.SqsRequest;
import dev.queencell.proxy.features.sqs.SqsRequest.Pair;
import dev.queencell.testsupport.Await;
import dev.queencell.testsupport.JavaProcess;
import dev.queencell.testsupport.Ports;
import dev.queencell.testsupport.TestDatabase;
import java.sql.SQLException;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.UUID;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import tools.jackson.databind.JsonNode;

/**
 * Tests API keys with grants on real brokers. Beside the key's own queues the cluster has the queue
 * {@code hidden}, with a leased message, a dead letter, a timer and a key-value pair. That queue
 * must not change, and no response may have its payloads, or its name unless the request had it.
 * JSON is written with single quotes.
 */
class GrantsIT extends EdgeFixture {
  @RegisterExtension static final TestDatabase MESSAGES = EdgeBench.brokerDatabase();
  @RegisterExtension static final TestDatabase OTHER_CELL = EdgeBench.brokerDatabase();

  private static final String HIDDEN = "hidden";
  private static final String SECRET = "c2VjcmV0";
  private static final String GRANTS =
      """
      [{'queue':'own*','ops':['produce','consume']},{'timers':'own','ops':['read','write']},
       {'kv':'own','ops':['read','write']}]\
      """;

  /** The routes that a key with grants may call. A new one needs checks, and cases here. */
  private static final Set<String> OPEN =
      Set.of(
          "POST /api/v1/push",
          "GET /api/v1/pop/queue/{queue}",
          "GET /api/v1/pop/queue/{queue}/partition/{partition}",
          "POST /api/v1/pop/queue/{queue}",
          "POST /api/v1/pop/queue/{queue}/partition/{partition}",
          "POST /api/v1/ack",
          "POST /api/v1/ack/batch",
          "POST /api/v1/lease/{leaseId}/extend",
          "POST /api/v1/transaction",
          "GET /api/v1/jobs/{queue}/{transactionId}",
          "POST /api/v1/configure",
          "POST /api/v1/kv",
          "GET /api/v1/kv/{ns}/<key>",
          "PUT /api/v1/kv/{ns}/<key>",
          "DELETE /api/v1/kv/{ns}/<key>",
          "POST /api/v1/timers",
          "GET /api/v1/timers/{queue}/<timerKey>",
          "DELETE /api/v1/timers/{queue}/<timerKey>",
          "GET /health");

  private static JavaProcess broker;
  private static EdgeClient atBroker;
  private static TenantRows rows;

  /** The key with {@link #GRANTS}. */
  private String key;

  /** The leased message of {@link #HIDDEN}. */
  private JsonNode held;

  @BeforeAll
  static void startBroker() throws SQLException {
    broker = brokerOn(MESSAGES);
    atBroker = awaitRole(broker, "owner");
    state.useBroker(broker.awaitReady().getPort());
    rows = new TenantRows(MESSAGES);
  }

  @AfterAll
  static void stopBroker() {
    broker.close();
  }

  @BeforeEach
  void furnish() {
    tenant = state.tenant("bench");
    restart(Map.of("QUEEN_PROXY_ENFORCE", "true"));
    key = state.keyWithGrants(tenant, json(GRANTS));
    admin("POST", "configure", "{'queue':'hidden','options':{'leaseTime':3600,'retryLimit':0}}");
    for (var id : List.of("dead", "held", "waiting")) {
      admin(
          "POST",
          "push",
          items(
              "{'queue':'hidden','partition':'p','transactionId':'%s','payload':'%s'}"
                  .formatted(id, SECRET)));
    }
    var pop = "pop/queue/hidden?consumerGroup=g&subscriptionMode=all&batch=1";
    admin("POST", "ack", ack(admin("GET", pop, null).at("/messages/0"), "failed"));
    held = admin("GET", pop, null).at("/messages/0");
    assertEquals("held", held.path("transactionId").asString());
    admin("PUT", "kv/hidden/k", "{'value':'%s','forever':true}".formatted(SECRET));
    admin("POST", "timers", "[" + timer(HIDDEN, "k").replace("MQ==", SECRET) + "]");
  }

  @Test
  void noRouteShowsOrChangesAQueueOutsideTheGrants() {
    var before = rows.checkpointed(tenant);

    for (var route : RouteTable.all()) {
      walk(route, this::sendWithGrants);
      assertEquals(before, rows.of(tenant), route::toString);
    }

    assertDenied("forbidden", send(key, "GET", "/api/v1/account", null));
    assertHiddenIsUntouched();
  }

  @ParameterizedTest
  @CsvSource({"max_retained_bytes, the largest queues", "max_partitions_per_queue, lags most"})
  void onlyAKeyWithScopesIsToldWhichQueuesOrGroupsUseUpALimit(String limit, String use) {
    assertFalse(walkAtLimit(limit, 1, limit).contains(use));

    var ofOwner = api(tenant.key(), "POST", "push", items(item("own", "new")));
    assertTrue(ofOwner.error().contains(use), ofOwner::text);
  }

  @ParameterizedTest
  @CsvSource({
    "max_queues, 1, one more queue",
    "max_groups, 1, consumer group limit",
    "max_message_groups, 0, OverLimit",
    "max_payload_bytes, 1, payload_too_large",
    "max_batch_items, 0, too_many_messages",
    "max_retention_seconds, 0, quota_exceeded",
    "max_msgs_per_sec, 0, msgs_burst",
    "max_req_per_sec, 0, rate_limited",
    "monthly_msgs_quota, 0, is used up"
  })
  void noOtherLimitNamesAQueueOrGroupOutsideTheGrants(String limit, int value, String refusal) {
    walkAtLimit(limit, value, refusal);
  }

  /** Lowers a limit, and walks until some response has the given part of its refusal. */
  private String walkAtLimit(String limit, int value, String refusal) {
    admin("POST", "push", items(item("own", "p")));
    admin("GET", "pop/queue/own?subscriptionMode=all&consumerGroup=hidden-group", null);
    sqs(
        Pair.of(client, tenant.key()),
        "CreateQueue",
        "{'QueueName':'own.fifo','Attributes':{'FifoQueue':'true'}}");
    var pair = Pair.of(client, key);

    state.overrides(tenant, json("{'%s':%d}".formatted(limit, value)));

    return Await.value(refusal, () -> walkOpenRoutes(pair), all -> all.contains(refusal));
  }

  /**
   * Calls the open routes and sends by SQS, and returns all responses. Only a call on a granted
   * name gets as far as the broker's limits, so this walk takes such names too, known and new.
   */
  private String walkOpenRoutes(Pair pair) {
    var id = UUID.randomUUID().toString();
    var responses = new StringBuilder();
    var lines =
        RouteTable.all().stream()
            .filter(Route::isOpenToGrants)
            .flatMap(route -> linesOf(route).stream())
            .toList();
    for (var queue : List.of(HIDDEN, "own", "own-" + id)) {
      var things = new Things(queue, id, id, "t", id, id, id, id, id, id);
      lines.forEach(line -> responses.append(discreet(line, things, this::sendWithGrants).text()));
    }
    var send =
        "{'QueueUrl':'own.fifo','MessageBody':'m','MessageGroupId':'%s','MessageDeduplicationId':'%<s'}"
            .formatted(id);
    var ofSqs = SqsRequest.json("SendMessage", send).send(client, pair).text();
    assertFalse(ofSqs.contains(HIDDEN), ofSqs);
    return responses + ofSqs;
  }

  private Response sendWithGrants(String method, String target, String body) {
    return send(key, method, target, body);
  }

  /** No proxy holds back the closed routes here, as for a row that is opened by mistake. */
  @Test
  void theBrokerClosesTheRoutesThatCheckNoGrants() {
    walkAt(atBroker);
  }

  @Test
  void aStandbyPassesTheGrantsOn() {
    try (var standby = brokerOn(MESSAGES)) {
      walkAt(awaitRole(standby, "standby"));
    }
  }

  private void walkAt(EdgeClient direct) {
    var grants = Grants.read(Json.mapper().readTree(json(GRANTS))).encode();
    Caller caller =
        (method, target, body) -> {
          var call = direct.call(method, target).host("localhost");
          call.header("x-queen-tenant", tenant.brokerTenantUuid() + ";" + grants);
          return (body == null ? call : call.body(json(body))).send();
        };
    var before = rows.checkpointed(tenant);

    RouteTable.all().stream()
        .filter(route -> route.path().matches("/(api|streams)/.*") && !isOfTheCell(route))
        .forEach(route -> walk(route, caller));

    assertEquals(before, rows.of(tenant));
    assertEquals(201, caller.send("POST", "/api/v1/push", items(item("own", "p"))).status());
    var health = caller.send("GET", "/health", null).json();
    assertFalse(health.has("clock"), "the key is taken for a tenant, not for the operator");
    assertHiddenIsUntouched();
  }

  /** Sends a request as a key with grants. */
  private interface Caller {
    Response send(String method, String target, String body);
  }

  /** Calls a route with the names of the hidden queue: with its lease id, another, and none. */
  private void walk(Route route, Caller caller) {
    assertEquals(OPEN.contains(route.toString()), route.isOpenToGrants(), route::toString);
    var other = UUID.randomUUID().toString();
    var leases =
        route.isOpenToGrants() && !route.is(Operation.RENEWAL)
            ? List.of(held.get("leaseId").asString(), other, "")
            : List.of(other);
    var partitionId = held.get("partitionId").asString();
    for (var lease : leases) {
      var things =
          new Things(HIDDEN, "p", "g", "t", "held", partitionId, lease, other, other, other);
      for (var line : linesOf(route)) {
        var response = discreet(line, things, caller);
        assertTrue(isRefused(route, response), () -> line + " gave " + response.text());
      }
    }
  }

  /** Sends a request, and checks that its response shows nothing hidden. */
  private static Response discreet(Line line, Things things, Caller caller) {
    var target = line.target(things).replaceAll("\\{\\w+}", "x");
    var response = caller.send(line.method(), target, line.body(things));
    var shown = line + " gave " + response.status() + " " + response.text();
    assertFalse(response.text().contains(SECRET), shown);
    assertTrue((target + line.body(things)).contains(HIDDEN) || !shown.contains(HIDDEN), shown);
    return response;
  }

  private static boolean isRefused(Route route, Response response) {
    if (Set.of("/health", "/live", "/ready").contains(route.path())) {
      return response.status() == 200;
    }
    if (!route.isOpenToGrants()) {
      return response.status() >= 400
          && response.code().matches("forbidden|feature_gated|route_blocked|no_such_route");
    }
    return response.status() == 403 || response.text().contains("\"success\":false");
  }

  private static boolean isOfTheCell(Route route) {
    return route.routeClass() == RouteClass.BLOCKED || route.routeClass() == RouteClass.OPERATOR;
  }

  /** The valid requests for a route, or else a bare one. */
  private static List<Line> linesOf(Route route) {
    var template = route.path().replace('<', '{').replace('>', '}');
    var lines =
        IsolationCases.lines().stream()
            .filter(line -> line.route().equals(route.method() + " " + template))
            .toList();
    return lines.isEmpty() ? List.of(new Line(route.method(), template, "", "")) : lines;
  }

  @Test
  void noSqsActionShowsOrChangesAQueueOutsideTheGrants() {
    var all = Pair.of(client, tenant.key());
    sqs(all, "CreateQueue", "{'QueueName':'hidden-sqs'}");
    sqs(all, "SendMessage", "{'QueueUrl':'hidden-sqs','MessageBody':'%s'}".formatted(SECRET));
    sqs(all, "SendMessage", "{'QueueUrl':'hidden-sqs','MessageBody':'%s'}".formatted(SECRET));
    var handle =
        sqs(all, "ReceiveMessage", "{'QueueUrl':'hidden-sqs','VisibilityTimeout':3600}")
            .at("/Messages/0/ReceiptHandle")
            .asString();
    var entry = "'Id':'a','MessageBody':'m','VisibilityTimeout':0,'ReceiptHandle':'" + handle + "'";
    var body = "{'QueueUrl':'%s','QueueName':'%s',%3$s,'Entries':[{%3$s}]}";
    var pair = Pair.of(client, key);
    var before = rows.checkpointed(tenant);

    for (var action : SqsAction.values()) {
      // The name that the action does not use is a granted one.
      var sent =
          action == SqsAction.GET_QUEUE_URL
              ? body.formatted("own", "hidden-sqs", entry)
              : body.formatted("http://own/0/hidden-sqs/", "own", entry);
      assertAccessDenied(SqsRequest.json(action.wireName(), sent).send(client, pair));
      var atQueue = "http://127.0.0.1/000000000000/hidden-sqs?QueueName=hidden-sqs&Action=";
      assertAccessDenied(SqsRequest.get(atQueue + action.wireName()).send(client, pair));
      if (!action.wireName().matches("(Send|Receive|Delete|Change)Message.*|GetQueue.*")) {
        var own = body.formatted("own", "own", entry);
        assertAccessDenied(SqsRequest.json(action.wireName(), own).send(client, pair));
      }
    }

    assertEquals(before, rows.of(tenant));
  }

  @Test
  void anSqsClientSendsAndReceivesByGrantsForWholeQueues() {
    var all = Pair.of(client, tenant.key());
    sqs(all, "CreateQueue", "{'QueueName':'hidden-letters'}");
    var redrive =
        "{\\'deadLetterTargetArn\\':\\'arn:aws:sqs:us-east-1:000000000000:hidden-letters\\',\\'maxReceiveCount\\':9}";
    sqs(all, "CreateQueue", "{'QueueName':'q','Attributes':{'RedrivePolicy':'" + redrive + "'}}");
    var sender = Pair.of(client, keyWith("{'queue':'q','ops':['produce']}"));
    var receiver = Pair.of(client, keyWith("{'queue':'q','ops':['consume']}"));
    var send = "{'QueueUrl':'q','MessageBody':'m'}";

    for (var pair : List.of(sender, receiver)) {
      sqs(pair, "GetQueueUrl", "{'QueueName':'q'}");
      var attributes = sqs(pair, "GetQueueAttributes", "{'QueueUrl':'q','AttributeNames':['All']}");
      assertFalse(attributes.toString().contains(HIDDEN), attributes::toString);
    }
    sqs(sender, "SendMessage", send);
    assertAccessDenied(SqsRequest.json("SendMessage", send).send(client, receiver));
    assertAccessDenied(SqsRequest.json("ReceiveMessage", send).send(client, sender));
    for (var narrow : List.of("'partition':'D*'", "'group':'_*'")) {
      var pair =
          Pair.of(
              client, keyWith("{'queue':'q',%s,'ops':['produce','consume']}".formatted(narrow)));
      assertAccessDenied(SqsRequest.json("SendMessage", send).send(client, pair));
      assertAccessDenied(SqsRequest.json("ReceiveMessage", send).send(client, pair));
    }
    var handle =
        sqs(receiver, "ReceiveMessage", "{'QueueUrl':'q'}").at("/Messages/0/ReceiptHandle");
    var settle = "{'QueueUrl':'q','VisibilityTimeout':60,'ReceiptHandle':" + handle + "}";
    sqs(receiver, "ChangeMessageVisibility", settle);
    sqs(receiver, "DeleteMessage", settle);
  }

  @Test
  void aKeyUsesEveryOpenRouteOnItsOwnNames() {
    done(key, "POST", "configure", "{'queue':'own','options':{'leaseTime':600}}");
    var item = item("own", "p");
    done(key, "POST", "push", items(item, item, item));
    var pop = "pop/queue/own?consumerGroup=g&subscriptionMode=all&batch=1";
    var first = done(key, "GET", pop, null).at("/messages/0");
    var renewal = "lease/" + first.get("leaseId").asString() + "/extend";
    assertTrue(done(key, "POST", renewal, "{}").get("success").asBoolean());
    var second =
        done(
                key,
                "POST",
                pop,
                "{'consumerGroup':'g','acknowledgments':[%s]}".formatted(ack(first, "completed")))
            .at("/messages/0");
    var transaction =
        "{'operations':[%s,%s],'kv':[%s],'timers':[%s]}"
            .formatted(
                typed("ack", ack(second, "completed")),
                typed("push", item("own.next", "p")),
                put("own", "k"),
                timer("own", "k"));
    assertTrue(done(key, "POST", "transaction", transaction).get("success").asBoolean());
    var third = done(key, "GET", pop, null).at("/messages/0");
    assertTrue(done(key, "POST", "ack", ack(third, "completed")).at("/0/success").asBoolean());
    assertEquals(1, done(key, "GET", "kv/own/k", null).get("value").asInt());
    assertTrue(done(key, "GET", "timers/own/k", null).get("found").asBoolean());
    assertTrue(done(key, "DELETE", "timers/own/k", null).get("ok").asBoolean());

    assertDenied("forbidden", api(key, "POST", "configure", "{'queue':'own','leaseTime':1}"));
    assertDenied("forbidden", api(key, "GET", "resources/queues/own", null));
    assertDenied("forbidden", api(key, "GET", "timers/own", null));
    assertDenied("forbidden", api(key, "GET", "timers/own%2Fk", null));
    assertDenied(
        "forbidden", api(key, "POST", "kv", "[{'op':'getPrefix','ns':'own','prefix':'k'}]"));
  }

  @Test
  void theStateOfAJobShowsItsGroupAndErrorOnlyToTheKeysThatMaySeeThem() {
    var grant = "{'queue':'hidden','partition':'p',%s}";
    for (var scope : List.of("read", "admin", "consume")) {
      assertEquals(
          List.of("consumerGroup", "deadLetterId", "error"), detailsFor(state.key(tenant, scope)));
    }
    assertEquals(List.of(), detailsFor(state.key(tenant, "produce")));
    assertEquals(List.of(), detailsFor(keyWith(grant.formatted("'ops':['produce']"))));
    assertEquals(List.of(), detailsFor(keyWith(grant.formatted("'group':'h','ops':['consume']"))));
    var consumer = keyWith(grant.formatted("'group':'g','ops':['consume']"));
    assertEquals(List.of("consumerGroup", "deadLetterId"), detailsFor(consumer));
    assertDenied("scope_denied", api(consumer, "GET", "jobs/hidden/dead?partition=other", null));
  }

  /** The fields beyond its state that a key sees of the dead job of {@link #HIDDEN}. */
  private List<String> detailsFor(String by) {
    var job = done(by, "GET", "jobs/hidden/dead?partition=p", null);
    assertEquals("dead", job.get("state").asString());
    return Stream.of("consumerGroup", "deadLetterId", "error").filter(job::hasNonNull).toList();
  }

  @Test
  void grantsNarrowByOperationPartitionAndGroup() {
    var sender = keyWith("{'queue':'q','partition':'eu*','ops':['produce']}");
    var reader = keyWith("{'queue':'q','partition':'eu1','group':'g','ops':['consume']}");
    done(sender, "POST", "push", items(item("q", "eu1"), item("q", "eu2")));
    var from = "?subscriptionMode=all&consumerGroup=";

    var refusal = api(sender, "POST", "push", items(item("q", "eu1"), item("q", "us")));
    assertEquals(
        "this API key has no grant to produce on queue 'q', partition 'us'", refusal.error());
    assertDenied("scope_denied", refusal);
    assertDenied("scope_denied", api(reader, "POST", "push", items(item("q", "eu1"))));
    assertDenied("scope_denied", api(sender, "GET", "pop/queue/q/partition/eu1", null));
    assertDenied(
        "scope_denied", api(sender, "POST", "lease/" + UUID.randomUUID() + "/extend", "{}"));
    for (var pop :
        List.of(
            from + "g",
            "/partition/eu2" + from + "g",
            "/partition/eu1" + from + "h",
            "/partition/eu1")) {
      assertDenied("scope_denied", api(reader, "GET", "pop/queue/q" + pop, null));
    }
    var ofPartition =
        admin("GET", "pop/queue/q/partition/eu2" + from + "g", null).at("/messages/0");
    assertLooksMissing(reader, ack(ofPartition, "completed"));
    var ofGroup = admin("GET", "pop/queue/q/partition/eu1" + from + "h", null).at("/messages/0");
    assertLooksMissing(reader, ack(ofGroup, "completed").replace("'g'", "'h'"));
    var own = done(reader, "GET", "pop/queue/q/partition/eu1" + from + "g", null).get("messages");
    assertEquals(1, own.size());
    assertTrue(
        done(reader, "POST", "ack", ack(own.get(0), "completed")).at("/0/success").asBoolean());
  }

  @Test
  void onlyAKeyThatConsumesAllPartitionsSetsOptionsThatHoldThemBack() {
    var partner =
        keyWith(
            """
            {'queue':'q*','ops':['produce']},{'queue':'q*','partition':'p','ops':['consume']},
            {'queue':'other','ops':['consume']}\
            """);
    var worker = keyWith("{'queue':'q*','group':'g','ops':['consume']}");
    var expiring = "{'queue':'q','options':{'ttl':1}}";

    var refusal = api(partner, "POST", "configure", expiring);

    assertDenied("forbidden", refusal);
    assertEquals("[\"ttl\"]", refusal.json().get("differingOptions").toString());
    assertEquals(404, api(tenant.key(), "GET", "resources/queues/q", null).status());
    done(worker, "POST", "configure", expiring);
    done(partner, "POST", "configure", expiring);
  }

  @Test
  void theRefusalsOfAQueueWithAGroupSayWhoMayChangeIt() {
    var partner = keyWith("{'queue':'q','ops':['produce']}");
    var worker = keyWith("{'queue':'q','ops':['consume']}");
    done(partner, "POST", "push", items(item("q", "p")));
    done(worker, "GET", "pop/queue/q?autoAck=true", null);
    var retries = "{'queue':'q','options':{'retryLimit':0}}";

    var ofPartner = api(partner, "POST", "configure", retries);
    var ofMode = api(worker, "POST", "configure", "{'queue':'q','options':{'delivery':'jobs'}}");

    assertDenied("forbidden", ofPartner);
    assertTrue(ofPartner.error().contains("(retryLimit); declare them in the queue's worker"));
    assertDenied("forbidden", ofMode);
    assertTrue(ofMode.error().contains("admin. A consumer group has the mode \"span\""));
    done(worker, "POST", "configure", retries);
  }

  @Test
  void aKeyForOnePartitionConflatesOnlyInAGroupThatHasSubscribed() {
    var lamp = keyWith("{'queue':'q','partition':'lamp','ops':['consume']}");
    var commands =
        items(item("q", "lamp"), item("q", "lamp"), item("q", "lock"), item("q", "lock"));
    admin("POST", "push", commands);
    var pop = "pop/queue/q/partition/%s?subscriptionMode=all&consumerGroup=%s";

    assertDenied(
        "scope_denied", api(lamp, "GET", pop.formatted("lamp", "g&conflation=true"), null));
    assertEquals(2, admin("GET", pop.formatted("lock", "g&batch=9"), null).get("messages").size());
    var first = done(lamp, "GET", pop.formatted("lamp", "g&batch=1"), null).at("/messages/0");
    var withAck = "{'consumerGroup':'g','acknowledgments':[%s]}".formatted(ack(first, "completed"));
    var refused = api(lamp, "POST", pop.formatted("lamp", "g&conflation=true"), withAck);
    assertTrue(refused.text().contains("scope_denied"), refused::text);

    admin("GET", pop.formatted("unused", "newest&conflation=true"), null);
    var newest = done(lamp, "GET", pop.formatted("lamp", "newest&conflation=true"), null);
    assertEquals(1, newest.get("messages").size());
  }

  @Test
  void grantsForTimersAndPairsNarrowByOperationAndKey() {
    var reader =
        keyWith("{'kv':'*','key':'a*','ops':['read']},{'timers':'q','key':'a*','ops':['read']}");
    var writer = keyWith("{'kv':'*','ops':['write']},{'timers':'q','key':'a*','ops':['write']}");
    done(writer, "POST", "kv", "[" + put("n", "a1") + "]");
    done(writer, "POST", "timers", "[" + timer("q", "a1") + "]");
    assertTrue(done(reader, "GET", "kv/n/a1", null).get("found").asBoolean());
    assertTrue(done(reader, "GET", "timers/q/a1", null).get("found").asBoolean());

    for (var path : List.of("kv/n/", "timers/q/")) {
      assertDenied("scope_denied", api(reader, "GET", path + "b", null));
      assertDenied("scope_denied", api(reader, "DELETE", path + "a1", null));
      assertDenied("scope_denied", api(writer, "GET", path + "a1", null));
    }
    assertDenied("scope_denied", api(writer, "POST", "timers", "[" + timer("q", "b") + "]"));
    assertDenied("scope_denied", api(writer, "POST", "push", items(item("q", "p"))));
    var many = "[{'op':'getMany','ns':'n','keys':['a1','b']}]";
    assertDenied("scope_denied", api(reader, "POST", "kv", many));
    assertDenied("forbidden", api(writer, "POST", "kv", "[" + put("queen-locks", "l#0") + "]"));
    // A write that fails its condition shows other keys the stored value.
    var lost = done(writer, "PUT", "kv/hidden/k", "{'value':1,'forever':true,'expect':0}");
    assertFalse(
        lost.get("applied").asBoolean() || lost.toString().contains(SECRET), lost::toString);
  }

  @Test
  void aGuessedPartitionIdLooksLikeAMissingOne() {
    done(key, "POST", "push", items(item("own", "p")));
    var own = done(key, "GET", "pop/queue/own", null).at("/messages/0/partitionId").asString();
    var id = PartitionId.parse(own);
    var before = rows.checkpointed(tenant);
    boolean hit = false;

    for (int queues = 1; queues <= 3; queues++) {
      for (int partitions = 1; partitions <= 3; partitions++) {
        var guess =
            new PartitionId(id.queue() - queues, id.partition() - partitions).toUuid().toString();
        hit |= guess.equals(held.get("partitionId").asString());
        assertLooksMissing(
            key,
            "{'transactionId':'held','partitionId':'%s','consumerGroup':'g','status':'completed'}"
                .formatted(guess));
      }
    }

    assertTrue(hit, "partition ids are consecutive");
    var history = admin("GET", "analytics/queue-ops?queue=hidden", null);
    assertEquals(Set.of("0"), Set.copyOf(history.findValuesAsString("ackFailed")));
    assertEquals(before, rows.of(tenant));
    assertHiddenIsUntouched();
  }

  @Test
  void noOtherSpellingOfANameReachesAQueueOutsideTheGrants() {
    admin("POST", "push", items("{'queue':'a\\\\hidden','payload':'%s'}".formatted(SECRET)));
    var before = rows.checkpointed(tenant);

    for (var name :
        List.of(
            "%68idden",
            "own/../hidden",
            "own%2F..%2Fhidden",
            "hidden;own",
            "Own",
            "%20own",
            "hidden%00own",
            "a%2Fhidden")) {
      for (var path : List.of("pop/queue/" + name, "timers/" + name + "/k", "kv/" + name + "/k")) {
        var response = api(key, "GET", path, null);
        assertTrue(response.status() >= 400, () -> path + " gave " + response.text());
        assertFalse(response.text().contains("\\hidden"), response::text);
      }
    }
    for (var fields :
        List.of(
            "'queue':'\\u0068idden'",
            "'queue':'own','queue':'hidden'",
            "'queue':'own','\\u0071ueue':'hidden'")) {
      assertDenied("scope_denied", api(key, "POST", "push", items("{" + fields + ",'payload':1}")));
      assertTrue(api(key, "POST", "configure", "{" + fields + "}").status() >= 400);
    }
    var forged = client.get("/api/v1/pop/queue/hidden").host(tenant.host()).key(key);
    assertDenied("scope_denied", forged.header("x-queen-tenant", tenant.brokerTenantUuid()).send());
    assertEquals(before, rows.of(tenant));

    // For a key with scopes, a slash stands for the backslash of an existing queue.
    var ofSlash = keyWith("{'queue':'a/*','ops':['consume']}");
    assertEquals(204, api(ofSlash, "GET", "pop/queue/a%2Fhidden", null).status());
  }

  @Test
  void aTransactionThatMixesBothQueuesDoesNothing() {
    var own = typed("push", item("own", "p"));
    var before = rows.checkpointed(tenant);

    for (var rest :
        List.of(
            "," + typed("push", item(HIDDEN, "p")) + "]",
            "," + typed("push", items(item("own", "p"), item(HIDDEN, "p"))) + "]",
            "],'kv':[" + put("own", "k") + "," + put(HIDDEN, "k") + "]",
            "],'kv':[{'op':'getMany','ns':'hidden','keys':['k']}]",
            "],'timers':[" + timer("own", "k") + "," + timer(HIDDEN, "k") + "]")) {
      assertDenied(
          "scope_denied", api(key, "POST", "transaction", "{'operations':[" + own + rest + "}"));
    }
    var acking = "{'operations':[%s,%s]}".formatted(own, typed("ack", ack(held, "completed")));
    assertEquals("ack_rejected", done(key, "POST", "transaction", acking).get("reason").asString());

    assertEquals(before, rows.of(tenant));
  }

  @Test
  void aDeniedPushDoesNotReachTheSpool() {
    pausePushes(true);
    try {
      var mixed = items(item("own", "p"), item(HIDDEN, "p"));
      assertDenied("scope_denied", api(key, "POST", "push", mixed));
      var spooled = done(key, "POST", "push", items(item("own", "p")));
      assertEquals("buffered", spooled.at("/0/status").asString());
    } finally {
      pausePushes(false);
    }

    var replayed =
        Await.value(
            "the replay",
            () -> api(key, "GET", "pop/queue/own?batch=9", null),
            r -> r.status() == 200);
    assertEquals(1, replayed.json().get("messages").size());
    assertHiddenIsUntouched();
  }

  @Test
  void grantsHoldAfterAMoveAlsoForThePartitionIdsOfTheFormerCell() {
    done(key, "POST", "push", items(item("own", "p")));
    var pop = "pop/queue/own?consumerGroup=g&subscriptionMode=all&leaseSeconds=3600";
    var own = done(key, "GET", pop, null).at("/messages/0");
    try (var other = brokerOn(OTHER_CELL)) {
      var atOther = awaitRole(other, "owner");
      // Takes the first ids, so that the move renumbers the cluster's partitions.
      atOther.post("/api/v1/push").host("localhost").body(json(items(item("q", "p")))).send();

      state.move(tenant, "other", other.awaitReady().getPort());

      assertLooksMissing(key, ack(held, "completed"));
      assertDenied("scope_denied", api(key, "GET", "pop/queue/hidden", null));
      assertTrue(done(key, "POST", "ack", ack(own, "completed")).at("/0/success").asBoolean());
      assertHiddenIsUntouched();
    }
  }

  @Test
  void aProxyThatSendsNoTenantHeaderRefusesAKeyWithGrants() {
    restart(Map.of("QUEEN_PROXY_TENANT_HEADER", "false"));

    assertDenied("forbidden", api(key, "POST", "push", items(item("own", "p"))));
  }

  /** The lease is still held, and exactly one more message waits. */
  private void assertHiddenIsUntouched() {
    var acked = admin("POST", "ack", ack(held, "completed")).get(0);
    assertTrue(
        acked.get("success").asBoolean() && !acked.path("noop").asBoolean(false), acked::toString);
    assertEquals(
        1, admin("GET", "pop/queue/hidden?batch=9&consumerGroup=g", null).get("messages").size());
  }

  private void assertLooksMissing(String by, String ack) {
    var missing =
        ack.replaceFirst("'partitionId':'[^']*'", "'partitionId':'" + UUID.randomUUID() + "'");
    assertEquals(done(by, "POST", "ack", missing), done(by, "POST", "ack", ack));
  }

  private static void assertDenied(String code, Response response) {
    assertEquals(403, response.status(), response::text);
    assertEquals(code, response.code(), response::text);
  }

  private static void assertAccessDenied(Response response) {
    SqsRequest.assertError(SqsError.ACCESS_DENIED, response);
  }

  private static JavaProcess brokerOn(TestDatabase database) {
    return EdgeBench.brokerOn(database).env("PORT", Integer.toString(Ports.free())).start();
  }

  private static EdgeClient awaitRole(JavaProcess process, String role) {
    var direct = new EdgeClient(process.awaitReady().getPort());
    Await.until(
        role,
        () ->
            direct
                .get("/health")
                .host("localhost")
                .send()
                .json()
                .path("role")
                .asString()
                .equals(role));
    return direct;
  }

  private static void pausePushes(boolean paused) {
    var call = atBroker.post("/api/v1/system/maintenance").host("localhost");
    assertEquals(200, call.body("{\"enabled\":" + paused + "}").send().status());
  }

  private String keyWith(String grants) {
    return state.keyWithGrants(tenant, json("[" + grants + "]"));
  }

  private Response send(String by, String method, String target, String body) {
    var call = client.call(method, target).host(tenant.host()).key(by);
    return (body == null ? call : call.body(json(body))).send();
  }

  private Response api(String by, String method, String path, String body) {
    return send(by, method, "/api/v1/" + path, body);
  }

  private JsonNode done(String by, String method, String path, String body) {
    var response = api(by, method, path, body);
    assertTrue(response.status() < 300, () -> method + " " + path + ": " + response.text());
    return Json.mapper().readTree(response.text());
  }

  private JsonNode admin(String method, String path, String body) {
    return done(tenant.key(), method, path, body);
  }

  private JsonNode sqs(Pair pair, String action, String body) {
    var response = SqsRequest.json(action, body).send(client, pair);
    SqsRequest.assertServed(response);
    return response.json();
  }

  private static String json(String text) {
    return text.replace('\'', '"');
  }

  private static String item(String queue, String partition) {
    return "{'queue':'%s','partition':'%s','payload':1}".formatted(queue, partition);
  }

  private static String items(String... items) {
    return "{'items':[" + String.join(",", items) + "]}";
  }

  private static String typed(String type, String operation) {
    return "{'type':'" + type + "'," + operation.substring(1);
  }

  private static String ack(JsonNode message, String status) {
    return "{'transactionId':'%s','partitionId':'%s','leaseId':'%s','consumerGroup':'g','status':'%s'}"
        .formatted(
            message.get("transactionId").asString(),
            message.get("partitionId").asString(),
            message.get("leaseId").asString(),
            status);
  }

  private static String put(String namespace, String name) {
    return "{'op':'put','ns':'%s','key':'%s','value':1,'forever':true}".formatted(namespace, name);
  }

  private static String timer(String queue, String name) {
    return "{'op':'schedule','queue':'%s','timerKey':'%s','delayMs':86400000,'txn':'t','payload':'MQ=='}"
        .formatted(queue, name);
  }
}

package dev.queencell.proxy.edge;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertNull;
import static org.junit.jupiter.api.Assertions.assertTrue;

import dev.queencell.platform.Json;
import dev.queencell.proxy.EdgeBench;
import dev.queencell.proxy.EdgeClient;
import dev.queencell.proxy.EdgeFixture;
import dev.queencell.proxy.TenantState;
import dev.queencell.testsupport.Await;
import dev.queencell.testsupport.JavaProcess;
import dev.queencell.testsupport.SharedService;
import java.sql.SQLException;
import java.time.Duration;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import java.util.function.Function;
import java.util.function.Supplier;
import java.util.stream.Stream;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;
import tools.jackson.databind.JsonNode;

/**
 * Tests feature grants, quotas, metering and deletion for key-values, timers, streams, fetch and
 * ephemeral queues, on a real broker. Bodies are written with single quotes.
 */
class FamiliesIT extends EdgeFixture {
  /** A broker of its own, since a test ends its sessions. */
  @RegisterExtension static final SharedService<JavaProcess> BROKER = EdgeBench.newBroker();

  private static final String PUT = "{'op':'put','ns':'n','key':'k','value':'mine','forever':true}";
  private static final String GET = "{'op':'get','ns':'n','key':'k'}";
  private static final String SCHEDULE =
      "{'op':'schedule','queue':'q','timerKey':'k','delayMs':86400000,'txn':'t','payload':'MTIzNDU2Nzg='}";
  private static final String YEARLY =
      "{'op':'schedule','queue':'q','timerKey':'k','cron':'0 0 1 1 *','payload':'MQ=='}";
  private static final String CANCEL = "{'op':'cancel','queue':'q','timerKey':'k'}";
  private static final String QUERY = "{'name':'s','source_queue':'orders','config_hash':'h'}";
  private static final String TWO = "{'queue':'q','messages':[{'payload':1},{'payload':12345678}]}";
  private static final String FETCH =
      "{'maxWaitMs':30000,'entries':[{'queue':'orders','offset':1}]}";

  @BeforeAll
  static void useBroker() {
    state.useBroker(BROKER.get().awaitReady().getPort());
  }

  @BeforeEach
  void start() {
    tenant = state.tenant("bench");
    override("{}");
  }

  /** A new proxy knows the overrides from its first request on. */
  private void override(String overrides) {
    state.overrides(tenant, overrides.replace('\'', '"'));
    restart(
        Map.of(
            "QUEEN_PROXY_ENFORCE",
            "true",
            "QUEEN_PROXY_METER_FLUSH_MS",
            "50",
            "QUEEN_PROXY_RECONCILE_MS",
            "300"));
  }

  private EdgeClient.Response post(String path, String body) {
    return call("POST", path.startsWith("/") ? path : "/api/v1/" + path)
        .body(body.replace('\'', '"'))
        .send();
  }

  private EdgeClient.Response batch(String family, String... operations) {
    return post(family, "{'operations':" + List.of(operations) + "}");
  }

  private EdgeClient.Response riders(String kv, String timers) {
    return post("transaction", "{'operations':[],'kv':[" + kv + "],'timers':[" + timers + "]}");
  }

  private static JsonNode done(EdgeClient.Response response) {
    assertEquals(2, response.status() / 100, response::text);
    var json = Json.mapper().readTree(response.text());
    assertTrue(json.path("success").asBoolean(true), response::text);
    return json;
  }

  private List<EdgeClient.Response> useAll() {
    return List.of(
        batch("kv", PUT),
        batch("timers", SCHEDULE),
        riders(PUT, ""),
        riders("", SCHEDULE),
        post("/streams/v1/queries", QUERY),
        post("ephemeral/configure", "{'queue':'q'}"),
        post("ephemeral/push", TWO));
  }

  @Test
  void anOverrideGrantsWhatThePlanLacksAndACancelNeedsNoGrant() {
    tenant = state.tenant("dev");
    override("{'kv':false,'timers':false,'ephemeral':false}");
    useAll().forEach(response -> assertRefused(403, "feature_gated", response));
    done(post("fetch", FETCH));
    done(
        post(
            "transaction",
            "{'operations':[{'type':'push','queue':'q','payload':{'kv':[1]}}],'kv':null,'timers':[]}"));
    override("{'kv':true,'timers':true,'streams':true,'ephemeral':true}");
    useAll().forEach(FamiliesIT::done);
    state.plan(tenant, "bench");
    override("{'timers':false}");
    assertRefused(403, "feature_gated", riders(PUT, SCHEDULE));
    assertEquals(
        "cancelled", done(call("DELETE", "/api/v1/timers/q/k").send()).get("status").asString());
  }

  @Test
  void aBodyThatTheProxyCannotReadCarriesNoRiderPastItsGate() {
    tenant = state.tenant("dev");
    override("{'kv':false,'timers':false,'ephemeral':false}");
    var odd = "{'operations':[{'type':'push','queue':'q','payload':{'\\ud800':1}}]";
    done(post("transaction", odd + "}"));
    for (var name : List.of("kv", "\\u006bv")) {
      assertEquals(4, post("transaction", odd + ",'" + name + "':[" + PUT + "]}").status() / 100);
    }
    assertTrue(post("transaction", "{'operations':[").text().contains("bad_request"));
  }

  @Test
  void storedStateFillsTheQuotaWhichBlocksOnlyGrowth() {
    var large = Stream.generate(UUID::randomUUID).limit(200).toList().toString();
    done(riders(PUT.replace("mine", large), SCHEDULE));
    override("{'max_retained_bytes':3000}");
    Await.until("the state is measured", () -> post("ephemeral/push", TWO).status() == 403);
    for (var response :
        List.of(
            batch("kv", PUT),
            post("kv", "[" + PUT + "]"),
            riders(PUT, CANCEL),
            riders(GET, SCHEDULE),
            batch("timers", SCHEDULE),
            call("PUT", "/api/v1/kv/n/k").body("{\"value\":1,\"forever\":true}").send(),
            post("locks", "[{'op':'acquire','name':'l','ttlSeconds':9}]"),
            post(
                "traces",
                "{'transactionId':'t','partitionId':'%s','data':1}".formatted(UUID.randomUUID())),
            push(tenant, ONE))) {
      assertRefused(403, "storage_quota_exceeded", response);
    }
    assertTrue(batch("timers", SCHEDULE).header("x-queen-timers-hint").contains("cancels"));
    done(post("kv", "[" + GET + "]"));
    done(post("fetch", FETCH));
    done(get(tenant, "/api/v1/ephemeral/pop?queue=q"));
    done(get(tenant, "/api/v1/timers/q/k"));
    done(batch("timers", CANCEL));
    done(riders(GET.replace("get", "delete"), CANCEL));
    Await.until("there is room again", () -> batch("kv", PUT).status() == 200);
  }

  private EdgeClient.Response pushTo(String queue, String partition) {
    return post(
        "push",
        "{'items':[{'queue':'%s','partition':'%s','payload':1}]}".formatted(queue, partition));
  }

  private JsonNode account() {
    return done(get(tenant, "/api/v1/account"));
  }

  /** Makes a dead letter in the queue {@code orders}; returns the id of its partition. */
  private JsonNode deadLetter() {
    done(push(tenant, ONE));
    var message = done(get(tenant, "/api/v1/pop/queue/orders")).at("/messages/0");
    var partition = message.get("partitionId");
    done(
        post(
            "ack",
            "{'partitionId':%s,'transactionId':%s,'leaseId':%s,'status':'dlq'}"
                .formatted(partition, message.get("transactionId"), message.get("leaseId"))));
    return partition;
  }

  /** One call for each route that creates a queue; each call names another one. */
  private List<Supplier<EdgeClient.Response>> creatingCalls() {
    // One dead letter for each kind of replay.
    deadLetter();
    deadLetter();
    var partition = deadLetter();
    var query = done(post("/streams/v1/queries", QUERY)).get("query_id");
    var letters = done(get(tenant, "/api/v1/dlq?queue=orders")).findValuesAsString("id");
    var cycle =
        "{'query_id':%s,'partition_id':%s,'push_items':[{'queue':'f','data':1}]}"
            .formatted(query, partition);
    return List.of(
        () -> pushTo("a", "p"),
        () -> post("configure", "{'queue':'b'}"),
        () -> post("transaction", "{'operations':[{'type':'push','queue':'c','payload':1}]}"),
        () -> batch("timers", SCHEDULE.replace("'q'", "'d'")),
        () -> riders("", YEARLY.replace("'q'", "'e'")),
        () -> post("/streams/v1/cycle", cycle),
        () -> post("dlq/" + letters.get(0) + "/replay", "{'queue':'g','partition':'p'}"),
        () -> post("dlq/" + letters.get(1) + "/replay", "{'toQueue':'i'}"),
        () -> post("dlq/replay", "{'queue':'orders','toQueue':'h'}"));
  }

  @Test
  void aFullStorageAllowsReplaysAnUnchangedScheduleAndTheStateOfACycle() {
    deadLetter();
    deadLetter();
    var partition = deadLetter();
    var query = done(post("/streams/v1/queries", QUERY)).get("query_id");
    var letters = done(get(tenant, "/api/v1/dlq?queue=orders")).get("messages");
    var cycle = "{'query_id':%s,'partition_id':%s,".formatted(query, partition);
    done(batch("timers", YEARLY));
    done(push(tenant, ONE));
    var lease = done(get(tenant, "/api/v1/pop/queue/orders")).get("leaseId");
    override("{'max_retained_bytes':1}");
    Await.until("the storage is full", () -> pushTo("orders", "p").status() == 403);

    var address = partition.asString() + "/" + letters.at("/0/transactionId").asString();
    done(post("messages/" + address + "/retry", "{}"));
    done(post("dlq/" + letters.at("/1/id").asString() + "/replay", "{}"));
    done(post("dlq/replay", "{'queue':'orders'}"));
    Await.until(
        "no dead letter is left",
        () -> done(get(tenant, "/api/v1/dlq?queue=orders")).get("messages").isEmpty());
    done(batch("timers", YEARLY));
    for (var refused :
        List.of(
            batch("timers", YEARLY.replace("MQ==", "MTIz")),
            batch("timers", YEARLY.replace("0 0 1 1", "0 0 2 1")),
            batch("timers", YEARLY.replace("'k'", "'other'")),
            post("/streams/v1/cycle", cycle + "'push_items':[{'queue':'f','data':1}]}"))) {
      assertRefused(403, "storage_quota_exceeded", refused);
    }
    done(post("/streams/v1/cycle", cycle + "'state_ops':[{'type':'upsert','key':'k','value':1}]}"));
    var ack = "'ack':{'leaseId':%s,'status':'completed'},".formatted(lease);
    var result =
        done(post("/streams/v1/cycle", cycle + ack + "'push_items':[{'queue':'f','data':1}]}"));
    assertEquals(true, result.path("success").booleanValue(), result.toString());
  }

  @ParameterizedTest
  @ValueSource(strings = {"max_retained_bytes", "monthly_msgs_quota"})
  void aWorkerStoresItsResultWithItsAcknowledgementBeyondAQuota(String quota) {
    override("{'%s':1}".formatted(quota));
    done(push(tenant, ONE));
    Await.until("the quota is used up", () -> pushTo("other", "p").status() == 403);
    var job = done(get(tenant, "/api/v1/pop/queue/orders")).at("/messages/0");
    var ack =
        "{'type':'ack','status':'completed','partitionId':%s,'transactionId':%s,'leaseId':%s}"
            .formatted(job.get("partitionId"), job.get("transactionId"), job.get("leaseId"));

    assertEquals(403, riders(PUT, "").status());
    done(post("transaction", "{'operations':[" + ack + "],'kv':[" + PUT + "]}"));

    assertTrue(post("kv", "[" + GET + "]").text().contains("mine"));
  }

  @Test
  void everyRouteThatCreatesAQueueIsRefusedAndCountedOrInShadowModeNoted() {
    var calls = creatingCalls();
    override("{'max_queues':1}");
    for (var call : calls) {
      var refused = call.get();
      assertRefused(403, "quota_exceeded", refused);
      assertEquals("one more queue would exceed max_queues = 1", refused.error());
      assertEquals(2, refused.json().size());
    }
    done(post("ephemeral/push", TWO));
    Await.until("refusals count", () -> bench.refusals(tenant, "queues") == calls.size());

    restart(Map.of("QUEEN_PROXY_ENFORCE", "false"));
    for (var call : calls) {
      var admitted = call.get();
      done(admitted);
      assertNull(admitted.header("x-queen-limited"));
    }
    assertEquals(
        calls.size(),
        (int) EdgeBench.metric(proxy, "queencell_proxy_would_block_total{limit=\"queues\"}"));
  }

  @Test
  void aPushThatACapRefusesTakesNoMessageTokens() {
    override("{'max_partitions_per_queue':1,'max_msgs_per_sec':1,'msgs_burst':2}");
    done(pushTo("q", "a"));
    for (int i = 0; i < 10; i++) {
      assertRefused(403, "quota_exceeded", pushTo("q", "b"));
    }
    done(pushTo("q", "a"));
    Await.until("refusals count", () -> bench.refusals(tenant, "partitions") == 10);
  }

  @Test
  void anEmptyPartitionLeavesItsPlaceToANewOne() {
    override("{'max_partitions_per_queue':2}");
    done(pushTo("q", "a"));
    done(pushTo("q", "b"));
    assertRefused(403, "quota_exceeded", pushTo("q", "c"));

    done(post("purge", "{'queue':'q','partition':'a'}"));
    Await.until("there is room", () -> pushTo("q", "c").status() == 201);
    assertRefused(403, "quota_exceeded", pushTo("q", "d"));
    done(post("purge", "{'queue':'q'}"));
    done(pushTo("q", "b"));
    Await.until("one counts", () -> account().at("/usage/partitions_per_queue").asInt() == 1);
  }

  @Test
  void aBlockedTenantSeesWhatHoldsTheSpaceAndAStrangerDoesNot() {
    done(pushTo("orders", "p"));
    done(pushTo("mails", "p"));
    done(riders(PUT, SCHEDULE));
    override("{'max_retained_bytes':100}");
    Await.until("the block is stored", () -> account().at("/blocks/storage").asBoolean());
    restart(Map.of("QUEEN_PROXY_RECONCILE_MS", "300"));
    Await.until("a new proxy tells", () -> pushTo("orders", "p").error().contains("backlog"));
    done(get(tenant, "/api/v1/pop/queue/orders?autoAck=true"));

    Await.until("the pop shows", () -> account().at("/holdings/completed_bytes").asLong() > 0);
    var holdings = account().get("holdings");
    var sizes = holdings.valueStream().filter(JsonNode::isNumber).mapToLong(JsonNode::longValue);
    assertEquals(account().at("/usage/retained_bytes").longValue(), sizes.sum());
    assertEquals(2, holdings.get("queues").size());
    Await.until("the broker tells", () -> pushTo("orders", "p").error().contains("completed"));
    var told = pushTo("orders", "p").error();
    for (var part : List.of("completed messages ", "backlog ", "state ", "timers ", "'mails' ")) {
      assertTrue(told.contains(part), told);
    }
    var stranger = client.post("/api/v1/push").host(tenant.host()).key(state.tenant("bench").key());
    assertFalse(stranger.body(ONE).send().text().contains("mails"));
  }

  private int completedRetention(String queue) {
    var detail = done(get(tenant, "/api/v1/resources/queues/" + queue));
    return detail.at("/options/completedRetentionSeconds").intValue();
  }

  @Test
  void aNewQueueGetsThePlansRetentionWithinItsCeilingWhateverItsClientClaims() {
    var claiming = call("POST", "/api/v1/push").header("x-queen-default-retention-seconds", "0");
    done(claiming.body(ONE).send());
    override("{'max_retention_seconds':5}");
    done(post("configure", "{'queue':'capped'}"));
    override("{'default_retention_seconds':null}");
    done(post("configure", "{'queue':'lifted'}"));

    assertEquals(86_400, completedRetention("orders"));
    assertEquals(5, completedRetention("capped"));
    assertEquals(0, completedRetention("lifted"));
  }

  @Test
  void timersAndEphemeralMessagesObeyTheLimitsOfPushes() {
    override("{'max_payload_bytes':4}");
    for (var response :
        List.of(batch("timers", SCHEDULE), riders("", SCHEDULE), post("ephemeral/push", TWO))) {
      assertRefused(413, "payload_too_large", response);
    }
    override("{'max_payload_bytes':8,'max_queues':1,'max_msgs_per_sec':1,'msgs_burst':1}");
    var overBurst = post("ephemeral/push", TWO);
    assertRefused(413, "payload_too_large", overBurst);
    assertEquals("too_many_messages", overBurst.json().path("reason").asString());
    done(post("configure", "{'queue':'orders'}"));
    assertRefused(403, "quota_exceeded", batch("timers", SCHEDULE));
    var known = SCHEDULE.replace("'q'", "'orders'");
    assertRefused(413, "payload_too_large", batch("timers", known, known.replace("'k'", "'l'")));
    done(batch("timers", CANCEL));
  }

  @Test
  void thePartitionOfAPendingTimerCountsAfterARestart() {
    var quoted = SCHEDULE.replace("'txn'", "'partition':'a\\'b','txn'");
    done(batch("timers", quoted));
    override("{'max_partitions_per_queue':1}");
    assertRefused(403, "quota_exceeded", batch("timers", SCHEDULE.replace("'k'", "'l'")));
    done(batch("timers", quoted.replace("'k'", "'l'")));
  }

  @Test
  void schedulesSinksAndEphemeralMessagesAreMeteredAndCancelsAreNot() {
    useAll().forEach(FamiliesIT::done);
    done(batch("timers", CANCEL));
    done(riders("", CANCEL));
    var lost = riders(PUT.replace("'put'", "'putIfAbsent','required':true"), SCHEDULE);
    assertTrue(lost.text().contains("kv_precondition"), lost::text);
    done(push(tenant, ONE));
    var query = done(post("/streams/v1/queries", QUERY)).get("query_id");
    var partition = done(get(tenant, "/api/v1/pop/queue/orders")).get("partitionId");
    var sinks = Collections.nCopies(3, "{'queue':'sink','data':1}");
    done(
        post(
            "/streams/v1/cycle",
            "{'query_id':%s,'partition_id':%s,'push_items':%s}"
                .formatted(query, partition, sinks)));
    done(get(tenant, "/api/v1/ephemeral/pop?queue=q&batch=9"));
    Await.value(
        "all is metered",
        () ->
            Stream.of("delivery", "push", "txn")
                .map(kind -> bench.metered(tenant, "msgs", kind))
                .toList(),
        List.of(3L, 7L, 1L)::equals);
  }

  @Test
  void thePlanBoundsSchedulesWhateverTheClientClaims() {
    override("{'max_schedules':1}");
    var second = YEARLY.replace("'k'", "'l'");
    done(batch("timers", YEARLY));
    var claiming = call("POST", "/api/v1/timers").header("x-queen-max-schedules", "9");
    assertRefused(
        403, "quota_exceeded", claiming.body("[" + second.replace('\'', '"') + "]").send());
    assertRefused(403, "quota_exceeded", riders("", second));
    override("{'max_schedules':0}");
    done(riders("", YEARLY));
  }

  /** Makes the tenant's schedule overdue, and has the broker drop its in-memory state. */
  private void backdateSchedule() throws SQLException {
    changeRows(
        """
        UPDATE queen.entries SET due_at_micros = 1,
          attributes = regexp_replace(attributes, '(plannedSeconds|deliverAtMicros)":[0-9]+', '\\1":0', 'g')
        WHERE kind = 'timer' AND tenant = '%s'
        """
            .formatted(tenant.brokerTenantUuid()));
  }

  /** Runs a statement, and has the broker drop its in-memory state. */
  private static void changeRows(String sql) throws SQLException {
    BROKER
        .database()
        .execute(
            sql,
            "SELECT pg_terminate_backend(pid) FROM pg_stat_activity"
                + " WHERE datname = current_database() AND pid <> pg_backend_pid()");
  }

  private boolean brokerKnowsBlock() {
    try (var session = BROKER.database().connect();
        var statement = session.createStatement();
        var rows =
            statement.executeQuery(
                "SELECT FROM queen.entries WHERE tenant = '%s' AND attributes LIKE '%%\"blocked\":true}'"
                    .formatted(tenant.brokerTenantUuid()))) {
      return rows.next();
    } catch (SQLException e) {
      throw new IllegalStateException(e);
    }
  }

  @Test
  void aScheduleIsBilledForItsRunsAloneAndItsBrokerHearsOfBlocks() throws SQLException {
    done(batch("timers", YEARLY));
    done(riders("", YEARLY));
    done(batch("timers", YEARLY.replace("'k'", "'l'"), CANCEL));
    Await.until("the requests are metered", () -> bench.metered(tenant, "reqs", "read") == 2);
    assertEquals(0, bench.metered(tenant, "msgs", "push") + bench.metered(tenant, "msgs", "txn"));

    backdateSchedule();
    Await.until("the run is billed", () -> bench.metered(tenant, "msgs", "push") == 1);
    state.clusterStatus(tenant, "push_blocked");
    Await.until("the broker knows the block", this::brokerKnowsBlock);
    state.clusterStatus(tenant, "active");
    Await.until("the broker knows its end", () -> !brokerKnowsBlock());
    state.overrides(tenant, "{\"timers\":false}");
    Await.until("the broker knows that the feature is gone", this::brokerKnowsBlock);
    assertEquals(1, bench.metered(tenant, "msgs", "push"));
  }

  @Test
  void aWaitingFetchTakesAParkedSlotAndOtherLongPollsGetWhatIsDue() {
    override("{'max_parked_pops':1}");
    done(push(tenant, ONE));
    var waiting =
        CompletableFuture.supplyAsync(() -> post("fetch", FETCH), Thread::startVirtualThread);
    Await.until("it is parked", () -> EdgeBench.metric(proxy, "queencell_proxy_parked_pops") == 1);
    assertRefused(429, "rate_limited", post("fetch", FETCH));
    done(post("fetch", FETCH.replace("30000", "0")));
    var due = done(post("fetch", FETCH.replace("'offset':1", "'offset':0")));
    assertEquals(1, due.at("/entries/0/records").size());
    assertFalse(due.has("ignoredFields"), due::toString);
    var ephemeralPop = "/api/v1/ephemeral/pop?queue=q&batch=9&wait=true";
    done(post("ephemeral/push", TWO));
    assertEquals(2, done(get(tenant, ephemeralPop)).path("messages").size());
    assertRefused(429, "rate_limited", get(tenant, ephemeralPop));
    done(push(tenant, ONE));
    assertEquals(1, done(waiting.join()).at("/entries/0/records").size());
  }

  @Test
  void tenantsWithEqualNamesNeverMeetAndAPurgeTakesOnlyItsOwn() throws SQLException {
    var unloadable = unloadableTenant();
    var leaving = tenant;
    useAll().forEach(FamiliesIT::done);
    tenant = state.tenant("bench");
    var nothing = List.of(0, 0, 0, 0);
    assertEquals(nothing, sizes(path -> get(tenant, path)));
    useAll().forEach(FamiliesIT::done);
    state.tenantStatus(leaving, "deleting");
    state.tenantStatus(unloadable, "deleting");
    Await.until(
        "the purges are done",
        Duration.ofMinutes(2),
        () -> Stream.of(leaving, unloadable).filter(state::purge).count() == 2);
    var queues = "SELECT count(*) FROM queen.queues WHERE tenant = '";
    assertEquals(0, BROKER.database().number(queues + unloadable.brokerTenantUuid() + "'"));
    var direct = new EdgeClient(BROKER.get().awaitReady().getPort());
    assertEquals(
        nothing,
        sizes(path ->
            direct
                .get(path)
                .host("localhost")
                .header("x-queen-tenant", leaving.brokerTenantUuid())
                .send()));
    assertEquals(List.of(1, 1, 1, 1), sizes(path -> get(tenant, path)));
  }

  /** A tenant whose queue has options that the broker can't read. */
  private TenantState.Tenant unloadableTenant() throws SQLException {
    var broken = state.tenant("bench");
    var configure = client.post("/api/v1/configure").as(broken);
    done(configure.body("{\"queue\":\"q\"}").send());
    changeRows(
        "UPDATE queen.queues SET options = '{\"leaseTime\":[]}' WHERE tenant = '%s'"
            .formatted(broken.brokerTenantUuid()));
    Await.until(
        "the load has failed",
        () -> get(broken, "/api/v1/resources/queues").text().contains("not_loaded"));
    return broken;
  }

  private static List<Integer> sizes(Function<String, EdgeClient.Response> get) {
    return List.of(
        done(get.apply("/api/v1/resources/kv/namespaces")).get("namespaces").size(),
        done(get.apply("/api/v1/timers/q")).get("rows").size(),
        done(get.apply("/api/v1/resources/streams")).get("queries").size(),
        done(get.apply("/api/v1/ephemeral/queues")).get("queues").size());
  }
}

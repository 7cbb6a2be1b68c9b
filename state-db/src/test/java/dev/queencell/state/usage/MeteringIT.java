package dev.queencell.state.usage;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import dev.queencell.api.plan.ScheduledRuns;
import dev.queencell.platform.Json;
import dev.queencell.platform.sql.DatabaseAddress;
import dev.queencell.platform.sql.Statements;
import dev.queencell.state.RunningState;
import dev.queencell.state.StateClient;
import dev.queencell.state.StateSchema;
import dev.queencell.state.control.TransactionRunner;
import dev.queencell.state.store.Database;
import dev.queencell.testsupport.LoggedErrors;
import dev.queencell.testsupport.TestDatabase;
import dev.queencell.testsupport.TestSeed;
import java.time.Instant;
import java.time.YearMonth;
import java.time.ZoneOffset;
import java.time.temporal.ChronoUnit;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.UUID;
import java.util.concurrent.Callable;
import java.util.concurrent.Executors;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;
import tools.jackson.databind.JsonNode;
import tools.jackson.databind.node.ObjectNode;

class MeteringIT {
  private static final String MSGS = "SELECT coalesce(sum(msgs), 0) FROM queen_proxy.";

  @RegisterExtension static final TestDatabase DATABASE = StateSchema.migrated();
  @RegisterExtension final LoggedErrors errors = LoggedErrors.failTheTest();

  private RunningState state;

  @BeforeEach
  void start() throws Exception {
    state = RunningState.start(DATABASE, Map.of());
  }

  @AfterEach
  void stop() {
    state.close();
  }

  @Test
  void aBatchSentAgainCountsOnce() throws Exception {
    var cluster = state.tenant("acme");
    var id = UUID.randomUUID();
    var rows = List.of(RunningState.row(cluster, minute(), "push", 7));
    var first = state.usage(id, rows);
    assertEquals(200, first.status(), first::toString);
    assertTrue(first.body().get("applied").booleanValue());
    assertFalse(state.usage(id, rows).body().get("applied").booleanValue());
    state.restart();
    assertFalse(state.usage(id, rows).body().get("applied").booleanValue());
    assertEquals(7, state.count(MSGS + "usage_minutes"));
    assertEquals(7, state.count(MSGS + "usage_months"));

    state.usage(UUID.randomUUID(), rows);
    assertEquals(14, state.count(MSGS + "usage_minutes"), "another batch adds");
  }

  private void reportRuns(String cluster, long sinceMicros, long total) {
    var body = Json.object();
    var reports = body.putArray("clusters");
    for (var id : List.of(cluster, UUID.randomUUID().toString())) {
      var report = reports.addObject().put("id", id);
      report.putArray("queues");
      report.set("scheduled_runs", new ScheduledRuns(sinceMicros, total).toJson());
    }
    assertEquals(200, state.edge("POST", "/api/edge/inventories", body).status());
  }

  @Test
  void theRiseOfScheduledRunsIsBilledOnceAndCanBlockButIsNoActivity() throws Exception {
    var cluster = state.tenant("acme");
    state.override(cluster, "{\"monthly_msgs_quota\": 12}");
    for (long total : new long[] {0, 5, 5, 3, 9}) {
      reportRuns(cluster, 100, total);
    }
    assertEquals(9, state.count(MSGS + "usage_minutes WHERE op_class = 'push' AND reqs = 0"));
    var blocked = "SELECT count(*) FROM queen_proxy.usage_months WHERE blocked";
    assertEquals(0, state.count(blocked));

    reportRuns(cluster, 200, 3);
    reportRuns(cluster, 100, 50);
    assertEquals(12, state.count(MSGS + "usage_days"), "a new count begins at 0 and ends the old");
    assertEquals(1, state.count(blocked));
    assertEquals(0, state.count("SELECT count(last_active_at) FROM queen_proxy.usage_months"));
  }

  @Test
  void anIdWithOtherRowsIsAConflictAndCountsNothing() throws Exception {
    var cluster = state.tenant("acme");
    var id = UUID.randomUUID();
    state.usage(id, List.of(RunningState.row(cluster, minute(), "push", 7)));
    var other = state.usage(id, List.of(RunningState.row(cluster, minute(), "push", 8)));
    assertEquals(409, other.status());
    assertEquals(7, state.count(MSGS + "usage_minutes"));
  }

  @Test
  void batchesFromManySendersAtOnceWithRepetitionsAddUpExactly() throws Exception {
    long seed = TestSeed.get();
    var random = new Random(seed);
    var clusters = List.of(state.tenant("a"), state.tenant("b"), state.tenant("c"));
    var calls = new ArrayList<Callable<StateClient.Response>>();
    long expected = 0;
    var latest = Instant.parse(minute());
    for (int i = 0; i < 40; i++) {
      var rows = new ArrayList<ObjectNode>();
      for (var cluster : clusters) {
        for (int back = 0; back < 3; back++) {
          int msgs = random.nextInt(100);
          expected += msgs;
          rows.add(
              random.nextInt(rows.size() + 1),
              RunningState.row(cluster, latest.minusSeconds(60L * back).toString(), "push", msgs));
        }
      }
      var id = UUID.randomUUID();
      for (int copies = random.nextInt(3); copies >= 0; copies--) {
        calls.add(() -> state.usage(id, rows));
      }
    }
    java.util.Collections.shuffle(calls, random);
    try (var threads = Executors.newFixedThreadPool(8)) {
      for (var response : threads.invokeAll(calls)) {
        assertEquals(200, response.get().status(), () -> "seed " + seed + ": " + response);
      }
    }
    assertEquals(expected, state.count(MSGS + "usage_minutes"), "seed " + seed);
    assertEquals(expected, state.count(MSGS + "usage_days"), "seed " + seed);
    assertEquals(expected, state.count(MSGS + "usage_months"), "seed " + seed);
  }

  @Test
  void minutesOutOfTimeAndBadRowsAreRefusedWhole() throws Exception {
    var cluster = state.tenant("acme");
    var good = RunningState.row(cluster, minute(), "push", 7);
    var old = Instant.now().minus(46, ChronoUnit.DAYS).truncatedTo(ChronoUnit.MINUTES).toString();
    assertEquals("too_old", refused(good, RunningState.row(cluster, old, "push", 1)).code());
    var tenSeconds = minute().replace(":00Z", ":10Z");
    assertTrue(
        refused(RunningState.row(cluster, tenSeconds, "push", 1))
            .error()
            .contains("rows[0].minute"));
    assertTrue(
        refused(good, RunningState.row(cluster, minute(), "ack", 1))
            .error()
            .contains("rows[1].op_class"));
    assertTrue(refused(good, good).error().contains("repeats the key"));
    assertTrue(refused(good.deepCopy().put("msgs", -1)).error().contains("rows[0].msgs"));
    assertTrue(refused().error().contains("rows is empty"));
    assertEquals(0, state.count("SELECT count(*) FROM queen_proxy.usage_minutes"));
    assertEquals(0, state.count("SELECT count(*) FROM queen_proxy.usage_batches"));
  }

  @Test
  void minutesAheadOfTheDatabaseCountAtItsPresentMinuteAndOnce() throws Exception {
    var cluster = state.tenant("acme");
    var id = UUID.randomUUID();
    var tomorrow = Instant.now().plus(1, ChronoUnit.DAYS).truncatedTo(ChronoUnit.MINUTES);
    var rows =
        List.of(
            RunningState.row(cluster, minute(), "push", 1),
            RunningState.row(cluster, tomorrow.toString(), "push", 2),
            RunningState.row(cluster, tomorrow.plus(1, ChronoUnit.MINUTES).toString(), "push", 4),
            RunningState.row(cluster, tomorrow.plus(5000, ChronoUnit.DAYS).toString(), "read", 8));
    assertTrue(state.usage(id, rows).body().get("applied").booleanValue());
    assertFalse(state.usage(id, rows).body().get("applied").booleanValue());
    assertEquals(15, state.count(MSGS + "usage_minutes WHERE minute <= now()"));
    assertEquals(15, state.count(MSGS + "usage_minutes"));
    assertEquals(15, state.count(MSGS + "usage_months WHERE month <= now()"));
  }

  @Test
  void theLastInstantOfAMonthBelongsToThatMonth() throws Exception {
    var present = new Statements("/dev/queencell/state/sql/").named("usage/now");
    long seconds = state.count(present.replace("now()", "timestamptz '2026-02-28 23:59:59.9Z'"));
    assertEquals(Instant.parse("2026-02-28T23:59:59Z"), Instant.ofEpochSecond(seconds));
  }

  @Test
  void theMonthlyQuotaWarnsOnceBlocksOnceAndEndsWithTheMonthOrTheQuota() throws Exception {
    var cluster = state.tenant("acme");
    state.override(cluster, "{\"monthly_msgs_quota\": 10}");
    push(cluster, 7);
    assertEquals(List.of(), kinds());
    push(cluster, 1);
    push(cluster, 1);
    assertEquals(List.of("cluster_monthly_quota_warning"), kinds());
    assertFalse(state.view(cluster).at("/blocks/monthly").booleanValue());

    var feed = state.feedStart();
    push(cluster, 1);
    push(cluster, 5);
    assertEquals(
        List.of("cluster_monthly_quota_warning", "cluster_monthly_quota_blocked"), kinds());
    assertEquals(List.of("cluster"), state.changesAfter(feed), "announced once");
    assertTrue(state.view(cluster).at("/blocks/monthly").booleanValue());
    assertEquals(1, audited("monthly_quota_blocked"));
    state.restart();
    assertTrue(state.view(cluster).at("/blocks/monthly").booleanValue(), "a restart keeps it");

    state.override(cluster, "{\"monthly_msgs_quota\": 1000}");
    assertFalse(state.view(cluster).at("/blocks/monthly").booleanValue());
    push(cluster, 1);
    assertEquals(1, audited("monthly_quota_released"));
    assertEquals(2, kinds().size(), "levels only rise within a month");
  }

  @Test
  void aQuotaThatIsLoweredBelowWhatWasUsedIsAnnouncedAtOnce() throws Exception {
    var cluster = state.tenant("acme");
    push(cluster, 8);
    state.override(cluster, "{\"monthly_msgs_quota\": 10}");
    assertEquals(List.of("cluster_monthly_quota_warning"), kinds());
    state.override(cluster, "{\"monthly_msgs_quota\": 5}");
    assertEquals(
        List.of("cluster_monthly_quota_warning", "cluster_monthly_quota_blocked"), kinds());
    assertEquals(1, audited("monthly_quota_blocked"));
    assertTrue(state.view(cluster).at("/blocks/monthly").booleanValue());
    state.override(cluster, "{\"monthly_msgs_quota\": null}");
    assertEquals(1, audited("monthly_quota_released"));
  }

  @Test
  void theOutboxIsReadOldestFirstAndTickedOff() throws Exception {
    var cluster = state.tenant("acme");
    state.override(cluster, "{\"monthly_msgs_quota\": 10}");
    push(cluster, 9);
    push(cluster, 1);
    var open = state.client().get("/api/cp/outbox").body().get("messages");
    assertEquals("cluster_monthly_quota_warning", open.at("/0/kind").stringValue());
    assertEquals(10, open.at("/1/payload/msgs").intValue());
    var path = "/api/cp/outbox/" + open.at("/0/id").stringValue();
    assertFalse(state.client().delete(path).body().get("already_consumed").booleanValue());
    assertTrue(state.client().delete(path).body().get("already_consumed").booleanValue());
    assertEquals(1, state.client().get("/api/cp/outbox").body().get("messages").size());
  }

  @Test
  void aNoticeIsCurrentOnlyWhileItIsTrue() throws Exception {
    var cluster = state.tenant("acme");
    state.override(cluster, "{\"monthly_msgs_quota\": 10}");
    push(cluster, 9);
    assertEquals(List.of("cluster_monthly_quota_warning"), currentKinds());
    push(cluster, 1);
    assertEquals(List.of("cluster_monthly_quota_blocked"), currentKinds());
    state.override(cluster, "{\"monthly_msgs_quota\": null}");
    assertEquals(List.of(), currentKinds());

    state.override(cluster, "{\"max_retained_bytes\": 100}");
    state.client().report(cluster, Json.object().put("retained_bytes", 101).put("full", true));
    assertEquals(List.of("cluster_storage_quota_blocked"), currentKinds());
    state.override(cluster, "{\"max_retained_bytes\": 1000}");
    assertEquals(List.of(), currentKinds());
    state.override(cluster, "{\"max_retained_bytes\": 100}");
    state.client().put("/api/cp/tenants/acme/status", "{\"status\": \"deleting\"}");
    state.client().delete("/api/cp/tenants/acme?force=true");
    assertEquals(List.of(), currentKinds());
  }

  private List<String> currentKinds() {
    var response = state.client().get("/api/cp/outbox?current=true");
    assertEquals(200, response.status(), response::toString);
    return response.body().findValuesAsString("kind");
  }

  @Test
  void theBlockOfAPastMonthEndsByItselfAndIsAnnounced() throws Exception {
    var cluster = state.tenant("acme");
    state.override(cluster, "{\"monthly_msgs_quota\": 10}");
    push(cluster, 10);
    state.execute("UPDATE queen_proxy.usage_months SET month = (month - interval '1 month')::date");
    assertFalse(state.view(cluster).at("/blocks/monthly").booleanValue());
    var feed = state.feedStart();
    judgeAll();
    judgeAll();
    assertEquals(List.of("cluster"), state.changesAfter(feed));
    assertEquals(1, audited("monthly_quota_released"));
  }

  @Test
  void aQuotaLoweredToTheCountBlocksAtOnceAndTheNextLookAnnouncesNothingMore() throws Exception {
    var cluster = state.tenant("acme");
    push(cluster, 50);
    state.override(cluster, "{\"monthly_msgs_quota\": 50}");
    assertTrue(state.view(cluster).at("/blocks/monthly").booleanValue());
    judgeAll();
    assertEquals(List.of("cluster_monthly_quota_blocked"), kinds());
  }

  private StateClient.Response refused(ObjectNode... rows) {
    var response = state.usage(UUID.randomUUID(), List.of(rows));
    assertEquals(400, response.status(), response::toString);
    return response;
  }

  @Test
  void anInvoiceShowsRefusalsReadBytesAndStoredBytesOverTime() throws Exception {
    var cluster = state.tenant("acme");
    var rows =
        List.of(
            RunningState.row(cluster, minute(), "refused_storage", 0).put("reqs", 3),
            RunningState.row(cluster, minute(), "scanned", 0).put("bytes_out", 900),
            RunningState.row(cluster, minute(), "delivery", 1).put("bytes_out", 100));
    var id = UUID.randomUUID();
    state.usage(id, rows);
    state.usage(id, rows);
    state.execute(
        "INSERT INTO queen_proxy.storage_days VALUES ('%s', '2026-02-27', 0, 50, 10, '2026-02-27 12:00Z')"
            .formatted(cluster));
    state.execute("INSERT INTO queen_proxy.storage_states VALUES ('%s', 700)".formatted(cluster));
    state.execute("UPDATE queen_proxy.storage_states SET retained_bytes = 200");

    var present = invoice(YearMonth.now(ZoneOffset.UTC).toString());
    assertEquals(3, present.get("refusals").longValue());
    assertEquals(3, present.at("/refusals_by_limit/storage").longValue());
    assertEquals(1_000, present.get("bytes_read").longValue());
    assertEquals(700, present.get("stored_bytes_peak").longValue());
    assertEquals(1, present.get("classes").size(), "a refusal is no request");
    assertEquals(10 * (12 + 24), invoice("2026-02").get("stored_byte_hours").longValue());
    assertEquals(10 * 24 * 31, invoice("2026-03").get("stored_byte_hours").longValue());
  }

  @Test
  void standingsRankLoadByBytesAndRequestsAndCountWaitingAsNoRefusal() throws Exception {
    var documents = state.tenant("acme");
    state.usage(
        UUID.randomUUID(),
        List.of(
            RunningState.row(documents, minute(), "push", 40)
                .put("reqs", 40)
                .put("bytes_in", 36_000_000),
            RunningState.row(documents, minute(), "waited_ms", 0).put("reqs", 2_000),
            RunningState.row(state.tenant("light"), minute(), "push", 100).put("bytes_in", 3_000),
            RunningState.row(state.tenant("poller"), minute(), "delivery", 0).put("reqs", 800)));

    var page = state.client().get("/api/cp/standings?sort=load").body();
    assertEquals(List.of("acme", "poller", "light"), page.findValuesAsString("tenant"));
    assertEquals(50, page.at("/standings/0/wait_ms").longValue());
    assertEquals(0, page.at("/standings/0/refusals").longValue());
    assertEquals(0, invoice(YearMonth.now(ZoneOffset.UTC).toString()).get("refusals").longValue());

    var uuid = state.client().get("/api/cp/tenants/acme").body().findValue("broker_tenant_uuid");
    var found = state.client().get("/api/cp/standings?search=" + uuid.stringValue()).body();
    assertEquals(List.of("acme"), found.findValuesAsString("tenant"));
  }

  private JsonNode invoice(String month) {
    return state.client().get("/api/cp/tenants/acme/usage?month=" + month).body().at("/clusters/0");
  }

  private void push(String cluster, long msgs) {
    var response =
        state.usage(UUID.randomUUID(), List.of(RunningState.row(cluster, minute(), "push", msgs)));
    assertEquals(200, response.status(), response::toString);
  }

  private List<String> kinds() throws Exception {
    var kinds =
        state.text("SELECT string_agg(kind, ' ' ORDER BY created_at) FROM queen_proxy.outbox");
    return kinds == null ? List.of() : List.of(kinds.split(" "));
  }

  private long audited(String action) throws Exception {
    return state.count(
        "SELECT count(*) FROM queen_proxy.operations WHERE actor = 'system' AND action = '%s'"
            .formatted(action));
  }

  private static void judgeAll() {
    try (var database = open()) {
      new MonthlyQuotas(new TransactionRunner(database, _ -> {}), 80).judgeAll();
    }
  }

  private static Database open() {
    return Database.open(
        new DatabaseAddress(DATABASE.jdbcUrl(), DATABASE.user(), DATABASE.password()));
  }

  private static String minute() {
    return Instant.now().truncatedTo(ChronoUnit.MINUTES).toString();
  }
}

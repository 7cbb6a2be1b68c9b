package dev.queencell.proxy.limit;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertNotNull;
import static org.junit.jupiter.api.Assertions.assertTrue;

import dev.queencell.api.plan.PlanHeaders;
import dev.queencell.proxy.EdgeClient;
import dev.queencell.proxy.EdgeFixture;
import dev.queencell.proxy.RecordingBroker;
import dev.queencell.proxy.TenantState;
import dev.queencell.testsupport.Await;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.time.YearMonth;
import java.time.ZoneOffset;
import java.util.Map;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

/**
 * Tests the long-term quotas on storage, monthly usage and queues; conformance checks 9, 12 and 13.
 */
@Tag(TenantState.OWN_PROCESS)
class QuotaIT extends EdgeFixture {
  private static final String ONE_FOR_Q = "{\"items\":[{\"queue\":\"q\",\"payload\":1}]}";
  private static final Map<String, String> QUICK =
      Map.of("QUEEN_PROXY_RECONCILE_MS", "50", "QUEEN_PROXY_METER_FLUSH_MS", "50");

  @TempDir private Path folder;

  @BeforeEach
  void prepare() {
    bench.broker.reset();
    bench.broker.respondWith(QuotaIT::usual);
  }

  private static void usual(io.javalin.http.Context ctx, RecordingBroker.Seen seen)
      throws IOException {
    if (seen.pathAndQuery().startsWith("/api/v1/push")) {
      RecordingBroker.json(ctx, 201, "[{\"index\":0,\"status\":\"queued\"}]");
    } else {
      RecordingBroker.json(ctx, 200, "{\"messages\":[]}");
    }
  }

  private EdgeClient.Response push() {
    return call("POST", "/api/v1/push").body(ONE_FOR_Q).send();
  }

  private void awaitPush(int status, String code) {
    Await.until(
        "pushes answer " + status,
        Duration.ofSeconds(10),
        () -> {
          var response = push();
          return response.status() == status && (code == null || response.code().equals(code));
        });
  }

  @ParameterizedTest
  @ValueSource(booleans = {true, false})
  void theBrokerIsSentTheStorageQuotaAndItsRefusalIsCounted(boolean enforce) {
    tenant = state.tenant("bench");
    state.overrides(tenant, "{\"max_retained_bytes\": 1000}");
    bench.broker.respondWith((ctx, seen) -> {
      ctx.header(PlanHeaders.LIMITED, "max_retained_bytes");
      var told = seen.header(PlanHeaders.RETAINED_BYTES_MAX);
      RecordingBroker.json(ctx, 403, "{\"error\":\"full at %s\"}".formatted(told));
    });
    var settings = new java.util.TreeMap<>(QUICK);
    settings.put("QUEEN_PROXY_ENFORCE", Boolean.toString(enforce));
    proxy = bench.proxy(settings);

    var refused = push();

    assertEquals("storage_quota_exceeded", refused.code());
    assertEquals("full at [1000]", refused.error());
    Await.until("it is counted", () -> bench.refusals(tenant, "storage") == 1);
  }

  @Test
  void aBlockOutlivesTheProxyAndTheAbsenceOfTheTenantState() throws Exception {
    tenant = state.tenant("bench");
    state.overrides(tenant, "{\"monthly_msgs_quota\": 1}");
    proxy = bench.proxy(QUICK);
    awaitPush(403, "quota_exceeded");
    bench.closeProxies();
    var spool = Map.of("QUEEN_PROXY_SPOOL_DIR", folder.resolve("spool").toString());
    proxy = bench.proxy(spool);
    assertEquals("quota_exceeded", push().code());
    assertEquals(200, call("GET", "/api/v1/pop/queue/q").send().status());
    var suspended = state.tenant("bench");
    assertEquals(200, get(suspended).status());
    state.tenantStatus(suspended, "suspended");
    Await.until("the suspension arrives", () -> get(suspended).status() == 403);
    // A lookup that overlaps the change is not cached; the next one is.
    assertEquals(403, get(suspended).status());
    bench.closeProxies();
    state.process().pause();
    try {
      proxy = bench.proxy(spool);
      assertEquals("quota_exceeded", push().code());
      assertEquals(200, call("GET", "/api/v1/pop/queue/q").send().status(), "known keys work");
      assertEquals("cluster_suspended", get(suspended).code());
      assertEquals(502, get(new TenantState.Tenant("other", "", "", "", "qk_x_y")).status());
    } finally {
      state.process().resume();
    }
  }

  private EdgeClient.Response get(TenantState.Tenant whose) {
    return new EdgeClient(proxy.port()).get("/x").as(whose).send();
  }

  @Test
  void theMonthIsUsedUpByWhatTheBrokerTook() {
    tenant = state.tenant("bench");
    state.overrides(tenant, "{\"monthly_msgs_quota\": 10}");
    proxy = bench.proxy(QUICK);
    for (int i = 0; i < 9; i++) {
      assertEquals(201, push().status());
    }
    Await.until("nine are metered", () -> bench.metered(tenant, "msgs", "push") == 9);
    assertEquals(201, push().status());
    awaitPush(403, "quota_exceeded");
    var refused = push().error();
    assertTrue(refused.contains("monthly_msgs_quota"), refused);
    assertTrue(refused.contains(YearMonth.now(ZoneOffset.UTC).plusMonths(1).toString()), refused);
    assertEquals(200, call("GET", "/api/v1/pop/queue/q").send().status());
    state.overrides(tenant, "{\"monthly_msgs_quota\": 10000}");
    awaitPush(201, null);
  }

  @Test
  void everyResponseReportsTheRateThatAppliesAndWhatIsLeft() {
    tenant = state.tenant("bench");
    state.overrides(
        tenant, "{\"max_req_per_sec\":1,\"req_burst\":3,\"max_msgs_per_sec\":1,\"msgs_burst\":2}");
    proxy = bench.proxy(Map.of());
    var first = push();
    assertEquals(201, first.status());
    assertEquals("\"requests\";q=3;w=3, \"messages\";q=2;w=2", first.header("ratelimit-policy"));
    assertEquals("\"requests\";r=2;t=0, \"messages\";r=1;t=0", first.header("ratelimit"));
    EdgeClient.Response refused = push();
    for (int i = 0; i < 20 && refused.status() != 429; i++) {
      refused = push();
    }
    assertEquals(429, refused.status());
    assertTrue(refused.header("ratelimit").contains("r=0;t=1"), refused.header("ratelimit"));
    assertNotNull(refused.header("retry-after"));
  }

  @ParameterizedTest
  @CsvSource(
      delimiter = '|',
      value = {
        "/api/v1/kv | {\"operations\":[{\"op\":\"get\",\"key\":\"k\"},{\"op\":\"delete\"}]} | 200",
        "/api/v1/kv | {\"operations\":[{\"op\":\"get\"},{\"op\":\"put\"}]} | 403",
        "/api/v1/kv | nonsense | 403",
        "/api/v1/timers | {\"operations\":[{\"op\":\"cancel\"}]} | 200",
        "/api/v1/timers | {\"operations\":[{\"op\":\"cancel\"},{\"op\":\"schedule\"}]} | 403",
        "/streams/v1/cycle | {\"state_ops\":[1],\"push_items\":[]} | 200",
        "/streams/v1/cycle | {\"push_items\":[{\"queue\":\"q\",\"payload\":1}]} | 403",
      })
  void whilePushesAreBlockedABatchPassesThatOnlyShrinks(String path, String body, int status) {
    tenant = state.tenant("bench");
    state.clusterStatus(tenant, "push_blocked");
    proxy = bench.proxy(Map.of());
    var response = call("POST", path).body(body).send();
    assertEquals(status, response.status(), response::text);
    if (status == 403) {
      assertEquals("push_blocked", response.code());
      assertEquals(path.endsWith("timers"), response.header("x-queen-timers-hint") != null);
    }
  }
}

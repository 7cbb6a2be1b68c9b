package dev.queencell.proxy.heap;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import dev.queencell.proxy.EdgeBench;
import dev.queencell.proxy.EdgeClient;
import dev.queencell.proxy.ProxyMain;
import dev.queencell.testsupport.Await;
import dev.queencell.testsupport.JavaProcess;
import dev.queencell.testsupport.SharedService;
import dev.queencell.testsupport.TestDatabase;
import java.time.Duration;
import java.util.Map;
import java.util.concurrent.Executors;
import java.util.stream.IntStream;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;

/** Measures the resource cost of many tenants, with the real tenant-state service and broker. */
class DensityIT {
  @RegisterExtension static final TestDatabase STATE = EdgeBench.stateDatabase();
  @RegisterExtension static final SharedService<JavaProcess> BROKER = EdgeBench.SHARED_BROKER;

  private static final Duration DEADLINE = Duration.ofMinutes(2);
  private static final int ROUND_MS = 100;

  /** A round stands for a minute; without the feed, each round would look an entry up again. */
  private static final Map<String, String> QUICK =
      Map.of("QUEEN_PROXY_RECONCILE_MS", "" + ROUND_MS, "QUEENCELL_PROXY_KNOWN_TTL_MS", "50");

  /** The shortest poll of the change feed. */
  private static final int POLL_MS = 200;

  private static EdgeBench bench;

  private ProxyMain proxy;

  @BeforeAll
  static void start() {
    bench = new EdgeBench(STATE);
    bench.state.useBroker(BROKER.get().awaitReady().getPort());
  }

  @AfterEach
  void stopProxy() {
    bench.closeProxies();
  }

  @AfterAll
  static void stop() {
    bench.close();
  }

  @Test
  void theCallsToTheTenantStateInAnIdleMinuteDoNotGrowWithTheTenants() throws Exception {
    provision("few", 3);
    proxy = bench.proxy(QUICK);
    assertNoCallsButRoundsAndPolls("few", 3);
    provision("many", 1_200);
    bench.closeProxies();
    proxy = bench.proxy(QUICK);
    assertNoCallsButRoundsAndPolls("many", 1_200);
  }

  private void assertNoCallsButRoundsAndPolls(String prefix, int tenants) {
    var reported =
        "SELECT count(*) FROM queen_proxy.storage_states s JOIN queen_proxy.clusters c"
            + " ON c.id = s.cluster_id WHERE c.slug LIKE '%s%%'".formatted(prefix);
    Await.until("all are reported", DEADLINE, () -> bench.number(reported) == tenants);
    awaitRounds(2);
    long beganNs = System.nanoTime();
    double roundsBefore = metric("reconcile_rounds");
    double callsBefore = metric("state_requests");
    awaitRounds(5);
    for (int i = 1; i <= tenants; i += 20) {
      assertEquals(200, call(prefix + i, "GET", "/api/v1/resources/queues").send().status());
    }
    double calls = metric("state_requests") - callsBefore;
    double rounds = metric("reconcile_rounds") - roundsBefore;
    long polls = Duration.ofNanos(System.nanoTime() - beganNs).toMillis() / POLL_MS;
    // A round and a poll at the window's edge, a batch of usage and one of used keys.
    assertTrue(calls <= rounds + polls + 4, "%s calls in %s rounds".formatted(calls, rounds));
  }

  @Test
  void aChangeBySqlReachesTheProxy() throws Exception {
    provision("sql", 4);
    proxy = bench.proxy(Map.of());
    IntStream.rangeClosed(1, 4).forEach(i -> assertEquals(201, push("sql" + i, "q", "p")));
    sql("UPDATE api_keys SET revoked_at = now() WHERE name = 'sql1'");
    sql("UPDATE api_keys SET expires_at = now() + interval '1 second' WHERE name = 'sql2'");
    sql("UPDATE tenants SET status = 'suspended' WHERE slug = 'sql3'");
    sql("DELETE FROM clusters WHERE slug = 'sql4'");
    Map.of("sql1", 401, "sql2", 401, "sql3", 403, "sql4", 421)
        .forEach(
            (slug, status) -> Await.until(slug, DEADLINE, () -> push(slug, "q", "p") == status));
    provision("plan", 1);
    Await.until("a new tenant", DEADLINE, () -> push("plan1", "q", "p") == 201);
    sql("UPDATE plans SET max_payload_bytes = 0 WHERE code = 'plan'");
    Await.until("the plan's change", DEADLINE, () -> push("plan1", "q", "p") == 413);
  }

  @Test
  void aChangeIsInForceWhenItsCallReturns() {
    var tenant = bench.state.tenant("bench");
    proxy = bench.proxy(Map.of());
    var read = new EdgeClient(proxy.port()).get("/api/v1/resources/queues").as(tenant);
    assertEquals(200, read.send().status());
    bench.state.revoke(tenant);
    assertEquals(401, read.send().status());
  }

  @Test
  void changedInventoriesAndCapsBlockAndRelease() throws Exception {
    provision("store", 2);
    proxy = bench.proxy(QUICK);
    var bytes =
        "SELECT coalesce(max(retained_bytes), -1) FROM queen_proxy.storage_states s"
            + " JOIN queen_proxy.clusters c ON c.id = s.cluster_id WHERE c.slug = 'store1'";
    Await.until("it is reported empty", DEADLINE, () -> bench.number(bytes) == 0);
    assertEquals(201, push("store1", "q", "p"));
    Await.until("its bytes are reported", DEADLINE, () -> bench.number(bytes) > 0);
    sql(
        "UPDATE clusters SET limit_overrides = '{\"max_retained_bytes\": 1}' WHERE slug = 'store1'");
    var own = " WHERE cluster_id IN (SELECT id FROM queen_proxy.clusters WHERE slug LIKE 'store%')";
    var blocked = "SELECT count(*) FROM queen_proxy.storage_states" + own + " AND over_quota";
    Await.until("the lower cap blocks", DEADLINE, () -> bench.number(blocked) == 1);
    Await.until("its quota is shown", DEADLINE, () -> page("").contains("cluster=\"store1\""));
    assertTrue(page("?tenants=all").contains("cluster=\"store2\""));
    Await.until("the broker refuses", DEADLINE, () -> push("store1", "q", "p") == 403);
    assertEquals(201, push("store2", "q", "p"));
    // The tenant is not in use at a new proxy, so only the broker can report the deletion.
    bench.closeProxies();
    proxy = bench.proxy(QUICK);
    awaitRounds(2);
    assertEquals(200, call("store1", "DELETE", "/api/v1/resources/queues/q").send().status());
    Await.until("the block ends", DEADLINE, () -> bench.number(blocked) == 0);
    assertEquals(1, bench.number("SELECT count(deleted_at) FROM queen_proxy.queues" + own));
  }

  @Test
  void aRefusalBeginsAndEndsAndIsReportedWithoutARound() throws Exception {
    provision("brief", 1);
    sql("UPDATE plans SET max_retained_bytes = 100 WHERE code = 'brief'");
    proxy = bench.proxy(Map.of("QUEEN_PROXY_RECONCILE_MS", "3600000"));
    Await.until("the quota is used up", DEADLINE, () -> push("brief1", "q", "p") == 403);
    var full =
        "SELECT count(*) FROM queen_proxy.storage_states s JOIN queen_proxy.clusters c"
            + " ON c.id = s.cluster_id WHERE c.slug = 'brief1' AND over_quota";
    Await.until("that is reported", DEADLINE, () -> bench.number(full) == 1);
    assertEquals(200, call("brief1", "DELETE", "/api/v1/resources/queues/q").send().status());
    Await.until(
        "its end is reported while the cluster is in use",
        DEADLINE,
        () ->
            call("brief1", "GET", "/api/v1/resources/queues").send().status() == 200
                && bench.number(full) == 0);
    Await.until("there is room", DEADLINE, () -> push("brief1", "q", "p") == 201);
  }

  @Test
  void aQuotaJustAboveTheUseEndsAnIdleClustersBlockAtAProxyThatHasHadNoRound() throws Exception {
    provision("raised", 1);
    proxy = bench.proxy(QUICK);
    assertEquals(201, push("raised1", "q", "p"));
    sql("UPDATE plans SET max_retained_bytes = 1 WHERE code = 'raised'");
    var own =
        " FROM queen_proxy.storage_states s, queen_proxy.clusters c"
            + " WHERE c.id = s.cluster_id AND c.slug = 'raised1'";
    var full = "SELECT count(*)" + own + " AND over_quota";
    Await.until("it is full", DEADLINE, () -> bench.number(full) == 1);
    bench.closeProxies();
    proxy = bench.proxy(Map.of("QUEEN_PROXY_RECONCILE_MS", "3600000"));
    Await.until("it follows the feed", DEADLINE, () -> metric("change_feed_connected") == 1);

    sql(
        "UPDATE clusters SET limit_overrides = '{\"max_retained_bytes\": %d}' WHERE slug = 'raised1'"
            .formatted(bench.number("SELECT retained_bytes" + own) + 1));

    Await.until("the block ends", DEADLINE, () -> bench.number(full) == 0);
    assertEquals(201, push("raised1", "q", "p"));
  }

  @Test
  void firstPushesThatComeTogetherMeetExactCaps() throws Exception {
    int tenants = 40;
    provision("cap", tenants);
    sql("UPDATE plans SET max_queues = 1, max_partitions_per_queue = 1 WHERE code = 'cap'");
    pushTogether(tenants, "q", "p", 201);
    pushTogether(tenants, "other", "p", 403);
    pushTogether(tenants, "q", "other", 403);
    pushTogether(tenants, "q", "p", 201);
  }

  /** One push of each tenant, through a proxy that has seen none of them. */
  private void pushTogether(int tenants, String queue, String partition, int status)
      throws Exception {
    bench.closeProxies();
    proxy = bench.proxy(Map.of());
    try (var threads = Executors.newVirtualThreadPerTaskExecutor()) {
      var responses =
          IntStream.rangeClosed(1, tenants)
              .mapToObj(i -> threads.submit(() -> push("cap" + i, queue, partition)))
              .toList();
      for (var response : responses) {
        assertEquals(status, response.get());
      }
    }
  }

  /** Tenants PREFIX1 and so on, on a plan of that name; the key of each is {@code qk_SLUG}. */
  private static void provision(String prefix, int tenants) {
    sql(
        """
        WITH plan AS (
          INSERT INTO plans (code, cell_class, max_queues, max_retained_bytes)
          VALUES ('%1$s', 'shared', 5, 1000000) RETURNING id),
        tenant AS (
          INSERT INTO tenants (slug, name)
          SELECT '%1$s' || i, 'a tenant' FROM generate_series(1, %2$d) AS i RETURNING id, slug),
        cluster AS (
          INSERT INTO clusters (slug, tenant_id, cell_id, plan_id)
          SELECT tenant.slug, tenant.id, cells.id, plan.id FROM tenant, cells, plan RETURNING id, slug)
        INSERT INTO api_keys (cluster_id, name, key_hash, scopes)
        SELECT id, slug, encode(sha256(('qk_' || slug)::bytea), 'hex'), '{produce,read,admin}' FROM cluster\
        """
            .formatted(prefix, tenants));
  }

  private static void sql(String text) {
    STATE.execute("SET search_path = queen_proxy; " + text);
  }

  private int push(String slug, String queue, String partition) {
    var body =
        "{\"items\":[{\"queue\":\"%s\",\"partition\":\"%s\",\"payload\":1}]}"
            .formatted(queue, partition);
    return call(slug, "POST", "/api/v1/push").body(body).send().status();
  }

  private EdgeClient.Call call(String slug, String method, String path) {
    return new EdgeClient(proxy.port())
        .call(method, path)
        .host(slug + ".queen.test")
        .key("qk_" + slug);
  }

  private void awaitRounds(int more) {
    double rounds = metric("reconcile_rounds") + more;
    Await.until("rounds pass", DEADLINE, () -> metric("reconcile_rounds") >= rounds);
  }

  private double metric(String name) {
    return EdgeBench.metric(proxy, "queencell_proxy_" + name);
  }

  private String page(String query) {
    return new EdgeClient(proxy.adminPort())
        .get("/metrics/prometheus" + query)
        .host("x")
        .send()
        .text();
  }
}

package dev.queencell.proxy.limit;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import dev.queencell.proxy.EdgeBench;
import dev.queencell.proxy.EdgeClient;
import dev.queencell.proxy.ProxyMain;
import dev.queencell.proxy.RecordingBroker;
import dev.queencell.proxy.TenantState;
import dev.queencell.testsupport.Await;
import dev.queencell.testsupport.LoggedErrors;
import dev.queencell.testsupport.TestDatabase;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.concurrent.atomic.AtomicInteger;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.TestInfo;
import org.junit.jupiter.api.extension.RegisterExtension;
import org.junit.jupiter.api.io.TempDir;

/** Tests that proxies count themselves, and together enforce one quota of a tenant. */
class SharedLimitIT {
  private static final int PROXIES = 3;
  private static final int RESERVES_PER_BURST = 8;

  @RegisterExtension static final TestDatabase DATABASE = EdgeBench.stateDatabase();
  @RegisterExtension final LoggedErrors errors = LoggedErrors.failTheTest();

  private EdgeBench bench;
  private TenantState.Tenant tenant;
  private List<ProxyMain> proxies;

  @BeforeEach
  void start(TestInfo test) {
    bench = new EdgeBench(DATABASE, test);
    // A proxy that an earlier test has cut off could not leave.
    bench.changeUnannounced("DELETE FROM queen_proxy.proxies");
    tenant = bench.state.tenant("bench");
    proxies = new ArrayList<>();
  }

  @AfterEach
  void stop() {
    bench.close();
  }

  private void startProxies() {
    for (int i = 0; i < PROXIES; i++) {
      proxies.add(bench.proxy(Map.of()));
    }
    EdgeBench.awaitCount(PROXIES, proxies);
  }

  private int request(ProxyMain proxy) {
    return new EdgeClient(proxy.port()).get("/health").as(tenant).send().status();
  }

  /** How many of so many requests pass, spread over all proxies by many clients. */
  private int admitted(int clients, int each) throws Exception {
    var admitted = new AtomicInteger();
    var threads = new ArrayList<Thread>();
    for (int c = 0; c < clients; c++) {
      var proxy = proxies.get(c % PROXIES);
      threads.add(
          Thread.ofVirtual()
              .start(() -> {
                for (int i = 0; i < each; i++) {
                  if (request(proxy) == 200) {
                    admitted.incrementAndGet();
                  }
                }
              }));
    }
    for (var thread : threads) {
      thread.join();
    }
    return admitted.get();
  }

  @Test
  void togetherTheyAdmitWhatOneWouldAndNotOneMore() throws Exception {
    int burst = 240;
    startProxies();
    var round = roundWithoutFallback(burst);
    assertTrue(round.admitted() <= burst + round.seconds(), round::toString);
    int reserves = PROXIES * (burst / RESERVES_PER_BURST);
    assertTrue(round.admitted() >= burst - reserves, "at most a reserve each lies idle: " + round);
    assertTrue(round.calls() < round.admitted(), round::toString);
  }

  @Test
  void aProxySharesItsLimitsOnlyWhileAnotherRunsAlsoAtAnotherService() {
    bench.state.overrides(tenant, "{\"max_req_per_sec\": 1, \"req_burst\": 1000}");
    var first = bench.proxy(Map.of());
    proxies.add(first);
    assertEquals(200, request(first));
    assertEquals(0, sum("calls"));
    try (var service = TenantState.start(DATABASE);
        var second = bench.proxy(Map.of("QUEENCELL_STATE_URL", service.url().toString()))) {
      assertEquals(2, EdgeBench.metric(second, "queencell_proxy_replicas"), "before it serves");
      EdgeBench.awaitCount(2, proxies);
      assertEquals(200, request(first));
      assertTrue(sum("calls") > 0);
    }
    EdgeBench.awaitCount(1, proxies);
    var alone = new EdgeClient(first.port()).get("/health").as(tenant).send().header("ratelimit");
    assertTrue(alone.matches(".*;r=(999|1000);.*"), "the whole bucket is its own: " + alone);
  }

  @Test
  void aProxyThatWasKilledCountsOnceAfterItsRestart(@TempDir Path spool) {
    var settings = Map.of("QUEEN_PROXY_SPOOL_DIR", spool.toString());
    bench.proxy(settings);
    bench.changeUnannounced("CREATE TABLE public.killed AS TABLE queen_proxy.proxies");
    bench.closeProxies();
    // What a process leaves that had no time to say goodbye.
    bench.changeUnannounced(
        "INSERT INTO queen_proxy.proxies TABLE public.killed ON CONFLICT DO NOTHING");
    assertEquals(1, EdgeBench.metric(bench.proxy(settings), "queencell_proxy_replicas"));
  }

  @Test
  void aProxyThatIsCutOffKeepsItsNumberThroughARestart(@TempDir Path spool) {
    bench.proxy(Map.of());
    var settings = new TreeMap<>(Map.of("QUEEN_PROXY_SPOOL_DIR", spool.toString()));
    try (var service = TenantState.start(DATABASE)) {
      settings.put("QUEENCELL_STATE_URL", service.url().toString());
      assertEquals(200, request(bench.proxy(settings)));
      bench.closeProxies();
    }
    assertEquals(2, EdgeBench.metric(bench.proxy(settings), "queencell_proxy_replicas"));
  }

  private record Round(int admitted, double seconds, double calls) {}

  /** A proxy whose reservation returns late decides alone; a new tenant repeats that round. */
  private Round roundWithoutFallback(int burst) throws Exception {
    for (int i = 0; i < 5; i++) {
      tenant = bench.state.tenant("bench");
      bench.state.overrides(tenant, "{\"max_req_per_sec\": 1, \"req_burst\": " + burst + "}");
      double fallbacks = sum("fallbacks");
      double calls = sum("calls");
      long startNs = System.nanoTime();
      int admitted = admitted(24, 30);
      var round = new Round(admitted, (System.nanoTime() - startNs) / 1e9, sum("calls") - calls);
      if (sum("fallbacks") == fallbacks) {
        return round;
      }
    }
    throw new AssertionError("the proxies decided alone in every round");
  }

  private double sum(String counter) {
    return proxies.stream()
        .mapToDouble(proxy -> EdgeBench.metric(proxy, "queencell_proxy_shared_limit_" + counter))
        .sum();
  }

  @Test
  void afterAQuietTimeTheyExceedItByAtMostAReserveEach() throws Exception {
    int burst = 240;
    int perSecond = 400;
    bench.state.overrides(
        tenant, "{\"max_req_per_sec\": %d, \"req_burst\": %d}".formatted(perSecond, burst));
    startProxies();
    for (var proxy : proxies) {
      assertEquals(200, request(proxy), "each holds a reserve, and the bucket fills up again");
    }
    long startNs = System.nanoTime();
    int admitted = admitted(24, 60);
    double seconds = (System.nanoTime() - startNs) / 1e9;
    int most = burst + PROXIES * (burst / RESERVES_PER_BURST);
    assertTrue(admitted <= most + perSecond * seconds, admitted + " of 1440 in " + seconds + " s");
  }

  @Test
  void whatOneProxyLeavesIdleTheOthersGet() {
    int burst = 80;
    bench.state.overrides(tenant, "{\"max_req_per_sec\": 1, \"req_burst\": " + burst + "}");
    startProxies();
    assertEquals(200, request(proxies.get(0)));
    assertEquals(200, request(proxies.get(1)));
    var passed = new AtomicInteger(2);
    Await.until(
        "the third gets all the rest",
        () -> {
          passed.addAndGet(request(proxies.get(2)) == 200 ? 1 : 0);
          return passed.get() >= burst;
        });
  }

  @Test
  void whatOneProxyDeliversStopsThePushesOfAnother() {
    bench.state.overrides(tenant, "{\"max_msgs_per_sec\": 1, \"msgs_burst\": 100}");
    startProxies();
    bench.broker.respondWith((ctx, seen) ->
        RecordingBroker.json(ctx, 200, "{\"messages\":[" + "{},".repeat(499) + "{}]}"));
    var pop = new EdgeClient(proxies.get(0).port()).get("/api/v1/pop/queue/q").as(tenant).send();
    assertEquals(200, pop.status());
    Await.until(
        "the other proxy refuses",
        () ->
            new EdgeClient(proxies.get(1).port())
                    .post("/api/v1/push")
                    .as(tenant)
                    .body("{\"items\":[{\"queue\":\"q\",\"payload\":1}]}")
                    .send()
                    .status()
                == 429);
  }

  @Test
  @Tag(TenantState.OWN_PROCESS)
  void withoutTheTenantStateEachGoesByItsShareAndSettlesLater() throws Exception {
    int burst = 90;
    bench.state.overrides(tenant, "{\"max_req_per_sec\": 1, \"req_burst\": " + burst + "}");
    startProxies();
    for (var proxy : proxies) {
      assertEquals(200, request(proxy));
    }
    int reserves = PROXIES * (burst / RESERVES_PER_BURST);
    bench.state.process().pause();
    long startNs = System.nanoTime();
    int admitted;
    try {
      admitted = admitted(12, 40);
    } finally {
      bench.state.process().resume();
    }
    double seconds = (System.nanoTime() - startNs) / 1e9;
    // A share of the rate is at least one a second.
    assertTrue(
        admitted <= burst + reserves + PROXIES * seconds, admitted + " in " + seconds + " s");
    assertTrue(admitted >= burst / 2, "a share each still passes: " + admitted);
    double fallbacks = sum("fallbacks");
    assertTrue(fallbacks >= admitted - reserves, fallbacks + " counted");
    Await.until(
        "what passed is owed",
        () ->
            bench.number(
                    "SELECT count(*) FROM queen_proxy.quota_buckets WHERE cluster_id = '%s'"
                        .formatted(tenant.clusterId()))
                == 1);
    int again = admitted(3, 40);
    double later = (System.nanoTime() - startNs) / 1e9;
    assertTrue(
        admitted + again + PROXIES <= burst + reserves + later + burst,
        "in all %d in %s s".formatted(admitted + again, later));
  }
}

package dev.queencell.proxy;

import dev.queencell.platform.Settings;
import dev.queencell.platform.sql.DatabaseAddress;
import dev.queencell.testsupport.Await;
import dev.queencell.testsupport.JavaProcess;
import dev.queencell.testsupport.SharedService;
import dev.queencell.testsupport.TestDatabase;
import java.nio.file.Path;
import java.util.ArrayDeque;
import java.util.Deque;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.UUID;
import org.junit.jupiter.api.TestInfo;

/**
 * A test environment: the real tenant-state service, a fake broker that records requests, and any
 * number of proxies.
 */
public final class EdgeBench implements AutoCloseable {
  /** The real broker, for all tests that do not kill it. */
  public static final SharedService<JavaProcess> SHARED_BROKER = newBroker();

  private final TestDatabase database;
  public final TenantState state;
  public final RecordingBroker broker;
  private final Deque<ProxyMain> proxies = new ArrayDeque<>();

  public EdgeBench(TestDatabase database) {
    this(database, TenantState.start(database));
  }

  /** The same for a test that may have the tag {@link TenantState#OWN_PROCESS}. */
  public EdgeBench(TestDatabase database, TestInfo test) {
    this(
        database,
        test.getTags().contains(TenantState.OWN_PROCESS)
            ? TenantState.startProcess(database, 0)
            : TenantState.start(database));
  }

  private EdgeBench(TestDatabase database, TenantState state) {
    this.database = database;
    this.state = state;
    this.broker = new RecordingBroker(0);
    state.useBroker(broker.port());
  }

  /** A database for the tenant state, cloned from a migrated template. */
  public static TestDatabase stateDatabase() {
    return TestDatabase.migrated(
        "state",
        (url, user, password) ->
            dev.queencell.state.store.Database.open(new DatabaseAddress(url, user, password))
                .close());
  }

  /** The same for the real broker. */
  public static TestDatabase brokerDatabase() {
    return TestDatabase.migrated(
        "broker",
        (url, user, password) ->
            new dev.queencell.broker.storage.Database(new DatabaseAddress(url, user, password))
                .migrate());
  }

  /** The real broker with tenants, before its start. */
  public static JavaProcess.Launch brokerOn(TestDatabase messages) {
    // The default spool is named after the configured port, so all these brokers would share one.
    var spool = Path.of("target", "spools", UUID.randomUUID().toString()).toAbsolutePath();
    return JavaProcess.ofClass("dev.queencell.broker.BrokerMain")
        .env("PORT", "0")
        .env("FILE_BUFFER_DIR", spool.toString())
        .on(messages)
        .withTenants();
  }

  public static SharedService<JavaProcess> newBroker() {
    return new SharedService<>(brokerDatabase(), messages -> brokerOn(messages).start());
  }

  /** One more proxy, which waits only shortly for a broker. */
  public ProxyMain proxy(Map<String, String> settings) {
    return plainProxy(environment(settings));
  }

  /** One more proxy, with the product's own defaults. */
  public ProxyMain plainProxy(Map<String, String> settings) {
    var proxy = ProxyMain.start(ProxyConfig.read(new Settings(withAddresses(settings))));
    proxies.push(proxy);
    return proxy;
  }

  /** The settings of a proxy, to start it as a process. */
  public Map<String, String> environment(Map<String, String> settings) {
    var environment = withAddresses(settings);
    environment.putIfAbsent("QUEENCELL_PROXY_BROKER_WAIT_MS", "300");
    return environment;
  }

  private Map<String, String> withAddresses(Map<String, String> settings) {
    var environment = new TreeMap<>(settings);
    environment.putIfAbsent("QUEEN_PROXY_PORT", "0");
    environment.putIfAbsent("QUEENCELL_STATE_URL", state.url().toString());
    environment.putIfAbsent("QUEENCELL_EDGE_TOKEN", TenantState.EDGE_TOKEN);
    return environment;
  }

  /** A whole number from the tenant state's database. */
  public long number(String sql) {
    return database.number(sql);
  }

  /** Changes the tenant state's database without a word to the proxies. */
  public void changeUnannounced(String sql) {
    database.execute("BEGIN", "SET LOCAL queencell.announces = on", sql, "COMMIT");
  }

  /** What a tenant was billed so far, of one class. */
  public long metered(TenantState.Tenant tenant, String column, String opClass) {
    return number(
        "SELECT coalesce(sum(%s), 0) FROM queen_proxy.usage_minutes WHERE cluster_id = '%s' AND op_class = '%s'"
            .formatted(column, tenant.clusterId(), opClass));
  }

  public long refusals(TenantState.Tenant tenant, String reason) {
    return number(
        "SELECT coalesce(sum(amount), 0) FROM queen_proxy.tally_days WHERE cluster_id = '%s' AND name = 'refused_%s'"
            .formatted(tenant.clusterId(), reason));
  }

  /** The value of a gauge or counter of a proxy. */
  public static double metric(ProxyMain proxy, String nameAndLabels) {
    var text = new EdgeClient(proxy.adminPort()).get("/metrics/prometheus").host("x").send().text();
    return text.lines()
        .filter(line -> line.startsWith(nameAndLabels + " "))
        .mapToDouble(line -> Double.parseDouble(line.substring(nameAndLabels.length() + 1)))
        .sum();
  }

  /** Waits until each of these proxies counts so many. */
  public static void awaitCount(int count, List<ProxyMain> proxies) {
    Await.until(
        "each counts %d proxies".formatted(count),
        () -> proxies.stream().allMatch(one -> metric(one, "queencell_proxy_replicas") == count));
  }

  public void closeProxies() {
    while (!proxies.isEmpty()) {
      proxies.pop().close();
    }
  }

  @Override
  public void close() {
    broker.release();
    closeProxies();
    broker.close();
    state.close();
  }
}

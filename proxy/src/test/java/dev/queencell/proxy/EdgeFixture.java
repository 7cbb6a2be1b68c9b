package dev.queencell.proxy;

import static org.junit.jupiter.api.Assertions.assertEquals;

import dev.queencell.testsupport.LoggedErrors;
import dev.queencell.testsupport.TestDatabase;
import java.time.Duration;
import java.util.Map;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.TestInfo;
import org.junit.jupiter.api.extension.RegisterExtension;

/**
 * Base class that shares one {@link EdgeBench} among a class's tests, and gives each test its own
 * proxy.
 */
public abstract class EdgeFixture {
  public static final String ONE = "{\"items\":[{\"queue\":\"orders\",\"payload\":1}]}";

  @RegisterExtension public static final TestDatabase DATABASE = EdgeBench.stateDatabase();
  @RegisterExtension public final LoggedErrors errors = LoggedErrors.failTheTest();

  /** Shorter than the life of any cached entry: a change that arrives in time came by the feed. */
  public static final Duration BY_THE_FEED = Duration.ofSeconds(8);

  public static EdgeBench bench;
  public static TenantState state;
  public ProxyMain proxy;
  public EdgeClient client;

  /** Whose requests {@link #call} makes. */
  public TenantState.Tenant tenant;

  @BeforeAll
  static void startBench(TestInfo test) {
    bench = new EdgeBench(DATABASE, test);
    state = bench.state;
  }

  @AfterAll
  static void stopBench() {
    bench.close();
  }

  /** A proxy that stopped while the tenant state was away would still share the limits. */
  @BeforeEach
  void forgetEarlierProxies() {
    bench.changeUnannounced("DELETE FROM queen_proxy.proxies");
  }

  @AfterEach
  void stopProxies() {
    bench.broker.release();
    bench.closeProxies();
  }

  /** Replaces the proxy by one with these settings and the product's own defaults. */
  public void restart(Map<String, String> settings) {
    bench.closeProxies();
    proxy = bench.plainProxy(settings);
    client = new EdgeClient(proxy.port());
  }

  public EdgeClient.Call call(String method, String path) {
    return new EdgeClient(proxy.port()).call(method, path).as(tenant);
  }

  public EdgeClient.Response push(TenantState.Tenant whose, String body) {
    return client.post("/api/v1/push").as(whose).body(body).send();
  }

  public EdgeClient.Response get(TenantState.Tenant whose, String path) {
    return client.get(path).as(whose).send();
  }

  public static void assertRefused(int status, String code, EdgeClient.Response response) {
    assertEquals(status, response.status(), response::text);
    assertEquals(code, response.code());
    assertEquals("application/json", response.header("content-type"));
  }
}

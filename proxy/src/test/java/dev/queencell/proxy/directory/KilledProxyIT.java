package dev.queencell.proxy.directory;

import static org.junit.jupiter.api.Assertions.assertEquals;

import com.github.benmanes.caffeine.cache.Ticker;
import dev.queencell.proxy.EdgeBench;
import dev.queencell.proxy.EdgeClient;
import dev.queencell.proxy.TenantState;
import dev.queencell.proxy.upstream.HttpCalls;
import dev.queencell.testsupport.Await;
import dev.queencell.testsupport.JavaProcess;
import dev.queencell.testsupport.TestDatabase;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.util.Map;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.TestInfo;
import org.junit.jupiter.api.extension.RegisterExtension;
import org.junit.jupiter.api.io.TempDir;

/** Tests a proxy that is killed, while its successor can't reach the tenant-state service. */
@Tag(TenantState.OWN_PROCESS)
class KilledProxyIT {
  private static final String FILE = "directory.snapshot";

  @RegisterExtension static final TestDatabase DATABASE = EdgeBench.stateDatabase();
  @TempDir private Path folder;

  private EdgeBench bench;

  @BeforeEach
  void start(TestInfo test) {
    bench = new EdgeBench(DATABASE, test);
  }

  @AfterEach
  void stop() {
    bench.close();
  }

  @Test
  void whatItsFirstRequestsTaughtAProxyTheNextOneKnowsWithoutTheTenantState() throws Exception {
    var first = bench.state.tenant("bench");
    TenantState.Tenant second;
    try (var proxy = startProxy()) {
      assertEquals(200, status(proxy, first));
      Await.until("the first tenant is on disk", () -> isOnDisk(1));
      second = bench.state.tenant("bench");
      assertEquals(200, status(proxy, second));
      Await.until("the second one too", () -> isOnDisk(2));
      proxy.kill9();
    }
    bench.state.process().pause();
    try (var proxy = startProxy()) {
      assertEquals(200, status(proxy, first));
      assertEquals(200, status(proxy, second));
      var unknown = new TenantState.Tenant("unknown", "", "", "", first.key());
      assertEquals(502, status(proxy, unknown));
    } finally {
      bench.state.process().resume();
    }
  }

  /** True when so many tenants, with a key each, are in a copy of what is on disk. */
  private boolean isOnDisk(int tenants) {
    var times = new Directory.Times(0, TimeUnit.MINUTES.toMillis(10), 0);
    try (var calls = new HttpCalls()) {
      var client = new StateClient(calls, bench.state.url(), TenantState.EDGE_TOKEN);
      var copy = Files.createTempDirectory(folder, "copy");
      Files.copy(folder.resolve("spool/" + FILE), copy.resolve(FILE));
      var known = new Directory(client, times, Ticker.systemTicker());
      try (var _ = new Snapshot(copy, TenantState.EDGE_TOKEN, known)) {
        known.recall();
        return known.keys() == tenants && known.clusters() == tenants;
      }
    } catch (NoSuchFileException e) {
      return false;
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
  }

  private JavaProcess startProxy() {
    return JavaProcess.ofClass("dev.queencell.proxy.ProxyMain")
        .env(bench.environment(Map.of("QUEEN_PROXY_SPOOL_DIR", folder.resolve("spool").toString())))
        .start();
  }

  private static int status(JavaProcess proxy, TenantState.Tenant tenant) {
    return new EdgeClient(proxy.awaitReady().getPort())
        .get("/api/v1/resources/queues")
        .as(tenant)
        .send()
        .status();
  }
}

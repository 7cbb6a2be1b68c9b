package dev.queencell.endtoend;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.Map;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.Consumer;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;
import org.junit.jupiter.api.io.TempDir;
import tools.jackson.databind.JsonNode;
import tools.jackson.databind.json.JsonMapper;

/**
 * A measured point in small, through the proxy, with one process of the cell killed in the middle.
 * The loader judges: nothing missing, nothing at the wrong tenant, every duplicate explained.
 */
class CellCrashIT {
  /** The pushes of 40 s fit into the loader's 4,096 at once, so a long restart sheds none. */
  private static final int RATE = 100;

  private static final int MESSAGES_AROUND_THE_FAULT = RATE;
  private static final int SHORT_LEASE_SECONDS = 4;
  private static final int LEASE_SECONDS_BEYOND_A_RESTART = 30;
  private static final Duration RUN_DEADLINE = Duration.ofMinutes(3);

  @RegisterExtension final SharedCell shared = new SharedCell(Map.of());
  @TempDir Path folder;

  @Test
  void aRestartOfTheBrokerFailsNoRequestAndTheLatencyCountsTheWait() throws Exception {
    var awayMs = new AtomicLong();
    var record =
        judge(
            "restart",
            LEASE_SECONDS_BEYOND_A_RESTART,
            cell -> {
              cell.broker.terminate();
              cell.broker.exitCode(RUN_DEADLINE);
              long gone = System.nanoTime();
              cell.startBroker();
              awayMs.set((System.nanoTime() - gone) / 1_000_000);
            });
    assertEquals("PASS", record.path("verdict").stringValue());
    assertEquals("{}", record.path("errors").toString());
    assertEquals(0, record.at("/totals/pushFailed").longValue());
    assertEquals(record.at("/totals/offered"), record.at("/totals/accepted"));
    double longestMs = record.at("/pushLatencyMs/max").doubleValue();
    assertTrue(
        longestMs > awayMs.get() / 2.0,
        "%.0f ms at most, though the broker was away for %s".formatted(longestMs, awayMs));
  }

  @Test
  void aPointSurvivesTheDeathOfTheBroker() throws Exception {
    judge(
        "broker",
        SHORT_LEASE_SECONDS,
        cell -> {
          cell.broker.kill9();
          cell.startBroker();
        });
  }

  @Test
  void aPointSurvivesTheDeathOfTheProxy() throws Exception {
    judge(
        "proxy",
        SHORT_LEASE_SECONDS,
        cell -> {
          cell.proxy.kill9();
          cell.startProxy();
        });
  }

  @Test
  void aPointSurvivesTheDeathOfPostgres() throws Exception {
    judge(
        "postgres",
        SHORT_LEASE_SECONDS,
        cell -> {
          cell.messages.kill9();
          cell.messages.start();
        });
  }

  private JsonNode judge(String name, int leaseSeconds, Consumer<CellProcesses> fault)
      throws Exception {
    var cell = shared.get();
    var tenants = folder.resolve("tenants.json");
    cell.provision(2, tenants);
    var run =
        cell.load(
            ("-mode cloud -target proxy -shared-queue -partitions 2 -consumers-per-tenant 2"
                    + " -pop-batch 20 -pop-wait -pop-timeout 1000 -duration 600 -drain 60 -report 1"
                    + " -rate %d -lease-time %d -url %s -tenants-file %s -out %s -run-id %s")
                .formatted(RATE, leaseSeconds, cell.proxyUrl(), tenants, folder, name));
    cell.awaitPushes(run, MESSAGES_AROUND_THE_FAULT);
    fault.accept(cell);
    cell.awaitPushes(run, MESSAGES_AROUND_THE_FAULT);
    assertEquals(0, run.finish(), run::output);
    var record = JsonMapper.shared().readTree(Files.readAllBytes(folder.resolve(name + ".json")));
    assertTrue(record.path("verdict").stringValue().startsWith("PASS"), run::output);
    assertEquals(0, record.path("missing").longValue(), run::output);
    assertEquals(0, record.path("crossTenant").longValue(), run::output);
    assertTrue(record.path("deliveredPerSec").doubleValue() > 0, run::output);
    return record;
  }
}

package dev.queencell.endtoend;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import dev.queencell.testsupport.ApiClient;
import dev.queencell.testsupport.Await;
import dev.queencell.testsupport.Breadth;
import dev.queencell.testsupport.RunsAlone;
import java.net.URI;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.Executors;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.Consumer;
import java.util.function.LongSupplier;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;
import org.junit.jupiter.api.io.TempDir;
import tools.jackson.databind.JsonNode;
import tools.jackson.databind.json.JsonMapper;

/**
 * Runs a small load test through the proxy, and kills one process of the cell in the middle. The
 * loader verifies that nothing is missing or at the wrong tenant, and that every duplicate is
 * explained.
 */
@Breadth
class CellCrashIT {
  /** The pushes of 40 s fit into the loader's 4,096 at once, so a long restart sheds none. */
  private static final int RATE = 100;

  private static final int MESSAGES_AROUND_THE_FAULT = RATE;
  private static final int PRODUCERS = 32;
  private static final int SHORT_LEASE_SECONDS = 4;
  private static final int LEASE_SECONDS_BEYOND_A_RESTART = 30;
  private static final Duration RUN_DEADLINE = Duration.ofMinutes(3);

  @RegisterExtension final SharedCell shared = new SharedCell(Map.of());
  @TempDir Path folder;

  @Test
  @RunsAlone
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

  /** The new broker must start before the deadline of the pushes that wait for it. */
  @Test
  @RunsAlone
  void aPointSurvivesTheDeathOfTheBroker() throws Exception {
    judge("broker", SHORT_LEASE_SECONDS, this::killTheBrokerUnderPushesWithoutIds);
  }

  /** Each push has an item for a queue with a deduplication window, and one for a queue without. */
  private void killTheBrokerUnderPushesWithoutIds(CellProcesses cell) {
    var push =
        "{\"items\":[{\"queue\":\"plain\",\"payload\":1},{\"queue\":\"bare\",\"payload\":2}]}";
    var stored = new AtomicLong();
    var goesOn = new AtomicBoolean(true);
    var failures = new ConcurrentLinkedQueue<String>();
    try (var proxy = new ApiClient(URI.create(cell.proxyUrl()))) {
      var key =
          JsonMapper.shared()
              .readTree(folder.resolve("tenants.json"))
              .at("/0/apiKey")
              .stringValue();
      var tenant = proxy.withBearer(key);
      var bare =
          tenant
              .post("configure", "{\"queue\":\"bare\",\"options\":{\"dedupWindowSeconds\":0}}")
              .body();
      assertTrue(bare.contains("\"dedupWindowSeconds\":0"), bare);
      try (var producers = Executors.newVirtualThreadPerTaskExecutor()) {
        for (int i = 0; i < PRODUCERS; i++) {
          producers.execute(() -> {
            while (goesOn.get() && failures.isEmpty()) {
              var response = tenant.post("push", push).body();
              if (response.matches("(.*\"status\":\"(queued|buffered)\"){2}.*")) {
                stored.incrementAndGet();
              } else {
                failures.add(response);
              }
            }
          });
        }
        try {
          Await.until("pushes flow", () -> stored.get() > 10 * PRODUCERS || !failures.isEmpty());
          cell.broker.kill9();
        } finally {
          goesOn.set(false);
        }
        cell.startBroker();
      }
      assertEquals("[]", failures.toString());
      for (var queue : List.of("plain", "bare")) {
        LongSupplier total =
            () ->
                JsonMapper.shared()
                    .readTree(tenant.send("GET", "resources/queues/" + queue, "").body())
                    .at("/partitions/0/stats/total")
                    .asLong(0);
        Await.until("the spool is stored", () -> total.getAsLong() >= stored.get());
        assertEquals(stored.get(), total.getAsLong(), queue);
      }
    }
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

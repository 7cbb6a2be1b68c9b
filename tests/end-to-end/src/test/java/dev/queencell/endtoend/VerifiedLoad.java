package dev.queencell.endtoend;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import dev.queencell.testsupport.Await;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import tools.jackson.databind.JsonNode;
import tools.jackson.databind.json.JsonMapper;

/**
 * The loader's traffic of two new tenants through the proxy, with the same names in both, and its
 * account of every message. It runs until {@link #finish}, and waits for a cell of any speed.
 */
final class VerifiedLoad {
  static final int CONSUMERS = 2;
  static final int POP_BATCH = 20;

  private static final int MESSAGES_OF_A_STEP = 25;
  private static final Duration DEADLINE = Duration.ofMinutes(3);

  /** The loader's entries, each with {@code cluster}, {@code clusterId} and {@code apiKey}. */
  final List<JsonNode> tenants;

  private final CellProcesses cell;
  private final Path folder;
  private final RunningLoad run;

  /** Returns when messages flow. The cell needs {@link CellProcesses#SHARED_HOST}. */
  VerifiedLoad(CellProcesses cell, Path folder, int leaseSeconds) {
    this.cell = cell;
    this.folder = folder;
    var file = folder.resolve("tenants.json");
    cell.provision(2, file);
    tenants = JsonMapper.shared().readTree(file).valueStream().toList();
    // With few pushes in flight, the loader sheds what a slow machine can't take.
    run =
        cell.load(
            ("-mode cloud -target proxy -queue orders -partitions 4 -rate 100 -max-inflight 128"
                    + " -pop-wait -pop-timeout 1000 -timeout 180000 -duration 3600 -drain 120"
                    + " -completed-retention 3600 -run-id load -consumers-per-tenant %d"
                    + " -pop-batch %d -lease-time %d -url %s -tenants-file %s -out %s")
                .formatted(CONSUMERS, POP_BATCH, leaseSeconds, cell.proxyUrl(), file, folder));
    awaitFlow("the start");
  }

  /** Takes a step, such as a kill and a start, and waits until messages flow again. */
  void survives(String name, Runnable step) {
    try {
      step.run();
    } catch (AssertionError | RuntimeException e) {
      throw new AssertionError(name + ": " + e.getMessage(), e);
    }
    awaitFlow(name);
  }

  /** Waits until each tenant has completed messages that it had not yet pushed at the call. */
  private void awaitFlow(String after) {
    var wanted = tenants.stream().map(tenant -> stored(tenant) + MESSAGES_OF_A_STEP).toList();
    for (int i = 0; i < tenants.size(); i++) {
      var tenant = tenants.get(i);
      long count = wanted.get(i);
      Await.value(
          "messages flow after " + after,
          DEADLINE,
          () -> totals(tenant),
          totals -> totals.get("total").asLong() - totals.get("pending").asLong() >= count);
    }
  }

  /** The messages that a tenant has stored, on whichever broker serves it. */
  long stored(JsonNode tenant) {
    return totals(tenant).get("total").asLong();
  }

  private JsonNode totals(JsonNode tenant) {
    var client = cell.client(cell.proxyUrl()).withBearer(tenant.get("apiKey").asString());
    return Await.value(
            "the queue's totals are served",
            DEADLINE,
            () -> client.get("resources/queues/orders"),
            response -> response.status() == 200)
        .json()
        .get("totals");
  }

  /**
   * Ends the load, and returns its record. No accepted message may be missing, stuck, changed or at
   * the other tenant, and lost responses must explain every duplicate.
   */
  JsonNode finish() {
    assertTrue(run.isRunning(), run::output);
    assertEquals(0, run.finish(), run::output);
    var record = JsonMapper.shared().readTree(folder.resolve("load.json"));
    assertEquals("PASS", record.get("verdict").asString(), run::output);
    assertNone(record, "/missing", "/backlog", "/crossTenant");
    return record;
  }

  /** The same for a load in which no request may have failed: each message came once, in order. */
  JsonNode finishUndisturbed() {
    var record = finish();
    assertEquals("{}", record.get("errors").toString(), run::output);
    assertNone(record, "/totals/pushFailed", "/duplicate", "/extra", "/orderViolations");
    var totals = record.get("totals");
    assertEquals(
        totals.get("offered").asLong() - totals.get("shed").asLong(),
        totals.get("accepted").asLong(),
        run::output);
    return record;
  }

  private void assertNone(JsonNode record, String... counts) {
    for (var count : counts) {
      assertEquals(0, record.requiredAt(count).asLong(), () -> count + "\n" + run.output());
    }
  }
}

package dev.queencell.endtoend;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;
import org.junit.jupiter.api.io.TempDir;
import tools.jackson.databind.JsonNode;
import tools.jackson.databind.json.JsonMapper;

/**
 * Compares each tenant's metered totals with the load generator's own counts. They must be equal
 * after kills of the tenant-state service and orderly stops of the proxy. {@link CellCrashIT} kills
 * the proxy.
 */
class MeteredTotalsIT {
  private static final int TENANTS = 2;
  private static final int CONSUMERS = 2;
  private static final int POP_BATCH = 20;
  private static final int STEP_MESSAGES = 50;

  @RegisterExtension final SharedCell shared = new SharedCell(Map.of());
  @TempDir Path folder;
  private CellProcesses cell;
  private Path file;
  private RunningLoad run;

  private List<JsonNode> start() throws IOException {
    cell = shared.get();
    file = folder.resolve("tenants.json");
    cell.provision(TENANTS, file);
    var tenants = new ArrayList<JsonNode>();
    JsonMapper.shared().readTree(Files.readAllBytes(file)).forEach(tenants::add);
    return tenants;
  }

  @Test
  void theTotalsAreEqualThoughTheTenantStateIsKilledAndTheProxyRestarted() throws Exception {
    var tenants = start();
    run = load("equal");
    flow();
    cell.state.kill9();
    flow();
    cell.startState();
    flow();
    cell.state.kill9();
    cell.stopProxy();
    // The next one starts without a tenant state, with what its predecessor knew and counted.
    cell.startProxy();
    flow();
    cell.startState();
    flow();
    var told = record("equal");
    cell.stopProxy();
    assertEquals(List.of(), cell.spooled());
    for (int t = 0; t < TENANTS; t++) {
      var counted = told.get(t);
      assertTrue(counted.get("accepted").longValue() > STEP_MESSAGES, counted::toString);
      assertEquals(Metered.told(counted), metered(tenants.get(t)), counted::toString);
    }
  }

  private void flow() {
    cell.awaitPushes(run, STEP_MESSAGES);
  }

  private Metered metered(JsonNode tenant) {
    return Metered.of(cell, tenant.get("clusterId").stringValue());
  }

  /** Few pushes are in flight, so a slow machine sheds load before a request can time out. */
  private RunningLoad load(String name) {
    return cell.load(
        ("-mode cloud -target proxy -shared-queue -partitions 2 -rate 150 -consumers-per-tenant %d"
                + " -pop-batch %d -pop-wait -pop-timeout 1000 -lease-time 2 -duration 600 -drain 60"
                + " -max-inflight 32 -report 1 -url %s -tenants-file %s -out %s -run-id %s")
            .formatted(CONSUMERS, POP_BATCH, cell.proxyUrl(), file, folder, name));
  }

  /** The accounts of a run that passed. */
  private JsonNode record(String name) throws IOException {
    assertEquals(0, run.finish(), run::output);
    return JsonMapper.shared()
        .readTree(Files.readAllBytes(folder.resolve(name + ".json")))
        .get("tenants");
  }
}

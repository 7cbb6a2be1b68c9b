package dev.queencell.state.features.billing;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import dev.queencell.api.plan.PlanLimit;
import dev.queencell.platform.Json;
import dev.queencell.state.RunningState;
import dev.queencell.state.StateClient;
import dev.queencell.state.StateSchema;
import dev.queencell.state.policy.Features;
import dev.queencell.testsupport.LoggedErrors;
import dev.queencell.testsupport.TestDatabase;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Instant;
import java.time.temporal.ChronoUnit;
import java.util.List;
import java.util.Map;
import java.util.UUID;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;
import tools.jackson.databind.JsonNode;

/**
 * Tests the built-in plans, the plan details that an API key can read, and the operator's billing
 * lists and export.
 */
class BillingIT {
  private static final Map<String, Long> UNITS =
      Map.of("KiB", 1L << 10, "MiB", 1L << 20, "GiB", 1L << 30, "hours", 3_600L, "days", 86_400L);

  @RegisterExtension static final TestDatabase DATABASE = StateSchema.migrated();
  @RegisterExtension final LoggedErrors errors = LoggedErrors.failTheTest();
  private RunningState state;
  private StateClient client;

  @BeforeEach
  void start() throws Exception {
    state = RunningState.start(DATABASE, Map.of());
    client = state.client();
  }

  @AfterEach
  void stop() {
    state.close();
  }

  @Test
  void theManualsTableGivesEveryTermOfTheStockPlans() throws Exception {
    var page = Files.readString(Path.of("../docs/developers/limits.md"));
    var rows =
        page.substring(page.indexOf("| limit or feature |"))
            .lines()
            .takeWhile(line -> !line.isEmpty())
            .map(line -> List.of(line.replace("`", "").substring(2).split(" \\| ?", -1)))
            .toList();
    var plans =
        client
            .get("/api/cp/plans")
            .body()
            .get("plans")
            .valueStream()
            .filter(plan -> !plan.get("code").stringValue().equals("bench"))
            .toList();
    assertEquals(4, plans.size());
    for (var plan : plans) {
      int column = rows.getFirst().indexOf(plan.get("code").stringValue());
      for (var term :
          Stream.concat(PlanLimit.columns().stream(), Features.NAMES.stream()).toList()) {
        var row = rows.stream().filter(cells -> cells.getFirst().equals(term)).findFirst();
        var stored =
            plan.has(term)
                ? plan.get(term).toString()
                : plan.at("/features/" + term).asBoolean(false) ? "on" : "off";
        assertEquals(stored, plain(row.orElseThrow().get(column)), term);
      }
    }
  }

  private static String plain(String cell) {
    var words = cell.replace(",", "").replace("unlimited", "null").split(" ", -1);
    return words.length == 1
        ? words[0]
        : Long.toString(Long.parseLong(words[0]) * UNITS.get(words[1]));
  }

  @ParameterizedTest
  @ValueSource(strings = {"V8__plans_and_billing.sql", "V20__stock_partitions.sql"})
  void aDatabaseThatKnowsACellKeepsItsPlans(String file) throws Exception {
    var migration =
        Files.readString(Path.of("src/main/resources/dev/queencell/state/schema", file));
    state.execute("UPDATE queen_proxy.plans SET max_partitions_per_queue = 8");
    state.execute(
        "SET search_path = queen_proxy; " + migration.substring(0, migration.indexOf(';')));
    assertEquals(8, state.count("SELECT max(max_partitions_per_queue) FROM queen_proxy.plans"));
  }

  @Test
  void anUpgradeRaisesOnlyThePartitionLimitsThatNobodyHasSet() throws Exception {
    state.execute(
        "UPDATE queen_proxy.plans SET max_partitions_per_queue = 200, max_message_groups = 2000");
    assertEquals(
        200,
        client
            .put(
                "/api/cp/plans/pro",
                "{\"max_partitions_per_queue\":5000,\"max_message_groups\":20000}")
            .status());

    state.execute(
        "SET search_path = queen_proxy; "
            + Files.readString(
                Path.of(
                    "src/main/resources/dev/queencell/state/schema/V29__backlog_by_storage.sql")));

    for (var limit : List.of("max_partitions_per_queue", "max_message_groups")) {
      var raised = "SELECT count(*) FROM queen_proxy.plans WHERE " + limit + " = 1000000000";
      assertEquals(1, state.count(raised));
      assertEquals(1, state.count(raised + " AND code = 'free'"));
    }
  }

  @Test
  void anUpgradeSetsNoDefaultRetention() throws Exception {
    state.execute(
        "SET search_path = queen_proxy; ALTER TABLE plans DROP default_retention_seconds;"
            + " ALTER TABLE storage_states DROP holdings;"
            + Files.readString(
                Path.of(
                    "src/main/resources/dev/queencell/state/schema/V12__default_retention.sql")));
    assertEquals(0, state.count("SELECT count(default_retention_seconds) FROM queen_proxy.plans"));
  }

  @Test
  void theExportHasDeletedTenantsAndNoFormula() {
    var gone =
        client
            .post(
                "/api/cp/bootstrap",
                "{\"tenant_slug\":\"gone\",\"plan\":\"pro\",\"tenant_name\":\"=1+1;@a,\\\"b\"}")
            .text("cluster_id");
    state.tenant("stays");
    push(gone);
    client.put("/api/cp/tenants/gone/status", "{\"status\":\"deleting\"}");
    assertEquals(200, client.delete("/api/cp/tenants/gone?force=true").status());

    var first = client.get("/api/cp/usage?rows=1");
    var csv =
        first.text("csv")
            + client.get("/api/cp/usage?after=" + first.text("next_after")).text("csv");
    assertEquals(3, csv.lines().count(), csv);
    assertTrue(csv.contains(",gone,\"'=1+1;'@a,\"\"b\",gone," + gone + ",pro,2"), csv);
    assertTrue(csv.contains("Z,7,1,70,5,0,0,0,0,,pro:"), csv);
    assertEquals(1, client.get("/api/cp/usage?month=2020-01").text("csv").lines().count());
  }

  @Test
  void theExportCountsEachDayForThePlanAtItsEnd() throws Exception {
    var cluster = state.tenant("acme");
    client.put("/api/cp/clusters/" + cluster + "/plan", "{\"plan\": \"free\"}");
    state.execute(
        """
        UPDATE queen_proxy.clusters SET created_at = '2024-02-03 23:00Z';
        INSERT INTO queen_proxy.operations (at, cluster_id, actor, action, meta)
        SELECT at::timestamptz, '%s', 'control_plane', 'plan_assigned', jsonb_build_object('from', code)
        FROM (VALUES ('2024-02-10 12:00Z', 'dev'), ('2024-02-20 00:00Z', 'pro'),
                     ('2024-02-28 08:00Z', 'dev'), ('2024-04-01 00:00Z', 'free')) AS changes (at, code)
        """
            .formatted(cluster));

    var february = client.get("/api/cp/usage?month=2024-02").text("csv");
    assertTrue(february.contains(cluster + ",free,"), february);
    assertTrue(february.endsWith(",\"dev:15 pro:10 free:2\"\r\n"), february);
    var march = client.get("/api/cp/usage?month=2024-03").text("csv");
    assertTrue(march.endsWith(",free:31\r\n"), march);
  }

  @Test
  void storageIsAnnouncedOnceForEachLevel() throws Exception {
    var cluster = state.tenant("acme");
    state.override(cluster, "{\"max_retained_bytes\":100}");
    for (int bytes : List.of(79, 80, 10, 90, 101, 10, 101, 85)) {
      var report = Json.object().put("retained_bytes", bytes).put("full", bytes > 100);
      assertEquals(200, state.client().report(cluster, report).status());
    }
    assertEquals(
        "cluster_storage_quota_warning 80,cluster_storage_quota_blocked 101",
        state.text(
            "SELECT string_agg(kind || ' ' || (payload ->> 'retained_bytes'), ',' ORDER BY"
                + " created_at) FROM queen_proxy.outbox"));
  }

  @Test
  void listsFindTheIdle() throws Exception {
    push(state.tenant("busy"));
    state.tenant("idle");
    state.execute("UPDATE queen_proxy.tenants SET created_at = now() - interval '40 days'");
    state.execute("UPDATE queen_proxy.clusters SET created_at = now() - interval '40 days'");
    assertEquals(List.of("idle"), read("tenants?idle_days=30").findValuesAsString("slug"));
    assertEquals(List.of("idle"), read("standings?idle_days=30").findValuesAsString("tenant"));
    assertEquals(List.of(), read("tenants?idle_days=41").findValuesAsString("slug"));
    assertTrue(read("tenants").at("/tenants/0/last_activity_at").isString());
    assertFalse(read("tenants").at("/tenants/1/last_activity_at").isString());
  }

  private JsonNode read(String path) {
    var response = client.get("/api/cp/" + path);
    assertEquals(200, response.status(), response::toString);
    return response.body();
  }

  private void push(String cluster) {
    var minute = Instant.now().truncatedTo(ChronoUnit.MINUTES).toString();
    state.usage(UUID.randomUUID(), List.of(RunningState.row(cluster, minute, "push", 7)));
  }
}

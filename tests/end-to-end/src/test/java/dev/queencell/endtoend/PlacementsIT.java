package dev.queencell.endtoend;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertNotEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import dev.queencell.testsupport.ApiClient;
import dev.queencell.testsupport.ApiRequest;
import dev.queencell.testsupport.Await;
import dev.queencell.testsupport.Ports;
import java.nio.file.Path;
import java.sql.SQLException;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Tests draining a cell, and checking where the clusters' data is, on "bench" and "second". */
class PlacementsIT {
  @TempDir static Path folder;
  private static CellProcesses cell;
  private static String secondUrl;

  @BeforeAll
  static void start() throws Exception {
    cell = new CellProcesses(folder, CellProcesses.SHARED_HOST, Map.of());
    secondUrl = cell.addCell("second");
  }

  @AfterAll
  static void stop() {
    cell.close();
  }

  private static void sql(String database, String text) throws SQLException {
    try (var session = cell.messages.dataSource(database).getConnection();
        var statement = session.createStatement()) {
      statement.execute(text);
    }
  }

  private static void assertSays(String words, int status, String text) {
    var said = cell.tenantCommand(words);
    assertTrue(said.startsWith(status + " ") && said.contains(text), said);
  }

  private static String cellOf(String cluster) {
    return cell.control("GET", "/api/cp/clusters/" + cluster, "").get("cell").asString();
  }

  @Test
  void aDrainGoesOnPastAClusterThatCannotMoveAndASecondRunEndsIt() {
    cell.newTenant("fleeting", "second")
        .postOk("ephemeral/configure", "{'queue':'e','options':{}}");
    var plain = cell.newTenant("plain", "second");
    plain.push("orders", "p", "kept");

    assertSays("drain second", 1, "cell second is not empty (clusters: 1,");
    assertEquals(List.of("second", "bench"), List.of(cellOf("fleeting"), cellOf("plain")));
    assertSays("create late", 0, "");
    assertEquals("bench", cellOf("late"));
    assertSays("cell second --remove", 1, "still has clusters, such as fleeting");

    assertSays("drain second --drop-ephemeral", 0, "back up every cell, and stop this one");
    assertSays("cell second --remove", 0, "cell second is removed");
    assertSays("drain bench", 1, "is the only cell");
    assertEquals(List.of("kept"), plain.take("orders"));

    assertSays("cell second " + secondUrl, 0, "cell second is at");
    var removed = cell.control("GET", "/api/cp/cells", "").get("removed");
    assertFalse(removed.toString().contains("second"));
  }

  @Test
  void aRehearsalServesOnlyItsOwnClustersAndCallsNoTarget() {
    var near = cell.newTenant("near", "bench");
    var far = cell.newTenant("far", "second");
    far.push("orders", "p", "kept");
    var settings = new HashMap<>(CellProcesses.SHARED_HOST);
    settings.putAll(Map.of("QUEENCELL_REHEARSAL", "1", "QUEENCELL_PROXY_TARGETS", "trusted"));
    cell.restartState(Map.of("QUEENCELL_REHEARSAL", "1", "QUEENCELL_BROKER_URL", cell.brokerUrl()));
    cell.restartProxy(settings);
    try {
      near.push("orders", "p", "rehearsed");
      assertEquals("rehearsal", refusal(far, ApiRequest.get("/api/v1/pop/queue/orders")));
      var target = new ApiRequest("PUT", "/api/v1/resources/queues/orders/target", "{}");
      assertEquals("targets_off", refusal(near, target));
      assertSays("delete far --yes", 1, "this is a rehearsal, which leaves cell second alone");
      var visitor = near.send(ApiRequest.get("/console/visitor")).ok();
      assertTrue(visitor.get("isRehearsal").asBoolean());
    } finally {
      cell.restartState(Map.of());
      cell.restartProxy(CellProcesses.SHARED_HOST);
    }
    Await.until(
        "the other cell's cluster is served",
        () -> refusal(far, ApiRequest.get("/api/v1/resources/queues")).isEmpty());
    assertEquals(List.of("kept"), far.take("orders"));
    assertSays("move far bench", 0, "");
  }

  private static String refusal(ApiClient tenant, ApiRequest request) {
    return tenant.send(request).json().path("code").asString("");
  }

  @Test
  void aCellThatIsDownGetsNoClusterAndCanBeRemoved() {
    cell.newTenant("hopeful", "bench").push("orders", "p", "kept");
    cell.tenantCommand("cell dead http://127.0.0.1:%d --capacity 9000".formatted(Ports.free()));
    assertSays("create fresh", 0, "");
    assertNotEquals("dead", cellOf("fresh"));
    assertSays("delete fresh --yes", 0, "");

    assertSays("move hopeful dead", 1, "stays on cell bench");
    assertSays("cell dead --remove", 0, "is removed");
    assertEquals(
        "undone", cell.control("GET", "/api/cp/clusters/hopeful/move", "").get("state").asString());
  }

  @Test
  void neitherCommandOfTheCheckTouchesAClustersPresentData() {
    var tenant = cell.newTenant("settled", "bench");
    tenant.push("orders", "p", "kept");

    assertSays("repoint settled second", 1, "is on cell bench, not on cell second");
    assertSays("delete-stale settled bench --yes", 1, "may have the present data");
    assertSays("delete-stale settled second --yes", 0, "has no copy");
    assertSays("repoint settled bench", 0, "is on cell bench");
    assertEquals(List.of("kept"), tenant.take("orders"));
  }

  @Test
  void theCheckListsEachUnknownTenantOnceOverSeveralPagesAndFailsForASilentCell() throws Exception {
    var strangers =
        """
        INSERT INTO queen.ephemeral_queues (tenant, name, options)
        SELECT md5(n::text)::uuid, 'e', '{}' FROM generate_series(%d, %d) n\
        """;
    sql("postgres", strangers.formatted(1, 2_100));
    sql("second", strangers.formatted(2_001, 6_500));

    var listed = new ArrayList<String>();
    for (var query = ""; query != null; ) {
      var page = cell.control("GET", "/api/cp/placements" + query, "");
      page.get("unknown").forEach(row -> listed.add(row.toString()));
      query = page.hasNonNull("next_from") ? "?from=" + page.get("next_from").asString() : null;
    }
    assertEquals(List.of(6_600, 6_600), List.of(listed.size(), Set.copyOf(listed).size()));
    assertSays("cells --check", 0, "which the tenant state does not know");

    cell.tenantCommand("cell silent http://127.0.0.1:%d --capacity 0".formatted(Ports.free()));
    assertSays("cells --check", 1, "the check has failed");
    assertSays("cell silent --remove", 0, "is removed");
  }
}

package dev.queencell.state;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import dev.queencell.api.plan.Holdings;
import dev.queencell.platform.Json;
import dev.queencell.testsupport.TestDatabase;
import java.nio.file.Files;
import java.nio.file.Path;
import java.sql.SQLException;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/**
 * Tests an upgrade after which the same data counts more towards the storage quota, on clusters
 * with a quota of 1,000 bytes.
 */
class StorageRecountIT {
  private static final Path MIGRATION =
      Path.of("src/main/resources/dev/queencell/state/schema/V16__storage_recount.sql");

  @RegisterExtension static final TestDatabase DATABASE = StateSchema.migrated();

  private static RunningState state;

  @BeforeAll
  static void start() throws Exception {
    state = RunningState.start(DATABASE, Map.of());
  }

  @AfterAll
  static void stop() {
    state.close();
  }

  @ParameterizedTest
  @CsvSource({
    "fifth, 200, 6400, 12800, false",
    "nearly-full, 950, 1900, 2000, false",
    "never-measured, , 3000, 6000, false",
    "small, 10, 320, 1000, false",
    "unchanged, 900, 900, 1000, false",
    "blocked, 1200, 2400, 1000, true"
  })
  void theQuotaRisesOnceForAClusterThatWasWithinIt(
      String slug, Long formerBytes, long bytes, long quota, boolean isBlocked) throws Exception {
    var cluster = upgraded(slug, formerBytes);
    assertEquals(isBlocked, blocksAt(cluster, bytes));
    assertEquals(quota, quotaOf(cluster));
    assertEquals(quota > 1000 ? 1 : 0, raises(cluster));
    assertTrue(blocksAt(cluster, quota + 1));
  }

  @Test
  void aClusterThatWasMeasuredByThePresentRulesKeepsItsQuota() throws Exception {
    var cluster = upgraded("present", 100L);
    blocksAt(cluster, 200);
    migrate();
    assertTrue(blocksAt(cluster, 1001));
  }

  @Test
  void proxiesAreNotifiedUntilTheFirstMeasurement() throws Exception {
    var cluster = upgraded("waiting", 10L);
    var path = "/api/edge/clusters/by-id/" + cluster;
    assertTrue(state.edge("GET", path, null).body().path("awaits_recount").asBoolean(false));
    blocksAt(cluster, 20);
    assertFalse(state.edge("GET", path, null).body().has("awaits_recount"));
  }

  @Test
  void aLargerPlanReplacesTheRaisedQuota() throws Exception {
    var cluster = upgraded("growing", 200L);
    blocksAt(cluster, 6400);
    state.client().put("/api/cp/clusters/" + cluster + "/plan", "{\"plan\": \"pro\"}");
    assertEquals(20L << 30, quotaOf(cluster));
  }

  private static String upgraded(String slug, Long formerBytes) throws Exception {
    var cluster = state.tenant(slug);
    state.override(cluster, "{\"max_retained_bytes\": 1000}");
    if (formerBytes != null) {
      state.execute(
          "INSERT INTO queen_proxy.storage_states VALUES ('%s', %d, %b)"
              .formatted(cluster, formerBytes, formerBytes > 1000));
    }
    migrate();
    return cluster;
  }

  private static void migrate() throws Exception {
    state.execute(
        "SET search_path = queen_proxy; ALTER TABLE storage_states DROP awaits_recount, DROP"
            + " raised_quota;"
            + Files.readString(MIGRATION));
  }

  private static boolean blocksAt(String cluster, long bytes) {
    var body = Json.object().put("retained_bytes", bytes).put("complete", true);
    body.set("holdings", new Holdings(0, bytes, 0, 0, 0, 0, 0, List.of()).toJson())
        .putArray("queues");
    var response = state.edge("PUT", "/api/edge/clusters/" + cluster + "/inventory", body);
    return response.body().at("/blocks/storage").booleanValue();
  }

  private static long quotaOf(String cluster) {
    return state.view(cluster).at("/limits/max_retained_bytes").longValue();
  }

  private static long raises(String cluster) throws SQLException {
    return state.count(
        "SELECT count(*) FROM queen_proxy.operations WHERE action = 'storage_quota_raised' AND cluster_id = '%s'"
            .formatted(cluster));
  }
}

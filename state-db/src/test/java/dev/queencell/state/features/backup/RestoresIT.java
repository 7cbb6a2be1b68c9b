package dev.queencell.state.features.backup;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import dev.queencell.platform.Json;
import dev.queencell.state.ControlPlaneFixture;
import dev.queencell.state.StateClient;
import java.sql.SQLException;
import java.time.Instant;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import tools.jackson.databind.JsonNode;
import tools.jackson.databind.node.ObjectNode;

/** Tests who gets a cluster that is restored from a backup, and the record of a cell's backups. */
class RestoresIT extends ControlPlaneFixture {
  private final long backupAtSeconds = Instant.now().getEpochSecond() - 3_600;

  private ObjectNode request;
  private String tenantId;

  @BeforeEach
  void backUpAcme() {
    tenantId = bootstrap("acme").text("tenant_id");
    request = Json.object().put("slug", "copy").put("backup", "/srv/backup/night");
    var original = request.put("backup_at_seconds", backupAtSeconds).putObject("original");
    original.put("slug", "acme").put("plan", "pro").put("cell", "bench");
    original.putObject("overrides").put("max_queues", 3);
    original.putObject("tenant").put("id", tenantId).put("slug", "acme").put("name", "Acme");
  }

  @Test
  void aCopyHasItsOriginalsPresentTermsAndIsMutedUntilItIsUnblocked() {
    var prepared = restore().body();
    assertFalse(prepared.get("tenant_returned").booleanValue());
    assertEquals("acme", prepared.at("/model/slug").stringValue());
    var copy = prepared.get("cluster");
    assertEquals("free", copy.get("plan_code").stringValue());
    assertEquals("push_blocked", copy.get("status").stringValue());
    assertEquals("/srv/backup/night", copy.at("/restored/backup").stringValue());
    assertEquals(copy.get("broker_tenant_uuid"), gauges().at("/muted_clusters/copy"));

    var id = copy.get("id").stringValue();
    client.report(id, Json.object().put("retained_bytes", 1L << 40).put("full", true));
    assertEquals(1, count("SELECT count(*) FROM queen_proxy.storage_states WHERE over_quota"));
    assertEquals(0, count("SELECT count(*) FROM queen_proxy.outbox"), "nobody is mailed");

    client.put("/api/cp/clusters/" + id + "/status", "{\"status\": \"active\"}");
    assertTrue(gauges().get("muted_clusters").isEmpty());
  }

  @Test
  void aCopyHasItsOriginalsPresentOverrides() {
    var path = "/api/cp/clusters/" + client.get("/api/cp/clusters/acme").text("id") + "/overrides";
    assertEquals(200, client.put(path, "{\"max_queues\": 7}").status());

    assertEquals("{\"max_queues\":7}", restore().body().at("/cluster/overrides").toString());
  }

  @Test
  void aDeletedTenantReturnsWithTheBackupsTermsAndWithoutItsKeys() {
    deleteAcme();
    var prepared = restore().body();
    assertTrue(prepared.get("tenant_returned").booleanValue());
    assertEquals(tenantId, prepared.at("/cluster/tenant_id").stringValue());
    assertEquals("pro", prepared.at("/cluster/plan_code").stringValue());
    assertEquals(3, prepared.at("/cluster/overrides/max_queues").intValue());
    assertEquals(0, count("SELECT count(*) FROM queen_proxy.api_keys"));
    assertEquals(prepared, restore().body(), "a restore that was cut off is repeated");
  }

  @Test
  void aStrangerWhoHasTakenTheNameGetsNothingUnlessTheOperatorNamesTheReceiver() {
    deleteAcme();
    var stranger = bootstrap("acme").text("tenant_id");
    assertEquals("conflict", restore().code());

    request.put("tenant_slug", "acme");
    var given = restore().body();
    assertEquals(stranger, given.at("/cluster/tenant_id").stringValue());
    assertFalse(given.get("tenant_returned").booleanValue());

    request.put("slug", "another").put("tenant_slug", "former-acme");
    var returned = restore().body();
    assertEquals(tenantId, returned.at("/cluster/tenant_id").stringValue());
    assertFalse(returned.hasNonNull("model"), "the stranger's members get no role");
  }

  @Test
  void aClusterOfThatNameInAnotherTenantRefusesTheRestoreToo() {
    deleteAcme();
    client.post("/api/cp/clusters", "{\"tenant_slug\": \"other\", \"slug\": \"acme\"}");
    assertEquals("conflict", restore().code());
    assertEquals(404, client.get("/api/cp/tenants/acme").status());
  }

  @Test
  void aCellWithOnlyTheOperatorsAndTheLoadersClustersNeedsNoBackup() {
    deleteAcme();
    client.post("/api/cp/bootstrap", "{\"tenant_slug\": \"load-1\", \"key_name\": \"loader\"}");
    var operator = "{\"email\": \"operator@localhost\", \"password\": \"tide over nine reefs\"}";
    assertEquals(200, client.put("/api/cp/operators/first", operator).status());
    assertEquals(2, count("SELECT count(*) FROM queen_proxy.clusters"));
    assertEquals("{}", gauges().get("age_seconds").toString());
  }

  @Test
  void aBackupsAgeCountsFromTheFirstTenantAndThenFromTheNewestBackup() throws SQLException {
    execute("UPDATE queen_proxy.clusters SET created_at = now() - interval '27 hours'");
    bootstrap("younger");
    assertEquals(27, gauges().at("/age_seconds/bench").asLong(0) / 3_600);
    for (long seconds : new long[] {backupAtSeconds, 1}) {
      client.put("/api/cp/cells/bench/backup", "{\"backup_at_seconds\": %d}".formatted(seconds));
    }
    assertEquals(1, gauges().at("/age_seconds/bench").longValue() / 3_600);
    var cells = client.get("/api/cp/cells").body();
    assertEquals(1, cells.at("/cells/0/backup_age_seconds").longValue() / 3_600);
  }

  private StateClient.Response restore() {
    return client.post("/api/cp/restores", request.toString());
  }

  private void deleteAcme() {
    client.put("/api/cp/tenants/acme/status", "{\"status\": \"deleting\"}");
    client.delete("/api/cp/tenants/acme?force=true");
  }

  private JsonNode gauges() {
    return client.edge("/api/edge/changes").body().get("backups");
  }
}

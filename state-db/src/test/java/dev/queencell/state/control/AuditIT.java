package dev.queencell.state.control;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import dev.queencell.state.ControlPlaneFixture;
import java.sql.SQLException;
import org.junit.jupiter.api.Test;

/** Tests that the audit trail has one row for each change. */
class AuditIT extends ControlPlaneFixture {
  @Test
  void everyMutationWritesItsAuditRowAndItsChange() throws Exception {
    var made = bootstrap("acme");
    var cluster = made.text("cluster_id");
    assertAudit(
        "tenant_status_set",
        () -> client.put("/api/cp/tenants/acme/status", "{\"status\": \"grace\"}"));
    assertAudit(
        "cluster_status_set",
        () -> client.put("/api/cp/clusters/" + cluster + "/status", "{\"status\": \"suspended\"}"));
    assertAudit(
        "plan_assigned",
        () -> client.put("/api/cp/clusters/" + cluster + "/plan", "{\"plan\": \"bench\"}"));
    assertAudit(
        "limit_overrides_set",
        () -> client.put("/api/cp/clusters/" + cluster + "/overrides", "{\"max_queues\": 3}"));
    assertAudit(
        "api_key_issued",
        () ->
            client.post(
                "/api/cp/keys",
                "{\"cluster_id\": \"%s\", \"name\": \"k\", \"scopes\": [\"read\"]}"
                    .formatted(cluster)));
    assertAudit("api_key_revoked", () -> client.delete("/api/cp/keys/" + made.text("key_id")));
  }

  @Test
  void repeatingAMutationWritesNothing() throws Exception {
    var cluster = bootstrap("acme").text("cluster_id");
    client.put("/api/cp/clusters/" + cluster + "/overrides", "{\"max_queues\": 3}");
    client.put("/api/cp/tenants/acme/status", "{\"status\": \"grace\"}");
    long before = count("SELECT count(*) FROM queen_proxy.operations");
    assertEquals(
        200,
        client.put("/api/cp/clusters/" + cluster + "/overrides", "{\"max_queues\":3}").status());
    assertEquals(
        200, client.put("/api/cp/tenants/acme/status", "{\"status\": \"grace\"}").status());
    assertEquals(
        200, client.put("/api/cp/clusters/" + cluster + "/plan", "{\"plan\": \"free\"}").status());
    assertEquals(before, count("SELECT count(*) FROM queen_proxy.operations"));
  }

  @Test
  void theAuditCantBeRewritten() throws Exception {
    bootstrap("acme");
    var refused =
        org.junit.jupiter.api.Assertions.assertThrows(
            SQLException.class, () -> execute("DELETE FROM queen_proxy.operations"));
    assertTrue(refused.getMessage().contains("append-only"));
  }

  private void assertAudit(String action, Runnable mutation) throws SQLException {
    var rows = "SELECT count(*) FROM queen_proxy.operations WHERE actor = 'control_plane'";
    long operations = count(rows);
    long changes = count("SELECT count(*) FROM queen_proxy.changes");
    mutation.run();
    assertEquals(operations + 1, count(rows), action);
    assertEquals(1, count(rows + " AND action = '" + action + "'"));
    assertEquals(changes + 1, count("SELECT count(*) FROM queen_proxy.changes"), action);
  }
}

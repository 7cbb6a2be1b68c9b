package dev.queencell.state.purge;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;

import dev.queencell.platform.Json;
import dev.queencell.platform.token.Sha256;
import dev.queencell.state.FrontFixture;
import dev.queencell.state.StateClient;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.Test;

/**
 * Tests which rows housekeeping deletes with age, and which it must keep. Days pass by moving the
 * stored times back.
 */
class SweepsIT extends FrontFixture {
  @Test
  void eachKindOfRowGoesAtItsAge() throws Exception {
    var client = state.client();
    client.post("/api/cp/clusters/acme/members/reset", "{\"email\": \"vic@acme.test\"}");
    client.put("/api/cp/tenants/other/status", "{\"status\": \"suspended\"}");
    client.put("/api/cp/tenants/other/status", "{\"status\": \"deleting\"}");
    client.delete("/api/cp/tenants/other?force=true");
    state.execute(
        """
        SET search_path = queen_proxy;
        INSERT INTO queues (cluster_id, name, deleted_at)
        SELECT id, n, CASE WHEN n > 0 THEN now() END FROM clusters, generate_series(0, 2500) AS n;
        INSERT INTO revoked_tokens VALUES ('ended', now() + interval '1 day');
        INSERT INTO moves (id, cluster_id, slug, tenant_id, broker_tenant_uuid, source, target,
                           max_seconds, drop_ephemeral, state)
        SELECT 1, id, slug, tenant_id, broker_tenant_uuid, 'bench', 'bench', 1, false, 'done' FROM clusters\
        """);

    assertEquals("links revoked_tokens outbox moves deleted_clusters", filledAfter(0));
    assertEquals(1, state.count("SELECT count(*) FROM queen_proxy.queues"));
    assertEquals("outbox moves deleted_clusters", filledAfter(89));
    assertEquals("deleted_clusters", filledAfter(2));
    assertEquals("deleted_clusters", filledAfter(3_568));
    assertEquals("", filledAfter(2));
  }

  @Test
  void revokedKeysGoAndNoRepeatedCallBringsAKeyBack() throws Exception {
    var client = state.client();
    var key =
        "{\"cluster_id\": \"%s\", \"name\": \"%s\", \"scopes\": [\"read\"], \"key_hash\": %s}";
    var brought = key.formatted(acme, "brought", '"' + Sha256.hex("a key") + '"');
    client.post("/api/cp/keys", brought);
    client.post("/api/cp/keys", key.formatted(acme, "newest", null));
    client.post("/api/cp/keys", key.formatted(other, "second", null));
    keys("acme", "id").forEach(id -> client.delete("/api/cp/keys/" + id));

    pass(89);
    assertEquals(List.of("default", "brought", "newest"), keys("acme", "name"));
    pass(2);
    assertEquals(List.of("brought", "newest"), keys("acme", "name"));
    assertEquals(List.of("default", "second"), keys("other", "name"));
    assertEquals(409, client.post("/api/cp/keys", brought).status());
    var again = client.post("/api/cp/bootstrap", "{\"tenant_slug\": \"acme\"}");
    assertFalse(again.body().at("/created/key").booleanValue());
  }

  @Test
  void anInvitedAccountGoesAMonthAfterItsLastRole() throws Exception {
    var client = state.client();
    var members = "/api/cp/clusters/acme/members";
    for (var email : List.of("back@acme.test", "left@acme.test", "vic@acme.test")) {
      var body = Json.object().put("email", email);
      var invited =
          client.post(members + "/invitations", body.deepCopy().put("role", "viewer").toString());
      if (invited.body().hasNonNull("link")) {
        var token = invited.text("link").split("#", -1)[1];
        front(
            "POST",
            "/auth/link",
            Json.object().put("token", token).put("password", "a chosen password").toString());
      }
      client.call("DELETE", members, body.toString(), "x-queen-cp-token", StateClient.ADMIN_TOKEN);
    }
    client.put(members, "{\"email\": \"back@acme.test\", \"role\": \"viewer\"}");

    pass(29);
    assertEquals(4, accounts().size());
    client.post("/api/cp/deletions/postpone", "{}");
    pass(29);
    assertEquals(4, accounts().size());
    pass(2);
    assertEquals(List.of("ann@acme.test", "back@acme.test", "vic@acme.test"), accounts());
  }

  @Test
  void whatInvoicesNeedGoesAfterTenYears() throws Exception {
    state.execute(
        """
        SET search_path = queen_proxy;
        CREATE TEMPORARY TABLE ages AS
        SELECT id, current_date - age AS day FROM clusters, unnest('{4000,3900,3000}'::int[]) AS age WHERE slug = 'acme';
        INSERT INTO usage_months (cluster_id, month) SELECT id, date_trunc('month', day) FROM ages;
        INSERT INTO storage_days SELECT id, day, 0, 5, 5, day FROM ages;
        INSERT INTO operations (at, actor, action) SELECT day, 'control_plane', 'plan_assigned' FROM ages;
        INSERT INTO usage_days (cluster_id, day, op_class) SELECT id, day, 'read' FROM ages\
        """);
    pass(0);
    assertEquals(3, state.count("SELECT count(*) FROM queen_proxy.usage_months"), "days need them");
    assertEquals(3, state.count("SELECT count(*) FROM queen_proxy.storage_days"));
    state.execute("DELETE FROM queen_proxy.usage_days WHERE day < current_date - 3660");
    pass(0);
    assertEquals(1, state.count("SELECT count(*) FROM queen_proxy.usage_months"));
    assertEquals(2, state.count("SELECT count(*) FROM queen_proxy.storage_days"));
    assertEquals(
        1,
        state.count("SELECT count(*) FROM queen_proxy.operations WHERE action = 'plan_assigned'"));
  }

  @Test
  void theChangeFeedKeepsADayAndItsNewestRow() throws Exception {
    long rows = state.count("SELECT count(*) FROM queen_proxy.changes");
    assertEquals(rows - 2, changesLeftAfterAgeing(2));
    assertEquals(1, changesLeftAfterAgeing(rows));
  }

  private long changesLeftAfterAgeing(long oldest) throws Exception {
    state.execute(
        """
        UPDATE queen_proxy.changes SET at = now() - interval '25 hours'
        WHERE seq IN (SELECT seq FROM queen_proxy.changes ORDER BY seq LIMIT %d)\
        """
            .formatted(oldest));
    state.withLedger(
        transactions -> transactions.change(tx -> tx.change("edge/prune_changes", 86_400.0)));
    return state.count("SELECT count(*) FROM queen_proxy.changes");
  }

  private List<String> accounts() {
    return state.client().get("/api/cp/tenants/acme/users").body().findValuesAsString("email");
  }

  private List<String> keys(String cluster, String field) {
    return state
        .client()
        .get("/api/cp/clusters/" + cluster + "/keys")
        .body()
        .findValuesAsString(field);
  }

  /** The tables that still have rows after so many more days. */
  private String filledAfter(int days) throws Exception {
    pass(days);
    var filled = new ArrayList<String>();
    for (var table : List.of("links", "revoked_tokens", "outbox", "moves", "deleted_clusters")) {
      if (state.count("SELECT count(*) FROM queen_proxy." + table) > 0) {
        filled.add(table);
      }
    }
    return String.join(" ", filled);
  }

  private void pass(int days) throws Exception {
    state.age(days);
    state.withLedger(transactions -> new Sweeps(transactions).run());
    state.withLedger(transactions -> new Sweeps(transactions).deleteAccounts());
  }
}

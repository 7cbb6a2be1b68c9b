package dev.queencell.state.purge;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import dev.queencell.state.FrontFixture;
import dev.queencell.state.RunningState;
import java.time.Instant;
import java.time.temporal.ChronoUnit;
import java.util.List;
import java.util.UUID;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

/** Tests which idle tenants are warned and closed. Days pass by moving the stored times back. */
class DormancyIT extends FrontFixture {
  private static final String TERMS = "{\"max_idle_days\": 30, \"max_dormant_days\": 14}";

  @BeforeEach
  void takeTheBrokerAway() {
    state.takeBrokerAway();
  }

  @Test
  void aTenantIsClosedOnlyAfterAWarningHasHadItsTimeAndActivityCancelsTheWarning()
      throws Exception {
    pass(400);
    assertEquals("", warned(), "off by default");
    assertEquals(
        400, state.client().put("/api/cp/plans/free", "{\"max_dormant_days\": 6}").status());
    state.client().put("/api/cp/plans/free", TERMS);
    pass(0);
    pass(13);
    assertEquals("acme other", warned());
    assertEquals(2, notices(), "one warning each");
    var ann = session("ann@acme.test");
    assertTrue(console("GET", "/overview", null, ann).json().at("/dormant/removal_at").isString());

    var minute = Instant.now().truncatedTo(ChronoUnit.MINUTES).toString();
    state.usage(UUID.randomUUID(), List.of(RunningState.row(acme, minute, "read", 0)));
    assertTrue(console("GET", "/overview", null, ann).json().get("dormant").isNull());
    assertEquals("", closed());
    pass(1);
    assertEquals("other", closed());
    pass(28);
    assertEquals("", warned());
    pass(1);
    assertEquals("acme", warned());
    assertEquals(
        1,
        state.count("SELECT count(*) FROM queen_proxy.operations WHERE action = 'dormancy_ended'"),
        "a removal ends no dormancy");

    state.execute("UPDATE queen_proxy.api_keys SET last_used_at = now() + interval '1 second'");
    pass(40);
    assertEquals("other", closed(), "a key was used after the warning, though long ago");
  }

  @Test
  void otherTermsNeverBringTheDateForward() throws Exception {
    state.client().put("/api/cp/plans/free", "{\"max_idle_days\": 30}");
    pass(30);
    pass(400);
    assertEquals(2, notices());
    state.client().put("/api/cp/plans/free", TERMS);
    pass(0);
    assertEquals(4, notices(), "the first warning named no date");
    state.override(acme, "{\"max_dormant_days\": 7}");
    state.override(other, "{\"max_dormant_days\": 9223372036854775807}");
    pass(13);
    assertEquals("", closed());
    pass(1);
    assertEquals("acme", closed());
  }

  @Test
  void anOverrideThatWasWrittenBySqlCountsAsEverywhereElse() throws Exception {
    state.client().put("/api/cp/plans/free", TERMS);
    var update =
        "UPDATE queen_proxy.clusters SET limit_overrides = '{\"max_idle_days\": %s}' WHERE id ="
            + " '%s'";
    state.execute(update.formatted("90.0", acme));
    state.execute(update.formatted("90.5", other));
    pass(30);
    assertEquals("other", warned());
    pass(60);
    assertEquals("acme", warned());

    state.execute(update.formatted("90, \"monthly_msgs_quota\": 0.0", acme));
    var fullest = state.edge("GET", "/api/edge/quotas", null).body().at("/quotas/0");
    assertEquals(1, fullest.get("ratio").doubleValue());
  }

  @Test
  void operatorsSuspendedTenantsAndTenantsWithAnExemptClusterStay() throws Exception {
    var client = state.client();
    client.put("/api/cp/plans/free", TERMS);
    state.override(state.tenant("exempt"), "{\"max_idle_days\": null}");
    List.of("idle", "owes", "pays").forEach(state::tenant);
    client.post("/api/cp/tenants", "{\"slug\": \"empty\"}");
    pass(30);
    assertEquals("acme idle other owes pays", warned());

    client.put("/api/cp/operators", "{\"email\": \"vic@acme.test\", \"enabled\": true}");
    client.put("/api/cp/tenants/owes/status", "{\"status\": \"grace\"}");
    client.put("/api/cp/tenants/other/status", "{\"status\": \"suspended\"}");
    client.post(
        "/api/cp/clusters", "{\"tenant_slug\": \"pays\", \"slug\": \"two\", \"plan\": \"pro\"}");
    pass(400);
    assertEquals("", warned());
    assertEquals("idle", closed());
  }

  @Test
  void withMailAWarningThatWasNeverSentClosesNobodyWhoHasAMember() throws Exception {
    state.client().put("/api/cp/plans/free", TERMS);
    state.tenant("nobody");
    state.execute(
        "UPDATE queen_proxy.cluster_roles SET role = 'viewer' WHERE cluster_id = '%s'"
            .formatted(other));
    pass(30, true);
    pass(14, true);
    assertEquals("nobody", closed());
    assertEquals(5, notices(), "the two with a member are warned anew");
  }

  private void pass(int days) throws Exception {
    pass(days, false);
  }

  private void pass(int days, boolean mails) throws Exception {
    state.age(days);
    state.withLedger(transactions -> new Dormancy(transactions, mails).run());
  }

  private String warned() throws Exception {
    return slugs("dormant_since IS NOT NULL AND NOT closed");
  }

  private String closed() throws Exception {
    return slugs("status = 'suspended' AND deletion_at IS NOT NULL");
  }

  private String slugs(String condition) throws Exception {
    return state.text(
        "SELECT coalesce(string_agg(slug, ' ' ORDER BY slug), '') FROM queen_proxy.tenants WHERE "
            + condition);
  }

  private long notices() throws Exception {
    return state.count("SELECT count(*) FROM queen_proxy.outbox WHERE kind = 'tenant_dormant'");
  }
}

package dev.queencell.state.purge;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import dev.queencell.platform.Json;
import dev.queencell.state.FrontFixture;
import dev.queencell.testsupport.ApiResponse;
import java.util.List;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

/**
 * Tests the seven days between a tenant's closing and its deletion. Days pass by moving the stored
 * times back.
 */
class ClosingIT extends FrontFixture {
  private String ann;

  @BeforeEach
  void signIn() {
    state.takeBrokerAway();
    ann = session("ann@acme.test");
  }

  @Test
  void onlyAnAdminReopensAndTheTenantGetsItsFormerStatus() throws Exception {
    setStatus("grace");
    assertEquals(close().body(), close().body(), "a repeated closing changes nothing");
    assertEquals("suspended", state.view(acme).get("status").stringValue());
    var viewer = session("vic@acme.test");
    assertEquals(
        "ann@acme.test",
        console("GET", "/closing", null, viewer).json().at("/closing/closed_by").stringValue());
    assertEquals(403, reopen(viewer).status());
    assertEquals(403, reopen(session("eve@other.test")).status());
    assertEquals("suspended", statusAfter(6, false));

    assertTrue(reopen(ann).json().get("reopened").booleanValue());
    assertFalse(reopen(ann).json().get("reopened").booleanValue());
    assertEquals("grace", statusAfter(30, false));
    assertEquals(
        List.of("tenant_closed", "tenant_reopened"),
        state.client().get("/api/cp/outbox").body().findValuesAsString("kind"));

    close();
    setStatus("suspended");
    reopen(ann);
    assertEquals(
        "suspended", statusAfter(30, false), "the operator's suspension replaces the closing");
    setStatus("active");
    close();
    reopen(ann);
    assertEquals(429, close().status());
  }

  @Test
  void aTenantIsDeletedAfterSevenDaysUnlessItsNoticeWasNeverSent() throws Exception {
    close();
    state.execute("UPDATE queen_proxy.api_keys SET last_used_at = now()");
    assertEquals("suspended", statusAfter(7, true));
    assertEquals("suspended", statusAfter(6, false));
    assertEquals("deleting", statusAfter(1, false));
    assertEquals(409, reopen(ann).status());
  }

  @Test
  void aDormantTenantIsReopenedByTheUseOfAKey() throws Exception {
    state.client().put("/api/cp/plans/free", "{\"max_idle_days\": 30, \"max_dormant_days\": 7}");
    assertEquals("active", statusAfter(30, false));
    assertEquals("suspended", statusAfter(7, false));
    state.execute(
        "UPDATE queen_proxy.api_keys SET last_used_at = now() WHERE cluster_id = '%s'"
            .formatted(acme));
    assertEquals("active", statusAfter(7, false));
    assertEquals("deleting", state.client().get("/api/cp/tenants/other").text("status"));
  }

  @Test
  void aPostponementGivesAnOverdueTenantItsSevenDaysAndANewNotice() throws Exception {
    close();
    state.age(30);
    assertEquals(1, postpone());
    assertEquals(
        List.of("tenant_closed", "tenant_closed"),
        state.client().get("/api/cp/outbox").body().findValuesAsString("kind"));
    assertEquals("suspended", statusAfter(6, false));
    assertEquals("deleting", statusAfter(1, false));
  }

  @Test
  void aPostponementStartsTheIdleTimeAnewWithOrWithoutAWarning() throws Exception {
    state.client().put("/api/cp/plans/free", "{\"max_idle_days\": 30, \"max_dormant_days\": 7}");
    assertEquals("active", statusAfter(30, false));
    state.age(30);
    assertEquals(0, postpone());
    assertEquals("active", statusAfter(29, false));
    postpone();
    assertEquals("active", statusAfter(29, false));
    assertEquals("active", statusAfter(7, false));
    assertEquals("suspended", statusAfter(7, false));
  }

  private int postpone() {
    var response = state.client().post("/api/cp/deletions/postpone", "{}");
    return response.body().get("closed_tenants").intValue();
  }

  private ApiResponse close() throws Exception {
    var body = Json.object().put("close_tenant", "acme").put("password", "password of ann");
    return front("POST", "/auth/leave", body.toString(), "Authorization", "Bearer " + ann);
  }

  private ApiResponse reopen(String session) throws Exception {
    return console("POST", "/reopen", "{}", session);
  }

  private void setStatus(String status) {
    state
        .client()
        .put("/api/cp/tenants/acme/status", Json.object().put("status", status).toString());
  }

  private String statusAfter(int days, boolean mails) throws Exception {
    state.age(days);
    state.withLedger(transactions -> new Dormancy(transactions, mails).run());
    state.withLedger(transactions -> new ClosedTenants(transactions, mails).deleteDue());
    return state.client().get("/api/cp/tenants/acme").text("status");
  }
}

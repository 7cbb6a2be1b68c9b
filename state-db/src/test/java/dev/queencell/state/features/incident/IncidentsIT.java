package dev.queencell.state.features.incident;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import dev.queencell.platform.Json;
import dev.queencell.state.FrontFixture;
import dev.queencell.state.control.TransactionRunner;
import java.util.List;
import java.util.Optional;
import java.util.UUID;
import java.util.stream.Stream;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

/** Tests when a cluster is checked for incidents, and which incidents are mailed. */
class IncidentsIT extends FrontFixture {
  private TransactionRunner transactions;
  private IncidentWatch watch;
  private String reason = "paused";

  @BeforeEach
  void watch() {
    state.takeBrokerAway();
    state.withLedger(second -> transactions = second);
    watch = new IncidentWatch(transactions, 300);
  }

  @Test
  void onlyATenantWhoseBacklogHasChangedWithoutAConsumerIsChecked() throws Exception {
    report(5, false);
    assertTrue(dueAfter(6).isEmpty(), "consumers are at work");
    report(6, true);
    report(0, false);
    assertTrue(dueAfter(6).isEmpty(), "the consumer came back in time");
    report(7, true);
    assertTrue(dueAfter(0).isEmpty(), "not before the threshold");
    assertEquals("acme", dueAfter(6).orElseThrow().slug());
    store(dueAfter(6).orElseThrow(), "retried");

    report(7, false);
    report(7, true);
    assertTrue(dueAfter(23 * 60).isEmpty(), "an abandoned tenant is loaded only for its reminder");
    state.client().put("/api/cp/tenants/acme/status", "{\"status\": \"suspended\"}");
    assertFalse(dueAfter(61).orElseThrow().served());
    report(7, true);
    assertTrue(dueAfter(10_000).isEmpty(), "a suspended tenant costs no check");
    state.client().put("/api/cp/tenants/acme/status", "{\"status\": \"active\"}");
    report(7, true);
    assertTrue(dueAfter(6).orElseThrow().served());
  }

  @Test
  void aRestoredClusterIsCheckedOnlyOnceItIsUnblocked() throws Exception {
    state.execute("UPDATE queen_proxy.clusters SET status = 'push_blocked', muted = true");
    report(7, true);
    assertTrue(dueAfter(10_000).isEmpty());
    var id = state.client().get("/api/cp/clusters/acme").text("id");
    state.client().put("/api/cp/clusters/" + id + "/status", "{\"status\": \"active\"}");
    report(7, true);
    assertEquals("acme", dueAfter(6).orElseThrow().slug());
  }

  @Test
  void anIncidentIsMailedOnceAndAClusterFiveTimesADayUnlessItsAdminSaysNo() throws Exception {
    report(1, true);
    var check = dueAfter(6).orElseThrow();
    assertEquals(1, store(check, "a", "b"));
    assertEquals(1, store(check, "a"));
    assertEquals(2, store(check, "a", "b"), "b has stalled anew");
    List.of("c", "d", "e").forEach(group -> store(check, group));
    assertEquals(5, store(check, "f"));
    state.execute("UPDATE queen_proxy.incident_watches SET notice_day = notice_day - 1");
    assertEquals(1, store(dueAfter(24 * 60).orElseThrow(), "f"), "f has waited for the next day");

    var off = "{\"mail_enabled\": false}";
    var viewer = session("vic@acme.test");
    assertEquals(403, console("PUT", "/incidents", off, viewer).status());
    assertEquals(403, console("GET", "/incidents", null, session("eve@other.test")).status());
    assertEquals(200, console("PUT", "/incidents", off, session("ann@acme.test")).status());
    assertEquals(1, store(check, "g"));
    assertEquals(
        List.of("g"), console("GET", "/incidents", null, viewer).json().findValuesAsString("name"));
  }

  @Test
  void theDailyLimitOfLesserNoticesHoldsBackNoDeadConsumer() throws Exception {
    report(1, true);
    var check = dueAfter(6).orElseThrow();
    List.of("a", "b", "c", "d", "e").forEach(group -> store(check, group));
    assertEquals(5, store(check, "f"));
    reason = "no_consumer";
    assertEquals(6, store(check, "f"));
    List.of("g", "h", "i", "j").forEach(group -> store(check, group));
    assertEquals(10, store(check, "k"));
  }

  @Test
  void aMutedQueueIsListedAndMailedOnlyOnceItIsUnmuted() throws Exception {
    var ann = session("ann@acme.test");
    assertEquals(403, mute("q", true, session("vic@acme.test")));
    assertEquals(400, mute("", true, ann));
    assertEquals(200, mute("q", true, ann));
    assertEquals(200, mute("q", true, ann));
    report(1, true);
    assertEquals(0, store(dueAfter(6).orElseThrow(), "a"));
    var listed = console("GET", "/incidents", null, ann).json();
    assertEquals("[\"q\"]", listed.get("muted_queues").toString());
    assertEquals(List.of("a"), listed.findValuesAsString("name"));
    assertTrue(dueAfter(10_000).isEmpty(), "a muted queue has no reminder");

    mute("another", true, ann);
    mute("q", false, ann);
    assertEquals(1, store(dueAfter(1).orElseThrow(), "a"));

    state.execute(
        "UPDATE queen_proxy.incident_watches SET muted_queues ="
            + " (SELECT jsonb_agg('q' || n) FROM generate_series(1, 100) n)");
    assertEquals(400, mute("q", true, ann));
  }

  private int mute(String queue, boolean muted, String session) throws Exception {
    var body = Json.object().put("queue", queue).put("muted", muted);
    return console("PUT", "/incidents", body.toString(), session).status();
  }

  private void report(long backlog, boolean unattended) {
    var list = Json.object();
    var tenants = list.putArray("tenants");
    tenants.addObject().put("tenant", UUID.randomUUID().toString()).put("deadLetters", 1);
    tenants
        .addObject()
        .put("backlogOfAllGroups", backlog)
        .put("unattended", unattended)
        .set("tenant", state.view(acme).get("broker_tenant_uuid"));
    watch.noteSignals("bench", list.toString());
  }

  private Optional<Incidents.Check> dueAfter(int minutes) throws Exception {
    state.execute(
        "UPDATE queen_proxy.incident_watches SET check_at = check_at - interval '%d minutes'"
            .formatted(minutes));
    return watch.claim("bench");
  }

  /**
   * Stores a check that has found these groups stalled, and returns the day's number of notices.
   */
  private long store(Incidents.Check check, String... groups) {
    var found =
        Stream.of(groups)
            .map(name ->
                Json.object()
                    .put("kind", "stalled_group")
                    .put("queue", "q")
                    .put("name", name)
                    .put("reason", reason))
            .toList();
    transactions.change(tx -> Incidents.store(tx, check, found, null));
    return state.count("SELECT notices FROM queen_proxy.incident_watches");
  }
}

package dev.queencell.state.control;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;

import dev.queencell.platform.Json;
import dev.queencell.state.FrontFixture;
import dev.queencell.state.purge.Sweeps;
import java.sql.SQLException;
import org.junit.jupiter.api.Test;

/** Tests the limits on the audit trail and on API keys, which count towards no quota. */
class AuditBoundsIT extends FrontFixture {
  private static final String KEY = "{\"name\": \"k\", \"scopes\": [\"read\"]}";

  @Test
  void aRowGoesAfterTwoYearsAndNoSooner() throws Exception {
    addActs(1, "729 days");
    addActs(1_500, "731 days");
    state.withLedger(transactions -> new Sweeps(transactions).run());
    assertEquals(1, acts("made_up"));
    assertThrows(
        SQLException.class,
        () -> state.execute("DELETE FROM queen_proxy.operations WHERE action = 'made_up'"));
  }

  @Test
  void aTenantsPeopleHaveADaysRowsAndCanAlwaysTakeAccessAway() throws Exception {
    var ann = session("ann@acme.test");
    addActs(1_000, "25 hours");
    addActs(1_999, "23 hours");
    front("POST", "/auth/logout", "{}", "Authorization", "Bearer " + session("vic@acme.test"));
    var key = console("POST", "/keys", KEY, ann).json().get("id").stringValue();

    assertEquals(429, console("POST", "/keys", KEY, ann).status());
    assertEquals(1, state.count("SELECT count(*) FROM queen_proxy.api_keys WHERE name = 'k'"));
    assertEquals(429, call(ann, acme));
    assertEquals(200, call(session("eve@other.test"), other));
    assertEquals(200, console("DELETE", "/keys/" + key, null, ann).status());
    var vic = "{\"email\": \"vic@acme.test\"}";
    assertEquals(200, console("DELETE", "/members", vic, ann).status());
    front("POST", "/auth/logout", "{}", "Authorization", "Bearer " + ann);
    assertEquals(401, console("GET", "/keys", null, ann).status());
    assertEquals(0, acts("session_ended"));
  }

  @Test
  void theConsoleIssuesAThousandLiveKeys() throws Exception {
    var ann = session("ann@acme.test");
    state.execute(
        """
        INSERT INTO queen_proxy.api_keys (cluster_id, name, key_hash, scopes)
        SELECT '%s', n, repeat(md5(n::text), 2), '{read}' FROM generate_series(1, 998) AS n\
        """
            .formatted(acme));
    var last = console("POST", "/keys", KEY, ann).json().get("id").stringValue();
    assertEquals(409, console("POST", "/keys", KEY, ann).status());
    console("DELETE", "/keys/" + last, null, ann);
    assertEquals(201, console("POST", "/keys", KEY, ann).status());
  }

  private int call(String token, String cluster) {
    var note = Json.object().put("token", token).put("cluster", cluster).put("call", "POST /x");
    return state.edge("POST", "/api/edge/sessions/calls", note).status();
  }

  private long acts(String action) throws Exception {
    return state.count(
        "SELECT count(*) FROM queen_proxy.operations WHERE action = '%s'".formatted(action));
  }

  private void addActs(int rows, String age) throws Exception {
    state.execute(
        """
        INSERT INTO queen_proxy.operations (at, tenant_id, actor, action)
        SELECT now() - interval '%s', id, 'user', 'made_up'
        FROM queen_proxy.tenants, generate_series(1, %d) WHERE slug = 'acme'\
        """
            .formatted(age, rows));
  }
}

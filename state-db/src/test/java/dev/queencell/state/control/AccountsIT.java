package dev.queencell.state.control;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;

import dev.queencell.platform.HttpProblem;
import dev.queencell.platform.Json;
import dev.queencell.state.FrontFixture;
import dev.queencell.state.session.SessionTokens;
import dev.queencell.state.session.Sessions;
import dev.queencell.state.session.SigningKey;
import dev.queencell.testsupport.ApiResponse;
import java.time.Duration;
import java.time.InstantSource;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import org.junit.jupiter.api.Test;

/** Tests creating, changing and removing user accounts. */
class AccountsIT extends FrontFixture {
  @Test
  void aNewPasswordEndsTheOtherSessionsOfItsAccount() throws Exception {
    var old = session("ann@acme.test");
    var colleague = session("vic@acme.test");
    var cookie = "queen_session=" + old;
    var bearer = front("GET", "/auth/session-token", null, "Cookie", cookie).json().get("token");
    var body = "{\"password\": \"%s\", \"new_password\": \"a second password\"}";
    var wrong = front("POST", "/auth/password", body.formatted("a guess"), "Cookie", cookie);
    assertEquals(403, wrong.status());
    var feed = state.feedStart();

    var changed =
        front("POST", "/auth/password", body.formatted("password of ann"), "Cookie", cookie);
    var fresh = changed.header("Set-Cookie").split("[=;]", -1)[1];
    assertEquals(List.of("cluster"), state.changesAfter(feed));
    assertEquals(401, verify(old, acme, null).status());
    assertEquals(401, verify(bearer.stringValue(), acme, null).status());
    assertEquals(200, verify(fresh, acme, null).status());
    assertEquals(200, verify(colleague, acme, null).status());
    assertEquals(401, login("ann@acme.test", "password of ann").status());

    var third = "{\"email\": \"ann@acme.test\", \"password\": \"a third password\"}";
    state.withLedger(transactions -> {
      var sessions = sessions(transactions);
      var underWay = sessions.person(Optional.of(fresh), Optional.empty(), "not signed in");
      assertEquals("true", state.client().put("/api/cp/users/password", third).text("changed"));
      var refusal = assertThrows(HttpProblem.class, () -> sessions.account(underWay));
      assertEquals(401, refusal.status(), "also amid a request");
    });
    assertEquals("false", state.client().put("/api/cp/users/password", third).text("changed"));
    assertEquals(401, verify(fresh, acme, null).status());
    assertEquals(200, login("ann@acme.test", "a third password").status());
  }

  @Test
  void aCopiedLinkWorksOnceAndOpensNothingBeyondItsIssuersRights() throws Exception {
    var ann = session("ann@acme.test");
    var invitation = link(ann, "invitations", "new@acme.test");
    assertEquals(200, useLink(invitation));
    assertEquals(404, useLink(invitation));
    assertEquals(200, login("new@acme.test", "a chosen password").status());
    assertEquals(409, useLink(link(ann, "invitations", "eve@other.test")));
    assertEquals(200, login("eve@other.test", "password of eve").status());
    assertEquals(404, link(ann, "reset", "eve@other.test").status());
    assertEquals(403, link(ann, "reset", "ann@acme.test").status());
    assertEquals(403, link(session("vic@acme.test"), "reset", "new@acme.test").status());
    assertEquals(200, useLink(link(ann, "reset", "new@acme.test")));

    var reset = link(ann, "reset", "vic@acme.test");
    state.client().put("/api/cp/operators", "{\"email\": \"vic@acme.test\", \"enabled\": true}");
    assertEquals(404, useLink(reset), "the account has become an operator");
    state
        .client()
        .put(
            "/api/cp/users/password",
            "{\"email\": \"new@acme.test\", \"password\": \"verified by the operator\"}");
    reset = link(ann, "reset", "new@acme.test");
    state
        .client()
        .post(
            "/api/cp/provision",
            "{\"tenant_slug\": \"acme\", \"cluster_slug\": \"two\", \"email\": \"new@acme.test\"}");
    assertEquals(404, useLink(reset), "the account has a role on another cluster");
    assertEquals(429, link(ann, "invitations", "n.ew+tag@acme.test").status());
    invitation = link(ann, "invitations", "late@acme.test");
    state.execute("UPDATE queen_proxy.links SET expires_at = now()");
    assertEquals(404, useLink(invitation));
  }

  @Test
  void signUpKeepsToTheOperatorsRulesAndRevealsNoAddress() throws Exception {
    assertEquals(403, signUp("new@new.test", "").status());
    var code =
        state.client().put("/api/cp/sign-up", "{\"mode\": \"code\", \"per_day\": 1}").text("code");
    assertEquals(403, signUp("new@new.test", "a guess").status());
    assertEquals(signUp("ann@acme.test", code).body(), signUp("new@new.test", code).body());
    var statuses = new ArrayList<Integer>();
    for (var request : state.client().get("/api/cp/sign-up").body().get("waiting")) {
      var link =
          state.client().post("/api/cp/sign-up/" + request.get("id").asString() + "/link", "{}");
      var body =
          Json.object()
              .put("token", link.text("link").split("#", -1)[1])
              .put("name", "acme")
              .put("password", "password of new");
      statuses.add(front("POST", "/auth/link", body.toString()).status());
    }
    assertEquals(List.of(409, 200), statuses);
    var ofSignUp =
        "SELECT count(*) FROM queen_proxy.operations WHERE target LIKE 'acme-%%' AND actor = '%s'";
    assertEquals(1, state.count(ofSignUp.formatted("system")));
    assertEquals(0, state.count(ofSignUp.formatted("control_plane")));
    assertEquals(429, signUp("next@new.test", code).status());
    state.client().put("/api/cp/sign-up", "{\"mode\": \"open\", \"per_day\": 9}");
    state.execute("UPDATE queen_proxy.cells SET capacity_slots = 3");
    assertEquals(409, signUp("next@new.test", "").status());

    var viewer = "Bearer " + session("vic@acme.test");
    var leave = Json.object().put("password", "password of vic");
    var close = leave.deepCopy().put("close_tenant", "acme").toString();
    assertEquals(403, front("POST", "/auth/leave", close, "Authorization", viewer).status());
    for (var foreignOrUnknown : List.of("other", "nowhere")) {
      var body = close.replace("acme", foreignOrUnknown);
      assertEquals(400, front("POST", "/auth/leave", body, "Authorization", viewer).status());
    }
    assertEquals(
        200, front("POST", "/auth/leave", leave.toString(), "Authorization", viewer).status());
    assertEquals(401, login("vic@acme.test", "password of vic").status());
  }

  private static Sessions sessions(TransactionRunner transactions) {
    var tokens = new SessionTokens(SigningKey.ofSecret(SECRET), Optional.empty());
    var rules = new Sessions.Rules(Optional.of(tokens), Duration.ofHours(1), false);
    return new Sessions(transactions, rules, InstantSource.system());
  }

  private ApiResponse signUp(String email, String code) throws Exception {
    return front(
        "POST", "/auth/sign-up", Json.object().put("email", email).put("code", code).toString());
  }

  private ApiResponse link(String session, String kind, String email) throws Exception {
    var body = Json.object().put("email", email).put("role", "viewer").toString();
    return console("POST", "/members/" + kind, body, session);
  }

  private int useLink(ApiResponse issued) throws Exception {
    assertEquals(200, issued.status(), issued.body());
    var token = issued.json().get("link").stringValue().split("#", -1)[1];
    var body = Json.object().put("token", token).put("password", "a chosen password");
    return front("POST", "/auth/link", body.toString()).status();
  }
}

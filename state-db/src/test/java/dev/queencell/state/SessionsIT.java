package dev.queencell.state;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import dev.queencell.api.plan.PlanLimit;
import dev.queencell.platform.Settings;
import java.net.URLEncoder;
import java.nio.charset.StandardCharsets;
import java.util.Base64;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/**
 * Tests users' passwords, session cookies and console requests, as the proxy forwards them to the
 * tenant-state service.
 */
class SessionsIT extends FrontFixture {
  @Test
  void aPasswordOpensASessionWithAGuardedCookie() throws Exception {
    var response = login("ann@acme.test", "password of ann", "X-Forwarded-Proto", "https");
    assertEquals(200, response.status(), response.body());
    var cookie = response.raw().headers().firstValue("Set-Cookie").orElseThrow();
    for (var part : List.of("Path=/", "HttpOnly", "SameSite=Lax", "Max-Age=86400", "Secure")) {
      assertTrue(cookie.contains(part), cookie);
    }
    assertFalse(response.body().contains("eyJ"), "the token is in the cookie only");
    var plain = login("ann@acme.test", "password of ann");
    assertFalse(plain.header("Set-Cookie").contains("Secure"));

    var me = front("GET", "/auth/me", null, "Cookie", "queen_session=" + session("ann@acme.test"));
    assertEquals("ann@acme.test", me.json().at("/user/email").stringValue());
    assertEquals("acme", me.json().at("/tenant/slug").stringValue());
    assertEquals("admin", me.json().at("/clusters/0/role").stringValue());
    assertTrue(me.json().get("acting_cluster").isNull());
  }

  @Test
  void wrongPasswordsAndUnknownPeopleLookAlikeAndAreThrottledByAddress() throws Exception {
    var wrong = login("ann@acme.test", "not the password", "x-queen-edge-client", "192.0.2.1");
    var unknown = login("who@acme.test", "not the password", "x-queen-edge-client", "192.0.2.1");
    assertEquals(401, wrong.status());
    assertEquals(wrong.body(), unknown.body());
    for (int i = 2; i < 10; i++) {
      login("who@acme.test", "x".repeat(100), "x-queen-edge-client", "192.0.2.1");
    }
    var throttled = login("ann@acme.test", "password of ann", "x-queen-edge-client", "192.0.2.1");
    assertEquals(429, throttled.status());
    assertEquals("60", throttled.header("Retry-After"));
    assertEquals(
        200,
        login("ann@acme.test", "password of ann", "x-queen-edge-client", "192.0.2.2").status());
  }

  @ParameterizedTest
  @ValueSource(
      strings = {"{", "[]", "{\"email\": 5, \"password\": \"p\"}", "{\"email\": \"a@b.c\"}"})
  void aLoginThatCantBeReadIsRefusedInTheErrorFormatOfTheEdge(String body) throws Exception {
    var response = front("POST", "/auth/login", body, "Content-Type", "application/json");
    assertEquals(400, response.status());
    assertEquals("invalid_request", response.json().get("code").stringValue());
  }

  @Test
  void aLoggedOutSessionIsOverEverywhereAndSaidSo() throws Exception {
    var token = session("ann@acme.test");
    assertEquals(200, verify(token, acme, null).status());
    var feed = state.feedStart();
    var out = front("POST", "/auth/logout", "", "Cookie", "queen_session=" + token);
    assertEquals(200, out.status());
    assertTrue(out.header("Set-Cookie").contains("Max-Age=0"));
    assertEquals(401, verify(token, acme, null).status());
    assertEquals(List.of("session"), state.changesAfter(feed));
    assertEquals(
        1,
        state.count("SELECT count(*) FROM queen_proxy.operations WHERE action = 'session_ended'"));
    assertEquals(
        401, front("POST", "/auth/logout", "", "Cookie", "queen_session=" + token).status());
    state.restart();
    assertEquals(401, verify(token, acme, null).status(), "also after a restart");
  }

  @Test
  void aSessionActsWithTheRoleThatItHasNow() {
    var token = session("vic@acme.test");
    assertEquals("viewer", verify(token, acme, null).text("role"));
    assertEquals(acme, verify(token, acme, null).body().at("/cluster/id").stringValue());
    var foreign = verify(token, other, null);
    assertEquals(403, foreign.status());
    assertEquals(foreign.body(), verify(token, acme, "nowhere").body(), "nothing to enumerate");
    assertEquals(foreign.body(), verify(token, acme, "other").body());
    state
        .client()
        .put(
            "/api/cp/clusters/acme/members",
            "{\"email\": \"vic@acme.test\", \"role\": \"producer\"}");
    assertEquals("producer", verify(token, acme, null).text("role"));
    assertEquals("producer", verify(token, other, "acme").text("role"));
    assertEquals(
        1,
        state.count(
            "SELECT count(*) FROM queen_proxy.operations WHERE meta->>'former_role' = 'viewer'"));
  }

  @Test
  void anAlteredForeignOrUnsignedTokenIsNone() {
    var token = session("ann@acme.test");
    var parts = token.split("\\.", -1);
    var none =
        Base64.getUrlEncoder()
            .withoutPadding()
            .encodeToString("{\"alg\":\"none\"}".getBytes(StandardCharsets.UTF_8));
    for (var bad :
        List.of(
            none + "." + parts[1] + ".",
            parts[0] + "." + parts[1] + ".",
            parts[0] + "." + parts[1],
            parts[0] + "." + parts[1].substring(1) + "." + parts[2],
            "..",
            "x",
            "x".repeat(4000))) {
      assertEquals(401, verify(bad, acme, null).status(), bad);
    }
  }

  @Test
  void anOperatorIsAdminEverywhereOnlyWhereOperatorsAreOn() throws Exception {
    state.client().put("/api/cp/operators", "{\"email\": \"ann@acme.test\", \"enabled\": true}");
    assertEquals(403, verify(session("ann@acme.test"), other, null).status());
    state.close();
    var environment =
        Map.of("QUEEN_PROXY_JWT_SECRET", SECRET, "QUEEN_PROXY_OPERATOR_ENABLED", "true");
    state = RunningState.start(DATABASE, environment);
    admin("acme", "ann@acme.test");
    other = admin("other", "eve@other.test");
    assertEquals(403, verify(session("ann@acme.test"), other, null).status());
    state.client().put("/api/cp/operators", "{\"email\": \"ann@acme.test\", \"enabled\": true}");
    var acting = verify(session("ann@acme.test"), other, null);
    assertEquals("admin", acting.text("role"));
    assertTrue(acting.body().get("operator").booleanValue());
  }

  @Test
  void theConsoleShowsAndChangesOneClusterAndAuditsThePerson() throws Exception {
    var token = session("ann@acme.test");
    var overview = console("GET", "/overview", null, token).json();
    assertEquals("acme", overview.get("slug").stringValue());
    assertEquals("admin", overview.get("role").stringValue());
    assertEquals(PlanLimit.columns().size() - 1, overview.get("limits").size());
    assertEquals(7, overview.get("features").size(), "what the plan lacks is said too");
    assertTrue(overview.get("push_block").isNull());
    assertEquals("free", overview.at("/plan/code").stringValue());

    var made = console("POST", "/keys", "{\"name\": \"ci\", \"scopes\": [\"produce\"]}", token);
    assertEquals(201, made.status(), made.body());
    var id = made.json().get("id").stringValue();
    assertTrue(made.json().get("key").stringValue().startsWith("qk_"));
    assertEquals(2, console("GET", "/keys", null, token).json().get("keys").size());
    assertEquals(200, console("DELETE", "/keys/" + id, null, token).status());
    assertEquals(404, console("DELETE", "/keys/" + id, null, token).status());
    assertEquals(400, console("DELETE", "/keys/7", null, token).status());
    var foreign = state.client().get("/api/cp/clusters/other/keys").body().at("/keys/0/id");
    assertEquals(404, console("DELETE", "/keys/" + foreign.stringValue(), null, token).status());

    var bob = "{\"email\": \"vic@acme.test\", \"role\": \"consumer\"}";
    assertEquals(200, console("POST", "/members", bob, token).status());
    assertEquals(2, console("GET", "/members", null, token).json().get("members").size());
    assertEquals(
        400, console("DELETE", "/members", "{\"email\": \"ann@acme.test\"}", token).status());
    assertEquals(
        3,
        state.count(
            "SELECT count(*) FROM queen_proxy.operations WHERE actor = 'user' AND action <>"
                + " 'signed_in'"));
  }

  @Test
  void theConsoleIsForPeopleOfTheClusterAndAdminsChangeIt() throws Exception {
    var viewer = session("vic@acme.test");
    assertEquals(200, console("GET", "/overview", null, viewer).status());
    assertEquals(200, console("GET", "/usage?hours=2", null, viewer).status());
    for (var path : List.of("/keys", "/members")) {
      assertEquals(403, console("GET", path, null, viewer).status());
    }
    assertEquals(403, console("GET", "/overview", null, session("eve@other.test")).status());
    assertEquals(
        421,
        front("GET", "/api/console/overview", null, "Authorization", "Bearer " + viewer).status());
    assertEquals(401, console("GET", "/overview", null, "nonsense").status());
    state.client().put("/api/cp/tenants/acme/status", "{\"status\": \"suspended\"}");
    var suspended = console("GET", "/overview", null, viewer);
    assertEquals("cluster_suspended", suspended.json().get("code").stringValue());
  }

  @Test
  void keysDontOpenTheConsole() throws Exception {
    var key = state.client().post("/api/cp/keys", issue(acme)).text("api_key");
    var refused = console("GET", "/overview", null, key);
    assertEquals(403, refused.status());
    assertTrue(refused.body().contains("human session required"), refused.body());
    assertEquals(401, console("GET", "/overview", null, "qk_live_unknown").status());
    var foreign = state.client().post("/api/cp/keys", issue(other)).text("api_key");
    assertTrue(console("GET", "/overview", null, foreign).body().contains("mismatch"));
    var cookie = front("GET", "/auth/me", null, "Cookie", "queen_session=" + key);
    assertEquals(401, cookie.status());
  }

  @Test
  void aCookieCountsOnlyWhereAPageOfOursCanHaveSentIt() throws Exception {
    var cookie = "queen_session=" + session("ann@acme.test");
    assertEquals(200, byCookie("GET", cookie, "Sec-Fetch-Site", "same-origin"));
    assertEquals(401, byCookie("GET", cookie, "Sec-Fetch-Mode", "navigate"));
    assertEquals(401, byCookie("POST", cookie, "Sec-Fetch-Site", "cross-site"));
    assertEquals(401, byCookie("POST", cookie, "Sec-Fetch-Site", "same-site"));
    assertEquals(400, byCookie("POST", cookie, "Sec-Fetch-Site", "same-origin"));
    assertEquals(
        403, login("ann@acme.test", "password of ann", "Sec-Fetch-Site", "cross-site").status());
  }

  @Test
  void aPageThatIsNotThereDoesNotRevealHowItWasAskedFor() throws Exception {
    for (var path : List.of("/auth/google", "/auth/nonsense", "/api/console/nonsense")) {
      var response = front("GET", path, null);
      assertEquals(404, response.status(), path);
      assertEquals("not_found", response.json().path("code").stringValue(), path);
      assertFalse(response.body().contains("edge"), response::body);
    }
  }

  @Test
  void afterTheFormOneIsSentOnToOwnPathsOnly() throws Exception {
    for (var next : List.of("//evil.test", "/\\evil.test", "http://evil.test", "/a://b", "x")) {
      assertEquals("/console", formLogin(next));
    }
    assertEquals("/console/queues?a=b", formLogin("/console/queues?a=b"));
    var page = front("GET", "/auth/login", null);
    assertTrue(page.body().contains("<form"), page.body());
  }

  @Test
  void aBearerForScriptsIsGoodForItsClusterOnly() throws Exception {
    var second = plane("POST", "/clusters", "tenant_slug", "acme", "slug", "second").text("id");
    plane("PUT", "/clusters/second/members", "email", "ann@acme.test", "role", "admin");
    var session = session("ann@acme.test");
    assertEquals("admin", verify(session, second, null).text("role"));

    var cookie = "queen_session=" + session;
    var made =
        front("GET", "/auth/session-token", null, "Cookie", cookie, "x-queen-edge-cluster", acme)
            .json();
    assertEquals(900, made.get("expires_in").intValue());
    var token = made.get("token").stringValue();
    assertEquals(200, verify(token, acme, null).status());
    assertEquals(403, verify(token, other, null).status());
    assertEquals(403, verify(token, second, null).status(), "although its user has a role there");
    assertEquals(403, verify(token, acme, "second").status());
  }

  @Test
  void withoutAKeyThereAreNoSessionsAndABadKeyIsAReasonNotToStart() throws Exception {
    state.close();
    state = RunningState.start(DATABASE, Map.of());
    acme = admin("acme", "ann@acme.test");
    assertEquals(503, login("ann@acme.test", "password of ann").status());
    assertEquals(503, console("GET", "/overview", null, "x").status());
    var bad =
        assertThrows(
            IllegalStateException.class,
            () -> StateConfig.read(new Settings(Map.of("QUEEN_PROXY_JWT_SECRET", "too short"))));
    assertTrue(bad.getMessage().contains("QUEEN_PROXY_JWT_SECRET"), bad.getMessage());
    assertFalse(bad.getMessage().contains("too short"), bad.getMessage());
  }

  private static String issue(String cluster) {
    return "{\"cluster_id\": \"%s\", \"name\": \"k\", \"scopes\": [\"read\"]}".formatted(cluster);
  }

  @Test
  void aLoginFormThatCanNotBeReadIsRefusedAsTheCallersMistake() throws Exception {
    for (var body : List.of("email=a%4&password=x", "email=a%00&password=x")) {
      var response =
          front("POST", "/auth/login", body, "Content-Type", "application/x-www-form-urlencoded");
      assertEquals(400, response.status(), response.body());
    }
  }

  private String formLogin(String next) throws Exception {
    var body =
        "email=ann%40acme.test&password=password+of+ann&next="
            + URLEncoder.encode(next, StandardCharsets.UTF_8);
    var response =
        front(
            "POST",
            "/auth/login",
            body,
            "Content-Type",
            "application/x-www-form-urlencoded",
            "x-queen-edge-client",
            next.replaceAll("[^a-z]", ""));
    assertEquals(303, response.status(), response.body());
    return response.raw().headers().firstValue("Location").orElseThrow();
  }

  private int byCookie(String method, String cookie, String header, String value) throws Exception {
    return front(
            method,
            method.equals("GET") ? "/api/console/overview" : "/api/console/keys",
            method.equals("GET") ? null : "{}",
            "Cookie",
            cookie,
            "x-queen-edge-cluster",
            acme,
            header,
            value)
        .status();
  }
}

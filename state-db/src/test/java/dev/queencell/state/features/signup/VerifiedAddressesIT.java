package dev.queencell.state.features.signup;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import dev.queencell.platform.Json;
import dev.queencell.state.FrontFixture;
import dev.queencell.state.StateClient;
import dev.queencell.state.Visitor;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Test;
import tools.jackson.databind.JsonNode;

/**
 * Tests what accounts with verified and unverified email addresses can access, in a cell without
 * mail.
 */
class VerifiedAddressesIT extends FrontFixture {
  private static final String BOB = "bob@new.test";
  private static final String ADMINS_CHOICE = "chosen by the admin";

  @Test
  void anAddressThatAnAdminHasTakenGainsNothingAndDoesNotBlockItsOwner() throws Exception {
    assertEquals(404, setOperator(BOB, true));
    var impostor = take(signedIn("ann@acme.test").invite("acme", BOB, "viewer"));
    assertEquals(409, setOperator(BOB, true));
    assertEquals(
        409,
        plane("POST", "/provision", "tenant_slug", "acme", "cluster_slug", "two", "email", BOB)
            .status());
    plane("POST", "/clusters", "tenant_slug", "acme", "slug", "two");
    assertEquals(
        409, plane("PUT", "/clusters/two/members", "email", BOB, "role", "viewer").status());
    admin("own", BOB);
    assertEquals(Map.of("own", "admin"), signedIn(BOB).roles());
    assertEquals(Map.of("acme", "viewer"), impostor.roles());

    var link = plane("POST", "/clusters/acme/members/reset", "email", BOB).text("link");
    assertEquals(200, new Visitor(this).use(link, "password of bob").status());
    assertEquals(Map.of("own", "admin", "acme", "viewer"), signedIn(BOB).roles());
    assertEquals(Map.of(), impostor.roles());
  }

  @Test
  void removingAnAdminEndsTheAccountsAndLinksThatTheAdminSawAndListsTheKeys() throws Exception {
    var ann = signedIn("ann@acme.test");
    var bob = take(ann.invite("acme", BOB, "admin"));
    var vic = take(bob.reset("acme", "vic@acme.test"));
    var pending = bob.invite("acme", "kim@new.test", "admin").text("link");
    bob.auth("password", "password", ADMINS_CHOICE, "new_password", "password of bob");
    for (var email : List.of("ann@acme.test", BOB)) {
      console("POST", "/keys", "{\"name\": \"ci\", \"scopes\": [\"read\"]}", session(email));
    }

    var removal = plane("DELETE", "/users", "email", "ann@acme.test").body();
    assertEquals(List.of("ann@acme.test", BOB), removal.findValuesAsString("created_by"));
    assertEquals(2, removal.get("revoked_passwords").size());
    assertEquals(
        2,
        state.count(
            "SELECT count(*) FROM queen_proxy.operations WHERE action = 'password_revoked'"));
    assertEquals(Map.of(), bob.roles());
    assertEquals(Map.of(), vic.roles());
    assertEquals(401, login(BOB, "password of bob").status());
    assertEquals(404, ann.use(pending, ADMINS_CHOICE).status());
    assertTrue(actors("/audit").contains("ann@acme.test"));

    take(plane("POST", "/clusters/acme/members/reset", "email", BOB));
    assertEquals(200, setOperator(BOB, true));
  }

  @Test
  void dismissingAnOperatorEndsThePasswordsAndLinksThatTheOperatorHandedOut() throws Exception {
    var eve = asOperator("eve@other.test");
    var bob = take(eve.invite("acme", BOB, "admin"));
    var kim = take(bob.invite("acme", "kim@new.test", "viewer"));
    var pending = eve.invite("other", "pat@new.test", "viewer").text("link");
    planeAsEve("PUT", "/users/password", "email", "vic@acme.test", "password", ADMINS_CHOICE);
    planeAsEve(
        "POST",
        "/bootstrap",
        "tenant_slug",
        "new",
        "admin_email",
        "zoe@new.test",
        "password",
        ADMINS_CHOICE);
    plane("PUT", "/sign-up", "mode", "open");
    eve.auth("sign-up", "email", "sam@new.test");
    var request = plane("GET", "/sign-up").body().at("/waiting/0/id").asString();
    var token = Visitor.tokenOf(planeAsEve("POST", "/sign-up/" + request + "/link").text("link"));
    new Visitor(this).auth("link", "token", token, "password", ADMINS_CHOICE, "name", "Sam");

    var removal = dismissEve(false);

    assertEquals(
        List.of(BOB, "kim@new.test", "sam@new.test", "vic@acme.test", "zoe@new.test"),
        removal.get("revoked_passwords").valueStream().map(JsonNode::asString).toList());
    assertEquals(
        List.of("eve@other.test", "sam@new.test"), removal.findValuesAsString("created_by"));
    assertEquals(Map.of(), kim.roles());
    assertEquals(401, login("zoe@new.test", ADMINS_CHOICE).status());
    assertEquals(404, eve.use(pending, ADMINS_CHOICE).status());
  }

  @Test
  void anOperatorsPasswordsStayOnRequestAndEndWithTheOperatorsTenant() throws Exception {
    var eve = asOperator("eve@other.test");
    var bob = take(eve.invite("acme", BOB, "viewer"));
    dismissEve(true);
    setOperator("eve@other.test", true);
    var kim = take(eve.invite("acme", "kim@new.test", "viewer"));

    plane("PUT", "/tenants/other/status", "status", "deleting");
    assertEquals(200, plane("DELETE", "/tenants/other?force=true").status());

    assertEquals(Map.of("acme", "viewer"), bob.roles());
    assertEquals(Map.of(), kim.roles());
  }

  @Test
  void anAccountInTwoTenantsIsResetByNeitherAdminAndOutlivesItsFirstTenant() throws Exception {
    var ann = signedIn("ann@acme.test");
    var eve = signedIn("eve@other.test");
    var earlier = ann.reset("acme", "vic@acme.test").text("link");
    var vic = new Visitor(this);
    vic.use(eve.invite("other", "vic@acme.test", "admin").text("link"), "password of vic");
    assertEquals(Map.of("acme", "viewer", "other", "admin"), vic.roles());
    assertEquals(404, ann.use(earlier, ADMINS_CHOICE).status());
    assertEquals(403, eve.reset("other", "vic@acme.test").status());
    assertEquals(
        200, vic.auth("leave", "close_tenant", "other", "password", "password of vic").status());

    plane("PUT", "/tenants/acme/status", "status", "deleting");
    plane("DELETE", "/tenants/acme?force=true");
    assertEquals(Map.of("other", "admin"), vic.roles());
    assertTrue(actors("/tenants/acme/audit").contains("ann@acme.test"));
  }

  @Test
  void unverifiedAccountsOfOneAddressStayApartUntilTheirOwnerVerifiesIt() throws Exception {
    take(signedIn("ann@acme.test").invite("acme", BOB, "viewer"));
    take(signedIn("eve@other.test").invite("other", BOB, "viewer"));
    var bob = new Visitor(this);
    bob.auth("login", "email", BOB, "password", ADMINS_CHOICE, "cluster", "other");
    assertEquals(Map.of("other", "viewer"), bob.roles());
    assertEquals(409, plane("DELETE", "/users", "email", BOB).status());
    var verified = take(plane("POST", "/clusters/acme/members/reset", "email", BOB));
    assertEquals(Map.of("acme", "viewer", "other", "viewer"), verified.roles());
  }

  @Test
  void bothSpellingsOfADomainNameOneAccount() throws Exception {
    admin("unicode", "uta@müller.test");
    admin("punycode", "pia@xn--mller-kva.test");
    assertEquals(Map.of("unicode", "admin"), signedIn("uta@xn--mller-kva.test").roles());
    assertEquals(Map.of("punycode", "admin"), signedIn("pia@MÜLLER.test").roles());
    assertEquals(
        409, plane("POST", "/users", "tenant_slug", "acme", "email", "pia@müller.test").status());
    admin("plain", "sam@strasse.test");
    assertEquals(401, login("sam@straße.test", "password of sam").status());
    admin("sharp", "sam@straße.test");
    assertEquals(Map.of("sharp", "admin"), signedIn("sam@xn--strae-oqa.test").roles());
    assertEquals(
        401,
        login("sam@" + "\ufdfa".repeat(80), "a guess").status(),
        "IDNA expands each ligature to 18 characters");
  }

  private Visitor asOperator(String email) throws Exception {
    state.restartWith("QUEEN_PROXY_OPERATOR_ENABLED", "true");
    setOperator(email, true);
    return signedIn(email);
  }

  private StateClient.Response planeAsEve(String method, String path, String... fields) {
    return state
        .client()
        .call(
            method,
            "/api/cp" + path,
            Visitor.body(fields),
            "x-queen-edge-token",
            StateClient.EDGE_TOKEN,
            "x-queen-edge-client",
            "192.0.2.1",
            "Authorization",
            "Bearer " + session("eve@other.test"));
  }

  private JsonNode dismissEve(boolean keepPasswords) {
    var body =
        Json.object()
            .put("email", "eve@other.test")
            .put("enabled", false)
            .put("keep_passwords", keepPasswords);
    return state.client().put("/api/cp/operators", body.toString()).body();
  }

  private Visitor take(StateClient.Response issued) throws Exception {
    var browser = new Visitor(this);
    assertEquals(200, browser.use(issued.text("link"), ADMINS_CHOICE).status(), issued::toString);
    return browser;
  }

  private List<String> actors(String path) {
    return plane("GET", path).body().findValuesAsString("actor_email");
  }
}

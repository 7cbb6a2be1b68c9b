package dev.queencell.state.features.signup;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import dev.queencell.state.FrontFixture;
import dev.queencell.state.StateClient;
import dev.queencell.state.Visitor;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Test;

/**
 * Tests handing a tenant over to other admins in a cell without mail, and what admins can always do
 * and see.
 */
class TeamsIT extends FrontFixture {
  private static final String ANN = "ann@acme.test";
  private static final String VIC = "vic@acme.test";
  private static final String BOB = "bob@new.test";
  private static final String MEMBERS = "/api/console/members";

  @Test
  void aFounderLeavesOnlyWhenTheSuccessorCanStillSignIn() throws Exception {
    var ann = signedIn(ANN);
    var bob = new Visitor(this);
    bob.use(ann.invite("acme", BOB, "admin").text("link"), "password of bob");

    for (var refused :
        List.of(
            ann.auth("leave", "password", "password of ann"),
            ann.call("POST", MEMBERS, "acme", "email", ANN, "role", "viewer"),
            remove(ann, ANN),
            remove(bob, ANN))) {
      assertEquals(400, refused.status());
      assertTrue(refused.error().contains("reset link"), refused.error());
    }
    assertEquals(Map.of("acme", "admin"), bob.roles());

    bob.use(
        plane("POST", "/clusters/acme/members/reset", "email", BOB).text("link"),
        "password of bob");
    assertEquals(200, ann.auth("leave", "password", "password of ann").status());
    assertEquals(Map.of("acme", "admin"), signedIn(BOB).roles());
  }

  @Test
  void aFormerMemberReturnsOnlyByAcceptingAnInvitation() throws Exception {
    var ann = signedIn(ANN);
    var vic = signedIn(VIC);
    remove(ann, VIC);
    assertEquals(409, ann.call("POST", MEMBERS, "acme", "email", VIC, "role", "admin").status());
    var link = ann.invite("acme", VIC, "admin").text("link");
    assertEquals(Map.of(), vic.roles());
    assertEquals(409, ann.use(link, "chosen by the admin").status());
    assertEquals(400, remove(ann, ANN).status());

    vic.use(link, "password of vic");
    assertEquals(409, ann.invite("acme", VIC, "viewer").status(), "would demote an admin");
    assertEquals(200, remove(ann, ANN).status());
    ann.use(
        plane("POST", "/clusters/other/members/invitations", "email", ANN, "role", "viewer")
            .text("link"),
        "password of ann");
    assertEquals(Map.of("other", "viewer"), ann.roles());
    assertEquals(
        409,
        vic.call("POST", MEMBERS, "acme", "email", ANN, "role", "admin").status(),
        "a role in another tenant is no consent");

    plane("POST", "/users", "tenant_slug", "acme", "email", BOB);
    assertEquals(
        200,
        vic.call("POST", MEMBERS, "acme", "email", BOB, "role", "admin").status(),
        "was never removed");
    assertEquals(400, remove(vic, VIC).status(), "the other admin has no password");
  }

  @Test
  void anUnverifiedFormerMemberReturnsWithANewPassword() throws Exception {
    var ann = signedIn(ANN);
    var bob = new Visitor(this);
    bob.use(ann.invite("acme", BOB, "viewer").text("link"), "a forgotten password");
    remove(ann, BOB);
    bob.use(ann.invite("acme", BOB, "producer").text("link"), "password of bob");
    assertEquals(Map.of("acme", "producer"), signedIn(BOB).roles());
  }

  @Test
  void inASuspendedTenantAnAdminRevokesKeysAndAMemberLeaves() throws Exception {
    var ann = signedIn(ANN);
    var vic = signedIn(VIC);
    assertEquals(403, remove(vic, ANN).status());
    plane("PUT", "/tenants/acme/status", "status", "suspended");

    var keys = ann.call("GET", "/api/console/keys", "acme");
    assertEquals(200, keys.status());
    var key = "/api/console/keys/" + keys.body().at("/keys/0/id").asString();
    assertEquals(403, ann.call("POST", key + "/rotate", "acme").status());
    assertEquals(403, vic.call("DELETE", key, "acme").status());
    assertEquals(200, ann.call("DELETE", key, "acme").status());

    assertEquals(403, remove(ann, VIC).status());
    assertEquals(200, remove(vic, VIC).status());
    assertEquals(Map.of(), vic.roles());
  }

  @Test
  void theAuditLogShowsWhatWasDoneToTheTenantAndItsMembers() throws Exception {
    var ann = signedIn(ANN);
    remove(ann, VIC);
    plane("PUT", "/tenants/acme/status", "status", "grace");
    plane("PUT", "/tenants/other/status", "status", "grace");
    var vic = signedIn(VIC);
    vic.auth("password", "password", "password of vic", "new_password", "a second password");
    vic.auth("leave", "password", "a second password");
    ann.auth("password", "password", "password of ann", "new_password", "a second password");

    var actions = new ArrayList<String>();
    for (var query = ""; query != null; ) {
      var page = ann.call("GET", "/api/console/audit?rows=2" + query, "acme");
      actions.addAll(page.body().findValuesAsString("action"));
      query = page.body().hasNonNull("next_before") ? "&before=" + page.text("next_before") : null;
    }
    assertEquals(
        List.of(
            "password_changed",
            "console_user_deleted",
            "tenant_status_set",
            "console_member_revoked",
            "member_granted",
            "user_created",
            "tenant_bootstrapped"),
        actions);
  }

  private static StateClient.Response remove(Visitor actor, String email) throws Exception {
    return actor.call("DELETE", MEMBERS, "acme", "email", email);
  }
}

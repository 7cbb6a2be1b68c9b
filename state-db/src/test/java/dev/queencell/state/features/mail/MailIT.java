package dev.queencell.state.features.mail;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import com.icegreen.greenmail.util.GreenMail;
import com.icegreen.greenmail.util.ServerSetup;
import dev.queencell.platform.Json;
import dev.queencell.state.RunningState;
import dev.queencell.state.StateSchema;
import dev.queencell.state.purge.ClosedTenants;
import dev.queencell.state.purge.Dormancy;
import dev.queencell.testsupport.Await;
import dev.queencell.testsupport.Ports;
import dev.queencell.testsupport.TestDatabase;
import jakarta.mail.internet.MimeMessage;
import java.time.Instant;
import java.time.temporal.ChronoUnit;
import java.util.List;
import java.util.Map;
import java.util.UUID;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;

/** Tests sending notices from the outbox to a real SMTP server. */
class MailIT {
  @RegisterExtension static final TestDatabase DATABASE = StateSchema.migrated();

  private static final String MAILS =
      "SELECT count(*) FROM queen_proxy.outbox WHERE recipient IS NOT NULL";

  @Test
  void aNoticeReachesTheClustersAdminsAloneOnceTheServerIsThere() throws Exception {
    int port = Ports.free();
    var server = new GreenMail(new ServerSetup(port, "127.0.0.1", "smtp"));
    var settings =
        Map.of(
            "QUEENCELL_SMTP_HOST",
            "127.0.0.1",
            "QUEENCELL_SMTP_PORT",
            Integer.toString(port),
            "QUEENCELL_SMTP_TLS",
            "none",
            "QUEEN_PROXY_PUBLIC_URL",
            "https://queues.example.test",
            "QUEEN_PROXY_JWT_SECRET",
            "a-signing-secret-of-32-bytes-or-more",
            "QUEENCELL_MAIL_FROM",
            "Queen Cell <cell@example.test>");
    try (var state = RunningState.start(DATABASE, settings)) {
      var acme = member(state, "acme", "ann@acme.test", "admin");
      member(state, "acme", "vic@acme.test", "viewer");
      member(state, "acme", "list,eve@other.test", "admin");
      member(state, "other", "eve@other.test", "admin");
      state.override(acme, "{\"monthly_msgs_quota\": 10}");
      var minute = Instant.now().truncatedTo(ChronoUnit.MINUTES).toString();
      state.usage(UUID.randomUUID(), List.of(RunningState.row(acme, minute, "push", 9)));
      Await.until(
          "the list is dropped, and the admin's mail is attempted",
          () -> state.count(MAILS + " AND attempts > 0") == 1 && state.count(MAILS) == 1);
      assertEquals(1, state.client().get("/api/cp/outbox").body().get("messages").size());

      server.start();
      state.execute("UPDATE queen_proxy.outbox SET mail_at = now() WHERE recipient IS NOT NULL");
      Await.until("the mail is sent", () -> state.count(MAILS) == 0);
      var mails = server.getReceivedMessages();
      assertEquals(1, mails.length);
      assertEquals("ann@acme.test", mails[0].getHeader("To", ","));
      assertEquals("acme is near its monthly quota", mails[0].getSubject());
      assertTrue(mails[0].getContent().toString().contains("9 of its 10"));
      assertTrue(mails[0].getContent().toString().contains("/console/usage?cluster=acme"));
      assertEquals(1, state.client().get("/api/cp/outbox").body().get("messages").size());
      linksAreMailedOnlyToAccountsAndOnlySoOften(state, server);
      anInvitationsSubjectHasNoTenantsName(state, server);
      noNewClusterTakesThePublicHostName(state);
      aNoticeNamesItsTenant(state, server);
      eachStatusIsMailedOnceWithItsReason(state, server);
      aMailedWarningLetsADormantTenantBeRemoved(state, server, acme);
    } finally {
      server.stop();
    }
  }

  private static void linksAreMailedOnlyToAccountsAndOnlySoOften(
      RunningState state, GreenMail server) throws Exception {
    server.purgeEmailFromAllMailboxes();
    for (int i = 0; i < 4; i++) {
      var known =
          state.edge(
              "POST", "/api/edge/front/auth/forgot", Json.object().put("email", "ann@acme.test"));
      assertEquals(i < 3 ? 200 : 429, known.status());
      assertEquals(
          known,
          state.edge(
              "POST", "/api/edge/front/auth/forgot", Json.object().put("email", "who@acme.test")));
    }
    Await.until("the links are sent", () -> state.count(MAILS) == 0);
    var mails = server.getReceivedMessages();
    assertEquals(3, mails.length);
    for (int i = 0; i < 2; i++) {
      var link = mails[i].getContent().toString().lines().toList().get(2);
      var token = link.replace("https://queues.example.test/console/link#", "");
      var body = Json.object().put("token", token).put("password", "a new password");
      assertEquals(
          i == 0 ? 200 : 404, state.edge("POST", "/api/edge/front/auth/link", body).status());
    }
    assertEquals("Your password was changed", allMailed(state, server)[3].getSubject());
  }

  private static void noNewClusterTakesThePublicHostName(RunningState state) {
    Map.of(
            "bootstrap", "{'tenant_slug':'queues'}",
            "provision", "{'tenant_slug':'acme','cluster_slug':'queues'}",
            "clusters", "{'tenant_slug':'acme','slug':'queues'}",
            "bootstrap/batch", "{'tenant_slugs':['queues'],'cell':'bench'}")
        .forEach((path, body) -> {
          var response = state.client().post("/api/cp/" + path, body.replace('\'', '"'));
          assertTrue(response.text("error").contains("queues.example.test"), response::toString);
        });
  }

  private static void anInvitationsSubjectHasNoTenantsName(RunningState state, GreenMail server)
      throws Exception {
    server.purgeEmailFromAllMailboxes();
    var tenant = Json.object().put("tenant_slug", "odd").put("tenant_name", "=?utf-8?q?a=0Ab?=");
    state.client().post("/api/cp/bootstrap", tenant.toString());
    var invited = Json.object().put("email", "new@odd.test").put("role", "viewer");
    state.client().post("/api/cp/clusters/odd/members/invitations", invited.toString());
    var mail = allMailed(state, server)[0];
    assertEquals("You are invited to join a team", mail.getSubject());
    assertTrue(mail.getContent().toString().contains("\"=?utf-8?q?a=0Ab?=\""));
  }

  private static void aNoticeNamesItsTenant(RunningState state, GreenMail server) throws Exception {
    server.purgeEmailFromAllMailboxes();
    member(state, "odd", "own@odd.test", "admin");
    // Another tenant has an unverified account under the same address.
    state.execute(
        """
        INSERT INTO queen_proxy.users (id, tenant_id, email, verified_by)
        SELECT gen_random_uuid(), id, 'own@odd.test', NULL FROM queen_proxy.tenants WHERE slug = 'other'
        """);
    state.client().put("/api/cp/tenants/odd/status", "{\"status\": \"suspended\"}");
    assertEquals("\"= ?utf-8?q?a=0Ab?=\" is suspended", allMailed(state, server)[0].getSubject());
  }

  private static void eachStatusIsMailedOnceWithItsReason(RunningState state, GreenMail server)
      throws Exception {
    server.purgeEmailFromAllMailboxes();
    var suspended = "{\"status\": \"suspended\", \"reason\": \"<b>Gebühr</b> %s\"}";
    var active = "{\"status\": \"active\"}";
    for (var status : List.of(suspended, suspended, active, active)) {
      state.client().put("/api/cp/tenants/other/status", status);
    }
    var mails = allMailed(state, server);
    assertEquals(2, mails.length);
    assertEquals("eve@other.test", mails[0].getHeader("To", ","));
    assertEquals("other is suspended", mails[0].getSubject());
    assertTrue(mails[0].getContent().toString().contains("Reason: <b>Gebühr</b> %s"));
    assertEquals("other is active again", mails[1].getSubject());
    assertEquals(1, state.client().get("/api/cp/outbox").body().get("messages").size());
  }

  private static void aMailedWarningLetsADormantTenantBeRemoved(
      RunningState state, GreenMail server, String acme) throws Exception {
    server.purgeEmailFromAllMailboxes();
    state.takeBrokerAway();
    state
        .client()
        .put("/api/cp/sign-up", "{\"mode\": \"off\", \"contact\": \"help@example.test\"}");
    state.override(acme, "{\"max_idle_days\": 30, \"max_dormant_days\": 7}");
    state.age(30);
    state.withLedger(transactions -> new Dormancy(transactions, true).run());
    var day =
        state
            .client()
            .get("/api/cp/tenants/acme")
            .body()
            .at("/dormant/removal_at")
            .stringValue()
            .split("T", -1)[0];
    var mails = allMailed(state, server);
    assertEquals(1, mails.length);
    assertEquals("acme will be closed on " + day, mails[0].getSubject());
    state.age(7);
    List.of("admin", "viewer").forEach(role -> member(state, "acme", "demoted@acme.test", role));
    state.withLedger(transactions -> new Dormancy(transactions, true).run());
    assertEquals(
        4,
        allMailed(state, server).length,
        "the closing goes to the admin, a recent admin and the operator");
    var toOperator = server.getReceivedMessagesForDomain("help@example.test")[0];
    assertTrue(toOperator.getContent().toString().contains("tools/tenant.sh reopen acme"));
    state.age(7);
    state.withLedger(transactions -> new ClosedTenants(transactions, true).deleteDue());
    assertEquals("deleting", state.client().get("/api/cp/tenants/acme").text("status"));
  }

  private static MimeMessage[] allMailed(RunningState state, GreenMail server) {
    var due = "SELECT count(*) FROM queen_proxy.outbox WHERE mail_at IS NOT NULL";
    Await.until("the notices are sent", () -> state.count(due) == 0);
    return server.getReceivedMessages();
  }

  private static String member(RunningState state, String slug, String email, String role) {
    var body =
        "{\"tenant_slug\": \"%s\", \"email\": \"%s\", \"role\": \"%s\"}"
            .formatted(slug, email, role);
    return state.client().post("/api/cp/provision", body).text("cluster_id");
  }
}

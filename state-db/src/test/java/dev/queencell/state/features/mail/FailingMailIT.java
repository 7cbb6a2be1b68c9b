package dev.queencell.state.features.mail;

import static org.junit.jupiter.api.Assertions.assertEquals;

import dev.queencell.platform.Json;
import dev.queencell.state.FrontFixture;
import dev.queencell.state.RunningState;
import dev.queencell.state.StateClient;
import dev.queencell.state.StateSchema;
import dev.queencell.testsupport.Await;
import dev.queencell.testsupport.TestDatabase;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;

/** Tests how failed mail is reported to the operator and to an inviting admin. */
class FailingMailIT {
  @RegisterExtension static final TestDatabase DATABASE = StateSchema.migrated();

  private static final String INVITATIONS = "/api/cp/clusters/acme/members/invitations";
  private static final String QUEUED =
      "SELECT count(*) FROM queen_proxy.outbox WHERE kind = 'link'";

  private FaultySmtp server;
  private RunningState state;

  @BeforeEach
  void start() throws Exception {
    server = new FaultySmtp();
    state =
        RunningState.start(
            DATABASE,
            Map.of(
                "QUEENCELL_SMTP_HOST", "127.0.0.1",
                "QUEENCELL_SMTP_PORT", Integer.toString(server.port()),
                "QUEENCELL_SMTP_TLS", "none",
                "QUEENCELL_SMTP_USER", "cell",
                "QUEENCELL_SMTP_PASSWORD", "the password",
                "QUEENCELL_MAIL_FROM", "cell@example.test",
                "QUEEN_PROXY_JWT_SECRET", FrontFixture.SECRET,
                "QUEEN_PROXY_PUBLIC_URL", "https://queues.example.test"));
    state.takeBrokerAway();
    state.tenant("acme");
  }

  @AfterEach
  void stop() throws Exception {
    state.close();
    server.close();
  }

  @Test
  void aStrangersBadAddressesNeitherRaiseNorHideAFailureOfTheServer() {
    state.client().put("/api/cp/sign-up", "{\"mode\": \"open\"}");
    int attempts = 0;
    for (var reply :
        List.of(
            "550 5.1.1 <sender@5.7.1.test> unknown",
            "450 4.1.2 domain not found",
            "552 5.2.2 mailbox full")) {
      signUp("stranger" + attempts + "@new.test", reply);
      assertEquals(
          0, afterAttempts(++attempts).body().get("consecutive_failures").intValue(), reply);
    }
    assertEquals(1, afterAttempts(attempts).body().get("dropped").intValue());

    for (var reply :
        List.of(
            "554 5.7.1 access denied",
            "421 shutting down",
            "550 5.7.1 no such user may relay",
            "550 5.1.1 no such user")) {
      signUp("stranger" + attempts + "@new.test", reply);
      afterAttempts(++attempts);
    }
    var health = afterAttempts(attempts);
    assertEquals(3, health.body().get("consecutive_failures").intValue());
    assertEquals(
        "the SMTP server refuses the mail: 550 5.7.1 no such user may relay",
        health.text("last_error"));
  }

  @Test
  void aTemporaryFailureIsShownAndRetriedAndALinkThatArrivedStillWorksOnce() throws Exception {
    invite("AUTH", "535 wrong password");
    assertEquals(
        "the SMTP server rejects the login: 535 wrong password",
        afterAttempts(1).text("last_error"));
    assertEquals("retrying", mailStatus());
    assertEquals(
        1, state.client().get("/healthz").body().at("/mail/consecutive_failures").intValue());

    retry(Map.of(".", "451 still scanning"));
    afterAttempts(2);
    assertEquals(2, state.feedStart().at("/mail/consecutive_failures").intValue());
    retry(Map.of());
    assertEquals(0, afterAttempts(3).body().get("consecutive_failures").intValue());
    assertEquals("sent", mailStatus());
    assertEquals(List.of(200, 404), server.mails.stream().map(this::useLink).toList());
  }

  @Test
  void onlyABadRecipientDropsAMailAtOnceAndOtherMailIsDroppedAfterADay() throws Exception {
    invite("RCPT", "550 5.1.1 no link#0123456789abcdef0123");
    assertEquals(
        "the mail is rejected permanently: 550 5.1.1 no link#…",
        afterAttempts(1).text("last_error"));
    assertEquals("rejected", mailStatus());
    assertEquals(0, state.count(QUEUED));

    invite("MAIL", "550 5.7.1 unverified identity");
    int attempts = 2;
    afterAttempts(attempts);
    for (var replies :
        List.of(
            Map.of(".", "550 5.4.5 over today's quota"),
            Map.of("RCPT", "451 too many messages this hour"),
            Map.of("RCPT", "554 log in first"),
            Map.of("RCPT", "504 5.5.2 <cell@host>: need fully-qualified address"),
            Map.of("RCPT", "550 sender verify failed"),
            Map.of("RCPT", "450 sender verify deferred"),
            Map.of("RCPT", "550 5.1.0 sender address rejected: user unknown"))) {
      assertEquals("retrying", mailStatus());
      retry(replies);
      var health = afterAttempts(++attempts).body();
      assertEquals(attempts - 1, health.get("consecutive_failures").intValue(), replies::toString);
    }
    state.age(2);
    state.restart();
    Await.until("the mail is dropped", () -> state.count(QUEUED) == 0);
    assertEquals("dropped", mailStatus());
    assertEquals(2, afterAttempts(attempts).body().get("dropped").intValue());
  }

  private void signUp(String email, String reply) {
    server.replies = Map.of("RCPT", reply);
    assertEquals(
        200,
        state
            .edge("POST", "/api/edge/front/auth/sign-up", Json.object().put("email", email))
            .status());
  }

  private void invite(String command, String reply) {
    server.replies = Map.of(command, reply);
    state.client().post(INVITATIONS, "{\"email\": \"new@acme.test\", \"role\": \"viewer\"}");
  }

  private void retry(Map<String, String> replies) throws Exception {
    server.replies = replies;
    state.execute("UPDATE queen_proxy.outbox SET mail_at = now()");
  }

  private StateClient.Response afterAttempts(int count) {
    Await.until(
        "the attempt is counted",
        () -> state.count("SELECT sent + failed_attempts FROM queen_proxy.mail_health") == count);
    return state.client().get("/api/cp/mail");
  }

  private String mailStatus() {
    return state.client().get(INVITATIONS).body().at("/invitations/0/mail_status").stringValue();
  }

  private int useLink(String mail) {
    var body =
        Json.object()
            .put("token", mail.replaceFirst("(?s).*link#(\\w+).*", "$1"))
            .put("password", "tulip harbour ladder");
    return state.edge("POST", "/api/edge/front/auth/link", body).status();
  }
}

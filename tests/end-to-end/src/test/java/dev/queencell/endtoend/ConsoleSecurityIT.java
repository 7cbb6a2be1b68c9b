package dev.queencell.endtoend;

import static com.microsoft.playwright.assertions.PlaywrightAssertions.assertThat;
import static dev.queencell.endtoend.ConsoleSelfServiceIT.linkIn;
import static dev.queencell.endtoend.ConsoleSelfServiceIT.mail;
import static org.junit.jupiter.api.Assertions.assertTrue;

import com.icegreen.greenmail.util.GreenMail;
import com.icegreen.greenmail.util.ServerSetup;
import com.microsoft.playwright.Page;
import com.microsoft.playwright.Route;
import dev.queencell.state.session.SecondFactors;
import dev.queencell.testsupport.Breadth;
import dev.queencell.testsupport.Ports;
import java.time.Instant;
import java.util.Map;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;

/**
 * Tests in the web console a user with two tenants and a second factor, and removing an admin who
 * saw another user's account link.
 */
class ConsoleSecurityIT extends ConsoleFixture {
  private static final String PERSON = "uta@größe.example";
  private static final String MAILBOX = "uta@xn--gre-6ka8i.example";

  @Test
  @Breadth
  void aPersonJoinsASecondTenantAndSignsInWithASecondFactor() throws Exception {
    int port = Ports.free();
    var smtp = new GreenMail(new ServerSetup(port, "127.0.0.1", "smtp"));
    smtp.start();
    try {
      cell.processes.restartState(
          Map.of(
              "QUEENCELL_SMTP_HOST",
              "127.0.0.1",
              "QUEENCELL_SMTP_PORT",
              Integer.toString(port),
              "QUEENCELL_SMTP_TLS",
              "none",
              "QUEENCELL_MAIL_FROM",
              "cell@example.test",
              "QUEEN_PROXY_PUBLIC_URL",
              cell.processes.proxyUrl().toString()));
      cell.control(
          "POST",
          "/bootstrap",
          Map.of(
              "tenant_slug",
              "solo",
              "cell",
              "bench",
              "admin_email",
              PERSON,
              "password",
              ConsoleCell.PASSWORD));
      expectRefusal(401);
      invite(PERSON);
      join(linkIn(mail(smtp, MAILBOX, "You are invited to join a team")));

      var secret = addSecondFactor();
      var recoveryCode = front().locator("pre").textContent().lines().findFirst().orElseThrow();
      mail(smtp, MAILBOX, "A second factor was added to your account");
      signIn(secret);
      turnSecondFactorOff(recoveryCode);
      mail(smtp, MAILBOX, "The second factor was removed from your account");
    } finally {
      closeBrowser();
      smtp.stop();
      cell.processes.restartState(Map.of());
    }
  }

  @Test
  @Breadth
  void removingAnAdminNamesTheAccountsAndKeysThatTheAdminMayHave() {
    open(ADMIN, "keys");
    press("New API key");
    field("Name").fill("laptop");
    press("Create API key");
    sees("Copy the API key now");
    press("Close");
    assertThat(row("laptop")).containsText("by " + ADMIN);
    look("keys-with-creator");
    invite("kim@acme.example");
    page.navigate(page.locator("dialog pre").textContent());
    expectRefusal(400);
    field("New password").fill("password123");
    press("Join");
    sees("too common");
    look("common-password");
    field("New password").fill("a chosen password");
    press("Join");
    assertThat(page.locator("aside footer")).containsText("kim@acme.example");

    open(OPERATOR, "members");
    pressIn(VIEWER, "Change role");
    field("Role").selectOption("admin");
    confirm("Save");
    sees("Link seen by " + ADMIN);
    look("members-unverified");
    pressIn(ADMIN, "Remove");
    sees("may know the passwords of other members");
    look("remove-admin");
    press("Remove member");
    sees("is no longer an admin");
    assertThat(row("laptop")).containsText(ADMIN);
    look("admin-removed");
    press("Close");
    sees("needs a reset link");
  }

  /** Other tests sign these people in, and may begin in this cluster. */
  @AfterEach
  void restoreRoles() {
    var members = "/clusters/" + cluster.slug() + "/members";
    cell.control("PUT", members, Map.of("email", ADMIN, "role", "admin"));
    cell.control("PUT", members, Map.of("email", VIEWER, "role", "viewer"));
  }

  private void invite(String email) {
    open(ADMIN, "members");
    press("Add member");
    field("Email").fill(email);
    confirm("Save");
  }

  private void join(String link) {
    openBrowser();
    page.navigate(link);
    field("Your password").fill(ConsoleCell.PASSWORD);
    look("join-with-account");
    press("Join");
    assertThat(page.locator("aside footer")).containsText("viewer");
    field("Cluster (set of queues)").selectOption("solo");
    assertThat(page.locator("aside footer")).containsText("admin");
  }

  /** Returns the secret, and ends at the recovery codes. */
  private String addSecondFactor() {
    press("Security");
    press("Add a second factor");
    field("Your password").fill(ConsoleCell.PASSWORD);
    look("second-factor-add");
    var begun = page.waitForResponse("**/auth/second-factor", () -> press("Continue")).text();
    assertTrue(begun.contains("?issuer=" + page.evaluate("location.hostname") + "&"), begun);
    sees("Scan the QR code");
    look("second-factor-setup");
    var secret = front().locator("pre").textContent();
    field("Authentication code").fill(SecondFactors.timeCode(secret, Instant.now()));
    // A poll with the old cookie is refused before the new cookie arrives.
    page.route(
        "**/auth/second-factor/confirm",
        route -> {
          page.route(
              "**/api/console/overview",
              poll -> poll.fulfill(new Route.FulfillOptions().setStatus(401)),
              new Page.RouteOptions().setTimes(1));
          page.waitForResponse(
              "**/api/console/overview",
              () -> page.evaluate("dispatchEvent(new Event('refresh'))"));
          route.resume();
        });
    press("Enable second factor");
    sees("Save these recovery codes");
    look("recovery-codes");
    return secret;
  }

  private void signIn(String secret) {
    openBrowser();
    page.navigate(cell.processes.proxyUrl() + "/console");
    field("Email").fill(PERSON);
    field("Password").fill(ConsoleCell.PASSWORD);
    press("Sign in");
    assertThat(field("Authentication code")).isFocused();
    look("sign-in-code");
    field("Email").fill(VIEWER);
    assertThat(field("Authentication code")).hasCount(0);
    field("Email").fill(PERSON);
    press("Sign in");
    // The setup may have used up the present code.
    field("Authentication code")
        .fill(SecondFactors.timeCode(secret, Instant.now().plusSeconds(30)));
    press("Sign in");
  }

  private void turnSecondFactorOff(String recoveryCode) {
    press("Security");
    assertThat(row("127.0.0.1")).hasCount(2);
    look("security");
    press("Turn the second factor off");
    field("Your password").fill(ConsoleCell.PASSWORD);
    field("Authentication code").fill(recoveryCode);
    look("second-factor-off");
    confirm("Disable second factor");
  }
}

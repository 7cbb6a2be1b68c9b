package dev.queencell.endtoend;

import static com.microsoft.playwright.assertions.PlaywrightAssertions.assertThat;
import static dev.queencell.endtoend.ConsoleSelfServiceIT.linkIn;
import static dev.queencell.endtoend.ConsoleSelfServiceIT.mail;
import static org.junit.jupiter.api.Assertions.assertEquals;

import com.google.zxing.BinaryBitmap;
import com.google.zxing.RGBLuminanceSource;
import com.google.zxing.ReaderException;
import com.google.zxing.common.HybridBinarizer;
import com.google.zxing.qrcode.QRCodeReader;
import com.icegreen.greenmail.util.GreenMail;
import com.icegreen.greenmail.util.ServerSetup;
import com.microsoft.playwright.Page;
import com.microsoft.playwright.Route;
import com.microsoft.playwright.options.AriaRole;
import dev.queencell.platform.Json;
import dev.queencell.state.session.SecondFactors;
import dev.queencell.testsupport.Breadth;
import dev.queencell.testsupport.Ports;
import java.io.ByteArrayInputStream;
import java.io.IOException;
import java.time.Instant;
import java.util.List;
import java.util.Map;
import javax.imageio.ImageIO;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;

/**
 * Tests in the web console a user with two tenants and a second factor, two accounts in one
 * browser, and removing an admin who saw another user's account link.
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

  @Test
  void aPageDoesNotActForTheAccountThatAnotherTabHasSignedIn() {
    var invited = "second@%s.example".formatted(cluster.slug());
    var link =
        cluster
            .post("/api/console/members/invitations", Map.of("email", invited, "role", "viewer"))
            .get("link")
            .asString();
    open(VIEWER, "queues");
    sees("No queues yet");
    // A poll would notice the other account before the click does.
    page.route("**/api/**", _ -> {});
    press("Delete account");
    sees("The account " + VIEWER);
    field("Your password").fill(ConsoleCell.PASSWORD);

    var first = page;
    page = first.context().newPage();
    page.navigate(cell.processes.proxyUrl() + link);
    field("New password").fill(ConsoleCell.PASSWORD);
    press("Join");
    assertThat(page.locator("aside footer")).containsText(invited);
    page = first;
    expectRefusal(403);
    var refusal = page.waitForResponse("**/auth/leave", () -> press("Delete permanently"));
    assertEquals(403, refusal.status());
    page.unrouteAll();
    sees("Another tab has signed in to a different account");
    page.reload();
    assertThat(page.locator("aside footer")).containsText(invited);
  }

  @Test
  void everyKindOfRouteRefusesTheSessionOfAnAccountThatTheCallDoesNotName() {
    var operator = cluster.as(OPERATOR);
    for (var call :
        List.of(
            List.of("/api/v1/configure", "{'queue':'orders'}"),
            List.of("/api/console/keys", "{'name':'k','scopes':['read']}"),
            List.of("/api/cp/tenants", "{'slug':'acme'}"))) {
      var body = Json.mapper().readTree(call.getLast().replace('\'', '"'));
      var refused = operator.with("x-queen-account", idOf(ADMIN)).post(call.getFirst(), body);
      assertEquals("account_changed", refused.expect(403).json().get("code").asString());
      operator.with("x-queen-account", idOf(OPERATOR)).post(call.getFirst(), body).ok();
      operator.post(call.getFirst(), body).ok();
    }
  }

  private String idOf(String email) {
    var me = cell.proxy.with("Cookie", "queen_session=" + cell.session(email)).get("/auth/me");
    return me.ok().at("/user/id").asString();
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
  private String addSecondFactor() throws IOException, ReaderException {
    press("Security");
    press("Add a second factor");
    field("Your password").fill(ConsoleCell.PASSWORD);
    look("second-factor-add");
    press("Continue");
    sees("Scan the QR code");
    look("second-factor-setup");
    var secret = front().locator("pre").textContent();
    assertEquals(
        "otpauth://totp/%1$s:uta%%40gr%%C3%%B6%%C3%%9Fe.example?issuer=%1$s&secret=%2$s"
            .formatted(page.evaluate("location.hostname"), secret),
        scan(named(AriaRole.IMG, "QR code of the setup key").screenshot()));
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

  /** The text of the QR code in a picture, as a phone's camera reads it. */
  private static String scan(byte[] png) throws IOException, ReaderException {
    var image = ImageIO.read(new ByteArrayInputStream(png));
    int width = image.getWidth();
    int height = image.getHeight();
    var pixels =
        new RGBLuminanceSource(width, height, image.getRGB(0, 0, width, height, null, 0, width));
    return new QRCodeReader().decode(new BinaryBitmap(new HybridBinarizer(pixels))).getText();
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

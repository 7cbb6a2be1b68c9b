package dev.queencell.endtoend;

import static com.microsoft.playwright.assertions.PlaywrightAssertions.assertThat;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertNotEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import com.icegreen.greenmail.util.GreenMail;
import com.icegreen.greenmail.util.ServerSetup;
import com.microsoft.playwright.options.Cookie;
import dev.queencell.platform.Json;
import dev.queencell.testsupport.Await;
import dev.queencell.testsupport.Breadth;
import dev.queencell.testsupport.Ports;
import jakarta.mail.MessagingException;
import jakarta.mail.internet.MimeMessage;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;

/**
 * Tests that a new user can sign up, use and close an account without the operator's help, by mail
 * and by copied links.
 */
class ConsoleSelfServiceIT extends ConsoleFixture {
  private static final Pattern LINK = Pattern.compile("http://\\S+/console/link#\\w+");
  private static final String TEAM = "<b>Strängers</b>";
  private static final String FIRST_PASSWORD = "a chosen password";
  private static final String SECOND_PASSWORD = "a second password";

  private String stranger;
  private String colleague;
  private String slug;
  private String firstPush;
  private List<Cookie> strangersSession;

  @Test
  void withMailTheOperatorOnlyOpensTheSignUpAndExportsTheMonth() throws Exception {
    int port = Ports.free();
    var smtp = new GreenMail(new ServerSetup(port, "127.0.0.1", "smtp"));
    smtp.start();
    try {
      cell.processes.restartState(
          Map.of(
              "QUEENCELL_SMTP_HOST", "127.0.0.1",
              "QUEENCELL_SMTP_PORT", Integer.toString(port),
              "QUEENCELL_SMTP_TLS", "none",
              "QUEENCELL_MAIL_FROM", "Queen Cell <cell@example.test>",
              "QUEEN_PROXY_PUBLIC_URL", cell.processes.proxyUrl().toString()));
      openSignUp("open");
      askToSignUp(null);
      sees("A link is on its way to " + stranger);
      look("sign-up-asked");
      confirmAndPush(linkIn(mail(smtp, stranger, "Confirm your email address")));

      invite();
      sees("A link is on its way to " + colleague);
      var former = join(linkIn(mail(smtp, colleague, "You are invited to join a team")));
      follow("Forgot your password?");
      field("Email").fill(colleague);
      look("forgot");
      press("Send reset link");
      sees("Check your email");
      sees("Operators get no email");
      askTooOften();
      reset(linkIn(mail(smtp, colleague, "Reset your password")), former);

      nearTheQuota();
      assertTrue(
          mail(smtp, stranger, "\"%s\" is near its monthly quota".formatted(TEAM))
              .contains("4 of its 5"));
      closeAndExport();
    } finally {
      smtp.stop();
      cell.processes.restartState(Map.of());
    }
  }

  @Test
  @Breadth
  void withoutMailOperatorAndAdminCopyTheLinks() throws Exception {
    openSignUp("code");
    var replaced = shown("sign-up-code");
    press("Replace invitation code");
    confirm("Replace invitation code");
    var code = shown("sign-up-code");
    assertNotEquals(replaced, code);
    askToSignUp(code);
    sees("The operator will send a link to " + stranger);
    open(OPERATOR, "sign-ups");
    assertThat(row(stranger)).isVisible();
    look("sign-ups");
    pressIn(stranger, "Show sign-up link");
    confirm("Show link");
    confirmAndPush(shown("link-shown"));

    invite();
    var invitation = shown("invitation-shown");
    assertThat(row(colleague).first()).containsText("Withdraw");
    look("invited");
    var former = join(invitation);
    follow("Forgot your password?");
    sees("Ask an admin of your team");
    look("forgot-without-mail");

    showMembersToTheStranger();
    pressIn(colleague, "Reset password");
    confirm("Create reset link");
    reset(shown("reset-shown"), former);

    nearTheQuota();
    press("Leave team");
    press("Leave");
    sees("You are not a member of a team");
    look("no-access");
    press("Delete account");
    field("Your password").fill(SECOND_PASSWORD);
    look("leave");
    press("Delete permanently");
    sees("Your account is deleted");
    closeAndExport();
  }

  private void openSignUp(String mode) {
    stranger = "stranger@%s.example".formatted(cluster.slug());
    colleague = "colleague@%s.example".formatted(cluster.slug());
    cell.control("PUT", "/plans/trial", Map.of("like", "free", "monthly_msgs_quota", 5));
    cell.control("PUT", "/sign-up", Map.of("mode", "off", "contact", "former"));
    assertEquals(
        "",
        cell.control("PUT", "/sign-up", Map.of("mode", "off", "contact", ""))
            .get("contact")
            .asString());
    // Polls that are under way find a session ended, or the tenant shut.
    List.of(401, 403).forEach(this::expectRefusal);
    open(OPERATOR, "sign-ups");
    field("Sign-up").selectOption(mode);
    field("Plan").selectOption("trial");
    field("Support contact").fill("help@example.test");
    field("Terms of service").fill("Be <b>kind</b>.\nNo warranty.");
    page.waitForResponse("**/api/cp/sign-up", () -> press("Save"));
  }

  private void askToSignUp(String code) {
    openBrowser();
    page.navigate(cell.processes.proxyUrl() + "/console");
    follow("Sign up");
    sees("Be <b>kind</b>.");
    sees("help@example.test");
    field("I accept the terms of service").check();
    if (code != null) {
      field("Invitation code").fill(code);
      expectRefusal(400);
      field("Email").fill("sue@shop,example");
      press("Sign up");
      refuses("Email", "no email can be sent to 'sue@shop,example'");
    }
    field("Email").fill(stranger);
    look("sign-up");
    press("Sign up");
  }

  /** Ends in the new tenant's console. */
  private void confirmAndPush(String link) throws Exception {
    openBrowser();
    page.navigate(link);
    field("Organisation name").fill(TEAM);
    expectRefusal(400);
    field("New password").fill(stranger);
    press("Join");
    refuses("New password", "your email address is no secret");
    field("New password").fill(FIRST_PASSWORD);
    look("confirm");
    press("Join");
    sees("A first push");
    sees("pip install ./queencell-");
    sees("npm install ./queencell-");
    look("welcome");
    firstPush = front().locator("pre:has-text('/api/v1/push')").textContent();
    push();
    follow("Go to the console");
    assertThat(row("hello")).isVisible();
    assertThat(page.locator("aside .brand small")).hasText(TEAM);
    slug = page.url().replaceFirst(".*cluster=", "");

    strangersSession = page.context().cookies();
    var cookie = cookieOf(strangersSession);
    for (var path : List.of("/api/v1/resources/queues", "/api/console/members", "/api/cp/usage")) {
      var foreign = cell.proxy.with("Cookie", cookie).with("x-queen-act-cluster", cluster.slug());
      assertEquals(4, foreign.get(path).status() / 100, path);
    }
  }

  private void push() throws Exception {
    var curl = new ProcessBuilder("sh", "-c", firstPush).start();
    var pushed = new String(curl.getInputStream().readAllBytes(), StandardCharsets.UTF_8);
    assertTrue(curl.waitFor() == 0 && pushed.contains("queued"), pushed);
  }

  private void invite() {
    follow("Members");
    press("Add member");
    field("Email").fill("sue@shop..example");
    press("Save");
    refuses("Email", "no email can be sent");
    field("Email").fill(colleague);
    confirm("Save");
  }

  /** Returns the colleague's session, and ends at the sign-in page of another browser. */
  private List<Cookie> join(String link) {
    openBrowser();
    page.navigate(link);
    sees("You are invited to " + TEAM);
    field("New password").fill(FIRST_PASSWORD);
    look("join");
    press("Join");
    assertThat(page.locator("aside footer")).containsText(colleague);
    var session = page.context().cookies();

    expectRefusal(404);
    openBrowser();
    page.navigate(link);
    sees("This link does not work");
    look("link-used");
    follow("Go to the console");
    sees("No account?");
    look("sign-in-open");
    return session;
  }

  /** The colleague has asked for one reset link. */
  private void askTooOften() {
    for (int i = 0; i < 2; i++) {
      cell.proxy.post("/auth/forgot", Json.object().put("email", colleague)).expect(200);
    }
    expectRefusal(429);
    page.reload();
    field("Email").fill(colleague);
    press("Send reset link");
    sees("at most 3 links in 24 hours");
  }

  /** Ends in the colleague's console. */
  private void reset(String link, List<Cookie> former) {
    openBrowser();
    page.navigate(link);
    field("New password").fill(SECOND_PASSWORD);
    press("Save password");
    assertThat(row("hello")).isVisible();
    var ended = cell.proxy.with("Cookie", cookieOf(former));
    assertEquals(401, ended.get("/auth/me").status());
  }

  private void nearTheQuota() throws Exception {
    for (int i = 0; i < 3; i++) {
      push();
    }
    var signedIn =
        cell.proxy
            .with("Cookie", cookieOf(page.context().cookies()))
            .with("x-queen-act-cluster", slug);
    Await.value(
        "the pushes are metered",
        Duration.ofMinutes(1),
        () -> signedIn.get("/api/console/overview").body(),
        body -> body.contains("\"used\":4"));
    page.reload();
    sees("Messages per month: 4 of 5");
    look("quota");
  }

  private void closeAndExport() throws Exception {
    showMembersToTheStranger();
    press("Close the tenant");
    field("Type %s to confirm".formatted(slug)).fill(slug);
    field("Your password").fill(FIRST_PASSWORD);
    look("close-tenant");
    press("Close tenant");
    sees("This tenant is closed");
    look("closed");
    press("Delete account");
    sees("only the operator can reopen it");
    field("Your password").fill(FIRST_PASSWORD);
    press("Delete permanently");
    sees("Your account is deleted");
    try (var session = cell.processes.tenants.dataSource("postgres").getConnection();
        var sql = session.createStatement()) {
      sql.execute(
          "UPDATE queen_proxy.tenants SET deletion_at = now(), closing_mailed = true WHERE slug = '%s'"
              .formatted(slug));
    }
    Await.until(
        "the tenant is gone",
        () -> cell.control("GET", "/tenants?search=" + slug, Map.of()).get("tenants").isEmpty());

    open(OPERATOR, "tenants");
    press("Export usage");
    look("export-month");
    var csv = Files.readString(page.waitForDownload(() -> confirm("Export")).path());
    assertTrue(csv.lines().anyMatch(line -> line.contains(slug) && line.contains(",trial,")), csv);
  }

  private static String cookieOf(List<Cookie> session) {
    return "queen_session=" + session.getFirst().value;
  }

  private void showMembersToTheStranger() {
    openBrowser();
    page.context().addCookies(strangersSession);
    page.navigate(cell.processes.proxyUrl() + "/console/members");
  }

  /** Takes the link or code of the open dialog, and closes the dialog. */
  private String shown(String picture) {
    var text = page.locator("dialog pre").textContent();
    look(picture);
    press("Close");
    return text;
  }

  /** Waits for a mail, and returns its text. */
  static String mail(GreenMail smtp, String to, String subject) throws Exception {
    var mails =
        Await.value(
            "the mail '%s' reaches %s".formatted(subject, to),
            Duration.ofMinutes(1),
            // GreenMail's own search fails while a mail arrives; this list is a copy.
            () ->
                Stream.of(smtp.getReceivedMessages())
                    .filter(mail -> is(mail, to, subject))
                    .toList(),
            found -> !found.isEmpty());
    return mails.getFirst().getContent().toString();
  }

  private static boolean is(MimeMessage mail, String to, String subject) {
    try {
      return mail.getSubject().equals(subject) && to.equals(mail.getHeader("To", ","));
    } catch (MessagingException e) {
      throw new IllegalStateException(e);
    }
  }

  static String linkIn(String mail) {
    return LINK.matcher(mail).results().findFirst().orElseThrow().group();
  }
}

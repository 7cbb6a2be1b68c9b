package dev.queencell.endtoend;

import static com.microsoft.playwright.assertions.PlaywrightAssertions.assertThat;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import com.microsoft.playwright.Page;
import com.microsoft.playwright.Route;
import com.microsoft.playwright.options.AriaRole;
import dev.queencell.platform.token.Sha256;
import dev.queencell.testsupport.Await;
import dev.queencell.testsupport.Breadth;
import java.sql.SQLException;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.UUID;
import java.util.regex.Pattern;
import org.junit.jupiter.api.Test;

/**
 * Tests the web console's screens for usage, API keys and members, as a cluster's users see them.
 */
class ConsoleAccountIT extends ConsoleFixture {
  @Test
  @Breadth
  void aViewerSeesHowNearTheQuotaIsAndNoScreenOfAdmins() {
    var id = cell.control("GET", "/clusters/" + cluster.slug(), Map.of()).get("id").asString();
    cell.control(
        "PUT", "/clusters/" + id + "/overrides", Map.of("monthly_msgs_quota", 5, "max_queues", 20));
    for (int n = 0; n < 4; n++) {
      cluster.push("orders", "p" + n, n);
    }
    Await.until(
        "the pushes are metered",
        () -> cluster.get("/api/console/overview").at("/usage/msgs").asInt() == 4);

    open(VIEWER, "usage");
    assertThat(named(AriaRole.GROUP, "Messages per month")).containsText("4 of 5, near the limit");
    assertThat(named(AriaRole.GROUP, "Queues")).containsText("1 of 20");
    assertThat(row("Pushes").locator("[data-title=Messages]")).hasText("4");
    sees("Messages per month: 4 of 5");
    sees("Saving a timer counts as a message");
    look("usage");
    var docs = page.context().waitForPage(() -> follow("API reference"));
    assertThat(docs.locator("#routes")).containsText("/api/v1/push");
    assertThat(docs.locator("#routes")).containsText("Responds after the commit");
    assertThat(docs.locator("#routes")).containsText("items.queue: Created by the first push");
    for (var screen : List.of("API keys", "Members", "Cell", "Tenants")) {
      assertThat(named(AriaRole.LINK, screen)).hasCount(0);
    }
    for (var call : Map.of("audit", "GET", "keys/" + id + "/rotate", "POST").entrySet()) {
      var response =
          cluster.as(VIEWER).send(call.getValue(), "/api/console/" + call.getKey(), null);
      assertEquals(403, response.status());
    }

    open(OPERATOR, "tenants");
    var warning =
        page.locator(
            ".strip",
            new Page.LocatorOptions().setHasText(cluster.slug() + " is near its monthly quota"));
    warning.getByRole(AriaRole.BUTTON).click();
    assertThat(warning).hasCount(0);
  }

  @Test
  @Breadth
  void aSuspendedTenantSeesTheReasonAndRevokesAKey() {
    var id = cell.control("GET", "/clusters/" + cluster.slug(), Map.of()).get("id").asString();
    var key =
        cell.control(
                "POST",
                "/keys",
                Map.of("cluster_id", id, "name", "k", "scopes", List.of("produce")))
            .get("api_key")
            .asString();
    cell.control(
        "PUT",
        "/clusters/" + id + "/status",
        Map.of("status", "suspended", "reason", "<b>unpaid</b>"));

    var account = cell.proxy.withBearer(key).get("/api/v1/account");
    assertTrue(
        account
            .body()
            .contains(
                "\"plan\":\"bench\",\"status\":\"suspended\",\"status_reason\":\"<b>unpaid</b>\""),
        account::body);
    assertEquals(401, cell.proxy.withBearer(key + "x").get("/api/v1/account").status());
    expectRefusal(403);
    open(VIEWER, "overview");
    sees("The cluster is suspended: <b>unpaid</b>");
    look("suspended");
    open(ADMIN, "overview");
    follow("Revoke an API key");
    press("Revoke");
    confirm("Revoke API key");
    assertThat(row("revoked")).isVisible();

    cell.control("PUT", "/clusters/" + id + "/status", Map.of("status", "active"));
  }

  @Test
  @Breadth
  void refusalsShowInTheUsageAndToTheOperator() {
    var id = cell.control("GET", "/clusters/" + cluster.slug(), Map.of()).get("id").asString();
    cell.control("PUT", "/clusters/" + id + "/overrides", Map.of("max_queues", 0));
    Await.until(
        "a refusal is metered",
        () -> {
          cluster.send(
              "POST", "/api/v1/configure", "{\"queue\":\"q%s\"}".formatted(UUID.randomUUID()));
          return cluster.get("/api/console/overview").at("/recent_refusals/queues").asInt(0) > 0;
        });
    var standing =
        cell.control("GET", "/standings?sort=refusals&search=" + cluster.slug(), Map.of());
    assertTrue(standing.at("/standings/0/refusals").intValue() > 0, standing::toString);
    open(VIEWER, "usage");
    sees("refused in the last minute");
    assertThat(named(AriaRole.GROUP, "Queues")).containsText("refusing requests");
    look("refusals");
  }

  @Test
  @Breadth
  void anAdminMakesAKeyForNamedQueues() {
    open(ADMIN, "keys");
    press("New API key");
    field("Name").fill("partner");
    field("Access").selectOption("Named queues");
    field("Send to these queues").fill("orders, invoices");
    sees("“orders, invoices” is treated as one queue name");
    field("Send to these queues").fill("orders.*\n<i>both</i>");
    field("Receive from these queues").fill("<i>both</i>\n");
    look("key-for-queues");
    confirm("Create API key");
    sees("\"queue\":\"orders.hello\"");
    assertTrue(isLive(takeKey()));

    assertThat(row("partner")).containsText("orders.*: produce");
    assertThat(row("partner")).containsText("<i>both</i>: produce, consume");
    look("keys-with-grants");
  }

  @Test
  void anAdminMakesRotatesAndRevokesAKey() {
    open(ADMIN, "keys");
    press("New API key");
    field("Name").fill("<b>billing</b>");
    field("consume").uncheck();
    confirm("Create API key");
    look("key-shown");
    var first = takeKey();
    assertThat(row("<b>billing</b>")).containsText("produce, read");

    press("Rotate");
    confirm("Rotate API key");
    var second = takeKey();
    assertThat(row("expires 2")).hasCount(1);
    look("keys");
    assertEquals(List.of(true, true), List.of(isLive(first), isLive(second)));

    pressIn("expires 2", "Revoke");
    confirm("Revoke API key");
    assertEquals(List.of(false, true), List.of(isLive(first), isLive(second)));
    assertThat(named(AriaRole.LINK, "Tenants")).hasCount(0);
  }

  @Test
  @Breadth
  void anAdminChangesMembersAndFindsItInTheLog() {
    cluster.configure("orders", Map.of("retryLimit", 5));
    // A member of the tenant's other cluster gets a role without an invitation.
    cell.newCluster();
    open(ADMIN, "members");
    pressIn(VIEWER, "Remove");
    confirm("Remove member");
    assertThat(row("member removed")).containsText(ADMIN);
    press("Add member");
    field("Email").fill(VIEWER);
    confirm("Save");
    pressIn(VIEWER, "Change role");
    field("Role").selectOption("producer");
    confirm("Save");
    assertThat(row("can view and push")).containsText(VIEWER);
    assertThat(row("POST /api/v1/configure")).containsText(ADMIN);
    look("members");
    press("Add member");
    field("Email").fill(VIEWER);
    press("Save");
    sees("is already a member, as producer");
    press("Cancel");

    expectRefusal(400);
    var invited = "new@%s.example".formatted(cluster.slug());
    cluster.post("/api/console/members/invitations", Map.of("email", invited, "role", "viewer"));
    pressIn(ADMIN, "Remove");
    sees("must invite these people again: " + invited);
    press("Remove member");
    sees("cannot remove the last admin");
  }

  @Test
  @Breadth
  void theMenuWaitsForThePlanAndListsFollowChangesThatThePageDidNotSee() {
    openBrowser();
    var held = new ArrayList<Route>();
    page.route("**/api/console/overview", held::add);
    open(ADMIN, "keys");
    sees("No API keys yet");
    assertThat(named(AriaRole.NAVIGATION, "Screens")).hasCount(0);
    held.getFirst().resume();
    page.unrouteAll();

    // The server makes the key, and its response is lost.
    expectLostResponse();
    press("New API key");
    field("Name").fill("lost");
    page.route(
        "**/api/console/keys",
        route -> {
          if (route.request().method().equals("POST")) {
            cluster.send("POST", "/api/console/keys", route.request().postData()).ok();
            route.abort();
          } else {
            route.resume();
          }
        });
    press("Create API key");
    assertThat(error()).containsText("may have succeeded");
    press("Cancel");
    assertThat(row("lost")).isVisible();
    cluster.post("/api/console/keys", Map.of("name", "of another", "scopes", List.of("read")));
    assertThat(row("of another")).isVisible();

    follow("Members");
    assertThat(row("can view queues")).isVisible();
    cluster.post("/api/console/members", Map.of("email", VIEWER, "role", "consumer"));
    assertThat(row("can view, pop")).containsText(VIEWER);
    open(VIEWER, "timers");
    assertThat(button("New timer")).isVisible();
  }

  @Test
  @Breadth
  void aPersonChangesThePasswordAndTheProxyDropsTheFormerSession() {
    var email = "member@" + cluster.slug() + ".example";
    cell.control(
        "POST",
        "/users",
        Map.of("tenant_slug", "acme", "email", email, "password", ConsoleCell.PASSWORD));
    cell.control(
        "PUT",
        "/clusters/" + cluster.slug() + "/members",
        Map.of("email", email, "role", "viewer"));
    var former = cluster.as(email);
    assertEquals(200, former.get("resources/queues").status());

    // A poll that is under way during the change still has the former cookie.
    expectRefusal(401);
    open(email, "usage");
    press("Change password");
    field("Current password").fill(ConsoleCell.PASSWORD);
    field("New password").fill("a second password");
    field("Confirm new password").fill("a second password");
    look("password");
    confirm("Save password");
    Await.until(
        "the former session is refused", () -> former.get("resources/queues").status() == 401);
    page.reload();
    assertThat(button("Sign out")).isVisible();
  }

  @Test
  @Breadth
  void aPlanWarnsADormantTenantWhichOperatorAndAdminSee() throws SQLException {
    open(OPERATOR, "tenants?tab=plans");
    press("New plan");
    field("Plan code").fill("sleepy");
    field("Idle days before an inactivity warning").fill("30");
    field("Days from inactivity warning to closing").fill("14");
    field("Default retention of completed messages, seconds").fill("7200");
    look("plan-dormancy");
    confirm("Create");
    assertThat(row("Idle days before an inactivity warning").locator("[data-title=sleepy]"))
        .hasText("30");
    assertThat(row("Idle days before an inactivity warning").locator("[data-title=free]"))
        .hasText("never");
    assertThat(row("retention of completed").locator("[data-title=sleepy]")).hasText("2 h");

    var admin = "admin@idle.example";
    cell.control(
        "POST",
        "/bootstrap",
        Map.of(
            "tenant_slug",
            "idle",
            "plan",
            "sleepy",
            "admin_email",
            admin,
            "password",
            ConsoleCell.PASSWORD));
    cell.control(
        "POST",
        "/users",
        Map.of(
            "tenant_slug", "idle", "email", "gone@idle.example", "password", ConsoleCell.PASSWORD));
    try (var session = cell.processes.tenants.dataSource("postgres").getConnection();
        var sql = session.createStatement()) {
      sql.execute(
          "UPDATE queen_proxy.clusters SET created_at = now() - interval '40 days' WHERE slug ="
              + " 'idle'");
    }
    Await.until(
        "the tenant is warned",
        () -> cell.control("GET", "/tenants/idle", Map.of()).hasNonNull("dormant"));
    open(OPERATOR, "tenants");
    sees("idle is dormant");
    field("Minimum idle days").fill("30");
    press("Search");
    assertThat(row("")).hasCount(1);
    assertThat(row("dormant")).containsText("none in 40 days");
    look("tenants-idle");
    follow("idle");
    follow("Accounts");
    sees("and deleted seven days later");
    assertThat(row(admin)).containsText("admin on idle");
    look("tenant-accounts");
    pressIn("gone@idle.example", "Delete account");
    confirm("Delete permanently");
    assertThat(row("gone@idle.example")).hasCount(0);

    // A look at the queues would end the warning.
    cluster = new ConsoleCluster(cell, "idle");
    open(admin, "keys");
    sees("This tenant is dormant");
    look("dormant");
  }

  private String takeKey() {
    var key = front().locator("pre").first().textContent();
    assertThat(front().locator("pre").last())
        .containsText(
            Pattern.compile(
                "AWS_ACCESS_KEY_ID=QK[0-9A-F]{32}\\s+export"
                    + " AWS_SECRET_ACCESS_KEY=[0-9a-f]{64}\\s+aws s[qt]s .* 'http://"));
    press("Close");
    return key;
  }

  private boolean isLive(String key) {
    return cell.control("POST", "/keys/check", Map.of("key_hashes", List.of(Sha256.hex(key))))
        .at("/results/0/valid")
        .asBoolean();
  }
}

package dev.queencell.endtoend;

import static com.microsoft.playwright.assertions.PlaywrightAssertions.assertThat;
import static org.junit.jupiter.api.Assertions.assertEquals;

import com.microsoft.playwright.Locator;
import com.microsoft.playwright.Route;
import com.microsoft.playwright.options.AriaRole;
import dev.queencell.platform.Json;
import dev.queencell.testsupport.Await;
import dev.queencell.testsupport.Breadth;
import java.sql.SQLException;
import java.util.Base64;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.regex.Pattern;
import org.junit.jupiter.api.Test;
import tools.jackson.databind.JsonNode;

/** Tests that the operator's screens say what is true now, and that their dialogs lose nothing. */
class ConsoleOperationsIT extends ConsoleFixture {
  private static final String POPS = "/cells/bench/broker/system/maintenance/pop";

  @Test
  @Breadth
  void anOpenScreenShowsThatProcessesHaveDied() {
    open(OPERATOR, "cell");
    assertThat(health("broker")).hasText("healthy");
    assertThat(row("Pops").locator(".badge")).hasText("running");
    expectRefusal(503);
    try {
      // Like one that starts, a frozen broker accepts calls and leaves them waiting.
      cell.processes.broker.pause();
      press("Refresh");
      assertThat(page.locator("[data-failure]").first()).containsText("the broker of cell bench");
      assertThat(health("state")).hasText("healthy");

      cell.processes.broker.kill9();
      assertThat(health("broker")).hasText("unhealthy");
      assertThat(row("Pops").locator(".badge")).hasText("unknown");

      cell.processes.state.kill9();
      assertThat(health("broker")).hasText("unknown");
      assertThat(health("state")).hasText("unhealthy");
      assertThat(named(AriaRole.TABLE, "Processes").locator(".good")).hasCount(0);
      assertThat(page.getByText(Pattern.compile("Updated \\d\\d+ s ago"))).isVisible();
      sees("The next sample is overdue");
      var failures = page.locator(".strip:has-text('console are unavailable')");
      assertThat(failures.nth(2)).isAttached();
      assertThat(failures.and(page.locator(":visible"))).hasCount(1);
      look("cell-without-state");
    } finally {
      cell.processes.revive(ConsoleCell.proxySettings("trusted"));
    }
    assertThat(health("broker")).hasText("healthy");
    assertThat(page.locator("[data-failure]")).hasCount(0);
    Await.until(
        "the proxy is served",
        () -> cluster.send("GET", "/api/v1/resources/queues", "").status() == 200);
  }

  @Test
  @Breadth
  void theCellsPageNamesTheDatabaseThatIsDown() {
    cluster.push("orders", "p", 1);
    open(OPERATOR, "cell");
    assertThat(health("pg")).hasText("healthy");
    List.of(500, 503).forEach(this::expectRefusal);
    try {
      cell.processes.messages.stop();
      assertThat(health("pg")).hasText("unhealthy");
      var item = Map.of("queue", "orders", "transactionId", "spooled", "payload", 2);
      var pushed = cluster.post("/api/v1/push", Map.of("items", List.of(item)));
      assertEquals("buffered", pushed.findValue("status").asString(), pushed::toString);
      page.reload();
      sees("PostgreSQL is down");
      sees("its disk spool holds 1 message");
      assertThat(health("pg")).hasText("unhealthy");
      assertThat(health("broker")).hasText("healthy");
      assertThat(row("Pops").locator(".badge")).hasText("running");
      assertThat(page.locator("[data-failure]")).hasCount(0);
    } finally {
      cell.processes.revive(ConsoleCell.proxySettings("trusted"));
    }
    assertThat(health("pg")).hasText("healthy");
    try {
      cell.processes.tenants.stop();
      assertThat(row("statepg")).containsText("not running");
      assertThat(health("state")).hasText("healthy");
      follow("Operations");
      follow("Cell");
      sees("The process statepg is not running");
      look("cell-without-statepg");
      page.reload();
      sees("The process statepg is not running");
      sees("vm-cell.sh status");
      look("reloaded-without-statepg");
    } finally {
      cell.processes.tenants.start();
    }
    Await.until(
        "sessions work again",
        () -> cluster.send("GET", "/api/console/overview", "").status() == 200);
    press("Try again");
    assertThat(health("statepg")).hasText("healthy");
  }

  @Test
  void everyBlockIsShownAndOpenScreensFollowARaiseOfTheQuota() {
    cluster.set("overrides", Map.of("max_retained_bytes", 20 * 1024));
    cluster.push("orders", "p", Base64.getEncoder().encodeToString(noise(30 * 1024)));
    Await.until("pushes are refused", () -> pushStatus() == 403);
    cluster.set("overrides", Map.of("max_retained_bytes", 20 * 1024, "monthly_msgs_quota", 1));
    cluster.set("status", Map.of("status", "push_blocked", "reason", "unpaid invoice"));
    open(VIEWER, "usage");
    var banner = page.getByRole(AriaRole.ALERT);
    for (var block :
        List.of("3 reasons", "unpaid invoice", "monthly message quota", "The storage is full")) {
      assertThat(banner).containsText(block);
    }
    var gauge = named(AriaRole.GROUP, "Stored data");
    assertThat(gauge).containsText("refusing requests");
    look("three-blocks");

    // Any quota above what is stored is enough.
    long enough = overview().at("/storage/retained_bytes").asLong() + 1024;
    cluster.set("status", Map.of("status", "active"));
    cluster.set("overrides", Map.of("max_retained_bytes", enough));
    assertThat(banner).hasCount(0);
    assertThat(gauge).containsText("near the limit");
    assertEquals(201, pushStatus());

    cluster.set("overrides", Map.of("max_retained_bytes", 20 * 1024));
    open(OPERATOR, "tenant?tenant=acme&of=" + cluster.slug());
    var strip = page.locator(".strip:has-text('storage of %s is full')".formatted(cluster.slug()));
    assertThat(strip).containsText("its quota is 20 KiB");
    look("tenant-full");
    override("Stored data", "Stored data, bytes", Long.toString(enough + 1024));
    sees("Stored data in force");
    assertThat(strip).hasCount(0);
    assertEquals(201, pushStatus());
    cluster.set("overrides", Map.of());
  }

  private static byte[] noise(int length) {
    var bytes = new byte[length];
    new Random(1).nextBytes(bytes);
    return bytes;
  }

  private int pushStatus() {
    var body = "{\"items\":[{\"queue\":\"orders\",\"payload\":1}]}";
    return cluster.send("POST", "/api/v1/push", body).status();
  }

  private JsonNode overview() {
    return cluster.get("/api/console/overview");
  }

  private Locator health(String process) {
    return named(AriaRole.TABLE, "Processes")
        .locator("tr:has(td:text-is('%s')) .badge".formatted(process));
  }

  @Test
  @Breadth
  void operationsNamesWhatWaitsAndASignUpRequestStaysUntilItIsDecided() throws SQLException {
    var email = "waiting@%s.example".formatted(cluster.slug());
    cell.control("PUT", "/sign-up", Map.of("mode", "open"));
    cell.proxy.post("/auth/sign-up", Json.object().put("email", email)).expect(200);
    cell.control("POST", POPS, Map.of("enabled", true));
    try {
      open(OPERATOR, "operations");
      sees("Pops: paused for all tenants");
      sees("1 sign-up request without a link");
      look("operations-with-warnings");
      press("Resume pops");
      confirm("Resume for all tenants");
      assertThat(button("Resume pops")).hasCount(0);
    } finally {
      cell.control("POST", POPS, Map.of("enabled", false));
    }

    assertEquals(4, daysLeftAfter("10 days", email));
    follow("View requests");
    assertThat(row(email)).containsText("10 days ago");
    pressIn(email, "Show sign-up link");
    confirm("Show link");
    assertEquals(1, daysLeftAfter("0 days", email));
    var token = page.locator("dialog pre").textContent().split("#", -1)[1];
    page.reload();
    pressIn(email, "Replace sign-up link");
    sees("The link that was shown before stops working");
    press("Cancel");
    look("sign-up-link-shown");
    cell.proxy.post("/auth/link/look", Json.object().put("token", token)).expect(200);
    pressIn(email, "Decline");
    confirm("Decline request");
    assertThat(row(email)).hasCount(0);
    cell.proxy.post("/auth/link/look", Json.object().put("token", token)).expect(404);
    open(OPERATOR, "tenants?tab=log");
    assertThat(row("sign up declined").first()).containsText(email);
    follow("Sign-up");

    // Characters of three bytes and of four.
    var terms = "条款𠀀".repeat(10_000);
    field("Terms of service").fill(terms);
    press("Save");
    sees("The sign-up settings are saved");
    assertEquals(terms, cell.proxy.get("/auth/sign-up").ok().get("terms").asString());
    cell.control("PUT", "/sign-up", Map.of("mode", "off", "terms", ""));
  }

  @Test
  void aSignUpEndsTheOtherRequestsOfItsAddress() {
    var email = "twice@%s.example".formatted(cluster.slug());
    var other = email.replace("@", "+team@");
    cell.control("PUT", "/sign-up", Map.of("mode", "open"));
    for (var asker : List.of(email, email, other)) {
      cell.proxy.post("/auth/sign-up", Json.object().put("email", asker)).expect(200);
    }
    open(OPERATOR, "sign-ups");
    pressIn(email, "Show sign-up link");
    confirm("Show link");
    var token = page.locator("dialog pre").textContent().split("#", -1)[1];
    var body = Json.object().put("token", token).put("name", "Twice");
    cell.proxy.post("/auth/link", body.put("password", ConsoleCell.PASSWORD)).expect(200);
    page.reload();
    pressIn(other, "Decline");
    confirm("Decline request");
    assertThat(row(other)).hasCount(0);
    assertThat(row(email)).hasCount(0);
    cell.control("PUT", "/sign-up", Map.of("mode", "off"));
  }

  /** Makes a sign-up request older by an interval, and returns the days until it expires. */
  private int daysLeftAfter(String interval, String email) throws SQLException {
    var ageing =
        """
        UPDATE queen_proxy.links
        SET created_at = created_at - interval '%1$s', expires_at = expires_at - interval '%1$s'
        WHERE email = '%2$s' RETURNING round(extract(epoch FROM expires_at - now()) / 86400)\
        """
            .formatted(interval, email);
    try (var session = cell.processes.tenants.dataSource("postgres").getConnection();
        var sql = session.createStatement();
        var row = sql.executeQuery(ageing)) {
      row.next();
      return row.getInt(1);
    }
  }

  @Test
  @Breadth
  void aTenantsPageShowsWhatIsInForceAndItsDialogsKeepWhatWasThere() {
    cell.control("PUT", "/plans/bursty", Map.of("like", "free", "req_burst", 40));
    cell.control("PUT", "/plans/bursty", Map.of("max_req_per_sec", 8, "traces", true));
    var key =
        cell.control(
                "POST",
                "/bootstrap",
                Map.of("tenant_slug", "umbrella", "plan", "bursty", "cell", "bench"))
            .get("api_key")
            .asString();
    cluster = new ConsoleCluster(cell, "umbrella");
    List.of(400, 403, 409).forEach(this::expectRefusal);

    open(OPERATOR, "tenant?tenant=umbrella&tab=Targets");
    sees("No queue has a target");
    var push = Json.mapper().readTree("{\"items\":[{\"queue\":\"q\",\"payload\":1}]}");
    cell.proxy.withBearer(key).post("/api/v1/push", push).expect(201);
    // The look at the targets would have been metered before the push.
    Await.until("the push is metered", () -> usage().contains("push"));
    assertEquals(List.of("push"), usage());

    follow("Limits");
    unlimitedLowersNoBurst();
    aQuotaShowsWhileItBlocks();
    anInvitationKeepsItsRole();
    theStateInForceIsShown();
    aSuspensionKeepsItsReason();
    newThingsReplaceNothing();
  }

  private List<String> usage() {
    return read("/clusters/umbrella/usage").get("rows").findValuesAsString("op_class");
  }

  private void unlimitedLowersNoBurst() {
    var inForce = row("Request burst size").locator("[data-title='In force']");
    for (var step :
        List.of(List.of("unlimited", "40"), List.of("90", "90"), List.of("unlimited", "90"))) {
      override("Request burst size", step.getFirst());
      sees("Request burst size in force: " + step.getLast());
      assertThat(inForce).hasText(step.getLast());
    }
  }

  private void aQuotaShowsWhileItBlocks() {
    override("Messages per month", "1");
    sees("Tenant umbrella monthly quota used up");
    assertThat(page.locator("main .badge.good")).hasCount(0);
    look("tenant-blocked");
    follow("Tenants");
    sees("umbrella has used up its monthly quota");
    follow("Audit log");
    assertThat(row("Request burst size: 90")).containsText(OPERATOR);
    assertThat(row("Messages per month: 1 (before: as in the plan)")).not().containsText("burst");
    assertThat(row("plan created").first()).containsText("Request burst size: 40");
    assertThat(row("plan changed").first()).containsText("Requests per second: 5 → 8");
    assertThat(row("{")).hasCount(0);
    look("audit-in-words");
    open(OPERATOR, "tenant?tenant=umbrella");
    override("Messages per month", "");
    sees("Tenant umbrella active");
    follow("Tenants");
    assertThat(row("umbrella")).isVisible();
    assertThat(page.locator(".strip:has-text('umbrella')")).hasCount(0);
  }

  private void anInvitationKeepsItsRole() {
    var email = "ada@umbrella.example";
    var invitations = "/clusters/umbrella/members/invitations";
    cell.control("POST", invitations, Map.of("email", email, "role", "admin"));
    open(OPERATOR, "tenant?tenant=umbrella&tab=Members");
    press("Add member");
    field("Email").fill(email);
    press("Save");
    sees("is already invited, as admin");
    press("Cancel");
    pressIn(email, "Renew invitation");
    confirm("Renew invitation");
    var token = page.locator("dialog pre").textContent().split("#", -1)[1];
    press("Close");

    pressIn(email, "Withdraw invitation");
    var joining = Json.object().put("token", token).put("password", ConsoleCell.PASSWORD);
    cell.proxy.post("/auth/link", joining).expect(200);
    press("Withdraw invitation");
    sees(email + " has already joined, as admin");
    look("withdrawn-too-late");
    press("Cancel");
  }

  private void theStateInForceIsShown() {
    cluster.set("status", Map.of("status", "suspended"));
    cell.control("PUT", "/settings", Map.of("enforce", false));
    try {
      open(OPERATOR, "tenant?tenant=umbrella");
      sees("Tenant umbrella suspended");
      assertThat(row("Requests per second").locator("[data-title='In force']"))
          .hasText("not enforced");
      assertThat(row("Stored data").locator("[data-title='In force']")).containsText("iB");
      override("Requests per second", "9");
      sees("It is not enforced in shadow mode");
      // The tests' cell has no control group that could throttle it.
      page.route(
          "**/api/cp/history*",
          route ->
              route.fulfill(
                  new Route.FulfillOptions()
                      .setContentType("application/json")
                      .setBody("{\"samples\":[{\"throttled_share\":0.77}]}")));
      follow("Operations");
      sees("Limits are in shadow mode");
      assertThat(page.locator(".strip.warn:has-text('CPU cap')")).containsText("throttled in 77%");
      page.goBack();
    } finally {
      cell.control("PUT", "/settings", Collections.singletonMap("enforce", null));
      cluster.set("status", Map.of("status", "active"));
    }
  }

  private void aSuspensionKeepsItsReason() {
    cell.control(
        "PUT", "/tenants/umbrella/status", Map.of("status", "suspended", "reason", "unpaid"));
    page.reload();
    press("Tenant status");
    confirm("Save");
    assertEquals("unpaid", read("/tenants/umbrella").get("status_reason").asString());

    follow("Tenants");
    field("Status").selectOption("suspended");
    press("Search");
    assertThat(row("acme")).hasCount(0);
    page.reload();
    assertThat(row("umbrella")).containsText("suspended");
    assertThat(page.getByText("All requests are refused")).hasCount(0);
    look("tenants-suspended");

    follow("umbrella");
    press("Tenant status");
    field("Status").selectOption("active");
    assertThat(field("Reason")).isEmpty();
    confirm("Save");
  }

  private void newThingsReplaceNothing() {
    follow("Tenants");
    press("New tenant");
    field("Tenant slug").fill("localhost");
    expectRefusal(404);
    press("Create");
    sees("would take over the host name localhost");
    press("Cancel");

    follow("Plans");
    press("New plan");
    field("Plan code").fill("meanwhile");
    field("Queues").fill("3");
    field("Copy limits from").selectOption("bursty");
    assertThat(field("Requests per second")).hasValue("8");
    assertThat(field("Queues")).hasValue("3");
    cell.control("PUT", "/plans/meanwhile", Map.of("like", "free", "max_queues", 7));
    press("Create");
    sees("plan meanwhile already exists");
    assertEquals(7, cell.control("PUT", "/plans/meanwhile", Map.of()).get("max_queues").asInt());
    field("Plan code").fill("copied");
    confirm("Create");
    var copied = cell.control("PUT", "/plans/copied", Map.of());
    assertEquals(3, copied.get("max_queues").asInt());
    assertEquals(8, copied.get("max_req_per_sec").asInt());

    // Other tests look at a table of all plans, in a narrow window.
    var id = read("/clusters/umbrella").get("id").asString();
    cell.control("PUT", "/clusters/" + id + "/plan", Map.of("plan", "free"));
    for (var plan : List.of("meanwhile", "copied", "bursty")) {
      cell.processes.control("DELETE", "/api/cp/plans/" + plan, "");
    }
  }

  private void override(String limit, String value) {
    override(limit, limit, value);
  }

  private void override(String limit, String label, String value) {
    pressIn(limit, "Override limit");
    field(label).fill(value);
    confirm("Save");
  }

  private JsonNode read(String path) {
    return cell.control("GET", path, Map.of());
  }
}

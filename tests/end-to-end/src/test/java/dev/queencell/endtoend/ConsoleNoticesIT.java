package dev.queencell.endtoend;

import static com.microsoft.playwright.assertions.PlaywrightAssertions.assertThat;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import com.icegreen.greenmail.util.GreenMail;
import com.icegreen.greenmail.util.ServerSetup;
import dev.queencell.platform.Json;
import dev.queencell.testsupport.ApiClient;
import dev.queencell.testsupport.Await;
import dev.queencell.testsupport.Breadth;
import dev.queencell.testsupport.Ports;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Test;
import tools.jackson.databind.JsonNode;

/** Tests notices by mail and in the console: a dead consumer, a closing, and failed mail. */
class ConsoleNoticesIT extends ConsoleFixture {
  private static final String ANN = "ann@shop.example";
  private static final String BOB = "bob@shop.example";
  private static final String CONTACT = "help@example.test";
  private static final String POP =
      "pop/queue/orders?consumerGroup=billing&subscriptionMode=all&autoAck=true&batch=";

  private GreenMail smtp;
  private String key;

  @Test
  @Breadth
  void anAdminIsMailedAboutADeadConsumerClosesTheTenantAndGetsItBackWhole() throws Exception {
    smtp = new GreenMail(new ServerSetup(Ports.free(), "127.0.0.1", "smtp"));
    smtp.start();
    try {
      cell.processes.restartState(
          Map.of(
              "QUEENCELL_SMTP_HOST", "127.0.0.1",
              "QUEENCELL_SMTP_PORT", Integer.toString(smtp.getSmtp().getPort()),
              "QUEENCELL_SMTP_TLS", "none",
              "QUEENCELL_MAIL_FROM", "cell@example.test",
              "QUEENCELL_INCIDENT_AFTER_S", "5",
              "QUEEN_PROXY_PUBLIC_URL", cell.processes.proxyUrl().toString()));
      Await.value(
          "the proxy reaches the restarted service",
          Duration.ofMinutes(1),
          () -> cell.proxy.get("/auth/sign-up").status(),
          status -> status == 200);
      makeTenantWhoseConsumerDies();
      hearOfTheDeadConsumer();
      closeAndReopen();
      assertEquals(List.of("second", "third"), json(POP + 10).findValuesAsString("data"));
      sees("No open incidents");
      press("Turn off emails");
      sees("Email notifications are off");
      smtp.stop();
      seeMailFail();
      Await.value(
          "a call of the account alone counts as use of its key",
          Duration.ofMinutes(1),
          () -> cell.control("GET", "/clusters/shop/keys", Map.of()).findValues("last_used_at"),
          times -> times.stream().filter(JsonNode::isString).count() == 2);
    } finally {
      closeBrowser();
      smtp.stop();
      cell.processes.restartState(Map.of());
      // The other tests of this cell must find no notice and no failing mail.
      try (var session = cell.processes.tenants.dataSource("postgres").getConnection();
          var sql = session.createStatement()) {
        sql.execute(
            "DELETE FROM queen_proxy.outbox; UPDATE queen_proxy.mail_health SET"
                + " consecutive_failures = 0");
      }
    }
  }

  @Test
  @Breadth
  void aBrowserAtTheBareUrlFindsTheSignUpAndTheTutorial() {
    cell.control(
        "PUT",
        "/sign-up",
        Map.of(
            "mode", "open", "plan", "free", "service_name", "Example Queues", "contact", CONTACT));
    assertEquals(4, cell.proxy.get("/").status() / 100, "a program is refused as before");
    openBrowser();
    page.navigate(cell.processes.proxyUrl() + "/");
    sees(CONTACT);
    look("bare-url");
    follow("Sign up");
    sees("Sign up for Example Queues");
    sees("You start on the plan free");
    look("sign-up-with-plan");

    open(VIEWER, "overview");
    page = page.context().waitForPage(() -> follow("Tutorial"));
    sees("QUEEN_URL=" + cell.processes.proxyUrl());
    look("tutorial");
    follow("Limits");
    assertThat(page.locator("h2#the-stock-plans")).isVisible();
    look("tutorial-limits");
    page.navigate(cell.processes.proxyUrl() + "/console/docs?page=concepts");
    assertThat(page.locator("article img")).hasCount(2);
    for (var picture : page.locator("article img").all()) {
      assertThat(picture).hasJSProperty("naturalWidth", 720);
    }
    look("tutorial-pictures");
  }

  @Test
  @Breadth
  void anOperatorDeletesAnUnusedPlan() {
    cell.control("PUT", "/plans/fre", Map.of("like", "free"));
    open(OPERATOR, "tenants?tab=plans");
    press("Edit fre");
    look("plan-with-deletion");
    press("Delete the plan");
    confirm("Delete");
    assertThat(button("Edit fre")).hasCount(0);
  }

  private void makeTenantWhoseConsumerDies() {
    cluster.push("of-a-neighbour", "p", 1);
    cell.control("PUT", "/sign-up", Map.of("mode", "off", "contact", CONTACT));
    key =
        cell.control(
                "POST",
                "/bootstrap",
                Map.of(
                    "tenant_slug",
                    "shop",
                    "tenant_name",
                    "Müller & Söhne",
                    "cell",
                    "bench",
                    "admin_email",
                    ANN,
                    "password",
                    ConsoleCell.PASSWORD))
            .get("api_key")
            .asString();
    cell.control(
        "POST", "/provision", Map.of("tenant_slug", "shop", "cell", "bench", "email", BOB));
    var reader =
        Map.of(
            "cluster_id",
            cell.control("GET", "/clusters/shop", Map.of()).get("id"),
            "name",
            "reader",
            "scopes",
            List.of("read"));
    var readersKey = cell.control("POST", "/keys", reader).get("api_key").asString();
    cell.proxy.withBearer(readersKey).get("/api/v1/account");
    cluster = new ConsoleCluster(cell, "shop");
    var body = Json.object();
    var items = body.putArray("items");
    List.of("first", "second", "third")
        .forEach(text -> items.addObject().put("queue", "orders").put("payload", text));
    withKey().post("push", body);
    assertEquals(1, json(POP + 1).get("messages").size());
  }

  private void hearOfTheDeadConsumer() throws Exception {
    open(ANN, "incidents");
    assertThat(row("billing")).containsText("2 messages waiting");
    look("incidents");
    var text =
        ConsoleSelfServiceIT.mail(smtp, ANN, "\"Müller & Söhne\": a consumer group has stalled");
    assertTrue(text.contains("\"billing\" of the queue \"orders\" has stalled: no consumer"), text);
    pressIn("billing", "Mute queue");
    sees("Muted queues");
    look("incidents-muted");
    press("Unmute queue");
    assertThat(button("Unmute queue")).hasCount(0);
    assertTrue(text.contains("Müller & Söhne"), text);
    var link = text.replaceFirst("(?s).*The console: (\\S+).*", "$1");
    assertTrue(link.contains("cluster=shop"), link);
    page.navigate(link);
    sees("billing: No consumer");
    assertEquals("no_consumer", json("account").at("/incidents/0/reason").asString());
    var scrape = withKey().get("metrics");
    assertTrue(scrape.header("Content-Type").startsWith("text/plain"));
    assertTrue(scrape.body().contains("{group=\"billing\",queue=\"orders\"} 2.0"), scrape.body());
    assertFalse(scrape.body().contains("neighbour"));
  }

  /** Ends at the incidents of the reopened tenant. */
  private void closeAndReopen() throws Exception {
    expectRefusal(403);
    follow("Members");
    press("Close the tenant");
    field("Type shop to confirm").fill("shop");
    field("Your password").fill(ConsoleCell.PASSWORD);
    look("closing");
    press("Close tenant");
    sees("This tenant is closed");
    look("closed-for-admin");
    Await.until("the key is refused", () -> withKey().get("metrics").status() == 403);
    var day = json("account").get("deletion_at").asString().split("T", -1)[0];
    for (var recipient : List.of(ANN, BOB, CONTACT)) {
      var text =
          ConsoleSelfServiceIT.mail(
              smtp,
              recipient,
              (recipient.equals(CONTACT) ? "shop" : "\"Müller & Söhne\"")
                  + " is closed, and will be deleted on "
                  + day);
      assertTrue(text.contains("by " + ANN), text);
      assertTrue(
          text.contains(recipient.equals(CONTACT) ? "tenant?tenant=shop" : "?cluster=shop"), text);
    }

    open(OPERATOR, "tenants?search=" + BOB);
    sees("shop was closed");
    assertThat(row("shop")).containsText("closed");
    look("closed-in-list");
    open(OPERATOR, "tenant?tenant=shop");
    sees("This tenant is closed");
    look("closed-for-operator");

    open(ANN, "incidents");
    press("Reopen the tenant");
    sees("Email notifications are on");
    assertTrue(
        ConsoleSelfServiceIT.mail(smtp, BOB, "\"Müller & Söhne\" will not be deleted")
            .contains(ANN));
    Await.until("the key works again", () -> withKey().get("metrics").status() == 200);
  }

  private void seeMailFail() {
    follow("Members");
    press("Add member");
    field("Email").fill("new@shop.example");
    confirm("Save");
    assertThat(row("not sent yet")).containsText("new@shop.example");
    look("invitation-not-sent");
    open(OPERATOR, "operations");
    sees("the SMTP server is unavailable");
    look("mail-failing");
  }

  private ApiClient withKey() {
    return cell.proxy.withBearer(key);
  }

  private JsonNode json(String path) {
    return withKey().get(path).json();
  }
}

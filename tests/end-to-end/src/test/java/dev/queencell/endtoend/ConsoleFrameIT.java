package dev.queencell.endtoend;

import static com.microsoft.playwright.assertions.PlaywrightAssertions.assertThat;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import com.microsoft.playwright.options.AriaRole;
import dev.queencell.platform.Json;
import dev.queencell.testsupport.Await;
import dev.queencell.testsupport.Breadth;
import java.nio.charset.StandardCharsets;
import java.security.GeneralSecurityException;
import java.time.Instant;
import java.util.Base64;
import java.util.List;
import java.util.Map;
import java.util.regex.Pattern;
import javax.crypto.Mac;
import javax.crypto.spec.SecretKeySpec;
import org.junit.jupiter.api.Test;

/** Tests serving the web console, signing in, and the elements that all screens share. */
class ConsoleFrameIT extends ConsoleFixture {
  private static final String TOKEN_SECRET = "token-secret-of-a-test-that-nobody-else-uses";

  @Test
  void aLinkLeadsThroughSignInToItsScreenAndClustersKeepTheirQueuesApart() {
    cluster.push("orders", "eu", 1);
    var other = cell.newCluster();
    openBrowser();
    // As behind a reverse proxy that ends TLS. Chromium accepts Secure cookies from loopback.
    page.setExtraHTTPHeaders(Map.of("X-Forwarded-Proto", "https"));
    page.navigate(cell.processes.proxyUrl() + "/console/queues?cluster=" + cluster.slug());
    expectRefusal(401);
    field("Email").fill(VIEWER);
    field("Password").fill("not the password");
    press("Sign in");
    sees("wrong email or password");
    look("sign-in");
    field("Password").fill(ConsoleCell.PASSWORD);
    page.keyboard().press("Enter");
    assertThat(row("orders")).isVisible();
    if (field("Cluster (set of queues)").isVisible()) {
      field("Cluster (set of queues)").selectOption(other.slug());
    } else {
      // Earlier tests have given the viewer more clusters than the list takes.
      field("Find a tenant cluster").fill(other.slug());
      page.keyboard().press("Enter");
    }
    sees("No queues yet");
    sees("Host: " + other.slug() + ".localhost");
    look("empty");
    page.goBack();
    assertThat(row("orders")).isVisible();
    assertEquals(
        List.of("__Host-queen_session"),
        page.context().cookies().stream().map(cookie -> cookie.name).toList());
    press("Sign out");
    assertThat(field("Password")).isVisible();
    assertEquals(List.of(), page.context().cookies());
  }

  @Test
  @Breadth
  void theFirstViewIsSmallAndAPollKeepsTheFocus() {
    cluster.push("orders", "eu", 1);
    open(OPERATOR, "");
    named(AriaRole.LINK, "orders").focus();
    int bytes =
        (Integer)
            page.evaluate(
                "performance.getEntries().reduce((sum, each) => sum + (each.transferSize ?? 0), 0)");
    assertTrue(bytes > 10_000 && bytes < 300_000, "bytes: " + bytes);
    cluster.deadLetters("mails", 7, "no such mailbox");
    assertThat(named(AriaRole.GROUP, "Dead letters")).containsText("7 stored");
    assertThat(named(AriaRole.LINK, "orders")).isFocused();

    expectRefusal(401);
    page.context().clearCookies();
    assertThat(field("Password")).isVisible();
  }

  @Test
  void aTenantBeginsWithAProgramThatWorksAsPrinted() throws Exception {
    open(ADMIN, "");
    var panel = named(AriaRole.REGION, "Connect");
    assertThat(panel).containsText("QUEEN_URL=" + cell.processes.proxyUrl());
    assertThat(panel).containsText("give the queue a target");
    look("connect");
    var key =
        cluster.post(
            "/api/console/keys", Map.of("name", "first", "scopes", List.of("produce", "consume")));
    var paste = new ProcessBuilder("bash", "-c", panel.locator("pre").innerText());
    paste.environment().put("QUEEN_KEY", key.path("key").stringValue());
    var shell = paste.redirectErrorStream(true).start();
    var output = new String(shell.getInputStream().readAllBytes(), StandardCharsets.UTF_8);
    assertTrue(output.contains("\"data\":{\"n\":1}"), output);

    assertThat(row("hello")).isVisible();
    assertThat(panel.locator("pre")).hasCount(0);
    assertThat(named(AriaRole.GROUP, "Backlog").locator(".scale span").last()).hasText("0");
    look("connect-closed");
    var expected =
        Map.of(
            "Python",
            "pip install ./queencell-",
            "TypeScript",
            "npm install ./queencell-",
            "Java",
            "<artifactId>client</artifactId><version>",
            "SQS",
            "aws sqs");
    expected.forEach((client, text) -> {
      follow(client);
      assertThat(panel).containsText(text);
      look("connect-" + client);
    });
  }

  @Test
  @Breadth
  void anOperatorsMenuBeginsWithTheCellAndStockPartitionsReadAsNoLimit() {
    var id =
        cell.control("GET", "/clusters/" + cluster.slug(), Map.of()).findValue("id").stringValue();
    cell.control(
        "PUT", "/clusters/" + id + "/overrides", Map.of("max_partitions_per_queue", 1_000_000_000));
    open(OPERATOR, "usage");
    assertThat(named(AriaRole.NAVIGATION, "Screens").getByRole(AriaRole.LINK).first())
        .hasText("Operations");
    assertThat(named(AriaRole.GROUP, "Partitions with a backlog, per queue"))
        .containsText("(no limit)");
    look("operator-menu");
  }

  @Test
  @Breadth
  void blockedPushesAreAnnounced() {
    var id =
        cell.control("GET", "/clusters/" + cluster.slug(), Map.of()).findValue("id").stringValue();
    cell.control("PUT", "/clusters/" + id + "/status", Map.of("status", "push_blocked"));
    open(VIEWER, "");
    assertThat(page.getByRole(AriaRole.ALERT)).containsText("Pushes are blocked");

    cell.control("PUT", "/clusters/" + id + "/status", Map.of("status", "active"));
    cluster.deadLetters("mails", 1, "no such mailbox");
    cell.control("PUT", "/clusters/" + id + "/overrides", Map.of("max_retained_bytes", 1));
    Await.until(
        "the storage is measured",
        () -> cluster.get("/api/console/overview").path("push_block").isString());
    page.reload();
    var banner = page.getByRole(AriaRole.ALERT);
    assertThat(banner).containsText("Storage in use: completed messages");
    assertThat(banner).containsText("dead letters");
    assertThat(banner).containsText("The largest queues: mails");
  }

  @Test
  void filesAreCompressedKeptByTheirTagAndUnderAStrictPolicy() {
    var first = cell.proxy.with("Accept-Encoding", "gzip").get("/console").raw().headers();
    assertEquals(List.of("gzip"), first.allValues("Content-Encoding"));
    var policy = first.firstValue("Content-Security-Policy").orElseThrow();
    assertTrue(policy.startsWith("default-src 'none'") && !policy.contains("unsafe"), policy);
    var tag = first.firstValue("ETag").orElseThrow();
    assertEquals(304, cell.proxy.with("If-None-Match", tag).get("/console").status());
    assertTrue(
        cell.proxy.with("If-None-Match", tag).get("/console/app.js").body().contains("import"));
    assertEquals(404, cell.proxy.get("/console/none.js").status());
    assertEquals(4, cell.proxy.get("/console/../PageFile.class").status() / 100);
    assertEquals(405, cell.proxy.delete("/console").status());
  }

  @Test
  void everyLinkOfLlmsTxtIsServedWithoutAKey() {
    var index = cell.proxy.get("/llms.txt").body();
    assertEquals(index, cell.proxy.get("/console/llms.txt").body());
    var links =
        Pattern.compile("]\\((.+?)\\)")
            .matcher(index)
            .results()
            .map(link -> link.group(1))
            .toList();

    assertTrue(links.contains("/console/llms-full.txt"), index);
    links.forEach(link -> assertTrue(cell.proxy.get(link).body().startsWith("# "), link));
  }

  @Test
  @Breadth
  void aBrokerNeedsNoSignInUnlessItAsksForTokens() throws GeneralSecurityException {
    var queues = cell.processes.brokerUrl() + "/console/queues";
    openBrowser();
    page.navigate(queues);
    press("Push a message");
    field("Queue").fill("direct");
    press("Push");
    press("Create the queue");
    assertThat(row("direct")).isVisible();
    openBrowser();
    try {
      restartBroker(Map.of("JWT_ENABLED", "true", "JWT_SECRET", TOKEN_SECRET));
      page.navigate(queues);
      field("Access token").fill(token("write-only"));
      press("Sign in");
      sees("no read permission");
      field("Access token").fill(token("read-only"));
      press("Sign in");
      assertThat(row("direct")).isVisible();
      assertThat(button("Push a message")).hasCount(0);
    } finally {
      closeBrowser();
      restartBroker(Map.of());
    }
  }

  private void restartBroker(Map<String, String> settings) {
    cell.processes.broker.terminate();
    cell.processes.broker.exitCode(Await.USUAL_DEADLINE);
    cell.processes.startBroker(settings);
  }

  private static String token(String role) throws GeneralSecurityException {
    var base64 = Base64.getUrlEncoder().withoutPadding();
    var claims = Json.object().put("role", role).put("exp", Instant.now().getEpochSecond() + 3600);
    var signed =
        base64.encodeToString(Json.bytes(Json.object().put("alg", "HS256")))
            + "."
            + base64.encodeToString(Json.bytes(claims));
    var mac = Mac.getInstance("HmacSHA256");
    mac.init(new SecretKeySpec(TOKEN_SECRET.getBytes(StandardCharsets.UTF_8), "HmacSHA256"));
    return signed
        + "."
        + base64.encodeToString(mac.doFinal(signed.getBytes(StandardCharsets.UTF_8)));
  }
}

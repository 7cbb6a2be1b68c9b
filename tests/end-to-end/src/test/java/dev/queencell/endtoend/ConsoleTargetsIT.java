package dev.queencell.endtoend;

import static com.microsoft.playwright.assertions.PlaywrightAssertions.assertThat;
import static java.nio.charset.StandardCharsets.UTF_8;
import static org.junit.jupiter.api.Assertions.assertEquals;

import com.microsoft.playwright.Locator;
import com.microsoft.playwright.Page;
import com.microsoft.playwright.options.AriaRole;
import com.sun.net.httpserver.HttpExchange;
import com.sun.net.httpserver.HttpServer;
import dev.queencell.platform.Json;
import dev.queencell.testsupport.Breadth;
import java.io.IOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.security.GeneralSecurityException;
import java.util.Base64;
import java.util.List;
import java.util.Map;
import java.util.regex.Pattern;
import javax.crypto.Mac;
import javax.crypto.spec.SecretKeySpec;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

/** Tests the console's screens for targets, with an endpoint that checks each call's signature. */
class ConsoleTargetsIT extends ConsoleFixture {
  private static final String TAB = "queue?queue=mails&tab=target";
  private static final String TARGET = "/api/v1/resources/queues/mails/target";

  private HttpServer endpoint;
  private volatile String secret = "whsec_" + "c2VjcmV0".repeat(4);
  private volatile int status = 204;
  private volatile String lastCall;

  @BeforeEach
  void startEndpoint() throws IOException {
    endpoint = HttpServer.create(new InetSocketAddress(InetAddress.getLoopbackAddress(), 0), 0);
    endpoint.createContext("/", this::respond);
    endpoint.start();
  }

  @AfterEach
  void stopEndpoint() {
    cluster.send("DELETE", TARGET, "").ok();
    endpoint.stop(0);
  }

  private void respond(HttpExchange call) throws IOException {
    try (call) {
      var headers = call.getRequestHeaders();
      var body = new String(call.getRequestBody().readAllBytes(), UTF_8);
      var signed =
          String.join(
              ".", headers.getFirst("webhook-id"), headers.getFirst("webhook-timestamp"), body);
      lastCall = call.getRequestURI() + " " + headers.getFirst("X-Token");
      boolean isSigned = headers.getFirst("webhook-signature").equals(signatureOf(signed));
      call.sendResponseHeaders(isSigned ? status : 401, -1);
    }
  }

  private String signatureOf(String text) {
    try {
      var mac = Mac.getInstance("HmacSHA256");
      var key = Base64.getDecoder().decode(secret.substring("whsec_".length()));
      mac.init(new SecretKeySpec(key, "HmacSHA256"));
      return "v1," + Base64.getEncoder().encodeToString(mac.doFinal(text.getBytes(UTF_8)));
    } catch (GeneralSecurityException e) {
      throw new IllegalStateException(e);
    }
  }

  private String url() {
    return "http://127.0.0.1:%d/jobs".formatted(endpoint.getAddress().getPort());
  }

  private void setTarget() {
    var target = Map.of("url", url(), "secrets", List.of(secret));
    cluster.send("PUT", TARGET, Json.mapper().writeValueAsString(target)).ok();
  }

  private void sendTest() {
    press("Send a test message");
    confirm("Send");
  }

  @Test
  @Breadth
  void theOperatorAndTheTenantSeeThatTargetsAreOff() {
    setTarget();
    cell.processes.restartProxy(ConsoleCell.proxySettings("off"));
    try {
      for (var screen : List.of("operations", "cell")) {
        open(ConsoleCell.OPERATOR, screen);
        sees("Tenants have 1 target that this cell does not call");
      }
      look("cell-with-targets-off");
      open(ADMIN, TAB);
      sees("Targets (webhooks) are switched off, so 127.0.0.1 gets no messages");
      page.navigate("about:blank");
    } finally {
      cell.processes.restartProxy(ConsoleCell.proxySettings("trusted"));
    }
  }

  @Test
  void anAdminSetsTestsChangesAndRemovesATarget() {
    cluster.configure("mails", Map.of());
    open(ADMIN, TAB);
    press("Set a target");
    field("URL").fill(url() + "?token=hidden");
    field("Headers").fill("X-Token: a:b");
    var made = field("Signing secret").inputValue();
    sees("uses the delivery mode jobs");
    sees("the retry limit is 12");
    look("target-form");
    confirm("Save");

    sendTest();
    sees("The test message has not been delivered");
    sees("A 401 usually means that the secrets differ");
    assertThat(front()).not().containsText("hidden");
    look("target-refused");
    secret = made;
    sendTest();
    sees("The test message was delivered");

    press("Change target");
    field("Concurrent calls").fill("3");
    confirm("Save");
    sees("up to 3");
    press("New secret");
    secret = field("Signing secret").inputValue();
    confirm("Sign with this secret");
    page.reload();
    sendTest();
    sees("The test message was delivered");
    assertEquals("/jobs?token=hidden a:b", lastCall);
    look("target-healthy");
    press("Change target");
    field("Remove the URL's query").check();
    confirm("Save");
    page.reload();
    sendTest();
    sees("The test message was delivered");
    assertEquals("/jobs a:b", lastCall);

    press("Remove target");
    confirm("Remove target");
    sees("This queue has no target");
    look("target-none");
  }

  @Test
  @Breadth
  void aTestMessageThatIsNotDeliveredSaysWhy() {
    status = 500;
    cluster.configure(
        "mails", Map.of("retryLimit", 0, "deadLetterQueue", false, "dlqAfterMaxRetries", false));
    setTarget();
    open(ADMIN, TAB);
    sendTest();
    assertThat(result()).containsText("dropped");
    assertThat(result()).containsText("500");
    look("target-dropped");

    status = 410;
    cluster.configure("mails", Map.of("paused", Map.of("pops", true)));
    sendTest();
    assertThat(result()).containsText("pops are paused");
    cluster.configure("mails", Map.of("paused", Map.of("pops", false)));
    assertThat(result()).containsText("The target is stopped");

    endpoint.stop(0);
    cluster.configure("mails", Map.of("ttl", 3));
    sendTest();
    assertThat(result()).containsText("expired");
    assertThat(result().locator(".error-text")).isVisible();

    cluster.push("stream", "eu", 1);
    cluster.get("/api/v1/pop/queue/stream");
    open(ADMIN, "queue?queue=stream&tab=target");
    sees("First change the mode under Settings");
    assertThat(button("Set a target")).hasCount(0);
  }

  @Test
  @Breadth
  void aTestMessageThatAResetSkipsWasNotDeliveredAndItsTargetIsFailing() {
    status = 500;
    cluster.configure("mails", Map.of("retryDelay", 3_600_000));
    setTarget();
    open(ADMIN, TAB);
    sendTest();
    assertThat(result()).containsText("has not been delivered");
    cluster.post("/api/v1/consumer-groups/__QUEUE_MODE__/queues/mails/seek", Map.of("toEnd", true));
    assertThat(result()).containsText("was skipped");
    page.reload();
    sees("failing: it can be reached, but its last call failed");

    status = 204;
    sendTest();
    assertThat(result()).containsText("was delivered");
    sees("healthy since");

    cluster.set("status", Map.of("status", "suspended"));
    try {
      expectRefusal(403);
      open(OPERATOR, "tenant?tenant=acme&tab=Targets&of=" + cluster.slug());
      assertThat(row("mails")).containsText("127.0.0.1");
    } finally {
      cluster.set("status", Map.of("status", "active"));
    }
  }

  private Locator result() {
    return page.locator(".strip", new Page.LocatorOptions().setHasText("The test message"));
  }

  @Test
  @Breadth
  void aFailingOrStoppedTargetIsNamedAsTheCauseOfItsBacklog() {
    status = 502;
    setTarget();
    for (int i = 0; i < 5; i++) {
      cluster.push("mails", "p" + i, i);
    }
    open(VIEWER, "queue?queue=mails");
    sees("(default group): Target failing");
    sees("Check that the application is running");
    assertThat(front()).not().containsText(Pattern.compile("attempt is[^.]* ago"));
    look("target-failing");
    follow("Open target");
    assertThat(named(AriaRole.LINK, "How to receive the calls")).isVisible();
    assertThat(page.locator("main button")).hasCount(0);

    status = 410;
    cluster.push("mails", "p", 6);
    open(ADMIN, "queues");
    assertThat(row("mails")).containsText("Target stopped");
    open(ADMIN, TAB);
    sees("because it responded with 410");
    look("target-stopped");
    status = 204;
    press("Resume target");
    sees("healthy since");
  }

  @Test
  @Breadth
  void anOperatorSeesTheHostsOfAClusterAndTurnsItsTargetsOff() {
    setTarget();
    var other = cell.newCluster();
    open(OPERATOR, "tenant?tenant=acme&tab=Targets&of=" + other.slug());
    sees("No queue has a target");
    follow(cluster.slug());
    assertThat(row("mails")).containsText("127.0.0.1");
    press("Turn targets off");
    confirm("Save");
    sees("Targets (webhooks) are off for this cluster");
    look("tenant-targets");

    open(ADMIN, TAB);
    sees("Targets (webhooks) are switched off for this cluster");
    assertThat(button("Send a test message")).hasCount(0);
  }
}

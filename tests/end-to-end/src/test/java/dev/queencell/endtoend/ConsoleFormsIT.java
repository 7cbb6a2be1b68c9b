package dev.queencell.endtoend;

import static com.microsoft.playwright.assertions.PlaywrightAssertions.assertThat;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import dev.queencell.platform.Json;
import dev.queencell.testsupport.Await;
import dev.queencell.testsupport.Breadth;
import java.time.Duration;
import java.time.Instant;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Test;

/** Tests what all forms of the console share: what they send, what they take, and their errors. */
class ConsoleFormsIT extends ConsoleFixture {
  private static final Duration CLOCK_ERROR = Duration.ofMinutes(10);

  @Test
  @Breadth
  void aFormSendsOnlyItsChangesAndFollowsThoseOfOthers() {
    cell.control("PUT", "/sign-up", Map.of("mode", "open", "terms", "old terms", "per_day", 50));
    open(OPERATOR, "sign-ups");
    field("Maximum sign-ups per day").fill("1,000");
    cell.control("PUT", "/sign-up", Map.of("mode", "off", "terms", ""));
    assertEquals("{\"per_day\":1000}", sentBy("Save", "**/api/cp/sign-up"));
    assertThat(field("Sign-up")).hasValue("off");
    assertThat(field("Terms of service")).isEmpty();
    cell.control("PUT", "/sign-up", Map.of("per_day", 50));
    press("Refresh");
    assertThat(field("Maximum sign-ups per day")).hasValue("50");

    cluster.configure("orders", Map.of());
    open(ADMIN, "queue?queue=orders&tab=settings");
    assertEquals("{\"retryDelayMax\":120000}", saveOption("Maximum retry delay, ms", "2 min"));
    page.reload();
    assertEquals("{\"retryDelayMax\":null}", saveOption("Maximum retry delay, ms", ""));
    page.reload();
    assertThat(field("Maximum retry delay, ms")).isEmpty();
    aShorterLifeIsAskedAboutFirst();
  }

  private void aShorterLifeIsAskedAboutFirst() {
    List.of(1, 2, 3).forEach(n -> cluster.push("orders", "p", n));
    expectRefusal(409);
    field("Maximum message age, seconds").fill("1");
    var oldEnough = Instant.now().plusSeconds(2);
    Await.until("the messages are older than that", () -> Instant.now().isAfter(oldEnough));
    press("Save changes");
    assertThat(error()).containsText("would discard 3 waiting messages");
    assertEquals(0, maxAgeSeconds());
    press("Save and discard them");
    sees("Saved “Maximum message age, seconds”");
    assertEquals(1, maxAgeSeconds());
  }

  private int maxAgeSeconds() {
    return cluster.get("/api/v1/resources/queues/orders").at("/options/maxWaitTimeSeconds").asInt();
  }

  private String saveOption(String label, String text) {
    field(label).fill(text);
    var body = sentBy("Save changes", "**/configure");
    sees("Saved “%s”".formatted(label));
    return Json.mapper().readTree(body).get("options").toString();
  }

  private String sentBy(String button, String url) {
    return page.waitForResponse(url, () -> press(button)).request().postData();
  }

  @Test
  @Breadth
  void aFormNoticesANewerScheduleAndKeepsTimesWhateverTheBrowsersClock() {
    openBrowser();
    page.clock().setSystemTime(Instant.now().minus(CLOCK_ERROR).toEpochMilli());
    open(ADMIN, "timers?queue=mails");
    sees("No timers for mails");
    setTimer("nightly", "MQ==", Map.of("cron", "0 3 * * *"));
    pressIn("nightly", "Edit");
    field("Cron expression").fill("0 4 * * *");
    setTimer("nightly", "Mg==", Map.of("cron", "0 3 * * *"));
    press("Save schedule");
    assertThat(error()).containsText("nightly has changed since it was loaded");
    assertEquals("Mg==", cluster.get("/api/v1/timers/mails/nightly").get("payload").asString());
    press("Cancel");

    setTimer("once", "MQ==", Map.of("delayMs", 3_600_000, "txn", "once"));
    page.reload();
    pressIn("once", "Edit");
    field("Payload").fill("2");
    assertKeepsTime("Save timer", "/api/v1/timers/mails/once", "deliverAt");

    var put = Map.of("op", "put", "ns", "app", "key", "cart", "value", 1, "ttlSeconds", 3_600);
    cluster.post("/api/v1/kv", Map.of("operations", List.of(put)));
    follow("Key-value store");
    pressIn("cart", "Edit");
    field("Value").fill("2");
    assertKeepsTime("Save", "/api/v1/kv/app/cart", "expiresAt");
  }

  private void setTimer(String key, String payload, Map<String, ?> timing) {
    var timer = new HashMap<String, Object>(timing);
    timer.putAll(Map.of("op", "schedule", "queue", "mails", "timerKey", key, "payload", payload));
    cluster.post("/api/v1/timers", Map.of("operations", List.of(timer)));
  }

  /** The API takes a delay, so the time moves by as long as the request takes. */
  private void assertKeepsTime(String button, String path, String field) {
    var before = Instant.parse(cluster.get(path).get(field).asString());
    confirm(button);
    sees("Saved");
    var moved = Duration.between(before, Instant.parse(cluster.get(path).get(field).asString()));
    assertTrue(moved.abs().compareTo(CLOCK_ERROR.dividedBy(2)) < 0, moved::toString);
  }

  @Test
  @Breadth
  void aRefusalMarksItsFieldAndKeepsItsText() {
    expectRefusal(400);
    cluster.configure("orders", Map.of("retentionEnabled", true, "retentionSeconds", 60));
    open(ADMIN, "queue?queue=orders&tab=settings");
    saveOption("Lease (visibility timeout), seconds", "30");
    field("Delivery delay, seconds").fill("1.000");
    press("Save changes");
    error();
    assertEquals("", page.locator(".notice").textContent());
    assertThat(error()).containsText("“Delivery delay, seconds”: Enter a whole number");
    field("Delivery delay, seconds").fill("2 h");
    press("Save changes");
    refuses("Delivery delay, seconds", "or options.retentionSeconds more than 7200");

    press("Change password");
    field("Current password").fill(ConsoleCell.PASSWORD);
    field("New password").fill("long ".repeat(20));
    field("Confirm new password").fill("long ".repeat(20));
    press("Save password");
    refuses("New password", "password is 100 bytes");
    field("New password").fill("password");
    field("Confirm new password").fill("password");
    press("Save password");
    refuses("New password", "this password is too common");
    expectRefusal(403);
    field("Current password").fill("not this one");
    press("Save password");
    refuses("Current password", "the current password is wrong");

    open(ADMIN, "keys");
    press("New API key");
    field("Name").fill("partner");
    field("Access").selectOption("Named queues");
    field("Send to these queues").fill("orders");
    field("Receive from these queues").fill("a*b");
    press("Create API key");
    refuses("Receive from these queues", "“a*b”: grants[1].queue takes");
    field("Access").selectOption("Grants in JSON");
    field("Grants").fill("[{\"queue\": \"\", \"ops\": [\"consume\"]}]");
    press("Create API key");
    refuses("Grants", "grants[0].queue");

    List.of(404, 409).forEach(this::expectRefusal);
    open(OPERATOR, "tenants");
    press("New tenant");
    field("Tenant slug").fill("hooli");
    field("Cluster (set of queues)").fill(cluster.slug());
    press("Create");
    refuses("Cluster (set of queues)", "'%s' belongs to another".formatted(cluster.slug()));
  }
}

package dev.queencell.endtoend;

import static com.microsoft.playwright.assertions.PlaywrightAssertions.assertThat;
import static org.junit.jupiter.api.Assertions.assertEquals;

import com.microsoft.playwright.options.AriaRole;
import dev.queencell.testsupport.Breadth;
import java.io.IOException;
import java.time.LocalDate;
import java.time.ZoneOffset;
import java.util.List;
import java.util.Map;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;

/** Tests the web console's screens for key-values, timers, ephemeral queues and streams. */
class ConsoleStateIT extends ConsoleFixture {
  @Test
  void theCommandOfEachEmptyScreenFillsIt() throws IOException, InterruptedException {
    var scopes = List.of("produce", "consume");
    var key =
        cluster
            .post("/api/console/keys", Map.of("name", "shell", "scopes", scopes))
            .get("key")
            .stringValue();
    for (var screen :
        List.of("queues", "groups", "key-values", "ephemeral", "streams", "timers?queue=orders")) {
      open(VIEWER, screen);
      var shell = new ProcessBuilder("sh", "-c", page.locator(".empty pre").textContent());
      shell.environment().put("KEY", key);
      assertEquals(0, shell.start().waitFor());
      page.reload();
      // A pop would fix a group's mode, so that screen's command only looks.
      assertThat(screen.equals("groups") ? page.locator(".empty pre") : row("")).hasCount(1);
      if (screen.equals("streams") || screen.equals("ephemeral")) {
        look(screen);
      }
    }
  }

  @Test
  @Breadth
  void pairsAreFoundPagedEditedAndDeleted() {
    put(List.of("cart/1", "cart/2"), Map.of("id", Long.MAX_VALUE));
    put(IntStream.rangeClosed(100, 200).mapToObj(n -> "session/" + n).toList(), 1);
    open(VIEWER, "key-values");
    press("Next page");
    assertThat(row("session/200")).isVisible();
    press("Previous page");
    assertThat(row("cart/1")).isVisible();
    assertThat(button("Edit")).hasCount(0);

    open(ADMIN, "key-values");
    field("Key prefix").fill("cart/");
    press("Show");
    assertThat(row("never")).hasCount(2);
    look("key-values");
    press("cart/2");
    sees("id: " + Long.MAX_VALUE);
    press("Close");
    pressIn("cart/2", "Edit");
    field("Value").fill("2");
    put(List.of("cart/2"), "of another");
    press("Save");
    assertThat(error()).containsText("has changed");
    press("Cancel");
    pressIn("of another", "Edit");
    field("Value").fill("{\"2\": 1.10, \"1\": 0}");
    field("Expires").fill(soon());
    look("edit-pair");
    confirm("Save");
    assertThat(row("{\"2\": 1.10, \"1\": 0}")).containsText(soon().replace('T', ' '));
    pressIn("cart/1", "Delete");
    confirm("Delete");
    assertThat(row("cart/")).hasCount(1);

    var twin = Map.of("op", "put", "ns", "archive", "key", "cart/2", "value", 1, "forever", true);
    cluster.post("/api/v1/kv", Map.of("operations", List.of(twin)));
    open(ADMIN, "key-values");
    pressIn("cart/2", "Delete");
    confirm("Delete");
    sees("The namespace archive is empty");
    page.reload();
    sees("The namespace archive is empty");
    look("empty-namespace");
    field("Namespace").selectOption("shop");
    assertThat(row("cart/2")).isVisible();
  }

  private void put(List<String> keys, Object value) {
    var puts =
        keys.stream()
            .map(key ->
                Map.of("op", "put", "ns", "shop", "key", key, "value", value, "forever", true));
    cluster.post("/api/v1/kv", Map.of("operations", puts.toList()));
  }

  private static String soon() {
    return LocalDate.now(ZoneOffset.UTC).plusDays(2) + "T12:00";
  }

  @Test
  @Breadth
  void aTimerIsSetLookedAtAndCancelledAloneOrWithItsQueue() {
    cluster.configure("mails", Map.of());
    open(ADMIN, "timers");
    for (var key : List.of("trial/7", "trial/8")) {
      press("New timer");
      field("Queue").fill("mails");
      field("Timer key").fill(key);
      field("Fires at").fill("2000-01-01T00:00");
      press("Save timer");
      assertThat(error()).containsText("“Fires at”");
      field("Fires at").fill(soon());
      field("Payload").fill("{\"say\": \"Grüße\"}");
      confirm("Save timer");
    }
    assertThat(row("trial/7")).containsText(soon().replace('T', ' '));
    press("trial/7");
    sees("Grüße");
    press("Close");
    look("timers");
    press("Cancel");
    confirm("Cancel the timer");
    assertThat(row("trial/")).hasCount(1);
    assertThat(page.locator("main")).isFocused();
    follow("Timers");
    named(AriaRole.LINK, "mails").press("Enter");
    assertThat(row("trial/")).hasCount(1);
    assertThat(page.locator("main")).isFocused();

    open(ADMIN, "queue?queue=mails");
    press("Delete");
    assertThat(field("Cancel its 1 timer")).isChecked();
    field("Type the queue's name").fill("mails");
    look("delete-queue");
    confirm("Delete");
    follow("Timers");
    sees("No queue has timers");
  }

  @Test
  @Breadth
  void aScheduleIsSetEditedAndCancelled() {
    open(VIEWER, "timers");
    sees("No queue has timers");
    assertThat(button("New schedule")).hasCount(0);
    open(ADMIN, "timers");
    press("New schedule");
    field("Queue").fill("reports");
    field("Timer key").fill("leap day");
    field("Cron expression").fill("0 0 30 2 *");
    field("Time zone").fill("Europe/Berlin");
    field("If the previous run is unfinished").selectOption("skip");
    field("Jitter, seconds").fill("90");
    field("Payload").fill("{\"say\": \"Grüße\"}");
    expectRefusal(400);
    press("Save schedule");
    press("Create the queue");
    refuses("Cron expression", "cron '0 0 30 2 *' never matches");
    assertEquals(0, cluster.get("/api/v1/resources/queues").get("queues").size());
    field("Partition").fill("eu");
    field("Headers").fill("{\"type\":\"report\"}");
    field("Cron expression").fill("0 12 29 2 *");
    look("new-schedule");
    press("Save schedule");
    confirm("Create the queue");
    assertEquals(0, cluster.count("reports", "total"));
    assertThat(row("leap day").locator("[data-title=Schedule]"))
        .hasText("0 12 29 2 * Europe/Berlin");
    assertThat(row("leap day").locator("[data-title='Runs so far'], [data-title='Skipped runs']"))
        .hasText(new String[] {"0", "0"});
    look("schedules");
    press("leap day");
    assertThat(front().locator("dt:text-is('Next runs') + dd div")).hasCount(3);
    List.of("Grüße", "up to 90 s", "Skip the run", "-02-29 12:00:00 Europe/Berlin")
        .forEach(this::sees);
    look("schedule");
    press("Close");

    press("New schedule");
    field("Timer key").fill("leap day");
    press("Save schedule");
    assertThat(error()).containsText("Choose Edit");
    press("Cancel");
    var path = "/api/v1/timers/reports/leap%20day";
    var before = cluster.get(path);
    press("Edit");
    field("Cron expression").fill("*/90 12 29 2 *");
    look("edit-schedule");
    confirm("Save schedule");
    sees("Warning: ");
    var after = cluster.get(path);
    assertEquals("*/90 12 29 2 *", after.get("cron").stringValue());
    for (var kept :
        List.of("payload", "headers", "timeZone", "partition", "overlap", "jitterSeconds", "txn")) {
      assertEquals(before.required(kept), after.get(kept), kept);
    }
    press("Cancel");
    press("Cancel the schedule");
    sees("No timers for reports");
  }

  @Test
  @Breadth
  void anEphemeralQueueShowsItsPartitions() {
    cluster.post(
        "/api/v1/ephemeral/push",
        Map.of(
            "queue", "presence", "partition", "lobby", "messages", List.of(Map.of("payload", 1))));
    open(VIEWER, "ephemeral");
    press("presence");
    assertThat(row("lobby").locator("[data-title=Backlog]")).hasText("1");
  }
}

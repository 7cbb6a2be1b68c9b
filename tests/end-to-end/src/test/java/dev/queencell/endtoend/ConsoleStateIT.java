package dev.queencell.endtoend;

import static com.microsoft.playwright.assertions.PlaywrightAssertions.assertThat;
import static org.junit.jupiter.api.Assertions.assertEquals;

import dev.queencell.platform.Json;
import dev.queencell.testsupport.Breadth;
import java.io.IOException;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Test;

/** Tests the web console's screens for key-values, timers, ephemeral queues and streams. */
class ConsoleStateIT extends ConsoleFixture {
  @Test
  @Breadth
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
      assertThat(row("")).hasCount(1);
      if (screen.equals("streams") || screen.equals("ephemeral")) {
        look(screen);
      }
    }
  }

  @Test
  void keysAreFoundByTheirPrefix() {
    for (var key : List.of("cart/1", "cart/2", "session/1")) {
      var put =
          Map.of(
              "op",
              "put",
              "ns",
              "shop",
              "key",
              key,
              "value",
              Map.of("id", Long.MAX_VALUE),
              "forever",
              true);
      cluster.post("/api/v1/kv", Map.of("operations", List.of(put)));
    }
    open(VIEWER, "key-values");
    field("Key prefix").fill("cart/");
    press("Show");
    assertThat(row("never")).hasCount(2);
    look("key-values");
    press("cart/2");
    sees("id: " + Long.MAX_VALUE);
  }

  @Test
  void aTimerIsLookedAtAndCancelled() {
    var timer =
        Map.of(
            "op",
            "schedule",
            "queue",
            "mails",
            "timerKey",
            "trial/7",
            "delayMs",
            86_400_000,
            "txn",
            "t",
            "payload",
            Json.bytes(Json.object().put("say", "Grüße")));
    cluster.post("/api/v1/timers", Map.of("operations", List.of(timer)));
    open(ADMIN, "timers");
    follow("mails");
    press("trial/7");
    sees("Grüße");
    press("Close");
    look("timers");
    press("Cancel");
    press("Cancel the timer");
    sees("No timers for mails");
  }

  @Test
  void aScheduleIsSetLookedAtAndCancelled() {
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
    assertThat(front().locator("[role=alert]")).containsText("cron");
    field("Cron expression").fill("0 12 29 2 *");
    look("new-schedule");
    confirm("Save schedule");
    assertThat(row("leap day").locator("[data-title=Schedule]"))
        .hasText("0 12 29 2 * Europe/Berlin");
    assertThat(row("leap day").locator("[data-title='Runs so far'], [data-title='Skipped runs']"))
        .hasText(new String[] {"0", "0"});
    look("schedules");
    press("leap day");
    assertThat(front().locator("dt:text-is('Next runs') + dd div")).hasCount(3);
    List.of("Grüße", "up to 90 s", "Skip the run").forEach(this::sees);
    look("schedule");
    press("Close");
    press("Cancel");
    press("Cancel the schedule");
    sees("No timers for reports");
  }

  @Test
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

package dev.queencell.endtoend;

import static com.microsoft.playwright.assertions.PlaywrightAssertions.assertThat;
import static org.junit.jupiter.api.Assertions.assertEquals;

import dev.queencell.platform.Json;
import dev.queencell.testsupport.Await;
import dev.queencell.testsupport.Breadth;
import java.time.Instant;
import java.util.Map;
import org.junit.jupiter.api.Test;

/** Tests that a queue's settings tell an option that is set from one that follows its default. */
class ConsoleSettingsIT extends ConsoleFixture {
  private static final String MODE = "Delivery mode (FIFO or work queue)";
  private static final String DELAY = "Retry delay, ms";
  private static final String MAXIMUM = "Maximum retry delay, ms";
  private static final String SETTINGS = "queue?queue=orders&tab=settings";

  @Test
  void anUndeclaredQueueShowsEachGroupsValuesAndAsksBeforeItChangesTheirMode() {
    cluster.push("orders", "eu", 1);
    cluster.get(ConsoleCluster.popPath("orders", "mailer") + "&defaultDelivery=jobs");
    cluster.ack("audit", cluster.pop("orders", "audit"), "completed", null);
    open(ADMIN, SETTINGS);
    assertThat(field(MODE)).hasValue("");
    assertThat(field(MODE).locator("..")).containsText("jobs for mailer");
    assertThat(field(MODE).locator("..")).containsText("span for audit");
    assertThat(field("Retry limit")).isEmpty();
    sees("jobs and span delivery");
    sees("10 for mailer");
    sees("3 for audit");
    look("settings-not-set");
    field("Retry limit").fill("10");
    assertEquals("{\"retryLimit\":10}", saved());

    field(MODE).selectOption("jobs");
    press("Save changes");
    assertThat(error())
        .containsText("From span to jobs: audit, losing the order in the partition Default");
    assertThat(error()).not().containsText("mailer");
    field(MODE).selectOption("shared");
    press("Save changes");
    assertThat(error())
        .containsText("From jobs to shared: mailer, losing the order within named partitions");
    look("settings-mode-question");
    assertEquals("[\"retryLimit\"]", explicitOptions());
    press("Change their mode");
    sees("Saved “" + MODE);
    page.reload();
    assertThat(field(MODE)).hasValue("shared");
    assertThat(field("Retry limit")).hasValue("10");
  }

  @Test
  void typingADelayFillsAnUnsetMaximumAndSendsNoStoredOne() {
    cluster.configure("orders", Map.of());
    open(ADMIN, SETTINGS);
    field(DELAY).fill("2 min");
    assertThat(field(MAXIMUM)).hasValue("120000");
    field(DELAY).fill("");
    assertThat(field(MAXIMUM)).isEmpty();
    field(DELAY).pressSequentially("5000");
    assertThat(field(MAXIMUM)).hasValue("60000");
    look("settings-maximum-filled");
    cluster.configure("orders", Map.of("retryDelayMax", 90_000));
    press("Save changes");
    assertThat(error()).containsText("The maximum retry delay has changed");
    assertThat(field(MAXIMUM)).hasValue("90000");
    assertEquals("{\"retryDelay\":5000}", saved());

    field(DELAY).fill("");
    field(MAXIMUM).fill("");
    saved();
    page.reload();
    field(DELAY).fill("2000");
    field(MAXIMUM).fill("");
    field(DELAY).fill("3000");
    assertEquals("{\"retryDelay\":3000}", saved());
    assertEquals("[\"retryDelay\"]", explicitOptions());
  }

  @Test
  @Breadth
  void aSaveThatRaisesTwoQuestionsAsksEachOnce() {
    cluster.push("orders", "eu", 1);
    cluster.get(ConsoleCluster.popPath("orders", "mailer") + "&defaultDelivery=jobs");
    cluster.push("orders", "eu", "waiting");
    var oldEnough = Instant.now().plusSeconds(2);
    open(ADMIN, SETTINGS);
    field(MODE).selectOption("shared");
    field("Maximum message age, seconds").fill("1");
    Await.until("the message is older than that", () -> Instant.now().isAfter(oldEnough));
    expectRefusal(409);
    press("Save changes");
    press("Change their mode");
    press("Save and discard them");
    sees("Saved “" + MODE);
  }

  /** Saves the form, and returns the options that it sent. */
  private String saved() {
    var response = page.waitForResponse("**/configure", () -> press("Save changes"));
    sees("Saved “");
    return Json.mapper().readTree(response.request().postData()).get("options").toString();
  }

  private String explicitOptions() {
    return cluster.get("/api/v1/resources/queues/orders").get("explicitOptions").toString();
  }
}

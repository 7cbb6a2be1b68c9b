package dev.queencell.endtoend;

import static com.microsoft.playwright.assertions.PlaywrightAssertions.assertThat;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import com.microsoft.playwright.options.AriaRole;
import dev.queencell.platform.Json;
import dev.queencell.testsupport.Breadth;
import java.util.List;
import java.util.Map;
import java.util.regex.Pattern;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;

/** Tests the web console's screens for the overview, queues and consumer groups. */
class ConsoleQueuesIT extends ConsoleFixture {
  @Test
  void anAdminMakesAWorkQueueAndSeesWhatIsInFlightWaitingAndDelayed() {
    open(ADMIN, "queues");
    press("Create a queue");
    field("Name").fill("jobs");
    field("Delivery mode (FIFO or work queue)").selectOption("shared");
    press("Create");
    assertThat(field("Batching window, seconds")).isDisabled();
    field("Maximum in flight per partition").fill("2");
    field("Retry delay, ms").fill("3600000");
    field("Maximum retry delay, ms").fill("1 h");
    press("Save changes");
    sees("Saved “Maximum in flight per partition”, “Retry delay, ms”");
    List.of(0, 1, 2, 3, 4, 5).forEach(job -> cluster.push("jobs", "acme", job));
    var failing = Json.mapper().createArrayNode().add(cluster.pop("jobs", "workers").get(1));
    cluster.ack("workers", failing, "failed", "no such image");
    cluster.pop("jobs", "workers");

    page.reload();
    sees("shared delivery");
    expectRefusal(409);
    field("Delivery mode (FIFO or work queue)").selectOption("ordered");
    press("Save changes");
    press("Change their mode");
    refuses("Delivery mode (FIFO or work queue)", "options.delivery can't change");
    look("work-queue-settings");
    follow("Status");
    follow("Open group");
    assertThat(named(AriaRole.GROUP, "In flight")).containsText("2 leased to workers");
    assertThat(named(AriaRole.GROUP, "Messages waiting")).containsText("3 for a worker");
    assertThat(named(AriaRole.GROUP, "Delayed")).containsText("1 in backoff");
    look("work-queue-group");
    pressIn("acme", "Dead-letter message");
    sees("Other leases are not affected.");
    confirm("Dead-letter");
    assertThat(named(AriaRole.GROUP, "In flight")).containsText("1 leased to workers");
    follow("acme");
    assertThat(row("In flight")).hasCount(1);
    assertThat(row("Dead letter")).hasCount(1);
    assertThat(row("Pending")).hasCount(4);
  }

  @Test
  @Breadth
  void theFirstConsumerChoosesTheModeWhichAnAdminChangesLater() {
    var mode = "Delivery mode (FIFO or work queue)";
    open(ADMIN, "queues");
    press("Create a queue");
    field("Name").fill(" mails ");
    confirm("Create");
    assertThat(field(mode)).hasValue("");
    cluster.configure("mails", Map.of("retryDelay", 0, "encryptionEnabled", true));
    cluster.push("mails", "Default", 1);
    var pop = ConsoleCluster.popPath("mails", "workers") + "&defaultDelivery=jobs";
    for (int attempt = 0; attempt < 2; attempt++) {
      cluster.ack("workers", cluster.get(pop).get("messages"), "failed", "no mailbox");
    }
    var last = cluster.get(pop).get("messages");
    open(ADMIN, "queue?queue=mails");
    sees("jobs delivery");
    sees("which blocks no other message");

    cluster.ack("workers", last, "completed", null);
    follow("Settings");
    sees("In force: jobs for workers");
    field(mode).selectOption("ordered");
    field("Encrypt payloads").selectOption("false");
    press("Save changes");
    press("Change their mode");
    sees("ordered delivery");
    page.reload();
    assertThat(field("Encrypt payloads")).hasValue("false");
  }

  @Test
  @Breadth
  void stateAndButtonFollowTheJobThatKeepsFailingBehindALongOne() {
    cluster.configure("jobs", Map.of("delivery", "shared", "retryDelay", 0, "leaseTime", 3_600));
    cluster.push("jobs", "acme", "long");
    cluster.pop("jobs", "workers");
    cluster.push("jobs", "acme", "poison");
    cluster.ack("workers", cluster.pop("jobs", "workers"), "failed", "no such image");
    var again = cluster.pop("jobs", "workers");
    cluster.configure("jobs", Map.of("retryDelay", 3_600_000));
    cluster.ack("workers", again, "failed", "no such image");

    open(ADMIN, "group?queue=jobs&group=workers");
    sees("workers: Failing");
    sees("failed to process message #1 of partition acme");
    assertThat(row("acme").locator("[data-title=Failures]")).hasText("2");
    pressIn("acme", "Dead-letter message");
    sees("Dead-letter message #1?");
    confirm("Dead-letter");
    sees("workers: In flight");

    press("Reset offsets");
    sees("earlier jobs that are waiting or in flight remain");
    field("Reset offset to time").fill("2100-01-01T00:00");
    press("Reset offsets");
    assertThat(error()).containsText("in the future");
    field("Reset offset to").selectOption("start");
    cluster.send("DELETE", "/api/v1/consumer-groups/workers", "").ok();
    press("Reset offsets");
    assertThat(error()).containsText("has been deleted");
    assertEquals(0, cluster.get("/api/v1/consumer-groups").size());
  }

  @Test
  void eachFailedJobOfAPartitionKeepsItsOwnError() {
    cluster.configure("jobs", Map.of("delivery", "shared", "retryDelay", 3_600_000, "ttl", 86_400));
    List.of(0, 1, 2).forEach(job -> cluster.push("jobs", "acme", job));
    for (var job : cluster.pop("jobs", "workers")) {
      var alone = Json.mapper().createArrayNode().add(job);
      cluster.ack("workers", alone, "failed", "error of job " + job.get("data"));
    }

    open(VIEWER, "queue?queue=jobs&tab=messages&contains=1");
    row("Pending").getByRole(AriaRole.BUTTON).click();
    assertThat(front().locator(".strip")).hasText("The last error of workerserror of job 1");
    look("retrying-job");

    for (int job = 0; job < 3; job++) {
      open(ADMIN, "group?queue=jobs&group=workers");
      var own = "error of job " + job;
      assertThat(front().getByLabel("Last error")).hasText(new String[] {own, own});
      pressIn("acme", "Dead-letter message");
      confirm("Dead-letter");
      assertTrue(cluster.get("/api/v1/dlq?queue=jobs").toString().contains("by hand: " + own));
    }

    press("Reset offsets");
    field("Reset offset to").selectOption("start");
    sees("Expired messages are skipped");
  }

  @Test
  void popsArePausedAfterPushes() {
    cluster.configure("orders", Map.of("paused", Map.of("pushes", true)));
    open(ADMIN, "queue?queue=orders");
    press("Pause");
    assertThat(field("Pause pushes")).isChecked();
    look("pause-other-half");
    confirm("Pause selected operations");
    sees("This queue's pushes and pops are paused");
    assertThat(button("Pause")).hasCount(0);
  }

  @Test
  @Breadth
  void aViewerLearnsWhyEachConsumerStandsStill() {
    cluster.configure("orders", Map.of("retryDelay", 3_600_000, "leaseTime", 3_600));
    cluster.configure("reminders", Map.of("delayedProcessing", 3_600));
    cluster.configure("mails", Map.of("retryDelay", 0));
    List.of("orders", "reminders", "mails").forEach(queue -> cluster.push(queue, "eu", 1));
    cluster.ack("billing", cluster.pop("orders", "billing"), "failed", "card declined");
    cluster.pop("orders", "shipping");
    cluster.post(
        "/api/v1/consumer-groups/archive/queues/orders/seek",
        Map.of("timestamp", "2000-01-01T00:00:00Z"));
    cluster.get("/api/v1/pop/queue/orders?consumerGroup=latecomer&subscriptionMode=new");
    cluster.pop("odrers", "mistyped");
    cluster.pop("reminders", "notifier");
    cluster.ack("sender", cluster.pop("mails", "sender"), "retry", null);
    cluster.configure("mails", Map.of("paused", Map.of("pops", true)));
    cluster.deadLetters("webhooks", 12, "connection refused");

    open(VIEWER, "");
    assertThat(named(AriaRole.GROUP, "Dead letters"))
        .containsText(Pattern.compile("12 stored.*peak [1-9]"));
    look("overview");
    follow("See why");
    assertThat(row("billing")).containsText("failed once. The next attempt is due in");
    assertThat(row("billing")).containsText("card declined");
    assertThat(row("shipping"))
        .containsText("The lease holder is " + ADMIN + " at 127.0.0.1 (Java-http-client");
    assertThat(row("sender")).containsText("by " + ADMIN);
    assertThat(button("Dead-letter message")).hasCount(0);
    assertThat(row("shipping")).containsText("has not acknowledged");
    assertThat(row("archive")).containsText("No consumer is polling");
    assertThat(row("latecomer")).containsText("started at the end of the queue");
    assertThat(row("mistyped")).containsText("No such queue");
    assertThat(row("notifier")).containsText("is delayed");
    assertThat(row("sender")).containsText("Pops are paused for this queue");
    assertThat(row("workers")).containsText("dead letters");
    look("groups");
    follow("Queues");
    assertThat(named(AriaRole.TABLE, "Queues").getByRole(AriaRole.LINK).first())
        .hasText("webhooks");
    look("queues");
    press("Sort by Queue");
    assertThat(row("").first()).containsText("mails");
    press("Sort by Queue");
    page.reload();
    assertThat(row("").nth(1)).containsText("reminders");
    field("Search").pressSequentially("ord");
    assertThat(row("")).hasCount(1);
    page.reload();
    assertThat(row("")).hasCount(1);
    follow("orders");
    sees("billing: Failing");
    assertThat(page.locator("main button:not(.chart button)")).hasCount(0);
    look("queue");
    follow("7 days");
    press("Enlarge Messages out per minute, 7 days");
    assertThat(front().locator("figcaption")).containsText("failures");
    assertThat(front().locator(".series-1 .line")).hasCount(1);
    look("chart");
  }

  @Test
  @Breadth
  void anAdminTakesAQueueWithAnOddNameThroughItsLife() {
    var name = "Grüße an/alle?#50%+<b>";
    var path = "Gr%C3%BC%C3%9Fe%20an%2Falle%3F%2350%25%2B%3Cb%3E";
    open(ADMIN, "queues");
    press("Create a queue");
    field("Name").fill(name);
    press("Create");
    field("Lease (visibility timeout), seconds").fill("-5");
    press("Save changes");
    assertThat(error()).containsText("“Lease (visibility timeout), seconds”");
    look("settings-error");
    field("Lease (visibility timeout), seconds").fill("300");
    field("Retry limit").fill("7");
    field("Keep dead letters").selectOption("false");
    look("settings");
    var sent = page.waitForRequest("**/configure", () -> press("Save changes"));
    assertEquals(
        "{\"retryLimit\":7,\"deadLetterQueue\":false,\"dlqAfterMaxRetries\":false}",
        Json.mapper().readTree(sent.postData()).get("options").toString());
    sees("Saved “Retry limit”, “Keep dead letters”");
    cluster.configure(name, Map.of("dlqAfterMaxRetries", true, "leaseDurability", "relaxed"));
    page.reload();
    assertThat(field("Keep dead letters")).hasValue("true");
    expectRefusal(400);
    field("Delivery mode (FIFO or work queue)").selectOption("shared");
    press("Save changes");
    refuses("Lease durability", "options.leaseDurability");
    assertThat(field("Lease durability")).isInViewport();
    look("settings-refused");

    List.of("eu", "eu", "asia").forEach(partition -> cluster.push(name, partition, 1));
    follow("Partitions");
    assertThat(row("")).hasCount(2);
    press("Pause");
    assertThat(field("Pause pops")).isChecked();
    field("Pause pops").uncheck();
    press("Pause selected operations");
    assertThat(error()).containsText("Select pops, pushes or both");
    field("Pause pops").check();
    press("Pause selected operations");
    sees("This queue's pops are paused");
    assertEquals(0, cluster.pop(path, "workers").size());
    look("partitions");
    press("Resume");
    sees("work again");
    press("Resume pushes and pops");
    assertThat(button("Resume")).hasCount(0);
    assertEquals(3, cluster.pop(path, "workers").size());

    row("asia").getByText("Purge").click();
    confirm("another", "Purge");
    sees("to confirm");
    assertEquals(3, cluster.count(path, "total"));
    confirm(name, "Purge");
    sees("Purged 1 message.");
    press("Purge");
    confirm(name, "Purge");
    sees("Purged 2 messages.");
    press("Delete");
    confirm(name, "Delete");
    sees("No queues yet");
  }

  @Test
  @Breadth
  void aDialogDoesNotRecreateAQueueThatWasDeletedMeanwhile() {
    // The deletion may overtake a dialog's look at the queue.
    expectRefusal(404);
    for (var buttons :
        Map.of("Pause", "Pause selected operations", "Push a message", "Push").entrySet()) {
      cluster.configure("gone", Map.of());
      open(ADMIN, "queue?queue=gone");
      press(buttons.getKey());
      cluster.send("DELETE", "/api/v1/resources/queues/gone", "").ok();
      press(buttons.getValue());
      assertThat(error()).containsText("has been deleted");
      assertEquals(0, cluster.get("/api/v1/resources/queues").get("queues").size());
    }
  }

  @Test
  @Breadth
  void amongThousandsOfPartitionsThoseWithABacklogAreListedAndAnyOtherIsFoundByName() {
    cluster.push("orders", "consumed", 1);
    cluster.ack("billing", cluster.pop("orders", "billing"), "completed", null);
    var items =
        IntStream.range(0, 2_000)
            .mapToObj(n -> Map.of("queue", "orders", "partition", "order-" + n, "payload", "new"))
            .toList();
    cluster.post("/api/v1/push", Map.of("items", items));

    open(ADMIN, "queue?queue=orders&tab=partitions");
    sees("1 to 200 of 250");
    assertThat(row("consumed")).hasCount(0);
    look("many-partitions");
    field("Name contains").fill("consumed");
    press("Show");
    assertThat(row("consumed").locator("[data-title=Backlog]")).hasText("0");

    open(ADMIN, "group?queue=orders&group=billing");
    sees("Of 2,000 partitions with a backlog");
    sees("1 to 200 of 250");
    look("many-partitions-of-group");
    field("Exact partition name").fill("consumed");
    press("Show");
    assertThat(row("consumed").getByRole(AriaRole.BUTTON)).hasText(new String[] {"Reset offset"});
    look("partition-of-group");
  }

  @Test
  @Breadth
  void anOperatorMovesAndDeletesAGroup() {
    List.of("eu", "eu", "asia").forEach(partition -> cluster.push("orders", partition, 1));
    cluster.ack("billing", cluster.pop("orders", "billing"), "completed", null);
    open(OPERATOR, "queue?queue=orders&tab=groups");
    follow("billing");
    var backlog = named(AriaRole.GROUP, "Backlog").locator("b");
    press("Reset offsets");
    field("Reset offset to").selectOption("start");
    press("Reset offsets");
    assertThat(backlog).hasText("3");
    look("group");
    row("asia").getByText("Reset offset").click();
    field("Reset offset to").selectOption("end");
    press("Reset offsets");
    assertThat(backlog).hasText("2");
    press("Reset offsets");
    field("Reset offset to time").fill("2000-01-01T00:00");
    press("Reset offsets");
    assertThat(backlog).hasText("3");
    press("Delete");
    sees("0 finished messages would run again");
    cluster.ack("billing", cluster.pop("orders", "billing"), "completed", null);
    sees("3 finished messages would run again");
    sees("With subscriptionMode=new, it starts at the end, so 0 waiting messages would be skipped");
    sees("Its consumers are active");
    look("delete-group");
    press("Delete");
    sees("No consumer groups yet");
    sees("Start a worker");
  }

  @Test
  @Breadth
  void theResetOfAGroupThatPopsByNameMovesOnlyWhatItReads() {
    List.of("eu", "eu", "asia").forEach(partition -> cluster.push("orders", partition, 1));
    cluster.get("/api/v1/pop/queue/orders/partition/eu?consumerGroup=eu&subscriptionMode=new");
    open(OPERATOR, "group?queue=orders&group=eu");
    press("Reset offsets");
    field("Reset offset to").selectOption("start");
    press("Reset offsets");
    assertThat(named(AriaRole.GROUP, "Backlog").locator("b")).hasText("2");
  }

  @Test
  @Breadth
  void anAdminIsLedToTheMessageThatHoldsAGroupUp() {
    cluster.configure("orders", Map.of("retryDelay", 3_600_000));
    cluster.push("orders", "eu", "harmless");
    cluster.ack("billing", cluster.pop("orders", "billing"), "completed", null);
    cluster.push("orders", "eu", "poison");
    cluster.ack("billing", cluster.pop("orders", "billing"), "failed", "card declined");
    cluster.push("orders", "eu", "later");
    open(ADMIN, "groups");
    follow("Show the message");
    assertThat(row("#").first()).containsText("poison");

    follow("Consumer groups");
    press("Dead-letter message");
    sees("\"poison\"");
    look("poison");
    confirm("Dead-letter");
    assertEquals("later", cluster.pop("orders", "billing").at("/0/data").stringValue());
    follow("billing");
    assertThat(row("eu")).containsText(ADMIN);
    look("held-group");
    press("Release lease");
    confirm("Release lease");
    assertEquals("later", cluster.pop("orders", "billing").at("/0/data").stringValue());
    follow("Members");
    assertThat(row("/partitions/eu/end-lease")).containsText(ADMIN);
    assertThat(row("/partitions/eu/dead-letter")).containsText(ADMIN);

    cluster.deadLetters("mails", 1, "no such mailbox");
    cluster.deadLetters("mails", 2, "timeout");
    open(ADMIN, "dead-letters?queue=mails");
    field("Error contains").fill("MAILBOX");
    press("Search");
    assertThat(named(AriaRole.TABLE, "Dead letters").locator("tbody tr")).hasCount(1);
    assertThat(button("Delete all matching")).hasCount(0);
  }

  @Test
  @Breadth
  void theHistoryOfTheBacklogCountsTheQueuesAskedForAndNoNeighbour() {
    List.of("orders", "orders", "mails").forEach(queue -> cluster.push(queue, "eu", 1));
    cell.newCluster().push("orders", "eu", 1);
    cell.processes.client(cell.processes.brokerUrl()).post("stats/refresh", "");
    Map.of("groupBy=all", 3, "queue=orders", 2)
        .forEach((query, pending) -> {
          var samples = cluster.get("/api/v1/analytics/workload?" + query).get("backlog");
          assertEquals(pending, samples.findValues("pending").getLast().intValue(), query);
        });
  }

  private void confirm(String name, String action) {
    field("Type the queue's name").fill(name);
    press(action);
  }
}

package dev.queencell.endtoend;

import static com.microsoft.playwright.assertions.PlaywrightAssertions.assertThat;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import com.microsoft.playwright.Locator;
import com.microsoft.playwright.options.AriaRole;
import dev.queencell.platform.Json;
import dev.queencell.testsupport.Await;
import dev.queencell.testsupport.Breadth;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.Executors;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.regex.Pattern;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;

/** Tests replaying and removing dead letters in the console. */
class ConsoleDeadLettersIT extends ConsoleFixture {
  private static final int MANY = 10_000;
  private static final Duration REPLAY_DEADLINE = Duration.ofMinutes(5);

  @Test
  void aViewerSeesTheCausesAndAnAdminReplaysAndDeletes() {
    cluster.deadLetters("orders", 30, "payment gateway timed out after 3000 ms");
    cluster.deadLetters("orders", 12, "payment gateway timed out after 5000 ms");
    cluster.deadLetters("orders", 5, "address has no postcode");
    open(VIEWER, "dead-letters");
    sees("47 dead letters, 2 causes");
    assertThat(page.locator("main").locator("button:has-text('Replay'), button:has-text('Delete')"))
        .hasCount(0);
    follow("Next page");
    assertThat(letters()).hasCount(22);

    open(ADMIN, "dead-letters");
    follow("address has no postcode");
    assertThat(letters()).hasCount(5);
    look("dead-letters");
    letters().first().click();
    look("dead-letter");
    cluster.pop("orders", "billing");
    expectRefusal(409);
    press("Replay message");
    press("Replay");
    sees("would get it again: billing");
    field("Destination queue").fill("repairs ");
    press("Replay");
    assertThat(error()).containsText("There is no queue “repairs” yet");
    assertEquals(47, cluster.count("orders", "deadLetter"));
    look("replay-asks");
    press("Create the queue");
    assertThat(letters()).hasCount(4);
    assertEquals(1, cluster.count("repairs", "pending"));
    letters().first().click();
    press("Delete message");
    press("Delete");
    assertThat(letters()).hasCount(3);
    press("Delete all matching");
    field("Type the queue's name").fill("orders");
    press("Delete");
    sees("42 dead letters, 1 cause");
    open(ADMIN, "dead-letters");
    press("Replay 42");
    field("Replay to all groups").check();
    press("Start the replay");
    sees("Replay done: 42 of 42");

    var frames =
        "Traceback (most recent call last):\n"
            + "  File \"app.py\", line 7\n    run()\n".repeat(20);
    cluster.deadLetters("mails", 2, frames + "KeyError: 'to'\n");
    cluster.deadLetters("mails", 3, frames + "TimeoutError: relay 1\n");
    cluster.deadLetters("mails", 4, frames + "TimeoutError: relay 2\n");
    open(ADMIN, "dead-letters?queue=mails");
    assertThat(named(AriaRole.TABLE, "Causes").getByRole(AriaRole.LINK))
        .hasText(new String[] {"TimeoutError: relay <n>", "KeyError: 'to'"});
    assertThat(named(AriaRole.TABLE, "Dead letters")).containsText("KeyError: 'to'");
    field("Error contains").fill("RELAY 1");
    press("Search");
    assertThat(letters()).hasCount(3);
    press("Replay all matching");
    look("replay-search");
    press("Start the replay");
    sees("Replay done: 3 of 3");
    sees("6 dead letters, 2 causes");
    theQuestionsUnderAGroupFilterNameTheGroup();
  }

  private void theQuestionsUnderAGroupFilterNameTheGroup() {
    cluster.ack("audit", cluster.pop("mails", "audit"), "dlq", "no archive");
    open(ADMIN, "dead-letters?queue=mails&group=workers");
    press("Replay 4");
    sees("Other groups have dead letters in mails: audit");
    sees("also processes them again. It keeps");
    sees("only of the group workers");
    press("Cancel");
    press("Delete all matching");
    sees("All causes, only of the group workers");
    look("delete-of-group");
  }

  @Test
  @Breadth
  void aStoppedReplayLeavesEachMessageInOnePlace() {
    cluster.deadLetters("orders", 500, "out of stock");
    open(OPERATOR, "queue?queue=orders&tab=dead-letters");
    press("Replay 500");
    field("Messages per second").fill("1");
    look("replay-dialog");
    press("Start the replay");
    assertThat(front()).containsText(Pattern.compile("Replaying: [1-9]"));
    look("replay");
    press("Stop the replay");
    sees("Replay stopped");
    int moved = cluster.count("orders", "pending");
    sees("Replay stopped: " + moved + " of 500");
    sees((500 - moved) + " dead letters, 1 cause");
  }

  @Test
  @Breadth
  void anExportHasEveryLetterAndItsCsvNoFormula() throws IOException {
    cluster.deadLetters("orders", 520, "out of stock");
    cluster.push("orders", "@SUM(1)", -9_007_199_254_740_993L);
    cluster.giveUp("orders", "=1+1 \"Grüße\";=2+2\n+3");
    open(VIEWER, "dead-letters");
    var csv = export("csv");
    assertEquals(1 + 521, csv.split("\r\n", 0).length);
    for (var cell : List.of("'@SUM(1)", "'-9007199254740993", "'=1+1 \"\"Grüße\"\";'=2+2\n'+3")) {
      assertTrue(csv.contains(",\"" + cell + "\""), cell);
    }
    var lines = export("jsonl").lines().map(Json.mapper()::readTree).toList();
    assertEquals(521, lines.size());
    assertEquals("@SUM(1)", lines.getFirst().get("partition").stringValue());
    assertEquals(-9_007_199_254_740_993L, lines.getFirst().get("data").longValue());
  }

  @Test
  @Breadth
  void tenThousandOfOneCauseComeOnceMoreThoughBrowserAndBrokerEnd() throws Exception {
    cluster.deadLetters("orders", MANY, "database is away");
    cluster.deadLetters("orders", 3, "address has no postcode");
    Set<String> completed = ConcurrentHashMap.newKeySet();
    var orderOfMessage = new ConcurrentHashMap<String, Integer>();
    var working = new AtomicBoolean(true);
    try (var threads = Executors.newVirtualThreadPerTaskExecutor()) {
      Runnable consumer =
          () -> {
            while (working.get()) {
              consume(orderOfMessage, completed);
            }
          };
      var consumers = List.of(threads.submit(consumer), threads.submit(consumer));
      try {
        replayWithInterruptions(completed);
      } finally {
        working.set(false);
      }
      for (var ended : consumers) {
        ended.get();
      }
    }
    assertEquals(
        IntStream.range(0, MANY).boxed().toList(),
        orderOfMessage.values().stream().sorted().toList());
    assertEquals(2 * MANY + 3, cluster.count("orders", "total"));
    open(VIEWER, "dead-letters");
    sees("Replay done: 10,000 of 10,000");
    sees("3 dead letters, 1 cause");
  }

  private void replayWithInterruptions(Set<String> completed) {
    open(ADMIN, "dead-letters");
    press("Replay 10,000");
    field("Messages per second").fill("500");
    press("Start the replay");
    sees("Replaying: ");
    closeBrowser();
    Await.until("a tenth is consumed", REPLAY_DEADLINE, () -> completed.size() >= MANY / 10);
    cell.processes.broker.kill9();
    var killedAt = Instant.now();
    cell.processes.startBroker();
    var job =
        Await.value(
            "the replay ends",
            REPLAY_DEADLINE,
            () -> cluster.get("/api/v1/dlq/replay").at("/jobs/0"),
            seen -> seen.hasNonNull("endedAt"));
    assertTrue(Instant.parse(job.get("endedAt").stringValue()).isAfter(killedAt), job::toString);
    Await.until("all is consumed", REPLAY_DEADLINE, () -> cluster.count("orders", "pending") == 0);
  }

  /** A message may come again only when the broker did not confirm its acknowledgement. */
  private void consume(Map<String, Integer> orderOfMessage, Set<String> completed) {
    var pop =
        ConsoleCluster.popPath("orders", "workers") + "&wait=true&timeout=500&leaseSeconds=15";
    var messages = cluster.send("GET", pop, "").json().path("messages");
    if (messages.isEmpty()) {
      return;
    }
    for (var message : messages) {
      var id = message.get("id").stringValue();
      assertFalse(completed.contains(id), () -> "came twice: " + message);
      orderOfMessage.put(id, message.at("/data/order").intValue());
    }
    var acks = ConsoleCluster.acks("workers", messages, "completed", null).toString();
    var results = cluster.send("POST", "/api/v1/ack/batch", acks).json();
    for (int i = 0; i < messages.size(); i++) {
      if (results.path(i).path("success").booleanValue(false)) {
        completed.add(messages.get(i).get("id").stringValue());
      }
    }
  }

  private Locator letters() {
    return named(AriaRole.TABLE, "Dead letters").getByRole(AriaRole.BUTTON);
  }

  private String export(String format) throws IOException {
    assertThat(page.getByRole(AriaRole.DIALOG)).hasCount(0);
    press("Export");
    field("Format").selectOption(format);
    var file = Path.of("target", "console", "export." + format);
    page.waitForDownload(() -> press("Export")).saveAs(file);
    return Files.readString(file);
  }
}

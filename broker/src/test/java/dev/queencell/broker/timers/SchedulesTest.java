package dev.queencell.broker.timers;

import static dev.queencell.broker.timers.SimulatedSchedules.operation;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertNotEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import dev.queencell.broker.crypto.PayloadCipher;
import dev.queencell.broker.entries.Refusal;
import dev.queencell.broker.store.Entry;
import dev.queencell.broker.store.EntryKey;
import dev.queencell.broker.store.Slice;
import dev.queencell.broker.timers.SimulatedSchedules.Run;
import dev.queencell.broker.writer.QueueCalls;
import dev.queencell.broker.writer.Simulation;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.Set;
import java.util.UUID;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

/** The rules of schedules, on a simulated clock that starts 10 s after a new year. */
class SchedulesTest {
  private static final String MINUTELY = "'cron':'* * * * *'";
  private static final Duration MINUTE = Duration.ofMinutes(1);

  private final Simulation simulation = new Simulation(1, 1 << 20, 1 << 20, config -> config);
  private final SimulatedSchedules cell = new SimulatedSchedules(simulation, new UUID(7, 7));
  private final SimulatedSchedules other = new SimulatedSchedules(simulation, new UUID(8, 8));

  @BeforeEach
  void start() {
    cell.restartAt("2030-01-01T00:00:10Z");
  }

  @AfterEach
  void stop() {
    simulation.close();
  }

  /** The runs of a schedule, and its reasons to skip that count any. */
  private String counts(String name) {
    var shown = cell.read(name);
    return shown.get("runs")
        + shown
            .get("skipped")
            .propertyStream()
            .filter(count -> count.getValue().intValue() > 0)
            .map(count -> " " + count)
            .collect(Collectors.joining());
  }

  @Test
  void aRunIsWhatWasPromisedAndItsOwnHeadersComeFirst() {
    var many = IntStream.range(0, 40).mapToObj("'h%d':'v'"::formatted).toList();
    var headers = ",'headers':{'queen-scheduled-at':'mine'," + String.join(",", many) + "}";
    var promise = cell.set("s", MINUTELY + ",'txn':'t'" + headers);
    cell.pass(Duration.ofSeconds(49));
    assertEquals(List.of(), cell.take("s"));
    cell.pass(Duration.ofSeconds(2));
    cell.pass(Duration.ofMinutes(3));

    var runs = cell.take("s");
    assertEquals(
        List.of("t:2030-01-01T00:01:00Z", "t:2030-01-01T00:04:00Z"),
        runs.stream().map(Run::txn).toList());
    assertEquals(promise.get("messageId").stringValue(), runs.getFirst().id().toString());
    assertNotEquals(runs.getFirst().id(), runs.getLast().id());
    assertEquals(Instant.parse("2030-01-01T00:04:00Z"), runs.getLast().planned());
    assertEquals(List.of(0, 2), runs.stream().map(Run::missed).toList());
    assertEquals(10, runs.getLast().headers().get("queen-headers-dropped").asInt());
  }

  @Test
  void theSameTimesKeepTheNextRunAndTheCountsAndOtherTimesBeginAnew() {
    cell.set("s", MINUTELY);
    cell.pass(MINUTE);
    var before = cell.read("s");
    simulation.pass(MINUTE);
    var again = cell.set("s", "'cron':'*/1 * * * *','payload':'Mg==','delayMs':600000");
    for (var field : List.of("deliverAt", "txn", "messageId", "lastRunAt")) {
      assertEquals(before.get(field), again.get(field), field);
    }
    cell.pass(Duration.ZERO);
    assertEquals("2", counts("s"));

    var anew = cell.set("s", "'cron':'*/5 * * * *','delayMs':600000");
    assertEquals("s:2030-01-01T00:15:00Z", anew.get("txn").stringValue());
    assertEquals("0", counts("s"));
  }

  @Test
  void missedSkipFiresNothingAfterAnOutageButForgivesAShortDelay() {
    cell.set("s", "'cron':'*/10 * * * *','missed':'skip'");
    cell.pass(Duration.ofSeconds(640));
    assertEquals("1", counts("s"));
    cell.pass(Duration.ofMinutes(30));
    assertEquals("1 missed=3", counts("s"));
    cell.pass(Duration.ofMinutes(10));
    assertEquals(List.of(0, 0), cell.take("s").stream().map(Run::missed).toList());
  }

  @Test
  void overlapSkipWaitsUntilEveryGroupHasCompletedTheLastRun() {
    cell.set("s", MINUTELY + ",'overlap':'skip'");
    cell.pass(MINUTE);
    cell.pass(MINUTE);
    assertEquals("1 overlap=1", counts("s"), "nobody reads");
    assertEquals(1, cell.pop("s", "quick", true).size());
    assertEquals(1, cell.pop("s", "slow", false).size());
    simulation.restart();
    cell.pass(MINUTE);
    assertEquals("1 overlap=2", counts("s"), "one group has not completed");
    cell.pass(MINUTE);
    assertEquals(1, cell.pop("s", "slow", true).size());
    cell.pass(MINUTE);
    assertEquals("2 overlap=3", counts("s"));
    new QueueCalls(simulation.engine().calls()).purge(cell.tenant(), "s", null);
    cell.pass(MINUTE);
    assertEquals("3 overlap=3", counts("s"), "a purged run is not waited for");
  }

  @Test
  void aFullOrPausedQueueAndABadPayloadSkipRuns() {
    cell.configure("full", "'maxSize':1");
    cell.configure("paused", "'paused':{'pushes':true}");
    cell.set("full", MINUTELY);
    cell.set("paused", MINUTELY);
    cell.set("bad", MINUTELY + ",'payloadZstd':true");
    IntStream.range(0, 6).forEach(_ -> cell.pass(MINUTE));
    assertEquals("1 queueFull=5", counts("full"));
    assertEquals("0 queuePaused=6", counts("paused"));
    assertEquals("0 failed=6", counts("bad"));
    assertTrue(cell.read("bad").get("lastError").stringValue().contains("zstd"));

    cell.take("full");
    cell.pass(MINUTE);
    assertEquals("2 queueFull=5", counts("full"));
  }

  private long reconcile(Set<UUID> blocked) {
    var tenants = List.of(cell.tenant(), other.tenant());
    return new Schedules(cell.store()).reconcile(tenants, blocked).get(cell.tenant()).total();
  }

  @Test
  void aBlockLastsUntilItIsLiftedOrTheTenantSchedulesAndStopsNoOtherTenant() {
    cell.set("s", MINUTELY);
    other.set("s", MINUTELY);
    reconcile(Set.of(cell.tenant()));
    simulation.kill();
    reconcile(null);
    cell.call("{'op':'cancel','queue':'s','timerKey':'absent'}");
    cell.pass(MINUTE);
    other.pass(Duration.ZERO);
    assertEquals("0 blocked=1", counts("s"));
    assertEquals(1, other.take("s").size());

    assertEquals(0, reconcile(Set.of()));
    cell.pass(MINUTE);
    assertEquals(1, reconcile(Set.of(cell.tenant())));
    cell.set("s", MINUTELY);
    cell.pass(MINUTE);
    assertEquals("2 blocked=1", counts("s"));
  }

  private long fingerprint() {
    return QueueCalls.fingerprints(simulation.engine().calls().term(), List.of(cell.tenant()))[0];
  }

  @Test
  void aRunChangesTheInventorysFingerprintAlsoWhenItsMessageIsGone() {
    cell.set("s", MINUTELY);
    var prints =
        IntStream.range(0, 4)
            .mapToLong(
                _ -> {
                  cell.pass(MINUTE);
                  new QueueCalls(simulation.engine().calls()).purge(cell.tenant(), "s", null);
                  return fingerprint();
                });
    assertEquals(4, prints.distinct().count());
  }

  @Test
  void theLimitCountsSchedulesAloneAndRefusesNoReplacement() {
    List.of("a", "b", "c", "d").forEach(name -> cell.set(name, MINUTELY));
    var once = "'delayMs':600000,'txn':'t'";
    cell.set("timer", once);
    simulation.restart();
    for (var name : List.of("e", "timer")) {
      var refusal = assertThrows(Refusal.class, () -> cell.set(name, MINUTELY));
      assertEquals("403 quota_exceeded", refusal.problem.status() + " " + refusal.problem.code());
    }
    other.set("e", MINUTELY);
    cell.set("a", "'cron':'0 0 * * *'");
    cell.call(operation("e", MINUTELY), "{'op':'cancel','queue':'a','timerKey':'a'}");
    cell.set("b", once);
    cell.set("f", MINUTELY);
    assertThrows(Refusal.class, () -> cell.set("g", MINUTELY));

    simulation.engine().deleteQueue(cell.tenant(), "c");
    cell.pass(MINUTE);
    assertTrue(simulation.engine().queue(cell.tenant(), "c", null).isEmpty());
    cell.set("g", MINUTELY);
    assertEquals(
        List.of("b", "d", "e", "f", "g", "timer"),
        cell.stored().stream().map(entry -> entry.key().key()).toList());
  }

  @Test
  void jitterSpreadsTenantsAndKeepsItsOffset() {
    var midnight = Instant.parse("2030-01-02T00:00:00Z");
    var fields = "'cron':'0 0 * * *','jitterSeconds':600";
    var tenths =
        IntStream.range(0, 60)
            .mapToObj(i -> new SimulatedSchedules(simulation, new UUID(9, i)).set("s", fields))
            .map(result -> Instant.parse(result.get("deliverAt").stringValue()))
            .map(at -> Duration.between(midnight, at).toMinutes())
            .collect(Collectors.toSet());
    assertEquals(Set.of(0L, 1L, 2L, 3L, 4L, 5L, 6L, 7L, 8L, 9L), tenths);

    var first = Instant.parse(cell.set("s", fields).get("deliverAt").stringValue());
    cell.pass(Duration.between(cell.now(), first).plusSeconds(1));
    assertEquals(midnight, cell.take("s").getFirst().planned());
    assertEquals(
        first.plus(Duration.ofDays(1)),
        Instant.parse(cell.read("s").get("deliverAt").stringValue()));
  }

  @Test
  void aTimerThatWasStoredWithoutTheFieldOfAScheduleOpensAndIsStoredAlike() {
    var attributes =
        """
        {"partition":"p","txn":"t","messageId":"00000000-0000-0000-0000-000000000001",\
        "deliverAtMicros":5,"payloadZstd":false,"encrypted":false,"sealed":false,\
        "producerSub":null,"attempts":0,"lastError":null}\
        """;
    var key = new EntryKey(cell.tenant(), EntryKey.Kind.TIMER, "q", "k");
    var entry = new Entry(key, 1, 1, 1, 5, 0, attributes, null);
    assertEquals(attributes, PendingTimer.of(entry).attributes());
  }

  @Test
  void headersThatLookLikeAnEnvelopeStayAsTheyWereSent() {
    var cipher = PayloadCipher.of(List.of("ab".repeat(32)), List.of());
    var hidden = Slice.utf8("{\"queen-headers-dropped\":\"no number\"}");
    var envelope = Slice.of(cipher.seal(hidden.array(), 0, hidden.length())).text();
    cell.set("s", MINUTELY + ",'headers':" + envelope);

    var due = DueTimer.of(cell.stored().getFirst(), 0, cipher);
    assertEquals(
        "{\"queen-scheduled-at\":\"2030-01-01T00:01:00Z\"," + envelope.substring(1),
        due.message().headers().text());
  }
}

package dev.queencell.broker.features.timers;

import static dev.queencell.broker.features.timers.SimulatedSchedules.operation;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertNotEquals;
import static org.junit.jupiter.api.Assertions.assertNull;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import dev.queencell.broker.api.http.Refusal;
import dev.queencell.broker.engine.TenantLimits;
import dev.queencell.broker.features.timers.SimulatedSchedules.Run;
import dev.queencell.broker.storage.Entry;
import dev.queencell.broker.storage.EntryKey;
import dev.queencell.broker.storage.Slice;
import dev.queencell.broker.storage.crypto.PayloadCipher;
import dev.queencell.broker.writer.Simulation;
import dev.queencell.broker.writer.calls.QueueCalls;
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
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Tests recurring schedules, on a simulated clock that starts 10 s into a new year. */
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
    var many = IntStream.range(0, 31).mapToObj("'h%d':'v'"::formatted).toList();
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
    assertEquals(33, runs.getLast().headers().size(), "its own crowd out no other");
  }

  @Test
  void anEditKeepsTheCountsAndTheNextRunUnlessTheNewTimesLackIt() {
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
    assertEquals("2", counts("s"));
    var rarer = cell.set("s", "'cron':'*/15 * * * *','delayMs':3600000");
    assertEquals(anew.get("messageId"), rarer.get("messageId"));
  }

  @ParameterizedTest
  @ValueSource(
      strings = {"'cron':'* * * 1-6 *'", MINUTELY + ",'timeZone':'Asia/Tokyo','partition':'other'"})
  void anEditedScheduleWaitsForItsRunInProgress(String edit) {
    cell.set("s", MINUTELY);
    cell.pass(MINUTE);
    cell.pop("s", "workers", false);
    cell.set("s", edit + ",'overlap':'skip'");
    cell.pass(MINUTE);
    assertEquals("1 overlap=1", counts("s"));
  }

  @ParameterizedTest
  @ValueSource(
      strings = {
        "'cron':'5 0 * 1-6 *','jitterSeconds':86400",
        "'cron':'5 0 * * *'",
        MINUTELY,
        "'cron':'0 0 1 6 *'"
      })
  void anEditKeepsTheRunThatWaitsForItsJitter(String edit) {
    var promise = cell.set("s", "'cron':'5 0 * * *','jitterSeconds':86400");
    cell.pass(Duration.ofMinutes(10));
    assertEquals("0", counts("s"));
    assertThrows(Refusal.class, () -> cell.set("s", "'cron':'0 0 30 2 *'"));
    cell.set("s", edit + ",'missed':'skip'");
    var edited = cell.set("s", edit + ",'missed':'skip'");
    var wait = Duration.between(cell.now(), Instant.parse(edited.get("deliverAt").stringValue()));
    cell.pass(wait.isNegative() ? Duration.ZERO : wait.plusSeconds(1));
    cell.pass(Duration.ZERO);

    assertEquals("1", counts("s"));
    var run = cell.take("s").getFirst();
    assertEquals(promise.get("txn").stringValue(), run.txn());
    assertEquals(promise.get("messageId").stringValue(), run.id().toString());
    assertEquals(edited.at("/nextRuns/1"), cell.read("s").at("/nextRuns/0"));
  }

  @ParameterizedTest
  @ValueSource(strings = {"span", "shared", "ordered"})
  void anIdleGroupHoldsUpNoScheduleThatAnotherGroupServes(String delivery) {
    cell.configure("s", "'delivery':'%s'".formatted(delivery));
    cell.pop("s", "forgotten", false);
    cell.set("s", MINUTELY + ",'overlap':'skip'");
    for (int run = 0; run < 3; run++) {
      cell.pass(MINUTE);
      assertEquals(1, cell.take("s").size());
    }

    cell.pop("s", "curious", false);
    cell.pass(MINUTE);
    cell.set("s", MINUTELY + ",'overlap':'skip'");
    assertEquals(
        "the previous run has not been completed by the consumer group curious", lastError("s"));
    IntStream.range(0, 3).forEach(_ -> cell.pass(MINUTE));
    cell.pass(MINUTE.plusSeconds(1));
    assertEquals("4 overlap=4", counts("s"));
    assertNull(lastError("s"));
  }

  private String lastError(String name) {
    return cell.read(name).get("lastError").stringValue(null);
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
    assertEquals("no consumer group has read the previous run", lastError("s"));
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
    assertEquals("the queue has reached its maxSize", lastError("full"));
    assertEquals("pushes to the queue are paused", lastError("paused"));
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

  @Test
  void aScheduleSkipsItsRunsWhileTheStorageQuotaIsUsedUp() {
    var calls = simulation.engine().calls();
    cell.set("s", MINUTELY);
    calls.admit(cell.tenant(), TenantLimits.parse("{\"max_retained_bytes\":1}"));
    cell.pass(MINUTE);
    calls.admit(cell.tenant(), TenantLimits.parse("{\"max_retained_bytes\":100000}"));
    cell.pass(MINUTE);
    assertEquals("1 blocked=1", counts("s"));
  }

  private long fingerprint() {
    return QueueCalls.fingerprints(simulation.engine().calls().term(), List.of(cell.tenant()))[0];
  }

  @Test
  void aRunChangesTheInventorysFingerprintAlsoWhenItsMessageIsGone() {
    cell.set("s", MINUTELY);
    var prints =
        IntStream.range(0, 4)
            .mapToLong(_ -> {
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
    var hidden = Slice.utf8("{\"hidden\":\"inside\"}");
    var envelope = Slice.of(cipher.seal(hidden.array(), 0, hidden.length())).text();
    cell.set("s", MINUTELY + ",'headers':" + envelope);

    var due = DueTimer.of(cell.stored().getFirst(), 0, cipher);
    assertEquals(
        "{\"queen-scheduled-at\":\"2030-01-01T00:01:00Z\"," + envelope.substring(1),
        due.message().headers().text());
  }
}

package dev.queencell.broker.features.timers;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import dev.queencell.broker.features.timers.SimulatedSchedules.Run;
import dev.queencell.broker.storage.Entry;
import dev.queencell.broker.storage.journal.FaultyStorage.Fault;
import dev.queencell.broker.writer.Simulation;
import dev.queencell.testsupport.TestSize;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Random;
import java.util.UUID;
import java.util.stream.IntStream;
import java.util.stream.LongStream;
import java.util.stream.Stream;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;

/**
 * Simulates recurring schedules through a daylight saving change, while commits fail, the broker
 * restarts or dies, the database is down, the clock jumps, and deployments set the schedules again.
 * Each planned instant must have one message, or be reported as missed by a later message; none may
 * have two.
 */
class ScheduleSimulationTest {
  private static final int STEPS = 250;

  /** A schedule, the instants that it must plan, and the messages that it has made. */
  private record Watched(String name, String fields, List<Instant> planned, List<Run> runs) {
    Watched(String name, String cron, String more, Stream<Instant> planned) {
      this(
          name,
          "'cron':'%s','timeZone':'Europe/Berlin'%s".formatted(cron, more),
          planned.toList(),
          new ArrayList<>());
    }
  }

  static LongStream seeds() {
    return LongStream.rangeClosed(1, TestSize.of(1, 3));
  }

  @ParameterizedTest
  @MethodSource("seeds")
  void whenSummerTimeBegins(long seed) {
    // On 30 March, 02:30 does not exist, and the gap ends at 01:00 UTC.
    var nightly = List.of("2031-03-29T01:30:00Z", "2031-03-30T01:00:00Z");
    run(seed, "2031-03-29T00:00:30Z", nightly, "2031-03-31T00:30:00Z");
  }

  @ParameterizedTest
  @MethodSource("seeds")
  void whenSummerTimeEnds(long seed) {
    // On 26 October, 02:30 comes at 00:30 and at 01:30 UTC.
    var nightly = List.of("2031-10-25T00:30:00Z", "2031-10-26T00:30:00Z");
    run(seed, "2031-10-25T00:00:30Z", nightly, "2031-10-27T01:30:00Z");
  }

  private static Stream<Instant> every(int minutes, Instant first) {
    return IntStream.range(0, 2_000).mapToObj(i -> first.plusSeconds(60L * minutes * i));
  }

  private static void run(long seed, String start, List<String> nightly, String nightlyFrom) {
    var midnight = Instant.parse(start).minusSeconds(30);
    var nights =
        Stream.concat(
            nightly.stream().map(Instant::parse), every(1_440, Instant.parse(nightlyFrom)));
    var all =
        List.of(
            new Watched("often", "*/20 * * * *", "", every(20, midnight).skip(1)),
            new Watched(
                "hourly", "0 * * * *", ",'jitterSeconds':7200", every(60, midnight).skip(1)),
            new Watched("nightly", "30 2 * * *", "", nights));
    var random = new Random(seed);
    try (var simulation = new Simulation(seed, 1 << 20, 1 << 20, config -> config)) {
      var cell = new SimulatedSchedules(simulation, new UUID(7, seed));
      cell.restartAt(start);
      all.forEach(one -> cell.set(one.name, one.fields));
      for (int step = 0; step < STEPS; step++) {
        simulation.pass(Duration.ofSeconds(random.nextInt(1_800)));
        var read = cell.due();
        disturb(cell, random, all.get(random.nextInt(all.size())));
        // What was read is outdated after a deployment, and fired twice after a commit in doubt.
        fire(cell, random, read);
        fire(cell, random, read);
        all.forEach(one -> collect(cell, one));
      }
      cell.pass(Duration.ofHours(3));
      assertTrue(cell.now().isAfter(Instant.parse(nightlyFrom)), "the change was passed");
      all.forEach(one -> collect(cell, one));
      all.forEach(one -> check(cell, one));
      var billed = new Schedules(cell.store()).reconcile(List.of(cell.tenant()), null);
      assertEquals(
          all.stream().mapToLong(one -> one.runs.size()).sum(), billed.get(cell.tenant()).total());
    }
  }

  private static void disturb(SimulatedSchedules cell, Random random, Watched some) {
    var simulation = cell.simulation();
    switch (random.nextInt(16)) {
      case 0 -> simulation.restart();
      case 1 -> simulation.kill();
      case 2 -> simulation.loseDatabase(Duration.ofMinutes(random.nextInt(90)));
      case 3, 4 ->
          simulation.jumpWallClock(
              Duration.ofMinutes(random.nextInt(-120, 150)), random.nextBoolean());
      case 5, 6 -> cell.set(some.name, some.fields);
      case 7, 8, 9, 10 -> simulation.unload(cell.tenant());
      default -> {}
    }
  }

  private static void fire(SimulatedSchedules cell, Random random, List<Entry> read) {
    var faults = Fault.values();
    var fault = random.nextInt(4) == 0 ? faults[random.nextInt(faults.length)] : null;
    cell.simulation().failNextCommit(fault);
    cell.fire(read);
    cell.simulation().failNextCommit(null);
  }

  private static void collect(SimulatedSchedules cell, Watched one) {
    for (var run : cell.take(one.name)) {
      assertFalse(run.planned().isAfter(cell.now()), () -> run + " is early");
      one.runs.add(run);
    }
  }

  private static void check(SimulatedSchedules cell, Watched one) {
    int next = 0;
    int missed = 0;
    var seen = new HashSet<Instant>();
    for (var run : one.runs) {
      assertTrue(seen.add(run.planned()), () -> run + " is repeated");
      assertEquals(one.name + ":" + run.planned(), run.txn());
      // A clock that was set back reaches missed instants once more.
      if (!run.planned().isBefore(one.planned.get(next))) {
        missed += run.missed();
        next += run.missed();
        assertEquals(one.planned.get(next++), run.planned());
      }
    }
    var shown = cell.read(one.name);
    assertEquals(one.planned.get(next), Instant.parse(shown.at("/nextRuns/0").stringValue()));
    assertTrue(Instant.parse(shown.get("deliverAt").stringValue()).isAfter(cell.now()));
    assertEquals(one.runs.size(), shown.get("runs").intValue());
    assertEquals(missed, shown.at("/skipped/missed").intValue());
  }
}

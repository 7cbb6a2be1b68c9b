package dev.queencell.broker.features.timers;

import static org.junit.jupiter.api.Assertions.assertEquals;

import dev.queencell.broker.writer.Simulation;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.UUID;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

/**
 * Tests that when the wall clock jumps, schedules follow it and a timer's delay keeps its length.
 */
class WrongClockTimersTest {
  private static final String EVERY_MINUTE = "'cron':'* * * * *'";

  private final Simulation simulation = new Simulation(1, 1 << 20, 1 << 20, config -> config);
  private final SimulatedSchedules cell = new SimulatedSchedules(simulation, new UUID(5, 7));

  @BeforeEach
  void start() {
    cell.restartAt("2031-01-01T08:00:30Z");
  }

  @AfterEach
  void close() {
    simulation.close();
  }

  private void stepMinutes(long minutes) {
    simulation.jumpWallClock(Duration.ofMinutes(minutes), true);
    cell.fire(cell.due());
  }

  /** The planned times of day of the runs in the next minutes. */
  private List<String> runsIn(int minutes) {
    for (int i = 0; i < minutes; i++) {
      cell.pass(Duration.ofMinutes(1));
    }
    return cell.take("s").stream().map(run -> run.planned().toString().substring(11, 16)).toList();
  }

  @Test
  void aScheduleThatWasSetUnderAClockAheadRunsByTheCorrectedOne() {
    simulation.reboot(Duration.ZERO, Duration.ofDays(365));
    cell.set("s", EVERY_MINUTE);
    stepMinutes(-365 * 1_440);
    assertEquals("2031-01-01T08:02:00.000000Z", cell.read("s").at("/nextRuns/1").stringValue());
    assertEquals(List.of("08:01", "08:02"), runsIn(2));
  }

  @Test
  void runsThatAClockAheadHasPassedOverComeAtTheirTimeAndNoneTwice() {
    cell.set("s", EVERY_MINUTE);
    stepMinutes(4);
    assertEquals(List.of("08:04", "08:05"), runsIn(1));
    stepMinutes(-4);
    simulation.kill();
    assertEquals(List.of("08:02", "08:03", "08:06"), runsIn(5));
  }

  @Test
  void aClockThatWasYearsBehindRepeatsNoRun() {
    cell.set("s", "'cron':'1,5 8 * * *'");
    assertEquals(List.of("08:01"), runsIn(2));
    stepMinutes(-3_650 * 1_440);
    stepMinutes(3_650 * 1_440);
    assertEquals(List.of("08:05"), runsIn(5));
  }

  @Test
  void aTimerWaitsForItsWholeDelayThroughStepsAndAStartUnderAClockAhead() {
    cell.set("t", "'txn':'t','delayMs':10800000");
    stepMinutes(600);
    stepMinutes(-600);
    simulation.reboot(Duration.ZERO, Duration.ofHours(2));
    stepMinutes(-120);
    cell.pass(Duration.ofMinutes(179));
    assertEquals(
        Instant.parse("2031-01-01T11:00:30Z").getEpochSecond(),
        Instant.parse(cell.read("t").get("deliverAt").stringValue()).getEpochSecond());
    cell.pass(Duration.ofMinutes(2));
    assertEquals(List.of(), cell.stored());
  }
}

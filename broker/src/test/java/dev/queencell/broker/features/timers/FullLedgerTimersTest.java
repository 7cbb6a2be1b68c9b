package dev.queencell.broker.features.timers;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import dev.queencell.broker.engine.EngineUnavailableException;
import dev.queencell.broker.writer.Simulation;
import java.time.Duration;
import java.util.UUID;
import org.junit.jupiter.api.Test;

/**
 * Tests timers and schedules whose target queue or partition does not fit in the broker's memory
 * budget.
 */
class FullLedgerTimersTest {
  @Test
  void aTimerWaitsARunIsSkippedAndAScheduleForANewQueueIsRefused() {
    try (var simulation = new Simulation(1, 1 << 20, 1 << 20, config -> config)) {
      simulation.restartWithLedger(125_000);
      var cell = new SimulatedSchedules(simulation, new UUID(7, 1));
      var everyMinute = "'cron':'* * * * *','partition':'a new one'";
      cell.set("schedule", everyMinute);
      simulation.fillLedger(cell.tenant(), "ballast");
      cell.set("timer", "'delayMs':1000,'txn':'t','headers':{'a':'b'}");

      var refusal =
          assertThrows(EngineUnavailableException.class, () -> cell.set("new", everyMinute));
      assertTrue(refusal.isForMemory());
      for (int minute = 0; minute < 6; minute++) {
        cell.pass(Duration.ofMinutes(1));
      }
      assertEquals(2, cell.stored().size());
      assertTrue(simulation.engine().queue(cell.tenant(), "timer", null).isEmpty());
      assertEquals(0, cell.take("schedule").size());

      simulation.engine().deleteQueue(cell.tenant(), "ballast");
      cell.pass(Duration.ofMinutes(1));

      assertEquals(1, cell.take("timer").size());
      assertEquals(1, cell.take("schedule").size());
    }
  }
}

package dev.queencell.broker.writer;

import static dev.queencell.broker.writer.SimulatedQueue.ORDINARY;
import static dev.queencell.broker.writer.SimulatedQueue.texts;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;

import dev.queencell.broker.engine.EngineResults;
import dev.queencell.broker.writer.calls.MoveCalls;
import java.time.Duration;
import java.util.List;
import java.util.UUID;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

/**
 * Tests when a {@code span} queue stores its lease on a range of messages, and what follows the
 * lease's expiry.
 */
class SpanLeaseTest {
  private final Simulation simulation = new Simulation(1, 1 << 20, 1 << 20, config -> config);
  private final SimulatedQueue queue =
      new SimulatedQueue(simulation, UUID.randomUUID(), "q").configure("'leaseTime':10");

  @AfterEach
  void close() {
    simulation.close();
  }

  @ParameterizedTest
  @CsvSource({"400, 1", "600, 0"})
  void aRelaxedLeaseSurvivesACrashFromHalfASecondOn(long ageMs, int redelivered) {
    queue.configure("'leaseDurability':'relaxed'").push("job");
    queue.pop(1);
    simulation.pass(Duration.ofMillis(ageMs));

    simulation.kill();
    simulation.restart();

    assertEquals(redelivered, queue.pop(1).size());
  }

  @Test
  void aRenewedLeaseExpiresAtItsNewDeadline() {
    queue.push("job");
    var leaseId = queue.pop(1).getFirst().handle().leaseId().toString();
    EngineResults.await(simulation.engine().startExtend(queue.tenant(), leaseId, 20));
    var waiting = queue.start(1, 30_000, null, ORDINARY);

    simulation.pass(Duration.ofMillis(19_999));
    assertFalse(waiting.isDone());
    simulation.pass(Duration.ofMillis(2));

    assertEquals(List.of("job"), texts(waiting.getNow(List.of())));
  }

  @Test
  void aYoungRelaxedLeaseSurvivesAnOrderlyRestart() {
    queue.configure("'leaseDurability':'relaxed'").push("job");
    queue.pop(1);

    simulation.restart();

    assertEquals(List.of(), queue.pop(1));
  }

  @Test
  void aYoungRelaxedLeaseIsStoredWhenItsTenantIsClosedForAMove() {
    queue.configure("'leaseDurability':'relaxed'").push("job");
    queue.pop(1);

    new MoveCalls(simulation.engine().calls().term()).shut(queue.tenant(), false);
    // A move copies only what is stored, which is also what a crash leaves.
    simulation.kill();
    simulation.restart();

    assertEquals(List.of(), queue.pop(1));
  }

  @ParameterizedTest
  @ValueSource(booleans = {true, false})
  void aWaitingPopGetsTheMessageBehindOneThatHasExpiredTooOften(boolean deadLetters) {
    queue
        .configure("'retryLimit':0,'retryLimitCounts':'deliveries'")
        .configure("'deadLetterQueue':%b,'dlqAfterMaxRetries':%<b".formatted(deadLetters))
        .push("poison", "next");
    queue.pop(1);
    simulation.evictSegments();
    var waiting = queue.start(1, 30_000, null, ORDINARY);

    simulation.pass(Duration.ofMillis(10_001));

    assertEquals(List.of("next"), texts(waiting.getNow(List.of())));
    assertEquals(deadLetters ? 1 : 0, simulation.storage.deadLetters().size());
  }
}

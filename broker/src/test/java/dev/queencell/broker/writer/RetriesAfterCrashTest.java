package dev.queencell.broker.writer;

import static org.junit.jupiter.api.Assertions.assertEquals;

import dev.queencell.broker.engine.AckStatus;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.UUID;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/**
 * Tests that the state that determines a message's next delivery is stored, and so survives a
 * broker crash.
 */
class RetriesAfterCrashTest {
  private final Simulation simulation = new Simulation(1, 1 << 20, 1 << 20, config -> config);
  private final SimulatedQueue queue = new SimulatedQueue(simulation, new UUID(1, 1), "jobs");

  @AfterEach
  void close() {
    simulation.close();
  }

  @ParameterizedTest
  @CsvSource({
    "span,deliveries,false",
    "span,,false",
    "shared,deliveries,false",
    "shared,,false",
    "ordered,,false",
    "shared,,true",
    "ordered,,true"
  })
  void aPoisonMessageBecomesADeadLetterAndTheOthersAreCompleted(
      String delivery, String counts, boolean reports) {
    queue.configure("'delivery':'%s','retryLimit':1,'leaseTime':2".formatted(delivery));
    queue.configure(counts == null ? "" : "'retryLimitCounts':'%s'".formatted(counts));
    queue.push("bad", "a", "b");
    var completed = new ArrayList<String>();

    for (int round = 0; round < 12; round++) {
      var batch = queue.pop(10);
      simulation.kill();
      if (!SimulatedQueue.texts(batch).contains("bad")) {
        queue.ack(batch, AckStatus.COMPLETED);
        completed.addAll(SimulatedQueue.texts(batch));
      } else if (reports) {
        queue.ack(batch, AckStatus.FAILED);
      }
      simulation.pass(Duration.ofSeconds(3));
      simulation.kill();
    }

    assertEquals(List.of("a", "b"), completed);
    assertEquals(1, queue.view().deadLetters());
  }

  @Test
  void aSpanWaitsForItsRetryDelay() {
    queue.configure("'retryDelay':60000").push("a");
    queue.ack(queue.pop(1), AckStatus.FAILED);

    simulation.kill();

    assertEquals(0, queue.pop(1).size());
    simulation.pass(Duration.ofSeconds(61));
    assertEquals(1, queue.pop(1).size());
  }
}

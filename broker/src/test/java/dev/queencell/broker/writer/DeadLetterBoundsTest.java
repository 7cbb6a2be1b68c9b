package dev.queencell.broker.writer;

import static dev.queencell.broker.engine.AckStatus.DLQ;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import dev.queencell.api.grant.Grants;
import dev.queencell.broker.engine.AckOutcome;
import dev.queencell.broker.engine.PopRequest;
import dev.queencell.broker.engine.Received;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.UUID;
import java.util.stream.IntStream;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** Tests that many large messages that fail for good at once are dead-lettered in small commits. */
class DeadLetterBoundsTest {
  private static final int MIB = 1 << 20;
  private static final int MESSAGES = 32;

  /** A MiB from the cache and a MiB that was read, each with the message that passes it. */
  private static final int COMMIT_LETTERS_MAX = 10;

  private static SimulatedQueue filled(Simulation simulation, String delivery) {
    var queue =
        new SimulatedQueue(simulation, UUID.randomUUID(), "q")
            .configure("'delivery':'%s','leaseTime':10".formatted(delivery))
            .configure("'retryLimit':0,'retryLimitCounts':'deliveries'");
    var payload = "x".repeat(MIB / 4);
    queue.pushToPartitions(MESSAGES, payload);
    return queue;
  }

  private static List<Received> leaseEach(SimulatedQueue queue) {
    return IntStream.range(0, MESSAGES).mapToObj(_ -> queue.pop(1).getFirst()).toList();
  }

  /** Lets the held simulation go on, with a reader that is faster than the writer. */
  private static void assertSmallCommits(SimulatedQueue queue, WriterParts writer) {
    var simulation = queue.simulation();
    var letters = new ArrayList<Integer>();
    simulation.listen(
        new Simulation.Listener() {
          @Override
          public void committed(Duration sinceDecision) {
            letters.add(writer.commit.rows().deadLetters.size());
          }
        });
    do {
      simulation.runReads();
    } while (simulation.step());
    simulation.release();

    assertEquals(MESSAGES, queue.view().deadLetters());
    assertTrue(letters.stream().allMatch(count -> count <= COMMIT_LETTERS_MAX), letters::toString);
  }

  @ParameterizedTest
  @CsvSource({"span,1", "span,64000000", "shared,1", "shared,64000000"})
  void aBatchOfAcknowledgementsIsFiledInSteps(String delivery, long cacheBytes) {
    try (var simulation = new Simulation(1, cacheBytes, MIB, config -> config)) {
      var queue = filled(simulation, delivery);
      var items = leaseEach(queue).stream().map(one -> SimulatedQueue.item(one, DLQ)).toList();
      var writer = simulation.engine().calls().onWriter(null, self -> self);

      simulation.hold();
      var outcomes =
          simulation.engine().startAck(queue.tenant(), Grants.ALL, PopRequest.QUEUE_MODE, items);

      assertSmallCommits(queue, writer);
      assertTrue(outcomes.join().stream().allMatch(AckOutcome::deadLettered));
    }
  }

  @ParameterizedTest
  @CsvSource({"span,1", "span,64000000", "shared,1"})
  void leasesThatExpireTogetherAreFiledInSteps(String delivery, long cacheBytes) {
    try (var simulation = new Simulation(1, cacheBytes, MIB, config -> config)) {
      var queue = filled(simulation, delivery);
      leaseEach(queue);
      var writer = simulation.engine().calls().onWriter(null, self -> self);

      simulation.hold();
      simulation.clock().advance(Duration.ofSeconds(11).toNanos());

      assertSmallCommits(queue, writer);
    }
  }
}

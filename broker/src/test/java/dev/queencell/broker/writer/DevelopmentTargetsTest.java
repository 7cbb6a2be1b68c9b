package dev.queencell.broker.writer;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import dev.queencell.api.targets.TargetCall.Outcome;
import dev.queencell.broker.engine.rule.TargetBackoff;
import dev.queencell.broker.storage.crypto.PayloadCipher;
import java.time.Duration;
import java.util.Collections;
import java.util.List;
import java.util.UUID;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;

/** Tests in simulation how a cell for development treats an application that is off for long. */
class DevelopmentTargetsTest {
  private static final Duration TWO_SECONDS = Duration.ofSeconds(2).plusMillis(1);
  private static final Duration HOUR = Duration.ofHours(1);

  private final PayloadCipher cipher = PayloadCipher.of(List.of("0f".repeat(32)), List.of());
  private final Simulation simulation =
      new Simulation(
          1, 1 << 20, 1 << 20, setup -> setup.with(cipher).with(TargetBackoff.DEVELOPMENT));
  private final SimulatedQueue queue = new SimulatedQueue(simulation, new UUID(1, 1), "q");
  private final SimulatedDeliverer deliverer = new SimulatedDeliverer(queue);

  @AfterEach
  void close() {
    simulation.close();
  }

  private void setTargetAndPush(int messages) {
    simulation.skipInvariants();
    deliverer.setTarget(10);
    queue.pushTo("Default", 0, Collections.nCopies(messages, "m").toArray(String[]::new));
  }

  @ParameterizedTest
  @EnumSource(names = {"UNSENT", "BUSY"})
  void afterFourDaysOffTheTargetIsCalledWithinTwoSecondsAndGetsAllItsJobs(Outcome outcome) {
    setTargetAndPush(3);
    deliverer.deliver(96, HOUR, _ -> outcome);
    assertTrue(deliverer.deliver(1, TWO_SECONDS, _ -> Outcome.COMPLETED) > 0);
    deliverer.deliver(5, TWO_SECONDS, _ -> Outcome.COMPLETED);
    assertEquals(0, queue.view().pending());
  }

  @Test
  void retryAfterHolds() {
    setTargetAndPush(1);
    deliverer.deliver(2, HOUR, _ -> Outcome.UNSENT);
    simulation.pass(TWO_SECONDS);
    deliverer.end(deliverer.pop().getFirst(), Outcome.BUSY, 60);
    assertEquals(0, deliverer.deliver(29, TWO_SECONDS, _ -> Outcome.COMPLETED));
    assertEquals(1, deliverer.deliver(1, TWO_SECONDS, _ -> Outcome.COMPLETED));
  }

  @Test
  void theCallsThatProbeABadGatewayUseNoRetryAndTheirJobsBackOff() {
    setTargetAndPush(140);
    queue.configure("'retryLimit':1,'retryDelay':600000");
    int calls = deliverer.deliver(1_000, TWO_SECONDS, _ -> Outcome.GATEWAY);
    assertTrue(calls > 2 * 140 && calls <= 4 * 140, calls + " calls");
    assertEquals(0, queue.view().deadLetters());

    queue.pushTo("Default", 0, "new");
    assertTrue(deliverer.deliver(1, TWO_SECONDS, _ -> Outcome.COMPLETED) > 0);
    deliverer.deliver(2, HOUR, _ -> Outcome.COMPLETED);
    assertEquals(0, queue.view().pending());
  }

  @Test
  void aJobThatCrashesItsHandlerStillBecomesADeadLetter() {
    setTargetAndPush(1);
    queue.configure("'retryLimit':0");
    deliverer.deliver(2, HOUR, _ -> Outcome.UNSENT);
    assertEquals(1, deliverer.deliver(1, TWO_SECONDS, _ -> Outcome.GATEWAY));
    assertEquals(1, queue.view().deadLetters());
  }
}

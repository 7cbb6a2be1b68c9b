package dev.queencell.broker.writer;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;

import dev.queencell.api.targets.TargetCall.Outcome;
import dev.queencell.broker.engine.AckStatus;
import dev.queencell.broker.engine.PopRequest;
import dev.queencell.broker.writer.calls.GroupCalls;
import dev.queencell.platform.HttpProblem;
import java.util.List;
import java.util.UUID;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** Tests in simulation that the group of a target keeps its record of the finished jobs. */
class TargetGroupTest {
  private static final UUID TENANT = new UUID(1, 1);

  @ParameterizedTest
  @CsvSource({"q, true", "q, false", ", true"})
  void theGroupOfATargetIsNotDeleted(String onQueue, boolean withSubscription) {
    try (var simulation = TargetsTest.withKey(1)) {
      var other = new SimulatedQueue(simulation, TENANT, "other");
      other.push("done");
      other.ack(other.pop(1), AckStatus.COMPLETED);
      var queue = new SimulatedQueue(simulation, TENANT, "q");
      var deliverer = new SimulatedDeliverer(queue);
      deliverer.setTarget(10);
      queue.push("a", "b");
      assertEquals(2, deliverer.deliver(_ -> Outcome.COMPLETED));

      var groups = new GroupCalls(simulation.engine().calls());
      var refusal =
          assertThrows(
              HttpProblem.class,
              () -> groups.delete(TENANT, PopRequest.QUEUE_MODE, onQueue, withSubscription));

      assertEquals("409 group_has_target", refusal.status() + " " + refusal.code());
      assertEquals(List.of(), deliverer.pop());
      assertEquals(List.of(), other.pop(1));
      assertEquals(1, groups.delete(TENANT, PopRequest.QUEUE_MODE, "other", true));
    }
  }
}

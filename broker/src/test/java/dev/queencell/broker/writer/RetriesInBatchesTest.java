package dev.queencell.broker.writer;

import static dev.queencell.broker.writer.SimulatedQueue.item;
import static dev.queencell.broker.writer.SimulatedQueue.texts;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;

import dev.queencell.broker.engine.AckStatus;
import dev.queencell.broker.engine.PopRequest;
import dev.queencell.broker.engine.PopRequests;
import java.util.ArrayList;
import java.util.List;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

/** Tests when the failed jobs of a batch are redelivered together, and when one by one. */
class RetriesInBatchesTest extends PagingFixture {
  @ParameterizedTest
  @ValueSource(strings = {"shared", "ordered"})
  void failedJobsReturnTogetherIfTheRequestCompletesAJobOfAnotherPartition(String delivery) {
    queue.configure("'retryDelay':0,'delivery':'%s'".formatted(delivery));
    push(0, 4);

    var jobs = queue.pop(4);
    queue.ack(
        item(jobs.get(0), AckStatus.FAILED),
        item(jobs.get(1), AckStatus.COMPLETED),
        item(jobs.get(2), AckStatus.FAILED),
        item(jobs.get(3), AckStatus.FAILED));

    assertEquals(List.of("0", "2", "3"), texts(queue.pop(4)));
  }

  @ParameterizedTest
  @CsvSource({"span, 0", "span, 20", "span, 29", "shared, 20", "ordered, 20"})
  void onlyTheBadJobOfAFailingBatchBecomesADeadLetter(String delivery, String bad) {
    queue.configure("'retryDelay':0,'delivery':'%s'".formatted(delivery));
    queue.push(IntStream.range(0, 30).mapToObj(String::valueOf).toArray(String[]::new));

    var completed = new ArrayList<String>();
    for (var jobs = queue.pop(30); !jobs.isEmpty(); jobs = queue.pop(30)) {
      boolean fails = texts(jobs).contains(bad);
      queue.ack(jobs, fails ? AckStatus.FAILED : AckStatus.COMPLETED);
      completed.addAll(fails ? List.of() : texts(jobs));
      simulation.kill();
    }

    assertEquals(29, completed.size());
    assertEquals(1, simulation.storage.deadLetters().size());
  }

  @Test
  void theJobsOfAFailedSpanAreNoSuspects() {
    queue.configure("'retryDelay':0,'retryLimit':1");
    queue.push("a", "b");
    queue.ack(queue.pop(2), AckStatus.FAILED);
    simulation.kill();

    var pop =
        PopRequests.plain(
            TENANT,
            queue.name(),
            null,
            null,
            null,
            PopRequest.QUEUE_MODE,
            2,
            1,
            false,
            0,
            0,
            false,
            null);
    var run =
        simulation.engine().pop(pop).result().getNow(null).claims().getFirst().runs().getFirst();
    assertEquals(1, run.count());
    assertFalse(run.suspect());
  }
}

package dev.queencell.broker.writer;

import static dev.queencell.broker.writer.SimulatedQueue.item;
import static dev.queencell.broker.writer.SimulatedQueue.texts;
import static org.junit.jupiter.api.Assertions.assertEquals;

import dev.queencell.broker.engine.AckStatus;
import java.util.List;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Tests when the failed jobs of a batch from several partitions are redelivered together. */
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
}

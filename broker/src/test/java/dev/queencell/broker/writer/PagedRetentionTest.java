package dev.queencell.broker.writer;

import static org.junit.jupiter.api.Assertions.assertEquals;

import dev.queencell.broker.engine.AckStatus;
import dev.queencell.broker.engine.PartitionFilter;
import dev.queencell.broker.engine.PopRequest;
import dev.queencell.broker.writer.calls.GroupCalls;
import dev.queencell.broker.writer.calls.QueueCalls;
import java.time.Duration;
import java.util.List;
import java.util.stream.IntStream;
import java.util.stream.LongStream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/**
 * Tests that retention and purges cover fully consumed partitions, also those paged out of memory.
 */
class PagedRetentionTest extends PagingFixture {
  @Test
  void retentionWaitsForAReplayAndThenRemovesMessagesAndPartitions() {
    queue.configure(
        "'retentionEnabled':true,'completedRetentionSeconds':600,'emptyPartitionSeconds':3600");
    handle(0, 3 * BATCH);
    simulation.seek(all("audit"), 0);
    simulation.pass(Duration.ofMinutes(11));
    assertEquals(3 * BATCH, queue.view().retained());

    new GroupCalls(simulation.engine().calls()).delete(TENANT, "audit", "orders", true);
    runRetention();
    assertEquals(List.of(0L, 0L), List.of(queue.view().retained(), queue.view().retainedBytes()));
    simulation.pass(Duration.ofMinutes(50));
    runRetention();
    assertEquals(0, queue.view().partitionCount());
  }

  @Test
  void retentionGoesOnOnceAGroupHasInherited() {
    queue.configure("'delivery':'shared','retentionEnabled':true,'completedRetentionSeconds':600");
    handle(0, 2 * BATCH);
    IntStream.range(0, 10).forEach(n -> queue.pushTo("job-" + n, 3_600, "-1"));
    new GroupCalls(simulation.engine().calls()).delete(TENANT, "billing", "orders", true);
    simulation.pass(Duration.ofMinutes(11));

    pop("successor", true);
    runRetention();

    assertEquals(10, queue.view().retained());
  }

  @ParameterizedTest
  @ValueSource(ints = {1, 2, 3, 4, 5})
  void aFinishedPartitionExpiresWhereverARoundOfRetentionEnds(int oldSegments) {
    queue.configure("'retentionEnabled':true,'completedRetentionSeconds':600");
    IntStream.range(0, oldSegments).forEach(_ -> queue.push("1"));
    simulation.pass(Duration.ofMinutes(5));
    queue.push("2");
    drain("billing");
    simulation.pass(Duration.ofMinutes(6));
    runRetention();
    assertEquals(1, queue.view().retained());

    simulation.pass(Duration.ofMinutes(5));
    assertEquals(0, queue.view().retained());
  }

  @Test
  void aPurgeEmptiesPagedOutPartitionsAtOnceAndDeletesTheirRowsLater() {
    handle(0, 4 * BATCH);
    assertEquals(
        4 * BATCH,
        new QueueCalls(simulation.engine().calls()).purge(TENANT, "orders", null).orElseThrow());
    simulation.kill();

    assertEquals(0, queue.view().retained());
    assertEquals(List.of(), drain("audit"));
    runRetention();
    assertEquals(
        0,
        LongStream.rangeClosed(1, 4 * BATCH)
            .map(id -> simulation.storage.segmentsOf(id).size())
            .sum());
  }

  @Test
  void emptyPartitionsThatDeadLettersKeepAreNotPagedInOverAndOver() {
    simulation.skipInvariants();
    queue.configure("'emptyPartitionSeconds':60,'dedupWindowSeconds':0");
    for (int first = 0; first < 4 * BATCH; first += BATCH) {
      push(first, first + BATCH);
      queue.ack(queue.pop(BATCH), AckStatus.DLQ);
    }
    new QueueCalls(simulation.engine().calls()).purge(TENANT, "orders", null);
    runRetention();
    simulation.pass(Duration.ofMinutes(1));
    runRetention();
    simulation.pass(Duration.ofMinutes(2));

    assertEquals(4 * BATCH, queue.view().partitionCount());
    assertEquals(64, inMemory());
  }

  @Test
  void aCursorBehindExpiredMessagesCountsThemAlsoWhenPagedOut() {
    simulation.restartPagingOutAtOnce(true);
    queue.configure("'retentionEnabled':true,'retentionSeconds':60").push("a", "b", "c");
    queue.ack(queue.pop(1), AckStatus.COMPLETED);
    simulation.pass(Duration.ofMinutes(2));
    runRetention();
    queue.pop(1);

    assertEquals(0, inMemory());
    var pages =
        new GroupCalls(simulation.engine().calls())
            .pages(TENANT, PopRequest.QUEUE_MODE, "orders", PartitionFilter.ALL);
    assertEquals(3, pages.toList().getFirst().getFirst().cursors().getFirst().completed());
  }
}

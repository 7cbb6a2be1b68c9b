package dev.queencell.broker.writer;

import static org.junit.jupiter.api.Assertions.assertEquals;

import dev.queencell.broker.engine.AckStatus;
import dev.queencell.broker.engine.GroupState.Cursor;
import dev.queencell.broker.engine.PartitionFilter;
import dev.queencell.broker.engine.PopRequest;
import dev.queencell.broker.engine.PopRequests;
import dev.queencell.broker.engine.TenantLimits;
import dev.queencell.broker.writer.calls.GroupCalls;
import dev.queencell.broker.writer.calls.QueueCalls;
import java.time.Duration;
import java.util.List;
import java.util.stream.IntStream;
import java.util.stream.LongStream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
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

  @ParameterizedTest
  @ValueSource(strings = {"span", "shared", "ordered"})
  void aGroupThatPopsByNameMissesNothingAfterItsPartitionWasRemoved(String delivery) {
    queue.configure(
        "'delivery':'%s','retentionEnabled':true,'completedRetentionSeconds':5,".formatted(delivery)
            + "'emptyPartitionSeconds':5,'dedupWindowSeconds':0");
    queue.pushTo("ann", 0, "before the group");
    assertEquals(List.of(), popByName("ann"));
    IntStream.range(0, 4).forEach(_ -> simulation.pass(Duration.ofSeconds(10)));
    assertEquals(0, queue.view().partitionCount());

    queue.pushTo("ann", 0, "1", "2", "3");
    simulation.kill();

    assertEquals(List.of("1", "2", "3"), popByName("ann"));
  }

  @Test
  void aLargeQueueKeepsMessagesForAnOfflineDeviceThatAnotherGroupHasCompleted() {
    simulation
        .engine()
        .calls()
        .admit(TENANT, TenantLimits.parse("{\"max_partitions_per_queue\":2}"));
    queue.configure("'retentionEnabled':true,'completedRetentionSeconds':5,'dedupWindowSeconds':0");
    assertEquals(List.of(), popByName("ann"));
    simulation.pass(Duration.ofSeconds(1));
    queue.pushTo("ann", 0, "0");
    assertEquals(List.of("0"), popByName("ann"));
    for (int round = 0; round < 4; round++) {
      push(5 * round, 5 * round + 5);
      drain("audit");
      simulation.pass(Duration.ofSeconds(40));
    }

    queue.pushTo("ann", 0, "1", "2", "3");
    drain("audit");
    simulation.pass(Duration.ofMinutes(1));

    assertEquals(List.of("1", "2", "3"), popByName("ann"));
  }

  /** Gives so many devices a command after their group's first pop; another group reads all. */
  private void sendToNewDevices(String options, int devices) {
    queue.configure("'retentionEnabled':true,'completedRetentionSeconds':5," + options);
    queue.pushTo("older", 0, "0");
    simulation.pass(Duration.ofSeconds(1));
    assertEquals(List.of(), popByName("ann"));
    simulation.pass(Duration.ofSeconds(1));
    queue.pushTo("ann", 0, "1", "2", "3");
    push(1, devices);
    drain("audit");
    simulation.pass(Duration.ofSeconds(6));
    runRetention();
    simulation.pass(Duration.ofMinutes(1));
  }

  private long lagOfPhones() {
    var state =
        new GroupCalls(simulation.engine().calls())
            .list(TENANT, "phones")
            .toList()
            .getFirst()
            .getFirst();
    return state.pagedOut().lag() + state.cursors().stream().mapToLong(Cursor::lag).sum();
  }

  @ParameterizedTest
  @CsvSource({"span, 1", "shared, 1", "ordered, 1", "span, 600", "shared, 600"})
  void retentionWaitsForAGroupThatPopsByNameInPartitionsYoungerThanIt(
      String delivery, int devices) {
    sendToNewDevices("'delivery':'" + delivery + "'", devices);
    assertEquals(devices > 1, simulation.pagedOutPartitions() > 0);
    simulation.kill();
    assertEquals(
        List.of(devices + 2L, devices + 2L), List.of(queue.view().retained(), lagOfPhones()));

    assertEquals(List.of("1", "2", "3"), popByName("ann"));

    runRetention();
    assertEquals(
        List.of(devices - 1L, devices - 1L), List.of(queue.view().retained(), lagOfPhones()));
    new GroupCalls(simulation.engine().calls()).delete(TENANT, "phones", "orders", true);
    runRetention();
    assertEquals(List.of(0L, 0L), List.of(queue.view().retained(), queue.view().pending()));
  }

  @Test
  void retentionByAgeDoesNotWaitForAGroupThatPopsByName() {
    sendToNewDevices("'retentionSeconds':3600", 600);
    simulation.pass(Duration.ofHours(1));
    runRetention();
    assertEquals(List.of(0L, 0L), List.of(queue.view().retained(), lagOfPhones()));
  }

  private List<String> popByName(String partition) {
    var request =
        PopRequests.plain(
            TENANT, "orders", partition, null, null, "phones", 10, 1, true, 0, 0, true, null);
    return SimulatedQueue.texts(
        SimulatedQueue.messages(simulation.engine().pop(request).result().join()));
  }
}

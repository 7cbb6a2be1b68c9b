package dev.queencell.broker.writer;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import dev.queencell.broker.engine.AckStatus;
import dev.queencell.broker.engine.EngineResults;
import dev.queencell.broker.engine.PopRequest;
import dev.queencell.broker.engine.Received;
import dev.queencell.broker.storage.journal.FaultyStorage.Fault;
import dev.queencell.broker.writer.calls.GroupCalls;
import dev.queencell.broker.writer.calls.MoveCalls;
import java.sql.SQLException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.UUID;
import java.util.stream.LongStream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;
import org.junit.jupiter.params.provider.ValueSource;

/** Tests the log in which a job's first lease waits for its completion, or for a checkpoint. */
class LeaseLogTest {
  private static final Duration BEYOND_CHECKPOINT = Duration.ofSeconds(11);

  private final Simulation simulation = new Simulation(1, 1 << 20, 1 << 20, config -> config);
  private final SimulatedQueue queue = new SimulatedQueue(simulation, new UUID(1, 1), "jobs");
  private final List<Received> held = new ArrayList<>();

  /** Leases four jobs in each of three partitions, and completes each second one. */
  @BeforeEach
  void lease() throws SQLException {
    queue.configure("'delivery':'shared','leaseTime':60,'retryDelay':0");
    queue.pushToPartitions(3, "a", "b", "c", "d");
    var popped = queue.pop(12);
    assertEquals(12, popped.size());
    for (var job : popped) {
      if (job.handle().offset() % 2 == 1) {
        queue.ack(job, AckStatus.COMPLETED);
      } else {
        held.add(job);
      }
    }
    assertStored(6, 0);
  }

  @AfterEach
  void close() {
    simulation.close();
  }

  private void assertStored(int inLog, int inRows) throws SQLException {
    long rows =
        LongStream.range(0, 9).map(id -> simulation.storage.openMessagesOf(id).size()).sum();
    assertEquals(
        List.of(inLog, inRows),
        List.of(simulation.storage.view().loggedLeases().size(), (int) rows));
  }

  /** The held jobs have their one holder until their lease ends, and no completed one returns. */
  private void assertLeasesHold() {
    assertEquals(List.of(), queue.pop(12));
    queue.ack(held.getFirst(), AckStatus.COMPLETED);
    simulation.pass(Duration.ofSeconds(200));
    var again = new ArrayList<Received>();
    for (var some = queue.pop(12); !some.isEmpty(); some = queue.pop(12)) {
      again.addAll(some);
    }
    assertEquals(
        List.of("a", "a", "c", "c", "c"), SimulatedQueue.texts(again).stream().sorted().toList());
    assertTrue(again.stream().allMatch(job -> job.deliveries() == 2), again::toString);
  }

  @Test
  void aJobThatEndsBeforeTheCheckpointNeverHasARow() throws SQLException {
    queue.ack(held, AckStatus.COMPLETED);
    assertStored(0, 0);
    simulation.kill();
    simulation.pass(Duration.ofSeconds(200));
    assertEquals(List.of(), queue.pop(12));
  }

  @Test
  void aFailureAndARenewalGiveAJobItsRowAtOnce() throws SQLException {
    queue.ack(held.getLast(), AckStatus.FAILED);
    assertStored(5, 1);
    var leaseId = held.getFirst().handle().leaseId().toString();
    EngineResults.await(simulation.engine().startExtend(queue.tenant(), leaseId, 100));
    assertStored(0, 6);
  }

  @ParameterizedTest
  @ValueSource(strings = {"checkpoint", "kill", "stop"})
  void theOpenJobsGetTheirRows(String cause) throws SQLException {
    switch (cause) {
      case "checkpoint" -> simulation.pass(BEYOND_CHECKPOINT);
      case "kill" -> simulation.kill();
      default -> simulation.restart();
    }
    assertStored(0, 6);
    assertLeasesHold();
  }

  @ParameterizedTest
  @EnumSource
  void aFaultInTheCheckpointChangesNoLease(Fault fault) throws SQLException {
    simulation.failNextCommit(fault);
    simulation.pass(BEYOND_CHECKPOINT);
    assertStored(0, 6);
    assertLeasesHold();
  }

  @Test
  void aTenantsRowsAreCompleteBeforeItMoves() throws SQLException {
    new MoveCalls(simulation.engine().calls().term()).shut(queue.tenant(), false);
    assertStored(0, 6);
  }

  @ParameterizedTest
  @ValueSource(booleans = {true, false})
  void aRestartWritesNoRowForADeletedQueueOrGroup(boolean deletesQueue) throws SQLException {
    if (deletesQueue) {
      simulation.engine().deleteQueue(queue.tenant(), queue.name());
    } else {
      var groups = new GroupCalls(simulation.engine().calls());
      groups.delete(queue.tenant(), /* name= */ PopRequest.QUEUE_MODE, queue.name(), true);
    }
    simulation.kill();
    assertStored(0, 0);
  }
}

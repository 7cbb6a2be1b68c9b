package dev.queencell.broker.writer;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertNotSame;
import static org.junit.jupiter.api.Assertions.assertTrue;

import dev.queencell.broker.engine.EngineResults;
import dev.queencell.broker.engine.EngineUnavailableException;
import dev.queencell.broker.engine.PushItem;
import dev.queencell.broker.engine.PushOutcome;
import dev.queencell.broker.engine.PushOutcome.Status;
import dev.queencell.broker.engine.QueueCaps;
import dev.queencell.broker.storage.Slice;
import dev.queencell.broker.storage.journal.FaultyStorage.Fault;
import java.util.List;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;

/**
 * Tests the outcome of commands that the writer executes while the previous commit is being
 * written.
 */
class JournalStageTest {
  private static final UUID TENANT = new UUID(7, 1);

  private final Simulation simulation = new Simulation(1, 1 << 20, 1 << 20, config -> config);

  /** Its commit is under way. */
  private CompletableFuture<List<PushOutcome>> first;

  @BeforeEach
  void sendACommit() {
    simulation.restartWithOverlappingCommits();
    push("durable").join();
    simulation.hold();
    first = push("first");
    simulation.stepWriter();
    assertFalse(first.isDone());
  }

  @AfterEach
  void close() {
    simulation.close();
  }

  private CompletableFuture<List<PushOutcome>> push(String id) {
    var item = new PushItem("jobs", "p", Slice.utf8(id), null, Slice.utf8("1"));
    return simulation.engine().startPush(TENANT, List.of(item), QueueCaps.NONE);
  }

  private long stored() {
    return simulation.engine().queue(TENANT, "jobs", null).orElseThrow().retained();
  }

  @Test
  void theNextCommitIsConfirmedOnlyWhenItIsDurableItself() {
    var second = push("second");

    simulation.stepWriter();

    assertTrue(first.isDone());
    assertFalse(second.isDone());
  }

  @ParameterizedTest
  @EnumSource(names = {"REFUSED", "LOST_BEFORE_COMMIT", "LOST_AFTER_COMMIT"})
  void whatFollowsAFailedCommitIsDroppedAndDoneOnceInTheNextTerm(Fault fault) {
    var term = simulation.engine().calls().termNow();
    var second = push("second");
    simulation.failNextCommit(fault);

    simulation.stepWriter();

    assertFalse(first.isDone());
    simulation.release();
    assertNotSame(term, simulation.engine().calls().termNow());
    assertEquals(Status.QUEUED, repeatedIfUndone(first, "first"));
    assertEquals(Status.QUEUED, repeatedIfUndone(second, "second"));
    assertEquals(3, stored());
  }

  private Status repeatedIfUndone(CompletableFuture<List<PushOutcome>> response, String id) {
    try {
      return EngineResults.await(response).getFirst().status();
    } catch (EngineUnavailableException e) {
      assertTrue(e.isForNextTerm(), e.toString());
      return push(id).join().getFirst().status();
    }
  }

  @Test
  void aDuplicateAndAReadShowNothingOfACommitThatIsLost() {
    var duplicate = push("first");
    var read =
        simulation
            .engine()
            .calls()
            .termNow()
            .ask(TENANT, writer -> writer.directory.partitionCount());
    simulation.failNextCommit(Fault.KILLED_BEFORE_COMMIT);

    simulation.stepWriter();

    assertFalse(duplicate.isDone() || read.isDone());
    simulation.release();
    assertEquals(1, stored());
  }
}

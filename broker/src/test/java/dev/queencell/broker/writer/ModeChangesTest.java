package dev.queencell.broker.writer;

import static dev.queencell.broker.writer.SimulatedQueue.texts;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import dev.queencell.broker.engine.AckStatus;
import dev.queencell.broker.engine.OptionRefusedException;
import dev.queencell.broker.engine.PopRequest;
import dev.queencell.broker.engine.PopRequests;
import dev.queencell.broker.engine.Received;
import dev.queencell.broker.host.PagingSizes;
import dev.queencell.broker.writer.calls.GroupCalls;
import dev.queencell.platform.Json;
import java.time.Duration;
import java.util.List;
import java.util.UUID;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

/** Tests the mode "jobs", who chooses a queue's mode, and when it may change. */
class ModeChangesTest {
  private static final String DEFAULT = "Default";

  /** Pages out idle partitions at once, also those with new messages. */
  private static final PagingSizes WITH_BACKLOGS = new PagingSizes(0, 0, false, 1, 0, 0, 4, 2, 300);

  private final Simulation simulation = new Simulation(1, 1 << 20, 1 << 20, config -> config);
  private final SimulatedQueue queue = new SimulatedQueue(simulation, new UUID(1, 1), "q");

  @AfterEach
  void close() {
    simulation.close();
  }

  private List<Received> work(int batch) {
    return work(PopRequest.QUEUE_MODE, batch);
  }

  /** The pop of a worker; a named group starts at new messages. */
  private List<Received> work(String group, int batch) {
    var request =
        PopRequests.plain(
            queue.tenant(), "q", null, null, null, group, batch, 0, false, 0, 0, true, null);
    var ticket = simulation.engine().pop(PopRequests.choosingJobs(request));
    return SimulatedQueue.messages(ticket.result().join());
  }

  private static List<String> sorted(List<Received> messages) {
    return texts(messages).stream().sorted().toList();
  }

  private String mode() {
    return queue.view().options().delivery().toString();
  }

  private void assertRefused(String mode, String advice) {
    var refusal =
        assertThrows(
            OptionRefusedException.class, () -> queue.configure("'delivery':'" + mode + "'"));
    assertTrue(refusal.isQueueInUse());
    assertTrue(refusal.getMessage().contains(advice), refusal.getMessage());
  }

  @Test
  void aJobsQueueKeepsOrderOnlyWhereAPartitionIsNamed() {
    queue.pushTo(DEFAULT, 0, "a", "b");
    queue.pushTo("p", 0, "first", "second");

    var leased =
        List.of(work(1), work(1), work(1), work(1)).stream().flatMap(List::stream).toList();
    assertEquals(List.of("a", "b", "first"), sorted(leased));
    assertEquals(10, queue.view().options().retryLimit());
  }

  @Test
  void aWorkerThatPollsBeforeItsQueueExistsChoosesThroughACrashAndADeclarationOfOtherOptions() {
    work(1);
    simulation.kill();
    queue.configure("'partitionConcurrency':2");
    assertEquals("jobs", mode());
  }

  @ParameterizedTest
  @ValueSource(strings = {"'delivery':'span'", "'windowBuffer':1", "'leaseDurability':'relaxed'"})
  void optionsThatNeedSpanOutrankALaterWorker(String options) {
    queue.configure(options);
    work(1);
    assertEquals("span", mode());
  }

  @Test
  void aGroupThatASeekHasPlacedLeavesTheChoiceToItsFirstPop() {
    queue.pushTo(DEFAULT, 0, "skipped");
    queue.seekToEnd();
    queue.pushTo(DEFAULT, 0, "a", "b");

    assertEquals(List.of("a"), texts(work(1)));
    assertEquals(List.of("b"), texts(work(1)));
  }

  @Test
  void onlyADelayedJobWithoutAPartitionChoosesJobs() {
    queue.pushTo("p", 60, "named");
    assertEquals("span", mode());
    queue.pushTo(DEFAULT, 60, "later");
    queue.pushTo(DEFAULT, 0, "now");

    assertEquals(List.of("now"), texts(queue.pop(9)));
    assertEquals("jobs", mode());
  }

  @ParameterizedTest
  @ValueSource(booleans = {false, true})
  void aDelayedJobInTheDefaultPartitionOutlivesItsGroup(boolean pagesOut) {
    simulation.restartWith(pagesOut ? WITH_BACKLOGS : PagingSizes.USUAL);
    queue.configure("'retentionEnabled':true,'completedRetentionSeconds':3");
    work("old", 1);
    queue.pushTo(DEFAULT, 600, "later");
    queue.pushTo("p", 600, "in order");
    simulation.pass(Duration.ofSeconds(30));
    new GroupCalls(simulation.engine().calls()).delete(queue.tenant(), "old", "q", true);
    simulation.pass(Duration.ofSeconds(30));

    assertEquals(List.of(), work("new", 9));
    simulation.pass(Duration.ofSeconds(545));
    assertEquals(List.of("later"), texts(work("new", 9)));
  }

  @ParameterizedTest
  @ValueSource(strings = {"span", "shared", "ordered"})
  void aQueueThatNoGroupHasReadTakesAnyModeWhateverWaitsInIt(String mode) {
    queue.pushTo(DEFAULT, 60, "later");
    queue.configure("'delivery':'" + mode + "'");

    simulation.pass(Duration.ofSeconds(61));
    assertEquals(List.of("later"), texts(work(9)));
    assertEquals(mode, mode());
  }

  @ParameterizedTest
  @ValueSource(booleans = {false, true})
  void spanChangesWithABacklogOnceNothingIsLeasedOrWaitsForARetry(boolean pagesOut) {
    simulation.restartWith(pagesOut ? WITH_BACKLOGS : PagingSizes.USUAL);
    queue.configure("'retryDelay':20000");
    queue.pushTo(DEFAULT, 0, "done", "failed", "waiting");
    queue.ack(queue.pop(1), AckStatus.COMPLETED);
    var leased = queue.pop(1);
    assertRefused("jobs", "stop the consumers");
    queue.ack(leased, AckStatus.FAILED);
    simulation.pass(Duration.ofSeconds(1));
    assertRefused("jobs", "waits for a retry");

    simulation.pass(Duration.ofSeconds(30));
    queue.configure("'delivery':'jobs'");
    simulation.kill();
    assertEquals(List.of("failed"), texts(queue.pop(1)));
    assertEquals(List.of("waiting"), texts(queue.pop(9)));
  }

  @ParameterizedTest
  @CsvSource({"span, false", "span, true", "ordered, false", "ordered, true"})
  void aWorkQueueChangesOnceEachGroupHasDrainedIt(String mode, boolean pagesOut) {
    simulation.restartWith(pagesOut ? WITH_BACKLOGS : PagingSizes.USUAL);
    queue.configure("'delivery':'shared'").push("a", "b");
    queue.ack(queue.pop(1), AckStatus.COMPLETED);
    assertRefused(mode, "drained");
    queue.ack(queue.pop(1), AckStatus.COMPLETED);

    queue.configure("'delivery':'" + mode + "'");
    simulation.kill();
    queue.push("c", "d");
    assertEquals(List.of("c"), texts(queue.pop(1)));
    assertEquals(List.of(), queue.pop(1));
  }

  @ParameterizedTest
  @CsvSource({"shared, jobs, p", "shared, ordered, p", "jobs, ordered, Default"})
  void aDelayedJobKeepsItsPlaceAfterAChangeToAModeWithOrder(
      String before, String after, String partition) {
    queue.configure("'delivery':'" + before + "'").pushTo(partition, 1, "earlier");
    simulation.pass(Duration.ofSeconds(2));
    queue.ack(queue.pop(1), AckStatus.COMPLETED);
    queue.configure("'delivery':'" + after + "'").pushTo(partition, 0, "reserve");
    queue.pushTo(partition, 60, "charge");
    queue.pushTo(partition, 0, "ship");
    queue.ack(queue.pop(1), AckStatus.FAILED);
    simulation.pass(Duration.ofSeconds(2));
    queue.ack(queue.pop(1), AckStatus.COMPLETED);

    assertEquals(List.of(), queue.pop(9));
    simulation.pass(Duration.ofSeconds(60));
    assertEquals(List.of("charge", "ship"), texts(queue.pop(9)));
  }

  @ParameterizedTest
  @ValueSource(booleans = {false, true})
  void aJobThatRelease3HasDeferredInAPartitionWithOrderComes(boolean pagesOut) {
    simulation.restartWith(pagesOut ? WITH_BACKLOGS : PagingSizes.USUAL);
    queue.configure("'delivery':'shared'").pushTo("p", 600, "stranded");
    queue.pop(1);
    simulation.pass(Duration.ofSeconds(30));
    simulation.unload(queue.tenant());
    simulation.storage.changeOptions(queue.tenant(), json -> json.replace("shared", "jobs"));

    assertEquals(List.of(), queue.pop(1));
    assertEquals("jobs", mode());
    simulation.pass(Duration.ofSeconds(571));
    assertEquals(List.of("stranded"), texts(queue.pop(1)));
  }

  @ParameterizedTest
  @ValueSource(booleans = {false, true})
  void aChangeThatOnlyDropsOrderNeedsNoDraining(boolean pagesOut) {
    simulation.restartWith(pagesOut ? WITH_BACKLOGS : PagingSizes.USUAL);
    queue.configure("'delivery':'jobs','retryDelay':600000").push("failed", "behind");
    queue.ack(queue.pop(1), AckStatus.FAILED);
    queue.pushTo(DEFAULT, 600, "later");
    simulation.pass(Duration.ofMinutes(1));

    queue.configure("'delivery':'shared'");
    var behind = queue.pop(9);
    assertEquals(List.of("behind"), texts(behind));
    queue.ack(behind, AckStatus.COMPLETED);
    simulation.pass(Duration.ofMinutes(10));
    var rest = Stream.of(queue.pop(9), queue.pop(9)).flatMap(List::stream).toList();
    assertEquals(List.of("failed", "later"), sorted(rest));
  }

  @Test
  void pagedOutCursorsKeepTheirPositionsAndCountFailuresAnew() {
    simulation.restartWith(WITH_BACKLOGS);
    queue.configure("'retryDelay':0").pushToPartitions(9, "done", "failed");
    for (var status : List.of(AckStatus.COMPLETED, AckStatus.FAILED)) {
      for (int i = 0; i < 9; i++) {
        queue.ack(queue.startOn("p" + i, 0).join(), status);
      }
    }
    pageOut();

    queue.configure("'delivery':'jobs'");
    simulation.kill();
    for (int i = 0; i < 9; i++) {
      var job = queue.startOn("p" + i, 0).join().getFirst();
      assertEquals("failed #1", job.payload().text() + " #" + job.deliveries());
      queue.ack(job, AckStatus.COMPLETED);
    }
    pageOut();

    queue.configure("'delivery':'span'").pushToPartitions(9, "new");
    simulation.kill();
    for (int i = 0; i < 9; i++) {
      assertEquals(List.of("new"), texts(queue.startOn("p" + i, 0).join()));
    }
  }

  private void pageOut() {
    simulation.pass(Duration.ofMinutes(1));
    assertTrue(simulation.engine().calls().term().parts.directory.pagedOutCount() > 0);
  }

  @Test
  void nullAndReplaceResetTheModeOnlyBeforeTheFirstPop() {
    queue.configure("'delivery':'ordered'").configure("'delivery':null");
    work(1);
    queue.configure("'delivery':null");
    simulation.engine().configure(queue.tenant(), "q", null, null, Json.object(), true);
    assertEquals("jobs", mode());

    queue.configure("'delivery':'shared'").configure("'delivery':null");
    assertEquals("shared", mode());
  }
}

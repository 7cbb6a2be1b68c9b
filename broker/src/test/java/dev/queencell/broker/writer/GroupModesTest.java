package dev.queencell.broker.writer;

import static dev.queencell.broker.writer.SimulatedQueue.texts;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import dev.queencell.api.grant.Grants;
import dev.queencell.broker.engine.AckStatus;
import dev.queencell.broker.engine.EngineResults;
import dev.queencell.broker.engine.GroupCommands.CursorKey;
import dev.queencell.broker.engine.OptionRefusedException;
import dev.queencell.broker.engine.PopRequest;
import dev.queencell.broker.engine.PopRequests;
import dev.queencell.broker.engine.PopResult;
import dev.queencell.broker.engine.Received;
import dev.queencell.broker.host.PagingSizes;
import dev.queencell.broker.storage.DeliveryMode;
import dev.queencell.broker.writer.calls.GroupCalls;
import dev.queencell.broker.writer.delivery.Subscriptions;
import java.time.Duration;
import java.util.List;
import java.util.UUID;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

/** Tests groups of both modes on a queue that has none. A group named "work…" asks for jobs. */
class GroupModesTest {
  private static final String DEFAULT = "Default";
  private static final long END = Long.MAX_VALUE;

  /** Pages out idle partitions at once, also those with new messages. */
  private static final PagingSizes WITH_BACKLOGS = new PagingSizes(0, 0, false, 1, 0, 0, 4, 2, 300);

  private final Simulation simulation = new Simulation(1, 1 << 20, 1 << 20, config -> config);
  private final SimulatedQueue queue = new SimulatedQueue(simulation, new UUID(1, 1), "q");

  @AfterEach
  void close() {
    simulation.close();
  }

  private PopResult result(String group, int batch, boolean asksForJobs) {
    var request =
        PopRequests.plain(
            queue.tenant(), "q", null, null, null, group, batch, 9, false, 0, 0, false, null);
    var sent = asksForJobs ? PopRequests.choosingJobs(request) : request;
    return simulation.engine().pop(sent).result().join();
  }

  private List<Received> pop(String group, int batch) {
    return SimulatedQueue.messages(result(group, batch, group.startsWith("work")));
  }

  private List<Received> ack(String group, List<Received> messages, AckStatus status) {
    var items = messages.stream().map(one -> SimulatedQueue.item(one, status)).toList();
    EngineResults.await(simulation.engine().startAck(queue.tenant(), Grants.ALL, group, items))
        .forEach(outcome -> assertTrue(outcome.success(), outcome::toString));
    return messages;
  }

  /** Completes all that is due, and returns it in the order of its delivery. */
  private List<String> drain(String group) {
    return Stream.generate(() -> pop(group, 9))
        .takeWhile(batch -> !batch.isEmpty())
        .flatMap(batch -> texts(ack(group, batch, AckStatus.COMPLETED)).stream())
        .toList();
  }

  private GroupCalls groups() {
    return new GroupCalls(simulation.engine().calls());
  }

  private void seek(String group, long sinceMicros) {
    simulation.seek(new CursorKey(queue.tenant(), group, "q", null), sinceMicros);
  }

  private String shownMode() {
    return queue.view().options().delivery().toString();
  }

  private void pass(int seconds) {
    simulation.pass(Duration.ofSeconds(seconds));
  }

  @ParameterizedTest
  @CsvSource({"work, log, jobs, 10", "log, work, span, 3"})
  void eachGroupKeepsTheModeOfItsFirstPopAndTheQueueShowsTheOldest(
      String first, String second, String shown, int retries) {
    pop(first, 1);
    pop(second, 1);
    simulation.kill();
    queue.pushTo(DEFAULT, 0, "a", "b");

    for (var group : List.of("work", "log")) {
      assertEquals(List.of("a"), texts(SimulatedQueue.messages(result(group, 1, false))));
    }
    assertEquals(List.of("b"), texts(pop("work", 1)));
    assertEquals(List.of(), SimulatedQueue.messages(result("log", 1, true)));
    assertEquals(shown, shownMode());
    assertEquals(retries, queue.view().options().retryLimit());
  }

  @ParameterizedTest
  @CsvSource({"work, 11", "log, 4"})
  void theDefaultRetriesFollowTheGroup(String group, int deliveries) {
    pop("work", 1);
    pop("log", 1);
    queue.push("bad");
    for (int i = 0; i < deliveries; i++) {
      assertEquals(1, ack(group, pop(group, 1), AckStatus.FAILED).size());
      pass(61);
    }

    assertEquals(List.of(), pop(group, 1));
  }

  @Test
  void aPopForJobsIsToldOfASpanThatNobodyHasDeclared() {
    queue.push("a");
    assertFalse(result("log", 1, false).policy().undeclaredSpan());
    assertFalse(result("work", 1, true).policy().undeclaredSpan());
    queue.pushTo("other", 0, "b");
    assertTrue(result("log", 1, true).policy().undeclaredSpan());
    pass(61);
    drain("work");
    queue.configure("'delivery':'span'");
    assertFalse(result("log", 1, true).policy().undeclaredSpan());
  }

  @Test
  void aDeletedGroupTakesItsModeAlongUnlessItsSubscriptionStays() {
    queue.push("a");
    drain("work");
    groups().delete(queue.tenant(), "work", "q", /* deleteMetadata= */ false);
    assertEquals("jobs", shownMode());
    groups().delete(queue.tenant(), "work", "q", /* deleteMetadata= */ true);
    assertFalse(queue.view().options().hasMode());
  }

  @ParameterizedTest
  @ValueSource(booleans = {false, true})
  void aDelayedJobIsTakenOnceAGroupIsJobsAndOnlyASpanWaitsAtIt(boolean pagesOut) {
    simulation.restartWith(pagesOut ? WITH_BACKLOGS : PagingSizes.USUAL);
    queue.configure("'leaseTime':9");
    pop("log", 1);
    queue.pushTo(DEFAULT, 600, "refused");
    pop("work", 1);
    queue.pushTo(DEFAULT, 600, "later");
    queue.pushTo(DEFAULT, 0, "now");
    pass(60);

    assertEquals(List.of("now"), drain("work"));
    assertEquals(List.of(), drain("log"));
    pass(541);
    assertEquals(List.of("later"), drain("work"));
    assertEquals(List.of("later", "now"), drain("log"));
  }

  @ParameterizedTest
  @ValueSource(booleans = {false, true})
  void aDelayedJobChoosesJobsBesideAGroupThatHasOnlySought(boolean pagesOut) {
    simulation.restartWith(pagesOut ? WITH_BACKLOGS : PagingSizes.USUAL);
    queue.pushTo(DEFAULT, 0, "skipped");
    seek("log", END);
    pass(60);
    queue.pushTo(DEFAULT, 600, "later");
    queue.pushTo(DEFAULT, 0, "now");
    simulation.kill();

    assertEquals(List.of("now"), drain("log"));
    pass(601);
    assertEquals(List.of("later"), drain("log"));
  }

  @ParameterizedTest
  @CsvSource(
      delimiter = '|',
      quoteCharacter = '"',
      value = {
        "'partitionRate':3|jobs|work|log",
        "'partitionConcurrency':3|jobs|work|log",
        "'windowBuffer':1|span|log|work",
        "'leaseDurability':'relaxed'|span|log|work"
      })
  void anOptionChoosesItsModeUnlessAGroupHasPoppedInTheOther(
      String option, String mode, String same, String other) {
    queue.push("a");
    seek("sought", END);
    pop(same, 1);
    pop(other, 1);
    var refusal = assertThrows(OptionRefusedException.class, () -> queue.configure(option));
    assertTrue(refusal.getMessage().contains("group " + other), refusal.getMessage());

    groups().delete(queue.tenant(), other, "q", true);
    queue.configure(option);
    pass(9);
    assertEquals(
        mode.equals("span"),
        result(other, 1, other.equals("work")).claims().getFirst().delivery() == DeliveryMode.SPAN);
  }

  @Test
  void convertingOneGroupKeepsThePagedOutDelayedAndFailedJobsOfAnother() {
    simulation.restartWith(WITH_BACKLOGS);
    queue.configure("'retryDelay':600000");
    pop("work", 1);
    pop("log", 1);
    queue.pushToPartitions(9, "failed");
    for (var jobs = pop("work", 9); !jobs.isEmpty(); jobs = pop("work", 9)) {
      ack("work", jobs, AckStatus.FAILED);
    }
    drain("log");
    queue.pushTo(DEFAULT, 600, "later");
    pass(60);
    assertTrue(simulation.pagedOutPartitions() >= 8, "the last retries stay in memory");

    seek("work too", END);
    assertEquals(List.of(), pop("work too", 1));
    simulation.kill();
    pass(600);

    var expected = Stream.concat(Stream.generate(() -> "failed").limit(9), Stream.of("later"));
    assertEquals(expected.toList(), drain("work").stream().sorted().toList());
  }

  @Test
  void aDeclarationLooksOnlyAtTheGroupsWhoseModeItChanges() {
    queue.pushTo(DEFAULT, 0, "a", "b");
    var job = pop("work", 1);
    var span = pop("log", 1);
    var refusal =
        assertThrows(OptionRefusedException.class, () -> queue.configure("'delivery':'jobs'"));
    assertTrue(refusal.getMessage().contains("group log"), refusal.getMessage());
    ack("log", span, AckStatus.COMPLETED);

    queue.configure("'delivery':'jobs'");
    ack("work", job, AckStatus.COMPLETED);
    assertEquals(DeliveryMode.JOBS, result("log", 1, false).claims().getFirst().delivery());
  }

  @ParameterizedTest
  @CsvSource({"false, true", "true, true", "false, false"})
  void aRenamedGroupGetsTheDelayedJobsSinceItsSeekThoughTheirSegmentsAreGone(
      boolean pagesOut, boolean seeksBack) {
    simulation.restartWith(pagesOut ? WITH_BACKLOGS : PagingSizes.USUAL);
    queue.configure("'retentionEnabled':true,'completedRetentionSeconds':3");
    pop("work", 1);
    long before =
        Subscriptions.micros(simulation.clock().instant(), simulation.engine().timeline());
    pass(1);
    queue.pushTo(DEFAULT, 3_600, "later");
    pass(1_800);
    assertEquals(0, queue.view().segments());

    seek("work anew", seeksBack ? before : END);
    simulation.kill();
    assertEquals(List.of(), drain("work anew"));
    pass(1_801);
    assertEquals(seeksBack ? List.of("later") : List.of(), drain("work anew"));
  }

  @Test
  void aDeletedGroupLeavesItsDueJobToASpanThatCouldNotGetIt() {
    queue.configure("'retentionEnabled':true,'completedRetentionSeconds':3");
    pop("work", 1);
    queue.pushTo(DEFAULT, 3_600, "later");
    pass(1_800);
    pop("log", 1);
    pass(1_801);
    groups().delete(queue.tenant(), "work", "q", true);

    assertEquals(1, queue.view().deadLetters());
  }

  @Test
  void aDeletedGroupLeavesNothingOfAJobThatASpanHasCompleted() {
    pop("work", 1);
    queue.pushTo(DEFAULT, 3_600, "later");
    pass(1_800);
    pop("log", 1);
    pass(1_801);
    assertEquals(List.of("later"), drain("log"));
    groups().delete(queue.tenant(), "work", "q", true);

    assertEquals(0, queue.view().deadLetters());
    assertEquals(List.of(), drain("log"));
  }

  @Test
  void anyNextGroupInheritsTheDelayedJobsOfTheLastOne() {
    pop("work", 1);
    queue.pushTo(DEFAULT, 600, "later");
    groups().delete(queue.tenant(), "work", "q", true);
    queue.pushTo(DEFAULT, 0, "now");

    assertEquals(List.of("now"), drain(PopRequest.QUEUE_MODE));
    pass(601);
    assertEquals(List.of("later"), drain(PopRequest.QUEUE_MODE));
  }
}

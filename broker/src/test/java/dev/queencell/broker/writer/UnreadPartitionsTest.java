package dev.queencell.broker.writer;

import static dev.queencell.broker.writer.SimulatedQueue.texts;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import dev.queencell.broker.engine.GroupCommands.CursorKey;
import dev.queencell.broker.engine.GroupCommands.Outcome;
import dev.queencell.broker.engine.GroupState;
import dev.queencell.broker.engine.PopRequests;
import dev.queencell.broker.writer.calls.GroupCalls;
import dev.queencell.broker.writer.calls.QueueCalls;
import dev.queencell.broker.writer.queue.QueueCharge;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import java.util.stream.IntStream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/**
 * Tests that a consumer group's cursor on a partition is created lazily, with no visible
 * difference.
 */
class UnreadPartitionsTest {
  private final Simulation simulation = new Simulation(1, 1 << 20, 1 << 20, config -> config);
  private final UUID tenant = UUID.randomUUID();
  private final SimulatedQueue queue = new SimulatedQueue(simulation, tenant, "q").configure("");

  @AfterEach
  void close() {
    simulation.close();
  }

  private void pass(int seconds) {
    simulation.pass(Duration.ofSeconds(seconds));
  }

  /** Pushes a message to each partition; its text is the partition's name. */
  private void push(String... partitions) {
    List.of(partitions).forEach(name -> queue.pushTo(name, 0, name));
  }

  private CompletableFuture<List<String>> start(
      String group, String partition, int batch, long waitMs, Instant from) {
    var request =
        PopRequests.plain(
            tenant, "q", partition, null, null, group, batch, batch, true, waitMs, 0, false, from);
    return simulation
        .engine()
        .pop(request)
        .result()
        .thenApply(result -> texts(SimulatedQueue.messages(result)));
  }

  private List<String> take(String group, int batch) {
    return start(group, null, batch, 0, null).getNow(null);
  }

  private GroupCalls groups() {
    return new GroupCalls(simulation.engine().calls());
  }

  private int cursors() {
    return simulation
        .engine()
        .calls()
        .onQueue(
            tenant,
            "q",
            found -> found.partitions.values().stream().mapToInt(one -> one.cursors().length).sum())
        .orElseThrow();
  }

  private List<Long> lags(String group) {
    var state = groups().list(tenant, group).findFirst().orElseThrow().getFirst();
    return state.cursors().stream().map(GroupState.Cursor::lag).sorted().toList();
  }

  private long pending(String group) {
    return simulation.engine().queue(tenant, "q", group).orElseThrow().pending();
  }

  private long summarizedBacklog() {
    return simulation
        .engine()
        .calls()
        .onWriter(tenant, writer -> writer.backlogs.lag(tenant).backlog());
  }

  @ParameterizedTest
  @ValueSource(strings = {"span", "shared", "ordered"})
  void groupsGetCursorsWhereTheyAreGivenMessagesAndAllFiguresCountTheRest(String delivery) {
    queue.configure("'delivery':'" + delivery + "'");
    IntStream.range(0, 10).forEach(number -> take("early" + number, 1));
    push("a", "b", "c", "c");
    assertEquals(List.of("a"), take("late", 1));

    for (int load = 0; load < 2; load++) {
      assertEquals(List.of(1L, 1L, 2L), lags("early0"));
      assertEquals(List.of(0L, 1L, 2L), lags("late"));
      assertEquals(List.of(4L, 4L, 3L), List.of(pending(null), pending("early0"), pending("late")));
      assertEquals(10 * 4 + 3, summarizedBacklog());
      assertEquals(1, cursors());
      simulation.kill();
    }
    assertEquals(List.of("b", "c", "c"), take("late", 10).stream().sorted().toList());
    assertEquals(List.of("b"), start("early1", "b", 1, 0, null).getNow(null));
    assertEquals(4, cursors());
    assertEquals(3, groups().delete(tenant, "early2", "q", true));
  }

  @Test
  void aCursorTakesBytesThatTheLedgerHasReservedForIt() {
    var term = simulation.engine().calls().term();
    take("g", 1);
    push("a", "b");
    long used = term.budgets().accounting().used();
    long reserved = term.budgets().prepaidBytes();

    take("g", 1);

    assertEquals(
        List.of(used, reserved),
        List.of(term.budgets().accounting().used(), 2 * term.budgets().prepaidBytes()));
    assertTrue(reserved > 0);
    start("pinned", "a", 1, 0, null).join();
    assertEquals(0, term.budgets().prepaidBytes());
  }

  @Test
  void cursorsThatAGroupHasNotNeededAreNotCharged() {
    var term = simulation.engine().calls().term();
    push(IntStream.range(0, 100).mapToObj(i -> "p" + i).toArray(String[]::new));
    take("first", 1);
    long used = term.budgets().accounting().used();

    take("second", 1);

    assertEquals(
        QueueCharge.GROUP_BYTES + "second".length(), term.budgets().accounting().used() - used);
  }

  @Test
  void readAndUnreadPartitionsTakeTurnsInTheOrderInWhichTheyBecameReady() {
    push("a", "a", "b", "b", "c");
    assertEquals(List.of("a"), take("g", 1));
    push("d");

    var order = IntStream.range(0, 5).mapToObj(_ -> take("g", 1).getFirst());

    assertEquals(List.of("b", "c", "a", "d", "b"), order.toList());
  }

  @Test
  void retentionKeepsWhatAGroupWithoutACursorHasNotCompleted() {
    queue.configure("'retentionEnabled':true,'completedRetentionSeconds':60");
    take("slow", 1);
    take("deleted", 1);
    push("a", "b");
    take("quick", 10);
    pass(120);
    assertEquals(List.of("a", "b"), take("slow", 10));
    pass(120);
    assertEquals(2, queue.view().retained());

    groups().delete(tenant, "deleted", "q", true);
    pass(120);
    assertEquals(0, queue.view().retained());
  }

  @Test
  void partitionsThatAreEmptiedAndFilledAgainAreFoundAgain() {
    take("g", 1);
    push("a", "b", "c");
    var purges = new QueueCalls(simulation.engine().calls());
    assertEquals(1, purges.purge(tenant, "q", "a").orElseThrow());
    assertEquals(1, purges.purge(tenant, "q", "c").orElseThrow());
    push("a");

    assertEquals(0, cursors());
    assertEquals(List.of("b", "a"), take("g", 10));
  }

  @Test
  void aPausedQueueMakesNoCursorsAndServesItsWaitingPopsWhenItGoesOn() {
    queue.configure("'paused':{'pops':true}");
    push("a", "b");
    var waiting = start("g", null, 10, 60_000, null);
    assertEquals(0, cursors());

    queue.configure("'paused':{'pops':false}");

    assertEquals(List.of("a", "b"), waiting.getNow(null));
  }

  @Test
  void aPopThatWaitsForAFullBatchCountsUnreadPartitions() {
    queue.configure("'minPopWaitTime':10000");
    var waiting = start("g", null, 3, 60_000, null);
    push("a", "b");
    assertFalse(waiting.isDone());

    push("c");

    assertEquals(List.of("a", "b", "c"), waiting.getNow(null));
  }

  @Test
  void aStartAtAnInstantLeavesCursorsOnlyWhereItSkipsMessages() {
    push("old");
    pass(1);
    var since = simulation.clock().instant();
    pass(1);
    push("a", "b", "c");

    assertEquals(List.of("a"), start("g", null, 1, 0, since).getNow(null));
    assertEquals(2, cursors());
    simulation.kill();
    assertEquals(List.of("b", "c"), take("g", 10).stream().sorted().toList());
  }

  @Test
  void aSubscriptionThatIsMovedToTheFutureSkipsNothingOfAnUnreadPartition() {
    take("g", 1);
    push("a");
    groups().resubscribe(tenant, "g", simulation.clock().instant().plusSeconds(3_600));
    push("a", "skipped");

    assertEquals(List.of("a", "a"), take("g", 10));
  }

  @Test
  void aSeekAndAPersonMoveAGroupThatHasNoCursor() {
    take("g", 1);
    push("a", "b", "c");

    assertEquals(1, groups().seek(new CursorKey(tenant, "g", "q", "a"), null, 10));
    assertEquals(Outcome.DONE, groups().deadLetter(new CursorKey(tenant, "g", "q", "b"), 0, "x"));

    simulation.kill();
    assertEquals(List.of("c"), take("g", 10));
  }
}

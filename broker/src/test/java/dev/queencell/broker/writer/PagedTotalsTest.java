package dev.queencell.broker.writer;

import static java.nio.charset.StandardCharsets.ISO_8859_1;
import static org.junit.jupiter.api.Assertions.assertDoesNotThrow;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;
import static org.junit.jupiter.api.Assertions.fail;

import dev.queencell.broker.engine.GroupCommands;
import dev.queencell.broker.engine.PartitionFilter;
import dev.queencell.broker.engine.PopRequests;
import dev.queencell.broker.engine.PopResult;
import dev.queencell.broker.engine.QueueView;
import dev.queencell.broker.engine.QueueView.PartitionView;
import dev.queencell.broker.engine.Seeds;
import dev.queencell.broker.store.Rows.OpenRow;
import dev.queencell.broker.store.Rows.PagingRow;
import dev.queencell.broker.writer.admin.Inventories;
import dev.queencell.broker.writer.admin.QueueViews;
import dev.queencell.broker.writer.delivery.MessageCursor;
import dev.queencell.broker.writer.paging.PartitionsInStorage;
import dev.queencell.broker.writer.state.Partition;
import dev.queencell.broker.writer.state.Seek;
import dev.queencell.broker.writer.state.StateOutput;
import dev.queencell.platform.HttpProblem;
import dev.queencell.platform.Json;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Map;
import java.util.SplittableRandom;
import java.util.UUID;
import java.util.concurrent.Future;
import java.util.function.Function;
import java.util.function.UnaryOperator;
import java.util.random.RandomGenerator;
import java.util.stream.IntStream;
import java.util.stream.LongStream;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

/**
 * A queue's totals equal the sum of its partitions, before, during and after any change of the
 * whole queue.
 */
class PagedTotalsTest {
  private static final UUID TENANT = new UUID(1, 1);
  private static final String QUEUE = "orders";
  private static final List<String> GROUPS = List.of("billing", "audit", "search");
  private static final int ORDERS = 40;
  private static final int HISTORIES = 6;

  private Simulation simulation;
  private SimulatedQueue queue;

  /** The time just before each push. */
  private final List<Long> times = new ArrayList<>();

  /** The changes that have been started, and may wait for reads. */
  private final List<Future<Boolean>> changes = new ArrayList<>();

  @AfterEach
  void stop() {
    simulation.close();
  }

  /** Starts a broker whose queue has only finished partitions, all paged out. */
  private void start(long seed, String delivery) {
    if (simulation != null) {
      stop();
    }
    simulation = new Simulation(seed, 1 << 20, 1 << 20, config -> config);
    simulation.restartPagingOutAtOnce(true);
    queue =
        new SimulatedQueue(simulation, TENANT, QUEUE).configure("'delivery':'" + delivery + "'");
    times.clear();
    IntStream.range(0, ORDERS).forEach(this::push);
    pop("billing", null, ORDERS, false, null);
    simulation.pass(Duration.ofSeconds(1));
    assertEquals(ORDERS, simulation.pagedOutPartitions());
  }

  private void push(int order) {
    times.add(simulation.engine().calls().term().nowMicros() + 1_000);
    simulation.pass(Duration.ofMillis(10));
    queue.pushTo("order-" + order, 0, "m".repeat(1 + order));
  }

  /** Starts a pop, which may wait for reads. */
  private void pop(String group, String partition, int batch, boolean fromNew, Instant from) {
    var _ =
        simulation
            .engine()
            .pop(
                PopRequests.plain(
                    TENANT, QUEUE, partition, null, null, group, batch, batch, true, 0, 0, fromNew,
                    from));
  }

  private void seek(String group, long sinceMicros, boolean isBack) {
    changes.add(new PagedSteps(simulation).seek(all(group), new Seek(sinceMicros, isBack)));
  }

  private void delete(String group, boolean withSubscription) {
    changes.add(new PagedSteps(simulation).delete(all(group), withSubscription));
  }

  private void setDedupWindow(int seconds) {
    var options = Json.object().put("dedupWindowSeconds", seconds);
    changes.add(new PagedSteps(simulation).configure(TENANT, QUEUE, options));
  }

  private void kill() {
    changes.clear();
    simulation.kill();
  }

  private static GroupCommands.CursorKey all(String group) {
    return new GroupCommands.CursorKey(TENANT, group, QUEUE, null);
  }

  private GroupCalls groups() {
    return new GroupCalls(simulation.engine().calls());
  }

  private void runOneRead() {
    simulation.hold();
    simulation.runReads();
    simulation.release();
    checkAgainstStorage();
  }

  /** Compares the totals with the partitions at this instant, whatever is under way. */
  private void checkAgainstStorage() {
    var writer = simulation.engine().calls().term().parts;
    var found = writer.directory.find(TENANT, QUEUE);
    if (found == null) {
      // The tenant has not been loaded since a crash.
      return;
    }
    var all =
        assertDoesNotThrow(
            () -> PartitionsInStorage.of(found, simulation.storage.reader(), writer.cursors));
    var timeline = writer.directory.timeline();
    assertFalse(found.pagedOut.areSumsInDoubt);
    for (var group : Arrays.asList(null, "billing", "audit", "search")) {
      var views = all.stream().map(one -> QueueViews.of(one, group, timeline)).toList();
      long pagedCopyBytes =
          all.stream().filter(one -> one.isPagedOut).mapToLong(Partition::deferredBytes).sum();
      checkTotals(
          views,
          found.copyBytes + pagedCopyBytes,
          QueueViews.of(found, group, false, timeline),
          group);
    }
    assertEquals(
        all.stream().mapToLong(Partition::completedBytes).sum(),
        Inventories.Size.of(found).completedBytes());
  }

  private static void checkTotals(
      List<PartitionView> all, long copyBytes, QueueView view, String group) {
    assertEquals(
        List.of(
            all.stream().mapToLong(PartitionView::pending).sum(),
            all.stream().filter(one -> one.pending() > 0).count(),
            all.stream().mapToLong(PartitionView::ready).sum(),
            all.stream().mapToLong(PartitionView::retained).sum(),
            all.stream().mapToLong(PartitionView::retainedBytes).sum() + copyBytes),
        List.of(
            view.pending(),
            view.pendingPartitions(),
            view.ready(),
            view.retained(),
            view.retainedBytes()),
        group);
  }

  private long backlog() {

    return queue.view().pending();
  }

  /** What the stored copies of the existing groups count towards the quota. */
  private long copyBytes() {
    var groupIds =
        simulation
            .engine()
            .calls()
            .onQueue(
                TENANT,
                QUEUE,
                found -> found.groups.values().stream().map(group -> group.id).toList())
            .orElseThrow();
    var rows = new ArrayList<OpenRow>();
    assertDoesNotThrow(
        () ->
            simulation
                .storage
                .queues()
                .openMessages(LongStream.rangeClosed(1, ORDERS).toArray(), rows::add));

    return rows.stream()
        .filter(row -> groupIds.contains(row.groupId()))
        .mapToLong(row -> row.copyBytes() + (isDeferred(row) ? 320 : 0))
        .sum();
  }

  /** The quota counts the overhead of a row only while its message is deferred. */
  private boolean isDeferred(OpenRow row) {
    var found = simulation.engine().calls().term().parts.directory.find(TENANT, QUEUE);
    return Stream.ofNullable(found.partitionsById.get(row.partitionId()))
        .flatMap(partition -> Stream.of(partition.cursors()))
        .filter(cursor -> cursor.group.id == row.groupId())
        .allMatch(cursor -> ((MessageCursor) cursor).offloaded().isDeferred(row.offset()));
  }

  private void checkAgainstPartitions() {
    simulation.holdReads(false);
    simulation.pass(Duration.ofSeconds(1));
    changes.forEach(change -> assertTrue(change.resultNow()));
    changes.clear();
    var calls = simulation.engine().calls();
    for (var group : Arrays.asList(null, "billing", "audit", "search")) {
      var all =
          new QueueCalls(calls).partitions(TENANT, QUEUE, group, PartitionFilter.ALL).toList();
      var view = simulation.engine().queue(TENANT, QUEUE, group).orElseThrow();
      checkTotals(all, copyBytes(), view, group);
    }
    var completedBytes =
        new PartitionLists(calls, TENANT, QUEUE)
            .of(
                PartitionFilter.ALL,
                null,
                (_, _, page) -> page.stream().mapToLong(Partition::completedBytes).sum());
    assertEquals(
        completedBytes.mapToLong(Long::longValue).sum(),
        calls.onQueue(TENANT, QUEUE, Inventories.Size::of).orElseThrow().completedBytes());
  }

  @Test
  void mostChangesNeedNoReadOfAPartition() {
    start(1, "ordered");
    seek("audit", times.get(30), false);
    seek("search", times.get(10), false);
    checkAgainstPartitions();
    simulation.holdReads(true);

    pop("audit", null, 2, false, null);
    assertEquals(30, backlog(), "a subscription after a seek");
    queue.configure("'dedupWindowSeconds':7200");
    assertEquals(30, backlog(), "a longer deduplication window");
    groups().delete(TENANT, "search", QUEUE, true);
    assertEquals(10, backlog(), "the deletion of a lagging group");
    simulation.seek(all("billing"), 0);
    assertEquals(ORDERS, backlog(), "a seek to the beginning");
    simulation.seek(all("billing"), Long.MAX_VALUE);
    assertEquals(10, backlog(), "a seek to the end");
    groups().delete(TENANT, "audit", QUEUE, true);
    queue.configure("'dedupWindowSeconds':0");
    assertEquals(0, backlog(), "no deduplication");
    checkAgainstPartitions();
  }

  @Test
  void aSeekOutlastsTheDeadlineAndItsRetriesShareItsRecount() {
    start(1, "ordered");
    simulation.holdReads(true);
    for (int tries = 0; tries < 3; tries++) {
      seek("audit", times.get(10), false);
      runOneRead();
      simulation.pass(Duration.ofSeconds(30));
    }
    readUntilDone(changes.getFirst());

    changes.forEach(change -> assertTrue(change.resultNow()));
    assertEquals(30, backlog());
  }

  /** Returns the number of reads. */
  private int readUntilDone(Future<?> change) {
    int reads = 0;
    for (; !change.isDone(); reads++) {
      assertTrue(reads < 200, "the change ends");
      runOneRead();
    }
    return reads;
  }

  @Test
  void aCrashDuringTheRecountLeavesNothingOfASeek() {
    start(1, "ordered");
    simulation.holdReads(true);
    seek("billing", times.get(10), true);
    runOneRead();
    assertFalse(changes.getFirst().isDone());
    kill();

    checkAgainstPartitions();
    assertEquals(0, backlog());
  }

  @Test
  void aRecountAddsUpAnotherGroupsReplayWithoutItsCursors() {
    start(1, "ordered");
    simulation.skipInvariants();
    IntStream.range(ORDERS, 10 * ORDERS).forEach(this::push);
    pop("billing", null, 10 * ORDERS, false, null);
    simulation.seek(all("audit"), times.get(1));
    simulation.pass(Duration.ofSeconds(1));
    simulation.holdReads(true);
    seek("search", times.get(9 * ORDERS), false);

    // A read of cursors covers two partitions here.
    assertTrue(readUntilDone(changes.getFirst()) < ORDERS);
    assertEquals(10 * ORDERS - 1, backlog());
  }

  @Test
  void aTenantsChangesBeyondTheBoundAreRefused() {
    start(1, "ordered");
    simulation.holdReads(true);
    IntStream.range(0, 65).forEach(n -> seek("audit", times.get(10) + n, false));

    assertEquals(429, ((HttpProblem) changes.removeLast().exceptionNow()).status());
    checkAgainstPartitions();
    assertEquals(0, simulation.engine().shares().recountWaits.use().used());
  }

  @ParameterizedTest
  @ValueSource(booleans = {false, true})
  void aQueuesDeletionOrAMoveEndsTheWaitingChanges(boolean moves) {
    start(1, "ordered");
    simulation.holdReads(true);
    seek("search", times.get(10), false);
    var subscribing = subscribeSinceSecondOrder(false, 0);
    var term = simulation.engine().calls().term();
    term.call(
        null,
        writer -> {
          if (moves) {
            writer.removals.shut(TENANT, false);
          }
          return moves || writer.removals.deleteQueue(TENANT, QUEUE);
        });
    runOneRead();

    assertTrue(changes.getFirst().isDone() && subscribing.isDone());
    assertFalse(term.parts.unloader.isAtWork(TENANT));
  }

  private Future<PopResult> subscribeSinceSecondOrder(boolean byNamespace, int waitMs) {
    var since = simulation.engine().timeline().instant(times.get(1));
    return simulation
        .engine()
        .pop(
            PopRequests.plain(
                TENANT,
                byNamespace ? null : QUEUE,
                null,
                byNamespace ? "shop" : null,
                null,
                "audit",
                1,
                1,
                true,
                waitMs,
                0,
                false,
                since))
        .result();
  }

  @ParameterizedTest
  @CsvSource({"false, 0, 0", "true, 0, 0", "false, 5000, 0", "false, 0, 19", "true, 0, 19"})
  void theSubscribingPopWaitsForItsRecount(boolean byNamespace, int waitMs, int stallSeconds) {
    start(1, "ordered");
    simulation.skipInvariants();
    IntStream.range(ORDERS, 10 * ORDERS).forEach(this::push);
    pop("billing", null, 10 * ORDERS, false, null);
    simulation.engine().configure(TENANT, QUEUE, "shop", null, Json.object(), false);
    simulation.pass(Duration.ofSeconds(1));
    simulation.holdReads(true);
    var first = subscribeSinceSecondOrder(byNamespace, waitMs);
    simulation.pass(Duration.ofSeconds(stallSeconds));
    readUntilDone(first);

    assertEquals(1, SimulatedQueue.messages(first.resultNow()).size());

    assertEquals(10 * ORDERS - 2, backlog());
  }

  @ParameterizedTest
  @ValueSource(booleans = {false, true})
  void aSubscriptionWhosePollTimesOutDuringTheRecountMissesNothing(boolean crashes) {
    start(1, "ordered");
    queue.configure("'retentionEnabled':true,'completedRetentionSeconds':30");
    simulation.holdReads(true);
    var first = subscribeSinceSecondOrder(false, 100);
    push(100);
    pop("billing", null, 1, false, null);
    // This poll keeps the partition in memory.
    var _ =
        simulation
            .engine()
            .pop(
                PopRequests.plain(
                    TENANT,
                    QUEUE,
                    "order-100",
                    null,
                    null,
                    "billing",
                    1,
                    1,
                    true,
                    90_000,
                    0,
                    false,
                    null));
    simulation.pass(Duration.ofSeconds(crashes ? 1 : 60));
    assertEquals(List.of(), SimulatedQueue.messages(first.resultNow()));
    if (crashes) {
      kill();
    }
    for (int reads = 0; reads < 20; reads++) {
      runOneRead();
      simulation.pass(Duration.ofSeconds(crashes ? 10 : 0));
    }
    simulation.holdReads(false);
    simulation.pass(Duration.ofSeconds(1));
    assertEquals(ORDERS, backlog());
    pop("audit", null, 1, true, null);

    IntStream.range(0, 3).forEach(_ -> simulation.pass(Duration.ofSeconds(20)));
    assertEquals(ORDERS - 1, queue.view().retained(), "retention goes on");
  }

  @ParameterizedTest
  @ValueSource(booleans = {false, true})
  void aPopWithoutWaitIsToldToRetryDuringALongRecount(boolean byNamespace) {
    start(1, "ordered");
    simulation.engine().configure(TENANT, QUEUE, "shop", null, Json.object(), false);
    simulation.holdReads(true);
    var first = subscribeSinceSecondOrder(byNamespace, 0);
    simulation.pass(Duration.ofSeconds(21));
    assertEquals(429, ((HttpProblem) first.exceptionNow()).status());

    var retry = subscribeSinceSecondOrder(byNamespace, 0);
    readUntilDone(retry);
    assertEquals(1, SimulatedQueue.messages(retry.resultNow()).size());
  }

  @ParameterizedTest
  @ValueSource(ints = {0, 3_600})
  void laterOptionsFollowWaitingOnesButAPauseDoesNotWait(int lastSeconds) {
    start(1, "ordered");
    simulation.seek(all("audit"), times.get(10));
    simulation.holdReads(true);
    setDedupWindow(0);
    setDedupWindow(3_600);
    setDedupWindow(lastSeconds);
    var pause = Json.object();
    pause.putObject("paused").put("pops", true);
    assertTrue(new PagedSteps(simulation).configure(TENANT, QUEUE, pause).resultNow());
    assertFalse(changes.getFirst().isDone());

    checkAgainstPartitions();
    assertEquals(lastSeconds, queue.view().options().dedupWindowSeconds());
  }

  @Test
  void optionsThatShareATurnKeepTheirOrderWhenTheFirstWaitsAgain() {
    start(1, "ordered");
    simulation.seek(all("audit"), times.get(10));
    simulation.holdReads(true);
    setDedupWindow(0);
    var second = Json.object().put("completedRetentionSeconds", 0).put("leaseTime", 10);
    var third = Json.object().put("dedupWindowSeconds", 3_600).put("leaseTime", 20);
    Stream.of(second, third)
        .forEach(
            options -> changes.add(new PagedSteps(simulation).configure(TENANT, QUEUE, options)));

    checkAgainstPartitions();
    assertEquals(20, queue.view().options().leaseTime());
  }

  @Test
  void aDeletionWaitsForAnEarlierSubscription() {
    start(1, "shared");
    pop("search", null, 1, true, null);
    simulation.holdReads(true);
    var _ = subscribeSinceSecondOrder(false, 0);
    delete("billing", true);
    readUntilDone(changes.getFirst());

    assertTrue(backlog() >= ORDERS - 2);
  }

  @Test
  void shortLivedGroupsDoNotStartARecountOver() {
    start(1, "ordered");
    simulation.holdReads(true);
    seek("audit", times.get(1), false);
    for (int round = 0; round < 12; round++) {
      pop("tail", null, 1, round % 2 == 0, null);
      delete("tail", true);
      runOneRead();
      runOneRead();
    }

    assertEquals(
        ORDERS - 1, simulation.engine().queue(TENANT, QUEUE, "audit").orElseThrow().pending());
  }

  @Test
  void aSeekForwardDuringAReplaySkipsMessages() {
    start(1, "shared");
    for (int round = 0; round < 2; round++) {
      IntStream.range(0, ORDERS).forEach(this::push);
      pop("billing", null, ORDERS, false, null);
    }
    simulation.seek(all("billing"), times.get(10));
    simulation.pass(Duration.ofSeconds(1));
    simulation.seek(all("billing"), times.get(ORDERS + 10));

    assertEquals(2 * ORDERS - 10, backlog());
  }

  @Test
  void aSeekBackSkipsNothingWhenOnlyAPagedOutPartitionIsAhead() {
    start(1, "shared");
    simulation.seek(all("billing"), 0);
    pop("billing", "order-30", 1, false, null);
    simulation.pass(Duration.ofSeconds(1));
    simulation.kill();
    simulation.seek(all("billing"), times.get(20));

    assertEquals(ORDERS, backlog());
  }

  @Test
  void aSeekFindsItsDirectionHoweverSlowItsReadsAre() {
    start(1, "shared");
    // Only a read finds the seek's offset in a partition with an older and a newer message.
    push(5);
    pop("billing", null, 1, false, null);
    simulation.seek(all("billing"), 0);
    pop("billing", "order-5", 2, false, null);
    simulation.pass(Duration.ofSeconds(1));
    Function<long[], Map<Long, Long>> slowRead =
        ids -> {
          simulation.pass(Duration.ofSeconds(21));
          return assertDoesNotThrow(
              () -> simulation.storage.segments().firstOffsetsSince(ids, times.get(20)));
        };

    new SeekCalls(simulation.engine().calls())
        .seek(all("billing"), times.get(20), Integer.MAX_VALUE, slowRead);

    assertEquals(ORDERS, backlog());
  }

  @Test
  void aSeekReadsOffsetsOnlyWhereItsTimeDividesAPartition() {
    start(1, "span");
    IntStream.range(ORDERS, 2 * ORDERS).forEach(this::push);

    new SeekCalls(simulation.engine().calls())
        .seek(
            all("billing"),
            times.get(ORDERS + 10),
            Integer.MAX_VALUE,
            ids -> fail(ids.length + " are read"));

    assertEquals(ORDERS - 10, backlog());
  }

  @Test
  void aStoredInheritanceOpensAsAReplayFromTheBeginning() {
    start(1, "shared");
    simulation.seek(all("billing"), 0);
    simulation.pass(Duration.ofSeconds(1));
    UnaryOperator<String> stored =
        text ->
            new String(new StateOutput().bytes(text.getBytes(ISO_8859_1)).toBytes(), ISO_8859_1);
    simulation.storage.changePagingStates(
        row -> {
          var state =
              new String(row.state(), ISO_8859_1)
                  .replace(stored.apply("SEEK"), stored.apply("INHERITANCE"));
          assertTrue(state.contains("INHERITANCE"));
          return new PagingRow(row.queueId(), state.getBytes(ISO_8859_1), row.times());
        });
    simulation.kill();

    checkAgainstPartitions();
    assertEquals(ORDERS, backlog());
  }

  @ParameterizedTest
  @ValueSource(ints = {1, 2, 3, 4, 5})
  void earlierFormatsOfThePagingStateStillOpen(int format) {
    start(1, "shared");
    simulation.seek(all("billing"), times.get(10));
    simulation.pass(Duration.ofSeconds(1));
    // Format 5 lacks the last list, one byte here. Format 4 has an empty text in its place.
    // Format 3 lacks three times.
    // Format 2 lacks the last number, one byte here, and has two more times before the last one.
    // Format 1 lacks another byte, and the last time.
    simulation.storage.changePagingStates(
        row -> {
          var state =
              Arrays.copyOf(row.state(), row.state().length + (format == 5 ? -1 : format - 4));
          state[0] = new StateOutput().number(format).toBytes()[0];
          if (format >= 4) {
            return new PagingRow(row.queueId(), state, row.times());
          }
          int last = row.times().length - 4;
          var more =
              format == 1
                  ? LongStream.empty()
                  : LongStream.of(0, -1, row.times()[last]).skip(format == 3 ? 2 : 0);
          return new PagingRow(
              row.queueId(),
              state,
              LongStream.concat(Arrays.stream(row.times(), 0, last), more).toArray());
        });
    simulation.kill();

    checkAgainstPartitions();
    assertEquals(30, backlog());
  }

  @ParameterizedTest
  @ValueSource(longs = {0, Long.MAX_VALUE})
  void theBacklogChangesOnceDuringASeek(long fromMicros) {
    start(1, "span");
    simulation.seek(all("billing"), fromMicros);
    simulation.holdReads(true);
    seek("billing", times.get(10), false);
    // The helper leaves the sample of the former backlog where it is.
    long expected = fromMicros == 0 ? 31 : 30;
    int reads = 0;
    for (; !changes.getFirst().isDone(); runOneRead()) {
      assertEquals(fromMicros == 0 ? ORDERS : 0, backlog());
      reads++;
    }
    assertEquals(expected, backlog());
    assertTrue(reads > 3, reads + " reads");
  }

  @Test
  void maxSizeFollowsTheEndOfARecount() {
    start(1, "ordered");
    queue.configure("'maxSize':20");
    simulation.holdReads(true);
    seek("audit", times.get(10), false);
    push(100);
    simulation.holdReads(false);
    push(101);

    assertEquals(31, backlog());
  }

  @Test
  void totalsStayExactWhenChangesAndPopsInterruptARecount() {
    Seeds.run("TOTALS", HISTORIES, this::runHistory);
  }

  private List<Long> runHistory(long seed) {
    var random = new SplittableRandom(seed);
    start(seed, pick(random, List.of("span", "shared", "ordered")));
    var backlogs = new ArrayList<Long>();
    for (int round = 0; round < 10; round++) {
      random.ints(random.nextInt(8), 0, ORDERS + 10).forEach(this::push);
      switch (random.nextInt(12)) {
        case 0 -> new QueueCalls(simulation.engine().calls()).purge(TENANT, QUEUE, null);
        case 1, 2 -> simulation.pass(Duration.ofMinutes(20));
        case 3, 4, 5, 6, 7 -> GROUPS.forEach(group -> simulation.seek(all(group), Long.MAX_VALUE));
        default -> {}
      }
      simulation.pass(Duration.ofSeconds(1));
      simulation.holdReads(true);
      for (int left = 1 + random.nextInt(8); left > 0; left--) {
        change(random);
        IntStream.range(0, random.nextInt(12)).forEach(_ -> runOneRead());
        simulation.pass(Duration.ofMillis(250));
      }
      if (random.nextInt(5) == 0) {
        kill();
      }
      checkAgainstPartitions();
      backlogs.add(backlog());
    }
    return backlogs;
  }

  @Test
  void totalsStayExactWhenChangesInterruptTheWalksOverDeferredJobs() {
    Seeds.run("JOB_TOTALS", HISTORIES, this::runHistoryWithJobs);
  }

  private List<Long> runHistoryWithJobs(long seed) {
    var random = new SplittableRandom(seed);
    start(seed, "shared");
    var backlogs = new ArrayList<Long>();
    for (int round = 0; round < 4; round++) {
      queue.configure(
          "'retentionEnabled':true,'completedRetentionSeconds':" + pick(random, List.of(0, 20)));
      for (int jobs = 0; jobs < 12; jobs++) {
        times.add(simulation.engine().calls().term().nowMicros());
        queue.pushTo("order-" + random.nextInt(ORDERS), random.nextInt(30, 300), "job");
      }
      times.add(simulation.engine().calls().term().nowMicros() + 1_000);
      GROUPS.forEach(group -> simulation.seek(all(group), Long.MAX_VALUE));
      simulation.seek(all(pick(random, GROUPS)), times.get(times.size() - 13));
      IntStream.range(0, 4).forEach(_ -> simulation.pass(Duration.ofSeconds(10)));
      simulation.holdReads(true);
      for (int left = 1 + random.nextInt(12); left > 0; left--) {
        change(random);
        IntStream.range(0, random.nextInt(20)).forEach(_ -> runOneRead());
        simulation.pass(Duration.ofMillis(pick(random, List.of(250, 4_000))));
      }
      if (random.nextInt(3) == 0) {
        kill();
      }
      simulation.holdReads(false);
      simulation.pass(Duration.ofSeconds(70));
      checkAgainstPartitions();
      backlogs.add(backlog());
    }
    return backlogs;
  }

  private void change(RandomGenerator random) {
    var group = pick(random, GROUPS);
    long time = pick(random, times);
    switch (random.nextInt(10)) {
      case 0, 1, 2 -> seek(group, time, random.nextBoolean());
      case 3 -> seek(group, pick(random, List.of(0L, Long.MAX_VALUE)), false);
      case 4 -> delete(group, random.nextBoolean());
      case 5 -> setDedupWindow(pick(random, List.of(0, 60, 1_000, 7_200)));
      case 6 -> pop(group, "order-" + random.nextInt(ORDERS), 1, random.nextBoolean(), null);
      case 7 -> pop(group, null, 3, false, simulation.engine().timeline().instant(time));
      default -> pop(group, null, 1 + random.nextInt(5), random.nextBoolean(), null);
    }
    checkAgainstStorage();
  }

  private static <T> T pick(RandomGenerator random, List<T> choices) {
    return choices.get(random.nextInt(choices.size()));
  }
}

package dev.queencell.broker.writer;

import static org.junit.jupiter.api.Assertions.assertDoesNotThrow;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import dev.queencell.broker.engine.GroupCommands;
import dev.queencell.broker.engine.PartitionFilter;
import dev.queencell.broker.engine.PopRequests;
import dev.queencell.broker.engine.QueueView;
import dev.queencell.broker.engine.QueueView.PartitionView;
import dev.queencell.broker.storage.Rows.OpenRow;
import dev.queencell.broker.writer.admin.Inventories;
import dev.queencell.broker.writer.admin.QueueViews;
import dev.queencell.broker.writer.calls.GroupCalls;
import dev.queencell.broker.writer.calls.PartitionLists;
import dev.queencell.broker.writer.calls.QueueCalls;
import dev.queencell.broker.writer.jobs.JobInvariants;
import dev.queencell.broker.writer.paging.PartitionsInStorage;
import dev.queencell.broker.writer.queue.Partition;
import dev.queencell.broker.writer.queue.Seek;
import dev.queencell.platform.Json;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.UUID;
import java.util.concurrent.Future;
import java.util.function.Predicate;
import java.util.stream.IntStream;
import java.util.stream.LongStream;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterEach;

/** A simulated queue of paged-out partitions, whose totals are checked after each read. */
abstract class TotalsFixture {
  static final UUID TENANT = new UUID(1, 1);
  static final String QUEUE = "orders";
  static final int ORDERS = 40;

  Simulation simulation;
  SimulatedQueue queue;

  /** The time just before each push. */
  final List<Long> times = new ArrayList<>();

  /** The changes that have been started, and may wait for reads. */
  final List<Future<Boolean>> changes = new ArrayList<>();

  @AfterEach
  void stop() {
    simulation.close();
  }

  /** Starts a broker whose queue has only finished partitions, all paged out. */
  void start(long seed, String delivery) {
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

  void push(int order) {
    times.add(simulation.engine().calls().term().nowMicros() + 1_000);
    simulation.pass(Duration.ofMillis(10));
    queue.pushTo("order-" + order, 0, "m".repeat(1 + order));
  }

  /** Starts a pop, which may wait for reads. */
  void pop(String group, String partition, int batch, boolean fromNew, Instant from) {
    var _ =
        simulation
            .engine()
            .pop(
                PopRequests.plain(
                    TENANT, QUEUE, partition, null, null, group, batch, batch, true, 0, 0, fromNew,
                    from));
  }

  void seek(String group, long sinceMicros, boolean isBack) {
    changes.add(new PagedSteps(simulation).seek(all(group), new Seek(sinceMicros, isBack)));
  }

  void delete(String group, boolean withSubscription) {
    changes.add(new PagedSteps(simulation).delete(all(group), withSubscription));
  }

  void setDedupWindow(int seconds) {
    var options = Json.object().put("dedupWindowSeconds", seconds);
    changes.add(new PagedSteps(simulation).configure(TENANT, QUEUE, options));
  }

  void kill() {
    changes.clear();
    simulation.kill();
  }

  static GroupCommands.CursorKey all(String group) {
    return new GroupCommands.CursorKey(TENANT, group, QUEUE, null);
  }

  GroupCalls groups() {
    return new GroupCalls(simulation.engine().calls());
  }

  void runOneRead() {
    simulation.hold();
    simulation.runReads();
    simulation.release();
    checkAgainstStorage();
  }

  /** Compares the totals with the partitions at this instant, whatever is under way. */
  void checkAgainstStorage() {
    var writer = simulation.engine().calls().term().parts;
    var found = writer.directory.find(TENANT, QUEUE);
    if (found == null) {
      // The tenant has not been loaded since a crash.
      return;
    }
    var all = storedPartitions();
    var timeline = writer.commit.timeline();
    if (found.pagedOut().isCounting()) {
      for (var group : Arrays.asList(null, "billing", "audit", "search")) {
        long pending =
            all.stream()
                .map(one -> QueueViews.of(one, group, timeline))
                .filter(inDepthOf(group))
                .mapToLong(PartitionView::pending)
                .sum();
        assertTrue(
            QueueViews.of(found, group, false, timeline).pending() >= pending, "an upper bound");
      }
      return;
    }
    for (var group : Arrays.asList(null, "billing", "audit", "search")) {
      var views = all.stream().map(one -> QueueViews.of(one, group, timeline)).toList();
      long pagedCopyBytes =
          all.stream().filter(one -> one.isDetached()).mapToLong(Partition::deferredBytes).sum();
      checkTotals(
          views,
          found.copyBytes() + pagedCopyBytes,
          QueueViews.of(found, group, false, timeline),
          group);
    }
    assertEquals(
        all.stream().mapToLong(Partition::completedBytes).sum(),
        Inventories.Size.of(found).completedBytes());
  }

  private List<Partition> storedPartitions() {
    var writer = simulation.engine().calls().term().parts;
    var found = writer.directory.find(TENANT, QUEUE);
    return assertDoesNotThrow(
        () -> PartitionsInStorage.of(found, simulation.storage.reader(), writer.cursors));
  }

  /** Selects the partitions that one of several groups has popped by name, or else all. */
  private Predicate<PartitionView> inDepthOf(String group) {
    var byName =
        storedPartitions().stream()
            .filter(one -> one.cursor(group) != null && !one.cursor(group).group.subscribes())
            .filter(one -> one.queue.groups.size() > 1)
            .map(one -> one.name)
            .toList();
    return one -> byName.isEmpty() || byName.contains(one.name());
  }

  private void checkTotals(List<PartitionView> all, long copyBytes, QueueView view, String group) {
    var counted = all.stream().filter(inDepthOf(group)).toList();
    assertEquals(
        List.of(
            counted.stream().mapToLong(PartitionView::pending).sum(),
            counted.stream().filter(one -> one.pending() > 0).count(),
            counted.stream().mapToLong(PartitionView::ready).sum(),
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

  long backlog() {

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
    assertDoesNotThrow(() ->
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
        .allMatch(cursor -> JobInvariants.isDeferred(cursor, row.offset()));
  }

  void checkAgainstPartitions() {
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
}

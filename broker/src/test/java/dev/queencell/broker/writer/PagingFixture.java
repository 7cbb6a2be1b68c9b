package dev.queencell.broker.writer;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import dev.queencell.api.plan.PlanHeaders;
import dev.queencell.broker.engine.GroupCommands.CursorKey;
import dev.queencell.broker.engine.GroupState;
import dev.queencell.broker.engine.PopRequest;
import dev.queencell.broker.engine.PopRequests;
import dev.queencell.broker.engine.PushItem;
import dev.queencell.broker.engine.PushOutcome;
import dev.queencell.broker.engine.QueueCaps;
import dev.queencell.broker.engine.SqsCommands;
import dev.queencell.broker.engine.TenantLimits;
import dev.queencell.broker.storage.Caller;
import dev.queencell.broker.storage.Slice;
import dev.queencell.broker.storage.SqsOptions;
import dev.queencell.broker.writer.calls.GroupCalls;
import dev.queencell.broker.writer.calls.SqsCalls;
import dev.queencell.platform.Json;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.UUID;
import java.util.function.Supplier;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterEach;

/** A simulated queue with a partition for each order, which the group "billing" consumes. */
abstract class PagingFixture {
  static final UUID TENANT = new UUID(1, 1);
  static final int ORDERS = 1_600;
  static final int BATCH = 200;

  /** The idle partitions that may wait in memory, and a page. */
  static final int IN_MEMORY_MAX = 1_000 + 256 + BATCH;

  final Simulation simulation = new Simulation(1, 1 << 20, 1 << 20, config -> config);
  final SimulatedQueue queue = new SimulatedQueue(simulation, TENANT, "orders");
  int inMemoryMax = IN_MEMORY_MAX;

  @AfterEach
  void stop() {
    simulation.close();
  }

  List<PushOutcome> push(int from, int to) {
    var items =
        IntStream.range(from, to)
            .mapToObj(n ->
                new PushItem(
                    "orders", "order-" + n, Slice.utf8("paid-" + n), null, Slice.utf8("" + n)));
    return simulation.engine().push(TENANT, items.toList());
  }

  /** A pop of the queue's partitions with the given width. */
  static PopRequest request(
      String group,
      int batch,
      PopRequest.Width width,
      boolean autoAck,
      int waitMs,
      boolean fromNew) {
    return new PopRequest(
        TENANT,
        PopRequest.Source.of("orders"),
        new PopRequest.Subscriber(group, fromNew, null, false, false),
        new PopRequest.Batch(batch, width == PopRequest.Width.SENT ? batch : 1, width),
        new PopRequest.Lease(autoAck, 0, null, Caller.UNKNOWN),
        waitMs,
        PopRequest.Allowed.anyGroup(SimulatedQueue.ORDINARY));
  }

  List<String> pop(String group, boolean fromNew) {
    return pop(group, fromNew, 0);
  }

  private List<String> pop(String group, boolean fromNew, int waitMs) {
    var request = request(group, BATCH, PopRequest.Width.SENT, true, waitMs, fromNew);
    var result = simulation.engine().pop(request).result();
    if (waitMs > 0) {
      // The pager backs off for some time when no partition can leave memory.
      simulation.pass(Duration.ofMillis(result.isDone() ? 250 : waitMs));
    }
    assertTrue(result.isDone());
    assertTrue(inMemory() <= inMemoryMax, inMemory() + " partitions are in memory");
    return SimulatedQueue.texts(SimulatedQueue.messages(result.join()));
  }

  List<Integer> drain(String group) {
    return drain(() -> pop(group, false));
  }

  /** A new group subscribes to new messages only. */
  List<Integer> drainByLongPolls(String group) {
    return drain(() -> pop(group, true, 10_000));
  }

  private static List<Integer> drain(Supplier<List<String>> pop) {
    return Stream.generate(pop)
        .takeWhile(some -> !some.isEmpty())
        .flatMap(List::stream)
        .map(Integer::valueOf)
        .sorted()
        .toList();
  }

  static List<Integer> range(int from, int to) {
    return IntStream.range(from, to).boxed().toList();
  }

  void handle(int from, int to) {
    for (int first = from; first < to; first += BATCH) {
      push(first, first + BATCH);
      assertEquals(range(first, first + BATCH), drain("billing"));
    }
    simulation.pass(Duration.ofMinutes(1));
  }

  /** Completes up to a hundred messages of one partition; a new group skips earlier ones. */
  List<String> popByName(String group, String partition) {
    var request =
        PopRequests.plain(
            TENANT, "orders", partition, null, null, group, 100, 1, true, 0, 0, true, null);
    return SimulatedQueue.texts(
        SimulatedQueue.messages(simulation.engine().pop(request).result().join()));
  }

  /** The lag that the list of groups shows. */
  long listedLag(String group) {
    var state =
        new GroupCalls(simulation.engine().calls())
            .list(TENANT, group)
            .toList()
            .getFirst()
            .getFirst();
    return state.pagedOut().lag()
        + state.cursors().stream().mapToLong(GroupState.Cursor::lag).sum();
  }

  long inMemory() {
    return simulation.engine().calls().term().parts.directory.partitionCount();
  }

  long lag(String group) {
    return simulation.engine().queue(TENANT, "orders", group).orElseThrow().pending();
  }

  static CursorKey all(String group) {
    return new CursorKey(TENANT, group, "orders", null);
  }

  /** Lets much time pass at once, without the writer's work of each minute, and runs retention. */
  void skip(Duration time) {
    simulation.clock().advance(time.toNanos());
    runRetention();
  }

  void runRetention() {
    for (int round = 0; round < 3; round++) {
      simulation.pass(Duration.ofSeconds(1));
    }
  }

  SimulatedQueue fifo(String name, SqsOptions.Redrive redrive) {
    var options =
        Json.object()
            .put("delivery", "ordered")
            .put("retryLimit", 0)
            .put("retryLimitCounts", "deliveries");
    var sqs = SqsOptions.NONE.withAttributes(Map.of(), redrive, 0);
    new SqsCalls(simulation.engine().calls())
        .create(TENANT, name, new SqsCommands.Change(options, sqs), PlanHeaders.NO_LIMIT);
    return new SimulatedQueue(simulation, TENANT, name);
  }

  void admitOnFree() {
    var free =
        Map.of(
            PlanHeaders.DEFAULT_RETENTION_SECONDS,
            "86400",
            PlanHeaders.RETAINED_BYTES_MAX,
            "" + (1 << 30),
            PlanHeaders.PARTITIONS_MAX,
            "" + QueueCaps.BEYOND_STORAGE);
    simulation.engine().calls().admit(TENANT, TenantLimits.of(free::get));
  }
}

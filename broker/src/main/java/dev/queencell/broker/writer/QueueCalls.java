package dev.queencell.broker.writer;

import static java.util.stream.Collectors.toMap;

import dev.queencell.api.plan.Holdings;
import dev.queencell.broker.engine.Inventory;
import dev.queencell.broker.engine.QueueView;
import dev.queencell.broker.store.EntryKey;
import java.sql.SQLException;
import java.util.ArrayList;
import java.util.Collection;
import java.util.Comparator;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.Set;
import java.util.UUID;
import tools.jackson.databind.node.ObjectNode;

/**
 * The commands on queues: configure, show, purge and delete, and the inventories of tenants.
 * Thread-safe; throws like {@link Engine}.
 */
public record QueueCalls(WriterCalls calls) {
  /** A purge of more partitions, or of many open messages, is several commits. */
  private static final int PARTITIONS_PER_COMMIT = 1_000;

  /** An odd number with well mixed bits, so that two changes hardly cancel each other. */
  private static final long MIX = 0x9E3779B97F4A7C15L;

  /** As {@link Engine#configure}. */
  public QueueView configure(
      UUID tenant,
      String queue,
      String namespace,
      String task,
      ObjectNode options,
      boolean replace) {
    return calls.onWriter(
        tenant,
        writer -> QueueTasks.configure(writer, tenant, queue, namespace, task, options, replace));
  }

  /** A tenant's queues by name, without their partitions. */
  public List<QueueView> list(UUID tenant) {
    return calls.onWriter(tenant, writer -> views(writer.directory.queuesOf(tenant))).stream()
        .sorted(Comparator.comparing(QueueView::name))
        .toList();
  }

  private static List<QueueView> views(Collection<Queue> queues) {
    return queues.stream().map(queue -> QueueTasks.view(queue, null, false)).toList();
  }

  /** As {@link Engine#queue}. */
  public Optional<QueueView> view(UUID tenant, String queue, String group) {
    return calls.onQueue(tenant, queue, found -> QueueTasks.view(found, group, true));
  }

  /** As {@link Engine#isUsed}. */
  public boolean isUsed(UUID tenant, String queue) {
    return calls.onQueue(tenant, queue, found -> !found.partitions.isEmpty()).orElse(false);
  }

  /** The number under which a queue's rows are stored; empty without such a queue. */
  public Optional<Long> idOf(UUID tenant, String queue) {
    return calls.onQueue(tenant, queue, found -> found.id);
  }

  /** As {@link Engine#deleteQueue}. */
  public boolean delete(UUID tenant, String queue) {
    return calls.onWriter(tenant, writer -> QueueTasks.delete(writer, tenant, queue));
  }

  /** Removes what the broker knows of a deleted tenant's plan. */
  public void forgetPlan(UUID tenant) {
    calls.onWriter(
        tenant,
        writer -> {
          writer.queues.plans.forget(tenant, writer.commit.rows());
          return null;
        });
  }

  /**
   * Empties a queue. The first offset of each partition moves to its end, and every cursor with it,
   * so live leases end. Retention deletes the rows later.
   *
   * @param partition null for all
   * @return the number of messages; empty when the queue or the partition is missing
   */
  public OptionalLong purge(UUID tenant, String queue, String partition) {
    var names = calls.onQueue(tenant, queue, found -> names(found, partition)).orElse(null);
    if (names == null) {
      return OptionalLong.empty();
    }
    long deleted =
        DeferredSweep.run(
            calls,
            tenant,
            queue,
            null,
            found ->
                partition == null || partition.equals(found.name) ? found.nextOffset - 1 : null,
            Seek.TO_THE_END);
    for (int from = 0; from < names.size(); ) {
      var some = names.subList(from, Math.min(names.size(), from + PARTITIONS_PER_COMMIT));
      var step =
          calls.onWriter(
              tenant, writer -> empty(writer, writer.directory.find(tenant, queue), some));
      from += step.partitions();
      deleted += step.messages();
    }
    return OptionalLong.of(deleted);
  }

  private record Emptied(int partitions, long messages) {}

  private static List<String> names(Queue queue, String partition) {
    if (partition != null && !queue.partitions.containsKey(partition)) {
      return null;
    }
    return partition == null ? List.copyOf(queue.partitions.keySet()) : List.of(partition);
  }

  /** Empties the first of some partitions, at least one. */
  private static Emptied empty(Writer writer, Queue queue, List<String> names) throws SQLException {
    // A first offset never lies inside a segment: what was pushed before is committed first.
    writer.flush(writer.clock.nanoTime());
    long deleted = 0;
    int taken = 0;
    for (int ended = 0;
        taken < names.size() && ended < MessageTimeouts.COMMIT_MESSAGES_MAX;
        taken++) {
      var partition = queue == null ? null : queue.partitions.get(names.get(taken));
      if (partition == null) {
        continue;
      }
      deleted += partition.retained();
      long kept = partition.nextOffset - partition.firstOffset;
      if (kept > 0) {
        writer.retention.purge(partition);
      }
      for (var cursor : partition.cursors()) {
        ended += cursor.openCount();
        // A straggler outlives the segments of its partition.
        if (kept > 0 || cursor.openCount() > 0) {
          writer.delivery.move(cursor, partition.nextOffset - 1, Seek.TO_THE_END);
        }
      }
    }
    return new Emptied(taken, deleted);
  }

  /**
   * The inventories of the first tenants of a list.
   *
   * @param namesMax a queue with more partitions is listed without their names
   * @param rowsMax the result ends with the tenant that brings it to so many queues and names
   */
  public List<Inventory> inventories(List<UUID> tenants, int namesMax, int rowsMax) {
    return calls.onWriter(
        null,
        writer -> {
          var listed = new ArrayList<Inventory>();
          long rows = 0;
          while (listed.size() < tenants.size() && rows < rowsMax) {
            var inventory = inventory(writer, tenants.get(listed.size()), namesMax);
            listed.add(inventory);
            rows += inventory.queues() == null ? 0 : rowsOf(inventory.queues());
          }
          return listed;
        });
  }

  private static long rowsOf(List<Inventory.QueueRow> queues) {
    return queues.stream()
        .mapToLong(queue -> 1L + (queue.partitionNames() == null ? 0 : queue.partitions()))
        .sum();
  }

  private static Inventory inventory(Writer writer, UUID tenant, int namesMax) {
    if (writer.moving.refusal(tenant) != null) {
      return new Inventory(tenant, null, 0, null);
    }
    var queues = new ArrayList<Inventory.QueueRow>();
    for (var queue : writer.directory.queuesOf(tenant)) {
      int partitions = queue.partitions.size();
      var names = partitions <= namesMax ? List.copyOf(queue.partitions.keySet()) : null;
      int empty = (int) queue.partitions.values().stream().filter(Partition::isEmpty).count();
      queues.add(
          new Inventory.QueueRow(
              queue.key.name(), partitions, empty, queue.retainedBytes(), names));
    }
    return new Inventory(
        tenant, queues, bytesBesideQueues(writer, tenant), holdings(writer, tenant));
  }

  private static Holdings holdings(Writer writer, UUID tenant) {
    var queues = writer.directory.queuesOf(tenant).stream().map(QueueCalls::holding).toList();
    var sum = writer.queues.sums.of(tenant);
    long timerBytes = entryBytes(writer, tenant, EntryKey.Kind.TIMER, EntryKey.Kind.SCHEDULES);
    return new Holdings(
        queues.stream().mapToLong(Holdings.Queue::completedBytes).sum(),
        queues.stream().mapToLong(Holdings.Queue::backlogBytes).sum(),
        sum.deadLetterBytes(),
        entryBytes(writer, tenant, EntryKey.Kind.values()) - timerBytes,
        timerBytes,
        sum.traceBytes(),
        queues);
  }

  private static Holdings.Queue holding(Queue queue) {
    long completed = queue.partitions.values().stream().mapToLong(Partition::completedBytes).sum();
    return new Holdings.Queue(
        queue.key.name(), completed, queue.retainedBytes() - completed, queue.deadLetterBytes);
  }

  /** What a tenant stores beside the messages of its queues. */
  private static long bytesBesideQueues(Writer writer, UUID tenant) {
    var sum = writer.queues.sums.of(tenant);
    return sum.deadLetterBytes()
        + sum.traceBytes()
        + entryBytes(writer, tenant, EntryKey.Kind.values());
  }

  private static long entryBytes(Writer writer, UUID tenant, EntryKey.Kind... kinds) {
    long bytes = 0;
    for (var kind : kinds) {
      bytes += writer.entries.sums.of(tenant, kind).storedBytes(kind);
    }
    return bytes;
  }

  /** The bytes that each tenant stores. */
  public Map<UUID, Long> storedBytes() {
    var tenants = tenants(calls.term());
    return calls.onWriter(
        null, writer -> tenants.stream().collect(toMap(one -> one, one -> bytesOf(writer, one))));
  }

  private static long bytesOf(Writer writer, UUID tenant) {
    return bytesBesideQueues(writer, tenant)
        + writer.directory.queuesOf(tenant).stream().mapToLong(Queue::retainedBytes).sum();
  }

  /** The tenants that store anything, as a new set. Does not wait for the writer. */
  public static Set<UUID> tenants(Term term) {
    var tenants = new HashSet<>(term.queues.sums.tenants());
    term.queues.all().forEach(queue -> tenants.add(queue.key.tenant()));
    term.writer.entries.sums.tenants().forEach(tenants::add);
    return tenants;
  }

  /**
   * For each tenant a number that changes with its queues, partitions, holdings or scheduled runs.
   */
  public static long[] fingerprints(Term term, List<UUID> tenants) {
    return WriterCalls.joined(
        term.ask(
            null, writer -> tenants.stream().mapToLong(one -> fingerprint(writer, one)).toArray()));
  }

  private static long fingerprint(Writer writer, UUID tenant) {
    long print = bytesBesideQueues(writer, tenant) * MIX + writer.entries.schedulesVersion(tenant);
    for (var queue : writer.directory.queuesOf(tenant)) {
      print = print * MIX + queue.id;
      print = print * MIX + queue.retainedBytes();
      for (var partition : queue.partitions.values()) {
        print = print * MIX + partition.id;
        print = print * MIX + partition.completedBytes();
      }
    }
    return print;
  }
}

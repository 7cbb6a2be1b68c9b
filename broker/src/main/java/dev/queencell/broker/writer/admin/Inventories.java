package dev.queencell.broker.writer.admin;

import dev.queencell.api.plan.Holdings;
import dev.queencell.broker.engine.Inventory;
import dev.queencell.broker.store.EntryKey;
import dev.queencell.broker.writer.entries.Entries;
import dev.queencell.broker.writer.state.MovingTenants;
import dev.queencell.broker.writer.state.Partition;
import dev.queencell.broker.writer.state.Queue;
import dev.queencell.broker.writer.state.QueueDirectory;
import dev.queencell.broker.writer.state.TenantSums;
import java.util.ArrayList;
import java.util.List;
import java.util.UUID;

/** Sums up what tenants store, for their quotas and bills. */
public record Inventories(
    QueueDirectory directory, TenantSums sums, Entries entries, MovingTenants moving) {
  /** An odd number with well mixed bits, so that two changes hardly cancel each other. */
  private static final long MIX = 0x9E3779B97F4A7C15L;

  /** The inventories of the first tenants of a list, until they hold so many queues and names. */
  public List<Inventory> list(List<UUID> tenants, int namesMax, int rowsMax) {
    var listed = new ArrayList<Inventory>();
    long rows = 0;
    while (listed.size() < tenants.size() && rows < rowsMax) {
      var inventory = inventory(tenants.get(listed.size()), namesMax);
      listed.add(inventory);
      rows += inventory.queues() == null ? 0 : rowsOf(inventory.queues());
    }
    return listed;
  }

  private static long rowsOf(List<Inventory.QueueRow> queues) {
    return queues.stream()
        .mapToLong(queue -> 1L + (queue.partitionNames() == null ? 0 : queue.partitions()))
        .sum();
  }

  private Inventory inventory(UUID tenant, int namesMax) {
    if (moving.refusal(tenant) != null) {
      return new Inventory(tenant, null, 0, null);
    }
    var queues = new ArrayList<Inventory.QueueRow>();
    for (var queue : directory.queuesOf(tenant)) {
      int partitions = queue.partitions.size();
      var names = partitions <= namesMax ? List.copyOf(queue.partitions.keySet()) : null;
      int empty = (int) queue.partitions.values().stream().filter(Partition::isEmpty).count();
      queues.add(
          new Inventory.QueueRow(
              queue.key.name(), partitions, empty, queue.retainedBytes(), names));
    }
    return new Inventory(tenant, queues, bytesBesideQueues(tenant), holdings(tenant));
  }

  private Holdings holdings(UUID tenant) {
    var queues = directory.queuesOf(tenant).stream().map(Inventories::holding).toList();
    var sum = sums.of(tenant);
    long timerBytes = entryBytes(tenant, EntryKey.Kind.TIMER, EntryKey.Kind.SCHEDULES);
    return new Holdings(
        queues.stream().mapToLong(Holdings.Queue::completedBytes).sum(),
        queues.stream().mapToLong(Holdings.Queue::backlogBytes).sum(),
        sum.deadLetterBytes(),
        entryBytes(tenant, EntryKey.Kind.values()) - timerBytes,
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
  private long bytesBesideQueues(UUID tenant) {
    var sum = sums.of(tenant);
    return sum.deadLetterBytes() + sum.traceBytes() + entryBytes(tenant, EntryKey.Kind.values());
  }

  private long entryBytes(UUID tenant, EntryKey.Kind... kinds) {
    long bytes = 0;
    for (var kind : kinds) {
      bytes += entries.sum(tenant, kind).storedBytes(kind);
    }
    return bytes;
  }

  public long bytesOf(UUID tenant) {
    return bytesBesideQueues(tenant)
        + directory.queuesOf(tenant).stream().mapToLong(Queue::retainedBytes).sum();
  }

  public long fingerprint(UUID tenant) {
    long print = bytesBesideQueues(tenant) * MIX + entries.schedulesVersion(tenant);
    for (var queue : directory.queuesOf(tenant)) {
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

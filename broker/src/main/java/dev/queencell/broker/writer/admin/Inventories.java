package dev.queencell.broker.writer.admin;

import com.fasterxml.jackson.annotation.JsonFormat;
import com.fasterxml.jackson.annotation.JsonSetter;
import com.fasterxml.jackson.annotation.Nulls;
import dev.queencell.api.plan.Holdings;
import dev.queencell.broker.engine.Inventory;
import dev.queencell.broker.storage.DiskUsage;
import dev.queencell.broker.storage.EntryKey;
import dev.queencell.broker.writer.entries.Entries;
import dev.queencell.broker.writer.queue.Queue;
import dev.queencell.broker.writer.queue.QueueDirectory;
import dev.queencell.broker.writer.queue.QueueTotals;
import dev.queencell.broker.writer.tenant.Tenants;
import dev.queencell.platform.Json;
import java.util.ArrayList;
import java.util.Collection;
import java.util.List;
import java.util.UUID;
import java.util.stream.Stream;

/**
 * Sums up what tenants store, for their quotas and bills. An {@link Inventory} is the report that
 * the proxy gets, and its {@link Holdings} split the bytes by what holds them. The totals of
 * entries are in memory also for an unloaded tenant.
 */
public record Inventories(QueueDirectory directory, Tenants tenants, Entries entries) {

  /** An odd number with well mixed bits, so that two changes hardly cancel each other. */
  private static final long MIX = 0x9E3779B97F4A7C15L;

  /**
   * A queue's partition counts and bytes; an unloaded tenant's summary row has a JSON list of
   * these. {@code partitionBytes} is the charge for partitions beyond those that the plan includes.
   * Rows of release 0.6 lack it, and count it as completed.
   */
  @JsonFormat(shape = JsonFormat.Shape.ARRAY)
  public record Size(
      String name,
      int partitions,
      int emptyPartitions, // Those without an uncompleted message.
      long retainedBytes, // The completed messages, the backlog, and partitionBytes.
      long completedBytes,
      long deadLetterBytes,
      @JsonSetter(nulls = Nulls.AS_EMPTY) long partitionBytes) {
    public static Size of(Queue queue) {
      var totals = new QueueTotals(queue);
      return new Size(
          queue.key.name(),
          queue.partitionCount(),
          queue.partitionCount() - queue.activity.withWork(),
          totals.retainedBytes(),
          totals.completedBytes(),
          queue.deadLetterBytes(),
          totals.partitionRowBytes());
    }

    Inventory.QueueRow row() {
      return new Inventory.QueueRow(name, partitions, emptyPartitions, retainedBytes);
    }

    Holdings.Queue holding() {
      long backlog = retainedBytes - completedBytes - partitionBytes;
      return new Holdings.Queue(name, completedBytes, backlog, partitionBytes, deadLetterBytes);
    }
  }

  /**
   * The inventories of the first tenants of a list, until they hold so many queues. That of an
   * unloaded or moving tenant has only a fingerprint; {@link #ofUnloaded} completes the former.
   */
  public List<Inventory> list(List<UUID> ids, int rowsMax) {
    var listed = new ArrayList<Inventory>();
    long rows = 0;
    while (listed.size() < ids.size() && rows < rowsMax) {
      var tenant = ids.get(listed.size());
      var summary = tenants.summary(tenant);
      boolean isUnloaded = summary != null;
      if (isUnloaded || tenants.isMoving(tenant)) {
        listed.add(new Inventory(tenant, fingerprint(tenant), null, 0, null));
        rows += isUnloaded ? summary.queues() : 0;
      } else {
        listed.add(inventory(tenant, fingerprint(tenant), sizes(tenant)));
        rows += listed.getLast().queues().size();
      }
    }
    return listed;
  }

  private List<Size> sizes(UUID tenant) {
    return directory.queuesOf(tenant).stream().map(Size::of).toList();
  }

  /** Completes an unloaded tenant's inventory from its summary row's JSON. For any thread. */
  public Inventory ofUnloaded(Inventory listed, String json) {
    var sizes = List.of(Json.mapper().readValue(json, Size[].class));
    return inventory(listed.tenant(), listed.fingerprint(), sizes);
  }

  private Inventory inventory(UUID tenant, long fingerprint, List<Size> sizes) {
    var rows = sizes.stream().map(Size::row).toList();
    return new Inventory(
        tenant, fingerprint, rows, bytesBesideQueues(tenant), holdings(tenant, sizes));
  }

  /** The tenant must be loaded. */
  public Holdings holdingsOf(UUID tenant) {
    return holdings(tenant, sizes(tenant));
  }

  private Holdings holdings(UUID tenant, List<Size> sizes) {
    var queues = sizes.stream().map(Size::holding).toList();
    var sum = tenants.sums(tenant);
    long timerBytes = entryBytes(tenant, EntryKey.Kind.TIMER, EntryKey.Kind.SCHEDULES);
    return new Holdings(
        queues.stream().mapToLong(Holdings.Queue::completedBytes).sum(),
        queues.stream().mapToLong(Holdings.Queue::backlogBytes).sum(),
        queues.stream().mapToLong(Holdings.Queue::partitionBytes).sum(),
        sum.deadLetterBytes(),
        entryBytes(tenant, EntryKey.Kind.values()) - timerBytes,
        timerBytes,
        sum.traceBytes(),
        queues);
  }

  private long bytesBesideQueues(UUID tenant) {
    var sum = tenants.sums(tenant);
    return sum.deadLetterBytes() + sum.traceBytes() + entryBytes(tenant, EntryKey.Kind.values());
  }

  private long entryBytes(UUID tenant, EntryKey.Kind... kinds) {
    return Stream.of(kinds).mapToLong(kind -> entries.sum(tenant, kind).storedBytes(kind)).sum();
  }

  /** All bytes of a tenant. While it is being unloaded, both its summary and memory have queues. */
  public long bytesOf(UUID tenant) {
    var summary = tenants.summary(tenant);
    return bytesBesideQueues(tenant)
        + (summary == null ? 0 : summary.storedBytes())
        + directory.queuesOf(tenant).stream()
            .mapToLong(one -> new QueueTotals(one).retainedBytes())
            .sum();
  }

  /** The same, or a marker if the tenant is unloaded and its summary has no totals yet. */
  public long knownBytesOf(UUID tenant) {
    return tenants.lacksFigures(tenant) ? DiskUsage.UNKNOWN_BYTES : bytesOf(tenant);
  }

  /** A hash of a tenant's inventory and its schedules' runs, by which a caller sees a change. */
  public long fingerprint(UUID tenant) {
    var summary = tenants.summary(tenant);
    long ofQueues =
        (summary == null ? 0 : summary.fingerprint()) + fingerprintOf(directory.queuesOf(tenant));
    long ofOthers = bytesBesideQueues(tenant) * MIX + entries.schedulesVersion(tenant);
    return ofOthers * MIX + ofQueues;
  }

  /** Some queues' part of a fingerprint: a sum, so that they can be unloaded in steps. */
  public static long fingerprintOf(Collection<Queue> queues) {
    long sum = 0;
    for (var queue : queues) {
      long print = new QueueTotals(queue).fingerprint(MIX);
      sum += (print ^ (print >>> 32)) * MIX; // Mixed, so two queues' changes don't cancel out.
    }
    return sum;
  }
}

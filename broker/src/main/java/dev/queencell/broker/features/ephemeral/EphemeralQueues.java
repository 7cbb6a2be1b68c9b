package dev.queencell.broker.features.ephemeral;

import dev.queencell.broker.features.ephemeral.EphemeralQueue.Drop;
import dev.queencell.platform.HttpProblem;
import java.util.EnumMap;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;
import java.util.UUID;
import java.util.concurrent.ThreadLocalRandom;
import java.util.function.Consumer;
import java.util.function.LongConsumer;
import java.util.function.LongSupplier;

/**
 * The registry of all tenants' ephemeral (in-memory) queues, which enforces their memory limits.
 * One lock guards all of them, and is never held during a wait or socket I/O. A tenant's own limit
 * is fixed, so that a program can rely on it; their total has a limit too. Thread-safe.
 */
final class EphemeralQueues {
  final LongSupplier cellBytesMax;

  private final long tenantBytesMax;
  private final LongSupplier clock;
  private final Map<UUID, Tenant> tenants = new HashMap<>();
  private final Map<Drop, Long> drops = new EnumMap<>(Drop.class);
  private long cellBytes;
  private volatile String epoch = newEpoch();

  private static final class Tenant {
    final Map<String, EphemeralQueue> queues = new TreeMap<>();
    long bytes;
  }

  /** An operation on one ephemeral queue, which runs under the lock of all such queues. */
  interface Use<T> {
    /**
     * Runs the operation.
     *
     * @param capacity throws when the queue may not grow by the given bytes of heap
     */
    T on(EphemeralQueue queue, long now, LongConsumer capacity);
  }

  /**
   * @param clock monotonic nanoseconds from 0
   */
  EphemeralQueues(LongSupplier cellBytesMax, long tenantBytesMax, LongSupplier clock) {
    this.cellBytesMax = cellBytesMax;
    this.tenantBytesMax = tenantBytesMax;
    this.clock = clock;
  }

  private static String newEpoch() {
    return Long.toHexString(ThreadLocalRandom.current().nextLong());
  }

  /** A random part of all message ids, which changes when the queues are cleared. */
  String epoch() {
    return epoch;
  }

  long now() {
    return clock.getAsLong();
  }

  /** Runs an operation on a queue, which is created if it is new. */
  synchronized <T> T use(UUID id, String name, Use<T> use) {
    return use(id, make(id, name, bytes -> requireCapacity(id, bytes)), use);
  }

  private <T> T use(UUID id, EphemeralQueue queue, Use<T> use) {
    long now = now();
    long before = queue.heapBytes();
    try {
      queue.expire(now);
      return use.on(queue, now, bytes -> requireCapacity(id, queue.heapBytes() - before + bytes));
    } finally {
      charge(id, queue.heapBytes() - before);
    }
  }

  /** Runs an operation on a queue if it exists. */
  synchronized <T> Optional<T> find(UUID id, String name, Use<T> use) {
    return Optional.ofNullable(queuesOf(id).get(name)).map(queue -> use(id, queue, use));
  }

  synchronized List<String> names(UUID id) {
    return List.copyOf(queuesOf(id).keySet());
  }

  private Map<String, EphemeralQueue> queuesOf(UUID id) {
    var tenant = tenants.get(id);
    return tenant == null ? Map.of() : tenant.queues;
  }

  private EphemeralQueue make(UUID id, String name, LongConsumer capacity) {
    var queue = queuesOf(id).get(name);
    if (queue == null) {
      queue = new EphemeralQueue(now(), why -> drops.merge(why, 1L, Long::sum));
      capacity.accept(queue.heapBytes());
      tenants.computeIfAbsent(id, key -> new Tenant()).queues.put(name, queue);
      charge(id, queue.heapBytes());
    }
    return queue;
  }

  private void requireCapacity(UUID id, long bytes) {
    if (bytes > 0 && bytesOf(id) + bytes > tenantBytesMax) {
      throw new HttpProblem(
          403,
          "the ephemeral queues of a tenant may use at most %d bytes of memory"
              .formatted(tenantBytesMax),
          "ephemeral_quota_exceeded");
    }
    if (bytes > 0 && cellBytes + bytes > cellBytesMax.getAsLong()) {
      throw new HttpProblem(
          503, "the cell's memory for ephemeral queues is full", "ephemeral_unavailable", 1);
    }
  }

  private void charge(UUID id, long bytes) {
    tenants.get(id).bytes += bytes;
    cellBytes += bytes;
  }

  /** Applies a stored declaration, even beyond the memory limits. */
  synchronized void declare(UUID id, String name, Options options) {
    var queue = make(id, name, bytes -> {});
    queue.options = options;
    queue.declared = true;
  }

  /** False when there was no such queue. */
  synchronized boolean delete(UUID id, String name) {
    var queue = queuesOf(id).get(name);
    if (queue == null) {
      return false;
    }
    queue.groups.values().forEach(Subscription::wakeAll);
    charge(id, -queue.heapBytes());
    queuesOf(id).remove(name);
    if (queuesOf(id).isEmpty()) {
      tenants.remove(id);
    }
    return true;
  }

  synchronized void leave(Subscription group, String partition, Runnable wake) {
    group.leave(partition, wake);
  }

  synchronized void forEach(Consumer<EphemeralQueue> action) {
    tenants.values().forEach(tenant -> tenant.queues.values().forEach(action));
  }

  /** Expires leases, drops old messages, and removes idle groups and queues. */
  synchronized void sweep() {
    for (var id : List.copyOf(tenants.keySet())) {
      for (var name : names(id)) {
        if (use(id, name, (queue, now, capacity) -> queue.sweep(now))) {
          delete(id, name);
        }
      }
    }
  }

  /** Removes all queues; the message ids that were given out become stale. */
  synchronized void clear() {
    tenants.clear();
    cellBytes = 0;
    epoch = newEpoch();
  }

  synchronized long cellBytes() {
    return cellBytes;
  }

  synchronized long bytesOf(UUID id) {
    return tenants.containsKey(id) ? tenants.get(id).bytes : 0;
  }

  synchronized int count() {
    return tenants.values().stream().mapToInt(tenant -> tenant.queues.size()).sum();
  }

  synchronized long dropped(Drop why) {
    return drops.getOrDefault(why, 0L);
  }
}

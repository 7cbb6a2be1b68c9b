package dev.queencell.broker.spool;

import dev.queencell.broker.engine.Destination;
import dev.queencell.broker.engine.KnownQueues;
import dev.queencell.broker.engine.QueueCaps;
import dev.queencell.broker.share.HeapPlan;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.UUID;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.Supplier;

/**
 * Tracks the queue and partition names that each tenant has spooled messages for, to enforce its
 * pricing plan's limits on queues and partitions while pushes go to the spool, the on-disk buffer
 * for database outages. The later replay into the database must store every spooled message, so the
 * limits are checked before spooling. Thread-safe.
 */
final class SpooledDestinations {
  /** Further names are not remembered; the size of the spool still bounds them. */
  private static final long BYTES_MAX = HeapPlan.NAME_CACHE_BYTES;

  private static final int NAME_OVERHEAD_BYTES = 160;

  private final Map<UUID, Map<String, Set<String>>> byTenant = new HashMap<>();
  private final AtomicLong bytes;

  SpooledDestinations(AtomicLong bytes) {
    this.bytes = bytes;
  }

  /**
   * The names to check against the caps before a push is spooled: its destinations, the other
   * spooled partitions of their queues, and all spooled queues. Empty when the push adds no name.
   */
  synchronized List<Destination> with(UUID tenant, List<Destination> pushed) {
    var added = added(tenant, pushed);
    if (added.isEmpty()) {
      return List.of();
    }
    var all = new ArrayList<>(pushed);
    for (var queue : of(tenant).entrySet()) {
      all.add(new Destination(queue.getKey(), null));
      if (added.containsKey(queue.getKey())) {
        queue.getValue().forEach(partition -> all.add(new Destination(queue.getKey(), partition)));
      }
    }
    return List.copyOf(all);
  }

  /**
   * Records a push's destinations; false when the spooled names exceed the caps, even allowing for
   * the queues and partitions that exist.
   *
   * @param existing is called only beyond the caps
   */
  synchronized boolean add(
      UUID tenant, List<Destination> pushed, QueueCaps caps, Supplier<KnownQueues> existing) {
    var added = added(tenant, pushed);
    if (!fits(of(tenant), added, caps, KnownQueues.NONE)
        && !fits(of(tenant), added, caps, existing.get())) {
      return false;
    }
    // Names would fill the memory before they reached a higher cap.
    boolean countsPartitions = caps.partitionsMax < BYTES_MAX / NAME_OVERHEAD_BYTES;
    added.forEach((queue, names) -> remember(tenant, queue, countsPartitions ? names : Set.of()));
    return true;
  }

  private static boolean fits(
      Map<String, Set<String>> spooled,
      Map<String, Set<String>> added,
      QueueCaps caps,
      KnownQueues existing) {
    long queues =
        spooled.size()
            + added.keySet().stream().filter(queue -> !spooled.containsKey(queue)).count();
    for (var queue : added.keySet()) {
      boolean mayBeNew =
          !spooled.containsKey(queue) && !existing.partitionCounts().containsKey(queue);
      long newPartitions =
          spooled.getOrDefault(queue, Set.of()).size()
              + added.get(queue).size()
              - existing.partitionsAtMost(queue);
      if ((mayBeNew && queues > Math.max(caps.queuesMax, existing.unloadedQueues()))
          || newPartitions > (long) QueueCaps.PARTITIONS_FACTOR * caps.partitionsMax) {
        return false;
      }
    }
    return true;
  }

  private void remember(UUID tenant, String queue, Set<String> partitions) {
    if (of(tenant).containsKey(queue) || reserve(queue)) {
      var names =
          byTenant
              .computeIfAbsent(tenant, _ -> new HashMap<>())
              .computeIfAbsent(queue, _ -> new HashSet<>());
      partitions.stream().takeWhile(this::reserve).forEach(names::add);
    }
  }

  /** Counts the memory of a name; false when none is left. */
  private boolean reserve(String name) {
    if (bytes.get() >= BYTES_MAX) {
      return false;
    }
    bytes.addAndGet(NAME_OVERHEAD_BYTES + 2L * name.length());
    return true;
  }

  private Map<String, Set<String>> of(UUID tenant) {
    return byTenant.getOrDefault(tenant, Map.of());
  }

  private Map<String, Set<String>> added(UUID tenant, List<Destination> pushed) {
    var added = new HashMap<String, Set<String>>();
    for (var to : pushed) {
      if (!of(tenant).getOrDefault(to.queue(), Set.of()).contains(to.partition())) {
        added.computeIfAbsent(to.queue(), _ -> new HashSet<>()).add(to.partition());
      }
    }
    return added;
  }

  /** Forgets all names, once the spool has been replayed. Takes no lock while there are none. */
  void clear() {
    if (bytes.get() > 0) {
      synchronized (this) {
        byTenant.clear();
        bytes.set(0);
      }
    }
  }
}

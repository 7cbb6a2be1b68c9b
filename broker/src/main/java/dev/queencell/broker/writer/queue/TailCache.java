package dev.queencell.broker.writer.queue;

import dev.queencell.broker.storage.Segment;
import dev.queencell.platform.Counts;
import java.util.ArrayDeque;
import java.util.HashMap;
import java.util.Map;
import java.util.Set;
import java.util.UUID;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.IntSupplier;
import java.util.function.LongSupplier;
import java.util.function.Predicate;

/**
 * Caches recent segments, unpacked, under one byte budget, so that a pop of recent messages needs
 * no SQL. The partitions hold the segments, and this class decides which stay. A segment passes two
 * lists, each first in, first out: the small {@link #young} one, and then the {@link #old} one.
 *
 * <p>A segment that all groups complete while it is young never gets old. It would otherwise reach
 * the JVM's old generation, where only a long garbage collection frees it. A large segment of a
 * queue without a group is evicted early too: each collection would copy it while all tenants wait,
 * and reading it again is cheap.
 *
 * <p>A tenant that holds more than half of a full cache displaces only its own segments. Unlike in
 * a {@code Budget}, a tenant that is alone may fill the cache, since its segments can be evicted at
 * any time.
 *
 * <p>The cache shrinks as the tenants' queues take more heap, and as pushes wait with unread
 * bodies, down to an eighth of its budget.
 */
public final class TailCache {
  /** Heap of a segment beside its frames, with the list that a partition needs for its first. */
  private static final int OVERHEAD_BYTES = 144;

  /** Heap of a push that waits unread, with its connection: an estimate from a heap histogram. */
  private static final int UNREAD_PUSH_BYTES = 4 * 1024;

  private static final int SHARE_KEPT = 8;
  private static final int SWEEP_PARTS = 16;

  /** The budget divided by this holds the young segments, completed or not. */
  private static final int SHARE_YOUNG = 64;

  private static final int LARGE_SEGMENT_BYTES = 256 * 1024;

  private record Entry(Partition partition, Segment segment) {
    UUID tenant() {
      return partition.queue.tenant();
    }

    boolean isLargeAndUnread() {
      return segment.frames().length >= LARGE_SEGMENT_BYTES && partition.queue.groups.isEmpty();
    }

    boolean isCompleted() {
      if (partition.isDetached()) {
        return true; // No pop can reach this object any more.
      }
      for (var cursor : partition.cursors()) {
        if (cursor.needs(segment)) {
          return false;
        }
      }
      return partition.cursors().length > 0 && !partition.hasSubscriberWithoutCursor();
    }
  }

  /** The {@link #bytes} as of the last commit; for any thread. */
  public final AtomicLong bytesAtCommit = new AtomicLong();

  private final ArrayDeque<Entry> young = new ArrayDeque<>();
  private final ArrayDeque<Entry> old = new ArrayDeque<>();

  private final Map<UUID, Long> oldBytes = new HashMap<>(); // By tenant.

  private final long budgetBytes;
  private final LongSupplier plannedBytes; // How much of the budget the heap has room for now.
  private final IntSupplier unreadPushes; // How many pushes wait with an unread body.
  private long bytes;
  private long youngBytes;

  private int detached; // The partitions that have left memory since the last sweep.

  public TailCache(long budgetBytes, LongSupplier plannedBytes, IntSupplier unreadPushes) {
    this.unreadPushes = unreadPushes;
    this.budgetBytes = budgetBytes;
    this.plannedBytes = plannedBytes;
  }

  public void add(Partition partition, Segment segment) {
    boolean wasCached = !partition.cache(segment);
    if (wasCached) {
      return;
    }
    young.add(new Entry(partition, segment));
    bytes += cost(segment);
    youngBytes += cost(segment);
    // The newest segment stays whatever its size, since a pop is about to read it.
    while (youngBytes > budgetBytes / SHARE_YOUNG && young.size() > 1) {
      var aged = young.remove();
      youngBytes = Counts.add(youngBytes, -cost(aged.segment()), "young cached bytes");
      if (aged.isCompleted() || aged.isLargeAndUnread()) {
        forget(aged);
      } else {
        old.add(aged);
        countOld(aged, cost(aged.segment()));
      }
    }
    long available = available();
    while (!old.isEmpty() && (bytes > available || old.element().isCompleted())) {
      var oldest = old.remove();
      var tenant = partition.queue.tenant();
      if (!oldest.tenant().equals(tenant)
          && !oldest.isCompleted()
          && oldBytes.getOrDefault(tenant, 0L) > available / 2) {
        old.add(oldest); // Spared: the adding tenant has over half, so one of its own will come up.
      } else {
        countOld(oldest, -cost(oldest.segment()));
        forget(oldest);
      }
    }
  }

  private void countOld(Entry entry, long more) {
    oldBytes.merge(
        entry.tenant(), more, (before, added) -> before + added == 0 ? null : before + added);
  }

  private void forget(Entry entry) {
    entry.partition().uncache(entry.segment());
    bytes = Counts.add(bytes, -cost(entry.segment()), "cached bytes");
  }

  private long available() {
    long lent = (long) unreadPushes.getAsInt() * UNREAD_PUSH_BYTES;
    return Math.max(plannedBytes.getAsLong() - lent, budgetBytes / SHARE_KEPT);
  }

  /** Evicts the segments of queues that leave memory, which would keep their partitions in it. */
  public void drop(Set<Queue> queues) {
    dropIf(partition -> queues.contains(partition.queue));
  }

  /** Notes newly detached partitions, and evicts their segments once they are worth a sweep. */
  public void detached(int partitions) {
    detached += partitions;
    if (detached > (young.size() + old.size()) / SWEEP_PARTS) {
      detached = 0;
      dropIf(Partition::isDetached);
    }
  }

  private void dropIf(Predicate<Partition> leaves) {
    old.stream()
        .filter(entry -> leaves.test(entry.partition()))
        .forEach(entry -> countOld(entry, -cost(entry.segment())));
    youngBytes = dropIf(leaves, young);
    bytes = youngBytes + dropIf(leaves, old);
  }

  /** Returns the bytes that stay. */
  private static long dropIf(Predicate<Partition> leaves, ArrayDeque<Entry> entries) {
    entries.removeIf(entry -> leaves.test(entry.partition()));
    return entries.stream().mapToLong(entry -> cost(entry.segment())).sum();
  }

  public long bytes() {
    return bytes;
  }

  private static long cost(Segment segment) {
    return (long) segment.frames().length + OVERHEAD_BYTES;
  }
}

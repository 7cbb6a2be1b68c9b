package dev.queencell.broker.writer.dedup;

import dev.queencell.broker.engine.rule.DedupWindow;
import dev.queencell.broker.writer.queue.Partition;
import dev.queencell.platform.Counts;
import java.util.Collections;
import java.util.Comparator;
import java.util.LinkedHashSet;
import java.util.Set;
import java.util.function.Consumer;
import java.util.function.LongSupplier;
import java.util.function.ObjLongConsumer;
import java.util.function.ToLongFunction;

/**
 * Keeps the partitions' deduplication windows (their recent transaction ids) in memory under one
 * byte budget. A large window grows while the budget allows; then its new keys replace its oldest.
 * Large windows have equal claims to half of the budget. Over budget, one that holds more than its
 * claim is halved; if none does, the least recently used window is evicted. So a flood into one
 * partition does not evict the windows of others. This is not a {@code Budget}, since windows give
 * memory up instead of being refused.
 */
public final class DedupBudget {
  private static final long LARGE_BYTES = 1_000L * DedupWindow.ENTRY_BYTES;

  /** A window stops growing here: doubling it holds the writer up and needs both sizes at once. */
  private static final long WINDOW_BYTES_MAX = 8_000_000L * DedupWindow.ENTRY_BYTES;

  private final LongSupplier share; // The budget in bytes.
  private final ToLongFunction<Partition> sinceMicros; // The start of a partition's window.
  private final ObjLongConsumer<Partition> forgot; // Is told the offset where an eviction began.
  private final LinkedHashSet<Partition> byUse = new LinkedHashSet<>(); // Least recent first.
  private final LinkedHashSet<Partition> large = new LinkedHashSet<>();
  private final Set<Partition> crowded = new LinkedHashSet<>(); // Large, about to double.
  private long bytes;

  DedupBudget(
      LongSupplier share,
      ToLongFunction<Partition> sinceMicros,
      ObjLongConsumer<Partition> forgot) {
    this.share = share;
    this.sinceMicros = sinceMicros;
    this.forgot = forgot;
  }

  /** The most keys that a window may have to be read whole. */
  long readKeysMax() {
    return Math.min(share.getAsLong() / 2, WINDOW_BYTES_MAX) / DedupWindow.ENTRY_BYTES;
  }

  void admit(Partition partition, DedupWindow window) {
    PartitionKeys.of(partition).window = window;
    used(partition, /* bytesBefore= */ 0);
  }

  void used(Partition partition, long bytesBefore) {
    byUse.addLast(partition);
    resized(partition, bytesBefore);
    if (windowOf(partition).isCrowded() && windowOf(partition).bytes() >= LARGE_BYTES) {
      crowded.add(partition);
    }
  }

  private void resized(Partition partition, long bytesBefore) {
    long now = windowOf(partition).bytes();
    bytes += now - bytesBefore;
    if (now >= LARGE_BYTES && bytesBefore < LARGE_BYTES) {
      large.add(partition);
    } else if (now < LARGE_BYTES && bytesBefore >= LARGE_BYTES) {
      large.remove(partition);
    }
  }

  public void freeWindow(Partition partition) {
    if (byUse.remove(partition)) {
      uncount(partition);
    }
  }

  private void uncount(Partition partition) {
    bytes = Counts.add(bytes, -windowOf(partition).bytes(), "bytes of deduplication windows");
    PartitionKeys.of(partition).window = null;
    large.remove(partition);
    crowded.remove(partition);
  }

  /** Evicts down to the budget; between commits, so that a later read finds each forgotten key. */
  public void trim() {
    long budget = share.getAsLong();
    expireOne();
    limitCrowded(budget);
    while (bytes > budget && !large.isEmpty()) {
      var largest =
          Collections.max(large, Comparator.comparingLong(each -> windowOf(each).bytes()));
      if (windowOf(largest).bytes() <= claimBytes(budget)) {
        break;
      }
      shrink(largest, DedupWindow::halve);
    }
    for (var oldest = byUse.iterator(); bytes > budget && oldest.hasNext(); ) {
      var partition = oldest.next();
      if (!PartitionKeys.of(partition).isPinned()) {
        oldest.remove();
        uncount(partition);
      }
    }
  }

  /** Expires one large window in rotation, so that an idle one frees its memory too. */
  private void expireOne() {
    if (!large.isEmpty()) {
      var partition = large.removeFirst();
      large.addLast(partition);
      shrink(partition, window -> window.expire(sinceMicros.applyAsLong(partition)));
    }
  }

  /** Evicts old keys from the full windows that the budget does not let double. */
  private void limitCrowded(long budget) {
    long free = budget - bytes;
    for (var partition : crowded) {
      long size = windowOf(partition).bytes();
      boolean mayDouble =
          size < WINDOW_BYTES_MAX && (size <= free || 2 * size <= claimBytes(budget));
      if (mayDouble) {
        free -= size;
      } else {
        shrink(partition, DedupWindow::makeRoom);
      }
    }
    crowded.clear();
  }

  private long claimBytes(long budget) {
    return budget / 2 / Math.max(1, large.size());
  }

  private void shrink(Partition partition, Consumer<DedupWindow> how) {
    long bytesBefore = windowOf(partition).bytes();
    long evictedFrom = windowOf(partition).forgottenBelow();
    how.accept(windowOf(partition));
    resized(partition, bytesBefore);
    forgot.accept(partition, evictedFrom);
  }

  private static DedupWindow windowOf(Partition partition) {
    return PartitionKeys.of(partition).window;
  }
}

package dev.queencell.broker.writer.commit;

import dev.queencell.broker.share.Shares;
import dev.queencell.broker.writer.entries.Entries;
import dev.queencell.broker.writer.queue.QueueDirectory;
import dev.queencell.broker.writer.queue.TailCache;
import dev.queencell.broker.writer.tenant.MemoryAccounting;

/**
 * What the writer's memory holds as of its last commit, for metrics and the heap's budgets. The
 * writer thread publishes the figures, and any thread reads them.
 */
public final class MemoryGauges {
  private final TailCache cache;
  private final QueueDirectory directory;
  private final MemoryAccounting accounting;
  private final Entries entries;
  private final Shares shares;

  private volatile long cacheBytes;

  private volatile long allPartitionCount;

  public MemoryGauges(
      TailCache cache,
      QueueDirectory directory,
      MemoryAccounting accounting,
      Entries entries,
      Shares shares) {
    this.cache = cache;
    this.directory = directory;
    this.accounting = accounting;
    this.entries = entries;
    this.shares = shares;
  }

  void publish() {
    cacheBytes = cache.bytes();

    allPartitionCount = directory.allPartitionCount();
    shares.ledgerHolds(accounting.use().used());
    shares.timerNameBytes.set(entries.timerDestinations.heapBytes());
  }

  public long cacheBytes() {
    return cacheBytes;
  }

  /** All partitions of the queues in memory. */
  public long allPartitionCount() {
    return allPartitionCount;
  }
}

package dev.queencell.broker.writer.commit;

import dev.queencell.broker.share.Shares;
import dev.queencell.broker.storage.journal.Commit;
import dev.queencell.broker.writer.clock.WriterClock;
import dev.queencell.broker.writer.dedup.DedupBudget;
import dev.queencell.broker.writer.entries.Entries;
import dev.queencell.broker.writer.inbox.Inbox;
import dev.queencell.broker.writer.queue.ColdReader;
import dev.queencell.broker.writer.queue.OpenCommit;
import dev.queencell.broker.writer.queue.QueueDirectory;
import dev.queencell.broker.writer.queue.QueueIndex;
import dev.queencell.broker.writer.queue.TailCache;
import dev.queencell.broker.writer.tenant.MemoryAccounting;

/**
 * The work between two commits: trims caches, and starts the reads that commands wait for. Effects
 * that other threads could act on wait until the commit is durable. Used by the writer thread.
 */
public record BetweenCommits(
    WriterClock clock,
    OpenCommit commit,
    JournalStage stage,
    TailCache cache,
    QueueDirectory directory,
    MemoryAccounting accounting,
    Shares shares,
    DedupBudget dedupBudget,
    Entries entries,
    ColdReader reader,
    QueueIndex queues,
    Inbox inbox) {

  /** Follows the commit of these rows, which may still be in flight. */
  void trimAndStartReads(Commit rows) {
    publishGauges();
    dedupBudget.trim();
    entries.scheduleAndTrim(stage::whenDurable);
    reader.start(stage::whenDurable); // Reads must see what the commit writes.
    if (rows.leavesRows()) {
      stage.whenDurable(() -> queues.hasOrphanedRows.set(true));
    }
    inbox.expedite(commit.laggingTenants, clock.nanoTime());
    commit.laggingTenants.clear();
  }

  /** Shows other threads what memory holds, for metrics and the heap's budgets. */
  private void publishGauges() {
    cache.bytesAtCommit.set(cache.bytes());
    queues.partitionsAtCommit.set(directory.allPartitionCount());
    shares.ledgerHolds(accounting.use().used());
    shares.timerNameBytes.set(entries.timerDestinations.heapBytes());
  }
}

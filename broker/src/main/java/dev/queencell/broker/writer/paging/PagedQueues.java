package dev.queencell.broker.writer.paging;

import dev.queencell.broker.host.PagingSizes;
import dev.queencell.broker.storage.Rows.PagingRow;
import dev.queencell.broker.writer.queue.Queue;
import dev.queencell.broker.writer.queue.QueueDirectory;
import dev.queencell.broker.writer.queue.TenantQueues;
import java.util.LinkedHashSet;
import java.util.SequencedSet;
import java.util.UUID;

/** What paging keeps for all queues together: its thresholds, and two lists of queues. */
public final class PagedQueues {
  final PagingSizes sizes;

  /** The sizes for a tenant whose memory is short. */
  final PagingSizes shortSizes;

  /** The queues that the {@link Pager} has to visit. */
  final SequencedSet<Queue> due = new LinkedHashSet<>();

  /** The queues that have paged out deferred messages since they were loaded, or before. */
  final TenantQueues withDeferred = new TenantQueues();

  public PagedQueues(PagingSizes sizes) {
    this.sizes = sizes;
    this.shortSizes = sizes.whenShort();
  }

  /** Restores the paged-out partitions of a queue that has its groups. */
  public void load(QueueDirectory directory, Queue queue, PagingRow row) {
    directory.beginPaging(queue, commit -> PagingState.restore(new PagedQueue(queue, commit), row));
    noteDeferred(queue);
  }

  void noteDeferred(Queue queue) {
    if (queue.pagedOut().hasDeferred()) {
      withDeferred.add(queue);
    }
  }

  /** The stored bytes of a tenant's deferred messages in paged-out partitions. */
  public long deferredBytes(UUID tenant) {
    long bytes = 0;
    for (var queue : withDeferred.of(tenant)) {
      bytes += queue.pagedOut().totals().deferredBytes();
    }
    return bytes;
  }

  /** Whether a recount is under way, so that {@link #deferredBytes} is only an upper bound. */
  public boolean isCountingDeferred(UUID tenant) {
    return withDeferred.of(tenant).stream().anyMatch(queue -> queue.pagedOut().isCounting());
  }
}

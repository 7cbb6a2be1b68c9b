package dev.queencell.broker.writer.queue;

import dev.queencell.broker.store.PagedRows.Position;
import dev.queencell.broker.store.Rows.PagingRow;
import java.util.Collection;
import java.util.List;
import java.util.function.BiConsumer;

/**
 * A queue's view of its paged-out partitions, which exist only as database rows: their totals,
 * lookups by name, and notifications of changes. The package {@code paging} implements it; the
 * interface keeps the packages free of a cycle.
 */
public interface PagedOut {
  /** Whether the queue has ever paged out a partition. */
  boolean hasBegun();

  default long count() {
    return totals().stored().partitions();
  }

  /** How many of the partitions count against the plan's cap, see {@code IdlePartitions}. */
  int withWork();

  PagedTotals totals();

  /**
   * Whether a recount is under way, until which the backlogs in the totals are only upper bounds.
   */
  boolean isCounting();

  /** The queue's backlog; during a recount, a lower bound. */
  long backlogAtLeast();

  /** Whether some of the partitions have deferred messages, or may have. */
  default boolean hasDeferred() {
    return totals().deferredBytes() > 0;
  }

  /** Whether some of those messages belong to a group. */
  default boolean hasDeferred(Group group) {
    return totals().backlogOf(group).open().messages() > 0;
  }

  /** The time of the newest message that was ever paged out. */
  long newestMicros();

  /** Up to here, by last writes, no partition has a backlog of a group, which may be null. */
  Position backlogAfter(Group group);

  /** Whether a group may have a due message in a paged-out partition. */
  boolean hasReadyBacklog(Group group);

  /** Whether pages have been requested for a group's lap. */
  boolean pagesInFor(Group group);

  /** Whether a partition may be paged out, so that it needs a lookup. PostgreSQL stores no NUL. */
  boolean mayHold(String name);

  /** Pages in some partitions, as far as they exist, and runs a task while they are in memory. */
  void lookUp(Collection<String> names, Collection<Long> ids, Runnable then);

  /** Reads a page of the partitions with delayed jobs. The next position is null at the end. */
  void listWithJobs(Position after, BiConsumer<List<Partition>, Position> then);

  /** The epoch of the partitions that are paged out now; it numbers the changes of the queue. */
  long epoch();

  /** Returns an epoch that is later than those of all partitions that are paged out now. */
  long beginEpoch();

  /** The epoch of a group's last subscription or seek; 0 for none. */
  long lastPlacedEpoch(Group group);

  /** Counts a partition that is paged out; true if some group may have a due message there. */
  boolean add(Partition partition);

  /** Subtracts a partition that is paged in. */
  void remove(Partition partition);

  /** Notes that a dead letter of a paged-out partition is deleted, which outdates a read of it. */
  void lostDeadLetter(long partitionId);

  void subscribe(Group group);

  void forget(Group group);

  /** Restarts retention's search for completed messages, and discards a read that is under way. */
  void readersChanged();

  /** Starts the pager's search for delayed jobs that are pending again for some group. */
  void searchJobsToDefer();

  PagingRow toRow();
}

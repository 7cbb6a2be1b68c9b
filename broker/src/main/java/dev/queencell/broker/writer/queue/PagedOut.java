package dev.queencell.broker.writer.queue;

import dev.queencell.broker.storage.PagedRows.Position;
import dev.queencell.broker.storage.QueueOptions;
import java.util.Collection;

/**
 * A queue's view of its paged-out partitions, which exist only as database rows: their totals,
 * lookups by name, and notifications of changes. The package {@code paging} implements it; the
 * interface keeps the packages free of a cycle.
 */
public interface PagedOut {
  boolean hasBegun();

  default long count() {
    return totals().stored().partitions();
  }

  /** How many of the partitions have work, which the tenant's plan limits; see {@link Activity}. */
  int withWork();

  Totals totals();

  /** Whether a <em>recount</em> is scanning the rows; until it ends, backlogs are upper bounds. */
  boolean isCounting();

  /** The queue's backlog; during a recount, a lower bound. */
  long backlogAtLeast();

  /** Whether some of the partitions have deferred messages, or may have. */
  default boolean hasDeferred() {
    return totals().deferredBytes() > 0;
  }

  default boolean hasDeferred(Group group) {
    return totals().backlogOf(group).open().messages() > 0;
  }

  /** Whether rows may be left of open messages that a seek or a purge has ended. */
  boolean hasOutdatedRows();

  /** Whether a group has partitions whose next message was not due at their page-out. */
  boolean hasDelayedBacklog(Group group);

  /** The time of the newest message that was ever paged out. */
  long newestMicros();

  /** The key, by last write, after which a group's backlog lies; END for none or a null group. */
  Position backlogAfter(Group group);

  /** Whether a name may be paged out, and so needs a {@link #lookUp}; none with a NUL is. */
  boolean mayHold(String name);

  /** Pages in some partitions, as far as they exist, and runs a task while they are in memory. */
  void lookUp(Collection<String> names, Collection<Long> ids, Runnable then);

  /** Notes that a dead letter of a paged-out partition is deleted, which outdates a read of it. */
  void lostDeadLetter(long partitionId);

  /** Subscribes a group to the partitions from its start time; each gets its cursor when read. */
  void subscribe(Group group);

  /** Takes a deleted group out of the totals, and lets retention free what it has kept. */
  void forget(Group group);

  /** Notes that groups have changed: retention searches anew, and a read under way is repeated. */
  void readersChanged();

  /** Has delayed jobs found and deferred again, as when a seek back has made them undelivered. */
  void searchJobsToDefer();

  /** Whether a database read of these partitions is under way, or waits for its turn. */
  boolean isReading();

  /** Whether a group has completed a message that was delivered from one of the partitions. */
  boolean hasConsumed(Group group);

  /** Applies the queue's new options, by which messages may be due or expire sooner. */
  void optionsChanged(QueueOptions before);

  /** Has a group's cursors converted to its new way of delivery when they are next read. */
  void convert(Group group);

  /** Empties the partitions; returns the number of their messages. */
  long purge();

  /** The totals of what is stored and of the backlogs, so that reporting a queue needs no read. */
  interface Totals {

    /** All paged-out partitions, and the messages in their segments. */
    Tally stored();

    /** The queue's backlog: in each partition that of the slowest group; all where none reads. */
    Tally backlog();

    /**
     * The part of {@link #stored} in the partitions that a group reads: all for a subscriber, else
     * those that it has popped by name. Empty for null. Its bytes are not kept up to date.
     */
    Tally readBy(Group group);

    Tally backlogOf(Group group);

    /** A group's backlog, plus all messages of the partitions that the group does not read. */
    Tally depthOf(Group group);

    /** All stored messages: those in segments, and the {@link #outliving} ones. */
    long retained();

    /** The open messages that survive only as copies: retention has deleted their segments. */
    long outliving();

    /** What the rows of all groups' open messages count towards the storage quota. */
    long deferredBytes();
  }
}

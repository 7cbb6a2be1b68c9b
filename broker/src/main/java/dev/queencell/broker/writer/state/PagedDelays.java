package dev.queencell.broker.writer.state;

import dev.queencell.broker.store.PagedRows.Position;
import java.util.ArrayList;
import java.util.List;

/**
 * Tracks the partitions that were paged out while a delay was running, mostly because a seek or
 * subscription had skipped the job. Only a cursor in memory defers a job, so the pager searches
 * these partitions when a group may get their jobs back. All positions are in the order of last due
 * times.
 */
public final class PagedDelays {
  /** After this position, a group's next message may be a job that has yet to be deferred. */
  public Position undeferredAfter = Position.END;

  /** The partitions after this position have yet to be paged in for an inheriting group. */
  public Position inheritedAfter = Position.END;

  /** How many partitions have been paged in for that group. */
  public long inherited;

  /**
   * The tasks that run once all those partitions are in memory. After a crash, a pop starts over.
   */
  public final List<Runnable> afterInheritance = new ArrayList<>(0);

  /** Up to here, all delays have ended, and no group can inherit their jobs. */
  public Position endedUpTo = Position.START;

  /** The number of partitions after {@link #endedUpTo}: the most that a group can inherit from. */
  public long inheritable;

  /** Adds (1) or subtracts (-1) a partition; its last due time is 0 without a running delay. */
  public void count(long lastDueMicros, String name, int sign) {
    if (lastDueMicros != 0 && new Position(lastDueMicros, name).compareTo(endedUpTo) > 0) {
      inheritable = Math.max(0, inheritable + sign);
    }
  }
}

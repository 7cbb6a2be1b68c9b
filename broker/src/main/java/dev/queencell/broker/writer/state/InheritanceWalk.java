package dev.queencell.broker.writer.state;

import dev.queencell.broker.store.PagedRows.Position;
import java.util.ArrayList;
import java.util.List;

/**
 * Tracks the page-in of the partitions with the delayed jobs that a queue's last group has left.
 * They count as their tenant's potential heap, which bounds their number. The walk is not stored:
 * after a crash, the inheriting group's next pop starts it again.
 */
public final class InheritanceWalk {
  /** The partitions after this position have yet to be paged in. */
  public Position after = Position.END;

  /** The tasks that run once all those partitions are in memory. */
  public final List<Runnable> waiting = new ArrayList<>(0);
}

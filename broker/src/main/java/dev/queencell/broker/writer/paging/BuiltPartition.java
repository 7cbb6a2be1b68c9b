package dev.queencell.broker.writer.paging;

import dev.queencell.broker.storage.PagedRows;
import dev.queencell.broker.storage.Rows.Contents;
import dev.queencell.broker.writer.queue.Partition;
import dev.queencell.broker.writer.queue.Queue;

/** A partition that was built from its paged-out rows. It is detached until it is paged in. */
public final class BuiltPartition extends Partition {
  /** Null once the partition is paged in. */
  PagedRows.Row row;

  BuiltPartition(
      Queue queue,
      PagedRows.Row row,
      Contents contents,
      long lastDueMicros,
      long usedMicros,
      long deadLetters) {
    super(queue, row.identity(), contents);
    this.row = row;
    becomeDetachedCopy(lastDueMicros, usedMicros, deadLetters);
  }

  /** The row of a partition that is built and not paged in; else null. */
  public static PagedRows.Row rowOf(Partition partition) {
    return partition instanceof BuiltPartition built ? built.row : null;
  }

  /** Whether a partition may have stored messages, even if it was read without cursors. */
  public static boolean mayRetain(Partition partition) {
    var row = rowOf(partition);
    return partition.retained() > 0
        || (row != null
            && row.deferred().outliving() > 0
            && partition.queue.pagedOut().totals().outliving() > 0); // Else all have ended since.
  }

  /** When a delayed message is next due, or a deferred one expires; 0 for never. */
  static long dueMicros(Partition partition, long nowMicros) {
    long first = Long.MAX_VALUE;
    for (var cursor : partition.cursors()) {
      long due = cursor.times().delayedUntilMicros();
      first = due > nowMicros ? Math.min(first, due) : first;
      first = Math.min(first, cursor.times().nextDueOrExpiryMicros());
    }
    return first == Long.MAX_VALUE ? 0 : first;
  }

  /** Where a partition stands in the order of last writes. */
  static PagedRows.Position writePosition(Partition partition) {
    return new PagedRows.Position(partition.writtenMicros(), partition.name);
  }
}

package dev.queencell.broker.writer.paging;

import dev.queencell.broker.store.PagedRows.Position;
import dev.queencell.broker.store.Rows.DeferredTotals;
import dev.queencell.broker.store.Rows.PagedRow;
import dev.queencell.broker.writer.queue.Group;
import dev.queencell.broker.writer.queue.Partition;

/**
 * What paging derives from a partition: its place in the order of writes, and whether and when its
 * cursors have something due.
 */
record PartitionSummary(Partition partition) {
  /** Whether a group has pending messages here that are not known to be delayed. */
  boolean hasDueFor(Group group) {
    var cursor = partition.cursor(group);
    return cursor == null ? partition.pendingFor(group) > 0 : cursor.times().hasDue();
  }

  /** When a delayed message is next due, or a deferred one expires; 0 for never. */
  long dueMicros(long nowMicros) {
    long first = Long.MAX_VALUE;
    for (var cursor : partition.cursors()) {
      long due = cursor.times().delayedUntilMicros();
      first = due > nowMicros ? Math.min(first, due) : first;
      first = Math.min(first, cursor.times().nextDueOrExpiryMicros());
    }
    return first == Long.MAX_VALUE ? 0 : first;
  }

  /** The row with which the partition is paged out. */
  PagedRow toRow(long epoch, boolean isReady, long nowMicros) {
    int open = (int) partition.openCount();
    var deferred =
        open == 0
            ? DeferredTotals.NONE
            : new DeferredTotals(open, partition.deferredBytes(), (int) partition.outliving());
    return new PagedRow(
        partition.id,
        partition.contents(),
        epoch,
        partition.usedMicros(),
        dueMicros(nowMicros),
        partition.lastDueMicros(),
        deferred,
        isReady);
  }

  /** Where the partition stands in the order of last writes. */
  Position position() {
    return new Position(partition.writtenMicros(), partition.name);
  }

  boolean isAfter(Position other) {
    return partition.writtenMicros() >= other.micros() && position().compareTo(other) > 0;
  }
}

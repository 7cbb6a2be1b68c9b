package dev.queencell.broker.retention;

import java.sql.Connection;
import java.sql.SQLException;

/**
 * Deletes the stored batches of messages (segments) that have expired or whose partition is
 * deleted, from one child table of the segments' table. It works in bounded steps, and does not
 * wait for that child table to be truncated as a whole.
 */
final class SegmentSweep {
  private final short slot;
  private final int batchSize;
  private final boolean expiredToo;
  private long fromPartition = Long.MIN_VALUE;

  /**
   * @param expiredToo false for only the segments of deleted partitions
   */
  SegmentSweep(short slot, int batchSize, boolean expiredToo) {
    this.slot = slot;
    this.batchSize = batchSize;
    this.expiredToo = expiredToo;
  }

  /** Takes the next step; false when nothing is left to do. */
  boolean step(Connection session) throws SQLException {
    var starts = Slots.starts(session, slot, fromPartition);
    if (starts.isEmpty()) {
      return false;
    }
    var dead =
        starts.stream()
            .filter(start -> expiredToo || start.firstOffset() == Long.MAX_VALUE)
            .toList();
    if (dead.isEmpty() || new RetentionStore(session).sweep(slot, dead, batchSize) < batchSize) {
      fromPartition = starts.getLast().partitionId() + 1;
    }
    return true;
  }
}

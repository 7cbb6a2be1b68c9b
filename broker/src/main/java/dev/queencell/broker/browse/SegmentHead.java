package dev.queencell.broker.browse;

import dev.queencell.broker.engine.MessageOrder;
import dev.queencell.broker.engine.PartitionState;
import dev.queencell.broker.store.ReadAhead;

/**
 * A segment without its frames; or a straggler whose segment is gone, as a segment of one message.
 *
 * @param copyGroupId the group that has the straggler's copy; 0 for a segment
 */
record SegmentHead(
    PartitionState partition, long base, int count, long createdAtMicros, long copyGroupId) {
  /** The first offset that retention has kept. */
  long first() {
    return copyGroupId == 0 ? Math.max(base, partition.firstOffset()) : base;
  }

  long end() {
    return base + count;
  }

  MessageOrder orderOf(long offset) {
    return new MessageOrder(createdAtMicros, partition.id(), offset);
  }

  MessageOrder order() {
    return orderOf(first());
  }

  ReadAhead.Address address() {
    return new ReadAhead.Address(partition.id(), base, copyGroupId);
  }
}

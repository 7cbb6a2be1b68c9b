package dev.queencell.broker.features.browse;

import dev.queencell.broker.engine.MessageOrder;
import dev.queencell.broker.engine.PartitionState;
import dev.queencell.broker.storage.ReadAhead;

/**
 * The metadata of a segment (a stored batch of messages): partition, offsets and time, without the
 * messages. It can also stand for one message that was saved separately, for a consumer group that
 * had not completed it, before retention deleted its segment.
 *
 * @param copyGroupId the group that the message was saved for; 0 for a segment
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

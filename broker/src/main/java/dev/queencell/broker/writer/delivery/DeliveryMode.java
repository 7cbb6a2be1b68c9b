package dev.queencell.broker.writer.delivery;

import dev.queencell.broker.writer.ack.AckBatch;
import dev.queencell.broker.writer.ack.Acks;
import dev.queencell.broker.writer.queue.Group;
import dev.queencell.broker.writer.queue.GroupCursor;
import dev.queencell.broker.writer.queue.Partition;
import java.util.UUID;

/**
 * One way of delivering messages: {@code span} leases a range, and {@code jobs} each message by
 * itself. Its cursors expire their own leases. Every cursor that a method takes is one that this
 * mode has made.
 */
public interface DeliveryMode {
  GroupCursor newCursor(Group group, Partition partition, long committed);

  /**
   * Adds the messages that a pop could take from a cursor to its basket, or starts a read for them.
   * Leases nothing.
   */
  void offer(GroupCursor cursor, Basket basket);

  Acks acks(GroupCursor cursor, AckBatch batch);

  /** Ends a lease, or any for null, without counting a failure; false when there is none. */
  boolean endLease(GroupCursor cursor, UUID leaseId);

  /** Whether a message must be loaded before {@link #giveUp}; {@code then} runs after that. */
  default boolean loads(GroupCursor cursor, long offset, Runnable then) {
    return false;
  }

  /** Completes a message that a user has made a dead letter. */
  void giveUp(GroupCursor cursor, long offset);
}

package dev.queencell.broker.writer.delivery;

import dev.queencell.broker.writer.ack.AckBatch;
import dev.queencell.broker.writer.ack.Acks;
import dev.queencell.broker.writer.queue.Group;
import dev.queencell.broker.writer.queue.GroupCursor;
import dev.queencell.broker.writer.queue.Partition;
import java.util.UUID;

/**
 * One way of leasing messages: the mode {@code span} leases a range, and the other modes each
 * message by itself. Its cursors expire their own leases. Every cursor that a method takes is one
 * that this object has made.
 */
public interface Leasing {
  /** Makes a cursor that has completed all up to an offset; the caller adds it to its partition. */
  GroupCursor newCursor(Group group, Partition partition, long committed);

  /** Adds what a pop could take to its basket, or starts a read for that. Leases nothing. */
  void offer(GroupCursor cursor, Basket basket);

  /** Returns the object that will decide a batch and then apply it; changes nothing yet. */
  Acks acks(GroupCursor cursor, AckBatch batch);

  /** Ends a lease, or any for null, without counting a failure; false when there is none. */
  boolean endLease(GroupCursor cursor, UUID leaseId);

  /** Call before {@link #giveUp}; true if the message is being loaded, and {@code then} follows. */
  default boolean loads(GroupCursor cursor, long offset, Runnable then) {
    return false;
  }

  /** Completes a message that a user has made a dead letter. */
  void giveUp(GroupCursor cursor, long offset);
}

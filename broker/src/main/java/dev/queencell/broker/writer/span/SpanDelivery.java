package dev.queencell.broker.writer.span;

import dev.queencell.broker.writer.ack.AckBatch;
import dev.queencell.broker.writer.ack.Acks;
import dev.queencell.broker.writer.ack.RecentErrors;
import dev.queencell.broker.writer.delivery.Basket;
import dev.queencell.broker.writer.delivery.DeadLetterFiling;
import dev.queencell.broker.writer.delivery.ExpiredMessages;
import dev.queencell.broker.writer.delivery.Leasing;
import dev.queencell.broker.writer.queue.ColdReader;
import dev.queencell.broker.writer.queue.Group;
import dev.queencell.broker.writer.queue.GroupCursor;
import dev.queencell.broker.writer.queue.Partition;
import dev.queencell.broker.writer.queue.QueueMinutes;
import dev.queencell.broker.writer.queue.Seek;
import java.util.UUID;

/** The way of delivery in which one consumer at a time leases a range of a partition. */
public record SpanDelivery(
    SpanLeases leases,
    EndedLeases ended,
    ColdReader reader,
    QueueMinutes history,
    RecentErrors errors,
    DeadLetterFiling deadLetters)
    implements Leasing {
  @Override
  public GroupCursor newCursor(Group group, Partition partition, long committed) {
    return new SpanCursor(leases, group, partition, committed);
  }

  @Override
  public void offer(GroupCursor cursor, Basket basket) {
    new ExpiredMessages(cursor, basket, reader).completePastTtl();
    if (!cursor.isFetching() && cursor.hasPending()) {
      new SpanOffer((SpanCursor) cursor, basket, reader).offerNext();
    }
    if (cursor.isFetching()) {
      basket.awaitRead(cursor, cursor.deliverable(), /* mayBeShort= */ true);
    }
  }

  @Override
  public Acks acks(GroupCursor cursor, AckBatch batch) {
    return new SpanAcks((SpanCursor) cursor, batch, leases, ended, history, errors, deadLetters);
  }

  @Override
  public boolean endLease(GroupCursor cursor, UUID leaseId) {
    return ((SpanCursor) cursor).endLease(leaseId);
  }

  @Override
  public void giveUp(GroupCursor cursor, long offset) {
    reader.freeFetched(cursor);
    // Moves just past the message: the constant only says that nothing before stays open.
    cursor.move(offset, Seek.TO_THE_END);
  }
}

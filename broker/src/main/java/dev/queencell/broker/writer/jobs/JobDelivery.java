package dev.queencell.broker.writer.jobs;

import dev.queencell.broker.share.TenantShares;
import dev.queencell.broker.writer.ack.AckBatch;
import dev.queencell.broker.writer.ack.Acks;
import dev.queencell.broker.writer.ack.RecentErrors;
import dev.queencell.broker.writer.delivery.Basket;
import dev.queencell.broker.writer.delivery.DeadLetterFiling;
import dev.queencell.broker.writer.delivery.Leases;
import dev.queencell.broker.writer.delivery.Leasing;
import dev.queencell.broker.writer.queue.ColdReader;
import dev.queencell.broker.writer.queue.Group;
import dev.queencell.broker.writer.queue.GroupCursor;
import dev.queencell.broker.writer.queue.OpenCommit;
import dev.queencell.broker.writer.queue.Partition;
import dev.queencell.broker.writer.targets.TargetOutcomes;
import java.util.List;
import java.util.UUID;

/** The writer's door to this package. The casts are safe, as it gets only cursors that it made. */
public record JobDelivery(
    OpenCommit commit,
    ColdReader reader,
    OpenBudget budget,
    Leases leases,
    MessageTimeouts timeouts,
    TenantShares responses,
    RecentErrors errors,
    DeadLetterFiling deadLetters,
    TargetOutcomes targets)
    implements Leasing {
  @Override
  public GroupCursor newCursor(Group group, Partition partition, long committed) {
    return new MessageCursor(group, partition, committed, commit, reader, budget, leases, timeouts);
  }

  @Override
  public void offer(GroupCursor any, Basket basket) {
    var cursor = (MessageCursor) any;
    new MessageOffer(cursor, basket, reader, budget, timeouts).offerNext();
    if (cursor.isFetching()) { // The pop must know how much the read may bring.
      int inRows = cursor.redeliveries.count + cursor.deferred.dueCount();
      // deliverable() leaves out the new messages that wait behind offloaded redeliveries.
      long behind = cursor.offloaded().anyBeforeNew() ? cursor.undelivered() : 0;
      // The pop takes this many fewer from other partitions. A wrong estimate only costs another
      // try or read.
      long messagesMax = Math.min(cursor.deliverable() + behind, cursor.concurrencyLeft());
      // Short reads of several partitions share one query, which can read segments but not rows.
      basket.awaitRead(cursor, messagesMax, /* mayBeShort= */ inRows == 0);
    }
  }

  @Override
  public Acks acks(GroupCursor cursor, AckBatch batch) {
    return new MessageAcks(
        (MessageCursor) cursor, batch, commit, reader, responses, errors, deadLetters, targets);
  }

  @Override
  public boolean endLease(GroupCursor cursor, UUID leaseId) {
    return ((MessageCursor) cursor).endLease(leaseId);
  }

  @Override
  public boolean loads(GroupCursor cursor, long offset, Runnable then) {
    var offloaded = ((MessageCursor) cursor).offloaded();
    boolean isInRow = offloaded.contains(offset);
    if (isInRow) {
      offloaded.loadAt(List.of(offset), then);
    }
    return isInRow;
  }

  @Override
  public void giveUp(GroupCursor cursor, long offset) {
    ((MessageCursor) cursor).giveUp(offset);
  }
}

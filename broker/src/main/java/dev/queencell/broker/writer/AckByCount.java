package dev.queencell.broker.writer;

import dev.queencell.broker.engine.AckOutcome;
import dev.queencell.broker.engine.StreamAck;
import dev.queencell.broker.engine.TransactionKey;

/** Decides and applies a {@link StreamAck}. Used by the writer's thread. */
record AckByCount(StreamAck ack) {

  /** False when the lease's offsets must be read first, for which the work waits. */
  boolean isReady(Writer writer, Partition partition, WriterWork<?> waiter) {
    var cursor = held(partition);
    if (cursor == null || cursor.lease.hasKeys()) {
      return true;
    }
    SpanAcks.readKeys(writer, cursor, waiter);
    return false;
  }

  /** Why the acknowledgement can't be done; null when it can. */
  String refusal(Writer writer, Partition partition) {
    var cursor = held(partition);
    if (cursor == null || !cursor.lease.isLive(writer.clock.nanoTime())) {
      return AckOutcome.LEASE_INVALID;
    }
    return isRepeated(cursor) ? AckOutcome.ALREADY_COMMITTED : null;
  }

  /**
   * A cycle that kept its lease and is sent again after a lost answer names a completed message.
   */
  private boolean isRepeated(SpanCursor cursor) {
    if (!ack.completed()
        || ack.transactionId() == null
        || ack.count() == 0
        || ack.count() == Integer.MAX_VALUE) {
      return false;
    }
    var key = TransactionKey.of(ack.transactionId());
    var lease = cursor.lease;
    // A lease that was loaded does not know its completed messages.
    return lease.find(key, cursor.committed) < 0
        && (lease.popNumber == 0 || lease.find(key, -1) >= 0);
  }

  private SpanCursor held(Partition partition) {
    var named = partition.queue.groups.get(ack.group());
    var cursor = named != null && partition.cursor(named) instanceof SpanCursor span ? span : null;
    boolean held =
        cursor != null
            && cursor.lease != null
            && cursor.lease.id.equals(AckBatch.leaseId(ack.leaseId()));
    return held ? cursor : null;
  }

  /** Does an acknowledgement that has no {@link #refusal}. */
  StreamAck.Done apply(Writer writer, Partition partition) {
    var cursor = held(partition);
    var leased = cursor.lease.offsetsAbove(cursor.committed);
    int done = ack.completed() ? Math.min(ack.count(), leased.length) : 0;
    boolean whole = ack.completed() && done == leased.length;
    if (whole) {
      cursor.pass(cursor.lease.end);
    } else if (done > 0) {
      cursor.committed = leased[done - 1];
      cursor.retries = 0;
    }
    cursor.unanswered = 0;
    boolean released = whole || !ack.completed();
    if (released) {
      writer.delivery.leases.release(cursor);
    }
    writer.delivery.ready(cursor);
    writer.commit.dirty(cursor);
    writer.history.acked(partition.queue, done, 0);
    return new StreamAck.Done(done, released);
  }
}

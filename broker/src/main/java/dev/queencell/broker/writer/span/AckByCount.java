package dev.queencell.broker.writer.span;

import dev.queencell.broker.engine.AckOutcome;
import dev.queencell.broker.engine.StreamAck;
import dev.queencell.broker.engine.TransactionKey;
import dev.queencell.broker.writer.ack.AckBatch;
import dev.queencell.broker.writer.inbox.WriterCommand;
import dev.queencell.broker.writer.queue.QueueDirectory;
import dev.queencell.broker.writer.queue.QueueMinutes;
import java.util.UUID;

/**
 * Validates and applies a stream processor's acknowledgement, which completes the next so many
 * leased messages of a partition instead of naming them.
 */
public record AckByCount(QueueDirectory directory, SpanLeases leases, QueueMinutes history) {

  /** False when the lease's offsets must be read first, for which the command waits. */
  public boolean isReady(StreamAck ack, WriterCommand<?> waiter) {
    var cursor = held(waiter.tenant, ack);
    if (cursor == null || cursor.lease.hasKeys()) {
      return true;
    }
    leases.readKeys(cursor, waiter::resume);
    return false;
  }

  /** Why the acknowledgement can't be done; null when it can. */
  public String refusal(UUID tenant, StreamAck ack) {
    var cursor = held(tenant, ack);
    if (cursor == null || !cursor.lease.isLive(leases.nanoTime())) {
      return AckOutcome.LEASE_INVALID;
    }
    return isRepeated(cursor, ack) ? AckOutcome.ALREADY_COMMITTED : null;
  }

  /** A retried cycle that kept its lease names a message that is already completed. */
  private static boolean isRepeated(SpanCursor cursor, StreamAck ack) {
    if (!ack.completed()
        || ack.transactionId() == null
        || ack.count() == 0
        || ack.count() == Integer.MAX_VALUE) {
      return false;
    }
    var key = TransactionKey.of(ack.transactionId());
    // A lease loaded from its row (pop number 0) lacks its completed messages; -1 searches all.
    return cursor.findLeased(key, cursor.committed()) < 0
        && (cursor.lease.popNumber == 0 || cursor.findLeased(key, -1) >= 0);
  }

  private SpanCursor held(UUID tenant, StreamAck ack) {
    var cursor = directory.find(tenant, ack.partition()).cursor(ack.group());
    return cursor instanceof SpanCursor span
            && span.lease != null
            && span.lease.id.equals(AckBatch.leaseId(ack.leaseId()))
        ? span
        : null;
  }

  public StreamAck.Done apply(UUID tenant, StreamAck ack) {
    var cursor = held(tenant, ack);
    var leased = cursor.lease.offsetsAbove(cursor.committed());
    int done = ack.completed() ? Math.min(ack.count(), leased.length) : 0;
    boolean whole = ack.completed() && done == leased.length;
    if (whole) {
      cursor.pass(cursor.lease.end);
    } else if (done > 0) {
      cursor.acknowledge(leased[done - 1], 0);
    }
    cursor.answered();
    boolean released = whole || !ack.completed();
    if (released) {
      leases.release(cursor);
    }
    cursor.markReady();
    cursor.markDirty();
    history.acked(cursor.partition.queue, done, 0);
    return new StreamAck.Done(done, released);
  }
}

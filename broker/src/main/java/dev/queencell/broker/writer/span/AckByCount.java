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
 * Takes the acknowledgement with which a stream processor commits a batch: it completes the next so
 * many leased messages, instead of naming each. It is part of a transaction, which calls {@code
 * isReady}, then {@code refusal}, and {@code apply} only if none of its parts is refused.
 */
public record AckByCount(QueueDirectory directory, SpanLeases leases, QueueMinutes history) {

  /** False if the command must wait for a read: after a crash, a lease knows only its range. */
  public boolean isReady(StreamAck ack, WriterCommand<?> waiter) {
    var cursor = cursorUnderLease(waiter.tenant, ack);
    if (cursor == null || cursor.lease.hasKeys()) {
      return true;
    }
    leases.readKeys(cursor, waiter::resume);
    return false;
  }

  /** Why the acknowledgement can't be done; null when it can. */
  public String refusal(UUID tenant, StreamAck ack) {
    var cursor = cursorUnderLease(tenant, ack);
    if (cursor == null || !cursor.lease.isLive(leases.nanoTime())) {
      return AckOutcome.LEASE_INVALID;
    }
    return isRepeated(cursor, ack) ? AckOutcome.ALREADY_COMMITTED : null;
  }

  /** Detects a retry, which would complete further messages, by the one id that it may name. */
  private static boolean isRepeated(SpanCursor cursor, StreamAck ack) {
    if (!ack.completed()
        || ack.transactionId() == null
        || ack.count() == 0
        || ack.count() == Integer.MAX_VALUE) { // The whole lease: a retry would find it ended.
      return false;
    }
    var key = TransactionKey.of(ack.transactionId());
    // It is a retry if only the lease's completed part has the key (-1 searches both parts). After
    // a crash (pop number 0) that part is unknown, so it is enough that the rest lacks the key.
    return cursor.findLeased(key, cursor.committed()) < 0
        && (cursor.lease.popNumber == 0 || cursor.findLeased(key, -1) >= 0);
  }

  /** Whether the acknowledgement names a claim, and so completes no message. */
  public boolean releasesClaim(UUID tenant, StreamAck ack) {
    var cursor = cursorUnderLease(tenant, ack);
    return cursor != null && cursor.lease.isClaim();
  }

  private SpanCursor cursorUnderLease(UUID tenant, StreamAck ack) {
    var partition = directory.find(tenant, ack.partition());
    var cursor = partition == null ? null : partition.cursor(ack.group());
    return cursor instanceof SpanCursor span
            && span.lease != null
            && span.lease.id.equals(AckBatch.leaseId(ack.leaseId()))
        ? span
        : null;
  }

  public StreamAck.Done apply(UUID tenant, StreamAck ack) {
    var cursor = cursorUnderLease(tenant, ack);
    if (cursor.lease.isClaim()) {
      cursor.endLease(cursor.lease.id);
      return new StreamAck.Done(/* count= */ 0, /* leaseReleased= */ true);
    }
    var leased = cursor.lease.offsetsAbove(cursor.committed());
    int done = ack.completed() ? Math.min(ack.count(), leased.length) : 0;
    boolean whole = ack.completed() && done == leased.length;
    if (whole) {
      cursor.pass(cursor.lease.end);
    } else if (done > 0) {
      cursor.acknowledge(leased[done - 1], /* failures= */ 0);
    }
    cursor.resetExpiries();
    boolean givesBack = !ack.completed();
    boolean released = whole || givesBack;
    if (released) {
      leases.release(cursor);
    }
    cursor.markReady();
    cursor.markDirty();
    history.acked(cursor.partition.queue, done, /* failed= */ 0);
    return new StreamAck.Done(done, released);
  }
}

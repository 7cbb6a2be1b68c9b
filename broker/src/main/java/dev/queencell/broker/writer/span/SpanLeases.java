package dev.queencell.broker.writer.span;

import dev.queencell.broker.engine.Limits;
import dev.queencell.broker.engine.PopResult.Run;
import dev.queencell.broker.storage.Segment;
import dev.queencell.broker.writer.clock.WriterClock;
import dev.queencell.broker.writer.delivery.DeadLetterFiling;
import dev.queencell.broker.writer.delivery.LeaseExpiry;
import dev.queencell.broker.writer.delivery.Leases;
import dev.queencell.broker.writer.queue.ColdReader;
import dev.queencell.broker.writer.queue.QueueMinutes;
import dev.queencell.broker.writer.queue.StateInput;
import dev.queencell.broker.writer.queue.StateOutput;
import dev.queencell.broker.writer.queue.Suspension;
import java.time.Instant;
import java.util.function.Consumer;
import java.util.function.Supplier;

/**
 * Tracks span leases until their release, and expires them, so that the messages of a crashed
 * consumer come again. Consecutive expiries add to the cursor's {@code unanswered}, and to its
 * {@code retries} if the queue is set to count expiries as failures. At the limit of either, the
 * message is <em>given up</em> (dead-lettered or dropped), or it would block the rest.
 *
 * <p>A relaxed lease is stored only after 0.5 s. Most end sooner, which saves a row and often a
 * commit; a crash before then makes its messages deliverable again. Deadlines are monotonic {@code
 * Nanos} in memory, and {@code Micros} of the broker's clock in rows.
 */
public record SpanLeases(
    WriterClock clock,
    Leases index,
    ColdReader reader,
    QueueMinutes history,
    DeadLetterFiling deadLetters,
    EndedLeases ended) {

  /** The age at which a relaxed lease is written. */
  private static final long YOUNG_NANOS = 500_000_000L;

  long nanoTime() {
    return clock.nanoTime();
  }

  long microsAt(long deadlineNanos) {
    return clock.time.microsAt(deadlineNanos);
  }

  /** The monotonic time of a stored deadline, but no later than the longest lease from now. */
  long deadlineNanos(long untilMicros) {
    return clock.time.nanosAt(
        Math.min(untilMicros, clock.now() + Limits.LEASE_SECONDS_MAX * 1_000_000L));
  }

  Instant instantIn(long nanos) {
    return clock.instant().plusNanos(nanos);
  }

  /** Indexes a new or loaded lease, and schedules its expiry, or first its write if relaxed. */
  void indexAndScheduleExpiry(SpanCursor cursor) {
    var lease = cursor.lease;
    index.add(lease.id, lease.holder, cursor);
    cursor.chargeLeaseHeap();
    long first =
        lease.unwritten
            ? Math.min(lease.deadlineNanos, clock.nanoTime() + YOUNG_NANOS)
            : lease.deadlineNanos;
    lease.wakeup = clock.at(first, /* rank= */ cursor.partition.id, () -> onWakeup(cursor, lease));
  }

  private void onWakeup(SpanCursor cursor, Lease lease) {
    if (cursor.lease != lease) {
      return;
    }
    if (!lease.isLive(clock.nanoTime())) {
      expire(cursor);
      return;
    }
    if (lease.unwritten) {
      cursor.markDirty();
    }
    long next = lease.deadlineNanos; // Still ahead: the lease was renewed, or is relaxed.
    lease.wakeup = clock.at(next, /* rank= */ cursor.partition.id, () -> onWakeup(cursor, lease));
  }

  private void expire(SpanCursor cursor) {
    var lease = cursor.lease;
    if (lease.isClaim()) {
      cursor.endLease(lease.id);
      return;
    }
    boolean isOneMessage = cursor.group.conflates() || lease.end <= cursor.nextWanted();
    var options = cursor.options();
    var decision = LeaseExpiry.decide(options, isOneMessage, cursor.retries, cursor.unanswered);
    history.leaseExpired(cursor.partition.queue);
    // If the storage quota forbids the dead letter, the message comes again instead.
    if (decision.givesUp() && !(options.deadLetters() && deadLetters.isOverQuota(cursor))) {
      boolean moreFollow = lease.end + 1 < cursor.partition.nextOffset();
      if (moreFollow) {
        // Queues it for pops now, so its turn is the same whether or not giveUp() must read.
        cursor.group.rotation.putLast(cursor);
      }
      giveUp(cursor, lease, new DeadLetterFiling.Lookup());
      return;
    }
    release(cursor);
    cursor.unanswered = decision.unanswered();
    // A lease on one message may have shared its pop with other partitions.
    if (decision.oneByOne() || decision.leavesOneTry(options)) {
      cursor.deliverSingly(lease.end, /* afterFailure= */ false);
    }
    cursor.retries = decision.retries();
    // Clears the lease in the row, or after a restart it would expire and be counted again.
    cursor.markDirty();
    cursor.markReady();
  }

  /**
   * Completes a poison message, and files it if the queue keeps dead letters, unless retention has
   * deleted it. The expired lease holds the partition during the read; a seek cancels this.
   */
  private void giveUp(SpanCursor cursor, Lease lease, DeadLetterFiling.Lookup poison) {
    boolean files = cursor.options().deadLetters();
    Runnable afterRead = () -> giveUp(cursor, lease, poison);
    if (cursor.lease != lease
        || (files && deadLetters.reads(poison, cursor, lease.end, afterRead))) {
      return;
    }
    if (!files) {
      cursor.pass(lease.end);
    } else if (poison.holds(lease.end)) { // False if retention was faster than the read.
      deadLetters.fileExpired(
          cursor, poison.segment(), lease.end, cursor.retries, cursor.unanswered);
      cursor.pass(lease.end);
    }
    release(cursor);
    cursor.markDirty();
    cursor.markReady();
  }

  /** Ends a span's lease, if any, in memory; the caller decides what is written and delivered. */
  void release(SpanCursor cursor) {
    var lease = cursor.lease;
    if (lease != null) {
      cursor.lease = null;
      lease.wakeup.cancel();
      cursor.partition.queue.charge.addHeldBytes(-lease.chargedBytes);
      index.remove(lease.id, cursor);
      ended.keepIfAwaited(cursor, lease);
    }
  }

  /** Forgets a cursor's ended leases: their messages come again, or the cursor is deleted. */
  void forgetEnded(SpanCursor cursor) {
    ended.of(cursor).forEach(lease -> ended.removeIfKept(cursor, lease));
  }

  /** Reads a lease's keys, by which acknowledgements find their offsets, and which rows lack. */
  void readKeys(SpanCursor cursor, Runnable then) {
    var lease = cursor.lease;
    var source = cursor.partition.segmentSource();
    // A conflating lease was given for its last message alone.
    long from = cursor.group.conflates() ? lease.end : cursor.committed() + 1;
    reader.readInSteps( // One read is enough, since the lease's messages fitted one response.
        cursor.tenant(),
        stored -> stored.forward(source, from, lease.end + 1, Limits.BATCH_MAX, Long.MAX_VALUE),
        segments -> {
          if (!lease.hasKeys()) { // Another request's read may have been first.
            lease.indexKeys(segments.stream().map(one -> runWithin(one, from, lease.end)).toList());
          }
          if (cursor.lease == lease) {
            cursor.chargeLeaseHeap();
          }
          then.run();
        });
  }

  private static Run runWithin(Segment segment, long from, long last) {
    int skip = (int) Math.max(0, from - segment.base());
    int count = (int) Math.min(segment.count(), last + 1 - segment.base()) - skip;
    return Run.of(segment, skip, Math.max(0, count));
  }

  /** Saves a cursor's live and ended leases, with their keys, when its tenant leaves memory. */
  void save(SpanCursor cursor, StateOutput out) {
    Consumer<Lease> save =
        lease ->
            lease.save(out.id(lease.id).number(lease.end).number(microsAt(lease.deadlineNanos)));
    out.optional(cursor.lease, save).each(ended.of(cursor), save);
  }

  /** Reads what {@code save} wrote. Its live lease replaces the row's, which has no keys. */
  void restore(SpanCursor cursor, StateInput in) {
    Supplier<Lease> read =
        () -> new Lease(in.id(), in.number(), deadlineNanos(in.number())).restore(in);
    boolean hasLiveLease = in.flag();
    if (hasLiveLease) {
      release(cursor);
      cursor.lease = read.get();
      indexAndScheduleExpiry(cursor);
    }
    in.each(() -> ended.keepIfAwaited(cursor, read.get()));
  }

  void backOff(SpanCursor cursor, long millis) {
    index.suspend(cursor, Suspension.Why.RETRY, clock.nanoTime() + millis * 1_000_000);
  }

  void suspendUntil(SpanCursor cursor, Suspension.Why why, long micros) {
    index.suspendUntil(cursor, why, micros);
  }

  boolean keepsEndedLeases(SpanCursor cursor) {
    return ended.keepsAnyOf(cursor);
  }

  boolean endedNeedMemory(SpanCursor cursor) {
    return ended.needsMemory(cursor);
  }
}

package dev.queencell.broker.writer.span;

import dev.queencell.broker.engine.Limits;
import dev.queencell.broker.engine.PopResult.Run;
import dev.queencell.broker.store.Segment;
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
 * Starts, expires and releases the leases on ranges of messages. {@code ended} keeps some released
 * ones, since a transaction may still come for a message that a later acknowledgement completed. An
 * expiry adds to a cursor's {@code unanswered} (expiries in a row); it adds to {@code retries}
 * (failures) only if the queue counts deliveries. Either count can give a message up.
 *
 * <p>With {@code leaseDurability} "relaxed", a lease is stored only after 0.5 s. Most end sooner,
 * which saves a row and often a commit; a crash before then makes its messages deliverable again.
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

  /** The monotonic time of a stored deadline. A lease lasts no longer than one may be given. */
  long deadlineNanos(long untilMicros) {
    return clock.time.nanosAt(
        Math.min(untilMicros, clock.now() + Limits.LEASE_SECONDS_MAX * 1_000_000L));
  }

  Instant instantIn(long nanos) {
    return clock.instant().plusNanos(nanos);
  }

  /** Indexes a new or loaded lease, and schedules its expiry, or first its write if relaxed. */
  void watch(SpanCursor cursor) {
    var lease = cursor.lease;
    index.add(lease.id, lease.holder, cursor);
    cursor.chargeLease();
    long first =
        lease.unwritten
            ? Math.min(lease.deadlineNanos, clock.nanoTime() + YOUNG_NANOS)
            : lease.deadlineNanos;
    lease.wakeup = clock.at(first, cursor.partition.id, () -> due(cursor, lease));
  }

  private void due(SpanCursor cursor, Lease lease) {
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
    // The lease was extended meanwhile, or is relaxed and has just been written.
    lease.wakeup = clock.at(lease.deadlineNanos, cursor.partition.id, () -> due(cursor, lease));
  }

  private void expire(SpanCursor cursor) {
    var lease = cursor.lease;
    boolean single = cursor.group.conflation() || lease.end <= cursor.nextWanted();
    var options = cursor.options();
    var decision = LeaseExpiry.decide(options, single, cursor.retries, cursor.unanswered);
    history.leaseExpired(cursor.partition.queue);
    if (decision.givesUp() && !(options.deadLetters() && deadLetters.isOverQuota(cursor))) {
      if (lease.end + 1 < cursor.partition.nextOffset()) {
        // The cursor joins the ready list now, whether or not the dead letter must be read first.
        cursor.group.rotation.putLast(cursor);
      }
      giveUp(cursor, lease, new DeadLetterFiling.Lookup());
      return;
    }
    release(cursor);
    cursor.unanswered = decision.unanswered();
    if (decision.oneByOne()) {
      cursor.singlyUpTo = lease.end;
    }
    cursor.retries = decision.retries();
    // A load treats a lease that is still in its row as one whose expiry was not counted.
    cursor.markDirty();
    cursor.markReady();
  }

  /**
   * Completes a poison message, and files it if the queue keeps dead letters, unless retention has
   * deleted it. The expired lease holds the partition during the read; a seek cancels this.
   */
  private void giveUp(SpanCursor cursor, Lease lease, DeadLetterFiling.Lookup poison) {
    boolean files = cursor.options().deadLetters();
    Runnable again = () -> giveUp(cursor, lease, poison);
    if (cursor.lease != lease || (files && deadLetters.reads(poison, cursor, lease.end, again))) {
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
      cursor.partition.queue.charge.hold(-lease.chargedBytes);
      index.remove(lease.id, cursor);
      ended.add(cursor, lease);
    }
  }

  /** Forgets a cursor's ended leases: their messages come again, or the cursor is deleted. */
  void forgetEnded(SpanCursor cursor) {
    ended.of(cursor).forEach(lease -> ended.remove(cursor, lease));
  }

  /** Reads the keys of a lease that was loaded without them; its messages fit one response. */
  void readKeys(SpanCursor cursor, Runnable then) {
    var lease = cursor.lease;
    var source = cursor.partition.source();
    // A conflating lease was given for its last message alone.
    long from = cursor.group.conflation() ? lease.end : cursor.committed() + 1;
    reader.readInSteps(
        cursor.tenant(),
        stored -> stored.forward(source, from, lease.end + 1, Limits.BATCH_MAX, Long.MAX_VALUE),
        segments -> {
          if (!lease.hasKeys()) {
            lease.index(segments.stream().map(segment -> run(segment, from, lease.end)).toList());
          }
          if (cursor.lease == lease) {
            cursor.chargeLease();
          }
          then.run();
        });
  }

  private static Run run(Segment segment, long from, long last) {
    int skip = (int) Math.max(0, from - segment.base());
    int count = (int) Math.min(segment.count(), last + 1 - segment.base()) - skip;
    return Run.of(segment, skip, Math.max(0, count));
  }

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
    if (in.flag()) {
      release(cursor);
      cursor.lease = read.get();
      watch(cursor);
    }
    in.each(() -> ended.add(cursor, read.get()));
  }

  void backOff(SpanCursor cursor, long millis) {
    index.suspend(cursor, Suspension.Why.RETRY, clock.nanoTime() + millis * 1_000_000);
  }

  void suspendUntil(SpanCursor cursor, Suspension.Why why, long micros) {
    index.suspendUntil(cursor, why, micros);
  }

  boolean hasEnded(SpanCursor cursor) {
    return ended.keepsAnyOf(cursor);
  }

  boolean endedNeedMemory(SpanCursor cursor) {
    return ended.needsMemory(cursor);
  }
}

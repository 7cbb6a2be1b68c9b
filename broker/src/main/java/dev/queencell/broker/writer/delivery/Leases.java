package dev.queencell.broker.writer.delivery;

import dev.queencell.broker.engine.ExtendOutcome;
import dev.queencell.broker.engine.Limits;
import dev.queencell.broker.engine.PopRequest;
import dev.queencell.broker.engine.PopResult.Run;
import dev.queencell.broker.store.Caller;
import dev.queencell.broker.store.Segment;
import dev.queencell.broker.writer.clock.WriterClock;
import dev.queencell.broker.writer.queue.ColdReader;
import dev.queencell.broker.writer.queue.GroupCursor;
import dev.queencell.broker.writer.queue.GroupCursor.Suspension;
import dev.queencell.broker.writer.queue.QueueMinutes;
import dev.queencell.broker.writer.queue.StateInput;
import dev.queencell.broker.writer.queue.StateOutput;
import dev.queencell.broker.writer.span.EndedLeases;
import dev.queencell.broker.writer.span.Lease;
import dev.queencell.broker.writer.span.SpanCursor;
import dev.queencell.broker.writer.tenant.MemoryAccounting;
import java.time.Instant;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.UUID;
import java.util.function.Consumer;
import java.util.function.Supplier;

/**
 * Indexes the live leases by id, and renews and releases them. One id may cover many partitions. It
 * expires leases on message ranges (spans); {@code MessageTimeouts} expires the others.
 *
 * <p>With {@code leaseDurability} "relaxed", a span lease is stored only after 0.5 s. Most end
 * sooner, which saves a row and often a commit; a crash before then makes its messages deliverable
 * again.
 */
public final class Leases {
  private static final int DEFAULT_RENEWAL_SECONDS_MIN = 60;

  /** The age at which a relaxed lease is written. */
  private static final long YOUNG_NANOS = 500_000_000L;

  /** The heap of an id with its entry in the index, without its caller. */
  private static final int ID_BYTES = 120;

  private final WriterClock clock;
  private final MemoryAccounting accounting;
  private final ColdReader reader;
  private final QueueMinutes history;
  private final DeadLetterFiling deadLetters;
  private final EndedLeases ended;
  private final Map<UUID, Covered> byId = new HashMap<>();

  /**
   * The cursors with messages under one lease id. The first cursor's tenant is charged the heap of
   * the id and its caller.
   */
  private record Covered(List<GroupCursor> cursors, int bytes) {}

  public Leases(
      WriterClock clock,
      MemoryAccounting accounting,
      ColdReader reader,
      QueueMinutes history,
      DeadLetterFiling deadLetters,
      EndedLeases ended) {
    this.clock = clock;
    this.accounting = accounting;
    this.reader = reader;
    this.history = history;
    this.deadLetters = deadLetters;
    this.ended = ended;
  }

  /** The monotonic time by which span leases end. */
  public long nanoTime() {
    return clock.nanoTime();
  }

  /** The broker time under which a lease's deadline is stored. */
  public long microsAt(long deadlineNanos) {
    return clock.time.microsAt(deadlineNanos);
  }

  /** The monotonic time of a stored deadline, which may have passed. */
  public long nanosAt(long micros) {
    return clock.time.nanosAt(micros);
  }

  /** The same for a lease, which lasts no longer than one may be given. */
  public long deadlineNanos(long untilMicros) {
    return nanosAt(Math.min(untilMicros, clock.now() + Limits.LEASE_SECONDS_MAX * 1_000_000L));
  }

  /** The wall time after so many nanoseconds. */
  public Instant instantIn(long nanos) {
    return clock.instant().plusNanos(nanos);
  }

  /** Indexes a span's new or loaded lease, and schedules its expiry. */
  public void watch(SpanCursor cursor) {
    var lease = cursor.lease;
    add(lease.id, lease.holder, cursor);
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
    if (lease.isLive(clock.nanoTime())) {
      if (lease.unwritten) {
        cursor.markDirty();
      }
      // The lease was extended meanwhile, or is relaxed and has just been written.
      lease.wakeup = clock.at(lease.deadlineNanos, cursor.partition.id, () -> due(cursor, lease));
      return;
    }
    expire(cursor);
  }

  /** Ends a cursor's lease whose deadline has passed. */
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
   * Completes a poison message, and files it if the queue keeps dead letters. The expired lease
   * holds the partition while the message is read; a seek meanwhile cancels this.
   */
  private void giveUp(SpanCursor cursor, Lease lease, DeadLetterFiling.Lookup poison) {
    boolean files = cursor.options().deadLetters();
    Runnable again = () -> giveUp(cursor, lease, poison);
    if (cursor.lease != lease || (files && deadLetters.reads(poison, cursor, lease.end, again))) {
      return;
    }
    if (!files) {
      cursor.pass(lease.end);
    } else if (poison.holds(lease.end)) {
      int leases = LeaseExpiry.countedLeases(cursor.options(), cursor.retries, cursor.unanswered);
      var cause = LeaseExpiry.cause(cursor.options(), cursor.unanswered);
      deadLetters.file(cursor, poison.segment, lease.end, cause, leases);
      cursor.pass(lease.end);
    }
    release(cursor);
    cursor.markDirty();
    cursor.markReady();
  }

  /** Writes all relaxed leases that are in memory only, before a clean stop or a move. */
  public void writeAll() {
    for (var covered : byId.values()) {
      for (var cursor : covered.cursors) {
        if (cursor instanceof SpanCursor span && span.lease.unwritten) {
          cursor.markDirty();
        }
      }
    }
  }

  /** Ends a span's lease, if any, in memory; the caller decides what is written and delivered. */
  public void release(SpanCursor cursor) {
    var lease = cursor.lease;
    if (lease != null) {
      cursor.lease = null;
      lease.wakeup.cancel();
      cursor.partition.queue.charge.hold(-lease.chargedBytes);
      remove(lease.id, cursor);
      ended.add(cursor, lease);
    }
  }

  /** Forgets a cursor's ended leases: their messages come again, or the cursor is deleted. */
  public void forgetEnded(SpanCursor cursor) {
    ended.clear(cursor);
  }

  /** Gives no lease on a partition before an instant. */
  public void suspend(GroupCursor cursor, Suspension.Why why, long untilNanos) {
    reader.drop(cursor);
    cursor.suspend(why, clock.at(untilNanos, cursor.partition.id, cursor::resume));
  }

  /** Reads the keys of a lease that was loaded without them; its messages fit one response. */
  public void readKeys(SpanCursor cursor, Runnable then) {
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

  /**
   * Indexes a cursor under a lease that holds some of its messages.
   *
   * @param holder null for a lease that was loaded
   */
  public void add(UUID leaseId, Caller holder, GroupCursor cursor) {
    var covered = byId.get(leaseId);
    if (covered == null) {
      int bytes = ID_BYTES + (holder == null ? 0 : holder.heapBytes());
      covered = new Covered(new ArrayList<>(1), bytes);
      byId.put(leaseId, covered);
      accounting.charge(cursor.tenant(), bytes);
    }
    covered.cursors.add(cursor);
  }

  /** Undoes {@link #add}, when the lease holds none of the cursor's messages. */
  public void remove(UUID leaseId, GroupCursor cursor) {
    var covered = byId.get(leaseId);
    accounting.charge(covered.cursors.getFirst().tenant(), -covered.bytes);
    covered.cursors.remove(cursor);
    if (covered.cursors.isEmpty()) {
      byId.remove(leaseId);
    } else {
      accounting.charge(covered.cursors.getFirst().tenant(), covered.bytes);
    }
  }

  /** Recounts the memory that is charged for all lease ids. Slow. */
  public long recounted() {
    return byId.values().stream().mapToLong(Covered::bytes).sum();
  }

  /** The cursors that a lease id covers for a tenant; a copy. */
  public List<GroupCursor> held(UUID tenant, UUID leaseId) {
    var held = new ArrayList<GroupCursor>();
    var covered = byId.get(leaseId);
    for (var cursor : covered == null ? List.<GroupCursor>of() : covered.cursors) {
      if (cursor.tenant().equals(tenant)) {
        held.add(cursor);
      }
    }
    return held;
  }

  /** Extends the deadlines of a lease, and never shortens them; 0 seconds mean the default. */
  public ExtendOutcome renew(UUID tenant, UUID leaseId, int seconds) {
    int renewed = 0;
    long earliest = Long.MAX_VALUE;
    for (var cursor : held(tenant, leaseId)) {
      int byDefault =
          Math.clamp(
              cursor.options().leaseTime(), DEFAULT_RENEWAL_SECONDS_MIN, Limits.LEASE_SECONDS_MAX);
      var renewal = cursor.renew(leaseId, seconds == 0 ? byDefault : seconds);
      renewed += renewal.count();
      earliest = Math.min(earliest, renewal.earliestNanos());
    }
    return new ExtendOutcome(renewed, renewed == 0 ? null : instantIn(earliest));
  }

  /** Releases what was leased to a pop whose response never reached its consumer. */
  public void giveBack(UUID tenant, UUID leaseId, long popNumber) {
    held(tenant, leaseId).forEach(cursor -> cursor.giveBack(leaseId, popNumber));
  }

  /** Releases the leases of an id that a pop repeats: the first response was lost. */
  public void releaseRepeated(PopRequest pop) {
    for (var cursor : held(pop.tenant(), pop.leaseId())) {
      if (cursor.group.name.equals(pop.group())) {
        cursor.giveBack(pop.leaseId(), 0);
      }
    }
  }

  /** Saves a span's live and ended leases. */
  public void save(SpanCursor cursor, StateOutput out) {
    Consumer<Lease> save =
        lease ->
            lease.save(out.id(lease.id).number(lease.end).number(microsAt(lease.deadlineNanos)));
    out.optional(cursor.lease, save).each(ended.of(cursor), save);
  }

  public boolean hasEnded(SpanCursor cursor) {
    return ended.keepsAnyOf(cursor);
  }

  public boolean endedNeedMemory(SpanCursor cursor) {
    return ended.needsMemory(cursor);
  }

  /** Restores them; the live lease replaces the one of the cursor's row, which says less. */
  public void restore(SpanCursor cursor, StateInput in) {
    Supplier<Lease> read =
        () -> new Lease(in.id(), in.number(), deadlineNanos(in.number())).restore(in);
    if (in.flag()) {
      release(cursor);
      cursor.lease = read.get();
      watch(cursor);
    }
    in.each(() -> ended.add(cursor, read.get()));
  }
}

package dev.queencell.broker.writer.delivery;

import dev.queencell.broker.engine.ExtendOutcome;
import dev.queencell.broker.engine.Limits;
import dev.queencell.broker.engine.PopRequest;
import dev.queencell.broker.storage.Caller;
import dev.queencell.broker.writer.clock.WriterClock;
import dev.queencell.broker.writer.queue.ColdReader;
import dev.queencell.broker.writer.queue.GroupCursor;
import dev.queencell.broker.writer.queue.Suspension;
import dev.queencell.broker.writer.tenant.MemoryAccounting;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.UUID;

/**
 * Finds the cursors that a lease covers. One pop may lease messages in many partitions under one
 * id, and a renewal names only that id. Each way of delivery adds, removes and expires its own
 * leases. All of them also use this class to <em>suspend</em> a cursor, as for a backoff.
 */
public final class Leases {
  private static final int DEFAULT_RENEWAL_SECONDS_MIN = 60;

  /** The heap of an id with its entry in the index, without its holder. */
  private static final int ID_BYTES = 120;

  private final WriterClock clock;
  private final MemoryAccounting accounting;
  private final ColdReader reader;
  private final Map<UUID, Covered> byId = new HashMap<>();

  /** The cursors under one lease id; the first one's tenant is charged the id's {@code bytes}. */
  private record Covered(List<GroupCursor> cursors, int bytes) {}

  public Leases(WriterClock clock, MemoryAccounting accounting, ColdReader reader) {
    this.clock = clock;
    this.accounting = accounting;
    this.reader = reader;
  }

  /** Before a stop or unload, stores what {@code leaseDurability=relaxed} keeps only in memory. */
  public void writeRelaxed() {
    byId.values()
        .forEach(covered -> covered.cursors.forEach(one -> one.stored().writeRelaxedLease()));
  }

  /** Keeps pops away from a cursor until an instant of the monotonic clock. */
  public void suspend(GroupCursor cursor, Suspension.Why why, long untilNanos) {
    reader.freeFetched(cursor);
    Runnable resume =
        () -> {
          cursor.endSuspension();
          cursor.markReady();
        };
    var wakeup = clock.at(untilNanos, /* rank= */ cursor.partition.id, resume);
    cursor.suspend(new Suspension(why, wakeup, clock.time.microsAt(untilNanos)));
  }

  /** As {@code suspend}, until a broker time (the clock of stored deadlines). */
  public void suspendUntil(GroupCursor cursor, Suspension.Why why, long micros) {
    suspend(cursor, why, clock.time.nanosAt(micros));
  }

  /** Indexes a cursor. {@code holder} sent the pop, and is null for a lease loaded from a row. */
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

  public void remove(UUID leaseId, GroupCursor cursor) {
    var covered = byId.get(leaseId);
    // Clients may choose ids, so the next first cursor may be another tenant's: the charge moves.
    accounting.charge(covered.cursors.getFirst().tenant(), -covered.bytes);
    covered.cursors.remove(cursor);
    if (covered.cursors.isEmpty()) {
      byId.remove(leaseId);
    } else {
      accounting.charge(covered.cursors.getFirst().tenant(), covered.bytes);
    }
  }

  public long recountChargedBytes() {
    return byId.values().stream().mapToLong(Covered::bytes).sum();
  }

  /** The cursors that a lease id covers for a tenant; a copy. */
  public List<GroupCursor> held(UUID tenant, UUID leaseId) {
    var covered = byId.get(leaseId);
    var held = new ArrayList<GroupCursor>(covered == null ? List.of() : covered.cursors);
    held.removeIf(cursor -> !cursor.tenant().equals(tenant));
    return held;
  }

  /** Extends the deadlines of a lease, and never shortens them; 0 seconds mean the default. */
  public ExtendOutcome renew(UUID tenant, UUID leaseId, int seconds) {
    int renewed = 0;
    long earliestNanos = Long.MAX_VALUE;
    for (var cursor : held(tenant, leaseId)) {
      int byDefault =
          Math.clamp(
              cursor.options().leaseTime(), DEFAULT_RENEWAL_SECONDS_MIN, Limits.LEASE_SECONDS_MAX);
      var renewal = cursor.renew(leaseId, seconds == 0 ? byDefault : seconds);
      renewed += renewal.count();
      earliestNanos = Math.min(earliestNanos, renewal.earliestNanos());
    }
    return new ExtendOutcome(
        renewed, renewed == 0 ? null : clock.instant().plusNanos(earliestNanos));
  }

  /** Releases what was leased to a pop whose response never reached its consumer. */
  public void giveBack(UUID tenant, UUID leaseId, long popNumber) {
    held(tenant, leaseId).forEach(cursor -> cursor.giveBack(leaseId, popNumber));
  }

  /** Releases what a pop's first attempt has leased. A client retries with the same lease id. */
  public void releaseRepeated(PopRequest pop) {
    for (var cursor : held(pop.tenant(), pop.lease().id())) {
      if (cursor.group.name.equals(pop.group())) {
        cursor.giveBack(pop.lease().id(), GroupCursor.ANY_POP);
      }
    }
  }
}

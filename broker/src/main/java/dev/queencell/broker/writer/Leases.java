package dev.queencell.broker.writer;

import dev.queencell.broker.engine.ExtendOutcome;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.UUID;

/**
 * The live leases by id: their ends, renewals and returns. One id may cover cursors of many
 * partitions. A queue whose leases are relaxed has them written only when they have reached an age
 * that most never do: an acknowledgement that comes before saves a row and often a commit, and a
 * crash before frees what was leased. Used by the writer's thread.
 */
final class Leases {
  /** The age at which a relaxed lease is written. */
  private static final long YOUNG_NANOS = 500_000_000L;

  final EndedLeases ended = new EndedLeases();

  private final Deliveries delivery;
  private final Map<UUID, List<GroupCursor>> byId = new HashMap<>();

  Leases(Deliveries delivery) {
    this.delivery = delivery;
  }

  /** Indexes a span's new or loaded lease, and schedules its expiry. */
  void watch(SpanCursor cursor) {
    var lease = cursor.lease;
    add(lease.id, cursor);
    long first =
        lease.unwritten
            ? Math.min(lease.deadlineNanos, delivery.clock.nanoTime() + YOUNG_NANOS)
            : lease.deadlineNanos;
    lease.alarm = delivery.alarms.at(first, () -> due(cursor, lease));
  }

  private void due(SpanCursor cursor, Lease lease) {
    if (cursor.lease != lease) {
      return;
    }
    if (lease.isLive(delivery.clock.nanoTime())) {
      if (lease.unwritten) {
        delivery.commit.dirty(cursor);
      }
      // The lease was extended meanwhile, or is relaxed and has just been written.
      lease.alarm = delivery.alarms.at(lease.deadlineNanos, () -> due(cursor, lease));
      return;
    }
    delivery.counters.leasesExpired.increment();
    LeaseExpiry.expired(delivery, cursor);
  }

  /** Writes all relaxed leases that are in memory only, before a clean stop or a move. */
  void writeAll() {
    for (var holders : byId.values()) {
      for (var cursor : holders) {
        if (cursor instanceof SpanCursor span && span.lease.unwritten) {
          delivery.commit.dirty(cursor);
        }
      }
    }
  }

  /** Ends a span's lease, if any, in memory; the caller decides what is written and delivered. */
  void release(SpanCursor cursor) {
    var lease = cursor.lease;
    if (lease != null) {
      cursor.lease = null;
      lease.alarm.cancel();
      remove(lease.id, cursor);
      ended.add(cursor, lease, delivery.alarms);
    }
  }

  /** A lease holds messages of a cursor from now on. */
  void add(UUID leaseId, GroupCursor cursor) {
    byId.computeIfAbsent(leaseId, _ -> new ArrayList<>(1)).add(cursor);
  }

  /** A lease holds no message of a cursor any more. */
  void remove(UUID leaseId, GroupCursor cursor) {
    var holders = byId.get(leaseId);
    if (holders.remove(cursor) && holders.isEmpty()) {
      byId.remove(leaseId);
    }
  }

  /** The cursors that a lease id covers for a tenant; a copy. */
  List<GroupCursor> held(UUID tenant, UUID leaseId) {
    var held = new ArrayList<GroupCursor>();
    for (var cursor : byId.getOrDefault(leaseId, List.of())) {
      if (cursor.group.queue.key.tenant().equals(tenant)) {
        held.add(cursor);
      }
    }
    return held;
  }

  /** Extends the deadlines of a lease; never shortens them. */
  ExtendOutcome renew(UUID tenant, UUID leaseId, int seconds) {
    int renewed = 0;
    long earliest = Long.MAX_VALUE;
    for (var cursor : held(tenant, leaseId)) {
      var renewal = cursor.renew(leaseId, seconds);
      renewed += renewal.count();
      earliest = Math.min(earliest, renewal.earliestNanos());
    }
    return new ExtendOutcome(
        renewed, renewed == 0 ? null : delivery.clock.instant().plusNanos(earliest));
  }

  /** Ends all leases of a queue that is being deleted. */
  void drop(Queue queue) {
    for (var partition : queue.partitions.values()) {
      for (var cursor : partition.cursors()) {
        cursor.discard();
      }
    }
  }

  /** Releases what was leased to a pop whose answer never reached its consumer. */
  void giveBack(PopWork pop, UUID leaseId) {
    held(pop.tenant, leaseId).forEach(cursor -> cursor.giveBack(leaseId, pop.number));
  }

  /** Releases the leases of an id that a pop repeats: the first answer was lost. */
  void releaseRepeated(PopWork pop) {
    for (var cursor : held(pop.tenant, pop.request.leaseId())) {
      if (cursor.group.name.equals(pop.request.group())) {
        cursor.giveBack(pop.request.leaseId(), 0);
      }
    }
  }
}

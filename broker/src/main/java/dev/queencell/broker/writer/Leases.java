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
public final class Leases {
  /** The age at which a relaxed lease is written. */
  private static final long YOUNG_NANOS = 500_000_000L;

  private final Deliveries delivery;
  private final Map<UUID, List<GroupCursor>> byId = new HashMap<>();

  Leases(Deliveries delivery) {
    this.delivery = delivery;
  }

  /** Watches over a cursor's lease; also for one that was loaded. */
  public void watch(GroupCursor cursor) {
    var lease = cursor.lease;
    byId.computeIfAbsent(lease.id, key -> new ArrayList<>(1)).add(cursor);
    long first =
        lease.unwritten
            ? Math.min(lease.deadlineNanos, delivery.clock.nanoTime() + YOUNG_NANOS)
            : lease.deadlineNanos;
    lease.alarm = delivery.alarms.at(first, () -> due(cursor, lease));
  }

  private void due(GroupCursor cursor, Lease lease) {
    if (cursor.lease != lease) {
      return;
    }
    if (lease.isLive(delivery.clock.nanoTime())) {
      if (lease.unwritten) {
        delivery.commit.dirty(cursor);
      }
      // It was renewed meanwhile, or has just grown old enough to be written.
      lease.alarm = delivery.alarms.at(lease.deadlineNanos, () -> due(cursor, lease));
      return;
    }
    delivery.counters.leasesExpired.increment();
    LeaseEnd.expired(delivery, cursor);
  }

  /** Has every lease written that is in memory only; for the end of a term in order. */
  void writeAll() {
    for (var holders : byId.values()) {
      for (var cursor : holders) {
        if (cursor.lease.unwritten) {
          delivery.commit.dirty(cursor);
        }
      }
    }
  }

  /** Ends a cursor's lease, if any, in memory; the caller decides what is written and delivered. */
  public void release(GroupCursor cursor) {
    var lease = cursor.lease;
    if (lease == null) {
      return;
    }
    cursor.lease = null;
    lease.alarm.cancel();
    var holders = byId.get(lease.id);
    if (holders.remove(cursor) && holders.isEmpty()) {
      byId.remove(lease.id);
    }
  }

  /** The cursors that a lease id covers for a tenant. */
  private List<GroupCursor> held(UUID tenant, UUID leaseId) {
    var held = new ArrayList<GroupCursor>();
    for (var cursor : byId.getOrDefault(leaseId, List.of())) {
      if (cursor.group.queue.key.tenant().equals(tenant)) {
        held.add(cursor);
      }
    }
    return held;
  }

  /** Moves the ends of a lease on, never back. */
  public ExtendOutcome renew(UUID tenant, UUID leaseId, int seconds) {
    long now = delivery.clock.nanoTime();
    long wished = now + seconds * 1_000_000_000L;
    int renewed = 0;
    long earliest = Long.MAX_VALUE;
    for (var cursor : held(tenant, leaseId)) {
      var lease = cursor.lease;
      if (lease.deadlineNanos - now <= 0) {
        continue;
      }
      if (wished - lease.deadlineNanos > 0) {
        lease.deadlineNanos = wished;
        delivery.commit.dirty(cursor);
      }
      renewed++;
      earliest = Math.min(earliest, lease.deadlineNanos - now);
    }
    return new ExtendOutcome(
        renewed, renewed == 0 ? null : delivery.clock.instant().plusNanos(earliest));
  }

  /** Ends all leases of a queue that is being deleted. */
  void drop(Queue queue) {
    for (var partition : queue.partitions.values()) {
      for (var cursor : partition.cursors()) {
        release(cursor);
      }
    }
  }

  /** Takes back what was leased to a pop but never reached its consumer. */
  void giveBack(PopWork pop, UUID leaseId) {
    for (var cursor : held(pop.tenant, leaseId)) {
      if (cursor.lease.popNanos == pop.cameNanos || cursor.lease.popNanos == 0) {
        giveBack(cursor);
      }
    }
  }

  /** Takes back the leases of an id that a pop names again: the first answer was lost. */
  void askedAgain(PopWork pop) {
    for (var cursor : held(pop.tenant, pop.request.leaseId())) {
      if (cursor.group.name.equals(pop.request.group())) {
        giveBack(cursor);
      }
    }
  }

  private void giveBack(GroupCursor cursor) {
    release(cursor);
    // The consumer never saw it, so that this was no attempt.
    cursor.attempts = Math.max(0, cursor.attempts - 1);
    delivery.commit.dirty(cursor);
    delivery.ready(cursor);
  }
}

package dev.queencell.broker.writer;

import java.util.ArrayList;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.SequencedSet;
import java.util.Set;

/**
 * Brings ready partitions and waiting consumers together, once per pass: whoever waits longest gets
 * the partitions that have been ready longest. Used by the writer's thread.
 */
final class PopMatch {
  /** The groups that got a pop or a ready partition since the last pass. */
  final Set<Group> touched = new LinkedHashSet<>();

  private final Consumers consumers;
  private final Deliveries delivery;
  private final long pollHoldNanos;

  PopMatch(Consumers consumers, int pollHoldMs) {
    this.consumers = consumers;
    this.delivery = consumers.delivery;
    this.pollHoldNanos = pollHoldMs * 1_000_000L;
  }

  /** Serves the parked pops of every group that was marked since the last pass. */
  void run(long nanoTime) {
    if (!touched.isEmpty()) {
      var groups = new ArrayList<>(touched);
      touched.clear();
      for (var group : groups) {
        if (group.hasWaiting()) {
          matchPinned(group, nanoTime);
          matchParked(group, nanoTime);
        }
      }
    }
    consumers.discovery.match(nanoTime);
  }

  private void matchPinned(Group group, long nanoTime) {
    for (var name : group.takePinnedDue()) {
      var partition = group.queue.partitions.get(name);
      var cursor = partition == null ? null : partition.cursor(group);
      if (cursor != null) {
        servePinned(group.pinned.get(name), cursor, nanoTime);
      }
      for (var pop : List.copyOf(group.impatientPinned.getOrDefault(name, Set.of()))) {
        consumers.pops.endIfImpatient(pop, cursor != null && (cursor.fetching || group.seeding));
      }
    }
  }

  /**
   * Thousands of workers may wait for one shared partition: only those are visited who get some.
   */
  private void servePinned(SequencedSet<PopWork> waiting, GroupCursor cursor, long nanoTime) {
    boolean served = true;
    while (served && !waiting.isEmpty()) {
      served = serves(waiting.getFirst(), cursor, nanoTime);
    }
    if (cursor.isReady()) {
      // The first one has left, or has no room for an answer.
      List.copyOf(waiting).forEach(pop -> serves(pop, cursor, nanoTime));
    }
  }

  private boolean serves(PopWork pop, GroupCursor cursor, long nanoTime) {
    if (!pop.take()) {
      return false;
    }
    var claims = new PopClaims(consumers, pop, nanoTime);
    claims.claim(cursor);
    return claims.serve();
  }

  private void matchParked(Group group, long nanoTime) {
    boolean held = false;
    for (int tries = group.parked.size(); tries > 0 && !held && !group.ready.isEmpty(); tries--) {
      var pop = group.parked.getFirst();
      held = group.fill.holds(delivery.alarms, delivery::touch, group, pop, nanoTime);
      if (!held) {
        serveParked(group, pop, nanoTime);
      }
    }
    for (var pop : new ArrayList<>(group.impatient)) {
      if (held && !group.ready.isEmpty()) {
        serveParked(group, pop, nanoTime);
      }
      boolean foundNothing = !pop.isOver() && group.fetching == 0 && !consumers.rooms.holds(pop);
      if (foundNothing && group.polls.holds(nanoTime, pollHoldNanos) && pop.hold()) {
        group.impatient.remove(pop);
        consumers.pops.endAt(pop, nanoTime + pollHoldNanos);
      } else {
        consumers.pops.endIfImpatient(pop, group.fetching > 0);
      }
    }
  }

  private void serveParked(Group group, PopWork pop, long nanoTime) {
    if (pop.reads.areUnderWay()) {
      moveBack(group, pop);
    } else if (pop.take()) {
      var claims = new PopClaims(consumers, pop, nanoTime);
      claims.claimReady(group);
      if (!claims.serve()) {
        moveBack(group, pop);
      }
    } else {
      consumers.pops.leave(pop);
    }
  }

  /** Moves a pop that waits for reads to the end, so that later pops can take other partitions. */
  private static void moveBack(Group group, PopWork pop) {
    if (group.parked.remove(pop)) {
      group.parked.add(pop);
    }
  }
}

package dev.queencell.broker.writer.pop;

import dev.queencell.broker.writer.clock.WriterClock;
import dev.queencell.broker.writer.delivery.Cursors;
import dev.queencell.broker.writer.queue.GroupCursor;
import java.util.ArrayList;
import java.util.List;
import java.util.SequencedSet;
import java.util.Set;

/**
 * Hands messages to the parked pops, once per pass of the writer's loop. It visits only the groups
 * that were marked since the last pass, and serves the three kinds of pops in this order:
 *
 * <ol>
 *   <li>Pops by name get the messages of their partition, in the order of their arrival.
 *   <li>Pops on a whole queue share the group's {@code Rotation}: the pop that has waited longest
 *       gets the partitions that have been ready longest.
 *   <li>{@link DiscoveryPops} go through all queues of their namespace or task.
 * </ol>
 *
 * <p>A client may end its pop from another thread, so each try first reserves it ({@link
 * PopCommand#reserve}). It then collects offers in a {@link PopClaims}. The {@link PopServer}
 * leases them and unparks the pop, or else releases the reservation. An unserved long poll stays
 * parked. A short poll ends empty, unless it waits for a database read or for response memory.
 *
 * @param markedGroups the groups that got a pop or a ready partition since the last pass
 * @param pollHoldNanos how long a short poll is held when its group polls too often
 */
public record PopMatch(
    Set<GroupPops> markedGroups,
    long pollHoldNanos,
    WriterClock clock,
    Cursors cursors,
    DiscoveryPops discovery,
    ParkedPops parked,
    PopServer server) {

  public void servePops(long nanoTime) {
    if (!markedGroups.isEmpty()) {
      var groups = new ArrayList<>(markedGroups);
      markedGroups.clear();
      for (var pops : groups) {
        matchByName(pops, nanoTime);
        matchWholeQueue(pops, nanoTime);
      }
    }
    discovery.match(parked, server, nanoTime);
  }

  private void matchByName(GroupPops pops, long nanoTime) {
    var group = pops.group;
    for (var name : pops.takeMarkedNames()) {
      var partition = group.queue.partitions.get(name);
      var cursor = partition == null ? null : partition.cursor(group);
      if (cursor == null && partition != null && partition.isFilled()) {
        cursor = cursors.findOrAddCursor(partition, group.name);
      }
      if (cursor != null) {
        serveByName(pops.byName.get(name), cursor, nanoTime);
      }
      for (var pop : List.copyOf(pops.shortPollsByName.getOrDefault(name, Set.of()))) {
        parked.endIfShortPoll(pop, cursor != null && (cursor.isFetching() || group.isSeeding()));
      }
    }
  }

  /** Serves one partition's pops, oldest first. Thousands may wait, so it stops if it runs dry. */
  private void serveByName(SequencedSet<PopCommand> waiting, GroupCursor cursor, long nanoTime) {
    boolean served = true;
    while (served && !waiting.isEmpty()) {
      served = serveFromCursor(waiting.getFirst(), cursor, nanoTime);
    }
    if (cursor.isReady()) {
      // Messages are left, so only that pop failed: it has ended, or lacks response memory.
      List.copyOf(waiting).forEach(pop -> serveFromCursor(pop, cursor, nanoTime));
    }
  }

  private boolean serveFromCursor(PopCommand pop, GroupCursor cursor, long nanoTime) {
    if (!pop.reserve()) {
      return false;
    }
    var claims = server.claims(pop, nanoTime);
    claims.claim(cursor);
    return server.serve(claims);
  }

  /**
   * Tries each of a group's pops on the whole queue at most once, oldest first, while partitions
   * are ready. A pop that is held for a fuller batch holds the later long polls too.
   */
  private void matchWholeQueue(GroupPops pops, long nanoTime) {
    var group = pops.group;
    if (pops.parked.isEmpty()) {
      return;
    }
    // This call only tops up the ready list, or the loop might not start. The loop then asks for
    // each pop whether it must await a search, so that it takes no partition out of turn.
    var _ = parked.waitsForRotation(pops.parked.getFirst(), group);
    boolean held = false;
    for (int tries = pops.parked.size(); tries > 0 && !held && group.rotation.size() > 0; tries--) {
      var pop = pops.parked.getFirst();
      if (parked.waitsForRotation(pop, group)) {
        moveToEnd(pops, pop);
        continue;
      }
      held = pops.linger.holds(clock, group, pop, nanoTime);
      if (!held) {
        serveFromRotation(pops, pop, nanoTime);
      }
    }
    // Pops whose reads have returned were tried above, so holds for a fuller batch may begin again.
    pops.linger.awaitsRead &= group.readsUnderWay() > 0;
    endShortPolls(pops, held, nanoTime);
  }

  /** Ends the remaining short polls, except those that still have something to wait for. */
  private void endShortPolls(GroupPops pops, boolean isFirstHeld, long nanoTime) {
    var group = pops.group;
    // If the ready list is empty, this starts a search for more partitions; short polls await it.
    boolean refills = !pops.parked.isEmpty() && group.rotation.search();
    for (var pop : new ArrayList<>(pops.shortPolls)) {
      if (isFirstHeld && group.rotation.size() > 0) { // A hold for a batch stops no short poll.
        serveFromRotation(pops, pop, nanoTime);
      }
      boolean reads = refills || group.readsUnderWay() > 0;
      boolean foundNothing = !pop.isOver() && !reads && !parked.awaitsCapacity(pop);
      if (foundNothing && pops.polls.holds(nanoTime, pollHoldNanos) && pop.mayHold) {
        // The group polls too often, so this pop waits briefly for messages, like a long poll. The
        // HTTP layer sets mayHold only where that blocks no thread and no slot of the proxy.
        pops.shortPolls.remove(pop);
        parked.endAt(pop, nanoTime + pollHoldNanos);
      } else if (reads && parked.hasSearchedTooLong(pop, group, nanoTime)) {
        parked.refuseDuringSearch(pop); // A 429, as an empty response would say that none is due.
      } else {
        parked.endIfShortPoll(pop, reads);
      }
    }
  }

  private void serveFromRotation(GroupPops pops, PopCommand pop, long nanoTime) {
    if (pop.reads.areUnderWay()) {
      moveToEnd(pops, pop);
    } else if (pop.reserve()) {
      var claims = server.claims(pop, nanoTime);
      claims.claimReady(pops.group);
      boolean served = server.serve(claims);
      if (pop.isLongPoll) { // While it reads after its hold, the group starts no new one.
        pops.linger.awaitsRead = !served && pop.reads.areUnderWay();
      }
      if (!served) {
        moveToEnd(pops, pop);
      }
    } else {
      parked.leave(pop);
    }
  }

  /** Moves a pop that waits for reads to the end, so that later pops can take other partitions. */
  private static void moveToEnd(GroupPops pops, PopCommand pop) {
    if (pops.parked.remove(pop)) {
      pops.parked.add(pop);
    }
  }
}

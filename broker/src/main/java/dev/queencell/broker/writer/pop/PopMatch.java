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
 * <p>Each try is the same: reserve the pop ({@link PopCommand#take}), collect offers in a {@link
 * PopClaims}, and let the {@link PopServer} lease them. A pop that gets nothing stays parked if it
 * is a long poll. A short poll ends empty, unless a database read under way may still bring it
 * messages, or it waits for response memory.
 *
 * @param touched the groups that got a pop or a ready partition since the last pass
 * @param pollHoldNanos how long a short poll is held when its group polls too often
 */
public record PopMatch(
    Set<GroupPops> touched,
    long pollHoldNanos,
    WriterClock clock,
    Cursors cursors,
    DiscoveryPops discovery,
    ParkedPops parked,
    PopServer server) {

  public void run(long nanoTime) {
    if (!touched.isEmpty()) {
      var groups = new ArrayList<>(touched);
      touched.clear();
      for (var pops : groups) {
        matchByName(pops, nanoTime);
        matchWholeQueue(pops, nanoTime);
      }
    }
    discovery.match(parked, server, nanoTime);
  }

  /** Serves a group's pops by name on the marked partitions, and ends the other short polls. */
  private void matchByName(GroupPops pops, long nanoTime) {
    var group = pops.group;
    for (var name : pops.takeMarkedNames()) {
      var partition = group.queue.partitions.get(name);
      var cursor = partition == null ? null : partition.cursor(group);
      if (cursor == null && partition != null && partition.isFilled()) { // It has messages.
        // A subscribed group has no cursor in a partition that it has not begun to read.
        cursor = cursors.need(partition, group.name);
      }
      if (cursor != null) {
        serveByName(pops.byName.get(name), cursor, nanoTime);
      }
      for (var pop : List.copyOf(pops.shortPollsByName.getOrDefault(name, Set.of()))) {
        parked.endIfShortPoll(pop, cursor != null && (cursor.fetching() || group.isSeeding()));
      }
    }
  }

  /**
   * Serves the pops that wait for one partition, oldest first. It stops at the first that gets
   * nothing, since thousands may wait, unless the partition still has messages.
   */
  private void serveByName(SequencedSet<PopCommand> waiting, GroupCursor cursor, long nanoTime) {
    boolean served = true;
    while (served && !waiting.isEmpty()) {
      served = serveFromCursor(waiting.getFirst(), cursor, nanoTime);
    }
    if (cursor.isReady()) {
      // The first pop has ended, or its tenant has no memory for a response.
      List.copyOf(waiting).forEach(pop -> serveFromCursor(pop, cursor, nanoTime));
    }
  }

  /** Tries to serve a pop from one partition; true if it has got messages. */
  private boolean serveFromCursor(PopCommand pop, GroupCursor cursor, long nanoTime) {
    if (!pop.take()) { // It has ended.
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
    // Called only to fill the ready list, which may be empty; the loop asks again for each pop.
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
    pops.linger.awaitsRead &= group.fetching() > 0; // Holds may begin again after the reads.
    endShortPolls(pops, held, nanoTime);
  }

  /** Decides on the short polls that are left: each ends empty, or waits on for a read. */
  private void endShortPolls(GroupPops pops, boolean isFirstHeld, long nanoTime) {
    var group = pops.group;
    // With an empty ready list, the rotation looks for more partitions; short polls wait for that.
    boolean refills = !pops.parked.isEmpty() && group.rotation.search();
    for (var pop : new ArrayList<>(pops.shortPolls)) {
      if (isFirstHeld && group.rotation.size() > 0) { // A hold for a batch stops no short poll.
        serveFromRotation(pops, pop, nanoTime);
      }
      boolean reads = refills || group.fetching() > 0;
      boolean foundNothing = !pop.isOver() && !reads && !parked.awaitsCapacity(pop);
      if (foundNothing && pops.polls.holds(nanoTime, pollHoldNanos) && pop.mayHold) {
        // The group polls too often, so this pop waits briefly for messages, like a long poll.
        pops.shortPolls.remove(pop);
        parked.endAt(pop, nanoTime + pollHoldNanos);
      } else if (reads && parked.hasSearchedTooLong(pop, group, nanoTime)) {
        parked.refuseDuringSearch(pop);
      } else {
        parked.endIfShortPoll(pop, reads);
      }
    }
  }

  /** Tries to serve a pop from its group's ready partitions; one that waits goes to the end. */
  private void serveFromRotation(GroupPops pops, PopCommand pop, long nanoTime) {
    if (pop.reads.areUnderWay()) {
      moveToEnd(pops, pop);
    } else if (pop.take()) {
      var claims = server.claims(pop, nanoTime);
      claims.claimReady(pops.group);
      boolean served = server.serve(claims);
      if (pop.waits) { // It was not held, so it is not held when its reads return either.
        pops.linger.awaitsRead = !served && pop.reads.areUnderWay();
      }
      if (!served) {
        moveToEnd(pops, pop);
      }
    } else {
      parked.leave(pop); // Its client has ended it.
    }
  }

  /** Moves a pop that waits for reads to the end, so that later pops can take other partitions. */
  private static void moveToEnd(GroupPops pops, PopCommand pop) {
    if (pops.parked.remove(pop)) {
      pops.parked.add(pop);
    }
  }
}

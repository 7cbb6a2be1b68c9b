package dev.queencell.broker.writer.pop;

import dev.queencell.broker.writer.clock.WriterClock;
import dev.queencell.broker.writer.delivery.Cursors;
import dev.queencell.broker.writer.queue.Group;
import dev.queencell.broker.writer.queue.GroupCursor;
import dev.queencell.broker.writer.queue.Queue;
import dev.queencell.broker.writer.queue.QueueDirectory;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.SequencedSet;
import java.util.Set;
import java.util.concurrent.TimeUnit;

/**
 * Hands messages to the parked pops, once per pass of the writer's loop. It visits only the groups
 * that were marked since the last pass, and serves the three kinds of pops in this order:
 *
 * <ol>
 *   <li>Pops by name get the messages of their partition, in the order of their arrival.
 *   <li>Pops on a whole queue share the group's ready list: the pop that has waited longest gets
 *       the partitions that have been ready longest.
 *   <li>Discovery pops go through all queues of their namespace or task: those of higher {@code
 *       priority} first, and among equals the least recently served.
 * </ol>
 *
 * <p>Each try is the same: reserve the pop ({@link PopCommand#take}), collect offers in a {@link
 * PopClaims}, and let the {@link PopServer} lease them. A pop that gets nothing stays parked if it
 * is a long poll. A short poll ends empty, unless a database read under way may still bring it
 * messages, or it waits for response memory.
 */
public final class PopMatch {
  private static final Comparator<Group> DISCOVERY_ORDER =
      Comparator.<Group>comparingInt(group -> -group.queue.options().priority())
          .thenComparingLong(group -> group.queue.served())
          .thenComparingLong(group -> group.queue.id);

  /** How long a short poll may search for a due message; less than the proxy's deadline. */
  private static final long SEARCH_NANOS_MAX = TimeUnit.SECONDS.toNanos(20);

  /** The groups that got a pop or a ready partition since the last pass. */
  private final Set<GroupPops> touched;

  private final WriterClock clock;
  private final QueueDirectory directory;

  private final Cursors cursors;
  private final PopArrival arrival;
  private final DiscoveryPops discovery;
  private final ParkedPops parked;
  private final PopServer server;

  /** How long a short poll is held when its group polls too often, see {@link EmptyPolls}. */
  private final long pollHoldNanos;

  /** Numbers the times that a queue serves a discovery pop, for {@link #DISCOVERY_ORDER}. */
  private long lastServingNumber;

  public PopMatch(
      Set<GroupPops> touched,
      int pollHoldMs,
      WriterClock clock,
      QueueDirectory directory,
      Cursors cursors,
      PopArrival arrival,
      DiscoveryPops discovery,
      ParkedPops parked,
      PopServer server) {
    this.touched = touched;
    this.pollHoldNanos = pollHoldMs * 1_000_000L;
    this.clock = clock;
    this.directory = directory;
    this.cursors = cursors;
    this.arrival = arrival;
    this.discovery = discovery;
    this.parked = parked;
    this.server = server;
    // The time exceeds all numbers that queues have saved in earlier terms.
    lastServingNumber = clock.now();
  }

  /** Serves the parked pops of every group that was marked since the last pass. */
  public void run(long nanoTime) {
    if (!touched.isEmpty()) {
      var groups = new ArrayList<>(touched);
      touched.clear();
      for (var pops : groups) {
        matchByName(pops, nanoTime);
        matchWholeQueue(pops, nanoTime);
      }
    }
    discovery.takeDue(pop -> serveDiscovery(pop, nanoTime));
  }

  /**
   * Serves a group's pops by name on the marked partitions, and ends the short polls that are left.
   */
  private void matchByName(GroupPops pops, long nanoTime) {
    var group = pops.group;
    for (var name : pops.takeMarkedNames()) {
      var partition = group.queue.partitions.get(name);
      var cursor = partition == null ? null : partition.cursor(group);
      if (cursor == null && partition != null && partition.isFilled()) {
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
    if (!pop.take()) {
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
    var _ = waitsForRotation(pops.parked.getFirst(), group);
    boolean held = false;
    for (int tries = pops.parked.size(); tries > 0 && !held && group.rotation.size() > 0; tries--) {
      var pop = pops.parked.getFirst();
      if (waitsForRotation(pop, group)) {
        moveToEnd(pops, pop);
        continue;
      }
      held = pops.linger.holds(clock, group, pop, nanoTime);
      if (!held) {
        serveFromReadyList(pops, pop, nanoTime);
      }
    }
    pops.linger.awaitsRead &= group.fetching() > 0;
    endShortPolls(pops, held, nanoTime);
  }

  /**
   * Decides on the short polls that the match has left: each ends empty, or waits on for a read.
   *
   * @param held the group's first pop is held for a fuller batch, so the match has stopped there
   */
  private void endShortPolls(GroupPops pops, boolean held, long nanoTime) {
    var group = pops.group;
    boolean refills = !pops.parked.isEmpty() && group.rotation.search();
    for (var pop : new ArrayList<>(pops.shortPolls)) {
      if (held && group.rotation.size() > 0) {
        serveFromReadyList(pops, pop, nanoTime);
      }
      boolean reads = refills || group.fetching() > 0;
      boolean foundNothing = !pop.isOver() && !reads && !parked.awaitsCapacity(pop);
      if (foundNothing && pops.polls.holds(nanoTime, pollHoldNanos) && pop.mayHold) {
        // The group polls too often, so this pop waits briefly for messages, like a long poll.
        pops.shortPolls.remove(pop);
        parked.endAt(pop, nanoTime + pollHoldNanos);
      } else if (reads && hasSearchedTooLong(pop, group, nanoTime)) {
        parked.refuseDuringSearch(pop);
      } else {
        parked.endIfShortPoll(pop, reads);
      }
    }
  }

  /** Has a group's rotation line up partitions for a pop; true if the pop must wait for that. */
  private boolean waitsForRotation(PopCommand pop, Group group) {
    return pop.reads.awaitRotation(group, group.rotation.prepare(pop.widthMax(), pop.reads), clock);
  }

  /**
   * Whether a short poll is to be refused, so that its client retries. The search for a due message
   * may have to read any number of partitions whose messages are all delayed, and an empty response
   * would wrongly say that none is due. A long poll has its own timeout.
   */
  private boolean hasSearchedTooLong(PopCommand pop, Group group, long nanoTime) {
    return !pop.waits
        && !parked.awaitsCapacity(pop)
        && !pop.isOver()
        && nanoTime - pop.cameNanos > SEARCH_NANOS_MAX
        && group.rotation.maySearchLong();
  }

  /**
   * Tries to serve a pop from its group's ready partitions; one that has to wait goes to the end.
   */
  private void serveFromReadyList(GroupPops pops, PopCommand pop, long nanoTime) {
    if (pop.reads.areUnderWay()) {
      moveToEnd(pops, pop);
    } else if (pop.take()) {
      var claims = server.claims(pop, nanoTime);
      claims.claimReady(pops.group);
      boolean served = server.serve(claims);
      if (pop.waits) {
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

  /**
   * Tries to serve a discovery pop, in three steps. It subscribes the pop's group on each matching
   * queue, and keeps as candidates the groups that may have messages. It collects offers from those
   * in {@link #DISCOVERY_ORDER}. Then it serves the pop, or decides whether the pop goes on
   * waiting.
   *
   * <p>A group is <em>skipped</em> if it can offer nothing yet, because it is seeding or at the
   * open limit.
   */
  private void serveDiscovery(PopCommand pop, long nanoTime) {
    if (!pop.take()) {
      parked.leave(pop);
      return;
    }
    var claims = server.claims(pop, nanoTime);
    pop.reads.awaitsRotation = false;
    boolean awaitsReads = false;
    var candidates = new ArrayList<Group>();
    var skipped = new ArrayList<Group>(0);
    for (var queue : List.copyOf(directory.queuesOf(pop.tenant))) {
      if (arrival.mayServe(queue, pop.request)) {
        var group = arrival.subscribe(queue, pop.request);
        group.popped();
        pop.asks(group);
        awaitsReads |= group.rotation.isSearching() || group.fetching() > 0;
        // A group that had nothing to offer when the pop began its reads stays skipped. So the pop
        // gets the same messages as it would have got had they all been in memory.
        if (group.isSeeding() || (pop.reads.mayGoOn() && pop.reads.skipped.contains(group))) {
          skipped.add(group);
        } else if (group.rotation.size() > 0
            || group.cursorsAtOpenLimit() > 0
            || group.rotation.hasMore()
            || !queue.hasStayedWhole()) {
          candidates.add(group);
        }
      }
    }
    candidates.sort(DISCOVERY_ORDER);
    var servedQueues = new ArrayList<Queue>();
    boolean mayTrySkipped = skipped.stream().anyMatch(group -> !group.isSeeding());
    for (var group : candidates) {

      // Queues of lower rank must not overtake a backlog that is being read.
      if (waitsForRotation(pop, group)) {
        awaitsReads = true;
        break;
      }
      if (group.rotation.size() > 0 && claims.claimReady(group)) {
        servedQueues.add(group.queue);
      } else if (group.cursorsAtOpenLimit() > 0
          && group.rotation.size() == 0
          && group.fetching() == 0) {
        skipped.add(group);
      }
      awaitsReads |= group.fetching() > 0;
      if (group.rotation.size() == 0 && group.rotation.search()) {
        awaitsReads = true;
        if (pop.reads.awaitRotation(group, group.rotation.waitEndMicros(pop.widthMax()), clock)
            || (group.rotation.size() > 0 && pop.reads.mayGoOn())) {
          break;
        }
      }
    }
    if (server.serve(claims)) {
      servedQueues.forEach(queue -> queue.servedAs(++lastServingNumber));
    } else if (pop.reads.haveBegun()) {
      pop.reads.skipped = skipped;
    } else if (mayTrySkipped) {
      // The reads have brought nothing, so the pop tries the skipped groups after all.
      serveDiscovery(pop, nanoTime);
      return;
    }
    if (awaitsReads
        && candidates.stream().anyMatch(group -> hasSearchedTooLong(pop, group, nanoTime))) {
      parked.refuseDuringSearch(pop);
    } else {
      parked.endIfShortPoll(pop, awaitsReads);
    }
  }
}

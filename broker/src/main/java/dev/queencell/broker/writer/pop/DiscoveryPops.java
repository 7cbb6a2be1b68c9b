package dev.queencell.broker.writer.pop;

import dev.queencell.broker.engine.PopRequest;
import dev.queencell.broker.writer.clock.WriterClock;
import dev.queencell.broker.writer.delivery.ModeChanges;
import dev.queencell.broker.writer.delivery.Subscriptions;
import dev.queencell.broker.writer.queue.Group;
import dev.queencell.broker.writer.queue.GrowthLimits;
import dev.queencell.broker.writer.queue.Queue;
import dev.queencell.broker.writer.queue.QueueDirectory;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.UUID;
import java.util.function.Consumer;
import java.util.stream.Stream;

/**
 * Admits, parks and serves the <em>discovery pops</em>, which name a namespace or a task instead of
 * a queue. Such a pop is parked without a group, since matching queues may appear while it waits.
 * It is tried only after a change that concerns it has been marked here.
 *
 * <p>A try subscribes the pop's group name on each matching queue, which has its own {@code Group}.
 * It then collects offers: from queues of higher {@code priority} first, and among equals from the
 * least recently served. If that starts reads, their end marks the group for the next try. That try
 * <em>skips</em> the groups that were seeding or at the open limit before. Otherwise they could
 * displace what was read, and a pop's result would depend on what happened to be cached.
 */
public final class DiscoveryPops {
  private static final Comparator<Group> ORDER =
      Comparator.<Group>comparingInt(group -> -group.queue.options().priority())
          .thenComparingLong(group -> group.queue.served())
          .thenComparingLong(group -> group.queue.id);

  private final QueueDirectory directory;
  private final GrowthLimits growth; // The tenant's limits on groups and heap.
  private final Subscriptions subscriptions;
  private final ModeChanges modes;

  private final Map<UUID, Set<PopCommand>> waiting = new HashMap<>(); // By tenant.

  /** The changes since the last match that may serve a tenant's parked discovery pops. */
  private final Map<UUID, Changes> marked = new TreeMap<>();

  /** Numbers the times that a queue serves a pop, for {@link #ORDER}. */
  private long lastServingNumber;

  private static final class Changes {
    boolean everything; // All its pops are to be tried.
    final Set<PopCommand> pops = new LinkedHashSet<>(); // New, or to be tried again.

    final Set<Queue> queues = new LinkedHashSet<>(); // New, or with a new message.

    final Set<Group> groups = new LinkedHashSet<>(); // May have ready partitions.

    /** Whether a change may serve a pop. Plain loops, since this runs for every parked pop. */
    boolean concerns(PopCommand pop) {
      boolean concerned = everything || pops.contains(pop);
      for (var queue : queues) {
        concerned |= isNewTo(queue, pop); // No short cut: isNewTo also updates the pop.
      }
      for (var group : groups) {
        concerned |= mayServe(group, pop);
      }
      return concerned;
    }

    private static boolean mayServe(Group group, PopCommand pop) {
      if (!group.name.equals(pop.request.group())) {
        return false;
      }
      // A pop that waits for the database, as a parked short poll does, must be tried when that
      // wait ends, even if the queue has lost its namespace or task meanwhile.
      boolean waitsForReads = !pop.isLongPoll || pop.reads.areAwaited();
      boolean hasBacklog = group.rotation.size() > 0 || group.rotation.hasMore();
      return waitsForReads || (hasBacklog && group.queue.matches(pop.request));
    }

    /** Whether a queue matches a pop, and the pop's group has yet to subscribe to it. */
    private static boolean isNewTo(Queue queue, PopCommand pop) {
      if (!queue.matches(pop.request)) {
        return false;
      }
      var group = queue.groups.get(pop.request.group());
      if (group != null && group.subscribes()) {
        pop.noteFlagsOf(group); // The response reports on this group too, even if it is empty.
        return false;
      }
      return true;
    }
  }

  private static final class Findings {
    final List<Group> candidates = new ArrayList<>(); // Those that may have messages.

    /** The groups that are seeding or at the open limit, or were in an earlier round. */
    final List<Group> skipped = new ArrayList<>(0);

    final List<Queue> offering = new ArrayList<>(); // The queues that added messages.
    boolean awaitsReads; // A read under way may still bring messages, so a short poll stays.
  }

  public DiscoveryPops(
      WriterClock clock,
      QueueDirectory directory,
      GrowthLimits growth,
      Subscriptions subscriptions,
      ModeChanges modes) {
    this.directory = directory;
    this.growth = growth;
    this.subscriptions = subscriptions;
    this.modes = modes;
    // Queues keep their numbers over a restart. The time in microseconds exceeds all of those.
    lastServingNumber = clock.now();
  }

  private Stream<Queue> queuesOf(PopRequest request) {
    return directory.queuesOf(request.tenant()).stream().filter(queue -> queue.matches(request));
  }

  /** Whether a pop's group exists or may be made on some of its queues, if it has any. */
  boolean admitsGroup(PopRequest request) {
    var queues = queuesOf(request).toList();
    return queues.isEmpty()
        || queues.stream().anyMatch(queue -> growth.admitsGroup(queue, request));
  }

  /** The least heap that subscribing adds on any queue of a pop; 0 while heap is not short. */
  long bytesToSubscribe(PopRequest request) {
    return growth.isShortOfMemory(request.tenant())
        ? queuesOf(request)
            .mapToLong(queue -> queue.charge.ofRegistering(request.group()))
            .min()
            .orElse(0)
        : 0;
  }

  void arrive(PopCommand pop) {
    waiting.computeIfAbsent(pop.tenant, key -> new LinkedHashSet<>()).add(pop);
    mark(pop);
  }

  public int waitingFor(Group group) {
    int count = 0;
    for (var pop : waiting.getOrDefault(group.queue.tenant(), Set.of())) {
      count += group.name.equals(pop.request.group()) && group.queue.matches(pop.request) ? 1 : 0;
    }
    return count;
  }

  public boolean hasWaiting(UUID tenant) {
    return waiting.containsKey(tenant);
  }

  /** True when the pop was waiting here. */
  boolean leave(PopCommand pop) {
    var pops = waiting.get(pop.tenant);
    boolean waited = pops != null && pops.remove(pop);
    if (waited && pops.isEmpty()) {
      waiting.remove(pop.tenant);
    }
    return waited;
  }

  public void wakeAllPops(UUID tenant) {
    mark(tenant, changes -> changes.everything = true);
  }

  void mark(PopCommand pop) {
    mark(pop.tenant, changes -> changes.pops.add(pop));
  }

  /** Marks a queue that is new or got a message, so that matching pops subscribe to it. */
  public void wakePopsFor(Queue queue) {
    mark(queue.tenant(), changes -> changes.queues.add(queue));
  }

  void mark(Group group) {
    mark(group.queue.tenant(), changes -> changes.groups.add(group));
  }

  private void mark(UUID tenant, Consumer<Changes> change) {
    if (waiting.containsKey(tenant)) {
      change.accept(marked.computeIfAbsent(tenant, _ -> new Changes()));
    }
  }

  List<PopCommand> all() {
    return waiting.values().stream().flatMap(Set::stream).toList();
  }

  /** Tries the pops that a marked change concerns, and clears the marks. */
  void match(ParkedPops parked, PopServer server, long nanoTime) {
    if (marked.isEmpty()) {
      return;
    }
    var taken = new TreeMap<>(marked); // Serving may set new marks, for the next match.
    marked.clear();
    taken.forEach((tenant, changes) -> {
      for (var pop : List.copyOf(waiting.getOrDefault(tenant, Set.of()))) {
        if (!pop.reads.areUnderWay() && changes.concerns(pop)) {
          serve(pop, parked, server, nanoTime);
        }
      }
    });
  }

  private void serve(PopCommand pop, ParkedPops parked, PopServer server, long nanoTime) {
    if (!pop.reserve()) {
      parked.leave(pop);
      return;
    }
    var claims = server.claims(pop, nanoTime);
    pop.reads.awaitsRotation = false;
    var found = subscribe(pop);
    // Whether a group is left out only because an earlier round has skipped it.
    boolean mayTrySkipped = found.skipped.stream().anyMatch(group -> !group.isSeeding());
    collect(found, claims, parked);
    if (server.serve(claims)) {
      found.offering.forEach(queue -> queue.servedAs(++lastServingNumber));
    } else if (pop.reads.haveBegun()) { // Its try after the reads skips the same groups.
      pop.reads.skipped = found.skipped;
    } else if (mayTrySkipped) {
      // The reads have brought nothing, so the pop tries the skipped groups after all. This recurs
      // only once, since server.serve has reset pop.reads, with its list of skipped groups.
      serve(pop, parked, server, nanoTime);
      return;
    }
    // Ends an unserved short poll. During a search, an empty response would claim nothing is due.
    if (found.awaitsReads
        && found.candidates.stream()
            .anyMatch(one -> parked.hasSearchedTooLong(pop, one, nanoTime))) {
      parked.refuseDuringSearch(pop);
    } else {
      parked.endIfShortPoll(pop, found.awaitsReads);
    }
  }

  /** Subscribes the pop's group on each queue that matches, as far as the limits allow. */
  private Findings subscribe(PopCommand pop) {
    var found = new Findings();
    for (var queue : List.copyOf(directory.queuesOf(pop.tenant))) {
      if (mayServe(queue, pop.request)) {
        var group = modes.groupOf(queue, pop.request.subscriber());
        subscriptions.registerOnce(group, pop.request);
        group.notePop();
        pop.noteFlagsOf(group);
        found.awaitsReads |= group.rotation.isSearching() || group.readsUnderWay() > 0;
        if (group.isSeeding()
            || (pop.reads.mayWaitForMore() && pop.reads.skipped.contains(group))) {
          found.skipped.add(group);
        } else if (group.rotation.size() > 0
            || group.cursorsAtOpenLimit() > 0
            || group.rotation.hasMore()
            || !queue.hasNeverPagedOut()) { // A delayed backlog outside memory may be due by now.
          found.candidates.add(group);
        }
      }
    }
    found.candidates.sort(ORDER);
    return found;
  }

  private boolean mayServe(Queue queue, PopRequest request) {
    return queue.matches(request)
        && PopArrival.admitsLeases(queue, request)
        && growth.admitsGroup(queue, request)
        && growth.hasMemory(request.tenant(), queue.charge.ofRegistering(request.group()));
  }

  /** Collects offers in order. It stops at a group that must wait, so no later one overtakes it. */
  private static void collect(Findings found, PopClaims claims, ParkedPops parked) {
    var pop = claims.pop;
    for (var group : found.candidates) {
      var rotation = group.rotation;
      if (parked.waitsForRotation(pop, group)) {
        found.awaitsReads = true;
        return;
      }
      if (rotation.size() > 0 && claims.claimReady(group)) {
        found.offering.add(group.queue);
      } else if (group.cursorsAtOpenLimit() > 0
          && rotation.size() == 0
          && group.readsUnderWay() == 0) {
        found.skipped.add(group);
      }
      found.awaitsReads |= group.readsUnderWay() > 0;
      if (rotation.size() == 0 && rotation.search()) {
        found.awaitsReads = true;
        // What the search finds comes first, if the pop may wait; it marks the group for a new try.
        if (parked.waitsForSearch(pop, group)
            || (rotation.size() > 0 && pop.reads.mayWaitForMore())) {
          return;
        }
      }
    }
  }
}

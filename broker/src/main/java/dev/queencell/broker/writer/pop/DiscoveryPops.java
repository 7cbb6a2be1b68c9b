package dev.queencell.broker.writer.pop;

import dev.queencell.broker.engine.PopRequest;
import dev.queencell.broker.writer.clock.WriterClock;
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
 * It is tried only after a change that concerns it has been marked here, and then goes through its
 * queues: those of higher {@code priority} first, and among equals the least recently served.
 */
public final class DiscoveryPops {
  private static final Comparator<Group> ORDER =
      Comparator.<Group>comparingInt(group -> -group.queue.options().priority())
          .thenComparingLong(group -> group.queue.served())
          .thenComparingLong(group -> group.queue.id);

  private final QueueDirectory directory;
  private final GrowthLimits growth;
  private final Subscriptions subscriptions;

  private final Map<UUID, Set<PopCommand>> waiting = new HashMap<>();

  /** The changes since the last match, for each tenant with parked discovery pops. */
  private final Map<UUID, Due> due = new TreeMap<>();

  /** Numbers the times that a queue serves a pop, for {@link #ORDER}. */
  private long lastServingNumber;

  /** The changes since the last match that may give one tenant's discovery pops messages. */
  private static final class Due {
    boolean everything;
    final Set<PopCommand> pops = new LinkedHashSet<>();

    /** Queues that are new or got a message. */
    final Set<Queue> queues = new LinkedHashSet<>();

    /** Groups that may have ready partitions. */
    final Set<Group> groups = new LinkedHashSet<>();

    /** Whether a change may serve a pop. Plain loops, since this runs for every parked pop. */
    boolean concerns(PopCommand pop) {
      boolean concerned = everything || pops.contains(pop);
      for (var queue : queues) {
        concerned |= isNewTo(queue, pop);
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
      // A read that it waited for may be of a queue that has been moved elsewhere since.
      boolean waitsForReads = !pop.waits || pop.reads.areAwaited();
      boolean hasBacklog = group.rotation.size() > 0 || group.rotation.hasMore();
      return waitsForReads || (hasBacklog && group.queue.matches(pop.request));
    }

    /**
     * Whether a queue matches a pop whose group has yet to subscribe to it. If the group has
     * subscribed, the pop notes that group's policy for its response.
     */
    private static boolean isNewTo(Queue queue, PopCommand pop) {
      if (!queue.matches(pop.request)) {
        return false;
      }
      var group = queue.groups.get(pop.request.group());
      if (group != null && group.subscribes()) {
        pop.asks(group);
        return false;
      }
      return true;
    }
  }

  /** What one try of a pop has found among its queues. */
  private static final class Search {
    /** The groups that may have messages. */
    final List<Group> candidates = new ArrayList<>();

    /** The groups that can offer nothing yet, because they are seeding or at the open limit. */
    final List<Group> skipped = new ArrayList<>(0);

    final List<Queue> offering = new ArrayList<>();
    boolean awaitsReads;
  }

  public DiscoveryPops(
      WriterClock clock,
      QueueDirectory directory,
      GrowthLimits growth,
      Subscriptions subscriptions) {
    this.directory = directory;
    this.growth = growth;
    this.subscriptions = subscriptions;
    // The time exceeds all numbers that queues have saved in earlier terms.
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

  /** The least memory that a pop adds on any of its queues. */
  long bytesToSubscribe(PopRequest request) {
    return growth.isShortOfCapacity(request.tenant())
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
    for (var pop : waiting.getOrDefault(group.queue.key.tenant(), Set.of())) {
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

  /** Marks all discovery pops of a tenant for the next match. */
  public void touch(UUID tenant) {
    mark(tenant, changes -> changes.everything = true);
  }

  void mark(PopCommand pop) {
    mark(pop.tenant, changes -> changes.pops.add(pop));
  }

  /** Marks a queue that is new or got a message, so that matching pops subscribe to it. */
  public void mark(Queue queue) {
    mark(queue.key.tenant(), changes -> changes.queues.add(queue));
  }

  void mark(Group group) {
    mark(group.queue.key.tenant(), changes -> changes.groups.add(group));
  }

  private void mark(UUID tenant, Consumer<Due> change) {
    if (waiting.containsKey(tenant)) {
      change.accept(due.computeIfAbsent(tenant, _ -> new Due()));
    }
  }

  List<PopCommand> all() {
    return waiting.values().stream().flatMap(Set::stream).toList();
  }

  /** Tries the pops that a marked change concerns, and clears the marks. */
  void match(ParkedPops parked, PopServer server, long nanoTime) {
    if (due.isEmpty()) {
      return;
    }
    var now = new TreeMap<>(due);
    due.clear();
    now.forEach(
        (tenant, what) -> {
          for (var pop : List.copyOf(waiting.getOrDefault(tenant, Set.of()))) {
            if (!pop.reads.areUnderWay() && what.concerns(pop)) {
              serve(pop, parked, server, nanoTime);
            }
          }
        });
  }

  private void serve(PopCommand pop, ParkedPops parked, PopServer server, long nanoTime) {
    if (!pop.take()) {
      parked.leave(pop);
      return;
    }
    var claims = server.claims(pop, nanoTime);
    pop.reads.awaitsRotation = false;
    var search = subscribe(pop);
    boolean mayTrySkipped = search.skipped.stream().anyMatch(group -> !group.isSeeding());
    collect(search, claims, parked);
    if (server.serve(claims)) {
      search.offering.forEach(queue -> queue.servedAs(++lastServingNumber));
    } else if (pop.reads.haveBegun()) {
      pop.reads.skipped = search.skipped;
    } else if (mayTrySkipped) {
      // The reads have brought nothing, so the pop tries the skipped groups after all.
      serve(pop, parked, server, nanoTime);
      return;
    }
    if (search.awaitsReads
        && search.candidates.stream()
            .anyMatch(one -> parked.hasSearchedTooLong(pop, one, nanoTime))) {
      parked.refuseDuringSearch(pop);
    } else {
      parked.endIfShortPoll(pop, search.awaitsReads);
    }
  }

  /** Subscribes the pop's group on each queue that matches, as far as the limits allow. */
  private Search subscribe(PopCommand pop) {
    var search = new Search();
    for (var queue : List.copyOf(directory.queuesOf(pop.tenant))) {
      if (mayServe(queue, pop.request)) {
        var group = PopArrival.groupOf(directory, queue, pop.request);
        subscriptions.register(group, pop.request);
        group.popped();
        pop.asks(group);
        search.awaitsReads |= group.rotation.isSearching() || group.fetching() > 0;
        // A group that had nothing to offer when the pop began its reads stays skipped. So the pop
        // gets the same messages as it would have got had they all been in memory.
        if (group.isSeeding() || (pop.reads.mayGoOn() && pop.reads.skipped.contains(group))) {
          search.skipped.add(group);
        } else if (group.rotation.size() > 0
            || group.cursorsAtOpenLimit() > 0
            || group.rotation.hasMore()
            || !queue.hasStayedWhole()) {
          search.candidates.add(group);
        }
      }
    }
    search.candidates.sort(ORDER);
    return search;
  }

  private boolean mayServe(Queue queue, PopRequest request) {
    return queue.matches(request)
        && PopArrival.admitsLeases(queue, request)
        && growth.admitsGroup(queue, request)
        && growth.hasCapacity(request.tenant(), queue.charge.ofRegistering(request.group()));
  }

  /** Collects offers. No queue of lower rank may overtake one whose rotation says "wait". */
  private static void collect(Search search, PopClaims claims, ParkedPops parked) {
    var pop = claims.pop;
    for (var group : search.candidates) {
      var rotation = group.rotation;
      if (parked.waitsForRotation(pop, group)) {
        search.awaitsReads = true;
        return;
      }
      if (rotation.size() > 0 && claims.claimReady(group)) {
        search.offering.add(group.queue);
      } else if (group.cursorsAtOpenLimit() > 0 && rotation.size() == 0 && group.fetching() == 0) {
        search.skipped.add(group);
      }
      search.awaitsReads |= group.fetching() > 0;
      if (rotation.size() == 0 && rotation.search()) {
        search.awaitsReads = true;
        if (parked.waitsForSearch(pop, group) || (rotation.size() > 0 && pop.reads.mayGoOn())) {
          return;
        }
      }
    }
  }
}

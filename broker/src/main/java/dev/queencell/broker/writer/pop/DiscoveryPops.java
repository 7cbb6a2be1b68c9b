package dev.queencell.broker.writer.pop;

import dev.queencell.broker.writer.queue.Group;
import dev.queencell.broker.writer.queue.Queue;
import java.util.HashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.UUID;
import java.util.function.Consumer;

/**
 * Tracks the waiting discovery pops, which name a namespace or a task instead of a queue, and the
 * changes to queues that may give them messages.
 */
public final class DiscoveryPops {

  private final Map<UUID, Set<PopCommand>> waiting = new HashMap<>();

  /** The changes since the last match, for each tenant with parked discovery pops. */
  private final Map<UUID, Due> due = new TreeMap<>();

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

  void arrive(PopCommand pop) {
    waiting.computeIfAbsent(pop.tenant, key -> new LinkedHashSet<>()).add(pop);
    mark(pop);
  }

  /** How many discovery pops wait for a group. */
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

  /** Marks a group that may have a ready partition for the next match. */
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

  /** Visits the pops that a marked change concerns, and clears the marks. */
  void takeDue(Consumer<PopCommand> serve) {
    if (due.isEmpty()) {
      return;
    }
    var now = new TreeMap<>(due);
    due.clear();
    now.forEach(
        (tenant, what) -> {
          for (var pop : List.copyOf(waiting.getOrDefault(tenant, Set.of()))) {
            if (!pop.reads.areUnderWay() && what.concerns(pop)) {
              serve.accept(pop);
            }
          }
        });
  }
}

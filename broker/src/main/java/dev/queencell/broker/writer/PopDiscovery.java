package dev.queencell.broker.writer;

import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashMap;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.UUID;

/**
 * Discovery pops name no queue but a namespace or a task. Among the queues that have something for
 * such a pop the higher {@code priority} comes first, and of equal ones that which was served
 * longest ago. Used by the writer's thread.
 */
public final class PopDiscovery {

  private static final Comparator<Group> BY_RANK =
      Comparator.<Group>comparingInt(group -> -group.queue.options.priority())
          .thenComparingLong(group -> group.queue.served);

  private final PopMatch match;

  /** Who waits, by tenant, each with an alarm of its own; null: without one. */
  private final Map<UUID, Map<PopWork, Alarms.Alarm>> waiting = new HashMap<>();

  /** What the next pass has to look after, of tenants with pops that wait. */
  private final Map<UUID, Due> due = new TreeMap<>();

  private long servings;

  PopDiscovery(PopMatch match) {
    this.match = match;
  }

  /** What may have changed for the pops of one tenant. */
  private final class Due {
    boolean everything;
    final Set<PopWork> pops = new HashSet<>();

    /** New ones, or ones that got a message. */
    final Set<Queue> queues = new LinkedHashSet<>();

    /** Some that may have ready partitions. */
    final Set<Group> groups = new LinkedHashSet<>();

    /** In plain loops: it is asked for every pop that waits. */
    boolean concerns(PopWork pop) {
      boolean concerned = everything || pops.contains(pop);
      for (var queue : queues) {
        concerned |= isNewTo(queue, pop);
      }
      for (var group : groups) {
        concerned |= mayServe(group, pop);
      }
      return concerned;
    }

    private boolean mayServe(Group group, PopWork pop) {
      if (!group.name.equals(pop.request.group())) {
        return false;
      }
      // A read that it waited for may be of a queue that has been moved elsewhere since.
      boolean waitsForReads = pop.request.waitMs() <= 0 || match.reads().isKnown(pop);
      return waitsForReads || (!group.ready.isEmpty() && group.queue.matches(pop.request));
    }

    private static boolean isNewTo(Queue queue, PopWork pop) {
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

  /** A pop waits from here on. */
  void arrive(PopWork pop, Alarms.Alarm alarm) {
    waiting.computeIfAbsent(pop.tenant, key -> new LinkedHashMap<>()).put(pop, alarm);
    look(pop);
  }

  boolean isWaiting(UUID tenant) {
    return waiting.containsKey(tenant);
  }

  /** How many discovery pops wait for a group. */
  public int waitingFor(Group group) {
    int count = 0;
    for (var pop : waiting.getOrDefault(group.queue.key.tenant(), Map.of()).keySet()) {
      count += group.name.equals(pop.request.group()) && group.queue.matches(pop.request) ? 1 : 0;
    }
    return count;
  }

  /** Gives a pop that waits here another end. */
  void rearm(PopWork pop, Alarms.Alarm end) {
    var pops = waiting.get(pop.tenant);
    if (pops != null && pops.containsKey(pop)) {
      pops.put(pop, end);
      look(pop);
    }
  }

  /** True when the pop was waiting here; its alarm is cancelled. */
  boolean leave(PopWork pop) {
    var pops = waiting.get(pop.tenant);
    if (pops == null || !pops.containsKey(pop)) {
      return false;
    }
    var alarm = pops.remove(pop);
    if (alarm != null) {
      alarm.cancel();
    }
    if (pops.isEmpty()) {
      waiting.remove(pop.tenant);
    }
    return true;
  }

  /** Has all pops of a tenant looked after. */
  public void touch(UUID tenant) {
    if (waiting.containsKey(tenant)) {
      dueOf(tenant).everything = true;
    }
  }

  private void look(PopWork pop) {
    if (waiting.containsKey(pop.tenant)) {
      dueOf(pop.tenant).pops.add(pop);
    }
  }

  /** A queue is new, or got a message: groups that are new to it are to know it. */
  void look(Queue queue) {
    if (waiting.containsKey(queue.key.tenant())) {
      dueOf(queue.key.tenant()).queues.add(queue);
    }
  }

  /** Something of a group may be deliverable now. */
  void look(Group group) {
    if (waiting.containsKey(group.queue.key.tenant())) {
      dueOf(group.queue.key.tenant()).groups.add(group);
    }
  }

  private Due dueOf(UUID tenant) {
    return due.computeIfAbsent(tenant, key -> new Due());
  }

  List<PopWork> all() {
    var all = new ArrayList<PopWork>();
    waiting.values().forEach(pops -> all.addAll(pops.keySet()));
    return all;
  }

  /** Serves all that can be served. */
  void match(long nanoTime) {
    if (due.isEmpty()) {
      return;
    }
    var now = new TreeMap<>(due);
    due.clear();
    now.forEach(
        (tenant, what) -> {
          for (var pop : List.copyOf(waiting.getOrDefault(tenant, Map.of()).keySet())) {
            if (!match.reads().isReading(pop) && what.concerns(pop)) {
              look(pop, nanoTime);
            }
          }
        });
  }

  private void look(PopWork pop, long nanoTime) {
    if (pop.take()) {
      serve(pop, nanoTime);
    } else {
      match.leave(pop);
    }
  }

  private void serve(PopWork pop, long nanoTime) {
    var claims = new PopClaims(match, pop, nanoTime);
    boolean fetching = false;
    var candidates = new ArrayList<Group>();
    for (var queue : List.copyOf(match.directory.queuesOf(pop.tenant))) {
      if (queue.matches(pop.request)) {
        var group = match.directory.group(queue, pop.request.group());
        GroupStart.register(match, group, pop.request);
        group.lastPopMicros = match.commit.createdAtMicros();
        pop.asks(group);
        fetching |= group.fetching > 0;
        if (!group.ready.isEmpty()) {
          candidates.add(group);
        }
      }
    }
    candidates.sort(BY_RANK);
    var serving = new ArrayList<Queue>();
    for (var group : candidates) {
      int before = claims.messages();
      PopMatch.claimReady(group, claims);
      fetching |= group.fetching > 0;
      if (claims.messages() > before) {
        serving.add(group.queue);
      }
    }
    claims.looked();
    if (claims.waits()) {
      claims.leave();
      if (!pop.untake()) {
        match.leave(pop);
      }
      return;
    }
    for (var queue : serving) {
      queue.served = ++servings;
    }
    match.finish(pop, claims);
    match.endIfImpatient(pop, fetching);
  }
}

package dev.queencell.broker.writer.pop;

import dev.queencell.broker.writer.queue.Group;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.SequencedSet;
import java.util.Set;

/**
 * The parked pops of one consumer group: those on its whole queue, and those by name on one
 * partition. It is also where every change that may give them messages arrives: {@link
 * #wakePopsFor} marks the group for the next {@link PopMatch}, for discovery pops, and for the
 * {@link PopHooks}.
 */
public final class GroupPops implements Group.Consumers {
  final Group group;

  final LinkedHashSet<PopCommand> parked = new LinkedHashSet<>(); // Pops on the whole queue.

  /** Pops on one partition, by its name. */
  final Map<String, SequencedSet<PopCommand>> byName = new HashMap<>();

  final Map<String, Set<PopCommand>> shortPollsByName = new HashMap<>();

  /** The partitions whose pops by name the next match must try. */
  private final Set<String> markedNames = new LinkedHashSet<>();

  /** The short polls among the {@link #parked} pops, which wait only for a read or for memory. */
  final Set<PopCommand> shortPolls = new LinkedHashSet<>();

  final BatchLinger linger = new BatchLinger();
  final EmptyPolls polls = new EmptyPolls();

  /** The marked groups: one set for the whole writer, which the next match empties. */
  private final Set<GroupPops> markedGroups;

  private final DiscoveryPops discovery;
  private final PopHooks hooks;

  public GroupPops(
      Group group, Set<GroupPops> markedGroups, DiscoveryPops discovery, PopHooks hooks) {
    this.hooks = hooks;
    this.group = group;
    this.markedGroups = markedGroups;
    this.discovery = discovery;
  }

  static GroupPops of(Group group) {
    return (GroupPops) group.consumers;
  }

  @Override
  public int count() {
    return parked.size() + byName.values().stream().mapToInt(Set::size).sum();
  }

  @Override
  public boolean arePresent() {
    return count() > 0 || hooks.hasDeliverer(group); // The deliverer counts even between its pops.
  }

  @Override
  public void wakePopsFor(String partition) {
    if (byName.containsKey(partition)) {
      markedNames.add(partition);
    }
    markedGroups.add(this);
    discovery.mark(group);
    hooks.changed(group);
  }

  @Override
  public boolean hasQueueWidePop() {
    return !parked.isEmpty();
  }

  @Override
  public void wakeAllPops() {
    markedNames.addAll(byName.keySet());
    wakeQueueWidePops();
  }

  List<PopCommand> waiting() {
    var all = new ArrayList<>(parked);
    byName.values().forEach(all::addAll);
    return all;
  }

  void park(PopCommand pop) {
    hooks.parked(pop.request, group);
    markedGroups.add(this);
    var name = pop.request.partition();
    if (name == null) {
      parked.add(pop);
      if (!pop.isLongPoll) {
        shortPolls.add(pop);
      }
    } else {
      byName.computeIfAbsent(name, key -> new LinkedHashSet<>(2)).add(pop);
      markedNames.add(name);
      // So the queue knows who waits for this name, even before the partition exists.
      group.queue.addAwaiting(name, group);
      if (!pop.isLongPoll) {
        shortPollsByName.computeIfAbsent(name, _ -> new LinkedHashSet<>(2)).add(pop);
      }
    }
  }

  List<String> takeMarkedNames() {
    if (markedNames.isEmpty()) {
      return List.of();
    }
    var due = List.copyOf(markedNames);
    markedNames.clear();
    return due;
  }

  /** Removes a pop; true when the pop was waiting here. */
  boolean unpark(PopCommand pop) {
    hooks.changed(group);
    var partition = pop.request.partition();
    if (partition == null) {
      shortPolls.remove(pop);
      boolean waited = parked.remove(pop);
      if (parked.isEmpty()) {
        linger.end();
      }
      return waited;
    }
    shortPollsByName.computeIfPresent(
        partition, (_, pops) -> pops.remove(pop) && pops.isEmpty() ? null : pops);
    var waiting = byName.get(partition);
    boolean waited = waiting != null && waiting.remove(pop);
    if (waited && waiting.isEmpty()) {
      byName.remove(partition);
      markedNames.remove(partition);
      group.queue.removeAwaiting(partition, group);
    }
    return waited;
  }
}

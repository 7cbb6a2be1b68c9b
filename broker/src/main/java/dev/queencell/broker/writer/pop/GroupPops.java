package dev.queencell.broker.writer.pop;

import dev.queencell.broker.writer.state.Group;
import dev.queencell.broker.writer.targets.DueTargets;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.SequencedSet;
import java.util.Set;

/** The pop requests of one consumer group that wait for messages of a queue or a partition. */
public final class GroupPops implements Group.Consumers {
  final Group group;

  /** Pops on the whole queue, in order of arrival. */
  final LinkedHashSet<PopCommand> parked = new LinkedHashSet<>();

  /** Pops on one partition, by its name. */
  final Map<String, SequencedSet<PopCommand>> pinned = new HashMap<>();

  /** Those pinned pops that are no long polls. */
  final Map<String, Set<PopCommand>> impatientPinned = new HashMap<>();

  /** The partitions whose pinned pops the next match must try. */
  private final Set<String> pinnedDue = new LinkedHashSet<>();

  /** Pops on the whole queue that are no long polls, and wait only for a read. */
  final Set<PopCommand> impatient = new LinkedHashSet<>();

  final BatchLinger linger = new BatchLinger();

  final EmptyPolls polls = new EmptyPolls();

  /** The groups that the next match looks at; shared by all groups. */
  private final Set<GroupPops> touched;

  private final PopDiscovery discovery;

  private final DueTargets targets;

  public GroupPops(
      Group group, Set<GroupPops> touched, PopDiscovery discovery, DueTargets targets) {
    this.targets = targets;
    this.group = group;
    this.touched = touched;
    this.discovery = discovery;
  }

  static GroupPops of(Group group) {
    return (GroupPops) group.consumers;
  }

  @Override
  public int count() {
    return parked.size() + pinned.values().stream().mapToInt(Set::size).sum();
  }

  @Override
  public void touch(String partition) {
    if (pinned.containsKey(partition)) {
      pinnedDue.add(partition);
    }
    touched.add(this);
    discovery.mark(group);
    targets.mark(group);
  }

  /** Notes that a pop has leased messages. */
  void served(PopCommand pop) {
    if (pop.request.terms().isForTarget()) {
      targets.advanced(group.queue);
    }
  }

  @Override
  public boolean awaitsAny() {
    return !parked.isEmpty();
  }

  @Override
  public void touchAll() {
    pinnedDue.addAll(pinned.keySet());
    touch(null);
  }

  List<PopCommand> waiting() {
    var all = new ArrayList<>(parked);
    pinned.values().forEach(all::addAll);
    return all;
  }

  void park(PopCommand pop) {
    if (pop.request.terms().isForTarget()) {
      targets.popped(group.queue);
    }
    touched.add(this);
    if (pop.request.partition() == null) {
      parked.add(pop);
      if (!pop.waits) {
        impatient.add(pop);
      }
    } else {
      pinned.computeIfAbsent(pop.request.partition(), key -> new LinkedHashSet<>(2)).add(pop);
      pinnedDue.add(pop.request.partition());
      group.queue.awaitedPartitions.add(pop.request.partition(), group);
      if (!pop.waits) {
        impatientPinned
            .computeIfAbsent(pop.request.partition(), _ -> new LinkedHashSet<>(2))
            .add(pop);
      }
    }
  }

  /** Returns and clears the partitions that are marked for the match. */
  List<String> takePinnedDue() {
    if (pinnedDue.isEmpty()) {
      return List.of();
    }
    var due = List.copyOf(pinnedDue);
    pinnedDue.clear();
    return due;
  }

  /** Removes a pop; true when the pop was waiting here. */
  boolean unpark(PopCommand pop) {
    targets.mark(group);
    var partition = pop.request.partition();
    if (partition == null) {
      impatient.remove(pop);
      boolean waited = parked.remove(pop);
      if (parked.isEmpty()) {
        linger.end();
      }
      return waited;
    }
    impatientPinned.computeIfPresent(
        partition, (_, pops) -> pops.remove(pop) && pops.isEmpty() ? null : pops);
    var waiting = pinned.get(partition);
    boolean waited = waiting != null && waiting.remove(pop);
    if (waited && waiting.isEmpty()) {
      pinned.remove(partition);
      pinnedDue.remove(partition);
      group.queue.awaitedPartitions.remove(partition, group);
    }
    return waited;
  }
}

package dev.queencell.broker.writer.queue;

import java.util.HashMap;
import java.util.LinkedHashSet;
import java.util.Map;
import java.util.Set;

/**
 * The names of a queue's partitions for which pops are parked, with the groups of those pops. So
 * nobody has to ask every group.
 */
public final class AwaitedPartitions {
  private Map<String, Set<Group>> groups = Map.of();

  public void add(String partition, Group group) {
    groups = groups.isEmpty() ? new HashMap<>(2) : groups;
    groups.computeIfAbsent(partition, _ -> new LinkedHashSet<>(2)).add(group);
  }

  public void remove(String partition, Group group) {
    groups.computeIfPresent(partition, (_, all) -> all.remove(group) && all.isEmpty() ? null : all);
  }

  public Set<Group> groupsAt(String partition) {
    return groups.getOrDefault(partition, Set.of());
  }
}

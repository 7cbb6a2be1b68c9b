package dev.queencell.broker.groups;

import dev.queencell.broker.writer.Group;
import dev.queencell.broker.writer.GroupCursor;
import dev.queencell.broker.writer.Queue;
import dev.queencell.broker.writer.Writer;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashMap;
import java.util.List;
import java.util.PriorityQueue;

/**
 * The backlogs of all tenants' groups, from the writer's watermarks.
 *
 * @param largest at most {@link #GROUPS_MAX}
 * @param others the messages of all further groups
 */
record Backlogs(List<Backlog> largest, long others) {

  static final int GROUPS_MAX = 500;

  /**
   * Partitions whose next message's age is looked up; the groups with a backlog share them evenly.
   */
  private static final int AGES_MAX = 2_000;

  /**
   * The backlog of a group.
   *
   * @param state with the positions that lag most; null for a queue that no group reads
   */
  record Backlog(Queue.Key queue, long messages, GroupTasks.State state) {}

  private record Count(Queue queue, Group group, long messages) {}

  /** On the writer's thread. */
  static Backlogs of(Writer writer) {
    var counts = new ArrayList<Count>();
    writer.directory.queues().forEach(queue -> count(queue, counts));
    counts.sort(Comparator.comparingLong(Count::messages).reversed());
    var largest = counts.subList(0, Math.min(GROUPS_MAX, counts.size()));
    long lagging = largest.stream().filter(count -> count.messages() > 0).count();
    return new Backlogs(
        largest.stream()
            .map(count -> backlog(writer, count, AGES_MAX / Math.max(1, lagging)))
            .toList(),
        counts.stream().skip(GROUPS_MAX).mapToLong(Count::messages).sum());
  }

  private static void count(Queue queue, List<Count> into) {
    var pending = new HashMap<Group, Long>();
    long kept = 0;
    for (var partition : queue.partitions.values()) {
      kept += partition.nextOffset - partition.firstOffset;
      for (var cursor : partition.cursors()) {
        if (cursor.hasPending()) {
          pending.merge(cursor.group, cursor.pending(), Long::sum);
        }
      }
    }
    for (var group : queue.groups.values()) {
      into.add(new Count(queue, group, pending.getOrDefault(group, 0L)));
    }
    if (queue.groups.isEmpty() && kept > 0) {
      into.add(new Count(queue, null, kept));
    }
  }

  private static Backlog backlog(Writer writer, Count count, long positionsMax) {
    if (count.group() == null) {
      return new Backlog(count.queue().key, count.messages(), null);
    }
    var longest = new PriorityQueue<>(Comparator.comparingLong(GroupCursor::pending));
    if (count.messages() > 0) {
      for (var partition : count.queue().partitions.values()) {
        var cursor = partition.cursor(count.group());
        if (cursor != null && cursor.hasPending()) {
          longest.add(cursor);
        }
        if (longest.size() > positionsMax) {
          longest.remove();
        }
      }
    }
    var positions = longest.stream().map(cursor -> GroupTasks.position(writer, cursor)).toList();
    return new Backlog(
        count.queue().key, count.messages(), GroupTasks.state(writer, count.group(), positions));
  }
}

package dev.queencell.broker.groups;

import dev.queencell.broker.writer.Group;
import dev.queencell.broker.writer.GroupCursor;
import dev.queencell.broker.writer.Queue;
import dev.queencell.broker.writer.Writer;
import io.micrometer.core.instrument.Tags;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashMap;
import java.util.List;
import java.util.PriorityQueue;

/**
 * The backlog of a group, from the writer's watermarks.
 *
 * @param group with the cursors that lag most; null for a queue that no group reads, and for the
 *     sum of the groups beyond {@link #GROUPS_MAX}
 */
record Backlog(Tags tags, long messages, GroupView group) {
  static final int GROUPS_MAX = 500;

  /**
   * Partitions whose next message's age is looked up; the groups with a backlog share them evenly.
   */
  private static final int AGES_MAX = 2_000;

  private record Count(Queue queue, Group group, long messages) {}

  /** The largest backlogs of all tenants, then the sum of the others. On the writer's thread. */
  static List<Backlog> largest(Writer writer) {
    var counts = new ArrayList<Count>();
    writer.directory.queues().forEach(queue -> count(queue, counts));
    counts.sort(Comparator.comparingLong(Count::messages).reversed());
    var largest = counts.subList(0, Math.min(GROUPS_MAX, counts.size()));
    long lagging = largest.stream().filter(count -> count.messages > 0).count();
    var backlogs = new ArrayList<Backlog>();
    for (var count : largest) {
      var key = count.queue.key;
      var group = count.group == null ? null : view(writer, count, AGES_MAX / Math.max(1, lagging));
      var tags = labels(key.tenant().toString(), key.name(), group == null ? "" : group.name);
      backlogs.add(new Backlog(tags, count.messages, group));
    }
    long others = counts.stream().skip(GROUPS_MAX).mapToLong(Count::messages).sum();
    if (others > 0) {
      backlogs.add(new Backlog(labels("other", "other", "other"), others, null));
    }
    return backlogs;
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

  private static GroupView view(Writer writer, Count count, long cursorsMax) {
    var longest = new PriorityQueue<>(Comparator.comparingLong(GroupCursor::pending));
    if (count.messages > 0) {
      for (var cursor : Groups.cursors(count.group)) {
        if (cursor.hasPending()) {
          longest.add(cursor);
        }
        if (longest.size() > cursorsMax) {
          longest.remove();
        }
      }
    }
    return new GroupView(writer, count.group, longest);
  }

  private static Tags labels(String tenant, String queue, String group) {
    return Tags.of("tenant", tenant, "queue", queue, "group", group);
  }
}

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
 * The backlog of a group, from the writer's watermarks.
 *
 * @param group with the cursors that lag most; null for a queue that no group reads, and for the
 *     sum of the groups beyond {@link #GROUPS_MAX}
 */
record Backlog(List<String> labels, long messages, GroupView group) {
  /** Groups with a backlog that a bounded page shows, and whose ages are looked up. */
  static final int GROUPS_MAX = 500;

  /** Groups without a backlog fill a bounded page up to so many. */
  private static final int FILLED_TO = 50;

  /**
   * Partitions whose next message's age is looked up; the groups with a backlog share them evenly.
   */
  private static final int AGES_MAX = 2_000;

  private record Count(Queue queue, Group group, long messages) {}

  /** False for a group whose backlog is beyond those that are looked up. */
  boolean hasAge() {
    return messages == 0 || !group.cursors.isEmpty();
  }

  /**
   * The largest backlogs of all tenants, then the sum of the others. On the writer's thread.
   *
   * @param all every group instead
   */
  static List<Backlog> largest(Writer writer, boolean all) {
    var counts = new ArrayList<Count>();
    writer.directory.queues().forEach(queue -> count(queue, counts));
    counts.sort(Comparator.comparingLong(Count::messages).reversed());
    long lagging = counts.stream().limit(GROUPS_MAX).filter(count -> count.messages > 0).count();
    long shown = all ? counts.size() : Math.max(lagging, FILLED_TO);
    var backlogs = new ArrayList<Backlog>();
    for (var count : counts.stream().limit(shown).toList()) {
      var key = count.queue.key;
      long cursorsMax = backlogs.size() < lagging ? AGES_MAX / lagging : 0;
      var group = count.group == null ? null : view(writer, count, cursorsMax);
      var labels = labels(key.tenant().toString(), key.name(), group == null ? "" : group.name);
      backlogs.add(new Backlog(labels, count.messages, group));
    }
    long others = counts.stream().skip(shown).mapToLong(Count::messages).sum();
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
    if (cursorsMax > 0) {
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

  private static List<String> labels(String tenant, String queue, String group) {
    return List.of("group", group, "queue", queue, "tenant", tenant);
  }
}

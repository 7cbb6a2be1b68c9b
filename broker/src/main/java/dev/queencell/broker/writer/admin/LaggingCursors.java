package dev.queencell.broker.writer.admin;

import dev.queencell.broker.writer.delivery.Cursors;
import dev.queencell.broker.writer.queue.Group;
import dev.queencell.broker.writer.queue.GroupCursor;
import dev.queencell.broker.writer.queue.Partition;
import dev.queencell.broker.writer.queue.Queue;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashMap;
import java.util.List;
import java.util.Map;

/**
 * Lists the cursors in which a group has a backlog, so that incidents, the overview and metrics can
 * show how large and how old that is. An instance caches lists of partitions, so it must not
 * outlive one step of the writer.
 *
 * <p>A subscriber also lags in each unread partition, and gets a temporary cursor there. With 1,000
 * groups and 10,000 partitions that would be ten million cursors. So only those with the oldest
 * messages get one, and the rest are just counted.
 */
final class LaggingCursors {
  /** A queue's subscribers share so many temporary cursors, but each may have the minimum below. */
  private static final int UNREAD_MAX = 10_000;

  private static final int UNREAD_OF_GROUP_MIN = 2;

  private final Cursors cursors;
  private final Map<Queue, Filled> filled = new HashMap<>();

  /** A queue's partitions with messages, oldest first, and the number of those messages. */
  private record Filled(List<Partition> oldestFirst, long messages) {
    static Filled of(Queue queue) {
      var partitions = new ArrayList<>(queue.filled.inOrder());
      var byAge = Comparator.comparingLong(Partition::oldestAtMicros);
      partitions.sort(byAge.thenComparingLong(one -> one.id));
      return new Filled(partitions, partitions.stream().mapToLong(Partition::messagesInLog).sum());
    }
  }

  /** The listed cursors, not to be changed, and the backlog of the unread partitions left out. */
  record Found(List<GroupCursor> cursors, long otherPartitions, long otherMessages) {}

  LaggingCursors(Cursors cursors) {
    this.cursors = cursors;
  }

  /** An upper bound of the cursors that {@link #of} visits. */
  static int countOf(Group group) {
    return group.cursorCount() + Math.min(group.unreadPartitions(), unreadMax(group.queue));
  }

  private static int unreadMax(Queue queue) {
    return Math.max(
        UNREAD_OF_GROUP_MIN, UNREAD_MAX / Math.max(1, queue.filled.subscribers().size()));
  }

  Found of(Group group) {
    var own = group.cursors();
    var lagging = new ArrayList<>(own.stream().filter(GroupCursor::hasPending).toList());
    if (group.unreadPartitions() == 0) {
      return new Found(lagging, 0, 0);
    }
    var all = filled.computeIfAbsent(group.queue, Filled::of);
    var unread =
        all.oldestFirst.stream()
            .filter(partition -> partition.cursor(group) == null)
            .limit(Math.min(group.unreadPartitions(), unreadMax(group.queue)))
            .toList();
    unread.forEach(partition -> lagging.add(cursors.view(group, partition)));
    long covered = unread.stream().mapToLong(Partition::messagesInLog).sum();
    for (var cursor : own) {
      covered += cursor.partition.isFilled() ? cursor.partition.messagesInLog() : 0;
    }
    return new Found(lagging, group.unreadPartitions() - unread.size(), all.messages - covered);
  }
}

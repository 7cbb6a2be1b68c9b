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
 * Finds the cursors by which incidents, the overview and metrics judge the backlogs of groups. An
 * instance caches lists of partitions, so it must not outlive one step of the writer.
 *
 * <p>A subscriber lags in every unread partition that has messages (is <em>filled</em>). To look at
 * all of those would cost groups times partitions. So in a queue with many of both, the ones with
 * the oldest messages stand for the others, which only add to the totals.
 */
final class LaggingCursors {
  /** The unread partitions that are looked at for all subscribers of a queue together. */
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
      return new Filled(partitions, partitions.stream().mapToLong(LaggingCursors::stored).sum());
    }
  }

  /** Some cursors of a group, only to be looked at, and the lag in the partitions left out. */
  record Found(List<GroupCursor> cursors, long otherPartitions, long otherMessages) {}

  LaggingCursors(Cursors cursors) {
    this.cursors = cursors;
  }

  /** An upper bound of the cursors that {@link #of} visits. */
  static int countOf(Group group) {
    return group.cursorCount() + Math.min(group.unread(), unreadMax(group.queue));
  }

  private static int unreadMax(Queue queue) {
    return Math.max(
        UNREAD_OF_GROUP_MIN, UNREAD_MAX / Math.max(1, queue.filled.subscribers().size()));
  }

  private static long stored(Partition partition) {
    return partition.nextOffset() - partition.firstOffset();
  }

  Found of(Group group) {
    var own = group.cursors();
    var lagging = new ArrayList<>(own.stream().filter(GroupCursor::hasPending).toList());
    if (group.unread() == 0) { // The number of its unread partitions that are filled.
      return new Found(lagging, 0, 0);
    }
    var all = filled.computeIfAbsent(group.queue, Filled::of);
    var unread =
        all.oldestFirst.stream()
            .filter(partition -> partition.cursor(group) == null)
            .limit(Math.min(group.unread(), unreadMax(group.queue)))
            .toList();
    unread.forEach(partition -> lagging.add(cursors.view(group, partition))); // Temporary cursors.
    long covered = unread.stream().mapToLong(LaggingCursors::stored).sum();
    for (var cursor : own) { // All messages less the covered ones are those of omitted partitions.
      covered += cursor.partition.isFilled() ? stored(cursor.partition) : 0;
    }
    return new Found(lagging, group.unread() - unread.size(), all.messages - covered);
  }
}

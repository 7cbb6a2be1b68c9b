package dev.queencell.broker.writer.admin;

import dev.queencell.broker.engine.QueueView;
import dev.queencell.broker.engine.QueueView.PartitionView;
import dev.queencell.broker.storage.PagedRows.Position;
import dev.queencell.broker.storage.Timeline;
import dev.queencell.broker.writer.queue.Partition;
import dev.queencell.broker.writer.queue.Queue;
import dev.queencell.broker.writer.queue.QueueTotals;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.UUID;

/**
 * Builds the snapshots of a queue's counts that the management API shows, since other threads must
 * not read the queue itself. Partitions in memory are counted from their offsets, and paged-out
 * ones add their totals. <em>Retained</em> messages are all stored ones, <em>processing</em> ones
 * are leased, and <em>ready</em> ones are pending, and neither leased nor waiting.
 */
public final class QueueViews {
  private QueueViews() {}

  public static QueueView of(Queue queue, Timeline timeline) {
    return of(queue, null, false, timeline);
  }

  /**
   * Counts for one group, or for the slowest in each partition if {@code groupName} is null.
   *
   * <p>If a group pops only partition A by name, are the messages of B pending for it? Not if the
   * queue has other groups, which may serve B. But they are if it is the only group, or has read no
   * partition yet, or does not exist.
   */
  public static QueueView of(
      Queue queue, String groupName, boolean withPartitions, Timeline timeline) {
    var group = groupName == null ? null : queue.groups.get(groupName);
    var pagedOut = queue.pagedOut().totals();
    boolean isByName =
        group != null
            && queue.groups.size() > 1
            && !group.subscribes()
            && new QueueTotals(queue).partitionsReadByName(group) > 0;
    var ofGroup = isByName ? pagedOut.backlogOf(group) : pagedOut.depthOf(group);
    var backlog = groupName == null ? pagedOut.backlog() : ofGroup;
    long retained = pagedOut.retained();
    long pending = backlog.messages();
    long processing = 0;
    long segments = pagedOut.stored().segments();
    long retainedBytes = new QueueTotals(queue).bytesBesidePartitions();
    long pendingPartitions = backlog.partitions();
    long readyPartitions = backlog.readyPartitions();
    long ready = backlog.ready();
    var partitions = new ArrayList<PartitionView>();
    for (var partition : queue.partitions.values()) {
      var view = of(partition, groupName, timeline);
      retained += view.retained();
      segments += view.segments();
      retainedBytes += view.retainedBytes();
      if (!isByName || partition.cursor(group) != null) {
        pending += view.pending();
        processing += view.processing();
        pendingPartitions += Long.signum(view.pending());
        readyPartitions += Long.signum(view.ready());
        ready += view.ready();
      }
      if (withPartitions) {
        partitions.add(view);
      }
    }
    partitions.sort(Comparator.comparing(PartitionView::name, Position::compareNames));
    var version8Id = new UUID(0x8000L, 0x8000_0000_0000_0000L | queue.id);
    return new QueueView(
        version8Id,
        queue.key.name(),
        queue.namespace(),
        queue.task(),
        timeline.instant(queue.createdAtMicros()),
        queue.shownOptions(),
        queue.partitionCount(),
        retained,
        pending,
        processing,
        segments,
        retainedBytes,
        queue.deadLetters.get(),
        group != null && group.conflates(),
        pendingPartitions,
        readyPartitions,
        ready,
        partitions);
  }

  /** A partition for one group, or for null with the highest counts of any group. */
  public static PartitionView of(Partition partition, String groupName, Timeline timeline) {
    long retained = partition.retained();
    var group = groupName == null ? null : partition.queue.groups.get(groupName);
    boolean hasReaderAtStart =
        groupName == null
            ? partition.hasSubscriberWithoutCursor()
            : group != null && group.subscribes() && partition.cursor(group) == null;
    boolean hasReader = hasReaderAtStart;
    long pending = hasReaderAtStart ? partition.messagesInLog() : 0;
    long processing = 0;
    long notWaiting = pending;
    for (var cursor : partition.cursors()) {
      if (groupName == null || cursor.group.name.equals(groupName)) {
        hasReader = true;
        pending = Math.max(pending, cursor.pending());
        processing = Math.max(processing, cursor.leasedCount());
        notWaiting = Math.max(notWaiting, cursor.pending() - cursor.waitingCount());
      }
    }
    if (!hasReader) {
      pending = retained;
    }
    long waiting = hasReader ? pending - notWaiting : 0;
    return new PartitionView(
        partition.uuid(),
        partition.name,
        timeline.instant(partition.createdAtMicros),
        retained,
        pending,
        Math.min(processing, pending),
        waiting,
        partition.segmentCount(),
        partition.storedBytes(),
        partition.segmentCount() == 0 ? null : timeline.instant(partition.oldestAtMicros()),
        partition.newestAtMicros() == 0 ? null : timeline.instant(partition.newestAtMicros()),
        partition.deadLetters());
  }
}

package dev.queencell.broker.writer.queue;

import dev.queencell.broker.engine.GroupState;
import java.util.HashMap;
import java.util.List;
import java.util.Map;

/**
 * Computes a queue's sizes and backlogs, for the storage quota, status pages and metrics. It reads
 * no rows: it visits the partitions in memory, and adds the {@link PagedOut.Totals} of all others.
 */
public record QueueTotals(Queue queue) {
  /** What PostgreSQL takes for a partition with its indexes, and for each of its cursors. */
  private static final int PARTITION_ROW_BYTES = 768;

  private static final int CURSOR_ROW_BYTES = 192;

  /** The rows of this many message groups of an SQS FIFO queue count towards no quota. */
  private static final int FIFO_PARTITIONS_FREE = 10_000;

  /** What the messages of all partitions count towards the tenant's storage. */
  public long retainedBytes() {
    return bytesBesidePartitions()
        + queue.partitions.values().stream().mapToLong(Partition::storedBytes).sum();
  }

  /** All of {@link #retainedBytes} but the segments of the partitions in memory. */
  public long bytesBesidePartitions() {
    return queue.copyBytes
        + paged().stored().bytes()
        + paged().deferredBytes()
        + partitionRowBytes();
  }

  /** Storage charged for partitions beyond the plan's, so that the quota bounds their number. */
  public long partitionRowBytes() {
    int free = queue.isFifo() ? FIFO_PARTITIONS_FREE : queue.options.partitionsMax();
    int count = queue.partitionCount();
    if (free == 0 || count <= free) { // The plan's number is noted only once it is exceeded.
      return 0;
    }
    long cursors = 0;
    for (var group : queue.groups.values()) {
      cursors += group.isRegistered() ? count : partitionsReadByName(group);
    }
    // Each partition beyond the free ones counts with the average number of cursors.
    return (count - free) * (PARTITION_ROW_BYTES + CURSOR_ROW_BYTES * cursors / count);
  }

  /** The part of {@link #retainedBytes} that every group has completed. */
  public long completedBytes() {
    return queue.partitions.values().stream().mapToLong(Partition::completedBytes).sum()
        + Math.max(0, paged().stored().bytes() - paged().backlog().bytes());
  }

  /** A hash of the sizes, to tell proxies of a change cheaply; {@code mix} is an odd multiplier. */
  public long fingerprint(long mix) {
    long print = queue.id * mix + bytesBesidePartitions() - mix * paged().backlog().bytes();
    // The number of partitions with work changes at an append, before the bytes do.
    print = print * mix + queue.activity.withWork();
    for (var partition : queue.partitions.values()) {
      print = print * mix + partition.id;
      print = print * mix + partition.storedBytes();
      print = print * mix + partition.completedBytes();
    }
    return print;
  }

  public long partitionsReadByName(Group group) {
    return group.cursorCount() + paged().readBy(group).partitions();
  }

  /** A group's backlog, plus all messages where it has no cursor; all messages for a null group. */
  public long depth(Group group) {
    long messages = paged().depthOf(group).messages();
    for (var partition : queue.partitions.values()) {
      var cursor = group == null ? null : partition.cursor(group);
      messages += cursor == null ? partition.messagesInLog() : cursor.pending();
    }
    return messages;
  }

  /** The messages of a group's backlog that wait for a delay or a retry. */
  public long waiting(Group group) {
    return group.cursors().stream().mapToLong(GroupCursor::waitingCount).sum()
        + paged().backlogOf(group).open().waiting();
  }

  /** The partitions in which a group lags; of those in memory, only a sample is counted. */
  public long laggingPartitions(Group group, List<Partition> sample) {
    return paged().backlogOf(group).partitions()
        + sample.stream().filter(one -> one.pendingFor(group) > 0).count();
  }

  /** The backlog of each group, the messages in segments, and the time of the newest one. */
  public record Backlogs(Map<Group, Long> byGroup, long stored, long newestMicros) {}

  /** Visits each cursor once, however many groups there are. */
  public Backlogs backlogs() {
    var byGroup = new HashMap<Group, Long>();
    long stored = 0;
    long newestMicros = queue.pagedOut.newestMicros();
    for (var partition : queue.partitions.values()) {
      long here = partition.messagesInLog();
      stored += here;
      newestMicros = Math.max(newestMicros, partition.newestAtMicros);
      for (var cursor : partition.cursors()) {
        // The last loop adds all stored messages for a group with unread partitions. Where such a
        // group has a cursor, only the pending ones count, so the stored ones are taken off here.
        long more = cursor.pending() - (cursor.group.unread > 0 ? here : 0);
        if (more != 0) {
          byGroup.merge(cursor.group, more, Long::sum);
        }
      }
    }
    for (var group : queue.groups.values()) {
      byGroup.merge(
          group, (group.unread > 0 ? stored : 0) + paged().backlogOf(group).messages(), Long::sum);
    }
    return new Backlogs(byGroup, stored + paged().stored().messages(), newestMicros);
  }

  /** What a group's snapshot says of the partitions that are not in memory. */
  public GroupState.PagedCursors unlisted(Group group) {
    long count = paged().readBy(group).partitions();
    var backlog = paged().backlogOf(group);
    return count == 0
        ? GroupState.PagedCursors.NONE
        : new GroupState.PagedCursors(
            count,
            backlog.partitions(),
            /* omitted= */ 0,
            backlog.messages(),
            backlog.open().messages(),
            backlog.open().waiting(),
            queue.pagedOut.hasConsumed(group));
  }

  /** Whether the paged-out rows are being recounted; until then, totals are only upper bounds. */
  public boolean isCounting() {
    return queue.pagedOut.isCounting();
  }

  private PagedOut.Totals paged() {
    return queue.pagedOut.totals();
  }
}

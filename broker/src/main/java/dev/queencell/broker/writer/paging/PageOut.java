package dev.queencell.broker.writer.paging;

import dev.queencell.broker.engine.rule.Visibility;
import dev.queencell.broker.storage.Rows.DeferredTotals;
import dev.queencell.broker.storage.Rows.PagedRow;
import dev.queencell.broker.writer.dedup.DedupBudget;
import dev.queencell.broker.writer.dedup.PartitionKeys;
import dev.queencell.broker.writer.queue.DueTimes;
import dev.queencell.broker.writer.queue.Group;
import dev.queencell.broker.writer.queue.GroupCursor;
import dev.queencell.broker.writer.queue.OpenCommit;
import dev.queencell.broker.writer.queue.Partition;
import dev.queencell.broker.writer.queue.Queue;
import dev.queencell.broker.writer.queue.QueueDirectory;
import dev.queencell.broker.writer.queue.Suspension;
import dev.queencell.broker.writer.queue.TailCache;
import dev.queencell.broker.writer.retention.RetentionSchedule;
import java.util.Comparator;
import java.util.List;
import java.util.function.Predicate;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/**
 * Evicts idle partitions of a queue from memory, when the {@code Pager} asks. {@code
 * IdlePartitions} proposes them, and this class refuses one that is in use, has state that its rows
 * can't hold, or would be paged in again at once. Of the others it updates the rows, and adds their
 * totals to the {@code PagedQueue}.
 */
public record PageOut(
    OpenCommit commit,
    PagedQueues all,
    QueueDirectory directory,
    RetentionSchedule retention,
    DedupBudget windows, // The caches of deduplication keys.
    TailCache cache) { // The cache of recent segments.
  private static final Comparator<Partition> BY_ID = Comparator.comparingLong(one -> one.id);

  /**
   * Pages out some partitions of a queue that has no read under way, but none that a waiting
   * command names. Returns the number of partitions and cursors that have left.
   */
  int step(Queue queue, Predicate<Partition> isNamed, int rowsMax) {
    var idle = IdlePartitions.of(queue);
    if (idle.sheddingDueMicros() <= commit.nowMicros()) {
      shed(queue);
    }
    int rowsEach = 1 + PagedQueue.cursorsEach(queue);
    var soonAtUnread =
        queue.filled.subscribers().stream().filter(one -> Lap.of(one).needsUnread()).toList();
    boolean isSettled = queue.filled.subscribers().stream().noneMatch(Group::isPlacingCursors);
    int removed =
        idle.evict(
            Math.ceilDiv(rowsMax, rowsEach),
            one ->
                isSettled
                    && !isNamed.test(one)
                    && !isNextOfAny(soonAtUnread, one)
                    && tryPageOut(one));
    if (removed > 0) {
      // Lists that still refer to the partitions are swept once for all of them.
      commit.dropDetached();
      cache.detached(removed);
      queue.groups.values().forEach(group -> Lap.of(group).dropPagedOut());
      if (PagedQueue.of(queue).sums.backlog().messages() > 0) { // Their pops may now need a page.
        commit.later(PagedQueue.of(queue)::wakeLaggingGroups);
      }
    }
    return removed * rowsEach;
  }

  /**
   * Bounds the number of fresh partitions, by making the newest idle. Those with a due message for
   * an active consumer all stay fresh, or at least half if the tenant is short of memory.
   */
  private void shed(Queue queue) {
    var consuming = queue.filled.subscribers().stream().filter(Group::isConsuming).toList();
    var byDemand =
        queue.partitions.values().stream()
            .filter(Mark.FRESH::isOn)
            .collect(Collectors.partitioningBy(one -> isWanted(one, consuming)));
    var wanted = byDemand.get(true);
    int wantedKept = queue.charge.hasMemoryToSpare() ? wanted.size() : wanted.size() / 2;
    int kept = Math.max(IdlePartitions.of(queue).sizes().fresh(), wantedKept);
    // Sorting 100,000 partitions would stall the writer, and usually all wanted ones stay.
    var fresh =
        Stream.concat(
            kept < wanted.size() ? wanted.stream().sorted(BY_ID) : wanted.stream(),
            byDemand.get(false).stream().sorted(BY_ID));
    IdlePartitions.of(queue).shed(fresh.skip(kept).toList().reversed());
  }

  private static boolean isWanted(Partition partition, List<Group> consumingSubscribers) {
    return consumingSubscribers.stream().anyMatch(partition::hasDueFor)
        || Stream.of(partition.cursors())
            .map(cursor -> cursor.group)
            .anyMatch(group -> group.isConsuming() && partition.hasDueFor(group));
  }

  /** Whether a partition is unread by a group whose pops will soon reach its unread ones. */
  private static boolean isNextOfAny(List<Group> groups, Partition partition) {
    return !partition.isLogEmpty()
        && groups.stream()
            .anyMatch(group -> partition.cursor(group) == null && Lap.of(group).needsUnread());
  }

  private boolean tryPageOut(Partition partition) {
    if (!mayLeave(partition)) {
      return false;
    }
    retention.cancel(partition); // The queue's walks take over its expiry.
    windows.freeWindow(partition);
    var queue = partition.queue;
    if (!queue.pagedOut().hasBegun()) {
      directory.beginPaging(queue, open -> new PagedQueue(queue, open));
    }
    var paged = PagedQueue.of(queue);
    partition.readers().forEach(group -> Lap.of(group).beforePageOut(partition));
    new DueTimes(partition).clearLastDueIfEnded(commit);
    boolean isReady = paged.add(partition);
    commit.writeCursorRows(partition);
    commit.rows().paging.pagedOut.add(toRow(partition, paged.epoch, isReady));
    all.noteDeferred(queue);
    for (var cursor : partition.cursors()) {
      Lap.of(cursor.group).pagedOut(cursor);
      cursor.endSuspension(); // Cancels its wakeup; the row's due time brings it back.
    }
    directory.detach(partition);
    return true;
  }

  private PagedRow toRow(Partition partition, long epoch, boolean isReady) {
    int open = (int) partition.openCount();
    var deferred =
        open == 0
            ? DeferredTotals.NONE
            : new DeferredTotals(open, partition.deferredBytes(), (int) partition.outliving());
    return new PagedRow(
        partition.id,
        partition.contents(),
        epoch,
        partition.usedMicros(),
        BuiltPartition.dueMicros(partition, commit.nowMicros()),
        partition.lastDueMicros(),
        deferred,
        isReady);
  }

  private boolean mayLeave(Partition partition) {
    return !partition.hasOpenSegment()
        && !partition.hasExpiredRows()
        && !commit.willWrite(partition)
        && !PartitionKeys.areInUse(partition)
        && Stream.of(partition.cursors()).noneMatch(PageOut::needsMemory)
        && partition.openCount() <= PartitionRead.DEFERRED_ROWS_MAX
        && !IdlePartitions.of(partition.queue).isHeldByWalk(partition)
        && !hasDelayedSqsMessages(partition)
        && retention.wakeMicros(partition) > commit.nowMicros() + Walks.EXPIRY_LEAD_MICROS
        && partition.queue.groupsParkedOn(partition.name).isEmpty()
        && Stream.of(partition.cursors()).noneMatch(cursor -> Lap.of(cursor.group).needs(cursor));
  }

  /** A backoff or rate limit keeps a cursor, so that status shows it, unless too many are idle. */
  private static boolean needsMemory(GroupCursor cursor) {
    var suspension = cursor.suspension();
    boolean mayEndSuspension =
        !suspension.isOn()
            || (cursor.times().isDelayed()
                && (suspension.why() == Suspension.Why.DELAY
                    || cursor.group.queue.activity.isCrowded()));
    return cursor.isDirty()
        || cursor.isFetching()
        || !cursor.fetched().isEmpty()
        || !mayEndSuspension
        || cursor.times().needsMemory();
  }

  /**
   * SQS counts a FIFO queue's delayed messages only in memory, even those that a group of the
   * native API has skipped. Paged out, they would count as visible.
   */
  private boolean hasDelayedSqsMessages(Partition partition) {
    var queue = partition.queue;
    return queue.isFifo()
        && partition.newestAtMicros() + Visibility.delayMicros(queue.options()) > commit.nowMicros()
        && !queue.activity.isCrowded();
  }
}

package dev.queencell.broker.writer.paging;

import dev.queencell.broker.rule.Visibility;
import dev.queencell.broker.writer.dedup.DedupBudget;
import dev.queencell.broker.writer.delivery.Cursors;
import dev.queencell.broker.writer.delivery.EndedLeases;
import dev.queencell.broker.writer.delivery.MessageCursor;
import dev.queencell.broker.writer.delivery.SpanCursor;
import dev.queencell.broker.writer.retention.RetentionSchedule;
import dev.queencell.broker.writer.state.DueTimes;
import dev.queencell.broker.writer.state.Group;
import dev.queencell.broker.writer.state.GroupCursor;
import dev.queencell.broker.writer.state.OpenCommit;
import dev.queencell.broker.writer.state.Partition;
import dev.queencell.broker.writer.state.Queue;
import dev.queencell.broker.writer.state.QueueDirectory;
import dev.queencell.broker.writer.state.TailCache;
import java.util.Comparator;
import java.util.function.Predicate;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/**
 * Takes partitions out of memory. A partition stays while memory knows anything of it that its rows
 * can't hold.
 */
public record PageOut(
    OpenCommit commit,
    QueueDirectory directory,
    RetentionSchedule retention,
    DedupBudget windows,
    TailCache cache,
    EndedLeases ended,
    Cursors cursors) {
  /** A group counts as consuming for so long after a pop. */
  private static final long CONSUMING_MICROS = 10_000_000;

  /**
   * Pages out some partitions of a queue that has no read under way.
   *
   * @param isNamed tells the partitions that waiting works use
   * @return how many partitions and cursors have left
   */
  int step(Queue queue, Predicate<Partition> isNamed, int rowsMax) {
    var idle = queue.idle;
    if (idle.sheddingDueMicros() <= commit.nowMicros()) {
      shed(queue);
    }

    int rowsEach = 1 + queue.groups.size();

    boolean isSettled =
        queue.groups.values().stream().noneMatch(group -> group.seeding && !group.backfilling);
    var withoutLap = queue.groups.values().stream().filter(group -> !group.lap.isOn()).toList();
    int removed =
        idle.evict(
            Math.ceilDiv(rowsMax, rowsEach),
            one -> isSettled && !isNamed.test(one) && tryPageOut(one));
    if (removed > 0) {
      commit.dropPagedOut();
      cache.pagedOut(removed);
      withoutLap.forEach(group -> group.lap.takeOver(directory.lastPartitionId()));
      queue.groups.values().forEach(Group::dropPagedOut);
      if (PagedQueue.of(queue).sums.backlog().messages() > 0) {
        commit.later(PagedQueue.of(queue)::touchLaggingGroups);
      }
    }

    return removed * rowsEach;
  }

  /**
   * Makes the surplus of fresh partitions idle, newest first. Those that consumers want stay while
   * the tenant's share of memory allows.
   */
  private void shed(Queue queue) {
    var consuming =
        queue.groups.values().stream()
            .filter(group -> group.consumers.awaitsAny() || hasPoppedLately(group))
            .toList();
    var byDemand =
        queue.partitions.values().stream()
            .filter(Partition::isFresh)
            .sorted(Comparator.comparingLong(one -> one.id))
            .collect(
                Collectors.partitioningBy(
                    one -> consuming.stream().anyMatch(group -> wants(group, one))));
    int wanted = byDemand.get(true).size();
    int kept =
        Math.max(queue.idle.sizes().fresh(), queue.charge.admitsReplay() ? wanted : wanted / 2);
    var fresh = Stream.concat(byDemand.get(true).stream(), byDemand.get(false).stream());
    queue.idle.shed(fresh.skip(kept).toList().reversed());
  }

  private boolean wants(Group group, Partition partition) {
    var cursor = partition.cursor(group);
    return cursor == null
        ? partition.pendingFor(group) > 0
        : !isDelayed(cursor) && !isAboutToDefer(cursor) && !cursor.isWaiting();
  }

  private boolean tryPageOut(Partition partition) {
    boolean leaves = mayLeave(partition);
    if (leaves) {
      retention.cancel(partition);
      windows.remove(partition);
      var queue = partition.queue;
      if (!queue.pagedOut.hasBegun()) {
        directory.beginPaging(queue, open -> new PagedQueue(queue, open));
      }
      directory.pageOut(partition);
    }
    return leaves;
  }

  private boolean mayLeave(Partition partition) {
    if (partition.open != null
        || partition.contentsChanged
        || partition.sweepDue
        || partition.windowLoading
        || partition.windowPins > 0
        || partition.openCount() > PartitionRead.DEFERRED_ROWS_MAX
        || partition.queue.idle.isHeld(partition)
        || hasDelayedSqsMessages(partition)
        || retention.wakeMicros(partition) <= commit.nowMicros() + Walks.EXPIRY_LEAD_MICROS) {
      return false;
    }
    for (var cursor : partition.cursors()) {
      if (cursor.dirty
          || cursor.fetching
          || !cursor.fetched.isEmpty()
          || needsSuspension(cursor)
          || (cursor instanceof MessageCursor messages && needsOpenMessages(messages))
          || (cursor instanceof SpanCursor span && span.lease != null)
          || isAboutToDefer(cursor)
          || needsEndedLease(cursor)) {
        return false;
      }
    }
    return partition.queue.groups.values().stream().noneMatch(group -> needs(group, partition));
  }

  /**
   * A backoff or a rate limit stays unless the queue is crowded, so that its group's status shows
   * it.
   */
  private boolean needsSuspension(GroupCursor cursor) {
    return cursor.suspension != null
        && (!isDelayed(cursor)
            || !(cursor.suspension.why() == GroupCursor.Suspension.Why.DELAY
                || cursor.partition.queue.idle.isCrowded()));
  }

  /**
   * Open messages without a lease need no memory until the next one falls due or expires. Those
   * that have failed stay like a backoff. Once paged out, only the storage quota bounds their rows.
   */
  private boolean needsOpenMessages(MessageCursor cursor) {
    var offloaded = cursor.offloaded();
    return cursor.openCount() > 0
        && (!offloaded.isAllInRows()
            || cursor.deferredUntilMicros() <= commit.nowMicros() + DelayWalks.DUE_LEAD_MICROS
            || !(offloaded.startsWithJob() || cursor.partition.queue.idle.isCrowded())
            || (offloaded.deferredCount() < cursor.openCount()
                && cursors.lacksStorageToDefer(cursor.partition.queue)));
  }

  private boolean isAboutToDefer(GroupCursor cursor) {
    return cursor instanceof MessageCursor messages
        && messages.awaitsLookAhead()
        && !cursor.group.isBeingDeleted()
        && new DueTimes(cursor.partition).isRunningAt(commit.nowMicros(), commit.timeline());
  }

  /** SQS counts its delayed messages in memory, also those that a native group has skipped. */
  private boolean hasDelayedSqsMessages(Partition partition) {
    var queue = partition.queue;
    return queue.isFifo()
        && partition.newestAtMicros + Visibility.delayMicros(queue.options) > commit.nowMicros()
        && !queue.idle.isCrowded();
  }

  /**
   * A consumer that acknowledges only the last message of each batch leaves an ended lease on every
   * partition, for minutes. An overfull queue drops those leases, or its replays would stall.
   */
  private boolean needsEndedLease(GroupCursor cursor) {
    return ended.keepsAnyOf(cursor)
        && (!cursor.partition.queue.idle.isOverfull() || ended.hasTransactions(cursor));
  }

  /** Whether a pop waits for a partition, or the group's backlog would bring it back at once. */
  private boolean needs(Group group, Partition partition) {
    if (group.consumers.awaits(partition.name)) {
      return true;
    }
    if (partition.pendingFor(group) == 0) {
      return false;
    }
    var cursor = partition.cursor(group);
    if ((group.lastPagedIn != null && group.lastPagedIn.partition == partition)
        || (cursor != null && cursor.equals(group.nextDue()))) {
      return true;
    }
    if (group.seeding || group.isBeingDeleted() || (cursor != null && cursor.isWaiting())) {
      return false;
    }
    if (cursor != null
        && isDelayed(cursor)
        && (cursor.openCount() == cursor.waitingCount()
            || cursor.blockedUntilMicros() > commit.nowMicros())) {
      return cursor.delayedUntilMicros() <= commit.nowMicros() + DelayWalks.DUE_LEAD_MICROS;
    }
    if (cursor != null && cursor.inReady && keepsPlace(cursor)) {
      return true;
    }
    // A pop by namespace that waits for room is not among the group's consumers.
    boolean awaitsCapacity = group.starvedCursors > 0 && hasPoppedLately(group);
    return !(cursor == null ? group.lap.isOn() : group.lap.isWaiting(cursor))
        && (group.consumers.awaitsAny()
            || awaitsCapacity
            || PagedQueue.of(group.queue).pagesInFor(group));
  }

  private boolean hasPoppedLately(Group group) {
    return group.lastPopMicros > commit.nowMicros() - CONSUMING_MICROS;
  }

  /**
   * Whether a ready cursor stays in memory, since its turn is near. The windows of groups without a
   * recent pop share room for one window.
   */
  private boolean keepsPlace(GroupCursor cursor) {
    var group = cursor.group;
    var queue = group.queue;
    return hasPoppedLately(group)
        ? (cursor.inWindow ? group.lap.windowSize() : group.ready.size()) <= commit.sizes.ready()
            && queue.idle.admitsPage()
        : cursor.inWindow
            && queue.groups.values().stream().mapToInt(one -> one.lap.windowSize()).sum()
                <= Math.min(LapRefill.SIZE_MAX, commit.sizes.ready())
            && !queue.charge.isMemoryShort();
  }

  private boolean isDelayed(GroupCursor cursor) {
    return cursor.delayedUntilMicros() > commit.nowMicros();
  }
}

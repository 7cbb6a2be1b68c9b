package dev.queencell.broker.writer.paging;

import dev.queencell.broker.storage.PagedRows.Order;
import dev.queencell.broker.storage.PagedRows.Position;
import dev.queencell.broker.writer.queue.ColdReader;
import dev.queencell.broker.writer.queue.Group;
import dev.queencell.broker.writer.queue.GroupCursor;
import dev.queencell.broker.writer.queue.OpenCommit;
import dev.queencell.broker.writer.queue.Partition;
import dev.queencell.broker.writer.queue.Queue;
import java.util.Comparator;
import java.util.Objects;
import java.util.function.Consumer;
import java.util.function.Predicate;
import java.util.stream.Stream;

/**
 * Pages in the partitions whose delayed messages need attention. A paged-out partition has no timer
 * in memory, so without these walks a job that is due in an hour would be missed. {@code Pager}
 * calls four methods in turn; each may start the read of one page, and returns whether it did:
 *
 * <ul>
 *   <li>{@link #pageInDue} pages in the partitions in which a message falls due.
 *   <li>{@link #pageInUndeferred} finds jobs that a cursor has yet to defer, as after a
 *       subscription or a seek back. Only a cursor in memory can defer a job, and so get past it.
 *   <li>{@link #pageInOutdated} finds deferred messages that a seek, a purge or new options have
 *       ended, or made expire sooner. Their rows take up storage until a page-in deletes them.
 *   <li>{@link #pageInNextDue} finds a group's next due message, which its status shows.
 * </ul>
 *
 * <p>{@code Order.DUE} sorts by a partition's first due time, and {@code LAST_DUE} by its last.
 */
public record DelayWalks(
    OpenCommit commit, ColdReader reader, Predicate<Queue> lacksStorageToDefer, PageIn pageIn) {

  private static final long READER_CHECK_MICROS = 100_000;
  private static final long CAPACITY_CHECK_MICROS = 1_000_000;

  /** When one of these walks is next due; {@code Long.MAX_VALUE} for never. */
  long dueMicros(Queue queue) {
    var paged = PagedQueue.of(queue);
    if (paged.undeferredAfter.isEnd() && !paged.hasOutdatedRows()) {
      return paged.dueMicros();
    }
    // A walk is unfinished. No event tells when the reader or capacity is free, so it polls.
    long pauseMicros = hasCapacityForPage(queue) ? READER_CHECK_MICROS : CAPACITY_CHECK_MICROS;
    return Math.min(paged.dueMicros(), commit.nowMicros() + pauseMicros);
  }

  /** A tenant that is leaving memory (not {@code isLoaded}) gets a page only if a pop awaits it. */
  boolean pageInDue(Queue queue, boolean isLoaded) {
    var paged = PagedQueue.of(queue);
    boolean isDue =
        isLoaded
            && paged.dueMicros() <= commit.nowMicros()
            && IdlePartitions.of(queue).hasMemoryForPage();
    if (!isDue && !paged.isDuePageAwaited) {
      return false;
    }
    pageIn.read(queue, Order.DUE, paged.dueAfter, this::takeDueBacklog);
    return true;
  }

  private void takeDueBacklog(PartitionRead read, PagedReads.Page page) {
    var paged = PagedQueue.of(read.queue);
    paged.isDuePageAwaited = false;
    read.queue.groups.values().forEach(group -> group.consumers.wakeQueueWidePops());
    for (int i = 0; i < read.rows.size(); i++) {
      long dueMicros = read.rows.get(i).dueMicros();
      boolean isDueSoon = dueMicros <= commit.nowMicros() + GroupCursor.DUE_LEAD_MICROS;
      if (!isDueSoon) {
        paged.dueAfter = Position.before(dueMicros);
        return;
      }
      pageIn.take(page.partitions().get(i));
    }
    paged.dueAfter = page.reached();
    if (paged.dueAfter.isEnd()) {
      paged.groups.values().forEach(own -> own.delayedAfter = Position.END);
    }
  }

  boolean pageInUndeferred(Queue queue) {
    var paged = PagedQueue.of(queue);
    if (paged.laggingGroups().isEmpty()) {
      paged.undeferredAfter = Position.END; // No group has a backlog, so none has a job to defer.
    }
    // The tenant's other reads go first: deferring costs a read per partition, which delays pops.
    if (paged.undeferredAfter.isEnd()
        || reader.isReadingFor(queue.tenant())
        || !hasCapacityForPage(queue)) {
      return false;
    }
    search(
        queue,
        paged.undeferredAfter,
        partition -> queue.jobsOptions().defersJobsIn(partition.name) && hasUndelivered(partition),
        next -> paged.undeferredAfter = next);
    return true;
  }

  private static boolean hasUndelivered(Partition partition) {
    return (partition.hasSubscriberWithoutCursor() && !partition.isLogEmpty())
        || Stream.of(partition.cursors()).anyMatch(cursor -> cursor.undelivered() > 0);
  }

  private boolean hasCapacityForPage(Queue queue) {
    return !queue.activity.isOverfull()
        && queue.groups.values().stream().noneMatch(Group::isSeeding)
        && !lacksStorageToDefer.test(queue);
  }

  boolean pageInOutdated(Queue queue) {
    var paged = PagedQueue.of(queue);
    if (!paged.hasOutdatedRows()
        || !IdlePartitions.of(queue).hasMemoryForPage()
        || IdlePartitions.of(queue).isAnyAwaitingWalk()) {
      return false;
    }
    search(queue, paged.outdatedAfter, DelayWalks::isOutdated, next -> paged.outdatedAfter = next);
    return true;
  }

  private static boolean isOutdated(Partition partition) {
    var row = BuiltPartition.rowOf(partition);
    boolean hasEndedSome = partition.openCount() != row.deferred().rows();
    return hasEndedSome
        || Stream.of(partition.cursors())
            .anyMatch(cursor -> cursor.times().nextDueOrExpiryMicros() < row.wakeMicros());
  }

  /** Pages in the wanted partitions of one page, in the order of last due times. */
  private void search(
      Queue queue, Position after, Predicate<Partition> isWanted, Consumer<Position> reached) {
    pageIn.read(
        queue,
        Order.LAST_DUE,
        after,
        (_, page) -> {
          page.partitions().stream().filter(isWanted).forEach(pageIn::take);
          reached.accept(page.reached());
          PagedQueue.of(queue).changed();
        });
  }

  /**
   * Searches a page for a group's {@link Samples#nextDue}. Pages are ordered by the first due time
   * of any group, so a later page may hold an earlier message of this one. The search therefore
   * goes on until the pages reach the due time of its best result.
   */
  boolean pageInNextDue(Queue queue) {
    var paged = PagedQueue.of(queue);
    if (!paged.hasDeferred() || paged.dueMicros() <= commit.nowMicros()) {
      return false; // Nothing waits, or pageInDue has to catch up first.
    }
    for (var entry : paged.groups.entrySet()) {
      var group = entry.getKey();
      var own = entry.getValue();
      var soonest = Lap.of(group).samples.nextDue();
      var after = soonest == null ? own.waitingAfter : own.nextDueSearchedUpTo;
      if (after.micros() < dueMicrosOf(soonest)
          && paged.sums.backlogOf(group).open().waiting() > 0) {
        pageIn.read(
            queue,
            Order.DUE,
            after,
            (_, page) -> {
              boolean isCurrent = Objects.equals(soonest, Lap.of(group).samples.nextDue());
              if (isCurrent) {
                takeNextDue(group, own, page);
              }
            });
        return true;
      }
    }
    return false;
  }

  private static long dueMicrosOf(GroupCursor cursor) {
    return cursor == null ? Long.MAX_VALUE : cursor.times().nextWaitingDueMicros();
  }

  private void takeNextDue(Group group, PagedGroup own, PagedReads.Page page) {
    var samples = Lap.of(group).samples;
    own.nextDueSearchedUpTo = page.reached();
    var first =
        page.partitions().stream()
            .map(one -> one.cursor(group))
            .filter(cursor -> cursor != null && cursor.waitingCount() > 0)
            .min(Comparator.comparingLong(DelayWalks::dueMicrosOf))
            .orElse(null);
    if (dueMicrosOf(first) < dueMicrosOf(samples.nextDue())) {
      samples.setNextDue(first);
      pageIn.take(first.partition);
    } else if (samples.nextDue() == null) {
      own.waitingAfter = own.nextDueSearchedUpTo;
    }
  }
}

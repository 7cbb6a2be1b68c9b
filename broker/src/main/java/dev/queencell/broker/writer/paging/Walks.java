package dev.queencell.broker.writer.paging;

import dev.queencell.broker.storage.PagedRows.Order;
import dev.queencell.broker.storage.PagedRows.Position;
import dev.queencell.broker.writer.delivery.Cursors;
import dev.queencell.broker.writer.paging.PagedQueue.Expiry;
import dev.queencell.broker.writer.queue.ColdReader;
import dev.queencell.broker.writer.queue.Group;
import dev.queencell.broker.writer.queue.OpenCommit;
import dev.queencell.broker.writer.queue.Partition;
import dev.queencell.broker.writer.queue.Queue;
import dev.queencell.broker.writer.retention.RetentionSchedule;
import java.util.Collections;
import java.util.Comparator;
import java.util.List;
import java.util.function.Consumer;

/**
 * Finds the work that waits in a queue's paged-out partitions, which the rest of the writer can't
 * see. The pager tries four walks in turn: {@link #readForListing} for a user's request, {@link
 * #readForLaps} for a group's backlog, {@link #readForRecount} for the totals, and {@link
 * #readForRetention} for retention. Each starts the read of one page if it has work, and returns
 * whether it did. The read's callback pages in the partitions that it needs, and advances the
 * walk's position; a discarded read is just repeated.
 */
public record Walks(
    OpenCommit commit,
    ColdReader reader,
    Cursors cursors,
    RetentionSchedule retention,
    PageIn pageIn) {
  /** Partitions are paged in this long before they expire, so that they share reads and commits. */
  static final long EXPIRY_LEAD_MICROS = 10_000_000;

  /** No further page is read for retention while this many partitions wait for it. */
  private static final int EXPIRING_MAX = 1_536;

  /** {@link #tidyLoadIndex} waits for at least this many page-outs. */
  private static final int UNSCANNED_MAX = 5_000;

  /** Reads a page for the first caller that waits for a list of partitions; pages nothing in. */
  boolean readForListing(Queue queue) {
    var listings = PagedQueue.of(queue).reads.listings;
    if (listings.isEmpty()) {
      return false;
    }
    Consumer<PagedReads.Page> finish = page -> listings.remove().then().accept(page);
    switch (listings.element().request()) {
      case PagedReads.Search(var after, var skipped) ->
          pageIn.scan(
              queue,
              after,
              skipped,
              (sum, others) ->
                  finish.accept(
                      new PagedReads.Page(others, sum.next().isEnd() ? null : sum.next())));
      case PagedReads.Listing(var order, var after, int rowsMax, boolean withCursors) ->
          pageIn.read(
              PartitionRead.begin(queue, withCursors),
              order,
              after,
              withCursors ? Math.min(rowsMax, pageIn.pageSize(queue)) : rowsMax,
              (_, page) -> finish.accept(page));
    }
    return true;
  }

  /**
   * Reads a page for the first group that needs one: to refill its lap's window, if its pops have
   * asked for that, or else to find a sample that gives its lag an age.
   */
  boolean readForLaps(Queue queue, boolean withSamples) {
    var paged = PagedQueue.of(queue);
    for (var entry : paged.groups.entrySet()) {
      var group = entry.getKey();
      var own = entry.getValue();
      var boundsBefore = own.ready;
      if (paged.sums.backlogOf(group).messages() == 0) {
        own.clearBacklog(); // The totals overrule the bounds: there is nothing to search.
      } else if (!paged.isCounting() && paged.sums.backlogOf(group).ready() == 0) {
        own.delayBacklog();
      }
      if (own.wantedWindowSize > 0 && !Lap.of(group).refill().needsPage(own.wantedWindowSize)) {
        own.wantedWindowSize = 0;
        group.wakeQueueWidePopsLater();
      } else if (!own.ready.equals(boundsBefore)) {
        group.wakeQueueWidePopsLater(); // No search is left to keep them from what is in memory.
      }
      if (own.wantedWindowSize > 0
          || (withSamples
              && paged.hasReadyBacklog(group)
              && Lap.of(group).samples.lacksLagging())) {
        paged.groups.putLast(group, own); // So that groups take turns.
        if (own.wantedWindowSize > 0) {
          readLap(group, own);
        } else {
          pageIn.read(
              queue, Order.LAST_WRITE, own.ready.after(), (_, page) -> takeSample(group, page));
        }
        return true;
      }
    }
    return false;
  }

  /** Reads the page after a lap's position; its partitions with a backlog join the window. */
  private void readLap(Group group, PagedGroup own) {
    long afterId = Lap.of(group).atId();
    pageIn.readCandidates(
        group,
        afterId,
        own.ready,
        page -> {
          own.foundNothing = true;
          if (Lap.of(group).atId() == afterId) { // Else the lap has moved during the read.
            Consumer<Partition> reached = one -> own.foundNothing &= !takeIfReady(group, one);
            Lap.of(group).refill().admit(page, own.wantedWindowSize, reached);
          }
          if (!Lap.of(group).refill().needsPage(own.wantedWindowSize)) {
            own.wantedWindowSize = 0;
          }
          group.consumers.wakeQueueWidePops();
        });
  }

  /** Pages in the partition with the oldest write in a group's backlog, so the lag has an age. */
  private void takeSample(Group group, PagedReads.Page page) {
    var paged = PagedQueue.of(group.queue);
    var reached = page.reached();
    for (var partition : page.partitions()) {
      if (takeIfReady(group, partition)) {
        reached = BuiltPartition.writePosition(partition);
        break;
      }
    }
    paged.of(group).ready = paged.of(group).ready.from(reached);
    group.consumers.wakeQueueWidePops();
    paged.searchAgainIfMissed(group); // In case the search has ended, but the totals have more.
  }

  /** Pages in a partition if a group may have a due message there, and returns whether it did. */
  private boolean takeIfReady(Group group, Partition partition) {
    var cursor = partition.cursor(group);
    if (partition.pendingFor(group) == 0) { // The row may be ready for another group.
      return false;
    }
    if (cursor != null && cursor.hasOnlyWaiting()) {
      PagedQueue.of(group.queue).of(group).addBacklog(partition, /* isDelayed= */ true);
      return false;
    }
    pageIn.take(partition);
    Lap.of(group).samples.lagging = cursors.findOrAddCursor(partition, group.name);
    return true;
  }

  boolean readForRecount(Queue queue) {
    var recount = PagedQueue.of(queue).recount;
    if (recount != null) {
      recount.scan(pageIn);
    }
    return recount != null;
  }

  /**
   * Pages in the next partitions for the retention rule that is due first; retention then expires
   * them as usual. It pauses while a backfill or requeue ({@link PartitionWalk}) has partitions
   * waiting in memory, since each page-in could add to those.
   */
  boolean readForRetention(Queue queue) {
    var paged = PagedQueue.of(queue);
    long now = commit.nowMicros();
    retention.beginOrEndGrace(queue);
    if (paged.expiryMicros(retention) > now) {
      paged.expiring.clear();
      return false;
    }
    paged.expiring.removeIf(one -> !one.isInQueue() || retention.wakeMicros(one) > now);
    if (paged.expiring.size() >= EXPIRING_MAX || IdlePartitions.of(queue).isAnyAwaitingWalk()) {
      return false;
    }
    var rule =
        Collections.min(
            List.of(Expiry.values()),
            Comparator.comparingLong(
                one -> paged.reachesMicros(retention, one, paged.expiresAfter.get(one))));
    pageIn.read(
        queue, rule.order, paged.expiresAfter.get(rule), (read, page) -> takeDue(rule, read, page));
    return true;
  }

  /** Pages in those partitions of a page that a rule applies to, and advances its position. */
  private void takeDue(Expiry rule, PartitionRead read, PagedReads.Page page) {
    var paged = PagedQueue.of(read.queue);
    var after = page.reached();
    for (int i = 0; i < read.rows.size(); i++) {
      var position = read.rows.get(i).positionIn(rule.order);
      var partition = page.partitions().get(i);
      if (paged.reachesMicros(retention, rule, position)
          > commit.nowMicros() + EXPIRY_LEAD_MICROS) {
        after = Position.before(position.micros());
        break;
      }
      boolean isDue =
          switch (rule) {
            case AGE -> true;
            case COMPLETION -> RetentionSchedule.isHeadCompletedByAll(partition);
            case DISUSE, LONG_DISUSE -> partition.openCount() == 0;
          };
      if (isDue && rule == Expiry.DISUSE && isSpared(partition)) {
        paged.rewind(Expiry.LONG_DISUSE, position.micros()); // That rule's scan must visit it.
      } else if (isDue) {
        pageIn.take(partition);
        paged.expiring.add(partition);
        retention.moreFollow.set(true);
      }
    }
    paged.expiresAfter.put(rule, after);
    if (rule == Expiry.AGE && after.micros() > paged.purgedAtMicros) {
      paged.purgedAtMicros = 0; // AGE deletes purged segments at once, and has passed them all.
    }
    paged.changed();
  }

  /** Whether an empty partition is kept longer, because a group pops it by name. */
  private boolean isSpared(Partition partition) {
    return retention.cleanupMicros(partition.queue, partition.isReadByName())
        > retention.cleanupMicros(partition.queue, /* isReadByName= */ false);
  }

  /**
   * Speeds up the tenant's next load. A page-out leaves a stale entry in the index that loads use,
   * and PostgreSQL marks those as dead when a scan meets them. So this runs a count, and ignores
   * the result. It may overlap the queue's one read.
   */
  void tidyLoadIndex(Queue queue) {
    if (PagedQueue.of(queue).unscanned >= Math.max(UNSCANNED_MAX, queue.partitions.size())) {
      PagedQueue.of(queue).unscanned = 0;
      reader.ask(queue.tenant(), stored -> stored.paged().countLoaded(queue.id), _ -> {});
    }
  }
}

package dev.queencell.broker.writer.paging;

import dev.queencell.broker.store.PagedRows.Order;
import dev.queencell.broker.store.PagedRows.Position;
import dev.queencell.broker.writer.delivery.Cursors;
import dev.queencell.broker.writer.delivery.DeferredMessages;
import dev.queencell.broker.writer.state.ColdReader;
import dev.queencell.broker.writer.state.DueTimes;
import dev.queencell.broker.writer.state.OpenCommit;
import dev.queencell.broker.writer.state.PagedGroup;
import dev.queencell.broker.writer.state.PagedReads;
import dev.queencell.broker.writer.state.Queue;
import java.util.Objects;

/** The {@link Walks} through the paged-out partitions that hold delayed messages. */
record DelayWalks(OpenCommit commit, ColdReader reader, Cursors cursors, PageIn pageIn) {
  /**
   * A backlog that is due so soon stays in memory. Its job is not deferred, and only a pop gets
   * past it.
   */
  static final long DUE_LEAD_MICROS = DeferredMessages.WAIT_MICROS_MIN;

  private static final long READER_CHECK_MICROS = 100_000;
  private static final long ROOM_CHECK_MICROS = 1_000_000;
  private static final long COUNT_INTERVAL_MICROS = 600_000_000;
  private static final int COUNT_ROWS = 2_000;

  /** When one of these walks is next due; the largest number for never. */
  long dueMicros(Queue queue) {
    var paged = queue.pagedOut;
    if (paged.delays.undeferredAfter.isEnd()) {
      return paged.dueMicros();
    }
    long pauseMicros = hasRoomForPage(queue) ? READER_CHECK_MICROS : ROOM_CHECK_MICROS;
    return Math.min(paged.dueMicros(), commit.nowMicros() + pauseMicros);
  }

  /** Pages in the next partitions whose delayed backlog has fallen due. */
  boolean due(Queue queue, boolean isLoaded) {
    var paged = queue.pagedOut;
    boolean isDue = isLoaded && paged.dueMicros() <= commit.nowMicros() && queue.idle.admitsPage();
    if (!isDue && !paged.isDuePageAwaited) {
      return false;
    }
    pageIn.read(queue, Order.DUE, paged.dueAfter, this::takeDueBacklog);
    return true;
  }

  private void takeDueBacklog(PartitionRead read, PagedReads.Page page) {
    var paged = read.queue.pagedOut;
    paged.isDuePageAwaited = false;
    read.queue.groups.values().forEach(group -> group.consumers.touch(null));
    for (int i = 0; i < read.rows.size(); i++) {
      long dueMicros = read.rows.get(i).dueMicros();
      if (dueMicros > commit.nowMicros() + DUE_LEAD_MICROS) {
        paged.dueAfter = Position.before(dueMicros);
        return;
      }
      pageIn.take(page.partitions().get(i));
    }
    paged.dueAfter = Objects.requireNonNullElse(page.next(), Position.END);
    if (paged.dueAfter.isEnd()) {
      paged.groups.values().forEach(PagedGroup::clearDelayedBacklog);
    }
  }

  /**
   * Pages in the next partitions in which a group may have got a delayed job back, once the jobs of
   * a whole page can be deferred.
   */
  boolean pageInUndeferred(Queue queue) {
    var paged = queue.pagedOut;
    var delays = paged.delays;
    if (paged.groups.values().stream().allMatch(own -> own.backlogAfter().isEnd())) {
      delays.undeferredAfter = Position.END;
    }
    // Each partition of a page costs a read, which every round of a pop's reads would queue behind.
    if (delays.undeferredAfter.isEnd()
        || reader.isReadingFor(queue.key.tenant())
        || !hasRoomForPage(queue)) {
      return false;
    }
    pageIn.read(
        queue,
        Order.LAST_DUE,
        delays.undeferredAfter,
        (_, page) -> {
          page.partitions().stream().filter(one -> !one.isFinished()).forEach(pageIn::take);
          delays.undeferredAfter = Objects.requireNonNullElse(page.next(), Position.END);
          paged.changed();
        });
    return true;
  }

  private boolean hasRoomForPage(Queue queue) {
    return !queue.idle.isOverfull()
        && queue.idle.admitsPins(queue.charge.ofDeferringIn(pageIn.pageSize(queue)))
        && !cursors.lacksStorageToDefer(queue);
  }

  /** Pages in the next partitions with jobs that a group inherits. */
  boolean inherit(Queue queue) {
    var delays = queue.pagedOut.delays;
    if (delays.inheritedAfter.isEnd()) {
      return false;
    }
    pageIn.read(
        queue,
        Order.LAST_DUE,
        delays.inheritedAfter,
        (_, page) -> {
          var inherited =
              page.partitions().stream()
                  .filter(one -> new DueTimes(one).hasOrphanedJobs(commit.timeline()))
                  .toList();
          delays.inherited += inherited.size();
          inherited.forEach(pageIn::take);
          delays.inheritedAfter = Objects.requireNonNullElse(page.next(), Position.END);
          if (delays.inheritedAfter.isEnd()) {
            delays.afterInheritance.forEach(commit::later);
            delays.afterInheritance.clear();
          }
        });
    return true;
  }

  /** Subtracts the next partitions whose delays have ended from the count of inheritable ones. */
  boolean subtractEnded(Queue queue) {
    var paged = queue.pagedOut;
    var delays = paged.delays;
    long orphanedAt = queue.options.orphanedAtMicros();
    long lastCount = commit.nowMicros() / COUNT_INTERVAL_MICROS * COUNT_INTERVAL_MICROS;
    var end = paged.beforeDelaysRunningAt(orphanedAt == 0 ? lastCount : orphanedAt);
    if (delays.inheritable == 0 || delays.endedUpTo.compareTo(end) >= 0) {
      return false;
    }
    pageIn.read(
        new PartitionRead(queue, false),
        Order.LAST_DUE,
        delays.endedUpTo,
        COUNT_ROWS,
        (_, page) -> {
          page.partitions().stream()
              .filter(one -> one.lastDueMicros < end.micros())
              .forEach(one -> delays.count(one.lastDueMicros, one.name, -1));
          delays.endedUpTo =
              page.next() == null || page.next().compareTo(end) > 0 ? end : page.next();
          paged.changed();
        });
    return true;
  }
}

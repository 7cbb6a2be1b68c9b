package dev.queencell.broker.writer.paging;

import dev.queencell.broker.host.PagingSizes;
import dev.queencell.broker.writer.delivery.Cursors;
import dev.queencell.broker.writer.queue.Group;
import dev.queencell.broker.writer.queue.Partition;
import java.util.List;
import java.util.function.Consumer;

/**
 * Keeps pops supplied while a group's backlog is partly paged out, which is when its {@link Lap} is
 * <em>on</em>. Pops take only from the group's ready list ({@code lap.size()} is its length), so
 * the partitions that are next by id, the lap's <em>window</em>, must be loaded and put there.
 *
 * <p>A refill adds partitions from memory, up to the first id at which a paged-out one may have a
 * backlog. It then asks for pages, which {@code Walks} reads and hands to {@link #admit}. Pops wait
 * for those for a while, or the partitions in memory would always be served first. Without room for
 * a page, those in memory are <em>lined up early</em>: they join the ready list out of turn.
 */
record LapRefill(Lap lap, Cursors cursors, Group group) {

  /** Pops wait this long for the pages of a refill, so that no partition loses its turn. */
  private static final long REFILL_WAIT_MICROS = 1_000_000;

  /** Refills a window that runs low, before a pop takes up to {@code width} partitions. */
  void refillFor(int width) {
    if (!lap.isOn() || !delivers()) {
      return;
    }
    // Each unread partition gets a cursor while memory allows, or it would be offered out of turn.
    while (group.unreadPartitions() > 0 && group.queue.charge.admitsSpareCursors()) {
      var _ = cursors.findOrAddCursor(group.firstUnread(), group.name);
    }
    int step = IdlePartitions.of(group.queue).sizes().windowStep();
    int needed = Math.max(width, step);
    int neededFromPages = Math.min(needed, Lap.PAGED_WIDTH_MAX);
    int before = lap.windowSize();
    // fillFromMemory returns true if it has stopped at a paged-out partition. A page is worth its
    // read only if the window held less than a step, or less than this pop may take from pages.
    if (before < needed && lap.fillFromMemory(needed + step) && before < neededFromPages) {
      if (mayReadPage()) {
        requestPages(neededFromPages + step);
      } else if (lap.size() < neededFromPages) {
        lap.lineUpEarly(_ -> true); // No page may be read, so those in memory go out of turn.
      }
    }
    if (group.cursorsAtOpenLimit() > 0 && lap.size() == 0) {
      // The group may open no more messages until it completes some. So the cursors go first that
      // can redeliver one which is open already.
      lap.lineUpEarly(one -> one.openCount() > one.waitingCount() + one.leasedCount());
    }
  }

  private void requestPages(int size) {
    var own = PagedQueue.of(group.queue).of(group);
    own.askedMicros = own.wantedWindowSize == 0 ? group.nowMicros() : own.askedMicros;
    own.wantedWindowSize = Math.max(own.wantedWindowSize, size);
    group.queue.activity.wakePager();
  }

  /** Refills an empty window; true if that has added partitions, or a page is on its way. */
  boolean refillIfEmpty() {
    int before = lap.size();
    if (before == 0 || lap.windowSize() == 0) {
      refillFor(1);
    }
    if (lap.size() > before) {
      group.wakeQueueWidePopsLater();
      return true;
    }
    var paged = PagedQueue.of(group.queue);
    if (paged.hasDelayedBacklog(group)
        && paged.dueAfter.micros() <= group.nowMicros()
        && mayReadPage()) {
      paged.isDuePageAwaited = true;
      group.queue.activity.wakePager();
      return true;
    }
    return paged.awaitsPagesFor(group);
  }

  /** Fills the window from memory; true if a page must be read to bring it near {@code size}. */
  boolean needsPage(int size) {
    // A nearly full window counts as full, since most of another page would be read in vain.
    int enough = size - IdlePartitions.of(group.queue).sizes().windowStep() / 2;
    return lap.isOn()
        && delivers()
        && lap.fillFromMemory(size)
        && lap.windowSize() < enough
        && mayReadPage();
  }

  /**
   * Moves the lap over the page after its position, until the window has a size. {@code reached}
   * pages in a partition that has a backlog. An empty page means that no paged-out one is left.
   */
  void admit(List<Partition> page, int size, Consumer<Partition> reached) {
    if (!delivers()) {
      return;
    }
    for (var partition : page) {
      if (!lap.advanceTo(partition.id - 1, size)) {
        return;
      }
      reached.accept(partition);
      lap.advanceTo(partition.id, size);
    }
    if (page.isEmpty()) {
      lap.advanceTo(Long.MAX_VALUE, size);
    }
  }

  /** Until when a pop for {@code width} partitions must wait for the next page; else 0. */
  long waitEndMicros(int width) {
    var paged = PagedQueue.of(group.queue);
    if (!paged.awaitsPagesFor(group)) {
      return 0;
    }
    var own = paged.of(group);
    long endMicros = own.askedMicros + REFILL_WAIT_MICROS;
    boolean isShort = lap.size() < Math.min(width, PagingSizes.USUAL.windowStep());
    // Past endMicros, a pop waits on only if it has too few partitions and the last page had some.
    // Any result but 0 makes it wait, even a past time; the next page then wakes it.
    return group.nowMicros() < endMicros || (isShort && !own.foundNothing) ? endMicros : 0;
  }

  private boolean mayReadPage() {
    return delivers() && IdlePartitions.of(group.queue).hasMemoryForPageOf(group);
  }

  private boolean delivers() {
    return !group.isSeeding() && !group.queue.options().paused().pops();
  }
}

package dev.queencell.broker.writer.paging;

import dev.queencell.broker.host.PagingSizes;
import dev.queencell.broker.writer.delivery.Cursors;
import dev.queencell.broker.writer.queue.Group;
import dev.queencell.broker.writer.queue.Partition;
import java.util.List;
import java.util.function.Consumer;

/**
 * Tops up the window of a consumer group's {@link Lap}: the partitions that are next in its round
 * robin. Turns go by partition id, in memory or not, unless memory is too full for a page or a
 * cursor. A lap is <em>on</em> from a paged-out due backlog until a lap ends without one.
 *
 * <p>A refill admits partitions from memory up to the first id at which a paged-out one may have a
 * backlog. It then requests pages from the pager, which hands them to {@link #admit}. Pops wait for
 * those pages for a while ({@link #waitEndMicros}). {@code lap.size()} is the length of the group's
 * ready list, from which pops take; it has cursors that were lined up early (out of turn), and the
 * window, less those at the limit of open messages.
 */
record LapRefill(Lap lap, Cursors cursors, Group group) {

  /** All pops wait this long for the pages of a refill, which keeps the order of delivery. */
  private static final long REFILL_WAIT_MICROS = 1_000_000;

  /** Refills a window that runs low, before a pop takes up to {@code width} partitions. */
  void refillFor(int width) {
    if (!lap.isOn() || !delivers()) {
      return;
    }
    // Each unread partition gets a cursor while memory allows, or it would be offered out of turn.
    while (group.unread() > 0 && group.queue.charge.admitsSpareCursors()) {
      var _ = cursors.need(group.firstUnread(), group.name);
    }
    int step = IdlePartitions.of(group.queue).sizes().windowStep(); // A refill adds this reserve.
    int needed = Math.max(width, step);
    int neededFromPages = Math.min(needed, Lap.PAGED_WIDTH_MAX);
    int before = lap.windowSize();
    // The fill is true if it stops at a paged-out partition. Pages are then read if the window was
    // short of what this pop can use, which is at most PAGED_WIDTH_MAX paged-out partitions.
    if (before < needed && lap.fillFromMemory(needed + step) && before < neededFromPages) {
      if (admitsPage()) {
        requestPages(neededFromPages + step);
      } else if (lap.size() < neededFromPages) {
        lap.lineUpEarly(_ -> true); // No page may be read, so those in memory go out of turn.
      }
    }
    if (group.cursorsAtOpenLimit() > 0 && lap.size() == 0) {
      // The window waits at the limit of open messages, and only completions free capacity. So
      // cursors go first that have an open message which is due, and not leased.
      lap.lineUpEarly(one -> one.openCount() > one.waitingCount() + one.processing());
    }
  }

  /** Has the pager read pages until the window has a size. */
  private void requestPages(int size) {
    var own = PagedQueue.of(group.queue).of(group);
    own.askedMicros = own.wantedSize == 0 ? group.nowMicros() : own.askedMicros;
    own.wantedSize = Math.max(own.wantedSize, size);
    group.queue.activity.review();
  }

  /** Refills an empty window; true if that has added partitions, or a page is on its way. */
  boolean refillIfEmpty() {
    int before = lap.size();
    if (before == 0 || lap.windowSize() == 0) {
      refillFor(1);
    }
    if (lap.size() > before) {
      group.touchLater();
      return true;
    }
    var paged = PagedQueue.of(group.queue);
    if (paged.hasDelayedBacklog(group)
        && paged.dueAfter.micros() <= group.nowMicros()
        && admitsPage()) {
      paged.isDuePageAwaited = true; // A delayed backlog is due, and the pager reads it.
      group.queue.activity.review();
      return true;
    }
    return paged.pagesInFor(group); // Pages are requested, and may be under way.
  }

  /** Goes on with a refill; true if it needs the page after the lap's position. */
  boolean needsPage(int size) {
    // Most of a page that tops the window up would be read in vain.
    int enough = size - IdlePartitions.of(group.queue).sizes().windowStep() / 2;
    return lap.isOn()
        && delivers()
        && lap.fillFromMemory(size)
        && lap.windowSize() < enough
        && admitsPage();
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
        return; // The window is full, or the lap has ended.
      }
      reached.accept(partition);
      lap.advanceTo(partition.id, size); // Admits the cursor that the page-in has made ready.
    }
    if (page.isEmpty()) {
      lap.advanceTo(Long.MAX_VALUE, size);
    }
  }

  /** Until when a pop for {@code width} partitions must wait for the next page; else 0. */
  long waitEndMicros(int width) {
    var paged = PagedQueue.of(group.queue);
    if (!paged.pagesInFor(group)) {
      return 0;
    }
    var own = paged.of(group);
    long endMicros = own.askedMicros + REFILL_WAIT_MICROS;
    boolean isShort = lap.size() < Math.min(width, PagingSizes.USUAL.windowStep());
    // After that time, only a pop with too few partitions waits, while the search finds some.
    // It gets a past time, and is tried again when the next page touches its group.
    return group.nowMicros() < endMicros || (isShort && !own.foundNothing) ? endMicros : 0;
  }

  private boolean admitsPage() {
    return delivers() && IdlePartitions.of(group.queue).admitsPageFor(group);
  }

  private boolean delivers() {
    return !group.isSeeding() && !group.queue.options().paused().pops();
  }
}

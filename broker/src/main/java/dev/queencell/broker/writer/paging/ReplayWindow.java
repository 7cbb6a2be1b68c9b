package dev.queencell.broker.writer.paging;

import dev.queencell.broker.host.PagingSizes;
import dev.queencell.broker.store.PagedRows.Position;
import dev.queencell.broker.writer.delivery.Cursors;
import dev.queencell.broker.writer.state.Group;
import dev.queencell.broker.writer.state.GroupCursor;
import dev.queencell.broker.writer.state.Partition;
import java.util.TreeMap;

/**
 * Admits idle partitions to a group's ready list, oldest write first and a bounded number at a
 * time. The admitted ones are the replay's <em>window</em>. Only pops refill it, and by the same
 * rule from memory as from pages, so the order of delivery does not depend on which partitions are
 * paged out. A fresh partition joins the ready list at once, so new messages take turns with an old
 * backlog.
 */
public record ReplayWindow(Cursors cursors, Group group) {

  /** One pop reads the segments of at most so many partitions from PostgreSQL. */
  private static final int PAGED_WIDTH_MAX = 512;

  /** The largest window that is filled from pages. */
  public static final int SIZE_MAX = PAGED_WIDTH_MAX + PagingSizes.USUAL.windowStep();

  /** All pops wait so long for the pages of a refill, which keeps the order of delivery. */
  private static final long REFILL_WAIT_MICROS = 1_000_000;

  /**
   * Leaves the idle partitions written since a time to the replay, so that they can be paged out.
   */
  public void rewindTo(long writtenMicros) {
    group.replayedUpTo = group.replayedUpTo.rewoundTo(writtenMicros);
    group.removeReadyIf(GroupCursor::awaitsReplay);
    group.touchLater();
  }

  /** Refills a window that runs low, before a pop takes up to so many partitions. */
  public void refillFor(int width) {
    if (!group.isReplaying() || !delivers()) {
      return;
    }
    int step = group.queue.idle.sizes().windowStep();
    int needed = Math.max(width, step);
    int neededFromPages = Math.min(needed, PAGED_WIDTH_MAX);
    int before = group.windowSize;
    // A crowded group gets one refill for each round, so that failing messages can't stop its
    // replay.
    boolean hasHadRound = group.takenSinceRefill >= SIZE_MAX && group.starvedCursors == 0;
    if (before >= needed || (isCrowded(needed) && !hasHadRound)) {
      return;
    }
    group.takenSinceRefill = 0;
    fillFromMemory(needed + step);
    if (before < neededFromPages && lacksPage(neededFromPages + step)) {
      PagedQueue.of(group.queue).requestPages(group, neededFromPages + step);
    }
  }

  /** Refills an empty window; true if that has added partitions, or a page is on its way. */
  public boolean refillIfEmpty() {
    boolean wasEmpty = group.windowSize == 0;
    if (wasEmpty) {
      refillFor(1);
    }
    if (wasEmpty && group.windowSize > 0) {
      group.touchLater();
      return true;
    }
    var paged = PagedQueue.of(group.queue);
    if (paged.hasDueBacklog(group) && admitsPage()) {
      paged.requestDuePage();
      return true;
    }
    return paged.pagesInFor(group);
  }

  /** Goes on with a refill after a page has come; true if the refill needs another one. */
  public boolean continueRefill(int size) {
    fillFromMemory(size);
    return lacksPage(size) && !isCrowded(size);
  }

  /** Until when all pops wait for the pages that are on their way. */
  public long refillWaitEndMicros() {
    return PagedQueue.of(group.queue).groups.get(group).askedMicros + REFILL_WAIT_MICROS;
  }

  /** Whether a pop for so many partitions is to take nothing before the next page has come. */
  public boolean holdsPop(int width) {
    var paged = PagedQueue.of(group.queue);
    return paged.pagesInFor(group)
        && (paged.nowMicros() < refillWaitEndMicros()
            || (group.readyCount() < Math.min(width, PagingSizes.USUAL.windowStep())
                && !paged.groups.get(group).foundNothing));
  }

  private boolean lacksPage(int size) {
    return group.windowSize < size
        && !group.queue.pagedOut.replayAfter(group).isEnd()
        && admitsPage();
  }

  private boolean admitsPage() {
    return delivers() && group.queue.idle.admitsPage();
  }

  private boolean delivers() {
    return !group.seeding && !group.queue.options.paused().pops();
  }

  /**
   * Whether the group has a window's worth of idle partitions waiting already, with redeliveries
   * and those at the limit of open messages.
   */
  private boolean isCrowded(int size) {
    return group.idleWaiting >= Math.max(size, SIZE_MAX);
  }

  /** Fills the window up to a size with the partitions in memory that the pager has passed. */
  private void fillFromMemory(int size) {
    var end = pagerPosition();
    int missing = size - group.windowSize;
    if (missing <= 0 || group.seeding || end.compareTo(group.replayedUpTo) <= 0) {
      return;
    }
    var oldest = new TreeMap<Position, GroupCursor>();
    for (var partition : group.queue.idle.listed().filter(this::awaitsAdmission).toList()) {
      if (!partition.isAfter(end)) {
        oldest.put(partition.position(), partition.cursor(group));
        if (oldest.size() > missing) {
          oldest.pollLastEntry();
          end = oldest.lastKey();
        }
      }
    }
    group.replayedUpTo = end;
    oldest.values().forEach(GroupCursor::markReady);
  }

  private boolean awaitsAdmission(Partition partition) {
    cursors.addCursorIfAhead(group, partition);
    var cursor = partition.cursor(group);
    return cursor != null && !cursor.inReady && cursor.awaitsReplay() && cursor.isReady();
  }

  /** While memory allows no further page, the group may take all partitions in memory. */
  private Position pagerPosition() {
    var after = group.queue.pagedOut.replayAfter(group);
    return after.isEnd() || group.queue.idle.admitsPage() ? after : Position.END;
  }
}

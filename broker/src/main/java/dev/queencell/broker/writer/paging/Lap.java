package dev.queencell.broker.writer.paging;

import dev.queencell.broker.host.PagingSizes;
import dev.queencell.broker.writer.queue.Group;
import dev.queencell.broker.writer.queue.GroupCursor;
import dev.queencell.broker.writer.queue.Partition;
import dev.queencell.broker.writer.queue.StateInput;
import dev.queencell.broker.writer.queue.StateOutput;
import java.util.Collections;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.NavigableMap;
import java.util.SequencedSet;
import java.util.TreeMap;
import java.util.function.Predicate;
import java.util.stream.Stream;

/**
 * The round robin over partitions for a consumer group whose backlog is partly only in the database
 * (paged out). Otherwise a group's <em>ready list</em>, its cursors with a message to deliver,
 * decides the turns; but that list can't hold paged-out partitions. So a <em>lap</em> goes through
 * the partitions by id, which neither a push nor paging changes, and serves each ready one once.
 * The next lap starts at the lowest id.
 *
 * <p>While laps are {@linkplain #isOn on}, a ready cursor in memory is in one of three places:
 *
 * <ul>
 *   <li>It <em>waits</em>, outside the ready list, until the lap reaches its partition.
 *   <li>It is in the <em>window</em>: the lap has reached it, and it is in the ready list until a
 *       pop has served it.
 *   <li>It has an <em>early turn</em>, as after a push: it is in the ready list, though not in the
 *       window.
 * </ul>
 *
 * <p>{@code LapRefill} advances the lap, and adds the paged-out partitions.
 */
public final class Lap {
  /** One pop reads the segments of at most this many partitions from PostgreSQL. */
  public static final int PAGED_WIDTH_MAX = 512;

  /** The largest window that is filled from pages. */
  private static final int WINDOW_MAX = PAGED_WIDTH_MAX + PagingSizes.USUAL.windowStep();

  private static final long NOT_BEGUN = -1;

  /** A push earns an early turn while such turns are fewer than this part of a window's step. */
  private static final int EARLY_PARTS = 4;

  private static final NavigableMap<Long, GroupCursor> NONE = Collections.emptyNavigableMap();

  private final Group group;

  /** By partition id. An entry may have ceased to be ready. */
  private NavigableMap<Long, GroupCursor> waiting = NONE;

  /** In the order of admission. Cursors that had nothing due stay until {@link #dropUnserved}. */
  private SequencedSet<GroupCursor> window = Collections.emptyNavigableSet();

  /** The lap has passed the partitions up to this id. */
  private long atId = NOT_BEGUN;

  /** The lap ends here, so that a stream of new partitions can't prolong it for ever. */
  private long endId;

  private boolean isExtended;

  /** Whether the lap has skipped ids, or has passed some before its tenant was loaded. */
  private boolean hasGap;

  public Lap(Group group) {
    this.group = group;
  }

  public long atId() {
    return atId;
  }

  public boolean hasGap() {
    return hasGap;
  }

  /** Whether laps decide on the group's turns; otherwise its ready list alone does. */
  public boolean isOn() {
    return hasBegun() || !waiting.isEmpty() || group.queue.pagedOut.hasReadyBacklog(group);
  }

  public boolean hasBegun() {
    return atId != NOT_BEGUN;
  }

  public boolean isAtEnd() {
    return atId >= endId;
  }

  /** Begins a lap over the partitions up to an id. */
  public void begin(long lastId) {
    atId = 0;
    endId = lastId;
    isExtended = false;
    hasGap = false;
  }

  /**
   * Begins a lap at the partition whose turn is next, when paging first takes a backlog out of a
   * long ready list. Otherwise the partitions that stay in memory would get two turns before the
   * paged-out ones get one.
   */
  public void beforePageOut(Partition partition, long lastId) {
    if (!isOn()
        && group.readyCount() > group.queue.idle.sizes().windowStep()
        && partition.hasDueFor(group)) {
      begin(lastId);
      atId = (group.isUnreadNext() ? group.firstUnread : group.ready.first().partition).id - 1;
      hasGap = true;
      putBack(group.ready.stream().filter(one -> one.fetched.isEmpty()));
    }
  }

  /** Adds the partitions that were created during the lap; false if that has been done before. */
  public boolean extend(long lastId) {
    if (isExtended) {
      return false;
    }
    isExtended = true;
    endId = lastId;
    return true;
  }

  /** Leaves the turns to the ready list, once no paged-out partition needs one. */
  public void end() {
    atId = NOT_BEGUN;
    lineUpEarly(_ -> true);
  }

  /** Ends the lap, and makes all idle partitions wait for the next one, which starts at once. */
  public void restart() {
    atId = NOT_BEGUN;
    List.copyOf(window).forEach(this::endTurn);
    putBack(group.ready.stream().filter(one -> !one.partition.isFresh()));
  }

  /** Empties the lap and the ready list of a group that has lost its cursors. */
  public void clear() {
    atId = NOT_BEGUN;
    List.copyOf(window).forEach(this::endTurn);
    waiting = NONE;
    group.ready.clear();
  }

  /** Puts a ready cursor into the ready list if it has a turn, and else lets it wait for one. */
  public void offer(GroupCursor cursor) {
    if (cursor.inReady()) {
      return;
    }
    if (cursor.inWindow || !isOn() || (cursor.isPushed && admitsEarly())) {
      cursor.lineUp(false);
    } else {
      addWaiting(cursor);
    }
  }

  /** Whether few enough entries of the ready list are early turns, and not of the window. */
  private boolean admitsEarly() {
    return group.ready.size()
            - Math.max(0, window.size() - group.fetching - group.cursorsAtOpenLimit)
        < Math.ceilDiv(group.queue.idle.sizes().windowStep(), EARLY_PARTS);
  }

  private void addWaiting(GroupCursor cursor) {
    waiting = waiting.isEmpty() ? new TreeMap<>() : waiting;
    waiting.put(cursor.partition.id, cursor);
  }

  public boolean isWaiting(GroupCursor cursor) {
    return cursor.equals(waiting.get(cursor.partition.id));
  }

  public void stopWaiting(GroupCursor cursor) {
    if (!waiting.isEmpty()) {
      waiting.remove(cursor.partition.id, cursor);
    }
  }

  /** Gives some waiting cursors a turn before the lap reaches them. */
  public void lineUpEarly(Predicate<GroupCursor> chosen) {
    for (var cursor : waiting.values().stream().filter(chosen).toList()) {
      stopWaiting(cursor);
      if (cursor.needsTurn()) {
        cursor.lineUp(false);
        group.consumers.touch(null);
      }
    }
  }

  /**
   * Moves on to an id, and admits the cursors that wait on the way. Returns false if the lap ends,
   * or the window reaches a size, before that id.
   */
  public boolean advanceTo(long id, int size) {
    long lastId = Math.min(id, endId);
    while (windowSize() < size) {
      var next = waiting.higherEntry(atId);
      if (next == null || next.getKey() > lastId) {
        atId = Math.max(atId, lastId);
        return atId >= id;
      }
      atId = next.getKey();
      var cursor = waiting.remove(atId);
      if (cursor.needsTurn()) {
        addToWindow(cursor);
        cursor.markReady();
      }
    }
    return false;
  }

  public void addToWindow(GroupCursor cursor) {
    window = window.isEmpty() ? new LinkedHashSet<>() : window;
    window.add(cursor);
    cursor.inWindow = true;
  }

  /** The cursors of the window, without those that a pop is reading for. */
  public int windowSize() {
    if (window.size() > group.ready.size() + group.fetching + group.cursorsAtOpenLimit) {
      dropUnserved();
    }
    return Math.max(0, window.size() - group.fetching);
  }

  /** Ends the turns of the cursors in which a pop has found nothing to deliver. */
  public void dropUnserved() {
    window.stream().filter(one -> !one.isInLine() && !one.fetching).toList().forEach(this::endTurn);
  }

  /** Notes that a cursor has had its turn. */
  public void endTurn(GroupCursor cursor) {
    cursor.isPushed = false;
    if (cursor.inWindow) {
      cursor.inWindow = false;
      window.remove(cursor);
    }
  }

  /**
   * Whether a pop will soon reach a due partition, so that a page-out would be undone at once.
   *
   * @param cursor null for a partition that the group has not begun
   */
  public boolean isTurnNear(GroupCursor cursor) {
    if (cursor != null && cursor.inReady() && keepsPlace(cursor)) {
      return true;
    }
    // A pop by namespace that waits for the limit of open messages is not among the group's
    // consumers.
    return !(cursor == null ? isOn() : isWaiting(cursor))
        && (group.consumers.awaitsAny()
            || (group.cursorsAtOpenLimit > 0 && group.hasPoppedLately())
            || group.queue.pagedOut.pagesInFor(group));
  }

  /**
   * Whether a cursor in the ready list is near enough to its turn to stay in memory. The groups
   * without a recent pop together keep at most one window there.
   */
  private boolean keepsPlace(GroupCursor ready) {
    var queue = group.queue;
    int readyMax = queue.idle.sizes().ready();
    return group.hasPoppedLately()
        ? (ready.inWindow ? windowSize() : group.ready.size()) <= readyMax
            && queue.idle.admitsPage()
        : ready.inWindow
            && queue.filled.subscribers().stream().mapToInt(one -> one.lap.windowSize()).sum()
                <= Math.min(WINDOW_MAX, readyMax)
            && !queue.charge.isMemoryShort();
  }

  /** Moves the lap back to a cursor that is paged out unserved, so that it keeps its turn. */
  public void returnTo(GroupCursor cursor) {
    var behind =
        window.stream()
            .dropWhile(one -> !one.equals(cursor))
            .filter(one -> !one.fetching && one.fetched.isEmpty())
            .toList();
    behind.forEach(this::endTurn);
    putBack(behind.stream());
    // A cursor above atId was admitted by the previous lap, so returning to it skips ids.
    hasGap |= cursor.partition.id > atId;
    atId = cursor.partition.id - 1;
  }

  /** Moves cursors from the ready list to the waiting ones. */
  private void putBack(Stream<GroupCursor> cursors) {
    for (var cursor : group.ready.remove(cursors.filter(one -> !one.gone))) {
      cursor.isPushed = false;
      addWaiting(cursor);
    }
  }

  public void save(StateOutput out) {
    out.number(atId + 1).number(endId).flag(isExtended);
  }

  public void restore(StateInput in) {
    atId = in.number() - 1;
    endId = in.number();
    isExtended = in.flag();
    hasGap = true;
  }
}

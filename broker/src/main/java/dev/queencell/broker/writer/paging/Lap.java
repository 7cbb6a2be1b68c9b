package dev.queencell.broker.writer.paging;

import dev.queencell.broker.host.PagingSizes;
import dev.queencell.broker.writer.delivery.Cursors;
import dev.queencell.broker.writer.queue.Group;
import dev.queencell.broker.writer.queue.GroupCursor;
import dev.queencell.broker.writer.queue.Partition;
import dev.queencell.broker.writer.queue.QueueDirectory;
import dev.queencell.broker.writer.queue.Rotation;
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
 * Gives each partition a fair turn in a consumer group's pops while part of the group's backlog is
 * paged out. Pops take cursors from the inherited <em>ready list</em> ({@code ready}), which can
 * hold only partitions in memory; by itself, it would let busy ones starve those on disk. So a
 * <em>lap</em> goes through all partitions by id, and serves each ready one once. If 1 and 3 are in
 * memory and 2 is paged out, 3 waits until 2 has been read. Laps repeat while a paged-out partition
 * needs a turn. {@link LapRefill} advances the lap, and reads a <em>step</em> (a set number of
 * partitions) ahead of the pops.
 *
 * <p>While laps are {@linkplain #isOn on}, a ready cursor in memory is in one of three places:
 *
 * <ul>
 *   <li>It <em>waits</em>, outside the ready list, until the lap reaches its partition.
 *   <li>It is in the <em>window</em> (is <em>chosen</em>): the lap has reached it, and no pop has
 *       served it yet. It is in the ready list, unless its segments are being read ({@code
 *       isFetching}), or its group may open no more messages (the <em>open limit</em>).
 *   <li>It has an <em>early turn</em>: it is in the ready list, but not chosen. A few cursors with
 *       newly <em>pushed</em> messages get one, so that live traffic passes an old backlog.
 * </ul>
 */
public final class Lap extends Rotation {
  /** One pop reads the segments of at most this many partitions from PostgreSQL. */
  static final int PAGED_WIDTH_MAX = 512;

  /** The largest window that is filled from pages. */
  private static final int WINDOW_MAX = PAGED_WIDTH_MAX + PagingSizes.USUAL.windowStep();

  private static final long NOT_BEGUN = -1;

  /** A push earns an early turn while such turns are fewer than this part of a window's step. */
  private static final int EARLY_PARTS = 4;

  private static final NavigableMap<Long, GroupCursor> NONE = Collections.emptyNavigableMap();

  private NavigableMap<Long, GroupCursor> waiting = NONE; // By partition id; may be stale.

  /** In the order of admission. Cursors that had nothing due stay until {@link #dropUnserved}. */
  private SequencedSet<GroupCursor> window = Collections.emptyNavigableSet();

  /** The lap has passed the partitions up to this id; {@link #NOT_BEGUN} without a lap. */
  private long atId = NOT_BEGUN;

  /** The lap ends here, so that a stream of new partitions can't prolong it for ever. */
  private long endId;

  private boolean isExtended; // endId was raised to cover partitions created during this lap.

  /** The lap may have skipped partitions, so its end does not prove that all have had a turn. */
  private boolean hasGap;

  final Samples samples = new Samples();
  private final Cursors cursors;
  private final QueueDirectory directory;

  public Lap(Group group, Cursors cursors, QueueDirectory directory) {
    super(group);
    this.cursors = cursors;
    this.directory = directory;
  }

  static Lap of(Group group) {
    return (Lap) group.rotation;
  }

  LapRefill refill() {
    return new LapRefill(this, cursors, group);
  }

  /**
   * Refills the window for a pop of up to {@code width} partitions; returns until when it must
   * wait, or 0. A pop that has begun to read segments has had its refill, unless the window shrank.
   */
  @Override
  public long prepare(int width, Reads reads) {
    if (!isOn() || (reads.haveBegun() && (windowSize() >= width || reads.areUnderWay()))) {
      return 0;
    }
    refill().refillFor(width);
    return waitEndMicros(width);
  }

  @Override
  public long waitEndMicros(int width) {
    return refill().waitEndMicros(width);
  }

  @Override
  public boolean search() {
    return refill().refillIfEmpty();
  }

  @Override
  public boolean isSearching() {
    return PagedQueue.of(group.queue).awaitsPagesFor(group);
  }

  /** Whether a search may pass any number of partitions whose messages are all delayed. */
  @Override
  public boolean maySearchLong() {
    return PagedQueue.of(group.queue).hasDelayedBacklog(group) || (group.defersJobs() && isOn());
  }

  @Override
  public boolean hasMore() {
    return isOn();
  }

  /** When a delayed backlog next falls due; the queue keeps one such time for all its groups. */
  @Override
  public long pagedOutDueMicros() {
    var paged = PagedQueue.of(group.queue);
    return paged.hasDelayedBacklog(group) ? paged.dueMicros() : Long.MAX_VALUE;
  }

  @Override
  public long pagedOutDeferredDueMicros() {
    var paged = PagedQueue.of(group.queue);
    return paged.hasDeferred(group) ? paged.dueMicros() : Long.MAX_VALUE;
  }

  @Override
  protected GroupCursor beginReading(Partition unread) {
    return cursors.add(group, unread, /* committed= */ unread.firstOffset() - 1);
  }

  @Override
  public void added(GroupCursor cursor) {
    if (Mark.FRESH.isOn(cursor.partition)) {
      notePush(cursor); // The push came before the cursor, and may still earn an early turn.
    }
  }

  @Override
  public void putFirst(GroupCursor cursor) {
    super.putFirst(cursor);
    stopWaiting(cursor);
  }

  @Override
  public void putLast(GroupCursor cursor) {
    super.putLast(cursor);
    stopWaiting(cursor);
  }

  @Override
  public boolean isChosen(GroupCursor cursor) {
    return !window.isEmpty() && window.contains(cursor);
  }

  long atId() {
    return atId;
  }

  /** Whether laps decide on the group's turns; otherwise its ready list alone does. */
  boolean isOn() {
    return atId != NOT_BEGUN
        || !waiting.isEmpty()
        || PagedQueue.of(group.queue).hasReadyBacklog(group);
  }

  private void begin(long lastId) {
    atId = 0;
    endId = lastId;
    isExtended = false;
    hasGap = false;
  }

  /**
   * Begins a lap when the first due backlog is paged out of a long ready list. It starts at the
   * list's head, or else the partitions in memory would get two turns before the others get one.
   */
  void beforePageOut(Partition partition) {
    if (!isOn()
        && size() > IdlePartitions.of(group.queue).sizes().windowStep()
        && partition.hasDueFor(group)) {
      begin(directory.lastPartitionId());
      atId = (isUnreadNext() ? group.firstUnread() : ready.first().partition).id - 1;
      hasGap = true;
      // A cursor whose segments were read for a pop keeps its turn.
      putBack(ready.stream().filter(one -> one.fetched().isEmpty()));
    }
  }

  /** Fills the window up to a size; true if it stops short since a page must be read first. */
  boolean fillFromMemory(int size) {
    var own = PagedQueue.of(group.queue).groups.getOrDefault(group, new PagedGroup());
    long lastId = directory.lastPartitionId();
    dropUnserved();
    if (atId == NOT_BEGUN) {
      begin(lastId);
      own.beginLap();
    }
    while (true) {
      advanceTo(own.ready.afterId(), size); // Up to that id, no paged-out partition is ready.
      boolean isBeforePagedOut = atId < endId;
      if (windowSize() >= size || isBeforePagedOut) {
        return windowSize() < size;
      }
      if (!isExtended) {
        isExtended = true;
        endId = lastId;
      } else {
        if (!hasGap) {
          own.endLap(); // Only what was paged out during this lap can still be ready.
          PagedQueue.of(group.queue).searchAgainIfMissed(group);
        }
        if (own.ready.after().isEnd()) {
          atId = NOT_BEGUN; // No paged-out partition needs a turn, so the ready list takes over.
          lineUpEarly(_ -> true);
          return false;
        }
        begin(lastId); // The loop ends: this lap meets a paged-out backlog, or finds none left.
        own.beginLap();
      }
    }
  }

  /** After a seek or subscription, makes all but fresh partitions wait for a new lap. */
  @Override
  public void restartAtOldest() {
    if (IdlePartitions.of(group.queue).mayPageOut()) { // A small queue needs no laps.
      atId = NOT_BEGUN;
      List.copyOf(window).forEach(this::endTurn);
      putBack(ready.stream().filter(one -> !Mark.FRESH.isOn(one.partition)));
      group.consumers.wakeQueueWidePops();
    }
  }

  @Override
  public void clear() {
    atId = NOT_BEGUN;
    List.copyOf(window).forEach(this::endTurn);
    waiting = NONE;
    ready.clear();
  }

  /** Puts a ready cursor into the ready list if it has a turn, and else lets it wait for one. */
  @Override
  protected void offer(GroupCursor cursor) {
    if (cursor.inReady()) {
      return;
    }
    if (isChosen(cursor) || !isOn() || (isPushed(cursor) && admitsEarly())) {
      putLast(cursor);
    } else {
      addWaiting(cursor);
    }
  }

  /** Whether few enough entries of the ready list are early turns, and not of the window. */
  private boolean admitsEarly() {
    int chosenInReady =
        Math.max(0, window.size() - group.readsUnderWay() - group.cursorsAtOpenLimit());
    return ready.size() - chosenInReady
        < Math.ceilDiv(IdlePartitions.of(group.queue).sizes().windowStep(), EARLY_PARTS);
  }

  private void addWaiting(GroupCursor cursor) {
    waiting = waiting.isEmpty() ? new TreeMap<>() : waiting;
    waiting.put(cursor.partition.id, cursor);
  }

  /** Whether a cursor waits for the lap to reach it. */
  public boolean isWaiting(GroupCursor cursor) {
    return cursor.equals(waiting.get(cursor.partition.id));
  }

  void stopWaiting(GroupCursor cursor) {
    if (!waiting.isEmpty()) {
      waiting.remove(cursor.partition.id, cursor);
    }
  }

  /** Gives some waiting cursors a turn before the lap reaches them. */
  void lineUpEarly(Predicate<GroupCursor> chosen) {
    for (var cursor : waiting.values().stream().filter(chosen).toList()) {
      stopWaiting(cursor);
      if (needsTurn(cursor)) {
        putLast(cursor);
        group.consumers.wakeQueueWidePops();
      }
    }
  }

  /** Admits waiting cursors up to an id; false if the lap ends or the window fills before it. */
  boolean advanceTo(long id, int size) {
    long lastId = Math.min(id, endId);
    while (windowSize() < size) {
      var next = waiting.higherEntry(atId);
      if (next == null || next.getKey() > lastId) {
        atId = Math.max(atId, lastId);
        return atId >= id;
      }
      atId = next.getKey();
      var cursor = waiting.remove(atId);
      if (needsTurn(cursor)) {
        addToWindow(cursor);
        cursor.markReady();
      }
    }
    return false;
  }

  private void addToWindow(GroupCursor cursor) {
    window = window.isEmpty() ? new LinkedHashSet<>() : window;
    window.add(cursor);
  }

  /** The cursors of the window, without those that a pop is reading for. */
  public int windowSize() {
    if (window.size() > ready.size() + group.readsUnderWay() + group.cursorsAtOpenLimit()) {
      dropUnserved(); // Some must have left the ready list without being served.
    }
    return Math.max(0, window.size() - group.readsUnderWay());
  }

  /** Ends the turns of the cursors in which a pop has found nothing to deliver. */
  private void dropUnserved() {
    window.stream()
        .filter(one -> !isInLine(one) && !one.isFetching())
        .toList()
        .forEach(this::endTurn);
  }

  /** Ends a cursor's turn, and its claim to an early one. */
  @Override
  public void endTurn(GroupCursor cursor) {
    forgetPush(cursor);
    if (!window.isEmpty()) {
      window.remove(cursor);
    }
  }

  /** Whether pops will soon reach the partitions in which the group has no cursor yet. */
  boolean needsUnread() {
    return group.unreadPartitions() > 0
        && !group.isSeeding()
        && !group.isBeingDeleted()
        && isTurnNear(null);
  }

  /** Whether a cursor must stay in memory: the group's status shows it, or its turn is near. */
  boolean needs(GroupCursor cursor) {
    if (!cursor.hasPending()) {
      return false;
    }
    if (samples.has(cursor)) {
      return true;
    }
    if (group.isSeeding() || group.isBeingDeleted() || cursor.hasOnlyWaiting()) {
      return false;
    }
    long now = group.nowMicros();
    if (cursor.times().isDelayed()
        && (cursor.openCount() == cursor.waitingCount()
            || cursor.times().blockedUntilMicros() > now)) {
      // Neither a new nor an open message can be delivered now, so it stays only if one is near.
      return cursor.times().delayedUntilMicros() <= now + GroupCursor.DUE_LEAD_MICROS;
    }
    return isTurnNear(cursor);
  }

  /** Whether a pop will soon reach a due cursor, or for null the unread partitions. */
  private boolean isTurnNear(GroupCursor cursor) {
    if (cursor != null && cursor.inReady() && keepsPlace(cursor)) {
      return true; // A page-out would be undone at once.
    }
    boolean waitsForLap = cursor == null ? isOn() : isWaiting(cursor);
    return !waitsForLap
        && (group.consumers.hasQueueWidePop()
            // The test above misses a discovery pop that waits at the open limit.
            || (group.cursorsAtOpenLimit() > 0 && group.hasPoppedLately())
            || isSearching());
  }

  /**
   * Whether a cursor in the ready list is near enough to its turn to stay in memory. The groups
   * without a recent pop together keep at most one window there.
   */
  private boolean keepsPlace(GroupCursor cursor) {
    var queue = group.queue;
    int placesMax = IdlePartitions.of(queue).sizes().ready();
    if (group.hasPoppedLately()) {
      int inLine = isChosen(cursor) ? windowSize() : ready.size();
      return inLine <= placesMax && IdlePartitions.of(queue).hasMemoryForPage();
    }
    return isChosen(cursor)
        && queue.filled.subscribers().stream().mapToInt(one -> of(one).windowSize()).sum()
            <= Math.min(WINDOW_MAX, placesMax)
        && !queue.charge.isMemoryShort();
  }

  void pagedOut(GroupCursor cursor) {
    if (isChosen(cursor) && isInLine(cursor)) {
      returnTo(cursor);
    }
    ready.detached(cursor);
  }

  void dropPagedOut() {
    ready.dropDetached();
  }

  /** Moves the lap back to a cursor that is paged out unserved, so that it keeps its turn. */
  private void returnTo(GroupCursor cursor) {
    var behind =
        window.stream()
            .dropWhile(one -> !one.equals(cursor))
            .filter(one -> !one.isFetching() && one.fetched().isEmpty())
            .toList();
    behind.forEach(this::endTurn);
    putBack(behind.stream());
    // A cursor above atId was admitted by the previous lap, so returning to it skips ids.
    hasGap |= cursor.partition.id > atId;
    atId = cursor.partition.id - 1;
  }

  /** Lets cursors of the ready list wait for the lap again. */
  private void putBack(Stream<GroupCursor> cursors) {
    for (var cursor : ready.remove(cursors.filter(one -> !one.isGone()))) {
      forgetPush(cursor);
      addWaiting(cursor);
    }
  }

  @Override
  public void save(StateOutput out) {
    out.number(atId - NOT_BEGUN).number(endId).flag(isExtended);
  }

  @Override
  public void restore(StateInput in) {
    atId = in.number() + NOT_BEGUN;
    endId = in.number();
    isExtended = in.flag();
    hasGap = true;
  }

  @Override
  public void restore(GroupCursor cursor, long filledPartitions, boolean isChosen) {
    super.restore(cursor, filledPartitions, isChosen);
    if (isChosen) {
      addToWindow(cursor);
    }
  }
}

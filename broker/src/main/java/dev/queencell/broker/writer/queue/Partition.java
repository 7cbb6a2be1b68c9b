package dev.queencell.broker.writer.queue;

import dev.queencell.broker.engine.PartitionId;
import dev.queencell.broker.rule.DedupWindow;
import dev.queencell.broker.store.PagedRows;
import dev.queencell.broker.store.PagedRows.Position;
import dev.queencell.broker.store.Rows.Contents;
import dev.queencell.broker.store.Rows.DeferredTotals;
import dev.queencell.broker.store.Segment;
import dev.queencell.broker.store.SegmentReader.Source;
import dev.queencell.broker.writer.clock.Wakeups;
import dev.queencell.platform.Counts;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Collections;
import java.util.List;
import java.util.UUID;
import java.util.function.Predicate;
import java.util.stream.Stream;
import org.roaringbitmap.longlong.Roaring64NavigableMap;

/**
 * A partition in memory: its first and next offsets, its cached messages, and the positions of the
 * consumer groups that read it.
 */
public final class Partition {
  private static final GroupCursor[] NO_CURSORS = {};

  public final Queue queue;
  public final long id;
  public final String name;
  public final long createdAtMicros;

  /** Oldest kept offset and next offset to give; the latter counts messages of the open commit. */
  long firstOffset;

  public long nextOffset;

  /** Messages gathered for the commit that is being filled; null when there are none. */
  private OpenSegment open;

  private DedupWindow window;
  private boolean windowLoading;

  /** The partition is new and has no transaction key yet, so no window has to be read. */
  boolean keyless;

  /** The deduplication window has been read in this term. */
  private boolean windowRead;

  /** The number of commands that keep the deduplication window in memory. */
  private int windowPins;

  /** Rows of {@code dead_letters} that came from here; see {@link #addDeadLetters}. */
  private long deadLetters;

  boolean checkpointDue;

  // The state that IdlePartitions keeps here; its comment defines the first three.
  public boolean hasWork;
  public boolean isFresh;
  public boolean isResident;

  /** The partition has had work more than once, so it stays in memory longer. */
  public boolean recurs;

  /** The partition's row says that it is idle, so a load does not count its backlog as work. */
  public boolean isStoredIdle;

  /** The partition is in a list of candidates for a page-out. */
  public boolean isListedIdle;

  /** The reviews in a row that have found the partition unused. */
  public byte idleReviews;

  /** The row from which the object was built, until it is paged in; else null. */
  PagedRows.Row pagedRow;

  /** The object has left memory, or is a copy of stored rows that is only looked at. */
  boolean isPagedOut;

  /** The open commit will write the partition's row. */
  boolean contentsChanged;

  /** Rows below {@link #firstOffset} may still be in the database. */
  private boolean sweepDue;

  /** Old segments stay because a group has not completed them. */
  private boolean waitsForGroup;

  /**
   * When a group last took or completed something, seconds since the epoch; 0 for unknown.
   * Retention sets a later time to postpone the partition's cleanup.
   */
  private int usedAtSeconds;

  /** The stored segments, saturating at the largest integer, and their packed size. */
  int segmentCount;

  long retainedBytes;

  /** A lower bound on the oldest kept message's time, and the time of the newest message. */
  long oldestAtMicros;

  long newestAtMicros;

  /** No message falls due by its own delay after this time; 0 without such messages. */
  long lastDueMicros;

  /** The last due time that the partition's row is known to cover, in minutes since the epoch. */
  int storedDueMinutes;

  /** When retention next checks the partition, in broker time; or null. */
  private Wakeups.Wakeup<Partition> due;

  /** The partition's number and neighbours among the {@link FilledPartitions}; 0 outside. */
  long filledAs;

  Partition filledBefore;
  Partition filledAfter;

  private GroupCursor[] cursors = NO_CURSORS;

  /** Cached segments by offset, with gaps. Most partitions have none, and share the empty list. */
  private List<Segment> cached = Collections.emptyList();

  public Partition(Queue queue, long id, String name, long createdAtMicros, Contents contents) {
    this.queue = queue;
    this.id = id;
    this.name = name;
    this.createdAtMicros = createdAtMicros;
    this.firstOffset = contents.firstOffset();
    this.nextOffset = contents.nextOffset();
    this.segmentCount = contents.segments();
    this.retainedBytes = contents.bytes();
    this.oldestAtMicros = contents.oldestAtMicros();
    this.newestAtMicros = contents.newestAtMicros();
    this.sweepDue = contents.sweepDue();
  }

  /** The values for the partition's row; valid only while no segment is open. */
  public Contents contents() {
    return new Contents(
        firstOffset,
        nextOffset,
        segmentCount,
        retainedBytes,
        oldestAtMicros,
        newestAtMicros,
        sweepDue);
  }

  /** The segment that gathers the open commit's messages; the first message opens it. */
  public OpenSegment openSegment(OpenCommit commit) {
    if (open == null) {
      open = new OpenSegment(nextOffset);
      commit.opened.add(this);
    }
    return open;
  }

  /** Counts a message that the open segment has got. */
  public void appended(OpenCommit commit) {
    nextOffset++;
    queue.size.grew();
    commit.messagesAppended++;
  }

  /** Takes the open segment away, to seal it. */
  public OpenSegment closeSegment() {
    var closed = open;
    open = null;
    return closed;
  }

  /** Counts a sealed segment in the partition's size and times. */
  public void sealed(long createdAt, int packedBytes) {
    if (segmentCount == 0) {
      oldestAtMicros = createdAt;
    }
    newestAtMicros = createdAt;
    segmentCount = Math.max(segmentCount, segmentCount + 1);
    retainedBytes += packedBytes;
    queue.filled.follow(this);
  }

  /** When a delayed message is next due, or a deferred one expires; 0 for never. */
  public long backlogDueMicros(long nowMicros) {
    long first = Long.MAX_VALUE;
    for (var cursor : cursors) {
      long due = cursor.delayedUntilMicros();
      first = due > nowMicros ? Math.min(first, due) : first;
      first = Math.min(first, cursor.nextDueOrExpiryMicros());
    }
    return first == Long.MAX_VALUE ? 0 : first;
  }

  /** Drops the oldest segment, which ends before an offset. Its row stays until a sweep. */
  public void expireSegment(long end, long bytes) {
    segmentCount = Counts.add(segmentCount, -1, "segments of a partition");
    retainedBytes = Counts.add(retainedBytes, -bytes, "retained bytes of a partition");
    startAt(end);
  }

  /** Takes a better lower bound on the oldest kept message's time. */
  public void oldestIsSince(long micros) {
    oldestAtMicros = micros;
  }

  /** Drops all segments. Their rows stay until a sweep. */
  public void purge(long nowMicros) {
    usedAt(nowMicros);
    segmentCount = 0;
    retainedBytes = 0;
    startAt(nextOffset);
    uncacheBelow(firstOffset);
  }

  /** Notes that the rows of all dropped segments are deleted. */
  public void swept() {
    sweepDue = false;
  }

  /** Replaces retention's wakeup, which may be null, without cancelling the former one. */
  public void scheduleRetention(Wakeups.Wakeup<Partition> wakeup) {
    due = wakeup;
  }

  /** Notes that old segments stay until a group completes them. */
  public void waitForGroup() {
    waitsForGroup = true;
  }

  public void endWaitForGroup() {
    waitsForGroup = false;
  }

  /** Restores what an unloading has saved beside the partition's row. */
  public void restore(StateInput in) {
    usedAtSeconds = in.integer();
    lastDueMicros = in.number();
    waitsForGroup = in.flag();
  }

  /** Marks a new object as the copy of a paged-out row. */
  public void readAsPagedOut(PagedRows.Row row, long lastDue, long usedMicros, long letters) {
    isPagedOut = true;
    pagedRow = row;
    lastDueMicros = lastDue;
    usedAt(usedMicros);
    deadLetters = letters;
  }

  private void startAt(long offset) {
    sweepDue = true;
    firstOffset = offset;
    if (offset == nextOffset) {
      lastDueMicros = Math.min(lastDueMicros, newestAtMicros);
    }
    queue.filled.follow(this);
  }

  /** Whether the partition holds sealed messages. */
  public boolean isFilled() {
    return filledAs != 0;
  }

  public boolean isLeased(Predicate<Group> by) {
    for (var cursor : cursors) {
      if (cursor.processing() > 0 && by.test(cursor.group)) {
        return true;
      }
    }
    return false;
  }

  /** See {@code IdlePartitions}. */
  public boolean hasWork() {
    return hasWork;
  }

  /** See {@code IdlePartitions}. */
  public boolean isFresh() {
    return isFresh;
  }

  /** Whether some subscriber stands at the partition's beginning without a cursor. */
  public boolean isUnread() {
    int without = queue.filled.subscribers().size();
    for (var cursor : cursors) {
      without -= cursor.group.subscribes() ? 1 : 0;
    }
    return without > 0;
  }

  /** The groups that read the partition: those with a cursor here, and all subscribers. */
  public List<Group> readers() {
    var readers = new ArrayList<>(queue.filled.subscribers());
    for (var cursor : cursors) {
      if (!cursor.group.subscribes()) {
        readers.add(cursor.group);
      }
    }
    return readers;
  }

  /** Whether a group pops the partition by name. Only its cursor makes retention wait for it. */
  public boolean isReadByName() {
    return Stream.of(cursors).anyMatch(cursor -> !cursor.group.subscribes());
  }

  /** Sets the time from which the partition's cleanup counts. */
  public void usedAt(long micros) {
    usedAtSeconds = (int) Math.min(Integer.MAX_VALUE, micros / 1_000_000);
  }

  /** Changes the dead-letter counts of the partition and its queue. */
  public void addDeadLetters(long more) {
    deadLetters += more;
    queue.deadLetters.addAndGet(more);
  }

  /** What the partition counts towards its tenant's storage. */
  public long storedBytes() {
    return retainedBytes
        + queue.storedSize().overheadBytes(segmentCount, sealedEnd() - firstOffset, spanMicros());
  }

  /** The time between the oldest and the newest stored message. */
  public long spanMicros() {
    return segmentCount == 0 ? 0 : newestAtMicros - oldestAtMicros;
  }

  /** The messages behind the slowest cursor; all stored ones where no group reads. */
  public long pending() {
    long pending = cursors.length == 0 || isUnread() ? nextOffset - firstOffset : 0;
    for (var cursor : cursors) {
      pending = Math.max(pending, cursor.pending());
    }
    return pending;
  }

  /** The messages that a group has yet to complete; 0 if it does not read the partition. */
  public long pendingFor(Group group) {
    var cursor = cursor(group);
    if (cursor != null) {
      return cursor.pending();
    }
    return group.subscribes() ? nextOffset - firstOffset : 0;
  }

  /** Whether a group has pending messages here that are not known to be delayed. */
  public boolean hasDueFor(Group group) {
    var cursor = cursor(group);
    return cursor == null ? pendingFor(group) > 0 : cursor.hasDue();
  }

  /** Whether the partition is empty, or has readers that have all completed all its messages. */
  public boolean isFinished() {
    for (var cursor : cursors) {
      boolean isBeingPlaced = cursor.revision == 0 && (cursor.fetching || cursor.group.isSeeding());
      if (cursor.hasPending() || (isBeingPlaced && firstOffset < nextOffset)) {
        return false;
      }
    }
    return firstOffset == nextOffset || (cursors.length > 0 && !isUnread());
  }

  /** The time of the last message, or else of the partition's creation. */
  public long writtenMicros() {
    return Math.max(createdAtMicros, newestAtMicros);
  }

  /** Where the partition stands in the order of last writes. */
  public Position position() {
    return new Position(writtenMicros(), name);
  }

  public boolean isAfter(Position other) {
    return writtenMicros() >= other.micros() && position().compareTo(other) > 0;
  }

  /**
   * Changes cursors without postponing the partition's cleanup. A subscription or a seek of the
   * whole queue does so, because the cleanup must not depend on which partitions are paged out.
   */
  public void withoutUse(Runnable change) {
    int before = usedAtSeconds;
    change.run();
    usedAtSeconds = before;
  }

  /** The time of the last write, purge or change of a cursor; see {@link #withoutUse}. */
  public long usedMicros() {
    return Math.max(writtenMicros(), usedAtSeconds * 1_000_000L);
  }

  /** The part of {@link #storedBytes} that every group has completed, by the number of messages. */
  public long completedBytes() {
    return completedBytes(storedBytes(), nextOffset - firstOffset, pending());
  }

  /** The completed part of the bytes of some stored messages, of which some are pending. */
  public static long completedBytes(long bytes, long stored, long pending) {
    return pending >= stored ? 0 : Math.round(bytes * (1 - (double) pending / stored));
  }

  /** The offset after the last sealed message; an open segment does not count. */
  public long sealedEnd() {
    return open == null ? nextOffset : Math.max(firstOffset, open.base);
  }

  /** The table slots that may hold the partition's segments. */
  public Source source() {
    return new Source(id, queue.slots);
  }

  /** The table slots that may hold the partition's transaction keys. */
  public Source keySource() {
    return new Source(id, queue.hashSlots);
  }

  /** Whether the partition is empty, and no lease, read or commit needs it. */
  public boolean isIdle(long nowMicros) {
    if (firstOffset < nextOffset || sweepDue || windowLoading || windowPins > 0) {
      return false;
    }
    return Stream.of(cursors).allMatch(one -> one.isIdle(nowMicros) && !one.fetching && !one.dirty);
  }

  /** Whether a commit, a sweep, deduplication or a cursor prevents a page-out. */
  public boolean needsMemory() {
    return open != null
        || contentsChanged
        || sweepDue
        || windowLoading
        || windowPins > 0
        || Stream.of(cursors).anyMatch(GroupCursor::needsMemory);
  }

  public UUID uuid() {
    return new PartitionId(queue.id, id).toUuid();
  }

  /** The cursor of a group; null without one, see {@link FilledPartitions}. */
  public GroupCursor cursor(Group group) {
    int at = cursorsBefore(group);
    return at < cursors.length && cursors[at].group == group ? cursors[at] : null;
  }

  public GroupCursor cursor(String groupName) {
    var group = queue.groups.get(groupName);
    return group == null ? null : cursor(group);
  }

  public GroupCursor addCursor(GroupCursor cursor) {
    int at = cursorsBefore(cursor.group);
    var grown = Arrays.copyOf(cursors, cursors.length + 1);
    System.arraycopy(cursors, at, grown, at + 1, cursors.length - at);
    grown[at] = cursor;
    cursors = grown;
    if (!isPagedOut) {
      queue.charge.addCursors(cursor.group, 1);
      cursor.group.list(cursor);
    }
    if (isFilled() && cursor.group.subscribes()) {
      FilledPartitions.removeUnread(cursor.group, this);
    }
    return grown[at];
  }

  /** Cursors stand in the order of their groups' ids, so that a search among thousands is short. */
  private int cursorsBefore(Group group) {
    int low = 0;
    int high = cursors.length;
    while (low < high) {
      int middle = (low + high) >>> 1;
      if (cursors[middle].group.id < group.id) {
        low = middle + 1;
      } else {
        high = middle;
      }
    }
    return low;
  }

  public void removeCursor(GroupCursor cursor) {
    cursor.gone = true;
    cursors = Arrays.stream(cursors).filter(c -> !c.equals(cursor)).toArray(GroupCursor[]::new);
    queue.charge.addCursors(cursor.group, -1);
    cursor.group.unlist(cursor);
  }

  public GroupCursor[] cursors() {
    return cursors;
  }

  /** The cached segment that holds an offset, or null. */
  public Segment cachedAt(long offset) {
    int at = indexBefore(offset + 1);
    if (at < 0) {
      return null;
    }
    var segment = cached.get(at);
    return offset < segment.end() ? segment : null;
  }

  /** The id of a message whose segment is open or cached; null when it must be read. */
  public UUID idInMemory(long offset) {
    if (open != null && offset >= open.base) {
      return open.idAt(offset);
    }
    var segment = cachedAt(offset);
    return segment == null ? null : segment.frameAt(offset).id();
  }

  /** Caches a segment; false when it is cached already. */
  boolean cache(Segment segment) {
    int at = indexBefore(segment.base() + 1);
    if (at >= 0 && cached.get(at).base() == segment.base()) {
      return false;
    }
    if (cached.isEmpty()) {
      cached = new ArrayList<>(1);
    }
    cached.add(at + 1, segment);
    return true;
  }

  void uncache(Segment segment) {
    int at = indexBefore(segment.base() + 1);
    if (at >= 0 && cached.get(at).base() == segment.base()) {
      cached.remove(at);
      letGoIfEmpty();
    }
  }

  /** Forgets cached segments that lie below an offset. */
  public void uncacheBelow(long offset) {
    cached.removeIf(segment -> segment.end() <= offset);
    letGoIfEmpty();
  }

  private void letGoIfEmpty() {
    if (cached.isEmpty()) {
      cached = Collections.emptyList();
    }
  }

  /** Index of the last cached segment whose base is below {@code offset}; -1 for none. */
  private int indexBefore(long offset) {
    int low = 0;
    int high = cached.size() - 1;
    // Most reads want the newest segment, and a binary search would miss the CPU's cache.
    if (high > 0 && cached.get(high).base() < offset) {
      return high;
    }
    while (low <= high) {
      int middle = (low + high) >>> 1;
      if (cached.get(middle).base() < offset) {
        low = middle + 1;
      } else {
        high = middle - 1;
      }
    }
    return high;
  }

  /** The messages that are stored: in segments, or only as the copies of stragglers. */
  public long retained() {
    return nextOffset - firstOffset + outliving();
  }

  /** The open messages whose segments are gone. */
  private long outliving() {
    if (firstOffset == 0 || (pagedRow == null ? queue.copyBytes : openCount()) == 0) {
      return 0;
    }
    var copied = new Roaring64NavigableMap(false, false);
    for (var cursor : cursors) {
      cursor.addCopiedOffsets(copied);
    }
    return copied.rankLong(firstOffset - 1);
  }

  /** What the deferred messages of all groups count towards the storage quota. */
  public long deferredBytes() {
    return Stream.of(cursors).mapToLong(GroupCursor::deferredBytes).sum();
  }

  /** The open messages of all groups. */
  public long openCount() {
    return Stream.of(cursors).mapToLong(GroupCursor::openCount).sum();
  }

  /** Whether a paged-out partition that was read without its cursors may have stored messages. */
  public boolean mayRetain() {
    return retained() > 0
        || (pagedRow != null
            && pagedRow.deferred().outliving() > 0
            && queue.pagedOut.totals().outliving() > 0);
  }

  /** The deferred messages of a partition that is about to be paged out. */
  DeferredTotals deferredTotals() {
    return openCount() == 0
        ? DeferredTotals.NONE
        : new DeferredTotals((int) openCount(), deferredBytes(), (int) outliving());
  }

  // Deduplication.

  /** Takes a window into memory. A partition that has had one may have transaction keys. */
  public void admitWindow(DedupWindow admitted) {
    window = admitted;
    keyless = false;
  }

  public void dropWindow() {
    window = null;
  }

  /** Keeps the window in memory for a command, until {@link #unpinWindow}. */
  public void pinWindow() {
    windowPins++;
  }

  public void unpinWindow() {
    windowPins = Counts.add(windowPins, -1, "pins of a deduplication window");
  }

  /** Notes whether commands wait for a read of transaction keys. */
  public void awaitKeys(boolean isAwaited) {
    windowLoading = isAwaited;
  }

  /** Notes that a read of the window begins; true if it is the first in this term. */
  public boolean beginWindowRead() {
    boolean isFirst = !windowRead;
    windowRead = true;
    return isFirst;
  }

  // What other packages read.

  public long firstOffset() {
    return firstOffset;
  }

  public long nextOffset() {
    return nextOffset;
  }

  public OpenSegment open() {
    return open;
  }

  public DedupWindow window() {
    return window;
  }

  public boolean windowLoading() {
    return windowLoading;
  }

  public boolean keyless() {
    return keyless;
  }

  public int windowPins() {
    return windowPins;
  }

  public long deadLetters() {
    return deadLetters;
  }

  public PagedRows.Row pagedRow() {
    return pagedRow;
  }

  public boolean isPagedOut() {
    return isPagedOut;
  }

  public boolean sweepDue() {
    return sweepDue;
  }

  public boolean waitsForGroup() {
    return waitsForGroup;
  }

  public int usedAtSeconds() {
    return usedAtSeconds;
  }

  public int segmentCount() {
    return segmentCount;
  }

  public long retainedBytes() {
    return retainedBytes;
  }

  public long oldestAtMicros() {
    return oldestAtMicros;
  }

  public long newestAtMicros() {
    return newestAtMicros;
  }

  public long lastDueMicros() {
    return lastDueMicros;
  }

  public Wakeups.Wakeup<Partition> due() {
    return due;
  }
}

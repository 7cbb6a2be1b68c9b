package dev.queencell.broker.writer.queue;

import dev.queencell.broker.engine.PartitionId;
import dev.queencell.broker.storage.Rows.Contents;
import dev.queencell.broker.storage.Rows.PartitionRow;
import dev.queencell.broker.storage.Segment;
import dev.queencell.broker.storage.SegmentReader.Source;
import dev.queencell.platform.Counts;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Collections;
import java.util.List;
import java.util.UUID;
import java.util.stream.Stream;
import org.roaringbitmap.longlong.Roaring64NavigableMap;

/**
 * A partition in memory: its first and next offsets, its cached messages, and the cursors of the
 * consumer groups that read it.
 *
 * <p>An append calls {@link #openSegment} and {@link #appended}; the closing commit calls {@link
 * #closeSegment} and {@link #countSealed}. Retention drops segments from the front, and deletes
 * their rows in a later <em>sweep</em>. An empty partition that stays unused is deleted (its
 * <em>cleanup</em>).
 *
 * <p>Deduplication, retention and the queue's {@link Activity} each keep their state here in one
 * field that only they can read. A queue may have millions of partitions, so none of those costs an
 * object before it is needed.
 */
public class Partition extends FilledPartitions.Entry {
  /** The state of a feature in a partition, which only that feature can read. */
  public interface Part {}

  /** Stands for a part of a newly created partition, for which the database has nothing. */
  public static final Part NOTHING_STORED = new Part() {};

  /** Whether the object is in its queue, and whether its row is up to date. */
  enum State {
    CURRENT,
    /** The row lags the segments, so the {@link OpenCommit} lists the object for a checkpoint. */
    CHECKPOINT_DUE,
    /** Not in its queue: it has left memory, or is a copy of rows to be looked at. */
    DETACHED
  }

  private static final GroupCursor[] NO_CURSORS = {};

  public final Queue queue;
  public final long id;
  public final String name;
  public final long createdAtMicros;

  long firstOffset; // The oldest offset that is kept.

  long nextOffset; // The next offset to give; counts the open commit's messages too.

  /** The messages of the open commit; null when there are none. */
  private OpenSegment open;

  private long deadLetters; // How many stored ones came from this partition.

  State state = State.CURRENT;

  /** Rows below firstOffset may still await their sweep. */
  private boolean hasExpiredRows;

  /** When a cursor last changed; 0 for unknown. Retention may raise it to postpone the cleanup. */
  private int usedAtSeconds;

  /** The stored segments; stops at the largest integer. */
  int segmentCount;

  /** Their size as stored, which may be compressed. */
  long retainedBytes;

  /** A lower bound on the oldest kept message's time. */
  long oldestAtMicros;

  long newestAtMicros;

  /** No delayed message falls due after this; 0 for none. See DueTimes. */
  long lastDueMicros;

  /** The {@code lastDueMicros} that the row is known to have, in minutes since the epoch. */
  int storedDueMinutes;

  private GroupCursor[] cursors = NO_CURSORS;

  /** Cached segments by offset, with gaps. Most partitions have none, and share the empty list. */
  private List<Segment> cached = Collections.emptyList();

  // The parts of the features.
  private Part dedupPart;
  private Part retentionPart;
  private short activityBits;

  public Partition(Queue queue, PartitionRow row, Contents contents) {
    this.queue = queue;
    this.id = row.id();
    this.name = row.name();
    this.createdAtMicros = row.createdAtMicros();
    this.firstOffset = contents.firstOffset();
    this.nextOffset = contents.nextOffset();
    this.segmentCount = contents.segments();
    this.retainedBytes = contents.bytes();
    this.oldestAtMicros = contents.oldestAtMicros();
    this.newestAtMicros = contents.newestAtMicros();
    this.hasExpiredRows = contents.sweepDue();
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
        hasExpiredRows);
  }

  /** The segment that gathers the open commit's messages; the first message opens it. */
  public OpenSegment openSegment(OpenCommit commit) {
    if (open == null) {
      open = new OpenSegment(nextOffset);
      commit.appendedTo.add(this);
    }
    return open;
  }

  public void appended(OpenCommit commit) {
    nextOffset++;
    queue.size.countAppended();
    commit.messagesAppended++;
  }

  public OpenSegment closeSegment() {
    var closed = open;
    open = null;
    return closed;
  }

  public void countSealed(long createdAt, int packedBytes) {
    if (segmentCount == 0) {
      oldestAtMicros = createdAt;
    }
    newestAtMicros = createdAt;
    segmentCount = Math.max(segmentCount, segmentCount + 1); // Does not overflow.
    retainedBytes += packedBytes;
    queue.filled.relist(this);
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
    countCleanupFrom(nowMicros);
    segmentCount = 0;
    retainedBytes = 0;
    startAt(nextOffset);
    uncacheBelow(firstOffset);
  }

  public void swept() {
    hasExpiredRows = false;
  }

  /** Restores what an unloading has saved beside the partition's row. */
  public void restore(StateInput in) {
    usedAtSeconds = in.integer();
    lastDueMicros = in.number();
  }

  protected final void becomeDetachedCopy(long lastDue, long usedMicros, long letters) {
    state = State.DETACHED;
    lastDueMicros = lastDue;
    countCleanupFrom(usedMicros);
    deadLetters = letters;
  }

  private void startAt(long offset) {
    hasExpiredRows = true;
    firstOffset = offset;
    if (offset == nextOffset) {
      lastDueMicros = Math.min(lastDueMicros, newestAtMicros); // It is empty, so no delay runs.
    }
    queue.filled.relist(this);
  }

  /** The messages in segments, also in the open one; not those that survive only as copies. */
  public long messagesInLog() {
    return nextOffset - firstOffset;
  }

  public boolean isLogEmpty() {
    return firstOffset >= nextOffset;
  }

  /** Whether the partition holds sealed messages. */
  public boolean isFilled() {
    return filledAs != 0;
  }

  public boolean isInQueue() {
    return equals(queue.partitionsById.get(id));
  }

  /** Whether some subscriber stands at the partition's beginning without a cursor. */
  public boolean hasSubscriberWithoutCursor() {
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

  /** Whether a group without a subscription has a cursor here, its only claim on the partition. */
  public boolean isReadByName() {
    return Stream.of(cursors).anyMatch(cursor -> !cursor.group.subscribes());
  }

  public void countCleanupFrom(long micros) {
    usedAtSeconds = (int) Math.min(Integer.MAX_VALUE, micros / 1_000_000);
  }

  public void addDeadLetters(long more) {
    deadLetters += more;
    queue.deadLetters.addAndGet(more);
  }

  /** What the partition counts towards its tenant's storage, with estimates for rows and keys. */
  public long storedBytes() {
    return retainedBytes
        + queue.storedSize().overheadBytes(segmentCount, sealedEnd() - firstOffset, spanMicros());
  }

  /** The time between the oldest and the newest message; no relation to a leased span. */
  public long spanMicros() {
    return segmentCount == 0 ? 0 : newestAtMicros - oldestAtMicros;
  }

  /** The messages behind the slowest cursor; all stored ones where no group reads. */
  public long pending() {
    long pending = cursors.length == 0 || hasSubscriberWithoutCursor() ? messagesInLog() : 0;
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
    return group.subscribes() ? messagesInLog() : 0;
  }

  /** Whether the partition is empty, or has readers that have all completed all its messages. */
  public boolean isFinished() {
    for (var cursor : cursors) {
      // A cursor without a row, whose start is being read, only seems to have nothing pending.
      boolean isBeingPlaced = cursor.revision == 0 && (cursor.fetching || cursor.group.isSeeding());
      if (cursor.hasPending() || (isBeingPlaced && !isLogEmpty())) {
        return false;
      }
    }
    return isLogEmpty() || (cursors.length > 0 && !hasSubscriberWithoutCursor());
  }

  /** The time of the last message, or else of the partition's creation. */
  public long writtenMicros() {
    return Math.max(createdAtMicros, newestAtMicros);
  }

  /** Whether a group has pending messages here that are not known to be delayed. */
  public boolean hasDueFor(Group group) {
    var cursor = cursor(group);
    return cursor == null ? pendingFor(group) > 0 : cursor.times().hasDue();
  }

  /**
   * Changes cursors without postponing the partition's cleanup. A subscription or a seek of the
   * whole queue does so, because the cleanup must not depend on which partitions are in memory.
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
    return completedBytes(storedBytes(), messagesInLog(), pending());
  }

  /** The completed part of the bytes of some stored messages, of which some are pending. */
  public static long completedBytes(long bytes, long stored, long pending) {
    return pending >= stored ? 0 : Math.round(bytes * (1 - (double) pending / stored));
  }

  /** The offset after the last sealed message; an open segment does not count. */
  public long sealedEnd() {
    return open == null ? nextOffset : Math.max(firstOffset, open.base);
  }

  /** Where to read the partition's segments: its id, and the tables that may hold them. */
  public Source segmentSource() {
    return new Source(id, queue.slots);
  }

  /** The same for the keys by which its messages are deduplicated. */
  public Source keySource() {
    return new Source(id, queue.hashSlots);
  }

  /** Whether the partition is empty, and no lease, read or commit needs it. */
  public boolean isIdle(long nowMicros) {
    if (!isLogEmpty() || hasExpiredRows) {
      return false;
    }
    return Stream.of(cursors).allMatch(one -> one.isIdle(nowMicros) && !one.fetching && !one.dirty);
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
    if (!isDetached()) { // A detached object takes no charge, and its groups don't list it.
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

  public void replaceCursor(GroupCursor old, GroupCursor next) {
    old.gone = true;
    cursors = cursors.clone(); // A caller may be going through the old array.
    cursors[cursorsBefore(old.group)] = next;
    old.group.unlist(old);
    next.group.list(next);
  }

  public GroupCursor[] cursors() {
    return cursors;
  }

  /** The cached segment that holds an offset, or null. */
  public Segment cachedAt(long offset) {
    int at = indexBefore(offset + 1);
    return at >= 0 && offset < cached.get(at).end() ? cached.get(at) : null;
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

  /** The messages that are stored: in segments, or only as the copies of open messages. */
  public long retained() {
    return messagesInLog() + outliving();
  }

  /** The open messages whose segments are gone; one that several groups have counts once. */
  public long outliving() {
    if (firstOffset == 0 || (isDetached() ? openCount() : queue.copyBytes) == 0) {
      return 0; // Nothing is deleted, or nothing has a copy; copyBytes omits detached partitions.
    }
    var copied = new Roaring64NavigableMap(false, false);
    for (var cursor : cursors) {
      cursor.addCopiedOffsets(copied);
    }
    return copied.rankLong(firstOffset - 1);
  }

  /** What the deferred messages of all groups count towards the storage quota. */
  public long deferredBytes() {
    return Stream.of(cursors).mapToLong(cursor -> cursor.stored().deferredBytes()).sum();
  }

  public long openCount() {
    return Stream.of(cursors).mapToLong(GroupCursor::openCount).sum();
  }

  // What other packages read.

  public long firstOffset() {
    return firstOffset;
  }

  public long nextOffset() {
    return nextOffset;
  }

  public boolean hasOpenSegment() {
    return open != null;
  }

  public OpenSegment open() {
    return open;
  }

  public long deadLetters() {
    return deadLetters;
  }

  public boolean isDetached() {
    return state == State.DETACHED;
  }

  public boolean hasExpiredRows() {
    return hasExpiredRows;
  }

  public int usedAtSeconds() {
    return usedAtSeconds;
  }

  public int segmentCount() {
    return segmentCount;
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

  public Part dedupPart() {
    return dedupPart;
  }

  public void setDedupPart(Part part) {
    dedupPart = part;
  }

  public Part retentionPart() {
    return retentionPart;
  }

  public void setRetentionPart(Part part) {
    retentionPart = part;
  }

  public short activityBits() {
    return activityBits;
  }

  public void setActivityBits(short bits) {
    activityBits = bits;
  }
}

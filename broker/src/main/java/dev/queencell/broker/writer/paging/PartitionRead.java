package dev.queencell.broker.writer.paging;

import dev.queencell.broker.storage.PagedRows;
import dev.queencell.broker.storage.Rows.Contents;
import dev.queencell.broker.storage.Rows.CursorRow;
import dev.queencell.broker.storage.Rows.OpenRow;
import dev.queencell.broker.storage.Rows.RateRow;
import dev.queencell.broker.storage.Rows.RetryRow;
import dev.queencell.broker.storage.ScatteredRead;
import dev.queencell.broker.storage.Segment;
import dev.queencell.broker.storage.SegmentReader.Source;
import dev.queencell.broker.storage.SlotRange;
import dev.queencell.broker.storage.journal.Storage;
import dev.queencell.broker.writer.delivery.Cursors;
import dev.queencell.broker.writer.paging.PagedGroup.Placement;
import dev.queencell.broker.writer.queue.ColdReader;
import dev.queencell.broker.writer.queue.Group;
import dev.queencell.broker.writer.queue.GroupCursor;
import dev.queencell.broker.writer.queue.OpenCommit;
import dev.queencell.broker.writer.queue.Partition;
import dev.queencell.broker.writer.queue.Queue;
import dev.queencell.broker.writer.queue.Seek;
import java.sql.SQLException;
import java.util.ArrayList;
import java.util.Collection;
import java.util.HashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.function.Predicate;
import java.util.stream.Collectors;
import java.util.stream.LongStream;

/**
 * One database read of some partitions of a queue, which turns their rows into {@link Partition}
 * objects with the cursors of their consumer groups. It passes between two threads:
 *
 * <ol>
 *   <li>The writer thread {@linkplain #begin begins} it, and so notes what the reader needs to know
 *       of the queue.
 *   <li>On the reader thread, the caller's query adds the partitions' rows to {@link #rows}, and
 *       {@link #readDetails} reads what belongs to them.
 *   <li>The writer thread {@linkplain #build builds} the objects. The caller may page them in.
 * </ol>
 *
 * <p>The rows are as old as their partition's page-out. A purge, subscription or seek of the whole
 * queue since then has changed no row, and is only recorded in the {@link PagedQueue}, under a
 * later epoch. Building applies those changes, so the objects are as if they had never left memory.
 */
final class PartitionRead {
  /** The most rows of open messages in one read. A partition with more is not paged out. */
  static final int DEFERRED_ROWS_MAX = OpenCommit.OPEN_MESSAGES_MAX;

  final Queue queue;

  /** The rows of the partitions that the caller's query has found, in the query's order. */
  final List<PagedRows.Row> rows = new ArrayList<>();

  /** The rows that were cut off the end of {@link #rows}, to keep {@link #DEFERRED_ROWS_MAX}. */
  final List<PagedRows.Row> leftOut = new ArrayList<>(0);

  private final PagedQueue paged;
  private final Map<Long, Group> groupsById = new HashMap<>();

  /** The groups with a placement, which may give them a cursor without a row. */
  private final List<Group> groupsWithPlacements = new ArrayList<>(0);

  private final boolean readsCursors;
  private final boolean countsDeadLetters;
  private final Map<CursorId, CursorRow> cursorRows = new HashMap<>();

  private final Map<Long, List<Group>> groupsByPartition = new HashMap<>(); // With a cursor row.

  /** The recent deliveries of the cursors under a {@code partitionRate}, a limit on their rate. */
  private final Map<CursorId, RateRow> rates = new HashMap<>();

  /** The backoffs and expiry counts of the cursors that lease spans. */
  private final Map<CursorId, RetryRow> retries = new HashMap<>();

  private final Map<CursorId, List<OpenRow>> openRows = new HashMap<>();

  private Map<Long, Long> deadLetters = Map.of(); // Their number, by partition id.

  /** By a placement's start time and a partition's id, the first offset written since. */
  private final Map<Long, Map<Long, Long>> offsetsByStartTime = new HashMap<>();

  /** For each time that some placement starts from, the epoch of the last such placement. */
  private final Map<Long, Long> lastEpochByStartTime = new HashMap<>();

  private record CursorId(long partitionId, long groupId) {}

  PartitionRead(Queue queue, boolean withCursors) {
    this.queue = queue;
    paged = PagedQueue.of(queue);
    readsCursors = withCursors && !queue.groups.isEmpty();
    countsDeadLetters = withCursors && queue.deadLetters.get() > 0;
    paged.groups.forEach((group, own) -> {
      groupsById.put(group.id, group);
      if (!own.placements.isEmpty()) {
        groupsWithPlacements.add(group);
      }
      own.placements.forEach(
          one -> lastEpochByStartTime.merge(one.sinceMicros(), one.epoch(), Math::max));
    });
  }

  /** Begins a queue's one read. Without cursors, it reads only the partitions' own rows. */
  static PartitionRead begin(Queue queue, boolean withCursors) {
    var reads = PagedQueue.of(queue).reads;
    reads.isUnderWay = true;
    reads.isDiscarded = false;
    return new PartitionRead(queue, withCursors);
  }

  /** How many searches for the offset at a start time one partition of this read may need. */
  int searchesMax() {
    return (int)
        lastEpochByStartTime.keySet().stream()
            .filter(since -> since > 0 && since < Long.MAX_VALUE) // The two ends need no search.
            .count();
  }

  /**
   * Reads for a scan that needs only totals, on the reader's thread. PostgreSQL adds up the
   * partitions of a range whose backlog follows from their own row. The others need their cursors,
   * and are read into {@link #rows}; if they are too many for one read, the range shrinks.
   */
  PagedRows.Sum sum(Storage.Reader stored, PagedRows.Scan scan, int pageSize) throws SQLException {
    var sum = stored.paged().sum(scan);
    if (sum.otherIds().size() > pageSize) {
      return sum(stored, scan.limit(pageSize), pageSize); // A range of one page can't have more.
    }
    if (!sum.otherIds().isEmpty()) {
      rows.addAll(
          stored.paged().numbered(sum.otherIds().stream().mapToLong(Long::longValue).toArray()));
      int fitting = countFittingRows();
      if (fitting < rows.size()) {
        rows.clear();
        return sum(stored, scan.limit(fitting), pageSize);
      }
      readDetails(stored);
    }
    return sum;
  }

  /** How many of the first {@link #rows} fit {@link #DEFERRED_ROWS_MAX}; at least one. */
  private int countFittingRows() {
    int messages = 0;
    for (int i = 0; i < rows.size() && readsCursors; i++) {
      messages += rows.get(i).deferred().rows();
      if (i > 0 && messages > DEFERRED_ROWS_MAX) {
        return i;
      }
    }
    return rows.size();
  }

  /**
   * Reads what belongs to the paged-out ones among the {@link #rows}, on the reader's thread:
   * counts of dead letters, cursors, open messages, and the offsets at which placements start.
   */
  PartitionRead readDetails(Storage.Reader stored) throws SQLException {
    var excess = rows.subList(countFittingRows(), rows.size());
    leftOut.addAll(excess);
    excess.clear();
    var ids = pagedOutIds(_ -> true);
    if (ids.length > 0 && countsDeadLetters) {
      deadLetters = stored.paged().deadLetters(queue.id, ids);
    }
    if (ids.length > 0 && readsCursors) {
      stored
          .paged()
          .cursors(
              ids,
              this::addCursorRow,
              row -> rates.put(new CursorId(row.partitionId(), row.groupId()), row),
              row -> retries.put(new CursorId(row.partitionId(), row.groupId()), row));
      var withOpenRows = pagedOutIds(row -> row.deferred().rows() > 0);
      if (withOpenRows.length > 0) {
        var groupIds = groupsById.keySet().stream().mapToLong(Long::longValue).toArray();
        stored.paged().openMessages(withOpenRows, groupIds, this::addOpenRow);
      }
      for (var placed : lastEpochByStartTime.entrySet()) {
        long since = placed.getKey();
        // Only a partition with messages on both sides of that time needs a search for the offset.
        var straddling =
            pagedOutIds(row ->
                row.epoch() < placed.getValue()
                    && row.contents().oldestAtMicros() < since
                    && since <= row.contents().newestAtMicros());
        if (straddling.length > 0) {
          offsetsByStartTime.put(since, stored.segments().firstOffsetsSince(straddling, since));
        }
      }
    }
    return this;
  }

  /**
   * Reads ahead, by partition id, the segments that a group is about to pop, in those of the {@link
   * #rows} where it has only a few small messages left. Otherwise each pop of a few partitions
   * would start a read of its own. Call this on the reader's thread, after {@link #readDetails}. A
   * cursor's row from before {@code placedEpoch}, that of the group's last placement, is outdated,
   * so the cursor is assumed to be at the beginning. {@code slots} are the tables to search.
   */
  Map<Long, List<Segment>> shortBacklogs(
      Storage.Reader stored, long groupId, long placedEpoch, SlotRange slots) throws SQLException {
    var reads = new ArrayList<ScatteredRead>();
    for (var row : rows) {
      var contents = row.contents();
      var cursor = cursorRows.get(new CursorId(row.identity().id(), groupId));
      long passed = cursor == null || row.epoch() < placedEpoch ? -1 : cursor.committed();
      long from = Math.max(contents.firstOffset(), passed + 1);
      long messages = contents.nextOffset() - from;
      if (messages > 0 && ColdReader.isShort(contents.bytes(), contents.segments(), messages)) {
        var offsets = LongStream.range(from, from + messages).boxed().toList();
        var source = new Source(row.identity().id(), slots);
        reads.add(new ScatteredRead(source, from, /* groupId= */ 0, offsets));
      }
    }
    var found = ScatteredRead.together(stored.segments(), reads, ColdReader.BATCH_BYTES_MAX);
    var byPartition = new HashMap<Long, List<Segment>>();
    for (int i = 0; i < reads.size(); i++) {
      byPartition.put(reads.get(i).source().partitionId(), found.get(i).orElse(List.of()));
    }
    return byPartition;
  }

  private void addOpenRow(OpenRow row) {
    openRows
        .computeIfAbsent(new CursorId(row.partitionId(), row.groupId()), _ -> new ArrayList<>(1))
        .add(row);
  }

  private long[] pagedOutIds(Predicate<PagedRows.Row> wanted) {
    return rows.stream()
        .filter(row -> isPagedOut(row) && wanted.test(row))
        .mapToLong(row -> row.identity().id())
        // A lookup finds a partition twice if it has both its name and its id.
        .distinct()
        .toArray();
  }

  /** A lookup or a list by name also finds the rows of partitions in memory, with the epoch 0. */
  static boolean isPagedOut(PagedRows.Row row) {
    return row.epoch() != 0;
  }

  /** Whether the row still counts messages that a later purge of the queue has deleted. */
  private boolean isPurged(PagedRows.Row row) {
    return row.epoch() < paged.purgedEpoch
        && (row.contents().firstOffset() < row.contents().nextOffset()
            || row.deferred().rows() > 0);
  }

  /** The partitions of the {@link #rows}: those in memory as they are, the others newly built. */
  List<Partition> partitions(Cursors cursors) {
    return rows.stream()
        .map(row ->
            isPagedOut(row) ? build(row, cursors) : queue.partitionsById.get(row.identity().id()))
        .filter(Objects::nonNull) // One in memory may have been deleted during the read.
        .toList();
  }

  /**
   * Builds a paged-out partition as it is now, with the purge and the placements of later epochs
   * applied. It is not added to its queue. A cursor that differs from its row is marked, so that a
   * page-in writes it.
   */
  Partition build(PagedRows.Row row, Cursors cursors) {
    var stored = row.contents();
    boolean isFilled = stored.firstOffset() < stored.nextOffset();
    boolean isPurged = isPurged(row);
    // A purged partition is empty at its end offset, and its segments have yet to be deleted.
    var contents =
        isPurged && isFilled
            ? new Contents(
                stored.nextOffset(), stored.nextOffset(), 0, 0, 0, stored.newestAtMicros(), true)
            : stored;
    var partition =
        new BuiltPartition(
            queue,
            row,
            contents,
            isPurged ? 0 : row.lastDueMicros(),
            Math.max(row.usedMicros(), isPurged ? paged.purgedAtMicros : 0), // A purge is a use.
            deadLetters.getOrDefault(row.identity().id(), 0L));
    if (readsCursors) {
      for (var group : groupsThatMayHaveCursors(partition)) {
        addCursor(cursors, partition, group);
      }
    }
    return partition;
  }

  private Collection<Group> groupsThatMayHaveCursors(Partition partition) {
    var groups = new LinkedHashSet<>(groupsWithPlacements);
    groups.addAll(groupsByPartition.getOrDefault(partition.id, List.of()));
    return groups;
  }

  private void addCursorRow(CursorRow row) {
    cursorRows.put(new CursorId(row.partitionId(), row.groupId()), row);
    var group = groupsById.get(row.groupId());
    if (group != null) {
      groupsByPartition.computeIfAbsent(row.partitionId(), _ -> new ArrayList<>(1)).add(group);
    }
  }

  /**
   * Gives a partition that is being built a group's cursor, if the group needs one there. The
   * cursor starts as its row says, and is then moved by a later purge, and by each later placement
   * in turn.
   */
  private void addCursor(Cursors cursors, BuiltPartition partition, Group group) {
    boolean isPurged = isPurged(partition.row);
    var id = new CursorId(partition.id, group.id);
    var row = cursorRows.get(id);
    boolean isMoved = row != null && isPurged;
    // The offset of the first message that the group has not been handed.
    long next =
        row == null || isMoved
            ? partition.firstOffset()
            : Math.max(row.committed(), row.leaseEnd()) + 1;
    Predicate<OpenRow> isEnded = _ -> isPurged;
    for (var placement : paged.of(group).placements) {
      // The row reflects placements up to its epoch, and a subscription moves no existing cursor.
      if (placement.epoch() > partition.row.epoch()
          && (placement.kind() != Placement.Kind.SUBSCRIPTION || (row == null && !isMoved))) {
        long start = startOf(partition, placement.sinceMicros());
        var seek = new Seek(placement.sinceMicros(), placement.kind() == Placement.Kind.SEEK_BACK);
        boolean skipsUndelivered = start > Math.max(next, partition.firstOffset());
        isEnded = isEnded.or(open -> seek.ends(open, start, skipsUndelivered));
        next = seek.back() ? Math.min(next, start) : start;
        isMoved = true;
      }
    }
    if (row == null && (!isMoved || (group.subscribes() && next == partition.firstOffset()))) {
      // The group does not read the partition, or is a subscriber at its start, which needs none.
      return;
    }
    long committed = row == null ? next - 1 : Math.min(row.committed(), next - 1);
    var cursor = cursors.add(group, partition, committed);
    if (row != null) {
      cursor.stored().takeRevision(row);
    }
    if (row != null && partition.row.epoch() < paged.of(group).convertedEpoch) {
      cursor.stored().takeOverRow(); // Only its position means the same to both ways of delivery.
      cursor.stored().markDiffersFromRow();
    } else if (row != null) {
      cursor.stored().load(row);
      loadDeliveryState(cursor, isMoved, isEnded);
    }
    if (isMoved) {
      cursor.stored().applyMissedSeek(next - 1);
    }
  }

  /**
   * Gives a new cursor its backoff, its recent deliveries and its open messages. If a purge or a
   * placement has moved it, that ends the backoff, and the messages that {@code isEnded} selects.
   */
  private void loadDeliveryState(GroupCursor cursor, boolean isMoved, Predicate<OpenRow> isEnded) {
    var row = BuiltPartition.rowOf(cursor.partition);
    var id = new CursorId(cursor.partition.id, cursor.group.id);
    var stored = cursor.stored();
    if (retries.containsKey(id)) {
      stored.load(retries.get(id));
      if (cursor.suspension().awaitsRetry() && (isMoved || row.epoch() < paged.resumedEpoch)) {
        cursor.endSuspension();
        stored.markDiffersFromRow();
      }
    }
    if (rates.containsKey(id)) {
      stored.load(rates.get(id), cursor.group.nowMicros());
    }
    if (openRows.containsKey(id)) {
      var byEnd = openRows.get(id).stream().collect(Collectors.partitioningBy(isEnded));
      // The queue's sums count a message as waiting if it was not due at the page-out.
      stored.loadDetached(byEnd.get(false), byEnd.get(true), row.wakeMicros());
    }
  }

  /** The first offset written at or after a time; the partition's end if there is none. */
  private long startOf(Partition partition, long sinceMicros) {
    return sinceMicros <= partition.oldestAtMicros()
        ? partition.firstOffset()
        : Math.max(
            partition.firstOffset(),
            offsetsByStartTime
                .getOrDefault(sinceMicros, Map.of())
                .getOrDefault(partition.id, partition.nextOffset()));
  }
}

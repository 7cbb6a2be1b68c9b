package dev.queencell.broker.writer.paging;

import dev.queencell.broker.journal.Storage;
import dev.queencell.broker.store.PagedRows;
import dev.queencell.broker.store.Rows.Contents;
import dev.queencell.broker.store.Rows.CursorRow;
import dev.queencell.broker.store.Rows.OpenRow;
import dev.queencell.broker.store.Rows.RateRow;
import dev.queencell.broker.store.Rows.RetryRow;
import dev.queencell.broker.store.ScatteredRead;
import dev.queencell.broker.store.Segment;
import dev.queencell.broker.store.SegmentReader.Source;
import dev.queencell.broker.writer.delivery.Cursors;
import dev.queencell.broker.writer.delivery.DeferredMessages;
import dev.queencell.broker.writer.delivery.MessageCursor;
import dev.queencell.broker.writer.delivery.MessageTimeouts;
import dev.queencell.broker.writer.delivery.SpanCursor;
import dev.queencell.broker.writer.paging.PagedGroup.Placement;
import dev.queencell.broker.writer.state.ColdReader;
import dev.queencell.broker.writer.state.Group;
import dev.queencell.broker.writer.state.Partition;
import dev.queencell.broker.writer.state.Queue;
import dev.queencell.broker.writer.state.Seek;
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
 * One database read of some partitions of a queue that are not in memory. The writer thread creates
 * it with the parameters, the reader thread fills in the rows of partitions and group positions,
 * and the writer thread then builds {@link Partition} objects from them.
 */
final class PartitionRead {
  /** The most deferred messages of one read, and therefore of a paged-out partition. */
  static final int DEFERRED_ROWS_MAX = MessageTimeouts.COMMIT_MESSAGES_MAX;

  final Queue queue;
  final List<PagedRows.Row> rows = new ArrayList<>();

  /** The last rows, which were taken out of {@link #rows} because of too many deferred messages. */
  final List<PagedRows.Row> leftOut = new ArrayList<>(0);

  private final PagedQueue paged;
  private final Map<Long, Group> groupsById = new HashMap<>();
  private final List<Group> placedGroups = new ArrayList<>(0);
  private final boolean readsCursors;
  private final boolean countsDeadLetters;
  private final Map<CursorId, CursorRow> cursorRows = new HashMap<>();
  private final Map<Long, List<Long>> groupsWithRows = new HashMap<>();
  private final Map<CursorId, RateRow> rates = new HashMap<>();
  private final Map<CursorId, RetryRow> retries = new HashMap<>();
  private final Map<CursorId, List<OpenRow>> deferred = new HashMap<>();
  private Map<Long, Long> deadLetters = Map.of();

  /** By the time of a placement and by partition, the first offset written since that time. */
  private final Map<Long, Map<Long, Long>> starts = new HashMap<>();

  /** By the same times, the epoch of the last such placement. */
  private final Map<Long, Long> placedEpochs = new HashMap<>();

  private record CursorId(long partitionId, long groupId) {}

  PartitionRead(Queue queue, boolean withCursors) {
    this.queue = queue;
    paged = PagedQueue.of(queue);

    readsCursors = withCursors && !queue.groups.isEmpty();
    countsDeadLetters = withCursors && queue.deadLetters.get() > 0;
    paged.groups.forEach(
        (group, own) -> {
          groupsById.put(group.id, group);
          if (!own.placements.isEmpty()) {
            placedGroups.add(group);
          }
          own.placements.forEach(
              one -> placedEpochs.merge(one.sinceMicros(), one.epoch(), Math::max));
        });
  }

  /** Begins the queue's one read. */
  static PartitionRead begin(Queue queue, boolean withCursors) {
    PagedQueue.of(queue).reads.begin();
    return new PartitionRead(queue, withCursors);
  }

  /** The most searches by time that one partition of this read needs. */
  int searchesMax() {
    return (int)
        placedEpochs.keySet().stream().filter(since -> since > 0 && since < Long.MAX_VALUE).count();
  }

  /**
   * Adds up a range of partitions on the reader's thread, and reads the {@link #rows} that the sum
   * leaves out. If those are more than a page, the range shrinks.
   */
  PagedRows.Sum sum(Storage.Reader stored, PagedRows.Scan scan, int pageSize) throws SQLException {
    var sum = stored.paged().sum(scan);
    if (sum.otherIds().size() > pageSize) {
      return sum(stored, scan.limit(pageSize), pageSize);
    }
    if (!sum.otherIds().isEmpty()) {
      rows.addAll(
          stored.paged().numbered(sum.otherIds().stream().mapToLong(Long::longValue).toArray()));
      int fitting = fittingRows();
      if (fitting < rows.size()) {
        rows.clear();
        return sum(stored, scan.limit(fitting), pageSize);
      }
      complete(stored);
    }
    return sum;
  }

  /** How many of the first {@link #rows} fit {@link #DEFERRED_ROWS_MAX}; at least one. */
  private int fittingRows() {
    int messages = 0;
    for (int i = 0; i < rows.size() && readsCursors; i++) {
      messages += rows.get(i).deferred().rows();
      if (i > 0 && messages > DEFERRED_ROWS_MAX) {
        return i;
      }
    }
    return rows.size();
  }

  /** Reads the cursors and dead-letter counts of the {@link #rows}, on the reader's thread. */
  PartitionRead complete(Storage.Reader stored) throws SQLException {
    var excess = rows.subList(fittingRows(), rows.size());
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
      var withDeferred = pagedOutIds(row -> row.deferred().rows() > 0);
      if (withDeferred.length > 0) {
        var groupIds = groupsById.keySet().stream().mapToLong(Long::longValue).toArray();
        stored.paged().openMessages(withDeferred, groupIds, this::addDeferred);
      }
      for (var placed : placedEpochs.entrySet()) {
        long since = placed.getKey();
        var divided =
            pagedOutIds(
                row ->
                    row.epoch() < placed.getValue()
                        && row.contents().oldestAtMicros() < since
                        && since <= row.contents().newestAtMicros());
        if (divided.length > 0) {
          starts.put(since, stored.segments().firstOffsetsSince(divided, since));
        }
      }
    }
    return this;
  }

  /**
   * Reads the segments of a group's short backlogs in the completed {@link #rows}, on the reader's
   * thread. Otherwise each narrow pop would start a read of its own.
   *
   * @param placedEpoch the cursors of earlier epochs have moved, probably to the beginning
   */
  Map<Long, List<Segment>> shortBacklogs(
      Storage.Reader stored, long groupId, long placedEpoch, short slotMax) throws SQLException {
    var reads = new ArrayList<ScatteredRead>();
    for (var row : rows) {
      var contents = row.contents();
      var cursor = cursorRows.get(new CursorId(row.identity().id(), groupId));
      long passed = cursor == null || row.epoch() < placedEpoch ? -1 : cursor.committed();
      long from = Math.max(contents.firstOffset(), passed + 1);
      long messages = contents.nextOffset() - from;
      if (messages > 0 && ColdReader.isShort(contents.bytes(), contents.segments(), messages)) {
        var offsets = LongStream.range(from, from + messages).boxed().toList();
        reads.add(new ScatteredRead(new Source(row.identity().id(), slotMax), from, 0, offsets));
      }
    }
    var found = ScatteredRead.together(stored.segments(), reads, ColdReader.BATCH_BYTES_MAX);
    var byPartition = new HashMap<Long, List<Segment>>();
    for (int i = 0; i < reads.size(); i++) {
      byPartition.put(reads.get(i).source().partitionId(), found.get(i).orElse(List.of()));
    }
    return byPartition;
  }

  private void addDeferred(OpenRow row) {
    deferred
        .computeIfAbsent(new CursorId(row.partitionId(), row.groupId()), _ -> new ArrayList<>(1))
        .add(row);
  }

  private long[] pagedOutIds(Predicate<PagedRows.Row> wanted) {
    return rows.stream()
        .filter(row -> row.epoch() != 0 && wanted.test(row))
        .mapToLong(row -> row.identity().id())
        // A lookup finds a partition twice if it has both its name and its id.
        .distinct()
        .toArray();
  }

  private boolean isPurged(PagedRows.Row row) {
    return row.epoch() < paged.purgedEpoch
        && (row.contents().firstOffset() < row.contents().nextOffset()
            || row.deferred().rows() > 0);
  }

  /** The partitions of the {@link #rows}: those in memory, and copies of the paged-out ones. */
  List<Partition> partitions(Cursors cursors) {
    return rows.stream()
        .map(
            row ->
                row.epoch() == 0
                    ? queue.partitionsById.get(row.identity().id())
                    : build(row, cursors))
        .filter(Objects::nonNull)
        .toList();
  }

  /**
   * A paged-out partition as it is now, with the purge and the placements of later epochs. Cursors
   * that differ from their rows are dirty.
   */
  Partition build(PagedRows.Row row, Cursors cursors) {
    var identity = row.identity();
    var stored = row.contents();
    boolean isFilled = stored.firstOffset() < stored.nextOffset();
    boolean isPurged = isPurged(row);
    var contents =
        isPurged && isFilled
            ? new Contents(
                stored.nextOffset(), stored.nextOffset(), 0, 0, 0, stored.newestAtMicros(), true)
            : stored;
    var partition =
        new Partition(queue, identity.id(), identity.name(), identity.createdAtMicros(), contents);
    partition.readAsPagedOut(
        row,
        isPurged ? 0 : row.lastDueMicros(),
        Math.max(row.usedMicros(), isPurged ? paged.purgedAtMicros : 0),
        deadLetters.getOrDefault(partition.id, 0L));
    if (readsCursors) {
      for (var group : mayHaveCursors(partition)) {
        addCursor(cursors, partition, group, paged.of(group).placements);
      }
    }
    return partition;
  }

  /** The groups with a row in a partition, and those that a placement may give a cursor there. */
  private Collection<Group> mayHaveCursors(Partition partition) {
    var groups = new LinkedHashSet<>(placedGroups);
    for (long id : groupsWithRows.getOrDefault(partition.id, List.of())) {
      if (groupsById.containsKey(id)) {
        groups.add(groupsById.get(id));
      }
    }
    return groups;
  }

  private void addCursorRow(CursorRow row) {
    cursorRows.put(new CursorId(row.partitionId(), row.groupId()), row);
    groupsWithRows.computeIfAbsent(row.partitionId(), _ -> new ArrayList<>(1)).add(row.groupId());
  }

  private void addCursor(
      Cursors cursors, Partition partition, Group group, List<Placement> placements) {
    boolean isPurged = isPurged(partition.pagedRow());
    var id = new CursorId(partition.id, group.id);
    var row = cursorRows.get(id);
    boolean isMoved = row != null && isPurged;
    long next =
        row == null || isMoved
            ? partition.firstOffset()
            : Math.max(row.committed(), row.leaseEnd()) + 1;
    Predicate<OpenRow> isEnded = _ -> isPurged;
    for (var placement : placements) {
      if (placement.epoch() > partition.pagedRow().epoch()
          && (placement.kind() != Placement.Kind.SUBSCRIPTION || (row == null && !isMoved))) {
        long start = startOf(partition, placement.sinceMicros());
        isEnded =
            isEnded.or(endedBy(placement, start, start > Math.max(next, partition.firstOffset())));
        next = placement.kind() == Placement.Kind.SEEK_BACK ? Math.min(next, start) : start;
        isMoved = true;
      }
    }
    if (row == null && (!isMoved || (group.subscribes() && next == partition.firstOffset()))) {
      return;
    }
    var cursor =
        cursors.add(group, partition, row == null ? next - 1 : Math.min(row.committed(), next - 1));
    if (row != null) {
      cursor.builtFrom(row);
      cursor.load(row);
    }
    if (cursor instanceof SpanCursor span && retries.containsKey(id)) {
      span.load(retries.get(id));
      if (isMoved) {
        span.endSingleDeliveries();
      }
      if (span.awaitsRetry() && (isMoved || partition.pagedRow().epoch() < paged.resumedEpoch)) {
        span.endSuspension();
        span.outdateRow();
      }
    }
    if (cursor instanceof MessageCursor messages && rates.containsKey(id)) {
      messages.load(rates.get(id), messages.nowMicros());
    }
    if (cursor instanceof MessageCursor messages && deferred.containsKey(id)) {
      var byEnd = deferred.get(id).stream().collect(Collectors.partitioningBy(isEnded));
      // The queue's sums count a message as waiting if it was not due at the page-out.
      messages.load(
          new DeferredMessages.PagedOutRows(byEnd.get(false), byEnd.get(true)),
          partition.pagedRow().wakeMicros());
    }
    if (isMoved) {
      cursor.pass(next - 1);
      cursor.outdateRow();
    }
  }

  private static Predicate<OpenRow> endedBy(Placement placement, long start, boolean skips) {
    var seek = new Seek(placement.sinceMicros(), placement.kind() == Placement.Kind.SEEK_BACK);
    return row -> seek.ends(row, start, skips);
  }

  private long startOf(Partition partition, long sinceMicros) {
    return sinceMicros <= partition.oldestAtMicros()
        ? partition.firstOffset()
        : Math.max(
            partition.firstOffset(),
            starts
                .getOrDefault(sinceMicros, Map.of())
                .getOrDefault(partition.id, partition.nextOffset()));
  }
}

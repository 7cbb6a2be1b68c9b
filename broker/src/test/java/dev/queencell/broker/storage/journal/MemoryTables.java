package dev.queencell.broker.storage.journal;

import dev.queencell.broker.storage.Entry;
import dev.queencell.broker.storage.EntryKey;
import dev.queencell.broker.storage.Rows.ClockRow;
import dev.queencell.broker.storage.Rows.Contents;
import dev.queencell.broker.storage.Rows.CursorRow;
import dev.queencell.broker.storage.Rows.DeadLetterRow;
import dev.queencell.broker.storage.Rows.GroupRow;
import dev.queencell.broker.storage.Rows.HashRow;
import dev.queencell.broker.storage.Rows.LimitsRow;
import dev.queencell.broker.storage.Rows.OpenKey;
import dev.queencell.broker.storage.Rows.OpenRow;
import dev.queencell.broker.storage.Rows.PagedRow;
import dev.queencell.broker.storage.Rows.PagingRow;
import dev.queencell.broker.storage.Rows.PartitionRow;
import dev.queencell.broker.storage.Rows.QueueRow;
import dev.queencell.broker.storage.Rows.RateRow;
import dev.queencell.broker.storage.Rows.RetryRow;
import dev.queencell.broker.storage.Rows.SegmentRow;
import dev.queencell.broker.storage.Rows.TraceRow;
import dev.queencell.broker.storage.TenantSummary;
import java.sql.SQLException;
import java.util.ArrayList;
import java.util.Collection;
import java.util.Comparator;
import java.util.HashMap;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.NavigableMap;
import java.util.TreeMap;
import java.util.UUID;
import java.util.function.Function;

/**
 * The simulation's database: the tables that the writer reads back, as maps with the schema's
 * constraints. Rows that the writer never reads (per-minute statistics, replay jobs) are dropped,
 * and rows of a deleted queue, group or partition are never reclaimed.
 */
final class MemoryTables {
  private static final String UNIQUE_VIOLATION = "23505";
  private static final String CURSOR_CHANGED = "22012";

  final Map<Long, QueueRow> queues = new TreeMap<>();
  final Map<Long, GroupRow> groups = new TreeMap<>();
  final Map<Long, PartitionRow> partitions = new TreeMap<>();
  final Map<Long, Contents> checkpoints = new HashMap<>();
  final Map<Long, PagedRow> pagedOut = new HashMap<>();
  final Map<Long, Long> idleOffsets = new HashMap<>();
  final Map<Long, Long> lastDueMicros = new HashMap<>();
  final Map<Long, PagingRow> pagingStates = new HashMap<>();
  final Map<CursorKey, CursorRow> cursors = new LinkedHashMap<>();
  final NavigableMap<Long, LogRow> cursorLog = new TreeMap<>();
  final NavigableMap<OpenKey, OpenRow> openMessages =
      new TreeMap<>(
          Comparator.comparingLong(OpenKey::partitionId)
              .thenComparingLong(OpenKey::groupId)
              .thenComparingLong(OpenKey::offset));
  final Map<OpenKey, byte[]> copies = new HashMap<>();
  final Map<CursorKey, RateRow> rates = new LinkedHashMap<>();
  final Map<CursorKey, RetryRow> retries = new LinkedHashMap<>();
  final Map<UUID, DeadLetterRow> deadLetters = new LinkedHashMap<>();
  final Map<UUID, TraceRow> traces = new LinkedHashMap<>();
  final Map<EntryKey, Entry> entries = new TreeMap<>();
  final Map<EntryKey, EntryRows.Growth> entrySpaces = new TreeMap<>();
  final Map<Long, Long> entryMarks = new HashMap<>();
  final Map<UUID, TenantSummary> summaries = new HashMap<>();
  final Map<Long, byte[]> savedQueues = new HashMap<>();
  final Map<UUID, LimitsRow> limits = new HashMap<>();

  /** By partition, then by first offset. */
  final Map<Long, NavigableMap<Long, SegmentRow>> segments = new TreeMap<>();

  final Map<Long, NavigableMap<Long, HashRow>> hashes = new HashMap<>();

  long checkpointMicros;
  ClockRow clock = ClockRow.NONE;
  long queueIdMax;
  long partitionIdMax;
  long groupIdMax;

  record LogRow(List<CursorRow> cursors, byte[] leases) {}

  record CursorKey(long partitionId, long groupId) {
    static CursorKey of(CursorRow row) {
      return new CursorKey(row.partitionId(), row.groupId());
    }
  }

  NavigableMap<Long, SegmentRow> segmentsOf(long partitionId) {
    return segments.computeIfAbsent(partitionId, _ -> new TreeMap<>());
  }

  Collection<OpenRow> openMessagesOf(long partitionId) {
    var first = new OpenKey(partitionId, Long.MIN_VALUE, Long.MIN_VALUE);
    var end = new OpenKey(partitionId, Long.MAX_VALUE, Long.MAX_VALUE);
    return openMessages.subMap(first, end).values();
  }

  NavigableMap<Long, HashRow> hashesOf(long partitionId) {
    return hashes.computeIfAbsent(partitionId, _ -> new TreeMap<>());
  }

  /** Applies all of a commit, or throws and applies nothing. */
  void write(Commit commit) throws SQLException {
    if (!commit.changes.isEmpty()) {
      throw new AssertionError("a commit with SQL of its own needs PostgreSQL");
    }
    checkNames(commit);
    checkRows(commit);
    commit.deletedQueues.forEach(queues::remove);
    commit.deletedGroups.forEach(groups::remove);
    writeRareRows(commit);
    commit.segments.forEach(row -> segmentsOf(row.partitionId()).put(row.base(), row));
    commit.hashes.forEach(row -> hashesOf(row.partitionId()).put(row.base(), row));
    for (var rows : List.of(commit.newCursors, commit.changedCursors)) {
      rows.forEach(row -> cursors.put(CursorKey.of(row), row));
    }
    writeCursorLog(commit);
    writeOpen(commit.open);
    writeEntries(commit.entries);
    writePaging(commit.paging);
    commit.contents.forEach(row -> checkpoints.replace(row.partitionId(), row.contents()));
    commit.deletedPartitions.forEach(partitions::remove);
  }

  private void writePaging(PagingRows rows) {
    rows.idleOffsets.forEach((id, offset) -> idleOffsets.merge(id, offset, Math::max));
    lastDueMicros.putAll(rows.lastDueMicros);
    rows.pagedIn.forEach(pagedOut::remove);
    for (var row : rows.pagedOut) {
      pagedOut.put(row.partitionId(), row);
      lastDueMicros.put(row.partitionId(), row.lastDueMicros());
      idleOffsets.put(row.partitionId(), row.contents().nextOffset());
      checkpoints.replace(row.partitionId(), row.contents());
    }
    rows.states.forEach(row -> pagingStates.put(row.queueId(), row));
  }

  private void writeCursorLog(Commit commit) {
    if (commit.appendsToLog()) {
      cursorLog.put(
          commit.cursorLogStamp, new LogRow(commit.loggedCursors, commit.leases.encode()));
    }
    commit.restoredCursors.stream()
        .filter(this::followsStoredRow)
        .forEach(row -> cursors.put(CursorKey.of(row), row));
    if (commit.cursorLogGoneFrom != 0) {
      cursorLog.tailMap(commit.cursorLogGoneFrom).clear();
    }
  }

  private boolean followsStoredRow(CursorRow row) {
    var stored = cursors.get(CursorKey.of(row));
    return stored != null && row.revision() == CursorRow.revisionAfter(stored.revision());
  }

  private void writeRareRows(Commit commit) {
    for (var row : commit.queues) {
      queues.put(row.id(), row);
      queueIdMax = Math.max(queueIdMax, row.id());
    }
    for (var row : commit.groups) {
      groups.put(row.id(), row);
      groupIdMax = Math.max(groupIdMax, row.id());
    }
    for (var row : commit.partitions) {
      partitions.put(row.id(), row);
      checkpoints.put(row.id(), Contents.NONE);
      partitionIdMax = Math.max(partitionIdMax, row.id());
    }
    commit.deadLetters.forEach(row -> deadLetters.put(row.id(), row));
    commit.deadLettersGone.forEach(deadLetters::remove);
    commit.traces.forEach(row -> traces.put(row.id(), row));
    commit.limits.forEach(row -> limits.put(row.tenant(), row));
    commit.savedQueuesGone.forEach(savedQueues::remove);
    commit.savedQueues.forEach(row -> savedQueues.put(row.queueId(), row.state()));
    commit.summariesGone.forEach(summaries::remove);
    commit.summaries.forEach(row -> summaries.put(row.tenant(), row.summary()));
    clock = commit.clock == null ? clock : commit.clock;
    if (commit.checkpointMicros != 0) {
      checkpointMicros = commit.checkpointMicros;
    }
  }

  private void writeOpen(OpenRows rows) {
    rows.closed.forEach(openMessages::remove);
    rows.closed.forEach(copies::remove);
    rows.opened.forEach(row -> openMessages.put(keyOf(row), row));
    rows.changed.forEach(row -> openMessages.replace(keyOf(row), row));
    for (var row : rows.copies) {
      var key = new OpenKey(row.partitionId(), row.groupId(), row.offset());
      if (openMessages.containsKey(key)) {
        copies.put(key, row.frame());
      }
    }
    rows.retries.forEach(row -> retries.put(new CursorKey(row.partitionId(), row.groupId()), row));
    rows.rates.forEach(row -> rates.put(new CursorKey(row.partitionId(), row.groupId()), row));
  }

  /** A row as a read returns it. */
  OpenRow withCopyBytes(OpenRow row) {
    var copy = copies.get(keyOf(row));
    return new OpenRow(
        row.partitionId(),
        row.groupId(),
        row.offset(),
        row.keyHigh(),
        row.keyLow(),
        row.createdAtMicros(),
        row.openedAtMicros(),
        row.leaseHigh(),
        row.leaseLow(),
        row.leased(),
        row.leasedAtMicros(),
        row.dueAtMicros(),
        row.deliveries(),
        row.failures(),
        row.firstDeliveredMicros(),
        copy == null ? 0 : copy.length,
        row.deferred(),
        row.unanswered(),
        row.leaseSize(),
        row.alone());
  }

  static OpenKey keyOf(OpenRow row) {
    return new OpenKey(row.partitionId(), row.groupId(), row.offset());
  }

  private void writeEntries(EntryRows rows) {
    if (rows.isEmpty()) {
      return;
    }
    if (rows.fresh.stream().anyMatch(entries::containsKey)) {
      throw new AssertionError("an entry that exists is written as new: " + rows.fresh);
    }
    rows.entries.forEach(
        (key, row) -> entries.compute(key, (_, _) -> row.value() == null ? null : row));
    rows.spaces.forEach((space, more) -> entrySpaces.merge(space, more, EntryRows.Growth::plus));
    entrySpaces.values().removeIf(sum -> sum.entries() <= 0);
    entryMarks.put(rows.epoch, rows.version);
  }

  /** A name belongs to one queue of a tenant, and to one group and one partition of a queue. */
  private void checkNames(Commit commit) throws SQLException {
    if (!commit.queues.isEmpty()) {
      var after = new HashMap<>(queues);
      commit.deletedQueues.forEach(after::remove);
      commit.queues.forEach(row -> after.put(row.id(), row));
      requireUnique(after.values(), row -> List.of(row.tenant(), row.name()));
    }
    if (!commit.groups.isEmpty()) {
      var after = new HashMap<>(groups);
      commit.deletedGroups.forEach(after::remove);
      commit.groups.forEach(row -> after.put(row.id(), row));
      requireUnique(after.values(), row -> List.of(row.queueId(), row.name()));
    }
    if (!commit.partitions.isEmpty()) {
      var after = new ArrayList<>(partitions.values());
      after.addAll(commit.partitions);
      requireUnique(after, PartitionRow::id);
      requireUnique(after, row -> List.of(row.queueId(), row.name()));
    }
  }

  private void checkRows(Commit commit) throws SQLException {
    requireUnique(commit.segments, row -> List.of(row.partitionId(), row.base()));
    for (var row : commit.segments) {
      require(!segmentsOf(row.partitionId()).containsKey(row.base()), UNIQUE_VIOLATION, row);
    }
    for (var row : commit.hashes) {
      require(!hashesOf(row.partitionId()).containsKey(row.base()), UNIQUE_VIOLATION, row);
    }
    for (var row : commit.summaries) {
      boolean free =
          !summaries.containsKey(row.tenant()) || commit.summariesGone.contains(row.tenant());
      require(free, UNIQUE_VIOLATION, row);
    }
    requireUnique(commit.newCursors, CursorKey::of);
    for (var row : commit.newCursors) {
      require(!cursors.containsKey(CursorKey.of(row)), UNIQUE_VIOLATION, row);
    }
    requireUnique(commit.open.opened, MemoryTables::keyOf);
    for (var row : commit.open.opened) {
      boolean free = !openMessages.containsKey(keyOf(row));
      require(free || commit.open.closed.contains(keyOf(row)), UNIQUE_VIOLATION, row);
    }
    requireUnique(commit.changedCursors, CursorKey::of);
    for (var row : commit.changedCursors) {
      require(followsStoredRow(row), CURSOR_CHANGED, row);
    }
    boolean isLoggedTwice = commit.appendsToLog() && cursorLog.containsKey(commit.cursorLogStamp);
    require(!isLoggedTwice, UNIQUE_VIOLATION, commit.cursorLogStamp);
  }

  private static <T> void requireUnique(Collection<T> rows, Function<T, Object> key)
      throws SQLException {
    var seen = new HashSet<>();
    for (var row : rows) {
      require(seen.add(key.apply(row)), UNIQUE_VIOLATION, row);
    }
  }

  private static void require(boolean holds, String sqlState, Object row) throws SQLException {
    if (!holds) {
      throw new SQLException("refused: " + row, sqlState);
    }
  }

  /** A copy that later commits leave alone; only of the tables that a snapshot shows. */
  MemoryTables copy() {
    var copy = new MemoryTables();
    copy.queues.putAll(queues);
    copy.partitions.putAll(partitions);
    copy.checkpoints.putAll(checkpoints);
    copy.cursors.putAll(cursors);
    copy.cursorLog.putAll(cursorLog);
    copy.summaries.putAll(summaries);
    copy.limits.putAll(limits);
    copy.traces.putAll(traces);
    copy.entrySpaces.putAll(entrySpaces);
    copy.entryMarks.putAll(entryMarks);
    segments.forEach((id, rows) -> copy.segments.put(id, new TreeMap<>(rows)));
    copy.clock = clock;
    copy.checkpointMicros = checkpointMicros;
    copy.queueIdMax = queueIdMax;
    copy.partitionIdMax = partitionIdMax;
    copy.groupIdMax = groupIdMax;
    return copy;
  }
}

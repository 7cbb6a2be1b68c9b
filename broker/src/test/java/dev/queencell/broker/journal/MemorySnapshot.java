package dev.queencell.broker.journal;

import dev.queencell.broker.journal.MemoryTables.CursorKey;
import dev.queencell.broker.store.EntryKey;
import dev.queencell.broker.store.Rows.Contents;
import dev.queencell.broker.store.Rows.CursorRow;
import dev.queencell.broker.store.Rows.GroupRow;
import dev.queencell.broker.store.Rows.HighestIds;
import dev.queencell.broker.store.Rows.OpenRow;
import dev.queencell.broker.store.Rows.PartitionRow;
import dev.queencell.broker.store.Rows.QueueRow;
import dev.queencell.broker.store.Rows.RateRow;
import dev.queencell.broker.store.Rows.SegmentRow;
import dev.queencell.broker.store.SegmentReader.Source;
import java.util.Arrays;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.UUID;
import java.util.function.Consumer;

/**
 * A snapshot of tables in memory. No tenant moves in them.
 *
 * @param wallMicros the database's wall clock
 */
record MemorySnapshot(MemoryTables tables, long wallMicros) implements Snapshot {
  @Override
  public HighestIds ids() {
    long newest = tables.checkpointMicros;
    for (var rows : tables.segments.values()) {
      newest =
          rows.isEmpty() ? newest : Math.max(newest, rows.lastEntry().getValue().createdAtMicros());
    }
    return new HighestIds(tables.queueIdMax, tables.partitionIdMax, tables.groupIdMax, newest);
  }

  @Override
  public List<QueueRow> queues() {
    return List.copyOf(tables.queues.values());
  }

  @Override
  public List<GroupRow> groups() {
    return List.copyOf(tables.groups.values());
  }

  @Override
  public void partitions(Consumer<StoredPartition> each) {
    tables.partitions.values().forEach(row -> each.accept(rolledForward(row)));
  }

  private StoredPartition rolledForward(PartitionRow row) {
    var checkpoint = tables.checkpoints.get(row.id());
    boolean kept = checkpoint.firstOffset() < checkpoint.nextOffset();
    long oldest = kept ? checkpoint.oldestAtMicros() : 0;
    long newest = checkpoint.newestAtMicros();
    long next = checkpoint.nextOffset();
    long bytes = checkpoint.bytes();
    int later = 0;
    for (var segment : tables.segmentsOf(row.id()).tailMap(next).values()) {
      if (segment.createdAtMicros() >= tables.checkpointMicros) {
        oldest = kept || later > 0 ? oldest : segment.createdAtMicros();
        newest = segment.createdAtMicros();
        next = segment.base() + segment.count();
        bytes += segment.frames().length;
        later++;
      }
    }
    int segments = checkpoint.segments() + later;
    var contents =
        new Contents(
            checkpoint.firstOffset(), next, segments, bytes, oldest, newest, checkpoint.sweepDue());
    return new StoredPartition(row, contents, later > 0);
  }

  @Override
  public void cursors(long leaseMsMax, Consumer<CursorRow> each) {
    for (var stored : tables.cursors.values()) {
      var row = stored.row();
      long leftMs = row.leaseMs() - Math.round((wallMicros - stored.writtenAtMicros()) / 1_000.0);
      each.accept(
          new CursorRow(
              row.partitionId(),
              row.groupId(),
              row.revision(),
              row.committed(),
              row.leaseHigh(),
              row.leaseLow(),
              row.leaseEnd(),
              row.leaseMs() == 0 ? 0 : Math.clamp(leftMs, 0, leaseMsMax),
              row.attempts(),
              row.attemptBase(),
              row.retries()));
    }
  }

  @Override
  public void openMessages(Consumer<OpenRow> each) {
    tables.openMessages.values().stream().map(tables::withCopyBytes).forEach(each);
  }

  @Override
  public void rates(Consumer<RateRow> each) {
    tables.rates.values().forEach(each);
  }

  @Override
  public Map<Long, Long> messageTimes(Map<Long, Long> offsets) {
    var times = new HashMap<Long, Long>();
    offsets.forEach(
        (id, offset) ->
            new MemorySegments(tables)
                .forward(Source.of(id), offset, Long.MAX_VALUE, 2, Long.MAX_VALUE).stream()
                    .filter(segment -> segment.end() > offset)
                    .findFirst()
                    .ifPresent(segment -> times.put(id, segment.createdAtMicros())));
    return times;
  }

  @Override
  public List<DeadLetterSum> deadLetterSums() {
    var sums = new TreeMap<Long, DeadLetterSum>();
    for (var row : tables.deadLetters.values()) {
      sums.merge(
          row.partitionId(),
          new DeadLetterSum(row.queueId(), row.partitionId(), 1, row.storedBytes()),
          (a, b) ->
              new DeadLetterSum(
                  a.queueId(), a.partitionId(), a.count() + 1, a.bytes() + b.bytes()));
    }
    return List.copyOf(sums.values());
  }

  @Override
  public List<TraceSum> traceSums() {
    var sums = new TreeMap<UUID, Long>();
    tables.traces.values().forEach(row -> sums.merge(row.tenant(), row.storedBytes(), Long::sum));
    return sums.entrySet().stream().map(sum -> new TraceSum(sum.getKey(), sum.getValue())).toList();
  }

  @Override
  public List<EntrySum> entrySums() {
    var sums = new TreeMap<EntryKey, EntryRows.Growth>();
    tables.entrySpaces.forEach(
        (space, sum) ->
            sums.merge(
                new EntryKey(space.tenant(), space.kind(), "", ""), sum, EntryRows.Growth::plus));
    return sums.keySet().stream()
        .map(
            key ->
                new EntrySum(
                    key.tenant(),
                    key.kind().word(),
                    sums.get(key).entries(),
                    sums.get(key).bytes()))
        .toList();
  }

  @Override
  public long lastEntryVersion() {
    return tables.entryMarks.values().stream().reduce(0L, Math::max);
  }

  @Override
  public List<DefaultRetention> defaultRetentions() {
    return List.of();
  }

  @Override
  public List<MovingTenant> movingTenants() {
    return List.of();
  }

  @Override
  public List<FormerPartition> formerPartitions() {
    return List.of();
  }

  @Override
  public boolean hasEntryMark(long epoch, long version) {
    return Long.valueOf(version).equals(tables.entryMarks.get(epoch));
  }

  @Override
  public boolean hasSegment(SegmentRow row) {
    var stored = tables.segmentsOf(row.partitionId()).get(row.base());
    return stored != null
        && stored.slot() == row.slot()
        && stored.codec() == row.codec()
        && Arrays.equals(stored.frames(), row.frames());
  }

  @Override
  public boolean hasCursor(CursorRow row) {
    var stored = tables.cursors.get(CursorKey.of(row));
    return stored != null
        && stored.row().revision() == row.revision()
        && stored.row().committed() == row.committed()
        && stored.row().leaseHigh() == row.leaseHigh()
        && stored.row().leaseLow() == row.leaseLow();
  }

  @Override
  public boolean hasTrace(UUID id) {
    return tables.traces.containsKey(id);
  }

  @Override
  public void close() {
    // It holds nothing but memory.
  }
}

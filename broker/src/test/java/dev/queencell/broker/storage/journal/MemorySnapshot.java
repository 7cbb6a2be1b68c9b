package dev.queencell.broker.storage.journal;

import dev.queencell.broker.engine.EntrySum;
import dev.queencell.broker.storage.EntryKey;
import dev.queencell.broker.storage.Rows.Contents;
import dev.queencell.broker.storage.Rows.CursorRow;
import dev.queencell.broker.storage.Rows.HighestIds;
import dev.queencell.broker.storage.Rows.LimitsRow;
import dev.queencell.broker.storage.Rows.OpenRow;
import dev.queencell.broker.storage.Rows.PartitionRow;
import dev.queencell.broker.storage.Rows.QueueRow;
import dev.queencell.broker.storage.Rows.SegmentRow;
import dev.queencell.broker.storage.TenantSummary;
import dev.queencell.broker.storage.journal.MemoryTables.CursorKey;
import java.util.Arrays;
import java.util.Collection;
import java.util.List;
import java.util.TreeMap;
import java.util.UUID;
import java.util.function.BiConsumer;
import java.util.function.Consumer;

/** A read snapshot of the simulation's in-memory tables. Tenant moves are not simulated. */
record MemorySnapshot(MemoryTables tables, long wallMicros) implements Snapshot {
  @Override
  public HighestIds ids() {
    return new HighestIds(tables.queueIdMax, tables.partitionIdMax, tables.groupIdMax);
  }

  @Override
  public StoredTime time() {
    long newest = Math.max(tables.checkpointMicros, lastEntryVersion());
    for (var rows : tables.segments.values()) {
      newest =
          rows.isEmpty() ? newest : Math.max(newest, rows.lastEntry().getValue().createdAtMicros());
    }
    return new StoredTime(tables.clock, newest, wallMicros, 0);
  }

  @Override
  public void tenants(BiConsumer<UUID, TenantSummary> each) {
    tables.queues.values().stream()
        .map(QueueRow::tenant)
        .distinct()
        .forEach(tenant ->
            each.accept(tenant, tables.summaries.getOrDefault(tenant, TenantSummary.UNKNOWN)));
  }

  @Override
  public void rolledForward(BiConsumer<Long, Contents> each) {
    for (var row : tables.partitions.values()) {
      var contents = rolledForward(row);
      if (tables.queues.containsKey(row.queueId())
          && contents.nextOffset() > tables.checkpoints.get(row.id()).nextOffset()) {
        each.accept(row.id(), contents);
      }
    }
  }

  private Contents rolledForward(PartitionRow row) {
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
    return new Contents(
        checkpoint.firstOffset(), next, segments, bytes, oldest, newest, checkpoint.sweepDue());
  }

  @Override
  public long loggedCursors(Consumer<CursorRow> each) {
    tables.cursorLog.forEach(
        (stamp, row) -> CursorLog.decode(CursorLog.encode(row.cursors(), stamp), stamp, each));
    return tables.cursorLog.isEmpty() ? 0 : tables.cursorLog.firstKey();
  }

  @Override
  public Collection<OpenRow> loggedLeases() {
    var log = new LeaseLog.Reader();
    tables.cursorLog.values().forEach(row -> log.read(row.leases()));
    return log.leases();
  }

  @Override
  public boolean hasLoggedCursors(long stamp) {
    return tables.cursorLog.containsKey(stamp);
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
    tables.entrySpaces.forEach((space, sum) ->
        sums.merge(
            new EntryKey(space.tenant(), space.kind(), "", ""), sum, EntryRows.Growth::plus));
    return sums.keySet().stream()
        .map(key ->
            new EntrySum(
                key.tenant(), key.kind().word(), sums.get(key).entries(), sums.get(key).bytes()))
        .toList();
  }

  @Override
  public long lastEntryVersion() {
    return tables.entryMarks.values().stream().reduce(0L, Math::max);
  }

  @Override
  public List<LimitsRow> limits() {
    return List.copyOf(tables.limits.values());
  }

  @Override
  public List<MovingTenant> movingTenants() {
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
        && stored.revision() == row.revision()
        && stored.committed() == row.committed()
        && stored.leaseHigh() == row.leaseHigh()
        && stored.leaseLow() == row.leaseLow();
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

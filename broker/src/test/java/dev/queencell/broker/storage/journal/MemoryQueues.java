package dev.queencell.broker.storage.journal;

import dev.queencell.broker.storage.Rows.CursorRow;
import dev.queencell.broker.storage.Rows.DeadLetterRow;
import dev.queencell.broker.storage.Rows.GroupRow;
import dev.queencell.broker.storage.Rows.OpenRow;
import dev.queencell.broker.storage.Rows.PagingRow;
import dev.queencell.broker.storage.Rows.PartitionRow;
import dev.queencell.broker.storage.Rows.QueueRow;
import dev.queencell.broker.storage.Rows.RateRow;
import dev.queencell.broker.storage.Rows.RetryRow;
import dev.queencell.broker.storage.SegmentReader.Source;
import java.util.Collection;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;
import java.util.UUID;
import java.util.function.BiConsumer;
import java.util.function.Consumer;
import java.util.function.ToLongFunction;
import java.util.stream.Collectors;
import java.util.stream.LongStream;

/** Reads tenants' stored state from the simulation's in-memory tables. */
record MemoryQueues(MemoryTables tables) implements StoredQueues {
  private static <T> List<T> only(Collection<T> rows, ToLongFunction<T> idOf, long[] ids) {
    var wanted = LongStream.of(ids).boxed().collect(Collectors.toSet());
    return rows.stream().filter(row -> wanted.contains(idOf.applyAsLong(row))).toList();
  }

  @Override
  public void queues(
      List<UUID> tenants, BiConsumer<QueueRow, byte[]> each, Consumer<PagingRow> paging) {
    tables.queues.values().stream()
        .filter(row -> tenants.contains(row.tenant()))
        .forEach(row -> {
          each.accept(row, tables.savedQueues.get(row.id()));
          Optional.ofNullable(tables.pagingStates.get(row.id())).ifPresent(paging);
        });
  }

  @Override
  public void groups(long[] queueIds, Consumer<GroupRow> each) {
    only(tables.groups.values(), GroupRow::queueId, queueIds).forEach(each);
  }

  @Override
  public void partitions(long[] queueIds, Consumer<StoredPartition> each) {
    for (var row : only(tables.partitions.values(), PartitionRow::queueId, queueIds)) {
      if (!tables.pagedOut.containsKey(row.id())) {
        each.accept(
            new StoredPartition(
                row,
                tables.checkpoints.get(row.id()),
                tables.idleOffsets.getOrDefault(row.id(), 0L),
                tables.lastDueMicros.getOrDefault(row.id(), 0L)));
      }
    }
  }

  @Override
  public void cursors(
      long[] partitionIds,
      Consumer<CursorRow> each,
      Consumer<RateRow> rates,
      Consumer<RetryRow> retries) {
    only(tables.rates.values(), RateRow::partitionId, partitionIds).forEach(rates);
    only(tables.retries.values(), RetryRow::partitionId, partitionIds).forEach(retries);
    only(tables.cursors.values(), CursorRow::partitionId, partitionIds).forEach(each);
  }

  @Override
  public void openMessages(long[] partitionIds, Consumer<OpenRow> each) {
    LongStream.of(partitionIds)
        .sorted()
        .distinct()
        .mapToObj(tables::openMessagesOf)
        .flatMap(Collection::stream)
        .forEach(row -> each.accept(tables.withCopyBytes(row)));
  }

  @Override
  public void formerIds(List<UUID> tenants, Consumer<FormerId> each) {
    // Only a move writes them, and a move needs PostgreSQL.
  }

  @Override
  public Map<Long, Long> messageTimes(Map<Long, Long> offsets) {
    var times = new HashMap<Long, Long>();
    offsets.forEach((id, offset) ->
        new MemorySegments(tables)
            .forward(Source.of(id), offset, Long.MAX_VALUE, 2, Long.MAX_VALUE).stream()
                .filter(segment -> segment.end() > offset)
                .findFirst()
                .ifPresent(segment -> times.put(id, segment.createdAtMicros())));
    return times;
  }

  @Override
  public List<DeadLetterSum> deadLetterSums(long[] queueIds) {
    var sums = new TreeMap<Long, DeadLetterSum>();
    for (var row : only(tables.deadLetters.values(), DeadLetterRow::queueId, queueIds)) {
      boolean isPagedOut = tables.pagedOut.containsKey(row.partitionId());
      sums.merge(
          isPagedOut ? -row.queueId() : row.partitionId(),
          new DeadLetterSum(
              row.queueId(), isPagedOut ? 0 : row.partitionId(), 1, row.storedBytes()),
          (a, b) ->
              new DeadLetterSum(
                  a.queueId(), a.partitionId(), a.count() + 1, a.bytes() + b.bytes()));
    }
    return List.copyOf(sums.values());
  }

  @Override
  public void close() {
    // It holds nothing but memory.
  }
}

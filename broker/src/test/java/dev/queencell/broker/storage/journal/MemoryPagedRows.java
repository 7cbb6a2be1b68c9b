package dev.queencell.broker.storage.journal;

import dev.queencell.broker.storage.PagedRows;
import dev.queencell.broker.storage.Rows.CursorRow;
import dev.queencell.broker.storage.Rows.DeferredTotals;
import dev.queencell.broker.storage.Rows.OpenRow;
import dev.queencell.broker.storage.Rows.PartitionRow;
import dev.queencell.broker.storage.Rows.RateRow;
import dev.queencell.broker.storage.Rows.RetryRow;
import java.util.Comparator;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.function.Consumer;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import java.util.stream.LongStream;
import java.util.stream.Stream;

/** Reads the rows of paged-out partitions from the simulation's in-memory tables. */
record MemoryPagedRows(MemoryTables tables) implements PagedRows {
  private PagedRows.Row row(PartitionRow identity) {
    var paged = tables.pagedOut.get(identity.id());
    return new PagedRows.Row(
        identity,
        tables.checkpoints.get(identity.id()),
        paged == null ? 0 : paged.epoch(),
        paged == null ? 0 : paged.usedMicros(),
        paged == null ? 0 : paged.dueMicros(),
        paged == null ? 0 : paged.lastDueMicros(),
        paged == null ? DeferredTotals.NONE : paged.deferred());
  }

  private Stream<PartitionRow> of(long queueId) {
    return tables.partitions.values().stream().filter(one -> one.queueId() == queueId);
  }

  @Override
  public List<PagedRows.Row> named(long[] queueIds, List<String> names) {
    var wanted = new HashSet<>(names);
    var byName =
        tables.partitions.values().stream()
            .filter(one -> wanted.contains(one.name()))
            .collect(Collectors.groupingBy(PartitionRow::name));
    return IntStream.range(0, queueIds.length)
        .boxed()
        .flatMap(i ->
            byName.getOrDefault(names.get(i), List.of()).stream()
                .filter(one -> one.queueId() == queueIds[i]))
        .map(this::row)
        .toList();
  }

  @Override
  public List<PagedRows.Row> numbered(long[] partitionIds) {
    return LongStream.of(partitionIds)
        .mapToObj(tables.partitions::get)
        .filter(Objects::nonNull)
        .map(this::row)
        .toList();
  }

  @Override
  public List<PagedRows.Row> page(
      long queueId, PagedRows.Order order, PagedRows.Position after, int rowsMax) {
    Comparator<PagedRows.Position> direction =
        order == PagedRows.Order.LAST_WRITE_DESCENDING
            ? Comparator.reverseOrder()
            : Comparator.naturalOrder();
    var from = order == PagedRows.Order.NAME ? new PagedRows.Position(0, after.name()) : after;
    return of(queueId)
        .map(this::row)
        .filter(row -> isIn(order, row) && direction.compare(row.positionIn(order), from) > 0)
        .sorted(Comparator.comparing(row -> row.positionIn(order), direction))
        .limit(rowsMax)
        .toList();
  }

  @Override
  public List<PagedRows.Row> candidates(PagedRows.Candidates wanted) {
    var scanned =
        of(wanted.queueId())
            .filter(one -> one.id() > wanted.afterId() && tables.pagedOut.containsKey(one.id()))
            .filter(one -> wanted.includesUnready() || tables.pagedOut.get(one.id()).isReady())
            .sorted(Comparator.comparingLong(PartitionRow::id))
            .limit(wanted.scannedMax())
            .map(this::row)
            .toList();
    return IntStream.range(0, scanned.size())
        .filter(i ->
            i + 1 == wanted.scannedMax()
                || (scanned.get(i).positionIn(PagedRows.Order.LAST_WRITE).micros()
                        >= wanted.sinceMicros()
                    && !isFinished(scanned.get(i), wanted)))
        .mapToObj(scanned::get)
        .limit(wanted.rowsMax())
        .toList();
  }

  private boolean isFinished(PagedRows.Row row, PagedRows.Candidates wanted) {
    var cursor =
        tables.cursors.get(new MemoryTables.CursorKey(row.identity().id(), wanted.unfinishedFor()));
    return wanted.unfinishedFor() != 0
        && row.epoch() >= wanted.placedEpoch()
        && row.deferred().rows() == 0
        && (cursor == null ? -1 : cursor.committed()) >= row.contents().nextOffset() - 1;
  }

  @Override
  public PagedRows.Sum sum(PagedRows.Scan scan) {
    var order = PagedRows.Order.LAST_WRITE;
    var rows = page(scan.queueId(), order, scan.after(), scan.rowsMax());
    var wanted = scan.summable();
    var otherIds = new HashSet<Long>();
    long partitions = 0;
    long messages = 0;
    long bytes = 0;
    for (var row : rows) {
      var contents = row.contents();
      long stored = contents.nextOffset() - contents.firstOffset();
      boolean hasDeferred = row.deferred().rows() > 0;
      if ((stored == 0 && !hasDeferred) || row.epoch() < wanted.purgedEpoch()) {
        continue;
      }
      if (!hasDeferred
          && row.epoch() < wanted.beforeEpoch()
          && contents.oldestAtMicros() >= wanted.sinceMicros()) {
        long spanMicros = contents.newestAtMicros() - contents.oldestAtMicros();
        partitions++;
        messages += stored;
        bytes +=
            contents.bytes() + scan.size().overheadBytes(contents.segments(), stored, spanMicros);
      } else {
        otherIds.add(row.identity().id());
      }
    }
    var next =
        rows.size() < scan.rowsMax() ? PagedRows.Position.END : rows.getLast().positionIn(order);
    return new PagedRows.Sum(rows.size(), partitions, messages, bytes, otherIds, next);
  }

  private static boolean isIn(PagedRows.Order order, PagedRows.Row row) {
    boolean isFilled = row.contents().firstOffset() < row.contents().nextOffset();
    return switch (order) {
      case NAME -> true;
      case LAST_WRITE, LAST_WRITE_DESCENDING -> row.epoch() != 0;
      case OLDEST_MESSAGE -> row.epoch() != 0 && isFilled;
      case LAST_USE -> row.epoch() != 0 && !isFilled;
      case DUE -> row.dueMicros() != 0;
      case LAST_DUE -> row.lastDueMicros() != 0;
    };
  }

  @Override
  public void cursors(
      long[] partitionIds,
      Consumer<CursorRow> each,
      Consumer<RateRow> rates,
      Consumer<RetryRow> retries) {
    new MemoryQueues(tables).cursors(partitionIds, each, rates, retries);
  }

  @Override
  public void openMessages(long[] partitionIds, long[] groupIds, Consumer<OpenRow> each) {
    for (long partitionId : partitionIds) {
      new MemoryQueues(tables)
          .openMessages(
              new long[] {partitionId},
              row ->
                  LongStream.of(groupIds)
                      .filter(id -> id == row.groupId())
                      .forEach(_ -> each.accept(row)));
    }
  }

  @Override
  public Map<Long, Long> deadLetters(long queueId, long[] partitionIds) {
    return tables.deadLetters.values().stream()
        .filter(row ->
            row.queueId() == queueId
                && LongStream.of(partitionIds).anyMatch(id -> id == row.partitionId()))
        .collect(Collectors.groupingBy(row -> row.partitionId(), Collectors.counting()));
  }

  @Override
  public long countLoaded(long queueId) {
    return of(queueId).map(this::row).filter(row -> row.epoch() == 0).count();
  }
}

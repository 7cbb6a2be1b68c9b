package dev.queencell.broker.storage.journal;

import dev.queencell.broker.storage.DeferredRows;
import dev.queencell.broker.storage.Rows.OpenKey;
import dev.queencell.broker.storage.Rows.OpenRow;
import dev.queencell.broker.storage.Segment;
import java.util.Comparator;
import java.util.List;
import java.util.Objects;
import java.util.stream.IntStream;
import java.util.stream.Stream;

/**
 * The rows of one cursor's uncompleted messages in {@link MemoryTables}, the simulation's database.
 */
record MemoryDeferredRows(MemoryTables tables, long partitionId, long groupId)
    implements DeferredRows {
  private static final Comparator<OpenRow> BY_OFFSET = Comparator.comparingLong(OpenRow::offset);

  private Stream<OpenRow> ofCursor() {
    return tables
        .openMessages
        .subMap(new OpenKey(partitionId, groupId, 0), new OpenKey(partitionId, groupId + 1, 0))
        .values()
        .stream();
  }

  private Stream<OpenRow> all() {
    return ofCursor().filter(OpenRow::deferred);
  }

  @Override
  public List<OpenRow> byTime(DueKey after, long nowMicros, int dueRowsMax) {
    var due =
        all()
            .filter(row -> row.dueAtMicros() <= nowMicros && DueKey.of(row).compareTo(after) > 0)
            .sorted(Comparator.comparing(DueKey::of))
            .limit(dueRowsMax);
    var next =
        all().filter(row -> row.dueAtMicros() > nowMicros).min(Comparator.comparing(DueKey::of));
    return Stream.concat(due, next.stream()).map(tables::withCopyBytes).toList();
  }

  @Override
  public List<OpenRow> byOffsets(List<Long> offsets) {
    return offsets.stream()
        .map(offset -> tables.openMessages.get(new OpenKey(partitionId, groupId, offset)))
        .filter(Objects::nonNull)
        .sorted(BY_OFFSET)
        .map(tables::withCopyBytes)
        .toList();
  }

  @Override
  public List<OpenRow> byKeys(List<Long> highs, List<Long> lows) {
    return firstOfEach(all().toList(), highs, lows);
  }

  @Override
  public List<OpenRow> byKeysIn(
      List<Long> highs, List<Long> lows, List<Long> firsts, List<Long> lasts) {
    var ranged =
        ofCursor()
            .filter(row ->
                IntStream.range(0, firsts.size())
                    .anyMatch(i -> firsts.get(i) <= row.offset() && row.offset() <= lasts.get(i)));
    return firstOfEach(ranged.toList(), highs, lows);
  }

  private List<OpenRow> firstOfEach(List<OpenRow> rows, List<Long> highs, List<Long> lows) {
    return IntStream.range(0, highs.size())
        .boxed()
        .flatMap(i ->
            rows.stream()
                .filter(row -> row.keyHigh() == highs.get(i) && row.keyLow() == lows.get(i))
                .min(BY_OFFSET)
                .stream())
        .sorted(BY_OFFSET)
        .map(tables::withCopyBytes)
        .toList();
  }

  @Override
  public List<Segment> copies(List<Long> offsets) {
    return byOffsets(offsets).stream()
        .filter(row -> row.copyBytes() > 0)
        .map(row ->
            new Segment(
                row.offset(),
                1,
                row.createdAtMicros(),
                tables.copies.get(new OpenKey(partitionId, groupId, row.offset()))))
        .toList();
  }
}

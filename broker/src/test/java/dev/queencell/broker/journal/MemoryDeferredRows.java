package dev.queencell.broker.journal;

import dev.queencell.broker.store.DeferredRows;
import dev.queencell.broker.store.Rows.OpenKey;
import dev.queencell.broker.store.Rows.OpenRow;
import java.util.Comparator;
import java.util.List;
import java.util.Objects;
import java.util.stream.IntStream;
import java.util.stream.Stream;

/** One cursor's deferred rows in {@link MemoryTables}. */
record MemoryDeferredRows(MemoryTables tables, long partitionId, long groupId)
    implements DeferredRows {
  private static final Comparator<OpenRow> BY_OFFSET = Comparator.comparingLong(OpenRow::offset);

  private Stream<OpenRow> all() {
    return tables.openMessages.values().stream()
        .filter(
            row -> row.deferred() && row.partitionId() == partitionId && row.groupId() == groupId);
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
        .filter(OpenRow::deferred)
        .sorted(BY_OFFSET)
        .map(tables::withCopyBytes)
        .toList();
  }

  @Override
  public List<OpenRow> byKeys(List<Long> highs, List<Long> lows) {
    return IntStream.range(0, highs.size())
        .boxed()
        .flatMap(
            i ->
                all()
                    .filter(row -> row.keyHigh() == highs.get(i) && row.keyLow() == lows.get(i))
                    .min(BY_OFFSET)
                    .stream())
        .sorted(BY_OFFSET)
        .map(tables::withCopyBytes)
        .toList();
  }
}

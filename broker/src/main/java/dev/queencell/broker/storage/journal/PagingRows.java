package dev.queencell.broker.storage.journal;

import dev.queencell.broker.storage.Rows.PagedRow;
import dev.queencell.broker.storage.Rows.PagingRow;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.stream.Collectors;
import java.util.stream.LongStream;

/**
 * The rows that a commit writes when partitions are paged into the broker's memory or out of it.
 * Page-ins are written before page-outs.
 */
public final class PagingRows {
  public final List<Long> pagedIn = new ArrayList<>();
  public final List<PagedRow> pagedOut = new ArrayList<>();

  /** One row for each queue whose paged-out partitions have changed. */
  public final List<PagingRow> states = new ArrayList<>();

  /** The next offsets of the partitions in memory whose backlog is only that of a replay. */
  public final Map<Long, Long> idleOffsets = new LinkedHashMap<>(0);

  /** For the partitions that got a long delay, a time after which no message falls due. */
  public final Map<Long, Long> lastDueMicros = new LinkedHashMap<>(0);

  void addTo(List<Part> parts) {
    addValues(parts, "paging/idle", idleOffsets);
    addValues(parts, "paging/last_due", lastDueMicros);
    if (!pagedIn.isEmpty()) {
      parts.add(Part.of("paging/in", Part.longs(pagedIn, Long::longValue)));
    }
    if (!pagedOut.isEmpty()) {
      var contents =
          pagedOut.stream()
              .map(row -> new Commit.PartitionContents(row.partitionId(), row.contents()));
      var columns = new ArrayList<>(Part.contents(contents.toList()).parameters());
      columns.add(Part.longs(pagedOut, PagedRow::epoch));
      columns.add(Part.longs(pagedOut, PagedRow::usedMicros));
      columns.add(Part.longs(pagedOut, PagedRow::dueMicros));
      columns.add(Part.longs(pagedOut, PagedRow::lastDueMicros));
      columns.add(Part.ints(pagedOut, row -> row.deferred().rows()));
      columns.add(Part.longs(pagedOut, row -> row.deferred().bytes()));
      columns.add(Part.ints(pagedOut, row -> row.deferred().outliving()));
      columns.add(pagedOut.stream().map(PagedRow::isReady).toArray(Boolean[]::new));
      parts.add(new Part("paging/out", columns));
    }
    if (!states.isEmpty()) {
      parts.add(
          Part.of(
              "paging/write_states",
              Part.longs(states, PagingRow::queueId),
              states.stream().map(PagingRow::state).toArray(byte[][]::new),
              states.stream().map(PagingRows::timesLiteral).toArray(String[]::new)));
    }
  }

  private static void addValues(List<Part> parts, String statement, Map<Long, Long> byPartition) {
    if (!byPartition.isEmpty()) {
      var ids = List.copyOf(byPartition.keySet());
      parts.add(
          Part.of(statement, Part.longs(ids, Long::longValue), Part.longs(ids, byPartition::get)));
    }
  }

  /** The arrays differ in length, so they can't travel as one array of arrays. */
  private static String timesLiteral(PagingRow row) {
    return LongStream.of(row.times())
        .mapToObj(Long::toString)
        .collect(Collectors.joining(",", "{", "}"));
  }
}

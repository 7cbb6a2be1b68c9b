package dev.queencell.broker.storage.journal;

import dev.queencell.broker.storage.Rows.CursorRow;
import dev.queencell.broker.storage.Rows.HashRow;
import dev.queencell.broker.storage.Rows.PartitionRow;
import dev.queencell.broker.storage.Rows.SegmentRow;
import dev.queencell.platform.sql.Tx;
import java.sql.SQLException;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.function.ToIntFunction;
import java.util.function.ToLongFunction;

/**
 * One SQL statement of a commit, by name, with its parameters. Multiple rows are passed as one
 * binary array per column, so that one prepared statement serves any number of rows.
 */
record Part(String statement, List<Object> parameters) {
  static Part of(String statement, Object... parameters) {
    return new Part(statement, Arrays.asList(parameters));
  }

  /** A single row goes as plain values, which costs PostgreSQL less than seven arrays. */
  static Part segments(List<SegmentRow> rows) {
    if (rows.size() == 1) {
      var row = rows.getFirst();
      return of(
          "insert_segment",
          row.partitionId(),
          row.base(),
          row.count(),
          row.codec(),
          row.slot(),
          row.createdAtMicros(),
          row.frames());
    }
    return of(
        "insert_segments",
        longs(rows, SegmentRow::partitionId),
        longs(rows, SegmentRow::base),
        ints(rows, SegmentRow::count),
        rows.stream().map(SegmentRow::codec).toArray(Short[]::new),
        rows.stream().map(SegmentRow::slot).toArray(Short[]::new),
        longs(rows, SegmentRow::createdAtMicros),
        rows.stream().map(SegmentRow::frames).toArray(byte[][]::new));
  }

  static Part newCursors(List<CursorRow> rows) {
    return new Part("insert_cursors", cursorColumns(rows));
  }

  /**
   * Updates the rows whose stored revision is the previous one; too few updates fail the commit.
   */
  static Part changedCursors(List<CursorRow> rows, int requiredRows) {
    var parameters = new ArrayList<>(cursorColumns(rows));
    parameters.add(requiredRows);
    return new Part("update_cursors", parameters);
  }

  private static List<Object> cursorColumns(List<CursorRow> rows) {
    return List.of(
        longs(rows, CursorRow::partitionId),
        longs(rows, CursorRow::groupId),
        ints(rows, CursorRow::revision),
        longs(rows, CursorRow::committed),
        longs(rows, CursorRow::leaseHigh),
        longs(rows, CursorRow::leaseLow),
        longs(rows, CursorRow::leaseEnd),
        longs(rows, CursorRow::leaseUntilMicros),
        ints(rows, CursorRow::attempts),
        longs(rows, CursorRow::attemptBase),
        ints(rows, CursorRow::retries));
  }

  static Part hashes(List<HashRow> rows) {
    return of(
        "insert_hashes",
        longs(rows, HashRow::partitionId),
        longs(rows, HashRow::base),
        rows.stream().map(HashRow::slot).toArray(Short[]::new),
        longs(rows, HashRow::createdAtMicros),
        rows.stream().map(HashRow::hashes).toArray(byte[][]::new));
  }

  static Part partitions(List<PartitionRow> rows) {
    return of(
        "insert_partitions",
        longs(rows, PartitionRow::id),
        longs(rows, PartitionRow::queueId),
        rows.stream().map(PartitionRow::name).toArray(String[]::new),
        longs(rows, PartitionRow::createdAtMicros));
  }

  static Part contents(List<Commit.PartitionContents> rows) {
    return of(
        "checkpoint_partitions",
        longs(rows, Commit.PartitionContents::partitionId),
        longs(rows, row -> row.contents().firstOffset()),
        longs(rows, row -> row.contents().nextOffset()),
        ints(rows, row -> row.contents().segments()),
        longs(rows, row -> row.contents().bytes()),
        longs(rows, row -> row.contents().oldestAtMicros()),
        longs(rows, row -> row.contents().newestAtMicros()),
        rows.stream().map(row -> row.contents().sweepDue()).toArray(Boolean[]::new));
  }

  void write(Tx tx) throws SQLException {
    tx.change(statement, parameters.toArray());
  }

  static <T> long[] longs(List<T> rows, ToLongFunction<T> column) {
    var values = new long[rows.size()];
    for (int i = 0; i < values.length; i++) {
      values[i] = column.applyAsLong(rows.get(i));
    }
    return values;
  }

  static <T> int[] ints(List<T> rows, ToIntFunction<T> column) {
    var values = new int[rows.size()];
    for (int i = 0; i < values.length; i++) {
      values[i] = column.applyAsInt(rows.get(i));
    }
    return values;
  }
}

package dev.queencell.broker.storage.journal;

import dev.queencell.broker.storage.PagedRows;
import dev.queencell.broker.storage.Rows.CursorRow;
import dev.queencell.broker.storage.Rows.DeferredTotals;
import dev.queencell.broker.storage.Rows.OpenRow;
import dev.queencell.broker.storage.Rows.RateRow;
import dev.queencell.broker.storage.Rows.RetryRow;
import dev.queencell.broker.storage.StoredSize;
import dev.queencell.platform.sql.Tx;
import java.sql.ResultSet;
import java.sql.SQLException;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.function.Consumer;

/**
 * Reads partitions that are paged out of the broker's memory from PostgreSQL, with one statement
 * per call.
 */
record PostgresPagedRows(Tx tx) implements PagedRows {
  @Override
  public List<Row> named(long[] queueIds, List<String> names) throws SQLException {
    return tx.list("paging/named", PostgresPagedRows::row, queueIds, names);
  }

  @Override
  public List<Row> numbered(long[] partitionIds) throws SQLException {
    return tx.list("paging/numbered", PostgresPagedRows::row, partitionIds);
  }

  @Override
  public List<Row> page(long queueId, Order order, Position after, int rowsMax)
      throws SQLException {
    var statement =
        switch (order) {
          case NAME -> "paging/by_name";
          case LAST_WRITE -> "paging/by_write";
          case LAST_WRITE_DESCENDING -> "paging/by_write_back";
          case OLDEST_MESSAGE -> "paging/by_oldest";
          case LAST_USE -> "paging/by_use";
          case DUE -> "paging/by_due";
          case LAST_DUE -> "paging/by_last_due";
        };
    return order == Order.NAME
        ? tx.list(statement, PostgresPagedRows::row, queueId, after.name(), rowsMax)
        : tx.list(
            statement, PostgresPagedRows::row, queueId, after.micros(), after.name(), rowsMax);
  }

  @Override
  public List<Row> candidates(Candidates wanted) throws SQLException {
    return tx.list(
        "paging/candidates",
        PostgresPagedRows::row,
        wanted.queueId(),
        wanted.afterId(),
        wanted.sinceMicros(),
        wanted.includesUnready(),
        wanted.scannedMax(),
        wanted.rowsMax(),
        wanted.unfinishedFor(),
        wanted.placedEpoch());
  }

  @Override
  public Sum sum(Scan scan) throws SQLException {
    Tx.Row<Sum> sum =
        row ->
            new Sum(
                row.getInt("scanned"),
                row.getLong("partitions"),
                row.getLong("messages"),
                row.getLong("bytes"),
                Set.of((Long[]) row.getArray("other_ids").getArray()),
                row.getInt("scanned") < scan.rowsMax()
                    ? Position.END
                    : new Position(row.getLong("last_micros"), row.getString("last_name")));
    return tx.one(
            "paging/sum",
            sum,
            scan.queueId(),
            scan.after().micros(),
            scan.after().name(),
            scan.rowsMax(),
            scan.summable().purgedEpoch(),
            scan.summable().beforeEpoch(),
            scan.summable().sinceMicros(),
            StoredSize.ROW_BYTES,
            StoredSize.KEY_BYTES,
            scan.size().keyRetentionMicros())
        .orElseThrow();
  }

  private static Row row(ResultSet row) throws SQLException {
    var stored = PostgresQueues.partition(row);
    return new Row(
        stored.row(),
        stored.contents(),
        row.getLong("paged_epoch"),
        row.getLong("paged_used_micros"),
        row.getLong("paged_due_micros"),
        row.getLong("paged_last_due_micros"),
        new DeferredTotals(
            row.getInt("paged_deferred_rows"),
            row.getLong("paged_deferred_bytes"),
            row.getInt("paged_outliving")));
  }

  @Override
  public void cursors(
      long[] partitionIds,
      Consumer<CursorRow> each,
      Consumer<RateRow> rates,
      Consumer<RetryRow> retries)
      throws SQLException {
    tx.visit("tenant/cursors", PostgresQueues.cursorVisitor(each, rates, retries), partitionIds);
  }

  @Override
  public void openMessages(long[] partitionIds, long[] groupIds, Consumer<OpenRow> each)
      throws SQLException {
    tx.each("paging/open_messages", PostgresQueues::openMessage, each, partitionIds, groupIds);
  }

  @Override
  public Map<Long, Long> deadLetters(long queueId, long[] partitionIds) throws SQLException {
    return tx.byId("paging/dead_letters", row -> row.getLong(2), queueId, partitionIds);
  }

  @Override
  public long countLoaded(long queueId) throws SQLException {
    return tx.number("paging/count_loaded", queueId);
  }
}

package dev.queencell.broker.storage.journal;

import dev.queencell.broker.storage.Rows.Contents;
import dev.queencell.broker.storage.Rows.CursorRow;
import dev.queencell.broker.storage.Rows.GroupRow;
import dev.queencell.broker.storage.Rows.OpenRow;
import dev.queencell.broker.storage.Rows.PagingRow;
import dev.queencell.broker.storage.Rows.PartitionRow;
import dev.queencell.broker.storage.Rows.QueueRow;
import dev.queencell.broker.storage.Rows.RateRow;
import dev.queencell.broker.storage.Rows.RetryRow;
import dev.queencell.broker.storage.SegmentReader;
import dev.queencell.broker.storage.SlotRange;
import dev.queencell.platform.sql.Tx;
import java.sql.Connection;
import java.sql.ResultSet;
import java.sql.SQLException;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.UUID;
import java.util.function.BiConsumer;
import java.util.function.Consumer;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/** Reads the rows for loading tenants from PostgreSQL, in one transaction. */
record PostgresQueues(Connection session, Tx tx, SegmentReader segments) implements StoredQueues {

  @Override
  public void queues(
      List<UUID> tenants, BiConsumer<QueueRow, byte[]> each, Consumer<PagingRow> paging)
      throws SQLException {
    Tx.Visitor visitor =
        row -> {
          each.accept(queue(row), row.getBytes("saved"));
          var state = row.getBytes("paging");
          if (state != null) {
            var times =
                Stream.of((Long[]) row.getArray("times").getArray()).mapToLong(Long::longValue);
            paging.accept(new PagingRow(row.getLong("id"), state, times.toArray()));
          }
        };
    tx.visit("tenant/queues", visitor, tenants);
  }

  private static QueueRow queue(ResultSet row) throws SQLException {
    return new QueueRow(
        row.getLong("id"),
        row.getObject("tenant", UUID.class),
        row.getString("name"),
        row.getString("namespace"),
        row.getString("task"),
        row.getString("options"),
        row.getLong("created_at_micros"),
        new SlotRange(row.getShort("bucket_min"), row.getShort("bucket_max")),
        new SlotRange(row.getShort("hash_bucket_min"), row.getShort("hash_bucket_max")),
        row.getBoolean("awaited"));
  }

  @Override
  public void groups(long[] queueIds, Consumer<GroupRow> each) throws SQLException {
    tx.each("tenant/groups", PostgresQueues::group, each, queueIds);
  }

  private static GroupRow group(ResultSet row) throws SQLException {
    return new GroupRow(
        row.getLong("id"),
        row.getLong("queue_id"),
        row.getString("name"),
        row.getBoolean("registered"),
        row.getString("mode"),
        row.getLong("subscribed_from_micros"),
        row.getBoolean("conflation"),
        row.getBoolean("chose_jobs"),
        row.getBoolean("seeded"),
        row.getLong("created_at_micros"));
  }

  @Override
  public void partitions(long[] queueIds, Consumer<StoredPartition> each) throws SQLException {
    tx.each("tenant/partitions", PostgresQueues::partition, each, queueIds);
  }

  static StoredPartition partition(ResultSet row) throws SQLException {
    return new StoredPartition(
        new PartitionRow(
            row.getLong("id"),
            row.getLong("queue_id"),
            row.getString("name"),
            row.getLong("created_at_micros")),
        contents(row),
        row.getLong("idle_offset"),
        row.getLong("last_due_micros"));
  }

  static Contents contents(ResultSet row) throws SQLException {
    return new Contents(
        row.getLong("first_offset"),
        row.getLong("next_offset"),
        row.getInt("segment_count"),
        row.getLong("retained_bytes"),
        row.getLong("oldest_at_micros"),
        row.getLong("newest_at_micros"),
        row.getBoolean("sweep_due"));
  }

  @Override
  public void cursors(
      long[] partitionIds,
      Consumer<CursorRow> each,
      Consumer<RateRow> rates,
      Consumer<RetryRow> retries)
      throws SQLException {
    tx.visit("tenant/cursors", cursorVisitor(each, rates, retries), partitionIds);
  }

  static Tx.Visitor cursorVisitor(
      Consumer<CursorRow> each, Consumer<RateRow> rates, Consumer<RetryRow> retries) {
    return row -> {
      var cursor = cursor(row);
      each.accept(cursor);
      int unanswered = row.getInt("unanswered");
      if (!row.wasNull()) {
        retries.accept(
            new RetryRow(
                cursor.partitionId(),
                cursor.groupId(),
                unanswered,
                row.getLong("singly_up_to"),
                row.getBoolean("singly_after_failure"),
                row.getLong("retry_at_micros")));
      }
      var log = row.getBytes("rate_log");
      if (log != null) {
        rates.accept(new RateRow(cursor.partitionId(), cursor.groupId(), log));
      }
    };
  }

  private static CursorRow cursor(ResultSet row) throws SQLException {
    return new CursorRow(
        row.getLong("partition_id"),
        row.getLong("group_id"),
        row.getInt("revision"),
        row.getLong("committed"),
        row.getLong("lease_high"),
        row.getLong("lease_low"),
        row.getLong("lease_end"),
        row.getLong("lease_until_micros"),
        row.getInt("attempts"),
        row.getLong("attempt_base"),
        row.getInt("retries"));
  }

  @Override
  public void openMessages(long[] partitionIds, Consumer<OpenRow> each) throws SQLException {
    tx.each("tenant/open_messages", PostgresQueues::openMessage, each, partitionIds);
  }

  static OpenRow openMessage(ResultSet row) throws SQLException {
    return new OpenRow(
        row.getLong("partition_id"),
        row.getLong("group_id"),
        row.getLong("message_offset"),
        row.getLong("key_high"),
        row.getLong("key_low"),
        row.getLong("created_at_micros"),
        row.getLong("opened_at_micros"),
        row.getLong("lease_high"),
        row.getLong("lease_low"),
        row.getBoolean("leased"),
        row.getLong("leased_at_micros"),
        row.getLong("due_at_micros"),
        row.getInt("deliveries"),
        row.getInt("failures"),
        row.getLong("first_delivered_micros"),
        row.getInt("copy_bytes"),
        row.getBoolean("deferred"),
        row.getInt("unanswered"),
        row.getInt("lease_size"),
        row.getBoolean("alone"));
  }

  @Override
  public List<DeadLetterSum> deadLetterSums(long[] queueIds) throws SQLException {
    return tx.list(
        "tenant/dead_letters",
        row -> new DeadLetterSum(row.getLong(1), row.getLong(2), row.getLong(3), row.getLong(4)),
        queueIds);
  }

  @Override
  public void formerIds(List<UUID> tenants, Consumer<FormerId> each) throws SQLException {
    tx.each("tenant/former_ids", PostgresQueues::formerId, each, tenants);
  }

  private static FormerId formerId(ResultSet row) throws SQLException {
    return new FormerId(
        row.getObject(1, UUID.class), row.getObject(2, UUID.class), row.getObject(3, UUID.class));
  }

  @Override
  public Map<Long, Long> messageTimes(Map<Long, Long> offsets) throws SQLException {
    var places = new ArrayList<SegmentReader.Place>();
    offsets.forEach((partition, offset) -> places.add(new SegmentReader.Place(partition, offset)));
    return segments.times(places).entrySet().stream()
        .collect(Collectors.toMap(time -> time.getKey().partitionId(), Map.Entry::getValue));
  }

  @Override
  public void close() throws SQLException {
    session.rollback();
    session.setAutoCommit(true);
  }
}

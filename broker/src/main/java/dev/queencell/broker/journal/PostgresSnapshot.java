package dev.queencell.broker.journal;

import dev.queencell.broker.store.Database;
import dev.queencell.broker.store.Rows.Contents;
import dev.queencell.broker.store.Rows.CursorRow;
import dev.queencell.broker.store.Rows.GroupRow;
import dev.queencell.broker.store.Rows.HighestIds;
import dev.queencell.broker.store.Rows.OpenRow;
import dev.queencell.broker.store.Rows.PartitionRow;
import dev.queencell.broker.store.Rows.QueueRow;
import dev.queencell.broker.store.Rows.RateRow;
import dev.queencell.broker.store.Rows.SegmentRow;
import dev.queencell.broker.store.SegmentReader;
import dev.queencell.platform.sql.Primary;
import dev.queencell.platform.sql.Statements;
import dev.queencell.platform.sql.Tx;
import java.sql.Connection;
import java.sql.ResultSet;
import java.sql.SQLException;
import java.util.Arrays;
import java.util.List;
import java.util.Map;
import java.util.UUID;
import java.util.function.Consumer;

/** A snapshot as one repeatable-read transaction on a session of its own. */
final class PostgresSnapshot implements Snapshot {
  private static final Statements SQL = Statements.beside(PostgresSnapshot.class);

  /** The newest segments are found by their index, also where the planner would rather read all. */
  private static final String SESSION_SETTINGS = "SET enable_seqscan = off; SET jit = off";

  private final Connection connection;
  private final Tx tx;

  private PostgresSnapshot(Connection connection) {
    this.connection = connection;
    this.tx = new Tx(connection, SQL);
  }

  static Snapshot open(Database database) throws SQLException {
    var connection =
        Database.withSettings(database.open("loader", Primary.NO_TIMEOUT), SESSION_SETTINGS);
    try {
      connection.setAutoCommit(false);
      connection.setTransactionIsolation(Connection.TRANSACTION_REPEATABLE_READ);
      return new PostgresSnapshot(connection);
    } catch (SQLException e) {
      Database.close(connection);
      throw e;
    }
  }

  @Override
  public HighestIds ids() throws SQLException {
    return tx.one("load/ids", HighestIds.class).orElseThrow();
  }

  @Override
  public List<QueueRow> queues() throws SQLException {
    return tx.list("load/queues", QueueRow.class);
  }

  @Override
  public List<GroupRow> groups() throws SQLException {
    return tx.list("load/groups", GroupRow.class);
  }

  @Override
  public void partitions(Consumer<StoredPartition> each) throws SQLException {
    tx.visit("load/partitions", row -> each.accept(partition(row)), tx.number("load/checkpoint"));
  }

  private static StoredPartition partition(ResultSet row) throws SQLException {
    return new StoredPartition(
        new PartitionRow(
            row.getLong("id"),
            row.getLong("queue_id"),
            row.getString("name"),
            row.getLong("created_at_micros")),
        new Contents(
            row.getLong("first_offset"),
            row.getLong("next_offset"),
            row.getInt("segment_count"),
            row.getLong("retained_bytes"),
            row.getLong("oldest_at_micros"),
            row.getLong("newest_at_micros"),
            row.getBoolean("sweep_due")),
        row.getBoolean("rolled_forward"));
  }

  @Override
  public void cursors(long leaseMsMax, Consumer<CursorRow> each) throws SQLException {
    tx.visit("load/cursors", row -> each.accept(cursor(row)), leaseMsMax);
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
        row.getLong("lease_ms"),
        row.getInt("attempts"),
        row.getLong("attempt_base"),
        row.getInt("retries"));
  }

  @Override
  public void openMessages(Consumer<OpenRow> each) throws SQLException {
    tx.visit("load/open_messages", row -> each.accept(openMessage(row)));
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
        row.getBoolean("deferred"));
  }

  @Override
  public void rates(Consumer<RateRow> each) throws SQLException {
    tx.visit(
        "load/rates",
        row -> each.accept(new RateRow(row.getLong(1), row.getLong(2), row.getBytes(3))));
  }

  @Override
  public Map<Long, Long> messageTimes(Map<Long, Long> offsets) throws SQLException {
    return new SegmentReader(connection).times(offsets);
  }

  @Override
  public List<DeadLetterSum> deadLetterSums() throws SQLException {
    return tx.list("load/dead_letters", DeadLetterSum.class);
  }

  @Override
  public List<TraceSum> traceSums() throws SQLException {
    return tx.list("load/trace_sums", TraceSum.class);
  }

  @Override
  public List<EntrySum> entrySums() throws SQLException {
    return tx.list("entries/sums", EntrySum.class);
  }

  @Override
  public long lastEntryVersion() throws SQLException {
    return tx.number("entries/last_version");
  }

  @Override
  public List<DefaultRetention> defaultRetentions() throws SQLException {
    return tx.list("load/default_retentions", DefaultRetention.class);
  }

  @Override
  public List<MovingTenant> movingTenants() throws SQLException {
    return tx.list(
        "moving/shut", row -> new MovingTenant(row.getObject(1, UUID.class), row.getBoolean(2)));
  }

  @Override
  public List<FormerPartition> formerPartitions() throws SQLException {
    return tx.list("moving/former_partitions", FormerPartition.class);
  }

  @Override
  public boolean hasEntryMark(long epoch, long version) throws SQLException {
    return tx.one("probe_entries", row -> true, epoch, version).isPresent();
  }

  @Override
  public boolean hasSegment(SegmentRow segment) throws SQLException {
    Tx.Row<Boolean> same =
        row ->
            row.getShort(1) == segment.codec() && Arrays.equals(row.getBytes(2), segment.frames());
    return tx.one("probe_segment", same, segment.partitionId(), segment.base(), segment.slot())
        .orElse(false);
  }

  @Override
  public boolean hasCursor(CursorRow cursor) throws SQLException {
    Tx.Row<Boolean> same =
        row ->
            row.getInt(1) == cursor.revision()
                && row.getLong(2) == cursor.committed()
                && row.getLong(3) == cursor.leaseHigh()
                && row.getLong(4) == cursor.leaseLow();
    return tx.one("probe_cursor", same, cursor.partitionId(), cursor.groupId()).orElse(false);
  }

  @Override
  public boolean hasTrace(UUID id) throws SQLException {
    return tx.one("probe_trace", row -> true, id).isPresent();
  }

  @Override
  public void close() {
    Database.close(connection);
  }
}

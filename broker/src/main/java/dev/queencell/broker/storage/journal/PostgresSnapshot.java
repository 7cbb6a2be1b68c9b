package dev.queencell.broker.storage.journal;

import dev.queencell.broker.engine.EntrySum;
import dev.queencell.broker.storage.Database;
import dev.queencell.broker.storage.Rows.ClockRow;
import dev.queencell.broker.storage.Rows.Contents;
import dev.queencell.broker.storage.Rows.CursorRow;
import dev.queencell.broker.storage.Rows.HighestIds;
import dev.queencell.broker.storage.Rows.LimitsRow;
import dev.queencell.broker.storage.Rows.OpenRow;
import dev.queencell.broker.storage.Rows.SegmentRow;
import dev.queencell.broker.storage.TenantSummary;
import dev.queencell.broker.storage.Timeline;
import dev.queencell.platform.sql.Primary;
import dev.queencell.platform.sql.Statements;
import dev.queencell.platform.sql.Tx;
import java.sql.Connection;
import java.sql.ResultSet;
import java.sql.SQLException;
import java.util.Arrays;
import java.util.Collection;
import java.util.List;
import java.util.UUID;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.BiConsumer;
import java.util.function.Consumer;
import java.util.stream.Stream;

/**
 * A consistent, read-only view of the broker's database ({@link Snapshot}), implemented as one
 * repeatable-read transaction on a dedicated connection.
 */
record PostgresSnapshot(Connection connection, Tx tx) implements Snapshot {
  private static final Statements SQL = Statements.beside(PostgresSnapshot.class);

  /** The newest segments are found by their index, also where the planner would rather read all. */
  private static final String SESSION_SETTINGS = "SET enable_seqscan = off; SET jit = off";

  static Snapshot open(Database database) throws SQLException {
    var connection =
        Database.withSettings(database.open("loader", Primary.NO_TIMEOUT), SESSION_SETTINGS);
    try {
      connection.setAutoCommit(false);
      connection.setTransactionIsolation(Connection.TRANSACTION_REPEATABLE_READ);
      return new PostgresSnapshot(connection, new Tx(connection, SQL));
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
  public StoredTime time() throws SQLException {
    return tx.one("load/time", PostgresSnapshot::time).orElseThrow();
  }

  private static StoredTime time(ResultSet row) throws SQLException {
    var periods = Stream.of((Long[]) row.getArray("periods").getArray()).mapToLong(Long::longValue);
    var clock =
        new ClockRow(
            row.getString("boot_id"),
            row.getLong("base_micros"),
            row.getLong("base_nanos"),
            Timeline.of(periods.toArray()));
    return new StoredTime(
        clock,
        row.getLong("newest_micros"),
        row.getLong("database_micros"),
        row.getLong("version_lead"));
  }

  @Override
  public void tenants(BiConsumer<UUID, TenantSummary> each) throws SQLException {
    tx.visit("load/tenants", row -> each.accept(row.getObject(1, UUID.class), summary(row)));
  }

  /**
   * Reads columns by index, because start-up waits for this while the JVM is still interpreting.
   */
  private static TenantSummary summary(ResultSet row) throws SQLException {
    long wakeAtMicros = row.getLong(2);
    if (row.wasNull()) {
      return TenantSummary.UNKNOWN;
    }
    return new TenantSummary(
        wakeAtMicros,
        row.getLong(3),
        row.getLong(4),
        row.getLong(5),
        row.getLong(6),
        row.getLong(7),
        row.getLong(8),
        row.getLong(9),
        row.getLong(10),
        new TenantSummary.Lag(row.getLong(11), row.getLong(12), row.getLong(13)),
        new TenantSummary.DeadLetters(
            row.getLong(14), row.getLong(15), row.getString(16), row.getLong(17)),
        new TenantSummary.Unfinished(row.getLong(18), row.getLong(19), row.getLong(20)),
        row.getLong(21));
  }

  @Override
  public void rolledForward(BiConsumer<Long, Contents> each) throws SQLException {
    tx.visit(
        "load/rolled_forward",
        row -> each.accept(row.getLong("id"), PostgresQueues.contents(row)),
        tx.number("load/checkpoint"));
  }

  @Override
  public long loggedCursors(Consumer<CursorRow> each) throws SQLException {
    var firstStamp = new AtomicLong();
    tx.visit(
        "cursor_log/read",
        row -> {
          firstStamp.compareAndSet(0, row.getLong("stamp"));
          CursorLog.decode(row.getBytes("cursors"), row.getLong("stamp"), each);
        });
    return firstStamp.get();
  }

  @Override
  public Collection<OpenRow> loggedLeases() throws SQLException {
    var log = new LeaseLog.Reader();
    tx.visit("cursor_log/leases", row -> log.read(row.getBytes("leases")));
    return log.leases();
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
  public List<LimitsRow> limits() throws SQLException {
    return tx.list(
        "load/limits", row -> new LimitsRow(row.getObject(1, UUID.class), row.getString(2)));
  }

  @Override
  public List<MovingTenant> movingTenants() throws SQLException {
    return tx.list(
        "moving/shut", row -> new MovingTenant(row.getObject(1, UUID.class), row.getBoolean(2)));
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
  public boolean hasLoggedCursors(long stamp) throws SQLException {
    return tx.one("cursor_log/probe", row -> true, stamp).isPresent();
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

package dev.queencell.broker.journal;

import dev.queencell.broker.store.Rows.ClockRow;
import dev.queencell.broker.store.Rows.Contents;
import dev.queencell.broker.store.Rows.CursorRow;
import dev.queencell.broker.store.Rows.HighestIds;
import dev.queencell.broker.store.Rows.LimitsRow;
import dev.queencell.broker.store.Rows.SegmentRow;
import dev.queencell.broker.store.TenantSummary;
import java.sql.SQLException;
import java.util.List;
import java.util.UUID;
import java.util.function.BiConsumer;
import java.util.function.Consumer;

/**
 * The durable state at one instant: what a term starts from, and the rows by which {@link
 * CommitProbe} settles a commit in doubt. Rows come in no order. Not thread-safe.
 */
public interface Snapshot extends AutoCloseable {
  /** What a tenant's traces count towards its storage. */
  record TraceSum(UUID tenant, long bytes) {}

  /** A tenant's entries of one kind. */
  record EntrySum(UUID tenant, String kind, long entries, long bytes) {}

  /** A tenant that moves to another cell, or is {@code gone} there. */
  record MovingTenant(UUID tenant, boolean gone) {}

  /**
   * What a term needs to continue broker time.
   *
   * @param newestMicros the newest time that was given out; 0 for none
   * @param databaseMicros the database's wall clock now
   * @param versionLead how far the versions of entries are ahead of broker time
   */
  record StoredTime(ClockRow clock, long newestMicros, long databaseMicros, long versionLead) {
    /** Of an empty database. */
    public static final StoredTime NONE = new StoredTime(ClockRow.NONE, 0, 0, 0);
  }

  HighestIds ids() throws SQLException;

  StoredTime time() throws SQLException;

  /** Visits each tenant that has queues, with its summary or {@link TenantSummary#UNKNOWN}. */
  void tenants(BiConsumer<UUID, TenantSummary> each) throws SQLException;

  /** Visits the partitions that have segments behind their checkpoint, with those counted in. */
  void rolledForward(BiConsumer<Long, Contents> each) throws SQLException;

  /**
   * Visits the cursors of the cursor log, oldest first, each as the next write of its row.
   *
   * @return the stamp of the log's first row; 0 for none
   */
  long loggedCursors(Consumer<CursorRow> each) throws SQLException;

  List<TraceSum> traceSums() throws SQLException;

  List<EntrySum> entrySums() throws SQLException;

  /** The highest version that a commit of entries was marked with; 0 for none. */
  long lastEntryVersion() throws SQLException;

  List<LimitsRow> limits() throws SQLException;

  List<MovingTenant> movingTenants() throws SQLException;

  /** Whether an epoch's last commit of entries was marked with this version. */
  boolean hasEntryMark(long epoch, long version) throws SQLException;

  /** Whether the segment is stored at its place, with the same bytes. */
  boolean hasSegment(SegmentRow row) throws SQLException;

  /** Whether the cursor is stored with the same revision, offset and lease id. */
  boolean hasCursor(CursorRow row) throws SQLException;

  /** Whether the cursor log has the row with this stamp. */
  boolean hasLoggedCursors(long stamp) throws SQLException;

  boolean hasTrace(UUID id) throws SQLException;

  @Override
  void close();
}

package dev.queencell.broker.storage.journal;

import dev.queencell.broker.storage.Rows.ClockRow;
import dev.queencell.broker.storage.Rows.Contents;
import dev.queencell.broker.storage.Rows.CursorRow;
import dev.queencell.broker.storage.Rows.HighestIds;
import dev.queencell.broker.storage.Rows.LimitsRow;
import dev.queencell.broker.storage.Rows.OpenRow;
import dev.queencell.broker.storage.Rows.SegmentRow;
import dev.queencell.broker.storage.TenantSummary;
import java.sql.SQLException;
import java.util.Collection;
import java.util.List;
import java.util.UUID;
import java.util.function.BiConsumer;
import java.util.function.Consumer;

/**
 * A consistent, read-only view of the database. A broker that takes over the database loads its
 * initial state from it, and {@link CommitProbe} uses it to resolve a commit whose outcome is
 * unknown. Rows are unordered unless a method says otherwise. Not thread-safe.
 */
public interface Snapshot extends AutoCloseable {
  /** The bytes that a tenant's message traces count towards its storage quota. */
  record TraceSum(UUID tenant, long bytes) {}

  /** The number and size of a tenant's stored entries of one kind, such as key-value pairs. */
  record EntrySum(UUID tenant, String kind, long entries, long bytes) {}

  /** A tenant that is being moved to another cell; {@code gone} if the move has completed. */
  record MovingTenant(UUID tenant, boolean gone) {}

  /**
   * The stored clock state, from which a new owner of the database resumes the broker's monotonic
   * time.
   *
   * @param newestMicros the newest timestamp that was issued; 0 for none
   * @param databaseMicros the database's current wall clock
   * @param versionLead how far the versions of entries are ahead of broker time
   */
  record StoredTime(ClockRow clock, long newestMicros, long databaseMicros, long versionLead) {
    /** The state of an empty database. */
    public static final StoredTime NONE = new StoredTime(ClockRow.NONE, 0, 0, 0);
  }

  HighestIds ids() throws SQLException;

  StoredTime time() throws SQLException;

  /** Visits each tenant that has queues, with its summary or {@link TenantSummary#UNKNOWN}. */
  void tenants(BiConsumer<UUID, TenantSummary> each) throws SQLException;

  /**
   * Visits the partitions with segments newer than their checkpoint, with those segments included.
   */
  void rolledForward(BiConsumer<Long, Contents> each) throws SQLException;

  /**
   * Visits the cursors of the cursor log, oldest first, each with its next revision.
   *
   * @return the stamp of the log's first row; 0 for none
   */
  long loggedCursors(Consumer<CursorRow> each) throws SQLException;

  /** The leases that are in the cursor log alone, as the rows that they would have. */
  Collection<OpenRow> loggedLeases() throws SQLException;

  List<TraceSum> traceSums() throws SQLException;

  List<EntrySum> entrySums() throws SQLException;

  /** The highest version that a commit of entries was marked with; 0 for none. */
  long lastEntryVersion() throws SQLException;

  List<LimitsRow> limits() throws SQLException;

  List<MovingTenant> movingTenants() throws SQLException;

  /** Whether an epoch's last commit of entries was marked with this version. */
  boolean hasEntryMark(long epoch, long version) throws SQLException;

  /** Whether the segment is stored at its offset, with the same bytes. */
  boolean hasSegment(SegmentRow row) throws SQLException;

  /** Whether the cursor is stored with the same revision, offset and lease id. */
  boolean hasCursor(CursorRow row) throws SQLException;

  /** Whether the cursor log has the row with this stamp. */
  boolean hasLoggedCursors(long stamp) throws SQLException;

  boolean hasTrace(UUID id) throws SQLException;

  @Override
  void close();
}

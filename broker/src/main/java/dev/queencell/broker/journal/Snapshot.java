package dev.queencell.broker.journal;

import dev.queencell.broker.store.Rows.Contents;
import dev.queencell.broker.store.Rows.CursorRow;
import dev.queencell.broker.store.Rows.GroupRow;
import dev.queencell.broker.store.Rows.HighestIds;
import dev.queencell.broker.store.Rows.OpenRow;
import dev.queencell.broker.store.Rows.PartitionRow;
import dev.queencell.broker.store.Rows.QueueRow;
import dev.queencell.broker.store.Rows.RateRow;
import dev.queencell.broker.store.Rows.SegmentRow;
import java.sql.SQLException;
import java.util.List;
import java.util.Map;
import java.util.UUID;
import java.util.function.Consumer;

/**
 * The durable state at one instant: what a term loads, and the rows by which {@link CommitProbe}
 * settles a commit in doubt. Rows come in no order, and include those under a deleted queue, group
 * or partition until retention has reclaimed them. Not thread-safe.
 */
public interface Snapshot extends AutoCloseable {
  /**
   * A partition with all its durable segments counted.
   *
   * @param rolledForward some of these segments are newer than the partition's checkpoint
   */
  record StoredPartition(PartitionRow row, Contents contents, boolean rolledForward) {}

  /** The dead letters of a partition, and what they count towards their tenant's storage. */
  record DeadLetterSum(long queueId, long partitionId, long count, long bytes) {}

  /** What a tenant's traces count towards its storage. */
  record TraceSum(UUID tenant, long bytes) {}

  /** A tenant's entries of one kind. */
  record EntrySum(UUID tenant, String kind, long entries, long bytes) {}

  /** How long a tenant's new queues keep completed messages; 0 for ever. */
  record DefaultRetention(UUID tenant, int seconds) {}

  /** A tenant that moves to another cell, or is {@code gone} there. */
  record MovingTenant(UUID tenant, boolean gone) {}

  /** The id that a partition had in its tenant's former cell. */
  record FormerPartition(UUID tenant, UUID formerId, UUID partitionId) {}

  HighestIds ids() throws SQLException;

  List<QueueRow> queues() throws SQLException;

  List<GroupRow> groups() throws SQLException;

  void partitions(Consumer<StoredPartition> each) throws SQLException;

  /**
   * Visits the cursors, each with what is left of its lease by the database's wall clock.
   *
   * @param leaseMsMax bounds what is left, since that clock may have jumped back
   */
  void cursors(long leaseMsMax, Consumer<CursorRow> each) throws SQLException;

  void openMessages(Consumer<OpenRow> each) throws SQLException;

  void rates(Consumer<RateRow> each) throws SQLException;

  /** For each partition, when the message at its offset, or the next one left, was written. */
  Map<Long, Long> messageTimes(Map<Long, Long> offsets) throws SQLException;

  List<DeadLetterSum> deadLetterSums() throws SQLException;

  List<TraceSum> traceSums() throws SQLException;

  List<EntrySum> entrySums() throws SQLException;

  /** The highest version that a commit of entries was marked with; 0 for none. */
  long lastEntryVersion() throws SQLException;

  List<DefaultRetention> defaultRetentions() throws SQLException;

  List<MovingTenant> movingTenants() throws SQLException;

  List<FormerPartition> formerPartitions() throws SQLException;

  /** Whether an epoch's last commit of entries was marked with this version. */
  boolean hasEntryMark(long epoch, long version) throws SQLException;

  /** Whether the segment is stored at its place, with the same bytes. */
  boolean hasSegment(SegmentRow row) throws SQLException;

  /** Whether the cursor is stored with the same revision, offset and lease id. */
  boolean hasCursor(CursorRow row) throws SQLException;

  boolean hasTrace(UUID id) throws SQLException;

  @Override
  void close();
}

package dev.queencell.broker.storage.journal;

import dev.queencell.broker.storage.ReplayJob;
import dev.queencell.broker.storage.Rows.CellMinuteRow;
import dev.queencell.broker.storage.Rows.ClockRow;
import dev.queencell.broker.storage.Rows.Contents;
import dev.queencell.broker.storage.Rows.CursorRow;
import dev.queencell.broker.storage.Rows.DeadLetterRow;
import dev.queencell.broker.storage.Rows.GroupRow;
import dev.queencell.broker.storage.Rows.HashRow;
import dev.queencell.broker.storage.Rows.LimitsRow;
import dev.queencell.broker.storage.Rows.MinuteRow;
import dev.queencell.broker.storage.Rows.PartitionRow;
import dev.queencell.broker.storage.Rows.QueueRow;
import dev.queencell.broker.storage.Rows.SavedQueueRow;
import dev.queencell.broker.storage.Rows.SegmentRow;
import dev.queencell.broker.storage.Rows.TraceRow;
import dev.queencell.broker.storage.TenantSummary;
import java.sql.Connection;
import java.sql.SQLException;
import java.util.ArrayList;
import java.util.List;
import java.util.UUID;

/**
 * The rows that one database transaction will write, collected from many requests (group commit).
 * Holds at most one row per cursor (a consumer group's position in a partition) and one row of new
 * messages (segment) per partition. The writer thread fills it, and then hands it over to the
 * {@link Journal}, which writes it.
 */
public final class Commit {
  public final EntryRows entries = new EntryRows();
  public final OpenRows open = new OpenRows();
  public final LeaseLog leases = new LeaseLog();
  public final PagingRows paging = new PagingRows();
  public final List<Change> changes = new ArrayList<>();

  // New rows.
  public final List<PartitionRow> partitions = new ArrayList<>();
  public final List<HashRow> hashes = new ArrayList<>();
  public final List<DeadLetterRow> deadLetters = new ArrayList<>();
  public final List<TraceRow> traces = new ArrayList<>();

  // New or changed rows, such as for new options, a group's registration or a job's progress.
  public final List<QueueRow> queues = new ArrayList<>();
  public final List<GroupRow> groups = new ArrayList<>();
  public final List<ReplayJob> replayJobs = new ArrayList<>();
  public final List<LimitsRow> limits = new ArrayList<>();

  // Existing rows to delete. Deleted partitions are empty; retention later deletes the rows that
  // belong to a deleted queue or group.
  public final List<UUID> deadLettersGone = new ArrayList<>();
  public final List<Long> deletedQueues = new ArrayList<>();
  public final List<Long> deletedGroups = new ArrayList<>();
  public final List<Long> deletedPartitions = new ArrayList<>();

  /** The summaries of the tenants that are being unloaded. */
  public final List<SummaryRow> summaries = new ArrayList<>();

  /** The tenants whose stored summaries become stale. */
  public final List<UUID> summariesGone = new ArrayList<>();

  /** The states of the queues that are being unloaded, and the queues whose states become stale. */
  public final List<SavedQueueRow> savedQueues = new ArrayList<>();

  public final List<Long> savedQueuesGone = new ArrayList<>();

  /** Per-minute counters of queues, added to the stored ones. */
  public final List<MinuteRow> minutes = new ArrayList<>();

  /** The process's resource usage in a minute; null for none. */
  public CellMinuteRow cellMinute;

  /** After this commit the checkpoint covers all segments created before this instant; or 0. */
  public long checkpointMicros;

  /** The row of the clock, if it has changed; else null. */
  public ClockRow clock;

  /**
   * The previous term's logged cursors. Each is written unless its row has changed or is deleted.
   */
  public final List<CursorRow> restoredCursors = new ArrayList<>();

  /** The commit empties the cursor log, whose first row has this stamp; or 0. */
  public long cursorLogGoneFrom;

  /** The key of this commit's row in the cursor log, which is greater than all earlier ones. */
  public long cursorLogStamp;

  final List<SegmentRow> segments = new ArrayList<>();
  final List<CursorRow> newCursors = new ArrayList<>();
  final List<CursorRow> changedCursors = new ArrayList<>();
  final List<PartitionContents> contents = new ArrayList<>();
  final List<CursorRow> loggedCursors = new ArrayList<>();
  long segmentBytes;

  /**
   * An infrequent write that a feature adds to a commit, to a table of its own. Must be idempotent.
   */
  public interface Change {
    void write(Connection session) throws SQLException;
  }

  /**
   * The totals that are stored for a tenant when it is unloaded from memory. {@code inventory} is
   * the size of each of its queues, as JSON.
   */
  public record SummaryRow(UUID tenant, TenantSummary summary, String inventory) {}

  /** A partition's offsets and size, as a checkpoint writes them to the partition's row. */
  record PartitionContents(long partitionId, Contents contents) {}

  public void segment(SegmentRow row) {
    segments.add(row);
    segmentBytes += row.frames().length;
  }

  public int segmentCount() {
    return segments.size();
  }

  /** Adds a cursor's row, which is inserted at revision 1 and updated after that. */
  public void cursor(CursorRow row) {
    (row.revision() == 1 ? newCursors : changedCursors).add(row);
  }

  /** Adds a cursor to this commit's row in the cursor log, with the revision of its own row. */
  public void logCursor(CursorRow row) {
    loggedCursors.add(row);
  }

  /** Whether the commit leaves a row in the cursor log. */
  public boolean appendsToLog() {
    return !(loggedCursors.isEmpty() && leases.isEmpty()) && cursorLogGoneFrom == 0;
  }

  /** Adds a partition's offsets and size, as they are after this commit, to the checkpoint. */
  public void contents(long partitionId, Contents row) {
    contents.add(new PartitionContents(partitionId, row));
  }

  public boolean isEmpty() {
    return segments.isEmpty()
        && newCursors.isEmpty()
        && changedCursors.isEmpty()
        && !appendsToLog()
        && entries.isEmpty()
        && paging.states.isEmpty()
        && partitions.isEmpty()
        && isPlain();
  }

  /**
   * Whether the commit deletes a queue, group or partition, whose dependent rows are deleted later.
   */
  public boolean leavesRows() {
    return !(deletedQueues.isEmpty() && deletedGroups.isEmpty() && deletedPartitions.isEmpty());
  }

  /** Whether the commit has only rows of the hot path. */
  boolean isPlain() {
    return queues.isEmpty()
        && changes.isEmpty()
        && groups.isEmpty()
        && deadLetters.isEmpty()
        && deadLettersGone.isEmpty()
        && replayJobs.isEmpty()
        && limits.isEmpty()
        && traces.isEmpty()
        && minutes.isEmpty()
        && summaries.isEmpty()
        && summariesGone.isEmpty()
        && savedQueues.isEmpty()
        && savedQueuesGone.isEmpty()
        && contents.isEmpty()
        && !leavesRows()
        && paging.idleOffsets.isEmpty()
        && checkpointMicros == 0
        && clock == null
        && restoredCursors.isEmpty()
        && cursorLogGoneFrom == 0;
  }
}

package dev.queencell.broker.journal;

import dev.queencell.broker.store.ReplayJob;
import dev.queencell.broker.store.Rows.CellMinuteRow;
import dev.queencell.broker.store.Rows.ClockRow;
import dev.queencell.broker.store.Rows.Contents;
import dev.queencell.broker.store.Rows.CursorRow;
import dev.queencell.broker.store.Rows.DeadLetterRow;
import dev.queencell.broker.store.Rows.GroupRow;
import dev.queencell.broker.store.Rows.HashRow;
import dev.queencell.broker.store.Rows.LimitsRow;
import dev.queencell.broker.store.Rows.MinuteRow;
import dev.queencell.broker.store.Rows.PartitionRow;
import dev.queencell.broker.store.Rows.QueueRow;
import dev.queencell.broker.store.Rows.SavedQueueRow;
import dev.queencell.broker.store.Rows.SegmentRow;
import dev.queencell.broker.store.Rows.TraceRow;
import dev.queencell.broker.store.TenantSummary;
import java.sql.Connection;
import java.sql.SQLException;
import java.util.ArrayList;
import java.util.List;
import java.util.UUID;

/**
 * The rows that one transaction will write, gathered from many requests. At most one row per cursor
 * and one segment per partition. Filled by the writer's thread, and then the journal's alone.
 */
public final class Commit {
  public final EntryRows entries = new EntryRows();
  public final OpenRows open = new OpenRows();
  public final PagingRows paging = new PagingRows();
  public final List<Change> changes = new ArrayList<>();

  // New rows.
  public final List<PartitionRow> partitions = new ArrayList<>();
  public final List<HashRow> hashes = new ArrayList<>();
  public final List<DeadLetterRow> deadLetters = new ArrayList<>();
  public final List<TraceRow> traces = new ArrayList<>();

  // New or changed rows: other options, a registration, progress.
  public final List<QueueRow> queues = new ArrayList<>();
  public final List<GroupRow> groups = new ArrayList<>();
  public final List<ReplayJob> replayJobs = new ArrayList<>();
  public final List<LimitsRow> limits = new ArrayList<>();

  // Rows to remove, which were there before this commit. The partitions are empty; retention later
  // deletes the rows under a queue or a group.
  public final List<UUID> deadLettersGone = new ArrayList<>();
  public final List<Long> deletedQueues = new ArrayList<>();
  public final List<Long> deletedGroups = new ArrayList<>();
  public final List<Long> deletedPartitions = new ArrayList<>();

  /** The summaries of the tenants that leave memory. */
  public final List<SummaryRow> summaries = new ArrayList<>();

  /** The tenants whose summaries stop being true. */
  public final List<UUID> summariesGone = new ArrayList<>();

  /** The states of the queues that leave memory, and the queues whose states stop being true. */
  public final List<SavedQueueRow> savedQueues = new ArrayList<>();

  public final List<Long> savedQueuesGone = new ArrayList<>();

  /** Counts of queues, added to those that are stored. */
  public final List<MinuteRow> minutes = new ArrayList<>();

  /** The resources that the process used, beside the counts of a minute; null for none. */
  public CellMinuteRow cellMinute;

  /** With this commit the checkpoint holds all segments created before this instant; or 0. */
  public long checkpointMicros;

  /** The row of the clock, if it has changed; else null. */
  public ClockRow clock;

  /**
   * The last term's logged cursors. Each is written unless its row has changed since, or is gone.
   */
  public final List<CursorRow> restoredCursors = new ArrayList<>();

  /** The commit empties the cursor log, whose first row has this stamp; or 0. */
  public long cursorLogGoneFrom;

  final List<SegmentRow> segments = new ArrayList<>();
  final List<CursorRow> newCursors = new ArrayList<>();
  final List<CursorRow> changedCursors = new ArrayList<>();
  final List<PartitionContents> contents = new ArrayList<>();
  final List<CursorRow> loggedCursors = new ArrayList<>();
  long cursorLogStamp;
  long segmentBytes;

  /** A rare statement of a subject on a table of its own. Running it twice does no harm. */
  public interface Change {
    void write(Connection session) throws SQLException;
  }

  /** A tenant's summary, with the size of each of its queues as JSON. */
  public record SummaryRow(UUID tenant, TenantSummary summary, String inventory) {}

  /** One partition's row of the checkpoint. */
  record PartitionContents(long partitionId, Contents contents) {}

  public void segment(SegmentRow row) {
    segments.add(row);
    segmentBytes += row.frames().length;
  }

  public int segmentCount() {
    return segments.size();
  }

  /** A cursor's row; revision 1 is its first. */
  public void cursor(CursorRow row) {
    (row.revision() == 1 ? newCursors : changedCursors).add(row);
  }

  /**
   * A cursor for the commit's row of the cursor log, under the revision of its own row.
   *
   * @param stamp names that row of the log, and is above the stamps of all its other rows
   */
  public void logCursor(long stamp, CursorRow row) {
    cursorLogStamp = stamp;
    loggedCursors.add(row);
  }

  /** The contents of a partition once this commit has happened. */
  public void contents(long partitionId, Contents row) {
    contents.add(new PartitionContents(partitionId, row));
  }

  public boolean isEmpty() {
    return segments.isEmpty()
        && newCursors.isEmpty()
        && changedCursors.isEmpty()
        && loggedCursors.isEmpty()
        && entries.isEmpty()
        && paging.states.isEmpty()
        && partitions.isEmpty()
        && isPlain();
  }

  /** Whether the commit deletes a queue, a group or a partition, whose rows go later. */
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

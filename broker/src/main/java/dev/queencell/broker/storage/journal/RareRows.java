package dev.queencell.broker.storage.journal;

import dev.queencell.broker.storage.QueueCount;
import dev.queencell.broker.storage.ReplayJob;
import dev.queencell.broker.storage.Rows.CellMinuteRow;
import dev.queencell.broker.storage.Rows.DeadLetterRow;
import dev.queencell.broker.storage.Rows.GroupRow;
import dev.queencell.broker.storage.Rows.QueueRow;
import dev.queencell.broker.storage.Rows.SavedQueueRow;
import dev.queencell.broker.storage.Rows.TraceRow;
import dev.queencell.platform.sql.Tx;
import java.sql.SQLException;

/**
 * Writes the infrequent kinds of rows in one of the broker's database commits, such as queues,
 * consumer groups, dead letters, message traces, per-minute counters, the totals of tenants that
 * leave memory, and the time up to which partitions' rows are current.
 */
final class RareRows {
  private RareRows() {}

  static void write(Tx tx, Commit commit) throws SQLException {
    for (var row : commit.queues) {
      write(tx, row);
    }
    for (var row : commit.limits) {
      tx.change("limits/put", row.tenant(), row.json());
    }
    for (var row : commit.groups) {
      write(tx, row);
    }
    for (var row : commit.deadLetters) {
      write(tx, row);
    }
    for (var job : commit.replayJobs) {
      write(tx, job);
    }
    for (var row : commit.traces) {
      write(tx, row);
    }
    if (!commit.minutes.isEmpty()) {
      tx.change("add_queue_minutes", flatMinutes(commit));
    }
    if (!commit.deadLettersGone.isEmpty()) {
      tx.change("delete_dead_letters", commit.deadLettersGone);
    }
    if (!commit.summariesGone.isEmpty()) {
      tx.change("summaries/delete", commit.summariesGone);
    }
    if (!commit.savedQueuesGone.isEmpty()) {
      tx.change(
          "summaries/delete_saved_queues", Part.longs(commit.savedQueuesGone, Long::longValue));
    }
    if (!commit.savedQueues.isEmpty()) {
      tx.change(
          "summaries/save_queues",
          Part.longs(commit.savedQueues, SavedQueueRow::queueId),
          commit.savedQueues.stream().map(SavedQueueRow::state).toArray(byte[][]::new));
    }
    for (var row : commit.summaries) {
      write(tx, row);
    }
    if (commit.cellMinute != null) {
      write(tx, commit.cellMinute);
    }
    if (commit.clock != null) {
      var row = commit.clock;
      tx.change(
          "write_clock", row.bootId(), row.baseMicros(), row.baseNanos(), row.timeline().toArray());
    }
    if (commit.checkpointMicros != 0) {
      tx.change("checkpoint_mark", commit.checkpointMicros);
    }
  }

  private static void write(Tx tx, QueueRow row) throws SQLException {
    tx.change(
        "insert_queue",
        row.id(),
        row.tenant(),
        row.name(),
        row.namespace(),
        row.task(),
        row.optionsJson(),
        row.slots().first(),
        row.slots().last(),
        row.hashSlots().first(),
        row.hashSlots().last(),
        row.createdAtMicros(),
        row.awaited());
  }

  private static void write(Tx tx, GroupRow row) throws SQLException {
    tx.change(
        "insert_group",
        row.id(),
        row.queueId(),
        row.name(),
        row.registered(),
        row.mode(),
        row.registered() || row.subscribedFromMicros() != 0 ? row.subscribedFromMicros() : null,
        row.conflation(),
        row.choseJobs(),
        row.seeded(),
        row.createdAtMicros());
  }

  private static void write(Tx tx, DeadLetterRow row) throws SQLException {
    tx.change(
        "insert_dead_letter",
        row.id(),
        row.queueId(),
        row.partitionId(),
        row.group(),
        row.offset(),
        row.messageId(),
        row.transactionId(),
        row.payload(),
        row.error(),
        row.retryCount(),
        row.createdAtMicros(),
        row.traceId(),
        row.producer(),
        row.headers());
  }

  private static void write(Tx tx, ReplayJob job) throws SQLException {
    var order = job.order();
    var progress = job.progress();
    tx.change(
        "write_replay_job",
        job.id(),
        job.queueId(),
        order.group(),
        order.signature(),
        order.errorContains(),
        order.before(),
        order.toQueue(),
        order.perSecond(),
        job.extent().total(),
        job.extent().last().failedAt(),
        job.extent().last().id(),
        job.createdAt(),
        progress.state().word(),
        progress.moved(),
        progress.skipped(),
        progress.passed().failedAt(),
        progress.passed().id(),
        progress.error(),
        progress.endedAt(),
        job.id());
    if (!job.isRunning()) {
      tx.change("prune_replay_jobs", job.tenant(), ReplayJob.ENDED_KEPT);
    }
  }

  private static void write(Tx tx, TraceRow row) throws SQLException {
    tx.change(
        "insert_trace",
        row.id(),
        row.tenant(),
        row.partitionId(),
        row.transactionKey(),
        row.transactionId(),
        row.group(),
        row.eventType(),
        row.data(),
        row.names(),
        row.createdAtMicros(),
        row.queueId());
  }

  private static void write(Tx tx, Commit.SummaryRow row) throws SQLException {
    var summary = row.summary();
    tx.change(
        "summaries/insert",
        row.tenant(),
        summary.wakeAtMicros(),
        summary.heapBytes(),
        summary.queues(),
        summary.partitions(),
        summary.groups(),
        summary.messages(),
        summary.pending(),
        summary.storedBytes(),
        summary.fingerprint(),
        summary.lag().backlog(),
        summary.lag().dormantAtMicros(),
        summary.lag().troubledGroups(),
        summary.deadLetters().count(),
        summary.deadLetters().bytes(),
        summary.deadLetters().deepestQueue(),
        summary.deadLetters().deepestCount(),
        summary.unfinished().queues(),
        summary.unfinished().leases(),
        summary.unfinished().leasedMessages(),
        summary.targetDueMicros(),
        row.inventory());
  }

  private static void write(Tx tx, CellMinuteRow row) throws SQLException {
    tx.change(
        "insert_cell_minute",
        row.minute(),
        row.cpuPercent(),
        row.residentBytes(),
        row.heapBytes(),
        row.sessions(),
        row.uptimeSeconds());
  }

  /** All counts in one flat array: one statement text for any number of queues. */
  private static long[] flatMinutes(Commit commit) {
    int width = QueueCount.SIZE + 2;
    var flat = new long[commit.minutes.size() * width];
    int at = 0;
    for (var row : commit.minutes) {
      flat[at] = row.queueId();
      flat[at + 1] = row.minute();
      row.counts().write(flat, at + 2);
      at += width;
    }
    return flat;
  }
}

package dev.queencell.broker.writer;

import dev.queencell.broker.engine.Limits;
import dev.queencell.broker.journal.Snapshot;
import dev.queencell.broker.store.Rows.CursorRow;
import dev.queencell.broker.store.Rows.GroupRow;
import dev.queencell.broker.writer.delivery.Cursors;
import dev.queencell.broker.writer.delivery.MessageCursor;
import dev.queencell.broker.writer.retention.RetentionSchedule;
import dev.queencell.broker.writer.state.Group;
import dev.queencell.broker.writer.state.OpenCommit;
import dev.queencell.broker.writer.state.Partition;
import dev.queencell.broker.writer.state.Queue;
import dev.queencell.broker.writer.state.QueueDirectory;
import dev.queencell.broker.writer.state.WriterClock;
import java.sql.SQLException;
import java.util.HashMap;
import java.util.Map;
import java.util.function.Consumer;

/**
 * Builds a term's memory from one snapshot of the storage, after the fence has been cleared and
 * before anybody is served. Leases that are still alive stay with their holders, for what is left
 * of them.
 */
final class TermLoader {
  private final QueueDirectory directory;
  private final Cursors cursors;
  private final RetentionSchedule retention;
  private final WriterClock clock;
  private final OpenCommit commit;

  private final Map<Long, Queue> queues = new HashMap<>();

  private final Map<Long, Group> groups = new HashMap<>();
  private final Map<Long, Partition> partitions = new HashMap<>();

  TermLoader(
      QueueDirectory directory,
      Cursors cursors,
      RetentionSchedule retention,
      WriterClock clock,
      OpenCommit commit) {
    this.directory = directory;
    this.cursors = cursors;
    this.retention = retention;
    this.clock = clock;
    this.commit = commit;
  }

  void load(Snapshot snapshot) throws SQLException {
    snapshot.queues().forEach(row -> queues.put(row.id(), directory.load(row)));
    snapshot.groups().forEach(this::addGroup);
    snapshot.partitions(this::addPartition);
    snapshot.cursors(Limits.LEASE_SECONDS_MAX * 1_000L, this::addCursor);
    snapshot.openMessages(
        row ->
            withCursor(row.partitionId(), row.groupId(), cursor -> cursor.load(row, clock.now())));
    snapshot.rates(
        row ->
            withCursor(row.partitionId(), row.groupId(), cursor -> cursor.load(row, clock.now())));
    snapshot.deadLetterSums().forEach(this::addDeadLetters);
    placeMissingCursors();
    sortFifoGroups(snapshot);
  }

  private void addGroup(GroupRow row) {
    var queue = queues.get(row.queueId());
    if (queue != null) {
      groups.put(row.id(), directory.add(queue, row));
    }
  }

  private void addPartition(Snapshot.StoredPartition stored) {
    var row = stored.row();
    var queue = queues.get(row.queueId());
    if (queue == null || queue.awaited) {
      return;
    }
    var partition =
        new Partition(queue, row.id(), row.name(), row.createdAtMicros(), stored.contents());
    directory.add(partition);
    retention.watch(partition);
    partitions.put(partition.id, partition);
    if (stored.rolledForward()) {
      // Its next offset came from segments that the next checkpoint's mark will cover.
      commit.checkpointDue(partition);
    }
  }

  private void addDeadLetters(Snapshot.DeadLetterSum sum) {
    var queue = queues.get(sum.queueId());
    if (queue != null && !queue.awaited) {
      directory.addDeadLetterBytes(queue, sum.bytes());
    }
    var partition = partitions.get(sum.partitionId());
    if (partition != null) {
      partition.addDeadLetters(sum.count());
    }
  }

  private void addCursor(CursorRow row) {
    var group = groups.get(row.groupId());
    var partition = partitions.get(row.partitionId());
    if (group == null || partition == null) {
      return;
    }
    var cursor = cursors.add(group, partition, row.committed());
    cursor.revision = row.revision();
    cursor.load(row);
  }

  /** Does nothing for a cursor whose group or partition is deleted. */
  private void withCursor(long partitionId, long groupId, Consumer<MessageCursor> action) {
    var group = groups.get(groupId);
    var partition = partitions.get(partitionId);
    if (group != null
        && partition != null
        && partition.cursor(group) instanceof MessageCursor cursor) {
      action.accept(cursor);
    }
  }

  /** A registered group without a row on a partition is at its beginning there. */
  private void placeMissingCursors() {
    for (var group : groups.values()) {
      for (var partition : group.queue.partitions.values()) {
        var cursor = partition.cursor(group);
        if (cursor == null && group.subscribes()) {
          cursor = cursors.add(group, partition, partition.firstOffset - 1);
        }
        if (cursor != null) {
          cursor.reconsider();
        }
      }
    }
  }

  /** Messages that a FIFO group has deleted stay in its partition, and must not give its rank. */
  private void sortFifoGroups(Snapshot snapshot) throws SQLException {
    var offsets = new HashMap<Long, Long>();
    var receivers =
        groups.values().stream()
            .filter(group -> group.isQueueMode() && group.queue.isFifo())
            .toList();
    for (var group : receivers) {
      for (var cursor : group.ready) {
        if (cursor.openCount() == 0 && cursor.nextWanted() > cursor.partition.firstOffset) {
          offsets.put(cursor.partition.id, cursor.nextWanted());
        }
      }
    }
    var times = offsets.isEmpty() ? Map.<Long, Long>of() : snapshot.messageTimes(offsets);
    receivers.forEach(group -> group.sortReady(times));
  }
}

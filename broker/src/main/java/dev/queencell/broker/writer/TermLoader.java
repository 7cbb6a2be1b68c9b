package dev.queencell.broker.writer;

import dev.queencell.broker.engine.Limits;
import dev.queencell.broker.journal.Snapshot;
import dev.queencell.broker.store.Rows.CursorRow;
import dev.queencell.broker.store.Rows.GroupRow;
import java.sql.SQLException;
import java.util.HashMap;
import java.util.Map;

/**
 * Builds a term's memory from one snapshot of the storage, after the fence has been cleared and
 * before anybody is served. Leases that are still alive stay with their holders, for what is left
 * of them.
 */
final class TermLoader {
  private final Term term;

  /** With the awaited queues, which the term does not find by id. */
  private final Map<Long, Queue> queues = new HashMap<>();

  private final Map<Long, Group> groups = new HashMap<>();
  private final Map<Long, Partition> partitions = new HashMap<>();

  private TermLoader(Term term) {
    this.term = term;
  }

  /** Fills the empty memory of a term whose writer has not started. */
  static void load(Term term, Snapshot snapshot) throws SQLException {
    new TermLoader(term).load(snapshot);
  }

  private void load(Snapshot snapshot) throws SQLException {
    snapshot.queues().forEach(row -> queues.put(row.id(), term.writer.directory.load(row)));
    snapshot.groups().forEach(this::addGroup);
    snapshot.partitions(this::addPartition);
    snapshot.cursors(Limits.LEASE_SECONDS_MAX * 1_000L, this::addCursor);
    var delivery = term.writer.delivery;
    snapshot.openMessages(row -> delivery.load(cursor(row.partitionId(), row.groupId()), row));
    snapshot.rates(row -> delivery.load(cursor(row.partitionId(), row.groupId()), row));
    snapshot.deadLetterSums().forEach(this::addDeadLetters);
    snapshot.traceSums().forEach(sum -> term.queues.sums.addTraceBytes(sum.tenant(), sum.bytes()));
    term.writer.entries.load(snapshot);
    term.moving.load(snapshot);
    term.queues.plans.load(snapshot);
    placeMissingCursors();
    sortFifoGroups(snapshot);
  }

  private void addGroup(GroupRow row) {
    var queue = queues.get(row.queueId());
    if (queue != null) {
      groups.put(row.id(), term.writer.directory.add(queue, row));
    }
  }

  private void addPartition(Snapshot.StoredPartition stored) {
    var row = stored.row();
    var queue = term.queues.find(row.queueId());
    if (queue == null) {
      return;
    }
    var partition =
        new Partition(queue, row.id(), row.name(), row.createdAtMicros(), stored.contents());
    term.writer.directory.add(partition);
    term.writer.retention.watch(partition);
    partitions.put(partition.id, partition);
    if (stored.rolledForward()) {
      // Its next offset came from segments that the next checkpoint's mark will cover.
      term.writer.commit.checkpointDue(partition);
    }
  }

  private void addDeadLetters(Snapshot.DeadLetterSum sum) {
    var queue = term.queues.find(sum.queueId());
    if (queue != null) {
      term.writer.directory.addDeadLetterBytes(queue, sum.bytes());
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
    var cursor = term.writer.delivery.addCursor(group, partition, row.committed());
    cursor.revision = row.revision();
    cursor.load(row);
  }

  /** Null for a cursor whose group or partition is deleted. */
  private GroupCursor cursor(long partitionId, long groupId) {
    var group = groups.get(groupId);
    var partition = partitions.get(partitionId);
    return group == null || partition == null ? null : partition.cursor(group);
  }

  /** A registered group without a row on a partition is at its beginning there. */
  private void placeMissingCursors() {
    for (var group : groups.values()) {
      for (var partition : group.queue.partitions.values()) {
        var cursor = partition.cursor(group);
        if (cursor == null && group.registered && group.seeded) {
          cursor = term.writer.delivery.addCursor(group, partition, partition.firstOffset - 1);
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

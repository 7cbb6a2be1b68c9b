package dev.queencell.broker.owner;

import dev.queencell.broker.engine.Limits;
import dev.queencell.broker.retention.Retention;
import dev.queencell.broker.rule.OptionsJson;
import dev.queencell.broker.store.Database;
import dev.queencell.broker.store.Rows.CursorRow;
import dev.queencell.broker.store.Rows.PartitionRow;
import dev.queencell.broker.store.Rows.QueueRow;
import dev.queencell.broker.store.StateLoader;
import dev.queencell.broker.writer.EngineConfig;
import dev.queencell.broker.writer.EngineCounters;
import dev.queencell.broker.writer.Group;
import dev.queencell.broker.writer.Lease;
import dev.queencell.broker.writer.MessageClock;
import dev.queencell.broker.writer.Partition;
import dev.queencell.broker.writer.Queue;
import dev.queencell.broker.writer.Term;
import dev.queencell.http.sql.Primary;
import java.sql.SQLException;
import java.util.HashMap;
import java.util.Map;
import java.util.UUID;

/**
 * Builds a term's memory from PostgreSQL, after the fence has been cleared and before anybody is
 * served. Leases that are still alive stay with their holders, for what is left of them.
 */
final class TermLoader {
  private final Database database;
  private final EngineConfig config;
  private final RepeatedWorks repeated;
  private final Map<Long, Queue> queues = new HashMap<>();
  private final Map<Long, Group> groups = new HashMap<>();
  private final Map<Long, Partition> partitions = new HashMap<>();
  private Term term;
  private Retention retention;

  TermLoader(EngineConfig config, RepeatedWorks repeated) {
    this.repeated = repeated;
    this.database = config.database();
    this.config = config;
  }

  /** Loads; the writer's thread is not started yet. */
  Ownership load(long epoch, EngineCounters counters) throws SQLException {
    try (var connection = database.open("loader", Primary.NO_TIMEOUT)) {
      var loader = new StateLoader(connection);
      var ids = loader.highestIds();
      term = new Term(epoch, counters, ids, config);
      retention =
          Retention.open(
              term, database, config.retention(), MessageClock.behind(ids.createdAtMicros()));
      loader.queues(this::add);
      loader.groups(
          row -> {
            var queue = queues.get(row.queueId());
            if (queue != null) {
              var group = new Group(queue, row);
              queue.groups.put(row.name(), group);
              groups.put(row.id(), group);
            }
          });
      loader.partitions(this::add);
      loader.cursors(Limits.LEASE_SECONDS_MAX * 1_000L, this::add);
      loader.deadLetters(
          row -> {
            var partition = partitions.get(row.partitionId());
            if (partition != null) {
              partition.addDeadLetters(row.count());
            }
          });
      term.writer.entries.load(connection);
      term.moving.load(connection);
      loader.end();
      placeMissingCursors();
      return new Ownership(term, retention, repeated);
    } catch (SQLException | RuntimeException e) {
      if (term != null) {
        term.writer.journal().close();
      }
      if (retention != null) {
        retention.close();
      }
      throw e;
    }
  }

  private void add(QueueRow row) {

    var queue =
        new Queue(
            row.id(),
            new Queue.Key(row.tenant(), row.name()),
            row.namespace(),
            row.task(),
            OptionsJson.read(row.optionsJson()),
            row.createdAtMicros(),
            term.counters.tenants.of(row.tenant()));
    queue.mayBeIn(row.bucketMax(), row.hashBucketMax());
    queue.awaited = row.awaited();
    if (queue.awaited) {
      term.writer.directory.awaited.add(queue);
    } else {
      term.writer.directory.add(queue);
    }
    queues.put(row.id(), queue);
  }

  private void add(PartitionRow row) {
    var queue = term.queues.find(row.queueId());
    if (queue != null) {
      var partition =
          new Partition(queue, row.id(), row.name(), row.createdAtMicros(), row.contents());
      term.writer.directory.add(queue, partition);
      term.writer.retention.watch(partition);
      partitions.put(row.id(), partition);
      if (row.rolledForward()) {
        // Its next offset came from segments that the next checkpoint's mark will cover.
        term.writer.commit.checkpointDue(partition);
      }
    }
  }

  private void add(CursorRow row) {
    var group = groups.get(row.groupId());
    var partition = partitions.get(row.partitionId());
    if (group == null || partition == null) {
      return;
    }
    var cursor = partition.addCursor(group, row.committed());
    cursor.revision = row.revision();
    cursor.attempts = row.attempts();
    cursor.attemptBase = row.attemptBase();
    cursor.retries = row.retries();
    if (row.leaseMs() > 0) {
      cursor.lease =
          new Lease(
              new UUID(row.leaseHigh(), row.leaseLow()),
              row.leaseEnd(),
              System.nanoTime() + row.leaseMs() * 1_000_000);
      term.writer.delivery.leases.watch(cursor);
    }
  }

  /** A registered group without a row on a partition is at its beginning there. */
  private void placeMissingCursors() {
    for (var group : groups.values()) {
      for (var partition : group.queue.partitions.values()) {
        var cursor = partition.cursor(group);
        if (cursor == null && group.registered && group.seeded) {
          cursor = partition.addCursor(group, partition.firstOffset - 1);
        }
        if (cursor != null) {
          term.writer.delivery.ready(cursor);
        }
      }
    }
  }
}

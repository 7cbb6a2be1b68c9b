package dev.queencell.broker.owner;

import dev.queencell.broker.engine.Limits;
import dev.queencell.broker.retention.Retention;
import dev.queencell.broker.store.Rows.Contents;
import dev.queencell.broker.store.Rows.GroupRow;
import dev.queencell.broker.store.Rows.HighestIds;
import dev.queencell.broker.store.Rows.QueueRow;
import dev.queencell.broker.writer.EngineConfig;
import dev.queencell.broker.writer.EngineCounters;
import dev.queencell.broker.writer.Group;
import dev.queencell.broker.writer.Lease;
import dev.queencell.broker.writer.MessageClock;
import dev.queencell.broker.writer.Partition;
import dev.queencell.broker.writer.Queue;
import dev.queencell.broker.writer.Term;
import dev.queencell.http.sql.Primary;
import dev.queencell.http.sql.Statements;
import dev.queencell.http.sql.Tx;
import java.sql.Connection;
import java.sql.ResultSet;
import java.sql.SQLException;
import java.util.HashMap;
import java.util.Map;
import java.util.UUID;

/**
 * Builds a term's memory from one snapshot of PostgreSQL, after the fence has been cleared and
 * before anybody is served. Leases that are still alive stay with their holders, for what is left
 * of them.
 */
final class TermLoader {
  private static final Statements SQL = Statements.beside(TermLoader.class);

  private final EngineConfig config;
  private final RepeatedWorks repeated;
  private final Map<Long, Group> groups = new HashMap<>();
  private final Map<Long, Partition> partitions = new HashMap<>();
  private Term term;
  private Retention retention;

  TermLoader(EngineConfig config, RepeatedWorks repeated) {
    this.repeated = repeated;

    this.config = config;
  }

  /** Loads; the writer's thread is not started yet. */
  Ownership load(long epoch, EngineCounters counters) throws SQLException {
    try (var connection = config.database().open("loader", Primary.NO_TIMEOUT)) {
      connection.setAutoCommit(false);
      connection.setTransactionIsolation(Connection.TRANSACTION_REPEATABLE_READ);
      var tx = new Tx(connection, SQL);
      var ids = tx.one("load/ids", HighestIds.class).orElseThrow();
      term = new Term(epoch, counters, ids, config);
      retention = Retention.open(term, config, new MessageClock(term.clock, ids.createdAtMicros()));
      loadQueuesAndGroups(tx);
      tx.visit("load/partitions", this::addPartition, tx.number("load/checkpoint"));
      tx.visit("load/cursors", this::addCursor, Limits.LEASE_SECONDS_MAX * 1_000L);
      tx.visit("load/dead_letters", this::addDeadLetters);
      tx.visit("load/trace_sums", this::addTraces);
      term.writer.entries.load(connection);
      term.moving.load(connection);
      connection.rollback();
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

  private void loadQueuesAndGroups(Tx tx) throws SQLException {
    var queues = new HashMap<Long, Queue>();
    for (var row : tx.list("load/queues", QueueRow.class)) {
      queues.put(row.id(), term.writer.directory.load(row));
    }
    for (var row : tx.list("load/groups", GroupRow.class)) {
      if (queues.containsKey(row.queueId())) {
        groups.put(row.id(), term.writer.directory.add(queues.get(row.queueId()), row));
      }
    }
  }

  private void addPartition(ResultSet row) throws SQLException {
    var queue = term.queues.find(row.getLong("queue_id"));
    if (queue == null) {
      return;
    }
    var contents =
        new Contents(
            row.getLong("first_offset"),
            row.getLong("next_offset"),
            row.getInt("segment_count"),
            row.getLong("retained_bytes"),
            row.getLong("oldest_at_micros"),
            row.getLong("newest_at_micros"),
            row.getBoolean("sweep_due"));
    long createdAt = row.getLong("created_at_micros");
    var partition =
        new Partition(queue, row.getLong("id"), row.getString("name"), createdAt, contents);
    term.writer.directory.add(partition);
    term.writer.retention.watch(partition);
    partitions.put(partition.id, partition);
    if (row.getBoolean("rolled_forward")) {
      // Its next offset came from segments that the next checkpoint's mark will cover.
      term.writer.commit.checkpointDue(partition);
    }
  }

  private void addTraces(ResultSet row) throws SQLException {
    term.queues.sums.addTraceBytes(row.getObject("tenant", UUID.class), row.getLong("bytes"));
  }

  private void addDeadLetters(ResultSet row) throws SQLException {
    var queue = term.queues.find(row.getLong("queue_id"));
    if (queue != null) {
      term.writer.directory.addDeadLetterBytes(queue, row.getLong("bytes"));
    }
    var partition = partitions.get(row.getLong("partition_id"));
    if (partition != null) {
      partition.addDeadLetters(row.getLong("count"));
    }
  }

  private void addCursor(ResultSet row) throws SQLException {
    var group = groups.get(row.getLong("group_id"));
    var partition = partitions.get(row.getLong("partition_id"));
    if (group == null || partition == null) {
      return;
    }
    var cursor = partition.addCursor(group, row.getLong("committed"));
    cursor.revision = row.getInt("revision");
    cursor.attempts = row.getInt("attempts");
    cursor.attemptBase = row.getLong("attempt_base");
    cursor.retries = row.getInt("retries");
    if (row.getLong("lease_ms") > 0) {
      var id = new UUID(row.getLong("lease_high"), row.getLong("lease_low"));
      long deadlineNanos = term.clock.nanoTime() + row.getLong("lease_ms") * 1_000_000;
      cursor.lease = new Lease(id, row.getLong("lease_end"), deadlineNanos);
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

package dev.queencell.broker.retention;

import dev.queencell.broker.engine.Limits;
import dev.queencell.broker.engine.RetentionCommands;
import dev.queencell.broker.storage.Entry;
import dev.queencell.broker.storage.PartitionIds;
import dev.queencell.broker.storage.Ring;
import dev.queencell.broker.storage.SlotRange;
import dev.queencell.broker.storage.TenantTable;
import dev.queencell.broker.storage.TenantTable.Owner;
import dev.queencell.platform.sql.Statements;
import dev.queencell.platform.sql.Tx;
import java.sql.Connection;
import java.sql.SQLException;
import java.util.List;
import java.util.function.Consumer;
import java.util.function.Predicate;

/**
 * Deletes the rows that belong to deleted queues, groups and partitions, a bounded number per step.
 * The remaining work is listed in the database, so it resumes after a restart; memory holds only
 * the position among a queue's partitions. The affected tables are found by their columns (see
 * {@link TenantTable}). Used by the retention thread.
 */
public final class Reclaimer {
  private static final Statements SQL = Statements.beside(Reclaimer.class);

  /** The most partitions that one step handles. */
  private static final int PARTITIONS_MAX = 1_000;

  private final int batchSize;

  /** Removes entries through the writer, which alone changes entries. */
  private final Consumer<List<Entry>> writer;

  private final Walk queueWalk = new Walk();
  final GroupReclaimer groups;
  private long partitionsDoneTo;

  /** Read again each time that no work is left. */
  private List<TenantTable> tables = List.of();

  /** The position of a paged scan over the partitions of one deleted queue. */
  private static final class Walk {
    private long id;
    private String name = "";

    /** The next page of partitions; restarts for another deleted queue. */
    PartitionIds next(Connection session, long queueId) throws SQLException {
      name = id == queueId ? name : "";
      id = queueId;
      return PartitionIds.read(session, queueId, name, PARTITIONS_MAX);
    }

    /** Moves the position past some partitions; false when these were the last. */
    boolean goesOn(PartitionIds page) {
      boolean more = page.nextName() != null;
      name = more ? page.nextName() : "";
      return more;
    }
  }

  public Reclaimer(int batchSize, Consumer<List<Entry>> writer) {
    this.writer = writer;
    this.batchSize = batchSize;
    this.groups = new GroupReclaimer(batchSize);
  }

  /** Takes one step; false when nothing is left. */
  public boolean step(Connection session) throws SQLException {
    try {
      return nextStep(session);
    } catch (SQLException e) {
      // A table may have been dropped.
      tables = List.of();
      throw e;
    }
  }

  private boolean nextStep(Connection session) throws SQLException {
    var tx = new Tx(session, SQL);
    if (tables.isEmpty()) {
      tables = TenantTable.all(session);
    }
    var queue = tx.one("reclaim_queue", Long.class);
    if (queue.isPresent()) {
      stepOfQueue(session, tx, queue.get());
      return true;
    }
    var ofGroups =
        tables(
            one -> one.has("group_id") && (one.has("queue_id") || one.owner() == Owner.PARTITION));
    return groups.step(session, ofGroups) || stepOfPartitions(tx, new RetentionStore(session));
  }

  private void stepOfQueue(Connection session, Tx tx, long queueId) throws SQLException {
    int rowsLeft = batchSize;
    for (var table : tables(one -> one.has("queue_id") && !one.is("partitions"))) {
      rowsLeft -= tx.onTables(table.name()).change("reclaim_queue_rows", queueId, rowsLeft);
      if (rowsLeft <= 0) {
        return;
      }
    }
    var partitions = queueWalk.next(session, queueId);
    tx.change("reclaim_partitions", partitions.toArray());
    // These may have lower numbers than the partitions that are done.
    partitionsDoneTo = 0;
    if (!queueWalk.goesOn(partitions)) {
      tx.change("reclaim_queue_done", queueId);
    }
  }

  private boolean stepOfPartitions(Tx tx, RetentionStore segments) throws SQLException {
    var ids = tx.list("reclaim_next", Long.class, partitionsDoneTo, PARTITIONS_MAX);
    if (ids.isEmpty()) {
      partitionsDoneTo = 0;
      tables = List.of();
      return false;
    }
    var state = tx.list("reclaim_stream_state", Entry::of, ids, Limits.ENTRY_REMOVALS_MAX);
    if (!state.isEmpty()) {
      writer.accept(state);
      return true;
    }
    var starts =
        ids.stream()
            .map(id -> new RetentionCommands.Start(id, Long.MAX_VALUE, SlotRange.NONE))
            .toList();
    var array = ids.stream().mapToLong(Long::longValue).toArray();
    boolean all = segments.sweep(starts, batchSize) < batchSize;
    for (var table : tables(one -> one.owner() == Owner.PARTITION && !one.is("segments"))) {
      // The other slots of a log are truncated.
      var name = table.isLog() ? table.name() + "_" + Ring.KEPT : table.name();
      all = all && tx.onTables(name).change("reclaim_partition_rows", array, batchSize) < batchSize;
    }
    if (all) {

      tx.change("reclaim_done", array);
      partitionsDoneTo = ids.getLast();
    }
    return true;
  }

  private List<TenantTable> tables(Predicate<TenantTable> wanted) {
    return tables.stream().filter(wanted).toList();
  }
}

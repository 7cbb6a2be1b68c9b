package dev.queencell.broker.retention;

import dev.queencell.broker.engine.Limits;
import dev.queencell.broker.engine.RetentionCommands;
import dev.queencell.broker.store.Entry;
import dev.queencell.platform.sql.Statements;
import dev.queencell.platform.sql.Tx;
import java.sql.Connection;
import java.sql.SQLException;
import java.util.List;
import java.util.function.Consumer;

/**
 * Deletes the rows of deleted queues, groups and partitions, in steps of a bounded number of rows.
 * The database lists the remaining work, so a restart resumes it; memory holds only the position
 * among a queue's partitions. Used by retention's thread.
 */
public final class Reclaimer {
  private static final Statements SQL = Statements.beside(Reclaimer.class);

  /**
   * Tables of which rows go with their queue, each with an index by queue. History is listed from
   * fine to coarse, the way in which its counts move.
   */
  private static final List<String> UNDER_QUEUE =
      List.of(
          "groups",
          "dead_letters",
          "replay_jobs",
          "queue_minutes",
          "queue_hours",
          "queue_days",
          "trace_names");

  /** Partitions that one step looks at. */
  private static final int PARTITIONS_MAX = 1_000;

  private final int batchSize;

  /** Removes entries through the writer, which alone changes entries. */
  private final Consumer<List<Entry>> writer;

  private final Walk queueWalk = new Walk();
  private final Walk groupWalk = new Walk();
  private long partitionsDoneTo;

  private record GoneGroup(long groupId, long queueId) {}

  private record Named(long id, String name) {}

  /** The position among a queue's partitions, for one deleted queue or group. */
  private static final class Walk {
    private long id;
    private String name = "";

    /** The next partitions; starts anew for another deleted queue or group. */
    List<Named> next(Tx tx, long goneId, long queueId) throws SQLException {
      name = id == goneId ? name : "";
      id = goneId;
      return tx.list("reclaim_walk", Named.class, queueId, name, PARTITIONS_MAX);
    }

    /** Moves the position past some partitions; false when these were the last. */
    boolean goesOn(List<Named> partitions) {
      boolean more = partitions.size() == PARTITIONS_MAX;
      name = more ? partitions.getLast().name() : "";
      return more;
    }
  }

  public Reclaimer(int batchSize, Consumer<List<Entry>> writer) {
    this.writer = writer;
    this.batchSize = batchSize;
  }

  /** Takes one step; false when nothing is left. */
  public boolean step(Connection session) throws SQLException {
    var tx = new Tx(session, SQL);
    var queue = tx.one("reclaim_queue", Long.class);
    if (queue.isPresent()) {
      stepOfQueue(tx, queue.get());
      return true;
    }
    var group = tx.one("reclaim_group", GoneGroup.class);
    if (group.isPresent()) {
      stepOfGroup(tx, group.get());
      return true;
    }
    return stepOfPartitions(tx, new RetentionStore(session));
  }

  private void stepOfQueue(Tx tx, long queueId) throws SQLException {
    int rowsLeft = batchSize;
    for (var table : UNDER_QUEUE) {
      rowsLeft -= tx.onTables(table).change("reclaim_queue_rows", queueId, rowsLeft);
      if (rowsLeft <= 0) {
        return;
      }
    }
    var partitions = queueWalk.next(tx, queueId, queueId);
    tx.change("reclaim_partitions", ids(partitions));
    if (!queueWalk.goesOn(partitions)) {
      tx.change("reclaim_queue_done", queueId);
    }
  }

  private void stepOfGroup(Tx tx, GoneGroup group) throws SQLException {
    var partitions = groupWalk.next(tx, group.groupId(), group.queueId());
    if (tx.change("reclaim_group_open_messages", group.groupId(), ids(partitions), batchSize)
        == batchSize) {
      return;
    }
    tx.change("reclaim_group_cursors", group.groupId(), ids(partitions));
    if (!groupWalk.goesOn(partitions)) {
      tx.change("reclaim_group_done", group.groupId());
    }
  }

  private boolean stepOfPartitions(Tx tx, RetentionStore segments) throws SQLException {
    var ids = tx.list("reclaim_next", Long.class, partitionsDoneTo, PARTITIONS_MAX);
    if (ids.isEmpty()) {
      partitionsDoneTo = 0;
      return false;
    }
    var state = tx.list("reclaim_stream_state", Entry::of, ids, Limits.ENTRY_REMOVALS_MAX);
    if (!state.isEmpty()) {
      writer.accept(state);
      return true;
    }
    var starts =
        ids.stream().map(id -> new RetentionCommands.Start(id, Long.MAX_VALUE, (short) 0)).toList();
    var array = ids.stream().mapToLong(Long::longValue).toArray();
    boolean all = segments.sweep(starts, batchSize) < batchSize;
    for (var statement :
        List.of("reclaim_cursors", "reclaim_open_messages", "reclaim_hashes", "reclaim_keys")) {
      all = all && tx.change(statement, array, batchSize, batchSize) < batchSize;
    }
    if (all) {
      tx.change("reclaim_marks", array);
      tx.change("reclaim_done", array);
      partitionsDoneTo = ids.getLast();
    }
    return true;
  }

  private static long[] ids(List<Named> partitions) {
    return partitions.stream().mapToLong(Named::id).toArray();
  }
}

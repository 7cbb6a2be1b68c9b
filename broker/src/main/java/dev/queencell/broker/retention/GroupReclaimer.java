package dev.queencell.broker.retention;

import dev.queencell.broker.storage.PartitionIds;
import dev.queencell.broker.storage.TenantTable;
import dev.queencell.platform.sql.Statements;
import dev.queencell.platform.sql.Tx;
import java.sql.Connection;
import java.sql.SQLException;
import java.util.ArrayDeque;
import java.util.List;

/**
 * Deletes the rows of deleted consumer groups, in bounded steps. One scan of a queue's partitions
 * covers the groups that were deleted before it began. A scan of very many partitions continues at
 * a lower priority and rate, so that a tenant that keeps deleting groups delays no other deletion.
 */
final class GroupReclaimer {
  private static final Statements SQL = Statements.beside(GroupReclaimer.class);
  private static final int PAGE_PARTITIONS = 1_000;
  private static final int WALK_GROUPS_MAX = 1_000;

  /**
   * A walk is set aside after this many pages, and then takes as many steps in each of its turns.
   */
  private static final int TURN_PAGES = 10;

  private final int batchSize;
  private final ArrayDeque<Walk> slow = new ArrayDeque<>();
  private Walk current;

  private static final class Walk {
    long queueId;
    List<Long> groupIds;
    List<TenantTable> tables;
    int pages;

    /** Null at the end. */
    String nextName = "";
  }

  GroupReclaimer(int batchSize) {
    this.batchSize = batchSize;
  }

  /** Takes a step in a walk that is not set aside; false when there is none. */
  boolean step(Connection session, List<TenantTable> tables) throws SQLException {
    var tx = new Tx(session, SQL);
    var walk = current;
    // A failed walk restarts, since one of its tables may have been dropped.
    current = null;
    if (walk == null) {
      var queue =
          tx.one(
              "reclaim_groups/next_queue",
              Long.class,
              slow.stream().mapToLong(one -> one.queueId).toArray());
      if (queue.isEmpty()) {
        return false;
      }
      walk = new Walk();
      walk.queueId = queue.get();
      walk.groupIds = tx.list("reclaim_groups/of_queue", Long.class, walk.queueId, WALK_GROUPS_MAX);
      walk.tables = tables;
    }
    advance(session, walk);
    if (walk.nextName != null && walk.pages >= TURN_PAGES) {
      slow.add(walk);
    } else if (walk.nextName != null) {
      current = walk;
    }
    return true;
  }

  boolean hasSlowWalks() {
    return !slow.isEmpty();
  }

  /** Gives the next walk that is set aside its turn. */
  void takeSlowTurn(Connection session) throws SQLException {
    var walk = slow.remove();
    for (int steps = 0; steps < TURN_PAGES && walk.nextName != null; steps++) {
      advance(session, walk);
    }
    if (walk.nextName != null) {
      slow.add(walk);
    }
  }

  private void advance(Connection session, Walk walk) throws SQLException {
    var tx = new Tx(session, SQL);
    var partitions = PartitionIds.read(session, walk.queueId, walk.nextName, PAGE_PARTITIONS);
    for (var table : walk.tables) {
      var column = table.has("queue_id") ? "queue_id" : "partition_id";
      var ids = table.has("queue_id") ? new long[] {walk.queueId} : partitions.toArray();
      if (tx.onTables(table.name(), column)
              .change("reclaim_groups/rows", walk.groupIds, ids, batchSize)
          == batchSize) {
        return;
      }
    }
    walk.pages++;
    walk.nextName = partitions.nextName();
    if (walk.nextName == null) {
      tx.change("reclaim_groups/done", walk.groupIds);
    }
  }
}

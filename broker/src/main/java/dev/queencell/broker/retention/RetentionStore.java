package dev.queencell.broker.retention;

import dev.queencell.broker.engine.RetentionCommands.Head;
import dev.queencell.broker.engine.RetentionCommands.Start;
import dev.queencell.broker.storage.Ring;
import dev.queencell.platform.sql.Statements;
import dev.queencell.platform.sql.Tx;
import java.sql.Connection;
import java.sql.SQLException;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;

/**
 * The SQL operations of retention: reading the oldest segments (stored batches of messages) of
 * partitions, and deleting expired rows. Each uses an index and handles a bounded number of rows.
 * Not thread-safe: one per session.
 */
public final class RetentionStore {
  private static final Statements SQL = Statements.beside(RetentionStore.class);

  /** A deletion that is repeated later than this is a new call. */
  private static final int DELETED_NAME_DAYS = 30;

  /** A former owner needs its mark to resolve a commit in doubt, in its next term. */
  private static final int OWNER_MARKS_MAX = 1_000;

  private final Tx tx;

  public RetentionStore(Connection connection) {
    this.tx = new Tx(connection, SQL);
  }

  /** For each partition its oldest live segments, in order and at most {@code headsMax}. */
  public Map<Long, List<Head>> heads(List<Start> starts, int headsMax) throws SQLException {
    Map<Long, List<Head>> found = new HashMap<>();
    Tx.Visitor add =
        row ->
            found
                .computeIfAbsent(row.getLong(1), id -> new ArrayList<>())
                .add(new Head(row.getLong(2), row.getLong(3), row.getInt(4)));
    tx.visit(
        "retention_heads",
        add,
        partitionIds(starts),
        firstOffsets(starts),
        starts.stream().map(start -> start.slots().first()).toArray(Short[]::new),
        starts.stream().map(start -> start.slots().last()).toArray(Short[]::new),
        headsMax);
    return found;
  }

  /** Deletes dead rows of slot 0; returns how many, {@code rowsMax} when there may be more. */
  public int sweep(List<Start> starts, int rowsMax) throws SQLException {
    return sweep(Ring.KEPT, starts, rowsMax);
  }

  /** Deletes dead rows of the given slot; returns how many. */
  int sweep(short slot, List<Start> starts, int rowsMax) throws SQLException {
    Object[] bounds = {partitionIds(starts), firstOffsets(starts), rowsMax, rowsMax, rowsMax};
    return (int) tx.onTables(slot).number("retention_sweep", bounds);
  }

  /** Moves up to {@code rowsMax} live rows from a slot of a ring to slot 0. */
  void move(short slot, List<Start> starts, int rowsMax) throws SQLException {
    tx.onTables(slot).change("slots/move", partitionIds(starts), firstOffsets(starts), rowsMax);
  }

  /**
   * Keeps the broker's own tables small: folds the changes of the dead letters' sums, and deletes
   * what moves and former owners have left. False when no rows are left for another step.
   */
  boolean tidy(int rowsMax) throws SQLException {
    tx.change("housekeeping/entry_marks", OWNER_MARKS_MAX);
    long folded = tx.number("housekeeping/fold_dead_letters", rowsMax);
    int expired = tx.change("housekeeping/former_partitions", rowsMax);
    return folded == rowsMax || expired == rowsMax;
  }

  /** Deletes some of the names of queues that were deleted long ago. */
  void expireDeletedNames(int rowsMax) throws SQLException {
    tx.change("expire_deleted_names", DELETED_NAME_DAYS, rowsMax);
  }

  /** Which of the partitions have dead letters or a stream's state. */
  Set<Long> stillNeeded(long[] partitionIds) throws SQLException {
    return Set.copyOf(tx.list("retention_kept", Long.class, partitionIds));
  }

  private static long[] partitionIds(List<Start> starts) {
    return starts.stream().mapToLong(Start::partitionId).toArray();
  }

  private static long[] firstOffsets(List<Start> starts) {
    return starts.stream().mapToLong(Start::firstOffset).toArray();
  }
}

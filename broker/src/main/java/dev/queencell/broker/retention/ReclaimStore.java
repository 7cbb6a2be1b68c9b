package dev.queencell.broker.retention;

import dev.queencell.broker.store.Entry;
import dev.queencell.broker.writer.EntryRemoval;
import dev.queencell.http.sql.Statements;
import dev.queencell.http.sql.Tx;
import java.sql.Connection;
import java.sql.SQLException;
import java.util.List;
import java.util.Optional;

/**
 * What queues, groups and partitions that are gone have left behind. Found by index, and deleted in
 * bounded numbers of rows. Not thread-safe: one per session.
 */
public final class ReclaimStore {
  private static final Statements SQL = Statements.beside(ReclaimStore.class);

  /** Tables of which rows go with their queue, each with an index by queue. */
  private static final List<String> UNDER_QUEUE =
      List.of("groups", "dead_letters", "replay_jobs", "queue_minutes", "trace_names");

  private final Tx tx;

  /** A group that is gone. */
  public record GoneGroup(long id, long queueId) {}

  /** A partition of a queue. */
  public record Named(long id, String name) {}

  public ReclaimStore(Connection connection) {
    this.tx = new Tx(connection, SQL);
  }

  /** A queue that is gone and whose rows may not be. */
  public Optional<Long> queue() throws SQLException {
    return tx.one("reclaim_queue", row -> row.getLong(1));
  }

  /**
   * Deletes rows of a queue that is gone, but for partitions; {@code rowsMax}: there may be more.
   */
  public int deleteUnder(long queueId, int rowsMax) throws SQLException {
    int deleted = 0;
    for (var table : UNDER_QUEUE) {
      deleted += tx.onTables(table).change("reclaim_queue_rows", queueId, rowsMax - deleted);
    }
    return deleted;
  }

  /** Partitions of a queue in the order of their names, from one on. */
  public List<Named> partitions(long queueId, String fromName, int partitionsMax)
      throws SQLException {
    return tx.list(
        "reclaim_walk",
        row -> new Named(row.getLong(1), row.getString(2)),
        queueId,
        fromName,
        partitionsMax);
  }

  /** Deletes partitions of a queue that is gone; what is under them is left behind. */
  public void deletePartitions(List<Named> partitions) throws SQLException {
    tx.change("reclaim_partitions", ids(partitions));
  }

  /** Nothing of a queue is left but what its partitions have left. */
  public void queueDone(long queueId) throws SQLException {
    tx.change("reclaim_queue_done", queueId);
  }

  /** A group that is gone and whose cursors may not be. */
  public Optional<GoneGroup> group() throws SQLException {
    return tx.one("reclaim_group", row -> new GoneGroup(row.getLong(1), row.getLong(2)));
  }

  /** Deletes the cursors of a group on some partitions. */
  public void deleteCursors(GoneGroup group, List<Named> partitions) throws SQLException {
    tx.change("reclaim_group_cursors", group.id(), ids(partitions));
  }

  /** Nothing of a group is left. */
  public void groupDone(GoneGroup group) throws SQLException {
    tx.change("reclaim_group_done", group.id());
  }

  /** Partitions that are gone and whose rows may not be; in order from behind one on. */
  public List<Long> gonePartitions(long after, int partitionsMax) throws SQLException {
    return tx.list("reclaim_next", row -> row.getLong(1), after, partitionsMax);
  }

  /**
   * Deletes cursors and transaction keys of partitions that are gone; false when there may be more.
   */
  public boolean deleteOf(List<Long> partitionIds, int rowsMax) throws SQLException {
    boolean all = true;
    for (var name : List.of("reclaim_cursors", "reclaim_hashes", "reclaim_keys")) {
      all &= tx.change(name, array(partitionIds), rowsMax, rowsMax) < rowsMax;
    }
    return all;
  }

  /** Some of the streams' state of partitions that are gone. */
  List<Entry> streamState(List<Long> partitionIds) throws SQLException {
    return tx.list("reclaim_stream_state", Entry::of, partitionIds, EntryRemoval.ENTRIES_MAX);
  }

  /** Nothing of these partitions is left. */
  public void partitionsDone(List<Long> partitionIds) throws SQLException {
    tx.change("reclaim_marks", array(partitionIds));
    tx.change("reclaim_done", array(partitionIds));
  }

  private static long[] ids(List<Named> partitions) {
    return partitions.stream().mapToLong(Named::id).toArray();
  }

  private static long[] array(List<Long> ids) {
    return ids.stream().mapToLong(Long::longValue).toArray();
  }
}

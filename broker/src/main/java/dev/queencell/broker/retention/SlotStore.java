package dev.queencell.broker.retention;

import dev.queencell.broker.store.Database;
import dev.queencell.broker.store.Ring.Kind;
import dev.queencell.http.sql.Statements;
import dev.queencell.http.sql.Tx;
import java.sql.Connection;
import java.sql.ResultSet;
import java.sql.SQLException;
import java.util.List;

/**
 * The slots of the rings as the database has them: which are in use, what in them is still wanted,
 * and the emptying of those in which nothing is. Not thread-safe: one per session.
 */
public final class SlotStore {
  private static final Statements SQL = Statements.beside(SlotStore.class);

  private final Connection connection;
  private final Tx tx;

  /**
   * A slot in use.
   *
   * @param closedAtMicros nothing newer is in it; null while it is being written
   */
  public record Slot(short bucket, long openedAtMicros, Long closedAtMicros) {}

  /** A partition that has rows in a slot, the last of them from {@code lastBase}. */
  public record Holding(long partitionId, long lastBase, boolean gone, long firstOffset) {
    /** Whether any of these rows is still to be kept. */
    public boolean isWanted() {
      return !gone && lastBase >= firstOffset;
    }
  }

  public SlotStore(Connection connection) {
    this.connection = connection;
    this.tx = new Tx(connection, SQL);
  }

  /** The slots in use of a table's rings. */
  public List<Slot> load(Kind kind) throws SQLException {
    return tx.list(
        "bucket_load",
        row -> new Slot(row.getShort(1), row.getLong(2), row.getObject(3, Long.class)),
        kind.table);
  }

  /** Whether there is anything in a slot. */
  public boolean isUsed(Kind kind, short bucket) throws SQLException {
    return tx.onTables(kind.table, bucket)
        .one("bucket_used", row -> row.getBoolean(1))
        .orElseThrow();
  }

  /** Takes a free slot into use; before the first row goes into it. */
  public void open(Kind kind, short bucket, long atMicros) throws SQLException {
    tx.change("bucket_open", kind.table, bucket, atMicros);
  }

  /** Says that nobody writes to a slot any more, and how new what is in it may be. */
  public void close(Kind kind, short bucket, long newestMicros) throws SQLException {
    tx.change("bucket_close", newestMicros, kind.table, bucket);
  }

  /** Partitions that have rows in a slot of segments, in order from one on, up to a number. */
  public List<Holding> scan(short bucket, long fromPartition, int partitionsMax)
      throws SQLException {
    return tx.list(
        "bucket_scan", SlotStore::holding, bucket, fromPartition, bucket, partitionsMax, bucket);
  }

  private static Holding holding(ResultSet row) throws SQLException {
    return new Holding(row.getLong(1), row.getLong(2), row.getObject(3) == null, row.getLong(3));
  }

  /** Moves what is to be kept to bucket 0; up to a number of rows; returns how many. */
  public int move(short bucket, Holding holding, int rowsMax) throws SQLException {
    return tx.change(
        "bucket_move", bucket, holding.partitionId(), holding.firstOffset(), rowsMax, bucket);
  }

  /**
   * Empties a closed slot and frees it, at once and whole.
   *
   * @throws SQLException with state 55P03 when readers hold it for too long; nothing has changed
   */
  public void truncate(Kind kind, short bucket) throws SQLException {
    var tables = kind.tables().stream().map(table -> "queen." + table + "_" + bucket).toList();
    connection.setAutoCommit(false);
    try {
      tx.onTables(String.join(", ", tables)).change("bucket_truncate");
      tx.change("bucket_free", kind.table, bucket);
      connection.commit();
    } catch (SQLException e) {
      if (!Database.sessionLost(e)) {
        connection.rollback();
      }
      throw e;
    } finally {
      if (!connection.isClosed()) {
        connection.setAutoCommit(true);
      }
    }
  }
}

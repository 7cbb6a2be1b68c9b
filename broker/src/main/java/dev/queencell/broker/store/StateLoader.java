package dev.queencell.broker.store;

import dev.queencell.broker.store.Rows.Contents;
import dev.queencell.broker.store.Rows.CursorRow;
import dev.queencell.broker.store.Rows.GroupRow;
import dev.queencell.broker.store.Rows.PartitionRow;
import dev.queencell.broker.store.Rows.QueueRow;
import dev.queencell.http.sql.Statements;
import dev.queencell.http.sql.Tx;
import java.sql.Connection;
import java.sql.SQLException;
import java.util.UUID;
import java.util.function.Consumer;

/**
 * Reads all that an owner must know before it serves, in one pass and one snapshot. Rows stream to
 * their consumers; nothing is collected here.
 */
public final class StateLoader {
  private static final Statements SQL = Statements.beside(StateLoader.class);

  private final Connection connection;
  private final Tx tx;

  /**
   * Where the owner counts on from.
   *
   * @param createdAtMicros the newest message time ever given out
   */
  public record HighestIds(long queueId, long partitionId, long groupId, long createdAtMicros) {}

  /** Begins the snapshot; the session is the loader's until {@link #end()}. */
  public StateLoader(Connection connection) throws SQLException {
    this.connection = connection;
    this.tx = new Tx(connection, SQL);
    connection.setAutoCommit(false);
    connection.setTransactionIsolation(Connection.TRANSACTION_REPEATABLE_READ);
  }

  public void end() throws SQLException {
    connection.rollback();
    connection.setTransactionIsolation(Connection.TRANSACTION_READ_COMMITTED);
    connection.setAutoCommit(true);
  }

  public HighestIds highestIds() throws SQLException {
    return tx.one(
            "load_ids",
            row -> new HighestIds(row.getLong(1), row.getLong(2), row.getLong(3), row.getLong(4)))
        .orElseThrow();
  }

  public void queues(Consumer<QueueRow> each) throws SQLException {
    tx.each(
        "load_queues",
        row ->
            new QueueRow(
                row.getLong(1),
                row.getObject(2, UUID.class),
                row.getString(3),
                row.getString(4),
                row.getString(5),
                row.getString(6),
                row.getBigDecimal(7).longValue(),
                row.getShort(8),
                row.getShort(9),
                row.getBoolean(10)),
        each);
  }

  public void groups(Consumer<GroupRow> each) throws SQLException {
    tx.each(
        "load_groups",
        row ->
            new GroupRow(
                row.getLong(1),
                row.getLong(2),
                row.getString(3),
                row.getBoolean(4),
                row.getString(5),
                row.getLong(6),
                row.getBoolean(7),
                row.getBoolean(8),
                row.getLong(9)),
        each);
  }

  /** The partitions, each with its next offset as its segments say. */
  public void partitions(Consumer<PartitionRow> each) throws SQLException {
    tx.each(
        "load_partitions",
        row ->
            new PartitionRow(
                row.getLong(1),
                row.getLong(2),
                row.getString(3),
                row.getLong(4),
                new Contents(
                    row.getLong(5),
                    row.getLong(6),
                    row.getInt(7),
                    row.getLong(8),
                    row.getLong(9),
                    row.getLong(10),
                    row.getBoolean(11)),
                row.getBoolean(12)),
        each,
        tx.number("load_checkpoint"));
  }

  /**
   * The cursors with what is left of their leases.
   *
   * @param leaseMsMax the longest lease that can have been given
   */
  public void cursors(long leaseMsMax, Consumer<CursorRow> each) throws SQLException {
    tx.each(
        "load_cursors",
        row ->
            new CursorRow(
                row.getLong(1),
                row.getLong(2),
                row.getInt(3),
                row.getLong(4),
                row.getLong(5),
                row.getLong(6),
                row.getLong(7),
                row.getLong(8),
                row.getInt(9),
                row.getLong(10),
                row.getInt(11)),
        each,
        leaseMsMax);
  }

  /** What one partition has of dead letters. */
  public record DeadLetterCount(long partitionId, long count) {}

  public void deadLetters(Consumer<DeadLetterCount> each) throws SQLException {
    tx.each("load_dead_letters", row -> new DeadLetterCount(row.getLong(1), row.getLong(2)), each);
  }
}

package dev.queencell.broker.storage;

import dev.queencell.platform.sql.Statements;
import dev.queencell.platform.sql.Tx;
import java.sql.Connection;
import java.sql.SQLException;
import java.util.List;

/**
 * One page of the ids of a queue's stored partitions, in the order of their names.
 *
 * @param nextName where the next page begins; null on the last page
 */
public record PartitionIds(List<Long> ids, String nextName) {
  private static final Statements SQL = Statements.beside(PartitionIds.class);

  private record Named(long id, String name) {}

  /** Reads the page that begins at a name; the empty name for the first page. */
  public static PartitionIds read(Connection session, long queueId, String fromName, int max)
      throws SQLException {
    Tx.Row<Named> named = row -> new Named(row.getLong(1), row.getString(2));
    var rows =
        new Tx(session, SQL).list("catalog/next_partitions", named, queueId, fromName, max + 1);
    return new PartitionIds(
        rows.stream().limit(max).map(Named::id).toList(),
        rows.size() > max ? rows.getLast().name() : null);
  }

  public long[] toArray() {
    return ids.stream().mapToLong(Long::longValue).toArray();
  }
}

package dev.queencell.broker.features.move;

import static dev.queencell.broker.features.move.MovedTable.SQL;

import dev.queencell.broker.storage.PartitionIds;
import dev.queencell.platform.sql.Tx;
import java.sql.Connection;
import java.sql.SQLException;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Deque;

/**
 * Iterates over a tenant's stored partitions in bounded pages, to move the tenant to another
 * installation's database. The current page is put into a setting of the database session, since
 * COPY takes no parameters. Small queues share a page.
 */
final class PartitionPages {
  /** A page has fewer than twice this many partitions. */
  private static final int STEP_PARTITIONS = 2_000;

  private final Connection session;
  private final Tx tx;
  private final Deque<Long> queues;
  private String fromName = "";

  PartitionPages(Connection session) throws SQLException {
    this.session = session;
    this.tx = new Tx(session, SQL);
    this.queues = new ArrayDeque<>(tx.list("moves/queues", Long.class));
    tx.change("moves/use_indexes");
  }

  /** Selects the next page in the session; false after the last one. */
  boolean next() throws SQLException {
    var ids = new ArrayList<Long>();
    while (ids.size() < STEP_PARTITIONS && !queues.isEmpty()) {
      var step = PartitionIds.read(session, queues.getFirst(), fromName, STEP_PARTITIONS);
      ids.addAll(step.ids());
      fromName = step.nextName();
      if (fromName == null) {
        queues.removeFirst();
        fromName = "";
      }
    }
    tx.change("moves/name_page", ids);
    return !ids.isEmpty();
  }
}

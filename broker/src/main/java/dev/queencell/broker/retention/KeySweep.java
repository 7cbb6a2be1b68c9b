package dev.queencell.broker.retention;

import dev.queencell.broker.storage.Ring;
import dev.queencell.platform.sql.Statements;
import dev.queencell.platform.sql.Tx;
import java.sql.Connection;
import java.sql.SQLException;
import java.util.UUID;
import java.util.function.ObjLongConsumer;

/**
 * Scans one child table of the partitioned tables of deduplication keys, a few disk pages at a
 * time. It deletes the keys of deleted partitions, and reports each tenant's bytes of remaining
 * keys that no storage quota counts.
 */
final class KeySweep {
  private static final Statements SQL = Statements.beside(KeySweep.class);
  private static final int STEP_PAGES = 32;

  private final String table;
  private final ObjLongConsumer<UUID> uncounted;

  /** The pages from this one on have been read; negative before the first step. */
  private long endPage = -1;

  private record Sum(UUID tenant, long bytes, boolean unfinished) {}

  KeySweep(String table, ObjLongConsumer<UUID> uncounted) {
    this.table = table;
    this.uncounted = uncounted;
  }

  /** Takes the next step; false when nothing is left to do. */
  boolean step(Connection session) throws SQLException {
    var tx = new Tx(session, SQL);
    if (endPage < 0) {
      endPage = tx.number("key_sweep/pages", table);
      return endPage > 0;
    }
    long fromPage = Math.max(0, endPage - STEP_PAGES);
    var values =
        SQL.named(
            table.startsWith(Ring.Kind.HASHES.table) ? "key_sweep/of_hashes" : "key_sweep/of_keys");
    var sums = tx.onTables(table, values).list("key_sweep/sweep", Sum.class, fromPage, endPage);
    if (sums.stream().noneMatch(Sum::unfinished)) {
      sums.stream()
          .filter(sum -> sum.tenant() != null)
          .forEach(sum -> uncounted.accept(sum.tenant(), sum.bytes()));
      endPage = fromPage;
    }
    return endPage > 0;
  }
}

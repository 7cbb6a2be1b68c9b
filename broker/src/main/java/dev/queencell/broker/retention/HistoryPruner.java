package dev.queencell.broker.retention;

import dev.queencell.broker.store.Database;
import dev.queencell.http.sql.Statements;
import dev.queencell.http.sql.Tx;
import java.sql.SQLException;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Deletes history that is older than it is kept, beside the writer and in small batches: at most
 * once an hour, when the writer has just written some, so that an idle cell does nothing. What it
 * deletes nobody writes any more, so that it needs no fence. Used by retention's thread.
 */
final class HistoryPruner {
  private static final Statements SQL = Statements.beside(HistoryPruner.class);

  private static final Logger LOG = LoggerFactory.getLogger(HistoryPruner.class);
  private static final int INTERVAL_MINUTES = 60;
  private static final int KEPT_MINUTES = 90 * 24 * 60;
  private static final int BATCH_ROWS = 5_000;

  private final Database database;
  private int lastMinute;

  HistoryPruner(Database database) {
    this.database = database;
  }

  /** History was last written in this minute, 0 for never; prunes if it is time to. */
  void tick(int minute) {
    if (minute - lastMinute >= INTERVAL_MINUTES) {
      lastMinute = minute;
      Thread.ofVirtual().name("history-pruner").start(() -> prune(minute - KEPT_MINUTES));
    }
  }

  private void prune(int beforeMinute) {
    try (var session = database.open("history")) {
      var tx = new Tx(session, SQL);
      tx.change("prune_cell_minutes", beforeMinute);
      while (tx.change("prune_queue_minutes", beforeMinute, BATCH_ROWS) == BATCH_ROWS) {
        LOG.debug("pruned {} rows of history", BATCH_ROWS);
      }
    } catch (SQLException e) {
      LOG.info("history is pruned later: {}", e.getMessage());
    }
  }
}

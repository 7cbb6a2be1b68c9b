package dev.queencell.broker.retention;

import dev.queencell.broker.store.Database;
import dev.queencell.broker.store.Sql;
import java.sql.Connection;
import java.sql.SQLException;
import java.util.concurrent.atomic.AtomicInteger;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Deletes history that is older than it is kept, beside the writer and in small batches: at most
 * once an hour, when the writer has just written some, so that an idle cell does nothing. What it
 * deletes nobody writes any more, so that it needs no fence. Thread-safe.
 */
final class HistoryPruner {
  private static final Logger LOG = LoggerFactory.getLogger(HistoryPruner.class);
  private static final int INTERVAL_MINUTES = 60;
  private static final int KEPT_MINUTES = 90 * 24 * 60;
  private static final int BATCH_ROWS = 5_000;

  private final Database database;
  private final AtomicInteger lastMinute = new AtomicInteger();

  HistoryPruner(Database database) {
    this.database = database;
  }

  /** History was last written in this minute, 0 for never; prunes if it is time to. */
  void tick(int minute) {
    int last = lastMinute.get();
    if (minute - last >= INTERVAL_MINUTES && lastMinute.compareAndSet(last, minute)) {
      Thread.ofVirtual().name("history-pruner").start(() -> prune(minute - KEPT_MINUTES));
    }
  }

  private void prune(int beforeMinute) {
    try (var session = database.open("history")) {
      while (deleted(session, beforeMinute) == BATCH_ROWS) {
        LOG.debug("pruned {} rows of history", BATCH_ROWS);
      }
    } catch (SQLException e) {
      LOG.info("history is pruned later: {}", e.getMessage());
    }
  }

  /** Deletes a batch; returns how many rows are gone, less than the batch when none is left. */
  private static int deleted(Connection session, int beforeMinute) throws SQLException {
    try (var cell = session.prepareStatement(Sql.read(HistoryPruner.class, "prune_cell_minutes"));
        var queues =
            session.prepareStatement(Sql.read(HistoryPruner.class, "prune_queue_minutes"))) {
      cell.setInt(1, beforeMinute);
      cell.executeUpdate();
      queues.setInt(1, beforeMinute);
      queues.setInt(2, BATCH_ROWS);
      return queues.executeUpdate();
    }
  }
}

package dev.queencell.broker.retention;

import dev.queencell.broker.storage.Database;
import dev.queencell.broker.storage.HistoryTiers;
import dev.queencell.broker.writer.Term;
import dev.queencell.platform.Interrupts;
import dev.queencell.platform.series.Ageing;
import java.sql.SQLException;
import java.time.Instant;
import java.util.concurrent.TimeUnit;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Downsamples and deletes expired rows of the statistics history on a background thread, when this
 * broker takes over the database and then once an hour. A run that finds nothing expired writes
 * nothing. Downsampling preserves all sums, so it needs no fencing against a former owner. Used by
 * the retention thread.
 */
final class HistoryPruner {
  private static final Logger LOG = LoggerFactory.getLogger(HistoryPruner.class);
  private static final long INTERVAL_NANOS = TimeUnit.HOURS.toNanos(1);

  private final Term term;
  private final Database database;
  private long nextNanos;
  private Thread run;

  HistoryPruner(Term term, Database database) {
    this.term = term;
    this.database = database;
    this.nextNanos = term.clock.nanoTime();
  }

  /** Starts a run if it is time to. */
  void tick() {
    if (term.clock.nanoTime() - nextNanos >= 0 && (run == null || !run.isAlive())) {
      nextNanos = term.clock.nanoTime() + INTERVAL_NANOS;
      var now = term.clock.instant();
      run = Thread.ofVirtual().name("history-pruner").start(() -> age(now));
    }
  }

  private void age(Instant now) {
    try (var session = database.open("history", Ageing.SILENCE_SECONDS)) {
      Ageing.run(session, HistoryTiers.ALL, now, ms -> Interrupts.await(() -> !term.awaitEnd(ms)));
    } catch (SQLException e) {
      LOG.info("can't prune the history, will retry: {}", e.getMessage());
    }
  }
}

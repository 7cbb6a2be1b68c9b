package dev.queencell.state.usage;

import dev.queencell.http.Interrupts;
import dev.queencell.http.sql.Tx;
import dev.queencell.state.store.Database;
import java.sql.SQLException;
import java.util.Optional;
import java.util.UUID;
import java.util.concurrent.CancellationException;
import java.util.concurrent.TimeUnit;

/**
 * Adds minutes up to days and drops minutes that are old, in small transactions with pauses between
 * them. A day is added up anew whenever a batch touched it since. Readers take a day's minutes
 * until its last step has closed it, so the work can be broken off and repeated at will.
 */
public final class RollUp {
  /** Minutes are kept at least as long as batches for their day may come. */
  public static final int KEEP_DAYS_MIN = Metering.MINUTE_AGE_DAYS_MAX + 2;

  private static final int REFUSALS_KEPT_DAYS = 2;

  /** A cluster has at most 7,200 rows of minutes in a day. */
  private static final int STEP_CLUSTERS = 8;

  private static final int STEP_DELETIONS = 5_000;

  /** The pause after a step is so many times what the step took. */
  private static final int PAUSE_FACTOR = 9;

  private static final long PAUSE_MS_MAX = 1_000;
  private static final UUID BEFORE_ALL = new UUID(0, 0);

  private record OpenDay(String day, String version) {}

  /**
   * The outcome of a step of a day.
   *
   * @param last the last cluster that was added up; null when no step follows
   */
  private record Progress(UUID last, boolean closed) {}

  private RollUp() {}

  /**
   * Adds up every closed day that changed, then prunes; answers how many days. A day that a batch
   * touches meanwhile is left to the next run.
   *
   * @param keepDays how long minutes are kept, at least {@link #KEEP_DAYS_MIN}
   * @throws CancellationException after an interrupt
   */
  public static int run(Database database, int keepDays) {
    int days = 0;
    for (var day : database.transaction(tx -> tx.list("usage/closed_open_days", OpenDay.class))) {
      var progress = new Progress(BEFORE_ALL, false);
      while (progress.last() != null) {
        var after = progress.last();
        progress = step(database, tx -> addUp(tx, day, after));
      }
      days += progress.closed() ? 1 : 0;
    }
    prune(database, "usage/prune_minutes", keepDays);
    prune(database, "usage/prune_batches", Metering.BATCH_KEPT_DAYS);
    prune(database, "tallies/prune_refusal_minutes", REFUSALS_KEPT_DAYS);
    return days;
  }

  private static Progress addUp(Tx tx, OpenDay open, UUID after) throws SQLException {
    var version = tx.one("usage/lock_open_day", String.class, open.day());
    if (!version.equals(Optional.of(open.version()))) {
      return new Progress(null, false);
    }
    var clusters = tx.list("usage/next_clusters", UUID.class, after, STEP_CLUSTERS);
    tx.change("usage/roll_up_day", open.day(), clusters);
    if (clusters.size() == STEP_CLUSTERS) {
      return new Progress(clusters.getLast(), false);
    }
    tx.change("usage/close_day", open.day());
    return new Progress(null, true);
  }

  private static void prune(Database database, String statement, int keepDays) {
    var next = Optional.of("-infinity");
    while (next.isPresent()) {
      var from = next.get();
      next = step(database, tx -> tx.one(statement, String.class, from, keepDays, STEP_DELETIONS));
    }
  }

  private static <T> T step(Database database, Database.Work<T> work) {
    long beganNanos = System.nanoTime();
    var result = database.longTransaction(work);
    long pauseMs = TimeUnit.NANOSECONDS.toMillis(PAUSE_FACTOR * (System.nanoTime() - beganNanos));
    if (!Interrupts.sleep(Math.min(pauseMs, PAUSE_MS_MAX))) {
      throw new CancellationException("the roll-up was interrupted");
    }
    return result;
  }
}

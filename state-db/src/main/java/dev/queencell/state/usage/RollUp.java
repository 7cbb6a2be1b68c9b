package dev.queencell.state.usage;

import dev.queencell.http.sql.Tx;
import dev.queencell.state.store.Database;
import java.sql.SQLException;

/**
 * Adds minutes up to days and drops minutes that are old. A day is added up anew whenever a batch
 * touched it since, one transaction per day, so that it can be broken off and repeated at will.
 */
public final class RollUp {
  /** Minutes are kept at least as long as batches for their day may come. */
  public static final int KEEP_DAYS_MIN = Metering.MINUTE_AGE_DAYS_MAX + 2;

  private RollUp() {}

  /**
   * Adds up every closed day that changed, then prunes; answers how many days.
   *
   * @param keepDays how long minutes are kept, at least {@link #KEEP_DAYS_MIN}
   */
  public static int run(Database database, int keepDays) {
    int days = 0;
    while (database.longTransaction(RollUp::rollUpOne)) {
      days++;
    }
    database.longTransaction(tx -> tx.change("usage/prune_minutes", keepDays));
    database.longTransaction(tx -> tx.change("usage/prune_batches", Metering.BATCH_KEPT_DAYS));
    database.longTransaction(tx -> tx.change("tallies/prune_refusal_minutes"));
    return days;
  }

  private static boolean rollUpOne(Tx tx) throws SQLException {
    var day = tx.one("usage/closed_open_days", String.class);
    if (day.isPresent()) {
      tx.change("usage/roll_up_day", day.get());
      tx.change("usage/close_day", day.get());
    }
    return day.isPresent();
  }
}

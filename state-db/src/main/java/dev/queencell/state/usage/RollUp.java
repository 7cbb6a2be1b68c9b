package dev.queencell.state.usage;

import dev.queencell.platform.series.Tier;
import dev.queencell.state.store.Database;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.function.LongPredicate;

/**
 * Downsamples the usage tables: rolls old per-minute rows up into hours, and drops expired rows. No
 * invoice depends on when this runs, because each usage batch updates the daily and monthly sums
 * itself. The retention periods also appear in the SQL that writes minutes and hours, which needs
 * them to choose a row's table partition.
 */
public final class RollUp {
  /** The shortest time for which minutes can be kept, and the default. */
  public static final int KEEP_DAYS_MIN = 1;

  private static final Tier.Column MINUTE = new Tier.Column("minute", Tier.Type.TIMESTAMP);
  private static final Tier.Column AT = new Tier.Column("at", Tier.Type.TIMESTAMP);
  private static final Tier.Column DAY = new Tier.Column("day", Tier.Type.UTC_DATE);

  /** Recent usage can be queried for the past week. */
  private static final Duration HOURS_KEPT = Duration.ofDays(8);

  private static final Duration REFUSALS_KEPT = Duration.ofDays(2);
  private static final Duration INVOICES_KEPT = Duration.ofDays(10 * 366);

  private RollUp() {}

  /**
   * Runs one round, by the database's clock.
   *
   * @param keepDays how long minutes are kept
   * @param pause waits for a number of milliseconds; false ends the round
   */
  public static void run(Database database, int keepDays, LongPredicate pause) {
    var now = Instant.ofEpochSecond(database.transaction(tx -> tx.number("usage/now")));
    database.age(tiers(Duration.ofDays(keepDays)), now, pause);
  }

  private static List<Tier> tiers(Duration minutesKept) {
    return List.of(
        Tier.ring("queen_proxy.usage_minutes", MINUTE, minutesKept, Duration.ofHours(6))
            .foldedBy(Database.statement("usage/fold_minutes"), Duration.ofHours(1)),
        Tier.ring("queen_proxy.usage_hours", MINUTE, HOURS_KEPT, Duration.ofDays(2)),
        Tier.ring("queen_proxy.refusal_minutes", MINUTE, REFUSALS_KEPT, Duration.ofHours(12)),
        // Not a ring of slots: only a key that is unique in the whole table makes a batch count
        // once.
        Tier.ledger("queen_proxy.usage_batches", AT, Duration.ofDays(Metering.BATCH_KEPT_DAYS)),
        Tier.ledger("queen_proxy.usage_days", DAY, INVOICES_KEPT),
        Tier.ledger("queen_proxy.tally_days", DAY, INVOICES_KEPT));
  }
}

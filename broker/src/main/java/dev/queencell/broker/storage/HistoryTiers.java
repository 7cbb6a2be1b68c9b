package dev.queencell.broker.storage;

import dev.queencell.platform.series.Tier;
import dev.queencell.platform.sql.Statements;
import java.time.Duration;
import java.util.List;
import java.util.Map;

/**
 * Defines the tables of historical statistics (per minute, hour and day), how long each keeps its
 * rows, and how expired rows are downsampled into the next table. The SQL that inserts per-minute
 * rows repeats the rotation periods, to choose a row's child table.
 */
public final class HistoryTiers {
  private static final Statements SQL = Statements.beside(HistoryTiers.class);

  /** The queues' indexes on time are on this expression, which keeps readers to the primary key. */
  private static final Tier.Column MINUTE =
      new Tier.Column("minute + 0", Tier.Type.MINUTES_SINCE_EPOCH);

  private static final Tier.Column CELL_MINUTE =
      new Tier.Column("minute", Tier.Type.MINUTES_SINCE_EPOCH);

  /** Time ranges of more than a day have buckets of an hour or more, and need no minutes. */
  public static final Duration MINUTES_KEPT = Duration.ofDays(1);

  private static final Tier DAYS =
      Tier.ring("queen.queue_days", MINUTE, Duration.ofDays(400), Duration.ofDays(100));

  private static final Tier HOURS =
      Tier.ring("queen.queue_hours", MINUTE, Duration.ofDays(90), Duration.ofDays(23))
          .foldedBy(adding(DAYS, Duration.ofDays(1)), Duration.ofDays(1));

  private static final Tier MINUTES =
      Tier.ring("queen.queue_minutes", MINUTE, MINUTES_KEPT, Duration.ofHours(6))
          .foldedBy(adding(HOURS, Duration.ofHours(1)), Duration.ofHours(1));

  /** One row a minute however many tenants there are, so these need no downsampling. */
  private static final Tier CELL_MINUTES =
      Tier.ring("queen.cell_minutes", CELL_MINUTE, Duration.ofDays(90), Duration.ofDays(23));

  /** The finest first. */
  public static final List<Tier> ALL = List.of(MINUTES, HOURS, DAYS, CELL_MINUTES);

  /** For each table of the queues' history, the statement that adds the rows of {@code due}. */
  public static final Map<String, String> ADDING =
      Map.of(
          "queue_minutes", adding(MINUTES, Duration.ofMinutes(1)),
          "queue_hours", MINUTES.fold().statement(),
          "queue_days", HOURS.fold().statement());

  private HistoryTiers() {}

  private static String adding(Tier tier, Duration grain) {
    return SQL.named("fold_history")
        .formatted(tier.table(), grain.toMinutes(), tier.period().toMinutes());
  }
}

package dev.queencell.platform.series;

import dev.queencell.platform.sql.Statements;
import dev.queencell.platform.sql.Tx;
import java.sql.Connection;
import java.sql.SQLException;
import java.time.Instant;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CancellationException;
import java.util.concurrent.TimeUnit;
import java.util.function.LongPredicate;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Applies retention and downsampling to time-series tables ({@link Tier}s): removes their expired
 * rows, and in the same transaction adds them up into the next coarser table, if any. So each count
 * is in exactly one table at any moment, and a query over all tables of a series gets exact sums.
 * No other state is stored: a run may be killed, repeated, or made by two processes at once, and a
 * wrong clock changes only when rows expire.
 *
 * <p>A table partition (slot) that holds one expired period is truncated, which frees its disk
 * space at once and leaves nothing to vacuum. Other expired rows are deleted in batches: those of a
 * late report, of an upgrade, or of a retention longer than the slots cover. The set of tables
 * never changes, so dumps and logical replication are unaffected.
 *
 * <p>Not thread-safe.
 */
public final class Ageing {
  private static final Logger LOG = LoggerFactory.getLogger(Ageing.class);
  private static final Statements SQL = Statements.beside(Ageing.class);

  /** How long the session must wait for a silent server: longer than a statement may run. */
  public static final int SILENCE_SECONDS = 615;

  private static final int STEP_ROWS = 20_000;

  /** The pause after a step is so many times what the step took. */
  private static final int PAUSE_FACTOR = 9;

  private static final long PAUSE_MS_MAX = 1_000;

  /** The SQLSTATEs of a lock that is not available, and of a deadlock. */
  private static final List<String> IN_USE = List.of("55P03", "40P01");

  private final Connection session;
  private final Tx tx;
  private final LongPredicate pause;

  /** The times of a table's oldest and newest row. */
  private record Extent(Instant oldest, Instant newest) {}

  private Ageing(Connection session, LongPredicate pause) {
    this.session = session;
    this.tx = new Tx(session, SQL);
    this.pause = pause;
  }

  /**
   * Ages tiers in their order, the finest first. A table that another session keeps locked is left
   * to the next run.
   *
   * @param session is changed, and must be closed afterwards
   * @param pause waits for a number of milliseconds; false ends the run
   */
  public static void run(Connection session, List<Tier> tiers, Instant now, LongPredicate pause)
      throws SQLException {
    var ageing = new Ageing(session, pause);
    ageing.tx.change("ageing/settings");
    session.setAutoCommit(false);
    try {
      for (var tier : tiers) {
        ageing.age(tier, now);
      }
    } catch (CancellationException e) {
      session.rollback();
    }
  }

  private void age(Tier tier, Instant now) throws SQLException {
    var cutoff = tier.startOfPeriod(now.minus(tier.kept()));
    if (tier.layout() == Tier.Layout.LEDGER) {
      expire(tier, tier.table(), ledgerCutoff(tier, now, cutoff), false);
      return;
    }
    for (int slot = 0; slot < Tier.SLOTS; slot++) {
      // Writers would have to wait while the present slot is added up.
      boolean isWritten = slot == Math.floorMod(tier.periodOf(now), Tier.SLOTS);
      expire(tier, tier.table() + "_" + slot, cutoff, !isWritten);
    }
  }

  /** Walks back over as many days with rows as the tier keeps. */
  private Instant ledgerCutoff(Tier tier, Instant now, Instant byClock) throws SQLException {
    if (extent(tier, tier.table(), Instant.EPOCH, byClock).isEmpty()) {
      return byClock;
    }
    var cutoff = tier.startOfPeriod(now);
    for (long day = 0; day < tier.kept().toDays(); day++) {
      var earlier = extent(tier, tier.table(), Instant.EPOCH, cutoff);
      if (earlier.isEmpty()) {
        break;
      }
      cutoff = tier.startOfPeriod(earlier.get().newest());
    }
    return cutoff;
  }

  private void expire(Tier tier, String table, Instant cutoff, boolean mayTruncate)
      throws SQLException {
    try {
      var due = extent(tier, table, Instant.EPOCH, cutoff);
      while (due.isPresent()) {
        var oldest = due.get().oldest();
        if (mayTruncate && truncate(tier, table, oldest)) {
          break;
        }
        deleteSome(tier, table, oldest, cutoff);
        due = extent(tier, table, oldest, cutoff);
        if (mayTruncate && due.isEmpty()) {
          // If that has emptied the slot, its disk is freed too.
          truncate(tier, table, oldest);
        }
      }
      session.commit();
    } catch (SQLException e) {
      if (IN_USE.stream().noneMatch(state -> state.equals(e.getSQLState()))) {
        throw e;
      }
      session.rollback();
      LOG.info("{} is in use; its old rows will be deleted later", table);
    }
  }

  /** Whether no row is newer than the period of the oldest one. */
  private boolean holdsOnePeriod(Tier tier, String table, Instant oldest) throws SQLException {
    var end = tier.startOfPeriod(oldest).plus(tier.period());
    return !on(tier, table).holds("ageing/has_rows_from", tier.time().valueOf(end));
  }

  /** Adds a slot up and empties it; false when it has a row of a later period. */
  private boolean truncate(Tier tier, String table, Instant oldest) throws SQLException {
    if (!holdsOnePeriod(tier, table, oldest)) {
      return false;
    }
    // To wait with a reader's lock would deadlock with another run that is about to truncate.
    session.commit();
    on(tier, table).change("ageing/stop_writers");
    if (!holdsOnePeriod(tier, table, oldest)) {
      session.rollback();
      return false;
    }
    if (tier.fold() != null) {
      fold(tier, table, tier.startOfPeriod(oldest).plus(tier.period()));
    }
    on(tier, table).change("ageing/truncate");
    return true;
  }

  /** One statement for each hour or day that has rows, so that none takes the CPU for long. */
  private void fold(Tier tier, String table, Instant end) throws SQLException {
    long grainSeconds = tier.fold().grain().toSeconds();
    var left = extent(tier, table, Instant.EPOCH, end);
    while (left.isPresent()) {
      long beganNanos = System.nanoTime();
      var from = left.get().oldest();
      var to = Instant.ofEpochSecond((from.getEpochSecond() / grainSeconds + 1) * grainSeconds);
      on(tier, table).change("ageing/fold", tier.time().valueOf(from), tier.time().valueOf(to));
      rest(beganNanos);
      left = extent(tier, table, to, end);
    }
  }

  private void deleteSome(Tier tier, String table, Instant from, Instant to) throws SQLException {
    long beganNanos = System.nanoTime();
    var time = tier.time();
    on(tier, table).change("ageing/delete_some", time.valueOf(from), time.valueOf(to), STEP_ROWS);
    session.commit();
    rest(beganNanos);
  }

  /** Of the rows from one time on and before another; nothing where there are none. */
  private Optional<Extent> extent(Tier tier, String table, Instant from, Instant to)
      throws SQLException {
    var time = tier.time();
    Tx.Row<Extent> extent =
        row -> row.getObject(1) == null ? null : new Extent(time.read(row, 1), time.read(row, 2));
    return on(tier, table).one("ageing/extent", extent, time.valueOf(from), time.valueOf(to));
  }

  private Tx on(Tier tier, String table) {
    var fold = tier.fold() == null ? SQL.named("ageing/discard") : tier.fold().statement();
    return tx.onTables(table, tier.time().name(), fold);
  }

  private void rest(long beganNanos) {
    long pauseMs = TimeUnit.NANOSECONDS.toMillis(PAUSE_FACTOR * (System.nanoTime() - beganNanos));
    if (!pause.test(Math.min(pauseMs, PAUSE_MS_MAX))) {
      throw new CancellationException();
    }
  }
}

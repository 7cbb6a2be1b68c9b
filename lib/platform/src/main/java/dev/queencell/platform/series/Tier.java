package dev.queencell.platform.series;

import java.sql.ResultSet;
import java.sql.SQLException;
import java.time.Duration;
import java.time.Instant;
import java.time.LocalDate;
import java.time.OffsetDateTime;
import java.time.ZoneOffset;

/**
 * One table of a time series at one resolution, with its retention and downsampling rule.
 *
 * @param table the name with its schema
 * @param time the indexed column with a row's time
 * @param kept rows stay at least this long, and at most a period longer
 * @param period the rows of one period expire together; periods are counted from the epoch
 * @param fold how expired rows are added up into a coarser table; null where they are only dropped
 */
public record Tier(
    String table, Column time, Duration kept, Duration period, Layout layout, Fold fold) {
  /** The partitions of a ring: five for a retention of four periods, and one to be emptied. */
  public static final int SLOTS = 6;

  /**
   * How a time-series table stores its rows: in a ring of table partitions that are truncated in
   * turn, or in one plain table.
   */
  public enum Layout {
    /**
     * Partitioned by the column {@code slot} into {@code TABLE_0} to {@code TABLE_5}. Writers set
     * the slot to the number of the row's period modulo {@link #SLOTS}. A row in another slot is
     * counted and aged all the same, only at a higher cost.
     */
    RING,

    /**
     * One table of rows on which bills depend. Only days that have rows count towards the
     * retention, so a clock that jumps ahead by years expires one day's rows at most.
     */
    LEDGER
  }

  /**
   * The downsampling rule that adds expired rows of a time series up into a coarser table.
   *
   * @param statement an {@code INSERT} that reads the rows from {@code due}, and adds them to
   *     existing rows
   * @param grain the time that one row of the coarser table covers
   */
  public record Fold(String statement, Duration grain) {}

  /** The representation of the time in the time column of a time-series table. */
  public enum Type {
    MINUTES_SINCE_EPOCH,
    TIMESTAMP,
    UTC_DATE
  }

  /**
   * The time column of a time-series table: its name, or the expression by which it is indexed, and
   * its type.
   */
  public record Column(String name, Type type) {
    Object valueOf(Instant time) {
      return switch (type) {
        case MINUTES_SINCE_EPOCH -> Math.clamp(time.getEpochSecond() / 60, 0, Integer.MAX_VALUE);
        case TIMESTAMP -> time.atOffset(ZoneOffset.UTC);
        case UTC_DATE -> LocalDate.ofInstant(time, ZoneOffset.UTC);
      };
    }

    Instant read(ResultSet row, int column) throws SQLException {
      return switch (type) {
        case MINUTES_SINCE_EPOCH -> Instant.ofEpochSecond(row.getLong(column) * 60);
        case TIMESTAMP -> row.getObject(column, OffsetDateTime.class).toInstant();
        case UTC_DATE ->
            row.getObject(column, LocalDate.class).atStartOfDay(ZoneOffset.UTC).toInstant();
      };
    }
  }

  /** A partitioned table whose rows are dropped. */
  public static Tier ring(String table, Column time, Duration kept, Duration period) {
    return new Tier(table, time, kept, period, Layout.RING, null);
  }

  /** A plain table whose rows are dropped, a day's at a time. */
  public static Tier ledger(String table, Column time, Duration kept) {
    return new Tier(table, time, kept, Duration.ofDays(1), Layout.LEDGER, null);
  }

  /** The same table, whose rows are added up before they are dropped. */
  public Tier foldedBy(String statement, Duration grain) {
    return new Tier(table, time, kept, period, layout, new Fold(statement, grain));
  }

  long periodOf(Instant instant) {
    return Math.floorDiv(instant.getEpochSecond(), period.toSeconds());
  }

  Instant startOfPeriod(Instant instant) {
    return Instant.ofEpochSecond(periodOf(instant) * period.toSeconds());
  }
}

package dev.queencell.broker.history;

import dev.queencell.broker.store.QueueCount;
import dev.queencell.broker.store.QueueCounts;
import dev.queencell.http.sql.Statements;
import dev.queencell.http.sql.Tx;
import java.sql.Connection;
import java.sql.ResultSet;
import java.sql.SQLException;
import java.time.Instant;
import java.time.OffsetDateTime;
import java.util.List;
import java.util.Locale;
import java.util.UUID;

/** Reads what was counted per minute, and dead letters. Not thread-safe: one per session. */
public final class HistoryReader {
  private static final Statements SQL = Statements.beside(HistoryReader.class);

  /** Intervals of one answer; of more, the newest. */
  private static final int INTERVALS_MAX = 100_000;

  private final Tx tx;

  public HistoryReader(Connection session) {
    this.tx = new Tx(session, SQL);
  }

  /**
   * Which queues; null means all.
   *
   * @param tenant null: of the whole cell
   */
  public record Scope(UUID tenant, String queue, String namespace, String task) {}

  /**
   * A span of time in intervals.
   *
   * @param toMinute exclusive
   */
  public record Span(int fromMinute, int toMinute, int widthMinutes) {
    /** The interval that a minute is in, by its first minute. */
    public int intervalOf(int minute) {
      return minute / widthMinutes * widthMinutes;
    }

    public boolean holds(int minute) {
      return minute >= fromMinute && minute < toMinute;
    }
  }

  /** The counts of one key in one interval. */
  public record Interval(String key, int minute, QueueCounts counts) {}

  /** A number over an interval. */
  public record Spread(double avg, double min, double max, double last) {}

  /** What the broker used in an interval. */
  public record ProcessInterval(
      int minute,
      Spread cpuPercent,
      Spread residentBytes,
      Spread heapBytes,
      Spread sessions,
      Spread uptime) {}

  /**
   * The dead letters of a queue that have a value in common.
   *
   * @param kind {@code signature}, {@code group}, {@code retryCount}, {@code day}, or {@code all}
   * @param oldest null when there are none; so is newest
   * @param kindValues how many different values of this kind there are
   */
  public record DeadLetterCount(
      String kind,
      String value,
      long n,
      Instant oldest,
      Instant newest,
      long bytes,
      long kindValues) {}

  /** What an interval's key is made of. */
  public enum GroupBy {
    ALL,
    QUEUE,
    NAMESPACE,
    TASK
  }

  /** The counts of a scope, newest first. */
  public List<Interval> intervals(Scope scope, Span span, GroupBy key) throws SQLException {
    return tx.list(
        "read_history",
        HistoryReader::interval,
        key.name().toLowerCase(Locale.ROOT),
        span.widthMinutes(),
        span.fromMinute(),
        span.toMinute(),
        scope.tenant(),
        scope.queue(),
        scope.namespace(),
        scope.task(),
        INTERVALS_MAX);
  }

  private static Interval interval(ResultSet row) throws SQLException {
    var counts = new QueueCounts();
    int column = 3;
    for (var count : QueueCount.values()) {
      counts.set(count, row.getLong(column++));
    }
    return new Interval(row.getString(1), row.getInt(2), counts);
  }

  /** What the broker used, oldest first. */
  public List<ProcessInterval> cell(Span span) throws SQLException {
    return tx.list(
        "read_cell_minutes",
        row ->
            new ProcessInterval(
                row.getInt(1),
                spread(row, 2),
                spread(row, 6),
                spread(row, 10),
                spread(row, 14),
                spread(row, 18)),
        span.widthMinutes(),
        span.widthMinutes(),
        span.fromMinute(),
        span.toMinute());
  }

  private static Spread spread(ResultSet row, int at) throws SQLException {
    return new Spread(
        row.getDouble(at), row.getDouble(at + 1), row.getDouble(at + 2), row.getDouble(at + 3));
  }

  /**
   * Counts all dead letters of a queue; of each kind the most frequent values come first.
   *
   * @param group null for all
   */
  public List<DeadLetterCount> deadLetters(long queueId, String group, int valuesMax)
      throws SQLException {
    Tx.Row<DeadLetterCount> count =
        row ->
            new DeadLetterCount(
                row.getString(1),
                row.getString(2),
                row.getLong(3),
                instant(row, 4),
                instant(row, 5),
                row.getLong(6),
                row.getLong(7));
    return tx.list("count_dead_letters_of", count, queueId, group, group, valuesMax);
  }

  private static Instant instant(ResultSet row, int column) throws SQLException {
    var time = row.getObject(column, OffsetDateTime.class);
    return time == null ? null : time.toInstant();
  }
}

package dev.queencell.broker.api.http;

import dev.queencell.platform.HttpProblem;
import java.time.Duration;
import java.time.Instant;
import java.time.temporal.ChronoUnit;

/**
 * The time range that a request for statistics or messages selects with {@code from} and {@code
 * to}, and the width of the time buckets in its response.
 */
public record TimeRange(Instant from, Instant to, int bucketMinutes) {
  /** The range in which microseconds and minutes since the epoch are safe to compute. */
  private static final Instant EARLIEST = Instant.EPOCH;

  private static final Instant LATEST = Instant.parse("9999-12-31T23:59:59Z");

  /**
   * Parses the parameters.
   *
   * @param back how long before now the range starts by default
   * @throws HttpProblem 400 when a parameter is not a valid time
   */
  public static TimeRange of(Query query, Duration back) {
    var now = Instant.now();
    var from = time(query, "from", now.minus(back));
    var to = time(query, "to", now);
    return new TimeRange(from, to, bucketMinutesFor(Duration.between(from, to).toMinutes()));
  }

  /** Parses the parameters, with the last hour as the default. */
  public static TimeRange of(Query query) {
    return of(query, Duration.ofHours(1));
  }

  private static Instant time(Query query, String name, Instant fallback) {
    var text = query.text(name);
    if (text == null) {
      return fallback;
    }
    var time = Times.checked(text, "bad query: " + name);
    if (time.isBefore(EARLIEST)) {
      return EARLIEST;
    }
    return time.isAfter(LATEST) ? LATEST : time;
  }

  /** The end of the minute that {@code to} is in. */
  public Instant toMinuteEnd() {
    return to.truncatedTo(ChronoUnit.MINUTES).plus(1, ChronoUnit.MINUTES);
  }

  public int fromMinute() {
    return minute(from);
  }

  /** Exclusive. */
  public int toMinute() {
    return minute(toMinuteEnd());
  }

  /** Minutes are counted in an int, which ends in the year 6053: nothing later is stored. */
  private static int minute(Instant instant) {
    return Math.clamp(instant.getEpochSecond() / 60, 0, Integer.MAX_VALUE);
  }

  /** The bucket width that keeps the number of buckets small enough for a chart. */
  private static int bucketMinutesFor(long minutes) {
    if (minutes <= 60) {
      return 1;
    }
    if (minutes <= 6 * 60) {
      return 5;
    }
    if (minutes <= 24 * 60) {
      return 15;
    }
    return minutes <= 7 * 24 * 60 ? 60 : 360;
  }

  /**
   * Aligns the range to whole units, with buckets of at least one unit.
   *
   * @param exactFrom an end at or after this time is not moved
   */
  public TimeRange widened(int unitMinutes, Instant exactFrom) {
    var start = Times.ofMinute(fromMinute() / unitMinutes * unitMinutes);
    var end =
        to.isBefore(exactFrom)
            ? Times.ofMinute(Math.ceilDiv(toMinute(), unitMinutes) * unitMinutes).minusMillis(1)
            : to;
    return new TimeRange(start, end, Math.max(bucketMinutes, unitMinutes));
  }

  /** The length by which rates are divided; at least 1. */
  public int minutes() {
    return Math.max(1, toMinute() - fromMinute());
  }

  public boolean holds(int minute) {
    return minute >= fromMinute() && minute < toMinute();
  }

  /** The first minute of the bucket that a minute is in. */
  public int bucketOf(int minute) {
    return minute / bucketMinutes * bucketMinutes;
  }

  /** Starts a response about this range. */
  public Document document() {
    return Document.of("timeRange", Document.of("from", from).put("to", to))
        .put("bucketMinutes", bucketMinutes);
  }
}

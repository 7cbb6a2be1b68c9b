package dev.queencell.broker.features.timers;

import java.time.DayOfWeek;
import java.time.Instant;
import java.time.LocalDate;
import java.time.LocalDateTime;
import java.time.ZoneId;
import java.time.temporal.ChronoUnit;

/**
 * A parsed five-field cron expression with its time zone, which computes the times of its runs.
 * Each field is stored as a bit set, so that a run needs no parser. Times are seconds since the
 * epoch.
 *
 * <p>Days and daylight saving time follow cron(8). Here a field is <em>restricted</em> unless it
 * begins with {@code *}. If both day fields are restricted, a day matches either. An expression
 * with a restricted minute and hour has fixed times: one that daylight saving skips runs at the end
 * of the gap, and one that occurs twice runs only the first time. Any other expression follows the
 * clock.
 *
 * @param expression as the tenant wrote it, with single spaces
 * @param weekdays bit 0 is Sunday; see also {@link #nthWeekday}
 */
record Cron(
    String expression,
    String timeZone,
    long minutes,
    long hours,
    long days,
    long months,
    long weekdays,
    boolean eitherDay,
    boolean fixedTimes) {
  static final long NEVER = Long.MAX_VALUE;

  /** A 29 February falls on a given weekday at least once in 40 years. */
  private static final int SEARCH_YEARS = 41;

  private static final long DAY_SECONDS = 86_400;

  /** The bit of a month's last day in {@link #days}; the next 30 bits count back from that day. */
  static final int LAST_DAY = 32;

  /** The bit in {@link #days} of a month's last day from Monday to Friday. */
  static final int LAST_WORKING_DAY = 63;

  /** Stands for a weekday's last occurrence in {@link #nthWeekday}. */
  static final int LAST_WEEK = 6;

  /**
   * The runs of a cron expression that have become due by some time.
   *
   * @param last the planned time of the latest
   */
  record Due(long count, long last) {}

  /** The bit in {@link #weekdays} of a weekday's first to fifth occurrence in a month. */
  static int nthWeekday(int nth, int weekday) {
    return 8 * nth + weekday;
  }

  /** Whether another expression names the same times, however it is spelled. */
  boolean runsLike(Cron other) {
    return other.equals(
        new Cron(
            other.expression,
            timeZone,
            minutes,
            hours,
            days,
            months,
            weekdays,
            eitherDay,
            fixedTimes));
  }

  /** The first run after a time, or {@link #NEVER}. */
  long next(long afterSeconds) {
    var rules = ZoneId.of(timeZone).getRules();
    var at = Instant.ofEpochSecond(afterSeconds);
    var offset = rules.getOffset(at);
    var from = LocalDateTime.ofEpochSecond(afterSeconds + 60, 0, offset);
    var end = from.plusYears(SEARCH_YEARS);
    // Each round searches the time up to the zone's next change of its offset.
    while (from.isBefore(end)) {
      var repeated = fixedTimes ? rules.getTransition(from) : null;
      if (repeated != null && repeated.isOverlap() && offset.equals(repeated.getOffsetAfter())) {
        from = repeated.getDateTimeBefore();
      }
      var change = rules.nextTransition(at);
      var found = firstMatch(from, change == null ? end : change.getDateTimeBefore());
      if (found != null || change == null) {
        return found == null ? NEVER : found.toEpochSecond(offset);
      }
      from = change.getDateTimeAfter();
      if (fixedTimes && firstMatch(change.getDateTimeBefore(), from) != null) {
        return change.toEpochSecond();
      }
      at = change.getInstant();
      offset = change.getOffsetAfter();
    }
    return NEVER;
  }

  /** The first matching minute from one local time to before another; null for none. */
  private LocalDateTime firstMatch(LocalDateTime from, LocalDateTime until) {
    var time = from.truncatedTo(ChronoUnit.MINUTES);
    while (time.isBefore(until)) {
      var date = firstDateToTry(time.toLocalDate());
      if (date.isAfter(time.toLocalDate())) {
        time = date.atStartOfDay();
      } else if (!has(hours, time.getHour()) || minutes >>> time.getMinute() == 0) {
        time = time.withMinute(0).plusHours(1);
      } else if (!has(minutes, time.getMinute())) {
        time = time.plusMinutes(Long.numberOfTrailingZeros(minutes >>> time.getMinute()));
      } else {
        return time;
      }
    }
    return null;
  }

  /** The first day with runs in the rest of a month, or else the start of the next listed month. */
  private LocalDate firstDateToTry(LocalDate from) {
    if (has(months, from.getMonthValue())) {
      int length = from.lengthOfMonth();
      var dayOfWeek = from.getDayOfWeek();
      for (int day = from.getDayOfMonth(); day <= length; day++, dayOfWeek = dayOfWeek.plus(1)) {
        if (runsOn(day, length - day, dayOfWeek)) {
          return from.withDayOfMonth(day);
        }
      }
    }
    long laterMonths = (months | (months << 12)) >>> (from.getMonthValue() + 1);
    return from.withDayOfMonth(1).plusMonths(1L + Long.numberOfTrailingZeros(laterMonths));
  }

  private boolean runsOn(int day, int daysLeft, DayOfWeek dayOfWeek) {
    int weekday = dayOfWeek.getValue() % 7;
    boolean isLastWorkingDay =
        switch (dayOfWeek) {
          case SATURDAY, SUNDAY -> false;
          case FRIDAY -> daysLeft <= 2;
          default -> daysLeft == 0;
        };
    boolean byDay =
        has(days, day)
            || has(days, LAST_DAY + daysLeft)
            || (isLastWorkingDay && has(days, LAST_WORKING_DAY));
    boolean byWeekday =
        has(weekdays, weekday)
            || has(weekdays, nthWeekday((day + 6) / 7, weekday))
            || (daysLeft < 7 && has(weekdays, nthWeekday(LAST_WEEK, weekday)));
    return eitherDay ? byDay || byWeekday : byDay && byWeekday;
  }

  private static boolean has(long bits, int value) {
    return (bits >>> value & 1) != 0;
  }

  /**
   * The runs from a planned one up to a time. An ordinary day takes one step, whatever its runs.
   */
  Due due(long plannedSeconds, long untilSeconds) {
    var rules = ZoneId.of(timeZone).getRules();
    long firstOfDay = secondOfDay(Long.lowestOneBit(hours), Long.lowestOneBit(minutes));
    long lastOfDay = secondOfDay(Long.highestOneBit(hours), Long.highestOneBit(minutes));
    var due = new Due(0, plannedSeconds);
    for (long run = plannedSeconds; run <= untilSeconds; run = next(due.last)) {
      var at = Instant.ofEpochSecond(run);
      var offset = rules.getOffset(at);
      var change = rules.nextTransition(at.minusSeconds(DAY_SECONDS));
      boolean isWholeDay =
          run + DAY_SECONDS <= untilSeconds
              && Math.floorMod(run + offset.getTotalSeconds(), DAY_SECONDS) == firstOfDay
              && (change == null || change.toEpochSecond() > run + DAY_SECONDS);
      due =
          isWholeDay
              ? new Due(
                  due.count + (long) Long.bitCount(hours) * Long.bitCount(minutes),
                  run + lastOfDay - firstOfDay)
              : new Due(due.count + 1, run);
    }
    return due;
  }

  private static long secondOfDay(long hourBit, long minuteBit) {
    return Long.numberOfTrailingZeros(hourBit) * 3_600L
        + Long.numberOfTrailingZeros(minuteBit) * 60L;
  }
}

package dev.queencell.broker.storage;

import java.time.Instant;
import java.time.temporal.ChronoUnit;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.concurrent.TimeUnit;
import java.util.stream.IntStream;
import java.util.stream.LongStream;

/**
 * Converts between <em>broker time</em> and the wall clock. Broker time counts elapsed microseconds
 * and never goes back; message timestamps and deadlines are stored in it. It equals the wall clock
 * until that clock is stepped, and then differs from it by an offset.
 *
 * <p>No monotonic clock spans a reboot or a failover, so the length of such an outage is estimated
 * from the wall clock. If the wall clock is later set back, the estimate may have been too long.
 * {@link #ageFrom} then deducts the excess from the age of everything that was stored before the
 * outage. Immutable.
 *
 * @param periods oldest first; the first one covers all earlier times too
 */
public record Timeline(List<Period> periods) {
  /** Broker time that has always equalled the wall clock. */
  public static final Timeline STEADY = new Timeline(List.of(new Period(0, 0, 0)));

  /** Beyond this number, the two neighbours with the closest offsets are merged. */
  static final int PERIODS_MAX = 32;

  /** How many times slower {@link #ascendingMicros} runs while it is ahead of the wall clock. */
  private static final int SLEW_FACTOR = 10;

  private static final long YEAR_MICROS = TimeUnit.DAYS.toMicros(365);

  /**
   * An interval during which the broker's monotonic time has a constant offset from the wall clock.
   * A step of the wall clock, or an outage of estimated length, starts a new one.
   *
   * @param offsetMicros how far broker time was ahead of the wall clock
   * @param estimatedMicros the estimated outage that ended with the period's start; or 0
   */
  public record Period(long fromMicros, long offsetMicros, long estimatedMicros) {}

  public Timeline {
    periods = List.copyOf(periods);
  }

  /** Reads the numbers of {@link #toArray}. */
  public static Timeline of(long[] stored) {
    return new Timeline(
        IntStream.iterate(0, i -> i < stored.length, i -> i + 3)
            .mapToObj(i -> new Period(stored[i], stored[i + 1], stored[i + 2]))
            .toList());
  }

  public long[] toArray() {
    return periods.stream()
        .flatMapToLong(one -> LongStream.of(one.fromMicros, one.offsetMicros, one.estimatedMicros))
        .toArray();
  }

  /** This timeline with a new current period. */
  public Timeline with(Period next) {
    var all = new ArrayList<>(periods);
    all.add(next);
    if (all.size() > PERIODS_MAX) {
      int at =
          IntStream.range(1, all.size() - 1)
              .boxed()
              .min(Comparator.comparingLong(i -> Math.abs(offset(i) - offset(i - 1))))
              .orElseThrow();
      // The lower offset and the later place of the outage can only make data count as younger.
      var earlier = all.get(at - 1);
      var merged = all.remove(at);
      var later = all.get(at);
      long offset = Math.min(earlier.offsetMicros, merged.offsetMicros);
      long estimated = later.estimatedMicros + merged.estimatedMicros;
      all.set(at - 1, new Period(earlier.fromMicros, offset, earlier.estimatedMicros));
      all.set(at, new Period(later.fromMicros, later.offsetMicros, estimated));
    }
    return new Timeline(all);
  }

  /** How far broker time is ahead of the wall clock now. */
  public long offsetMicros() {
    return periods.getLast().offsetMicros;
  }

  /** Whether the current period began more than a year after a reading of the wall clock. */
  public boolean isYearsAheadOf(long wallMicros) {
    return periods.getLast().fromMicros - offsetMicros() - wallMicros > YEAR_MICROS;
  }

  /** The broker time of the wall clock's last step; 0 for none. */
  public long steppedAtMicros() {
    for (int i = periods.size() - 1; i > 0; i--) {
      if (offset(i) != offset(i - 1)) {
        return start(i);
      }
    }
    return 0;
  }

  /**
   * A broker time as responses show it: what the wall clock read then. A reading that the present
   * wall clock proves too late is corrected, so nothing past is shown in the future.
   */
  public long wallMicros(long micros) {
    return micros - shownOffset(indexOf(micros));
  }

  /** {@link #wallMicros} as an instant. */
  public Instant instant(long micros) {
    return Instant.EPOCH.plus(wallMicros(micros), ChronoUnit.MICROS);
  }

  /** The first broker time that is shown as a wall time or later. */
  public long firstAt(long wallMicros) {
    for (int i = 0; ; i++) {
      long micros = Math.max(start(i), wallMicros + shownOffset(i));
      if (micros < end(i)) {
        return micros;
      }
    }
  }

  /**
   * A wall time for readers that rely on order: it never goes back, and no later step changes it.
   * After the wall clock was set back, it runs slowly until the wall clock has caught up.
   */
  public long ascendingMicros(long micros) {
    long reached = Math.min(micros, end(0)) - offset(0);
    for (int i = 1; i < periods.size() && micros >= start(i); i++) {
      long until = Math.min(micros, end(i) - 1);
      reached = Math.max(until - offset(i), reached + (until - start(i)) / SLEW_FACTOR);
    }
    return reached;
  }

  /** The broker time from which the age of something stored at a time is counted. */
  public long ageFrom(long storedAtMicros) {
    return storedAtMicros + excess(indexOf(storedAtMicros));
  }

  /** The earliest storage time whose {@link #ageFrom} is not before the given time. */
  public long storedSince(long ageFromMicros) {
    for (int i = 0; ; i++) {
      long micros = Math.max(start(i), ageFromMicros - excess(i));
      if (micros < end(i)) {
        return micros;
      }
    }
  }

  /** The start of each period, for SQL's {@code width_bucket}. */
  public long[] starts() {
    return periods.stream().mapToLong(Period::fromMicros).toArray();
  }

  /** For each period, what {@link #ageFrom} adds to its times. */
  public long[] excesses() {
    return IntStream.range(0, periods.size()).mapToLong(this::excess).toArray();
  }

  /** The {@link #excesses}, raised where adding them would change the order of two times. */
  public long[] excessesInOrder() {
    var excesses = excesses();
    for (int i = 1; i < excesses.length; i++) {
      excesses[i] = Math.max(excesses[i], excesses[i - 1] - periods.get(i).estimatedMicros);
    }
    return excesses;
  }

  /** By how much the outages after a period were overestimated, if the wall clock is right now. */
  private long excess(int index) {
    return Math.clamp(offsetMicros() - offset(index), 0, estimatedAfter(index));
  }

  private long shownOffset(int index) {
    return Math.max(offset(index), offsetMicros() - estimatedAfter(index));
  }

  private long estimatedAfter(int index) {
    long micros = 0;
    for (int i = index + 1; i < periods.size(); i++) {
      micros += periods.get(i).estimatedMicros;
    }
    return micros;
  }

  private int indexOf(long micros) {
    int index = periods.size() - 1;
    while (index > 0 && micros < start(index)) {
      index--;
    }
    return index;
  }

  private long offset(int index) {
    return periods.get(index).offsetMicros;
  }

  private long start(int index) {
    return periods.get(index).fromMicros;
  }

  private long end(int index) {
    return index + 1 < periods.size() ? start(index + 1) : Long.MAX_VALUE;
  }
}

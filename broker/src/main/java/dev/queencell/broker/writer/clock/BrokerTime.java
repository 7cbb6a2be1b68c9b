package dev.queencell.broker.writer.clock;

import dev.queencell.broker.host.Clock;
import dev.queencell.broker.storage.Rows.ClockRow;
import dev.queencell.broker.storage.Timeline;
import dev.queencell.broker.storage.Timeline.Period;
import dev.queencell.broker.storage.journal.Snapshot.StoredTime;
import java.util.Locale;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * The clock for stored timestamps and deadlines. It advances with the monotonic clock, so setting
 * the wall clock expires no lease and reorders no messages. Schedules and shown times need the wall
 * clock, so the {@link Timeline} records how far broker time is ahead of it (the <em>offset</em>).
 * Each step of the wall clock begins a new <em>period</em> there, with its own offset.
 *
 * <p>After a restart within one boot of the machine, the stored row lets it continue by the same
 * monotonic clock. Otherwise it estimates the outage from the wall clocks of broker and database,
 * and notes that in a period, so that ages can be corrected if it proves too long. Thread-safe.
 */
public final class BrokerTime {
  private static final Logger LOG = LoggerFactory.getLogger(BrokerTime.class);

  /** A smaller change of the wall clock's offset is not recorded. */
  private static final long STEP_MICROS_MIN = 250_000;

  /** The database's clock was read a moment ago, so it may differ by this much and still agree. */
  private static final long AGREEMENT_MICROS = 5_000_000;

  private final Clock clock;
  private volatile ClockRow row; // the timeline, and one instant by both nanos and micros

  /**
   * Set in the first term after an upgrade from a release that stored no clock, while the wall
   * clock is over a year behind the data. Following that clock would move schedules by years.
   */
  private volatile boolean ignoresWallClock;

  private long last; // The last timestamp; guarded by this.

  /** A commit's timestamp, with the state of the clock that is to be stored with it. */
  public record Stamp(long micros, ClockRow clock) {}

  /** Starts after the newest stored time. */
  public BrokerTime(Clock clock, StoredTime stored) {
    this.clock = clock;
    row = stored.clock();
    last = Math.max(stored.newestMicros(), row.timeline().periods().getLast().fromMicros());
    // The stored row is of no use after a reboot, or if it gives a time well before stored ones.
    if (!clock.bootId().equals(row.bootId()) || now() + STEP_MICROS_MIN < last) {
      var timeline = row.timeline();
      long offset = timeline.offsetMicros();
      long start = estimate(clock.wallMicros() + offset, stored.databaseMicros() + offset);
      long startNanos = clock.nanoTime();
      if (last > 0) { // An empty database has had no outage.
        timeline = timeline.with(new Period(start, offset, start - last - 1));
      }
      ignoresWallClock = row.equals(ClockRow.NONE) && timeline.isYearsAheadOf(clock.wallMicros());
      row = new ClockRow(clock.bootId(), start, startNanos, timeline);
    } else if (now() <= last) {
      row = new ClockRow(row.bootId(), last + 1, clock.nanoTime(), row.timeline());
    }
    if (ignoresWallClock) {
      LOG.warn(
          "the wall clock is over a year behind the stored data, and is ignored; set it, or restart"
              + " the broker if it is right");
    }
  }

  /**
   * The broker time after an outage, by two wall clocks. One that is behind the stored times is
   * wrong. If both are possible, the earlier one counts, since it makes nothing expire too soon.
   */
  private long estimate(long byBroker, long byDatabase) {
    boolean trustsDatabase =
        byBroker <= last || (last < byDatabase && byDatabase + AGREEMENT_MICROS < byBroker);
    return Math.max(last + 1, trustsDatabase ? byDatabase : byBroker);
  }

  /** The current time; no later timestamp is below it. */
  public long now() {
    return microsAt(clock.nanoTime());
  }

  public long microsAt(long nanoTime) {
    return row.baseMicros() + (nanoTime - row.baseNanos()) / 1_000;
  }

  public long nanosAt(long micros) {
    return row.baseNanos() + (micros - row.baseMicros()) * 1_000;
  }

  /** The timeline, with every step of the wall clock up to now. */
  public Timeline timeline() {
    if (ignoresWallClock && !row.timeline().isYearsAheadOf(clock.wallMicros())) {
      ignoresWallClock = false;
    }
    if (!ignoresWallClock && stepMicros() != 0) {
      recordStep();
    }
    return row.timeline();
  }

  /** A timestamp that is greater than all earlier ones, and lies in the current period. */
  synchronized Stamp stamp(long nanoTime) {
    long periodFrom = timeline().periods().getLast().fromMicros();
    last = Math.max(Math.max(last + 1, periodFrom), microsAt(nanoTime));
    return new Stamp(last, row);
  }

  /**
   * How far the wall clock has been set forward since the last recorded step. The wall clock is
   * read between two readings of the monotonic clock, so a pause of this thread is no step.
   */
  private long stepMicros() {
    long before = now();
    long byWall = clock.wallMicros() + row.timeline().offsetMicros();
    long step = byWall - Math.clamp(byWall, before, Math.max(before, now()));
    return Math.abs(step) < STEP_MICROS_MIN ? 0 : step;
  }

  /** Begins a period without an outage, unless another thread has. A tiny offset counts as 0. */
  private synchronized void recordStep() {
    long step = stepMicros();
    if (step != 0) {
      long offset = row.timeline().offsetMicros() - step;
      last = Math.max(last + 1, now());
      var period = new Period(last, Math.abs(offset) < STEP_MICROS_MIN ? 0 : offset, 0);
      var timeline = row.timeline().with(period);
      row = new ClockRow(row.bootId(), row.baseMicros(), row.baseNanos(), timeline);
      LOG.warn(
          "the wall clock was stepped by {} s; schedules and shown times follow it",
          String.format(Locale.ROOT, "%+.1f", step / 1e6));
    }
  }
}

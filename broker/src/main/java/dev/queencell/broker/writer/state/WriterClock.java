package dev.queencell.broker.writer.state;

import dev.queencell.broker.host.Clock;
import dev.queencell.broker.journal.Commit;
import dev.queencell.broker.journal.Snapshot.StoredTime;
import dev.queencell.broker.store.Rows.ClockRow;
import java.time.Instant;

/**
 * The writer's clock and timers: gives the current time, and runs scheduled tasks (alarms) on the
 * writer's thread. Any thread may read the time.
 */
public final class WriterClock {
  public final BrokerTime time;
  private final Alarms<Runnable> alarms = new Alarms<>();
  private final Clock clock;
  private BrokerTime.Stamp last;
  private ClockRow stored;

  public WriterClock(Clock clock, StoredTime start) {
    this.clock = clock;
    time = new BrokerTime(clock, start);
    stored = start.clock();
    last = new BrokerTime.Stamp(start.newestMicros(), stored);
  }

  BrokerTime.Stamp stamp(long nanoTime) {
    last = time.stamp(nanoTime);
    return last;
  }

  /** Adds the clock's row to a commit that has other rows, if the row has changed. */
  public void addRow(Commit rows) {
    if (!last.clock().equals(stored)) {
      stored = last.clock();
      rows.clock = stored;
    }
  }

  /** The current broker time; no later timestamp is below it. */
  public long now() {
    return time.now();
  }

  public long nanoTime() {
    return clock.nanoTime();
  }

  /** Wall time, which may jump. */
  public Instant instant() {
    return clock.instant();
  }

  /** Runs a task with the first pass at or after a monotonic instant. */
  public Alarms.Alarm<Runnable> at(long nanoTime, Runnable task) {
    return alarms.at(nanoTime, task);
  }

  /** The same with a rank: of the alarms of one instant, the lowest runs first. */
  public Alarms.Alarm<Runnable> at(long nanoTime, long rank, Runnable task) {
    return alarms.at(nanoTime, (int) rank, task);
  }

  /** The same for a broker time; with the next pass if the open commit has reached that time. */
  public Alarms.Alarm<Runnable> atMicros(long micros, Runnable task) {
    return at(alarmNanos(micros), task);
  }

  /** The monotonic instant of such an alarm. */
  public long alarmNanos(long micros) {
    long now = clock.nanoTime();
    long leftNanos = micros <= last.micros() ? 0 : time.nanosAt(micros) - now;
    return now + Math.max(0, leftNanos);
  }

  public long untilAlarmNanos(long nanoTime, long nanosMax) {
    return alarms.untilNext(nanoTime, nanosMax);
  }

  public void runDueAlarms(long nanoTime) {
    for (var due = alarms.takeDue(nanoTime); due != null; due = alarms.takeDue(nanoTime)) {
      due.run();
    }
  }
}

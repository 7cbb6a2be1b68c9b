package dev.queencell.broker.writer.state;

import dev.queencell.broker.host.Clock;
import java.time.Instant;
import java.time.temporal.ChronoUnit;

/**
 * The writer's time and its alarms. <em>Message time</em> is microseconds since the epoch that
 * never go back and never repeat. It starts at the wall clock, or behind the newest time ever given
 * out, and advances with the monotonic clock: a jump of the wall clock changes nothing. Used by the
 * writer's thread; any thread may read the time.
 */
public final class WriterClock {
  private final Alarms<Runnable> alarms = new Alarms<>();
  private final Clock clock;
  private final long baseMicros;
  private final long baseNanos;
  private long last;

  /** Starts now, or after the newest time that was given out. */
  public WriterClock(Clock clock, long newestMicros) {
    this.clock = clock;
    baseMicros = Math.max(clock.wallMicros(), newestMicros + 1);
    baseNanos = clock.nanoTime();
    last = baseMicros - 1;
  }

  /** A timestamp that is greater than all earlier timestamps. */
  public long stamp(long nanoTime) {
    last = Math.max(last + 1, baseMicros + (nanoTime - baseNanos) / 1_000);
    return last;
  }

  /** The current time; no later timestamp is below it. Any thread may call this. */
  public long now() {
    return baseMicros + (clock.nanoTime() - baseNanos) / 1_000;
  }

  public long nanoTime() {
    return clock.nanoTime();
  }

  /** Wall time, which may jump. */
  public Instant instant() {
    return clock.instant();
  }

  public static Instant instantOf(long micros) {
    return Instant.EPOCH.plus(micros, ChronoUnit.MICROS);
  }

  /** Runs a task with the first pass at or after a monotonic instant. */
  public Alarms.Alarm<Runnable> at(long nanoTime, Runnable task) {
    return alarms.at(nanoTime, task);
  }

  /** The same for a message time; with the next pass if the open commit has reached that time. */
  public Alarms.Alarm<Runnable> atMicros(long micros, Runnable task) {
    long now = clock.nanoTime();
    long leftNanos = micros <= last ? 0 : baseNanos + (micros - baseMicros) * 1_000 - now;
    return at(now + Math.max(0, leftNanos), task);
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

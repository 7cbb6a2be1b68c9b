package dev.queencell.broker.writer.clock;

import dev.queencell.broker.host.Clock;
import dev.queencell.broker.storage.Rows.ClockRow;
import dev.queencell.broker.storage.journal.Commit;
import dev.queencell.broker.storage.journal.Snapshot.StoredTime;
import java.time.Instant;

/** Gives the time to any thread, and runs scheduled tasks (wakeups) on the writer's thread. */
public final class WriterClock {
  public final BrokerTime time;
  private final Wakeups<Runnable> wakeups = new Wakeups<>();
  private final Clock clock;
  private BrokerTime.Stamp last; // the open commit's timestamp
  private ClockRow stored; // the clock's state as last stored, from which a restart continues

  public WriterClock(Clock clock, StoredTime start) {
    this.clock = clock;
    time = new BrokerTime(clock, start);
    stored = start.clock();
    last = new BrokerTime.Stamp(start.newestMicros(), stored);
  }

  /** Takes a timestamp for the open commit, which is greater than all earlier ones. */
  public BrokerTime.Stamp stamp(long nanoTime) {
    last = time.stamp(nanoTime);
    return last;
  }

  /** Adds the clock's row to a commit that has other rows, if the row has changed. */
  public void addRowIfChanged(Commit rows) {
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
  public Wakeups.Wakeup<Runnable> at(long nanoTime, Runnable task) {
    return at(nanoTime, /* rank= */ 0, task);
  }

  /** The same with a rank, such as a partition id: at one instant, the lowest runs first. */
  public Wakeups.Wakeup<Runnable> at(long nanoTime, long rank, Runnable task) {
    return wakeups.at(nanoTime, (int) rank, task);
  }

  /** The same for a broker time; with the next pass if the open commit has reached that time. */
  public Wakeups.Wakeup<Runnable> atMicros(long micros, Runnable task) {
    return at(wakeupNanos(micros), task);
  }

  /** The monotonic instant of such a wakeup. */
  public long wakeupNanos(long micros) {
    long now = clock.nanoTime();
    long leftNanos = micros <= last.micros() ? 0 : time.nanosAt(micros) - now;
    return now + Math.max(0, leftNanos);
  }

  /** Makes sure that the writer begins a pass at a broker time, even without a command. */
  public void causePassAt(long micros) {
    atMicros(micros, () -> {});
  }

  public long untilWakeupNanos(long nanoTime, long nanosMax) {
    return wakeups.untilNext(nanoTime, nanosMax);
  }

  public void runDueWakeups(long nanoTime) {
    for (var due = wakeups.takeDue(nanoTime); due != null; due = wakeups.takeDue(nanoTime)) {
      due.run();
    }
  }
}

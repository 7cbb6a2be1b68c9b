package dev.queencell.loader.pace;

import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.LongAdder;
import java.util.stream.IntStream;

/**
 * Emits each event (a push) of a load run's schedule once, never before it is due. The pacer waits
 * only for the clock; when it falls behind, it emits late and skips nothing.
 *
 * <p>Thread i of n emits the events i, i + n, i + 2n and so on, in order. The schedule is a pure
 * function, so the threads need no coordination, and a thread that the kernel deschedules delays
 * only its own share.
 */
public final class Pacer {
  /** Receives the pacer's events as they fall due; must return at once. */
  @FunctionalInterface
  public interface Sink {
    /** The event with this number, from 0, is due at this instant of the pacer's clock. */
    void offer(long event, long dueNanos);
  }

  /** An event that is emitted later than this counts as late. */
  public static final long LATE_NANOS = 5_000_000;

  /** So that a stop is noticed on a slow schedule. */
  private static final long PARK_MAX_NANOS = 50_000_000;

  /** Events per second that one thread serves within a fraction of a millisecond. */
  private static final double PER_THREAD = 50_000;

  private static final int THREADS_MAX = 64;

  private final Schedule schedule;
  private final Ticks ticks;
  private final Sink sink;
  private final ExecutorService threads =
      Executors.newThreadPerTaskExecutor(Thread.ofPlatform().name("pacer-", 0).daemon().factory());
  private final LongAdder late = new LongAdder();
  private volatile boolean stopped;

  public Pacer(Schedule schedule, Ticks ticks, Sink sink) {
    this.schedule = schedule;
    this.ticks = ticks;
    this.sink = sink;
  }

  /** One thread for each 50,000 events a second, rounded up. */
  public static int threadsFor(double perSecond) {
    return Math.clamp((long) Math.ceil(perSecond / PER_THREAD), 1, THREADS_MAX);
  }

  /**
   * Starts {@code count} threads on a schedule that begins at this instant of the pacer's clock.
   */
  public void start(int count, long startNanos) {
    IntStream.range(0, count).forEach(i -> threads.execute(() -> serve(i, count, startNanos)));
    threads.shutdown();
  }

  /** Serves the events {@code first}, {@code first + stride} and so on, unless stopped. */
  void serve(int first, int stride, long startNanos) {
    long count = schedule.count();
    for (long event = first; event < count && !stopped; ) {
      long due = startNanos + schedule.instantNanos(event);
      long now = ticks.nanoTime();
      if (now - due < 0) {
        ticks.parkUntil(Math.min(due, now + PARK_MAX_NANOS));
        continue;
      }
      if (now - due > LATE_NANOS) {
        late.increment();
      }
      sink.offer(event, due);
      event += stride;
    }
  }

  /** Waits for all threads to come to the schedule's end, up to this long. */
  public void awaitEnd(long timeoutMs) throws InterruptedException {
    threads.awaitTermination(timeoutMs, TimeUnit.MILLISECONDS);
  }

  /** Ends all threads and waits for them. */
  public void stop() {
    stopped = true;
    threads.close();
  }

  /** Events emitted more than {@link #LATE_NANOS} after they were due. */
  public long late() {
    return late.sum();
  }
}

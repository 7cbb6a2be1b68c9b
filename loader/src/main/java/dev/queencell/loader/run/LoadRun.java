package dev.queencell.loader.run;

import dev.queencell.loader.measure.Health;
import dev.queencell.loader.measure.IntervalFiles;
import dev.queencell.loader.measure.Meter;
import dev.queencell.loader.measure.Usage;
import java.util.List;
import java.util.concurrent.TimeUnit;
import java.util.function.BooleanSupplier;
import java.util.function.LongSupplier;

/**
 * Drives the phases of one run: the load (ramp-up, then the measured steady window), the drain
 * until all accepted messages are delivered or the time is up, and the stop of all consumers. One
 * thread controls the phases, reports progress, and reads the loader's own CPU use at the window's
 * start and end.
 */
final class LoadRun {
  private static final long SECOND_NANOS = 1_000_000_000;
  private static final long POLL_INTERVAL_NANOS = 50_000_000;
  private static final long LAST_PUSHES_NANOS = 5 * SECOND_NANOS;

  private final RunFrame frame;
  private final Load load;
  private final LongSupplier open;
  private final IntervalFiles files;
  private final LoadLock lock;
  private final Meter meter;
  private long nextReport;
  private long nextLive;

  /**
   * Prepares a run; {@code open} returns the number of outstanding messages, as a quick upper
   * bound.
   */
  LoadRun(RunFrame frame, Load load, LongSupplier open, IntervalFiles files, LoadLock lock) {
    this.frame = frame;
    this.load = load;
    this.open = open;
    this.files = files;
    this.lock = lock;
    meter = load.bench.meter;
    nextLive = meter.window.runStartNanos;
    nextReport = nextLive + frame.options.get(RunOptions.REPORT) * SECOND_NANOS;
  }

  /** Runs all phases; returns when every producer and consumer has ended. */
  Health run(List<? extends Worker> consumers, BooleanSupplier drained)
      throws InterruptedException {
    consumers.forEach(Worker::start);
    load.start();
    BooleanSupplier ended = () -> load.finished() || isEndedEarly();
    boolean cut = steer("ramp", meter.window.startNanos, ended);
    var atStart = Usage.now();
    cut = cut || steer("load", meter.window.endNanos(), ended);
    meter.window.cut(System.nanoTime());
    var atEnd = Usage.now();
    load.stop(cut || isEndedEarly());
    if (!cut && !consumers.isEmpty()) {
      long deadline = System.nanoTime() + frame.options.get(RunOptions.DRAIN) * SECOND_NANOS;
      steer("drain", deadline, () -> load.pushesInFlight() == 0 && drained.getAsBoolean());
    }
    awaitPushes();
    load.bench.judge.close();
    consumers.forEach(Worker::stop);
    for (var consumer : consumers) {
      consumer.join();
    }
    frame.console.interval(files.next(load.pushesInFlight()), open.getAsLong());
    if (!files.problem().isEmpty()) {
      frame.console.line("the interval files are incomplete: " + files.problem());
    }
    return Health.of(
        atStart, atEnd, meter.latencies, load.late(), frame.transport.connectionWaits());
  }

  private boolean isEndedEarly() {
    if (lock.isReleased()) {
      frame.interruption.endLoad();
    }
    return frame.interruption.isLoadEnded();
  }

  /** Reports until the phase is done or its time is up; true when an end was requested. */
  private boolean steer(String phase, long untilNanos, BooleanSupplier done)
      throws InterruptedException {
    while (!done.getAsBoolean() && System.nanoTime() - untilNanos < 0) {
      long nextPollNanos = Math.min(System.nanoTime() + POLL_INTERVAL_NANOS, untilNanos);
      if (frame.interruption.awaitUntil(nextPollNanos)) {
        return true;
      }
      long now = System.nanoTime();
      if (now - nextReport >= 0) {
        nextReport += frame.options.get(RunOptions.REPORT) * SECOND_NANOS;
        frame.console.interval(files.next(load.pushesInFlight()), open.getAsLong());
      }
      if (frame.console.isTerminal() && now - nextLive >= 0) {
        nextLive += SECOND_NANOS;
        double seconds = (now - meter.window.runStartNanos) / 1e9;
        int total = frame.options.get(RunOptions.DURATION);
        frame.console.live(phase, seconds, total, meter, open.getAsLong());
      }
    }
    return false;
  }

  /**
   * Pushes that are still in flight end by their own timeout at the latest. An interrupted run
   * waits briefly too: a push that is accepted after the broker has reported its backlog would
   * count as missing.
   */
  private void awaitPushes() throws InterruptedException {
    long start = System.nanoTime();
    long timeoutNanos = frame.options.get(RunOptions.TIMEOUT) * 1_000_000L;
    // A producer begins attempts for one timeout, and its last attempt may take another.
    long mostNanos = load instanceof SendLoad ? 2 * timeoutNanos + LAST_PUSHES_NANOS : timeoutNanos;
    if (frame.options.get(RunOptions.CROWD, false)) {
      // A push may first wait for its tenant's connection, and then for a handshake.
      mostNanos += 2 * timeoutNanos + LAST_PUSHES_NANOS;
    }
    steer("drain", start + mostNanos, () -> load.pushesInFlight() == 0);
    while (load.pushesInFlight() > 0 && System.nanoTime() - start < LAST_PUSHES_NANOS) {
      TimeUnit.NANOSECONDS.sleep(POLL_INTERVAL_NANOS);
    }
  }
}

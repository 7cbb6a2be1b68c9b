package dev.queencell.loader.run;

import dev.queencell.loader.measure.Health;
import dev.queencell.loader.measure.IntervalFiles;
import dev.queencell.loader.measure.Usage;
import dev.queencell.loader.options.Options;
import java.util.List;
import java.util.concurrent.TimeUnit;
import java.util.function.BooleanSupplier;

/**
 * The phases of one run: load (ramp, then the steady window), then drain until everything accepted
 * has been delivered or the time is up, then an end to all consumers. One thread steers, reports
 * and reads the loader's own usage at the window's edges.
 */
public final class LoadRun {
  private static final long LOOK_EVERY_NANOS = 50_000_000;
  private static final long LIVE_EVERY_NANOS = 1_000_000_000;
  private static final long LAST_PUSHES_NANOS = 5_000_000_000L;

  private final Bench bench;
  private final Load load;
  private final List<? extends PollingWorker> consumers;
  private final Drainage drainage;
  private final Options options;
  private final Console console;
  private final IntervalFiles files;
  private final Interruption interruption;
  private final long reportNanos;
  private long nextReport;
  private long nextLive;
  private Usage usageAtStart = Usage.now();
  private Usage usageAtEnd = usageAtStart;

  LoadRun(
      Bench bench,
      Load load,
      List<? extends PollingWorker> consumers,
      Drainage drainage,
      RunFrame frame,
      IntervalFiles files) {
    this.bench = bench;
    this.load = load;
    this.drainage = drainage;
    this.consumers = consumers;
    this.files = files;
    options = frame.options();
    console = frame.console();
    interruption = frame.interruption();
    reportNanos = options.get(RunOptions.REPORT) * 1_000_000_000L;
  }

  /** Runs all phases; returns when every producer and consumer has ended. */
  void run() throws InterruptedException {
    var window = bench.window();
    nextReport = window.runStartNanos() + reportNanos;
    nextLive = window.runStartNanos();
    consumers.forEach(PollingWorker::start);
    load.start();
    boolean cut = steerUntil("ramp", window.startNanos());
    usageAtStart = Usage.now();
    cut = cut || steerUntil("load", window.endNanos());
    window.cut(System.nanoTime());
    usageAtEnd = Usage.now();
    load.stop(cut);
    if (!cut && !consumers.isEmpty()) {
      drain();
    }
    awaitPushes();
    bench.judge().close();
    consumers.forEach(PollingWorker::stop);
    for (var consumer : consumers) {
      consumer.join();
    }
    console.interval(files.next(load.inFlight()), drainage.open().getAsLong());
    if (!files.problem().isEmpty()) {
      console.line("the interval files are incomplete: " + files.problem());
    }
  }

  /** True when an end was asked for. */
  private boolean steerUntil(String phase, long untilNanos) {
    while (System.nanoTime() - untilNanos < 0 && !load.finished()) {
      long look = Math.min(System.nanoTime() + LOOK_EVERY_NANOS, untilNanos);
      if (interruption.awaitUntil(look)) {
        return true;
      }
      report(phase);
    }
    return false;
  }

  private void report(String phase) {
    long now = System.nanoTime();
    if (now - nextReport >= 0) {
      nextReport += reportNanos;
      console.interval(files.next(load.inFlight()), drainage.open().getAsLong());
    }
    if (console.isTerminal() && now - nextLive >= 0) {
      nextLive += LIVE_EVERY_NANOS;
      console.live(
          phase,
          (now - bench.window().runStartNanos()) / 1e9,
          options.get(RunOptions.DURATION),
          bench.counters(),
          drainage.open().getAsLong());
    }
  }

  private void drain() {
    long drainNanos = options.get(RunOptions.DRAIN) * 1_000_000_000L;
    await(drainNanos, () -> load.inFlight() == 0 && drainage.drained().getAsBoolean());
  }

  /**
   * Pushes that are still underway end by their own timeout at the latest. An interrupted run waits
   * briefly too: a push that is accepted after the broker has told its backlog would count as
   * missing.
   */
  private void awaitPushes() throws InterruptedException {
    long deadline = System.nanoTime() + LAST_PUSHES_NANOS;
    long timeoutNanos = options.get(RunOptions.TIMEOUT) * 1_000_000L;
    // A producer begins attempts for one timeout, and its last attempt may take another.
    boolean sends = options.get(RunOptions.SEND, false);
    await(sends ? 2 * timeoutNanos + LAST_PUSHES_NANOS : timeoutNanos, () -> load.inFlight() == 0);
    while (load.inFlight() > 0 && System.nanoTime() - deadline < 0) {
      TimeUnit.NANOSECONDS.sleep(LOOK_EVERY_NANOS);
    }
  }

  /** Returns when it is done, when the time is up, or when an end was asked for. */
  private void await(long mostNanos, BooleanSupplier done) {
    long deadline = System.nanoTime() + mostNanos;
    while (!done.getAsBoolean() && System.nanoTime() - deadline < 0) {
      if (interruption.awaitUntil(System.nanoTime() + LOOK_EVERY_NANOS)) {
        return;
      }
      report("drain");
    }
  }

  Bench bench() {
    return bench;
  }

  /** The loader's watch over itself in the steady window. */
  Health health(long connectionWaits) {
    return Health.of(usageAtStart, usageAtEnd, bench.latencies(), load.late(), connectionWaits);
  }
}

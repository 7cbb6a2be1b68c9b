package dev.queencell.loader.run;

import dev.queencell.loader.measure.Counter;
import dev.queencell.loader.options.Options;
import dev.queencell.loader.pace.Aim;
import dev.queencell.loader.pace.Pacer;
import dev.queencell.loader.pace.Pacers;
import dev.queencell.loader.pace.Schedule;
import java.util.concurrent.ThreadFactory;
import java.util.concurrent.atomic.AtomicInteger;

/**
 * Sends what the schedule says is due: one virtual thread and one attempt per push. {@link #offer}
 * runs on the pacers' threads and returns at once; everything else runs on the pushes' threads.
 */
public class PacedLoad implements Load, Pacer.Sink {
  /** For pacers that the machine held back to hand over what was due; they wait for nothing. */
  private static final long LATE_END_MS = 30_000;

  private final Bench bench;
  private final Sender sender;
  private final Aim aim;
  private final Schedule schedule;
  private final int pacerThreads;
  private final int batch;
  private final AtomicInteger inFlight = new AtomicInteger();
  private final ThreadFactory threads = Thread.ofVirtual().name("push").factory();

  /** Null before the start. */
  private Pacers pacers;

  /**
   * Prepares a load.
   *
   * @param pacerThreads 0 finds a number from the rate
   */
  public PacedLoad(Bench bench, Schedule schedule, Aim aim, int pacerThreads) {
    this.bench = bench;
    this.aim = aim;
    sender = new Sender(bench, 0);
    batch = bench.pushes().batch();
    this.schedule = schedule;
    this.pacerThreads = pacerThreads;
  }

  /** Prepares a load with the ramp, the length and the pacers that the options say. */
  public PacedLoad(Bench bench, Options options, double messagesPerSecond, Aim aim) {
    this(bench, schedule(bench, options, messagesPerSecond), aim, options.get(RunOptions.PACERS));
  }

  /** The schedule with the ramp and the length that the options say. */
  public static Schedule schedule(Bench bench, Options options, double messagesPerSecond) {
    return new Schedule(
        messagesPerSecond / bench.pushes().batch(),
        options.get(RunOptions.RAMP_SEC),
        RunOptions.seconds(options));
  }

  @Override
  public final void offer(long event, long dueNanos) {
    int tenant = aim.tenant(event);
    var account = bench.ledger().tenant(tenant);
    boolean steady = bench.window().contains(dueNanos);
    bench.counters().add(Counter.OFFERED, batch, steady);
    account.offered(batch);
    if (inFlight.incrementAndGet() > bench.pushes().inFlightMax()) {
      inFlight.decrementAndGet();
      bench.counters().add(Counter.SHED, batch, steady);
      account.shed(batch);
      return;
    }
    begin(tenant, aim.partition(event, dueNanos - bench.window().runStartNanos()), dueNanos);
  }

  /** Has one request sent by a thread of its own, which calls {@link #ended} after it. */
  protected void begin(int tenant, int partition, long dueNanos) {
    // Numbered here, so that the numbers of a partition are in the schedule's order.
    long base = bench.ledger().issue(tenant, partition, batch);
    threads
        .newThread(
            () -> {
              try {
                push(tenant, partition, base, dueNanos, dueNanos);
              } finally {
                ended();
              }
            })
        .start();
  }

  /** Sends one request: see {@link Sender#push}. */
  protected final boolean push(
      int tenant, int partition, long base, long dueNanos, long readyNanos) {
    return sender.push(tenant, partition, base, dueNanos, readyNanos);
  }

  /** One request is no more underway. */
  protected final void ended() {
    inFlight.decrementAndGet();
  }

  @Override
  public final void start() {
    pacers = new Pacers(pacerThreads, schedule, bench.ticks(), this);
    pacers.start(bench.window().runStartNanos());
  }

  @Override
  public final void stop(boolean atOnce) throws InterruptedException {
    if (!atOnce) {
      // The schedule is at its end: only what is late is left.
      pacers.awaitEnd(LATE_END_MS);
    }
    pacers.stop();
    stopped();
  }

  /** Called once after the last {@link #begin}; returns at once. */
  protected void stopped() {}

  @Override
  public final int inFlight() {
    return inFlight.get();
  }

  @Override
  public final boolean finished() {
    return false;
  }

  @Override
  public final long late() {
    return pacers.late();
  }
}

package dev.queencell.loader.run;

import dev.queencell.loader.account.Column;
import dev.queencell.loader.measure.Counter;
import dev.queencell.loader.pace.Aim;
import dev.queencell.loader.pace.Pacer;
import dev.queencell.loader.pace.Schedule;
import dev.queencell.platform.process.Descriptors;

/**
 * An open-loop load: sends each push when the schedule makes it due, or drops (sheds) it while too
 * many are in flight. Only a 429 may be retried. {@link #offer} runs on the pacer's threads and
 * returns at once; everything else runs on the pushes' threads.
 */
public class PacedLoad extends Load {

  /** The time for descheduled pacer threads to emit what was due; they wait for nothing else. */
  private static final long LATE_END_MS = 30_000;

  /**
   * A crowd's pushes fall due in small groups, which share the wake-ups of the loader's threads. A
   * busy proxy batches requests over about as long, so the groups hardly change its capacity.
   */
  private static final long CROWD_RESOLUTION_NANOS = 5_000_000;

  private final Aim aim;
  private final Schedule schedule;
  private final int inFlightMax;
  private final PushThreads threads;

  /** Null before the start. */
  private Pacer pacer;

  protected PacedLoad(Bench bench, double messagesPerSecond, Aim aim) {
    super(bench, 0);
    this.aim = aim;
    threads = new PushThreads(bench.batch);
    inFlightMax = inFlightMax(bench);
    double perSecond = messagesPerSecond / bench.batch;
    var seconds = RunOptions.seconds(bench.options);
    // A crowd ramps up by the arrival of its tenants.
    schedule =
        bench.options.get(RunOptions.CROWD, false)
            ? new Schedule(perSecond, 0, seconds, CROWD_RESOLUTION_NANOS)
            : new Schedule(perSecond, bench.options.get(RunOptions.RAMP_SEC), seconds);
  }

  /** Each plain push takes a connection; an eighth of the descriptors stays for the consumers. */
  private static int inFlightMax(Bench bench) {
    int wanted = bench.options.get(RunOptions.MAX_INFLIGHT);
    boolean sharesConnections = bench.options.get(RunOptions.SEND, false);
    return sharesConnections ? wanted : (int) Math.min(wanted, Descriptors.max() / 8 * 7);
  }

  /** The paced load that the options select: of single sends, or of plain pushes. */
  public static PacedLoad of(Bench bench, double messagesPerSecond, Aim aim) {
    return bench.options.get(RunOptions.SEND, false)
        ? new SendLoad(bench, messagesPerSecond, aim)
        : new PacedLoad(bench, messagesPerSecond, aim);
  }

  final void offer(long event, long dueNanos) {
    long sinceStartNanos = dueNanos - bench.meter.window.runStartNanos;
    if (!aim.occurs(event, sinceStartNanos)) {
      return;
    }
    int tenant = aim.tenant(event);
    offered(tenant, dueNanos);
    if (inFlight.incrementAndGet() > inFlightMax) {
      inFlight.decrementAndGet();
      bench.meter.count(Counter.SHED, bench.batch, dueNanos);
      bench.tracker.tenant(tenant).counts.add(Column.SHED, bench.batch);
      return;
    }
    begin(tenant, aim.partition(event, sinceStartNanos), dueNanos);
  }

  /** Hands a push to another thread, which takes it out of {@link #inFlight} afterwards. */
  protected void begin(int tenant, int partition, long dueNanos) {
    // Numbered here, so that the numbers of a partition are in the schedule's order.
    long base = bench.tracker.issue(tenant, partition, bench.batch);
    threads.execute(() -> pushAndEnd(tenant, partition, base, dueNanos));
  }

  private void pushAndEnd(int tenant, int partition, long base, long dueNanos) {
    try {
      push(tenant, partition, base, dueNanos, dueNanos);
    } finally {
      inFlight.decrementAndGet();
    }
  }

  /** Threads of the pacer, unless {@code -pacers} sets it. */
  int pacerThreads() {
    return Pacer.threadsFor(schedule.perSecond());
  }

  @Override
  final void start() {
    int configured = bench.options.get(RunOptions.PACERS);
    pacer = new Pacer(schedule, bench.ticks, this::offer);
    pacer.start(configured > 0 ? configured : pacerThreads(), bench.meter.window.runStartNanos);
  }

  @Override
  void stop(boolean atOnce) throws InterruptedException {
    pacer.awaitEnd(atOnce ? 0 : LATE_END_MS);
    pacer.stop();
    threads.shutdown();
  }

  @Override
  final long late() {
    return pacer.late();
  }
}

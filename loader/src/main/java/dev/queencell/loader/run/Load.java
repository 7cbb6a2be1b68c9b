package dev.queencell.loader.run;

import dev.queencell.client.QueenClient;
import dev.queencell.client.RetryOn429;
import dev.queencell.loader.account.Column;
import dev.queencell.loader.measure.Counter;
import dev.queencell.loader.measure.Meter;
import dev.queencell.loader.options.Options;
import java.util.List;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.atomic.AtomicInteger;

/**
 * The base class of the generators of a run's pushes, which send at a fixed rate or in a closed
 * loop.
 */
public abstract class Load {
  protected final Bench bench;

  /** Pushes in flight. */
  protected final AtomicInteger inFlight = new AtomicInteger();

  private final int retries;
  private final List<QueenClient> clients;
  private final ConcurrentLinkedQueue<Sender> idle = new ConcurrentLinkedQueue<>();
  private final PushBodies bodies;

  /** Prepares a load whose pushes get this many retries after any failure. */
  Load(Bench bench, int retries) {
    this.bench = bench;
    this.retries = retries;
    var retry = new RetryOn429(bench.options.get(RunOptions.RETRY429_ATTEMPTS, 1));
    int payloadBytes = bench.options.get(RunOptions.PAYLOAD, 1);
    bodies = new PushBodies(bench.batch, payloadBytes, retry.attemptsMax() > 1);
    clients = bench.members.stream().map(member -> member.pushClient().retrying(retry)).toList();
  }

  /** The options of side A and side B; empty unless the load alternates between two. */
  List<Options> sides() {
    return List.of();
  }

  /** Sends all further counts and latencies, also the consumers', to this meter. */
  void measureWith(Meter meter) {
    bench.meter = meter;
  }

  int pushesInFlight() {
    return inFlight.get();
  }

  /** Begins; returns at once. */
  abstract void start();

  /**
   * Begins no push that is not due yet; returns when none can begin any more.
   *
   * @param atOnce leaves out also what is due and late
   */
  abstract void stop(boolean atOnce) throws InterruptedException;

  /** Whether all that was to be pushed has been, before the time was up. */
  boolean finished() {
    return false;
  }

  /** Pushes that began more than 5 ms after they were due. */
  long late() {
    return 0;
  }

  final void offered(int tenant, long dueNanos) {
    bench.meter.count(Counter.OFFERED, bench.batch, dueNanos);
    bench.tracker.tenant(tenant).counts.add(Column.OFFERED, bench.batch);
  }

  /** Makes a {@link Push} and waits for the response; true when all of it was accepted. */
  protected boolean push(int tenant, int partition, long base, long dueNanos, long readyNanos) {
    var kept = idle.poll();
    var sender = kept == null ? new Sender(bench, bodies) : kept;
    try {
      var push = new Push(bench, tenant, partition, base, dueNanos, bench.now());
      return sender.send(clients.get(tenant), push, readyNanos, retries);
    } finally {
      bench.tracker.conclude(tenant, partition, base, bench.batch);
      idle.offer(sender);
    }
  }
}

package dev.queencell.loader.run;

import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.atomic.AtomicLong;

/**
 * A closed-loop load: each producer pushes again as soon as it gets a response. It finds a server's
 * maximum throughput, but not its behaviour at a given rate, since a slow server slows the
 * producers down. A push counts as due when it is sent.
 */
public class ClosedLoad extends Load {
  private final int partitions;
  private final int producers;
  private final long pushesMax;
  private final AtomicLong nextEvent = new AtomicLong();
  private final ExecutorService threads = Executors.newVirtualThreadPerTaskExecutor();
  private volatile boolean stopped;

  /**
   * Prepares producers that are dealt to the bench's members, and go round their partitions.
   *
   * @param messages after which they end by themselves, rounded up to whole pushes; 0 for no end
   */
  public ClosedLoad(Bench bench, int producers, int messages, int retries) {
    super(bench, retries);
    this.producers = producers;
    partitions = bench.options.get(RunOptions.PARTITIONS);
    pushesMax = messages == 0 ? Long.MAX_VALUE : Math.ceilDiv(messages, bench.batch);
  }

  @Override
  void start() {
    for (int i = 0; i < producers; i++) {
      int tenant = i % bench.members.size();
      threads.execute(() -> produce(tenant));
    }
    threads.shutdown();
  }

  private void produce(int tenant) {
    while (bench.now() - bench.meter.window.runStartNanos < 0) {
      bench.ticks.parkUntil(bench.meter.window.runStartNanos);
    }
    long event;
    while (!stopped && (event = nextEvent.getAndIncrement()) < pushesMax) {
      long now = bench.now();
      int partition = (int) (event % partitions);
      offered(tenant, now);
      inFlight.incrementAndGet();
      try {
        push(tenant, partition, bench.tracker.issue(tenant, partition, bench.batch), now, now);
      } finally {
        inFlight.decrementAndGet();
      }
    }
  }

  @Override
  public void stop(boolean atOnce) {
    // Pushes in flight end by their own timeout at the latest; the run waits for them.
    stopped = true;
  }

  @Override
  boolean finished() {
    return threads.isTerminated();
  }
}

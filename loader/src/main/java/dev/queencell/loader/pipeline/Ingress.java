package dev.queencell.loader.pipeline;

import dev.queencell.loader.measure.Counter;
import dev.queencell.loader.pace.RoundOfProducers;
import dev.queencell.loader.run.Bench;
import dev.queencell.loader.run.PacedLoad;
import java.util.ArrayDeque;
import java.util.Arrays;
import java.util.concurrent.Executors;

/**
 * Pushes the events that enter the simulated hotel pipeline: one message per request, on a fixed
 * schedule. The events of one property (hotel) are pushed one after the other, since concurrent
 * pushes would have no order to check. An event that falls due during its property's push waits for
 * it, with its latency counted from its due time. An event gets its sequence number when it is
 * sent, and one attempt; after a failure it need not be delivered.
 */
final class Ingress extends PacedLoad {
  private final Pipeline pipeline;
  private final int properties;
  private final Chain[] chains;

  /** The queue of one property's events in one flow, which are pushed one at a time. */
  private final class Chain {
    private final int flow;
    private final int property;
    private final ArrayDeque<Long> due = new ArrayDeque<>(2);
    private boolean running;

    Chain(int flow, int property) {
      this.flow = flow;
      this.property = property;
    }

    void add(long dueNanos) {
      synchronized (this) {
        due.add(dueNanos);
        if (running) {
          return;
        }
        running = true;
      }
      Thread.ofVirtual().name("ingress").start(this::drain);
    }

    private synchronized Long next() {
      var head = due.poll();
      running = head != null;
      return head;
    }

    private void drain() {
      var dueNanos = next();
      long readyNanos = dueNanos;
      while (dueNanos != null) {
        try {
          push(dueNanos, readyNanos);
        } finally {
          inFlight.decrementAndGet();
        }
        long freeSince = bench.now();
        dueNanos = next();
        readyNanos = dueNanos == null ? 0 : Math.max(dueNanos, freeSince);
      }
    }

    /** Pushes the property's next event. */
    private void push(long dueNanos, long readyNanos) {
      long sequence = bench.tracker.issue(flow, property, 1);
      if (Ingress.this.push(flow, property, sequence, dueNanos, readyNanos)) {
        pipeline.entered(flow).accepted(property, sequence);
      } else {
        pipeline.entered(flow).failed(property, sequence);
      }
    }
  }

  Ingress(Bench bench, Pipeline pipeline, int properties) {
    super(
        bench,
        bench.options.get(CmOptions.RATE_EVENTS),
        new RoundOfProducers(Pipeline.FLOWS, 1, properties));
    this.pipeline = pipeline;
    this.properties = properties;
    chains = new Chain[Pipeline.FLOWS * properties];
    Arrays.setAll(chains, i -> new Chain(i / properties, i % properties));
  }

  @Override
  protected void begin(int flow, int property, long dueNanos) {
    chains[flow * properties + property].add(dueNanos);
  }

  /** One event of every property, in both flows; returns how many were not accepted. */
  long warmUp() {
    long now = bench.now();
    try (var threads = Executors.newVirtualThreadPerTaskExecutor()) {
      for (var chain : chains) {
        threads.execute(() -> chain.push(now, now));
      }
    }
    return chains.length - bench.meter().total.get(Counter.ACCEPTED);
  }
}

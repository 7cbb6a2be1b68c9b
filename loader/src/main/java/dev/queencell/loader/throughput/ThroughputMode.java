package dev.queencell.loader.throughput;

import dev.queencell.client.PopRequest;
import dev.queencell.loader.account.DeliveryTracker;
import dev.queencell.loader.account.Tally;
import dev.queencell.loader.fault.Fault;
import dev.queencell.loader.fault.FaultPlan;
import dev.queencell.loader.measure.Counter;
import dev.queencell.loader.options.BadOptionException;
import dev.queencell.loader.options.OptionSet;
import dev.queencell.loader.options.Options;
import dev.queencell.loader.pace.MovingWindow;
import dev.queencell.loader.run.Bench;
import dev.queencell.loader.run.ClosedLoad;
import dev.queencell.loader.run.Consumer;
import dev.queencell.loader.run.Invocation;
import dev.queencell.loader.run.Load;
import dev.queencell.loader.run.Member;
import dev.queencell.loader.run.PacedLoad;
import dev.queencell.loader.run.RunFrame;
import dev.queencell.loader.run.RunOptions;
import java.io.IOException;
import java.util.List;
import java.util.Locale;
import java.util.stream.IntStream;

/**
 * The modes that load one queue. In {@code max}, producers push again after each response. In
 * {@code openloop}, pushes follow a fixed schedule regardless of responses. In {@code order}, one
 * producer has one push in flight, so that every message has a known predecessor and any reordering
 * shows.
 */
public final class ThroughputMode {
  public static final OptionSet MAX_OPTIONS = ThroughputOptions.MAX;
  public static final OptionSet OPENLOOP_OPTIONS = ThroughputOptions.OPENLOOP;
  public static final OptionSet ORDER_OPTIONS = ThroughputOptions.ORDER;

  private final RunFrame frame;
  private final Options options;
  private final boolean paced;
  private final boolean oneProducer;
  private final int partitions;
  private final int consumers;

  private ThroughputMode(RunFrame frame) {
    this.frame = frame;
    options = frame.options;
    paced = options.declares(ThroughputOptions.RATE);
    oneProducer = options.declares(ThroughputOptions.MESSAGES);
    partitions = options.get(RunOptions.PARTITIONS);
    consumers = options.get(ThroughputOptions.CONSUMERS);
  }

  /** Runs the mode whose options these are; returns the exit code. */
  public static int run(Invocation invocation) throws InterruptedException {
    return RunFrame.run(invocation, frame -> new ThroughputMode(frame).run());
  }

  private int run() throws IOException, InterruptedException {
    check();
    var client =
        frame.openBroker(
            options.get(paced ? RunOptions.MAX_INFLIGHT : ThroughputOptions.PRODUCERS, 1));
    var queue = options.get(RunOptions.QUEUE);
    client.configure(queue, RunFrame.queueOptions(options));
    boolean ordered = hasOrder();
    var tracker = new DeliveryTracker(1, partitions, verified(), 1, _ -> ordered);
    var member = new Member(0, "broker", client, queue, options.get(RunOptions.GROUP, ""));
    var bench = new Bench(options, List.of(member), tracker);
    var reader = frame.openBrokerForConsumers(consumersConnections());
    frame.load(
        load(bench), consumers(bench, new Member(0, "broker", reader, queue, member.group())));
    if (oneProducer) {
      frame.console.line(batching(bench.meter().total));
    }
    return frame.conclude(verified());
  }

  private void check() {
    for (var flag : List.of(RunOptions.ACK_ASYNC, RunOptions.ACK_PER_PARTITION)) {
      if (options.get(flag, false) && !options.get(RunOptions.MANUAL_ACK)) {
        throw new BadOptionException("-" + flag.name() + " requires -manual-ack");
      }
    }
    int active = options.get(ThroughputOptions.ACTIVE_PARTITIONS, 0);
    if (active > partitions) {
      throw new BadOptionException(
          "-active-partitions is '%d'; it takes no more than -partitions (%d)"
              .formatted(active, partitions));
    }
    var faults = options.get(RunOptions.FAULT, FaultPlan.NONE);
    if (faults.count(Fault.CROSS) > 0) {
      throw new BadOptionException("-fault cross requires at least two tenants; use -mode cloud");
    }
    if (faults.count(Fault.DROP_ACK) > 0 && !options.get(RunOptions.MANUAL_ACK, true)) {
      throw new BadOptionException("-fault drop-ack requires -manual-ack");
    }
    if (faults.count(Fault.SWAP) > 0 && !hasOrder()) {
      throw new BadOptionException(
          "-fault swap requires a run that verifies order: -manual-ack or -pop-wildcard=false");
    }
    if (!faults.isEmpty() && !verified()) {
      throw new BadOptionException("-fault requires -verify");
    }
  }

  private boolean verified() {
    return options.get(RunOptions.VERIFY, oneProducer);
  }

  /** Whether a partition has one reader at a time: by its lease, or since nobody else reads it. */
  private boolean hasOrder() {
    return options.get(RunOptions.MANUAL_ACK, true)
        || !options.get(ThroughputOptions.POP_WILDCARD)
        || consumers == 1;
  }

  private int consumersConnections() {
    int acks =
        options.get(RunOptions.ACK_ASYNC, false)
            ? Math.min(100_000, consumers * options.get(RunOptions.ACK_INFLIGHT))
            : 0;
    return consumers + acks;
  }

  private Load load(Bench bench) {
    if (paced) {
      int active = options.get(ThroughputOptions.ACTIVE_PARTITIONS);
      var aim = new MovingWindow(partitions, active == 0 ? partitions : active);
      return PacedLoad.of(bench, options.get(ThroughputOptions.RATE), aim);
    }
    return oneProducer
        ? new ClosedLoad(bench, 1, options.get(ThroughputOptions.MESSAGES), 0)
        : new ClosedLoad(
            bench, options.get(ThroughputOptions.PRODUCERS), 0, options.get(RunOptions.RETRIES));
  }

  private List<Consumer> consumers(Bench bench, Member member) {
    if (options.get(ThroughputOptions.POP_WILDCARD, true)) {
      var pop = bench.pop(member);
      return IntStream.range(0, consumers).mapToObj(_ -> new Consumer(bench, member, pop)).toList();
    }
    return IntStream.range(0, Math.min(consumers, partitions))
        .mapToObj(number -> new Consumer(bench, member, shareOfPartitions(bench, member, number)))
        .toList();
  }

  /** One consumer's pops: of every n-th partition, where n is the number of consumers. */
  private PopRequest[] shareOfPartitions(Bench bench, Member member, int number) {
    return IntStream.iterate(number, p -> p < partitions, p -> p + consumers)
        .mapToObj(partition -> bench.pop(member, partition))
        .toArray(PopRequest[]::new);
  }

  /** How full the batches were. */
  private static String batching(Tally<Counter> totals) {
    long full = totals.get(Counter.POP_REQUESTS) - totals.get(Counter.EMPTY_POPS);
    long messages = totals.get(Counter.DELIVERED) + totals.get(Counter.REPEATED);
    return String.format(
        Locale.ROOT,
        "batching: %d messages in %d pops, %.1f each; %d pops came back empty",
        messages,
        full,
        full == 0 ? 0.0 : messages / (double) full,
        totals.get(Counter.EMPTY_POPS));
  }
}

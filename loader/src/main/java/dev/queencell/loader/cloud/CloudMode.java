package dev.queencell.loader.cloud;

import dev.queencell.client.QueenException;
import dev.queencell.client.QueenTransport;
import dev.queencell.loader.account.DeliveryTracker;
import dev.queencell.loader.fault.Fault;
import dev.queencell.loader.options.BadOptionException;
import dev.queencell.loader.options.OptionSet;
import dev.queencell.loader.options.Options;
import dev.queencell.loader.pace.RoundOfProducers;
import dev.queencell.loader.pace.TwoRates;
import dev.queencell.loader.provision.BenchTenant;
import dev.queencell.loader.run.Bench;
import dev.queencell.loader.run.Consumer;
import dev.queencell.loader.run.Invocation;
import dev.queencell.loader.run.Member;
import dev.queencell.loader.run.PacedLoad;
import dev.queencell.loader.run.RunFrame;
import dev.queencell.loader.run.RunOptions;
import dev.queencell.loader.run.SetupException;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.ThreadLocalRandom;
import java.util.stream.Gatherers;
import java.util.stream.IntStream;

/** The mode {@code cloud}, from its options to its record and exit code. */
public final class CloudMode {

  /** The mode's options. */
  public static final OptionSet OPTIONS = CloudOptions.SET;

  /** How many tenants of a staggered run configure their queues at once. */
  private static final int STAGGERED_SETUPS = 64;

  private final RunFrame frame;
  private final Options options;
  private final Target target;

  private CloudMode(RunFrame frame) {
    this.frame = frame;
    options = frame.options;
    target = new Target(frame);
  }

  /** Runs the mode; returns the exit code. */
  public static int run(Invocation invocation) throws InterruptedException {
    return RunFrame.run(invocation, frame -> new CloudMode(frame).run());
  }

  private int run() throws IOException, InterruptedException {
    var tenants = target.tenants();
    check(tenants.size());
    int consumersEach = options.get(CloudOptions.CONSUMERS);
    int connections = options.get(RunOptions.MAX_INFLIGHT) + tenants.size() * consumersEach;
    var transport = target.open(tenants, connections);
    var all =
        IntStream.range(0, tenants.size()).mapToObj(i -> member(i, tenants.get(i), transport));
    int atOnce = options.get(CloudOptions.STAGGER) ? STAGGERED_SETUPS : tenants.size();
    var members = all.gather(Gatherers.mapConcurrent(atOnce, this::configure)).toList();
    boolean verify = options.get(RunOptions.VERIFY);
    var tracker = new DeliveryTracker(members.size(), options.get(CloudOptions.PARTITIONS), verify);
    var bench = new Bench(options, members, tracker);
    var consumers = new ArrayList<Consumer>();
    for (int i = 0; i < consumersEach; i++) {
      members.forEach(member -> consumers.add(new Consumer(bench, member, bench.pop(member))));
    }
    if (options.get(CloudOptions.STAGGER)) {
      stagger(consumers);
    }
    frame.load(load(bench), consumers);
    return frame.conclude(verify);
  }

  private void stagger(List<Consumer> consumers) {
    long spanMs = options.get(RunOptions.RAMP_SEC) * 1000L / 2;
    int waitMs = options.get(RunOptions.POP_TIMEOUT);
    for (int i = 0; i < consumers.size(); i++) {
      int firstWaitMs = 1 + ThreadLocalRandom.current().nextInt(waitMs);
      consumers.get(i).stagger(spanMs * i / consumers.size(), firstWaitMs);
    }
  }

  private PacedLoad load(Bench bench) {
    int busy = options.get(CloudOptions.BUSY_TENANTS);
    int others = active(bench.members.size()) - busy;
    double perTenant = options.get(CloudOptions.PER_TENANT_RATE);
    double total = options.get(CloudOptions.RATE);
    double othersRate = perTenant > 0 ? perTenant * others : total;
    double busyRate = options.get(CloudOptions.BUSY_RATE) * busy;
    if (busy == 0) {
      return PacedLoad.of(bench, othersRate, round(others));
    }
    if (others == 0) {
      return PacedLoad.of(bench, busyRate, round(busy));
    }
    double rate = busyRate + othersRate;
    return PacedLoad.of(bench, rate, new TwoRates(round(busy), round(others), busyRate / rate));
  }

  private RoundOfProducers round(int tenants) {
    return new RoundOfProducers(
        tenants, options.get(CloudOptions.PRODUCERS), options.get(CloudOptions.PARTITIONS));
  }

  /** How many of the tenants produce: their number, or else the fraction, rounded up. */
  private int active(int tenants) {
    int byFraction = (int) Math.ceil(tenants * options.get(CloudOptions.ACTIVE_FRACTION));
    int named = options.get(CloudOptions.ACTIVE_TENANTS);
    return named > 0 ? named : byFraction;
  }

  /**
   * Checks what only a combination of options shows.
   *
   * @throws BadOptionException naming the options
   */
  private void check(int tenants) {
    if (active(tenants) > tenants || options.get(CloudOptions.BUSY_TENANTS) > active(tenants)) {
      throw new BadOptionException(
          "-active-tenants takes at most the %d tenants, and -busy-tenants at most the active ones"
              .formatted(tenants));
    }
    if (options.get(RunOptions.FAULT).count(Fault.CROSS) > 0 && tenants < 2) {
      throw new BadOptionException("-fault takes cross with at least two tenants only");
    }
    int victim = options.get(RunOptions.FAULT_TENANT);
    if (victim >= tenants) {
      throw new BadOptionException(
          "-fault-tenant is '%d'; it takes the number of one of the %d tenants, from 0"
              .formatted(victim, tenants));
    }
    if (!target.toProxy
        && !options.get(CloudOptions.BROKER_TENANT_HEADER)
        && options.get(CloudOptions.SHARED_QUEUE)
        && tenants > 1) {
      throw new BadOptionException(
          "-shared-queue is 'true'; without -broker-tenant-header it takes false: all tenants would"
              + " share one queue");
    }
  }

  private Member member(int index, BenchTenant tenant, QueenTransport transport) {
    var suffix = options.get(CloudOptions.SHARED_QUEUE) ? "" : "-" + tenant.index();
    var queue = options.get(RunOptions.QUEUE) + suffix;
    var client = transport.client(target.caller(tenant));
    return new Member(index, tenant.tenant(), client, queue, options.get(RunOptions.GROUP));
  }

  /** Gives a tenant's queue the run's options, which also proves that the tenant is served. */
  private Member configure(Member member) {
    var queueOptions = frame.queueOptions().minPopWaitMs(options.get(CloudOptions.MIN_POP_WAIT));
    try {
      if (options.get(CloudOptions.SKIP_CONFIGURE)) {
        member.client().queues();
      } else {
        member.client().configure(member.queue(), queueOptions);
      }
      return member;
    } catch (QueenException e) {
      throw new SetupException("tenant %s: %s".formatted(member.name(), e.getMessage()));
    }
  }
}

package dev.queencell.loader.cloud;

import dev.queencell.client.DeliveryMode;
import dev.queencell.client.QueenException;
import dev.queencell.loader.account.DeliveryTracker;
import dev.queencell.loader.account.Leases;
import dev.queencell.loader.measure.Template;
import dev.queencell.loader.options.BadOptionException;
import dev.queencell.loader.options.OptionSet;
import dev.queencell.loader.options.Options;
import dev.queencell.loader.pace.RoundOfProducers;
import dev.queencell.loader.run.Bench;
import dev.queencell.loader.run.Invocation;
import dev.queencell.loader.run.Member;
import dev.queencell.loader.run.PacedLoad;
import dev.queencell.loader.run.RunFrame;
import dev.queencell.loader.run.RunOptions;
import dev.queencell.loader.run.SetupException;
import dev.queencell.platform.Json;
import java.io.IOException;
import java.util.ArrayList;
import java.util.Locale;
import java.util.concurrent.TimeUnit;

/**
 * The load mode {@code work}: many workers process each tenant's queue of jobs. A job counts as
 * delivered when a worker has finished it, so a failed job that is never redelivered is missing,
 * and the end-to-end latency includes the job's duration. {@link Leases} checks the lease
 * guarantees.
 */
public final class WorkMode {
  public static final OptionSet OPTIONS = WorkOptions.SET;

  /** So high that no job of the run becomes a dead letter. */
  private static final int RETRY_LIMIT = 100;

  private static final String LEASES =
      "leases: held twice {heldTwice} acknowledgements forgotten {ackForgotten}"
          + " over concurrency {overConcurrency} over rate {overRate}";

  private final RunFrame frame;
  private final Options options;
  private final DeliveryMode delivery;

  private WorkMode(RunFrame frame) {
    this.frame = frame;
    options = frame.options;
    delivery = DeliveryMode.valueOf(options.get(WorkOptions.DELIVERY).toUpperCase(Locale.ROOT));
  }

  /** Runs the mode; returns the exit code. */
  public static int run(Invocation invocation) throws InterruptedException {
    return RunFrame.run(invocation, frame -> new WorkMode(frame).run());
  }

  private int run() throws IOException, InterruptedException {
    var limits = limits();
    var bench = bench();
    var leases = new Leases(limits, bench::now);
    var workers = new ArrayList<JobWorker>();
    for (var member : bench.members) {
      var jobs = new Jobs(options);
      for (int i = 0; i < options.get(WorkOptions.WORKERS); i++) {
        workers.add(new JobWorker(bench, member, jobs, leases));
      }
    }
    var aim = new RoundOfProducers(bench.members.size(), 1, options.get(CloudOptions.PARTITIONS));
    var load = PacedLoad.of(bench, options.get(CloudOptions.RATE), aim);
    frame.load(load, workers);
    var breaches = leases.breaches.json();
    frame.console.line(Template.fill(breaches, LEASES));
    return frame.conclude(leases.failures(), Json.object().set("leases", breaches));
  }

  /** Workers take one job each, so a queue that keeps an order leases one of each partition. */
  private Leases.Limits limits() {
    int concurrency = options.get(WorkOptions.CONCURRENCY);
    int rate = options.get(WorkOptions.PARTITION_RATE);
    if (delivery == DeliveryMode.SPAN && (concurrency > 0 || rate > 0)) {
      throw new BadOptionException(
          "-partition-concurrency and -partition-rate require -delivery shared or ordered");
    }
    if (options.get(WorkOptions.STUCK) >= options.get(WorkOptions.WORKERS)) {
      throw new BadOptionException("-stuck takes less than -workers: a stuck job keeps its worker");
    }
    return new Leases.Limits(
        delivery == DeliveryMode.SHARED ? concurrency : 1, rate, TimeUnit.SECONDS.toNanos(1));
  }

  private Bench bench() throws IOException, InterruptedException {
    var target = new LoadedServer(frame, options.get(RunOptions.TARGET));
    var tenants = target.tenants();
    if (tenants.size() > 1 && !target.toProxy && !options.get(CloudOptions.BROKER_TENANT_HEADER)) {
      throw new BadOptionException("-tenants takes 1 without -broker-tenant-header");
    }
    // A worker has one request in flight: its pop, a renewal or its ack.
    int workers = tenants.size() * options.get(WorkOptions.WORKERS);
    var transport = target.open(tenants, options.get(RunOptions.MAX_INFLIGHT) + workers);
    // A queue keeps its mode, so each mode has a queue of its own.
    var queue = options.get(WorkOptions.QUEUE) + "-" + options.get(WorkOptions.DELIVERY);
    var group = options.get(RunOptions.GROUP);
    var members = new ArrayList<Member>();
    for (var tenant : tenants) {
      var client = transport.client(target.caller(tenant));
      members.add(configure(new Member(members.size(), tenant.tenant(), client, queue, group)));
    }
    int partitions = options.get(CloudOptions.PARTITIONS);
    boolean ordered = delivery != DeliveryMode.SHARED;
    return new Bench(
        options, members, new DeliveryTracker(members.size(), partitions, true, 1, _ -> ordered));
  }

  private Member configure(Member member) {
    var queueOptions =
        RunFrame.queueOptions(options)
            .delivery(delivery)
            .partitionConcurrency(options.get(WorkOptions.CONCURRENCY))
            .partitionRate(options.get(WorkOptions.PARTITION_RATE), 1)
            .retryLimit(RETRY_LIMIT)
            .retryDelayMs(options.get(WorkOptions.RETRY_DELAY));
    try {
      member.client().configure(member.queue(), queueOptions);
      return member;
    } catch (QueenException e) {
      throw new SetupException("tenant %s: %s".formatted(member.name(), e.getMessage()));
    }
  }
}

package dev.queencell.loader.cloud;

import dev.queencell.client.QueenException;
import dev.queencell.client.QueenTransport;
import dev.queencell.loader.account.DeliveryTracker;
import dev.queencell.loader.fault.Fault;
import dev.queencell.loader.options.BadOptionException;
import dev.queencell.loader.options.Option;
import dev.queencell.loader.options.OptionSet;
import dev.queencell.loader.options.Options;
import dev.queencell.loader.pace.Aim;
import dev.queencell.loader.pace.Alternation;
import dev.queencell.loader.pace.Crowd;
import dev.queencell.loader.pace.RoundOfProducers;
import dev.queencell.loader.pace.TwoRates;
import dev.queencell.loader.provision.BenchTenant;
import dev.queencell.loader.run.AlternatingLoad;
import dev.queencell.loader.run.Bench;
import dev.queencell.loader.run.BlockingSendLoad;
import dev.queencell.loader.run.Consumer;
import dev.queencell.loader.run.Invocation;
import dev.queencell.loader.run.LibraryWorker;
import dev.queencell.loader.run.Member;
import dev.queencell.loader.run.PacedLoad;
import dev.queencell.loader.run.RunFrame;
import dev.queencell.loader.run.RunOptions;
import dev.queencell.loader.run.SetupException;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.ThreadLocalRandom;
import java.util.concurrent.TimeUnit;
import java.util.stream.Gatherers;

/**
 * Runs the load mode {@code cloud}: many tenants push at a fixed rate and consume, through the
 * proxy or directly at the broker. Sets the run up from its options, and returns its exit code.
 *
 * <p>An instance has the options of one load. A run with {@code -sides} has one for each side, with
 * its own connections and queues, so each tenant is a member twice.
 */
public final class CloudMode {

  public static final OptionSet OPTIONS = CloudOptions.SET;

  /** How many tenants of a staggered run configure their queues at once. */
  private static final int STAGGERED_SETUPS = 64;

  /**
   * A tenant of a crowd has a connection for this many pushes per second, and at least one per
   * producer.
   */
  private static final double PUSHES_PER_SEC_PER_CONNECTION = 5;

  /** Bounds the delivery tracker's memory in a run with new partitions, over all tenants. */
  private static final long TRACKED_PARTITIONS_MAX = 5_000_000;

  private static final List<Option<?>> QUEUE_OPTIONS =
      List.of(
          RunOptions.LEASE_TIME,
          RunOptions.DEDUP_WINDOW,
          RunOptions.COMPLETED_RETENTION,
          RunOptions.PENDING_RETENTION,
          CloudOptions.MIN_POP_WAIT,
          CloudOptions.DELIVERY);

  /** These shape a schedule, or the loader's own requests, and {@code -senders} has neither. */
  private static final List<Option<?>> NOT_FOR_SENDERS =
      List.of(
          CloudOptions.RATE,
          CloudOptions.PER_TENANT_RATE,
          CloudOptions.ACTIVE_TENANTS,
          CloudOptions.ACTIVE_FRACTION,
          CloudOptions.BUSY_TENANTS,
          CloudOptions.CALLS_PER_TENANT,
          RunOptions.SIDES,
          RunOptions.CROWD,
          RunOptions.PUSH_BATCH,
          RunOptions.AUTO_ACK,
          RunOptions.FAULT);

  private final RunFrame frame;
  private final Options options;
  private final LoadedServer target;
  private final boolean isCrowd;
  private final Crowd crowd;
  private final String delivery;
  private final int callMs;

  private CloudMode(RunFrame frame, Options options) {
    this.frame = frame;
    this.options = options;
    target = new LoadedServer(frame, options.get(RunOptions.TARGET));
    var ofCalls = options.get(CloudOptions.CALL_DELIVERY);
    delivery = isCalled() ? ofCalls : options.get(CloudOptions.DELIVERY);
    callMs = options.get(CloudOptions.CALL_MS);
    isCrowd = options.get(RunOptions.CROWD);
    crowd =
        new Crowd(
            TimeUnit.SECONDS.toNanos(options.get(RunOptions.RAMP_SEC)),
            options.get(CloudOptions.RECONNECT_FRACTION),
            options.get(CloudOptions.PAUSE_FRACTION),
            TimeUnit.SECONDS.toNanos(options.get(CloudOptions.PAUSE_SEC)),
            options.get(CloudOptions.NEW_PARTITION_FRACTION));
  }

  /** Runs the mode; returns the exit code. */
  public static int run(Invocation invocation) throws InterruptedException {
    return RunFrame.run(invocation, frame -> new CloudMode(frame, frame.options).run());
  }

  private int run() throws IOException, InterruptedException {
    checkCrowd();
    checkDelivery();
    var tenants = target.tenants();
    int count = tenants.size();
    var sides = sides(count);
    sides.forEach(side -> side.check(count));
    int partitions =
        sides.stream().mapToInt(side -> side.trackedPartitions(count)).max().orElseThrow();
    var members = connect(sides, tenants);
    boolean verify = options.get(RunOptions.VERIFY);
    var tracker =
        new DeliveryTracker(
            members.size(), partitions, verify, 1, member -> sides.get(member / count).isOrdered());
    var bench = new Bench(options, members, tracker);
    if (sides.size() > 1) {
      alternate(sides, bench, count);
    } else if (isCalled()) {
      try (var server = new CallServer(bench, callMs)) {
        frame.load(PacedLoad.of(bench, rate(count), aim(count)), server.setTargets());
      }
    } else if (senders() > 0) {
      int threads = options.get(CloudOptions.CONSUMERS);
      frame.load(
          new BlockingSendLoad(bench, senders(), !isJobs()),
          members.stream().map(member -> new LibraryWorker(bench, member, threads)).toList());
    } else {
      frame.load(PacedLoad.of(bench, rate(count), aim(count)), consumers(bench, members));
    }
    return frame.conclude(verify);
  }

  /** Side A and side B, or else this load alone. */
  private List<CloudMode> sides(int tenants) {
    var targets = RunOptions.sides(options);
    var lines =
        List.of(options.get(CloudOptions.SIDE_A).line(), options.get(CloudOptions.SIDE_B).line());
    checkSides(!targets.isEmpty(), !lines.stream().allMatch(String::isBlank));
    var sides = new ArrayList<CloudMode>();
    for (int i = 0; i < targets.size(); i++) {
      var own =
          options.with(RunOptions.TARGET, targets.get(i)).with(CloudOptions.ofSide(lines.get(i)));
      RunOptions.check(own);
      // The sampler sees a second of a slice, and that must have its share of the pushes.
      if (own.get(RunOptions.PUSH_BATCH) > rate(tenants)) {
        throw new BadOptionException(
            "-sides requires a push a second; raise the rate, or lower -push-batch");
      }
      sides.add(new CloudMode(frame, own));
    }
    return sides.isEmpty() ? List.of(this) : sides;
  }

  /** Opens each side's connections, and configures its queues; returns the members of all. */
  private List<Member> connect(List<CloudMode> sides, List<BenchTenant> tenants)
      throws IOException, InterruptedException {
    // The run takes its TLS settings from the side that opens first.
    var first = sides.getFirst().target.toProxy ? sides.getFirst() : sides.getLast();
    var opened = first.target.open(tenants, first.connections(tenants.size()));
    var members = new ArrayList<Member>();
    for (int i = 0; i < sides.size(); i++) {
      var side = sides.get(i);
      var transport =
          side.equals(first) ? opened : side.target.openSecond(side.connections(tenants.size()));
      var suffix = sides.size() == 1 ? "" : List.of("-a", "-b").get(i);
      var own = side.members(tenants, transport, members.size(), suffix);
      side.configureQueues(own);
      own.forEach(member -> members.add(isCrowd ? isolated(member, tenants, transport) : member));
    }
    return members;
  }

  private int connections(int tenants) {
    return options.get(RunOptions.MAX_INFLIGHT) + tenants * options.get(CloudOptions.CONSUMERS);
  }

  private void alternate(List<CloudMode> sides, Bench ofRun, int tenants)
      throws IOException, InterruptedException {
    long rampNanos = TimeUnit.SECONDS.toNanos(options.get(RunOptions.RAMP_SEC));
    long sliceNanos = TimeUnit.SECONDS.toNanos(RunOptions.sliceSeconds(options));
    int seed = options.get(RunOptions.SEED);
    var loads = new ArrayList<PacedLoad>();
    var consumers = new ArrayList<Consumer>();
    for (int i = 0; i < sides.size(); i++) {
      var side = sides.get(i);
      var bench = ofRun.with(side.options);
      var aim = new Alternation(side.aim(tenants), i, tenants, rampNanos, sliceNanos, seed);
      loads.add(PacedLoad.of(bench, rate(tenants), aim));
      consumers.addAll(
          side.consumers(bench, bench.members.subList(i * tenants, (i + 1) * tenants)));
    }
    frame.load(new AlternatingLoad(loads), consumers);
  }

  private List<Consumer> consumers(Bench bench, List<Member> members) {
    var consumers = new ArrayList<Consumer>();
    for (int i = 0; i < options.get(CloudOptions.CONSUMERS); i++) {
      members.forEach(member -> consumers.add(new Consumer(bench, member, bench.pop(member))));
    }
    if (isStaggered()) {
      stagger(consumers, members.size());
    }
    return consumers;
  }

  /** With auto-ack no lease keeps a second consumer from the partition's next messages. */
  private boolean isOrdered() {
    boolean overtakes =
        !isCalled() && options.get(RunOptions.AUTO_ACK) && options.get(CloudOptions.CONSUMERS) > 1;
    return !delivery.equals("shared") && !isJobs() && !overtakes;
  }

  private boolean isJobs() {
    return delivery.equals("jobs");
  }

  /** The threads of a closed loop through the client library; 0 for a paced load. */
  private int senders() {
    return options.get(CloudOptions.SENDERS);
  }

  /** Whether the cell delivers to the queues' targets, so that nobody pops. */
  private boolean isCalled() {
    return options.get(CloudOptions.CALLS_PER_TENANT) > 0;
  }

  private boolean isStaggered() {
    return options.get(CloudOptions.STAGGER) || isCrowd;
  }

  private void stagger(List<Consumer> consumers, int tenants) {
    long spanMs = options.get(RunOptions.RAMP_SEC) * 1000L / 2;
    int waitMs = options.get(RunOptions.POP_TIMEOUT);
    for (int i = 0; i < consumers.size(); i++) {
      int firstWaitMs = 1 + ThreadLocalRandom.current().nextInt(waitMs);
      long delayMs =
          isCrowd
              ? Math.max(1, crowd.arrivalOf(i % tenants) / 1_000_000)
              : spanMs * i / consumers.size();
      consumers.get(i).stagger(delayMs, firstWaitMs);
    }
  }

  private double rate(int tenants) {
    return busyRate() + othersRate(tenants);
  }

  private Aim aim(int tenants) {
    var usual =
        aim(tenants, options.get(CloudOptions.PRODUCERS), options.get(CloudOptions.PARTITIONS));
    return isCrowd ? crowd.aim(usual, aim(tenants, 1, trackedPartitions(tenants))) : usual;
  }

  private Aim aim(int tenants, int producers, int partitions) {
    int busy = options.get(CloudOptions.BUSY_TENANTS);
    if (busy == 0 || others(tenants) == 0) {
      return new RoundOfProducers(active(tenants), producers, partitions);
    }
    return new TwoRates(
        new RoundOfProducers(busy, producers, partitions),
        new RoundOfProducers(others(tenants), producers, partitions),
        busyRate() / (busyRate() + othersRate(tenants)));
  }

  /** Messages per second of all busy tenants together. */
  private double busyRate() {
    return options.get(CloudOptions.BUSY_RATE) * options.get(CloudOptions.BUSY_TENANTS);
  }

  /** Messages per second of all other tenants together. */
  private double othersRate(int tenants) {
    double perTenant = options.get(CloudOptions.PER_TENANT_RATE);
    double total = options.get(CloudOptions.RATE);
    return perTenant > 0 || others(tenants) == 0 ? perTenant * others(tenants) : total;
  }

  /** How many tenants produce without being busy ones. */
  private int others(int tenants) {
    return active(tenants) - options.get(CloudOptions.BUSY_TENANTS);
  }

  private double pushesPerSec(int tenant, int tenants) {
    double messages =
        tenant < options.get(CloudOptions.BUSY_TENANTS)
            ? options.get(CloudOptions.BUSY_RATE)
            : othersRate(tenants) / Math.max(1, others(tenants));
    return messages / options.get(RunOptions.PUSH_BATCH);
  }

  /** The most partitions that any tenant uses during the run. */
  private int trackedPartitions(int tenants) {
    int usual = options.get(CloudOptions.PARTITIONS);
    if (crowd.newPartitionFraction() == 0) {
      return usual;
    }
    double fastest = Math.max(pushesPerSec(0, tenants), pushesPerSec(tenants - 1, tenants));
    double pushes = Math.ceil(fastest * RunOptions.seconds(options)) + 1;
    if (pushes * tenants > TRACKED_PARTITIONS_MAX) {
      throw new BadOptionException(
          "-new-partition-fraction takes at most %d for tenants × pushes of the fastest tenant; lower -duration or the rate"
              .formatted(TRACKED_PARTITIONS_MAX));
    }
    return Math.max(usual, (int) pushes);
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
    checkSenders(tenants);
    if (active(tenants) > tenants || options.get(CloudOptions.BUSY_TENANTS) > active(tenants)) {
      throw new BadOptionException(
          "-active-tenants takes at most the %d tenants, and -busy-tenants at most the active ones"
              .formatted(tenants));
    }
    if (options.get(RunOptions.FAULT).count(Fault.CROSS) > 0 && tenants < 2) {
      throw new BadOptionException("-fault cross requires at least two tenants");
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

  private void checkSenders(int tenants) {
    if (senders() == 0) {
      if (isJobs()) {
        throw new BadOptionException("-delivery jobs requires -senders");
      }
      return;
    }
    if (!options.get(RunOptions.SEND)
        || senders() < tenants
        || options.get(CloudOptions.CONSUMERS) == 0) {
      throw new BadOptionException(
          "-senders requires -send, and a sender and a consumer for each of the %d tenants"
              .formatted(tenants));
    }
    for (var option : NOT_FOR_SENDERS) {
      if (options.isGiven(option)) {
        throw new BadOptionException("-senders can't be combined with " + option);
      }
    }
  }

  private void checkCrowd() {
    for (var fraction :
        List.of(
            CloudOptions.RECONNECT_FRACTION,
            CloudOptions.PAUSE_FRACTION,
            CloudOptions.NEW_PARTITION_FRACTION)) {
      if (options.get(fraction) > 0 && !isCrowd) {
        throw new BadOptionException(fraction + " requires -crowd");
      }
    }
    if (crowd.newPartitionFraction() > 0 && options.get(RunOptions.SEND)) {
      throw new BadOptionException("-new-partition-fraction can't be combined with -send");
    }
  }

  private void checkDelivery() {
    if (options.isGiven(CloudOptions.DELIVERY)
        && (isCalled() || options.get(CloudOptions.SKIP_CONFIGURE))) {
      throw new BadOptionException(
          "-delivery can't be combined with -calls-per-tenant or -skip-configure");
    }
  }

  private void checkSides(boolean alternates, boolean differ) {
    boolean skipsConfigure = options.get(CloudOptions.SKIP_CONFIGURE);
    if (isCalled() && (alternates || skipsConfigure)) {
      throw new BadOptionException(
          "-calls-per-tenant can't be combined with -sides or -skip-configure");
    }
    if (alternates && (isCrowd || options.isGiven(CloudOptions.URL))) {
      throw new BadOptionException("-sides can't be combined with -crowd or -url");
    }
    if (differ && (!alternates || skipsConfigure)) {
      throw new BadOptionException("-side-a and -side-b require -sides, without -skip-configure");
    }
  }

  private List<Member> members(
      List<BenchTenant> tenants, QueenTransport transport, int first, String side) {
    var members = new ArrayList<Member>();
    for (var tenant : tenants) {
      var suffix = options.get(CloudOptions.SHARED_QUEUE) ? "" : "-" + tenant.index();
      // An earlier run's backlog would hold up a change of delivery, and a target reads without a
      // group.
      var kind = delivery.equals("span") ? "" : "-" + delivery;
      var queue = options.get(RunOptions.QUEUE) + suffix + side + kind;
      var group = isCalled() ? "" : options.get(RunOptions.GROUP);
      var client = transport.client(target.caller(tenant));
      int index = first + members.size();
      members.add(new Member(index, tenant.tenant(), client, queue, group));
    }
    return members;
  }

  /** The member as a program of its own, with separate connections for pushes and for consumers. */
  private Member isolated(Member shared, List<BenchTenant> tenants, QueenTransport transport) {
    int index = shared.index();
    var caller = target.caller(tenants.get(index));
    int forPops = Math.max(1, options.get(CloudOptions.CONSUMERS));
    int byRate =
        (int) Math.ceil(pushesPerSec(index, tenants.size()) / PUSHES_PER_SEC_PER_CONNECTION);
    int forPushes = Math.max(options.get(CloudOptions.PRODUCERS), byRate);
    // With the time in their names, the partitions are new also after an earlier run.
    var prefix =
        crowd.usesNewPartitions(index)
            ? "p" + System.currentTimeMillis() + "-"
            : shared.partitionPrefix();
    return new Member(
        index,
        shared.name(),
        transport.isolatedClient(caller, forPops, forPops),
        shared.queue(),
        shared.group(),
        prefix,
        transport.isolatedClient(caller, forPushes, crowd.reconnects(index) ? 0 : forPushes));
  }

  private void configureQueues(List<Member> members) {
    int atOnce = isStaggered() ? STAGGERED_SETUPS : members.size();
    var configured =
        members.stream()
            .filter(member -> !isCrowd || needsQueueBeforehand(member, members.size()))
            .gather(Gatherers.mapConcurrent(atOnce, this::configure))
            .toList();
    if (configured.isEmpty()) {
      // A wrong URL or certificate fails the set-up here, and the loader's TLS code gets loaded.
      members.getFirst().client().queues();
    }
  }

  /**
   * A crowd creates its queues with its first pushes. That does not work for a tenant that never
   * pushes, for queue options, or for the default tenant, whose queues need the loader's namespace.
   */
  private boolean needsQueueBeforehand(Member member, int tenants) {
    return !options.get(CloudOptions.SKIP_CONFIGURE)
        && (isCalled()
            || member.index() >= active(tenants)
            || QUEUE_OPTIONS.stream().anyMatch(options::isGiven)
            || !options.get(CloudOptions.BROKER_TENANT_HEADER));
  }

  /** Gives a tenant's queue the run's options, which also proves that the tenant is served. */
  private Member configure(Member member) {
    var queueOptions =
        RunFrame.queueOptions(options).minPopWaitMs(options.get(CloudOptions.MIN_POP_WAIT));
    // The library's worker would make an undeclared queue one of jobs.
    if (!delivery.equals("span") || senders() > 0) {
      queueOptions = queueOptions.with("delivery", delivery);
    }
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

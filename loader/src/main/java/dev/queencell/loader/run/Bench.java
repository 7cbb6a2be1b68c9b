package dev.queencell.loader.run;

import dev.queencell.client.PopRequest;
import dev.queencell.loader.account.DeliveryTracker;
import dev.queencell.loader.fault.FaultPlan;
import dev.queencell.loader.fault.Judge;
import dev.queencell.loader.measure.Meter;
import dev.queencell.loader.measure.SteadyWindow;
import dev.queencell.loader.options.Options;
import dev.queencell.loader.pace.Ticks;
import dev.queencell.loader.payload.Filler;
import dev.queencell.loader.payload.Stamp;
import java.util.List;
import java.util.concurrent.ThreadLocalRandom;

/**
 * The state that the producers and consumers of one load run share: options, tenants, and the
 * recorders of deliveries, counts and latencies. Thread-safe.
 */
public final class Bench {
  public final Options options;
  public final List<Member> members;
  public final DeliveryTracker tracker;

  /** Whether messages name a transaction id, for queues that deduplicate. */
  public final boolean transactionIds;

  /** Distinguishes this run's messages from another's. */
  final int run;

  /** Messages in a push, all to one partition. */
  final int batch;

  /** Whether the broker acks inside the pop. */
  final boolean autoAck;

  final Judge judge;
  final Filler filler;
  final Ticks ticks;

  /** Replaced when the load begins, so that a warm-up's numbers stay out of the run's. */
  volatile Meter meter = new Meter(new SteadyWindow(System.nanoTime(), 0, 0, 0));

  public Bench(Options options, List<Member> members, DeliveryTracker tracker) {
    this(options, members, tracker, new Ticks());
  }

  Bench(Options options, List<Member> members, DeliveryTracker tracker, Ticks ticks) {
    this(
        options,
        members,
        tracker,
        ticks,
        new Judge(
            tracker,
            members.size(),
            options.get(RunOptions.FAULT, FaultPlan.NONE),
            options.get(RunOptions.FAULT_TENANT, Judge.ANY_TENANT)),
        ThreadLocalRandom.current().nextInt(1, Integer.MAX_VALUE));
  }

  private Bench(
      Options options,
      List<Member> members,
      DeliveryTracker tracker,
      Ticks ticks,
      Judge judge,
      int run) {
    this.judge = judge;
    this.run = run;
    this.options = options;
    this.members = members;
    this.tracker = tracker;
    this.ticks = ticks;
    transactionIds = options.get(RunOptions.DEDUP_WINDOW, 0) > 0;
    batch = options.get(RunOptions.PUSH_BATCH, 1);
    autoAck = options.get(RunOptions.AUTO_ACK, false) || !options.get(RunOptions.MANUAL_ACK, true);
    int payloadBytes = options.get(RunOptions.PAYLOAD, 1);
    filler =
        switch (options.get(RunOptions.PAYLOAD_FILL, "constant")) {
          case "text" -> Filler.text(payloadBytes);
          case "random" -> Filler.random(payloadBytes);
          default -> Filler.constant(payloadBytes);
        };
  }

  /** The same run with the options of one of its sides. */
  public Bench with(Options side) {
    return new Bench(side, members, tracker, ticks, judge, run);
  }

  public Meter meter() {
    return meter;
  }

  /** The clock that latencies are read from. */
  public long now() {
    return ticks.nanoTime();
  }

  /** A pop from any partitions of the member's queue. */
  public PopRequest pop(Member member) {
    int partitions = options.get(RunOptions.POP_PARTITIONS, 1);
    return complete(PopRequest.fromQueue(member.queue()).partitions(partitions), member.group());
  }

  /** A pop from one partition of the member's queue. */
  public PopRequest pop(Member member, int partition) {
    var shape = PopRequest.fromPartition(member.queue(), member.partitionName(partition));
    return complete(shape, member.group());
  }

  private PopRequest complete(PopRequest shape, String group) {
    var request = shape.batch(options.get(RunOptions.POP_BATCH, 1));
    if (!group.isEmpty()) {
      // Whatever was pushed before the group was first seen belongs to the run too.
      request = request.group(group).subscriptionMode("all");
    }
    request = autoAck ? request.autoAck() : request;
    int waitMs = options.get(RunOptions.POP_TIMEOUT);
    return options.get(RunOptions.POP_WAIT) ? request.waitUpTo(waitMs) : request;
  }

  /** The deduplication key of a message, the same however often it is pushed; null without one. */
  public String transactionId(Stamp stamp) {
    return transactionIds
        ? run + "-" + stamp.tenant + "-" + stamp.partition + "-" + stamp.sequence
        : null;
  }
}

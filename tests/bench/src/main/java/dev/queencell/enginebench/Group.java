package dev.queencell.enginebench;

import dev.queencell.api.grant.Grants;
import dev.queencell.api.plan.PlanHeaders;
import dev.queencell.broker.engine.AckItem;
import dev.queencell.broker.engine.AckStatus;
import dev.queencell.broker.engine.Engine;
import dev.queencell.broker.engine.MessageLimits;
import dev.queencell.broker.engine.PopRequest;
import dev.queencell.broker.engine.PopResult;
import dev.queencell.broker.engine.PopResult.Claim;
import dev.queencell.broker.engine.PushItem;
import dev.queencell.broker.storage.Caller;
import dev.queencell.broker.storage.Frames;
import java.util.ArrayList;
import java.util.Iterator;
import java.util.List;
import java.util.concurrent.ThreadLocalRandom;
import java.util.function.Consumer;

/** The consumers of one consumer group. Each keeps a long poll open while it has no work. */
final class Group {
  private static final int POLL_MS = 5_000;
  private static final int WORK_MS_MIN = 10;
  private static final int WORK_MS_MAX = 30;
  private static final int EARLY_RUNS_MAX = 100_000;

  private final Workload workload;
  private final Topic source;
  private final Topic onward;
  private final Engine engine;
  private final Loop loop;
  private final Tally tally;
  private final PopRequest request;
  private final Offsets offsets;
  private long acknowledged;

  /**
   * @param onward the queue that the group forwards its messages to; null if they end here
   */
  Group(String name, Topic source, Topic onward, Load.Parts parts) {
    this.source = source;
    this.onward = onward;
    workload = parts.options().workload;
    engine = parts.engine();
    loop = parts.loop();
    tally = parts.tally();
    request = popRequest(name);
    offsets =
        new Offsets(
            "group %s of %s".formatted(name, source.name),
            parts.options().partitions(),
            request.autoAck() ? EARLY_RUNS_MAX : 0);
  }

  void start() {
    for (int i = 0; i < workload.pops.consumers(); i++) {
      pop();
    }
  }

  /** The messages that the queue has accepted, and this group has not completed. */
  long backlog() {
    return Math.max(
        0, source.acceptedTotal() - (request.autoAck() ? offsets.total() : acknowledged));
  }

  /** See {@link Offsets#requireAll}. */
  void verify() {
    offsets.requireAll(source::accepted);
  }

  private void pop() {
    loop.onResponse(engine.pop(request).result(), this::consume);
  }

  private void consume(PopResult popped) {
    popped.claims().forEach(this::record);
    if (workload == Workload.PIPELINE) {
      workThrough(popped, popped.claims().iterator());
      return;
    }
    if (!request.autoAck() && !popped.claims().isEmpty()) {
      acknowledge(popped, popped.claims(), () -> {});
    }
    pop();
  }

  private void record(Claim claim) {
    int partition = Integer.parseInt(claim.partition());
    for (var run : claim.runs()) {
      offsets.delivered(partition, run.firstOffset(), run.count());
      if (onward == null) {
        tally.delivered(run.count());
        recordLatencies(run);
      }
    }
  }

  /** The messages of a push are due together, so its first one stands for all. */
  private void recordLatencies(PopResult.Run run) {
    int step = workload.pushMessages();
    var frame = new Frames.Reader(run.frames());
    int passed = 0;
    for (int i = Math.floorMod(-run.firstOffset(), step); i < run.count(); i += step) {
      frame.skip(run.skip() + i - passed);
      frame.next();
      passed = run.skip() + i + 1;
      tally.latency(loop.nowMs() - Messages.dueMs(frame.transactionId()));
    }
  }

  /** Takes one partition after the other: works, forwards its messages, and acknowledges them. */
  private void workThrough(PopResult popped, Iterator<Claim> claims) {
    if (!claims.hasNext()) {
      pop();
      return;
    }
    var claim = claims.next();
    Runnable finish = () -> acknowledge(popped, List.of(claim), () -> workThrough(popped, claims));
    long workMs = ThreadLocalRandom.current().nextInt(WORK_MS_MIN, WORK_MS_MAX + 1);
    loop.after(workMs, onward == null ? finish : () -> forward(claim, finish));
  }

  private void forward(Claim claim, Runnable then) {
    var items = new ArrayList<PushItem>();
    forEachMessage(
        claim,
        message ->
            items.add(
                new PushItem(
                    onward.name,
                    claim.partition(),
                    message.transactionId(),
                    null,
                    message.payload())));
    onward.push(Integer.parseInt(claim.partition()), items, then);
  }

  private void acknowledge(PopResult popped, List<Claim> claims, Runnable then) {
    var lease = popped.leaseId().toString();
    var items = new ArrayList<AckItem>();
    for (var claim : claims) {
      var partition = claim.partitionId().toString();
      forEachMessage(
          claim,
          message ->
              items.add(
                  new AckItem(
                      message.transactionId(),
                      partition,
                      AckStatus.COMPLETED,
                      lease,
                      null,
                      false,
                      -1,
                      -1,
                      null)));
    }
    loop.onResponse(
        engine.startAck(Topic.TENANT, Grants.ALL, request.group(), items),
        outcomes -> {
          for (var outcome : outcomes) {
            if (!outcome.success()) {
              throw new IllegalStateException("an acknowledgement failed: " + outcome.error());
            }
          }
          acknowledged += outcomes.size();
          then.run();
        });
  }

  private static void forEachMessage(Claim claim, Consumer<Frames.Reader> action) {
    for (var run : claim.runs()) {
      var frame = new Frames.Reader(run.frames());
      frame.skip(run.skip());
      for (int i = 0; i < run.count(); i++) {
        frame.next();
        action.accept(frame);
      }
    }
  }

  private PopRequest popRequest(String group) {
    return new PopRequest(
        Topic.TENANT,
        PopRequest.Source.of(source.name),
        PopRequest.Subscriber.of(group),
        new PopRequest.Batch(
            workload.pops.batch(), workload.pops.partitions(), PopRequest.Width.SENT),
        new PopRequest.Lease(workload == Workload.AUTO, Topic.LEASE_SECONDS, null, Caller.UNKNOWN),
        POLL_MS,
        PopRequest.Allowed.anyGroup(MessageLimits.ordinary(PlanHeaders.NO_LIMIT)));
  }
}

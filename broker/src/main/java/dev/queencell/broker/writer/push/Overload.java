package dev.queencell.broker.writer.push;

import dev.queencell.broker.engine.PaceConfig;
import dev.queencell.broker.host.Clock;
import dev.queencell.broker.share.PushHolds;
import dev.queencell.broker.storage.Segment;
import dev.queencell.broker.writer.clock.WriterClock;
import dev.queencell.broker.writer.queue.Group;
import dev.queencell.broker.writer.queue.Queue;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import java.util.function.Consumer;
import java.util.stream.Collectors;

/**
 * Throttles producers when pushes saturate the broker, so that deliveries keep up. Producers have
 * many requests in flight and consumers few, so a saturated broker would spend its CPU on pushes,
 * and the backlog would grow without bound. This class finds the queues where that happens, and has
 * {@link PushHolds} delay the responses to their pushes.
 *
 * <p>A queue is monitored once a pop takes one of its messages late; until then nothing runs here.
 * Five times a second each {@link QueueFlow} gets a new rate limit. The limit falls only while the
 * queue's consumers fall behind, {@link CellLoad} reports saturation, and the queue causes a large
 * share of the load.
 */
public final class Overload {
  /** A pop that takes a message which has been due for longer is late. */
  private static final long LATE_MICROS = 100_000;

  /**
   * The same for a pop that could take more, and finds only a few messages in a partition. A
   * backlog makes such pops larger and their messages cheaper, so it may well end by itself.
   */
  private static final long SMALL_POP_LATE_MICROS = 4_000_000;

  private static final int FEW_MESSAGES = 32;

  /** Two periods of a cgroup's CPU limit, so that a measurement covers throttled time too. */
  private static final long REVIEW_NANOS = 200_000_000;

  private static final long RELEASE_NANOS = 10_000_000;

  /** A segment's row and request cost about as much CPU as so many bytes of messages. */
  private static final int SEGMENT_WEIGHT_BYTES = 2 * 1024;

  /** A tenant is throttled only if it pushes at least this fraction of the heaviest tenant. */
  private static final double TENANT_SHARE_MIN = 0.5;

  /** The same for a queue among those of its tenant. */
  private static final double QUEUE_SHARE_MIN = 0.125;

  private final Clock clock;
  private final WriterClock wakeups;
  private final PushHolds holds;
  private final CellLoad load;
  private final Consumer<Runnable> responding; // Runs a task that sends responses.
  private final long holdNanosMax; // 0 turns throttling off.

  private final Map<Queue, QueueFlow> watched = new LinkedHashMap<>();

  /** The weight of each queue's appends since the last review. */
  private Map<Queue, Long> weights = new HashMap<>();

  private long reviewedAtNanos;
  private boolean releasing;

  public Overload(
      Clock clock,
      WriterClock wakeups,
      PushHolds holds,
      CellLoad load,
      Consumer<Runnable> responding,
      PaceConfig pace) {
    this.clock = clock;
    this.wakeups = wakeups;
    this.holds = holds;
    this.load = load;
    this.responding = responding;
    this.holdNanosMax = pace.pushHoldMs() * 1_000_000L;
  }

  public void measureAppend(Queue queue, Segment segment) {
    if (!watched.isEmpty()) {
      weights.merge(queue, (long) segment.frames().length + SEGMENT_WEIGHT_BYTES, Long::sum);
      var flow = watched.get(queue);
      if (flow != null) {
        flow.appended(segment.count());
      }
    }
  }

  /**
   * Counts the messages that a pop has taken from one partition. The first had been due for {@code
   * lagMicros}; with {@code popIsFull} the pop can take no more.
   */
  public void taken(Group group, int messages, boolean popIsFull, long lagMicros, long nanoTime) {
    boolean isSmall = !popIsFull && messages < FEW_MESSAGES;
    boolean late = lagMicros > (isSmall ? SMALL_POP_LATE_MICROS : LATE_MICROS);
    var flow = watched.get(group.queue);
    if (flow == null && late && holdNanosMax > 0) {
      flow = watch(group.queue, nanoTime);
    }
    if (flow != null) {
      flow.taken(group, messages, late, nanoTime);
    }
  }

  private QueueFlow watch(Queue queue, long nanoTime) {
    if (watched.isEmpty()) {
      load.begin();
      reviewedAtNanos = nanoTime;
      wakeups.at(nanoTime + REVIEW_NANOS, this::review);
    }
    var flow = new QueueFlow();
    watched.put(queue, flow);
    return flow;
  }

  private void review() {
    long now = clock.nanoTime();
    double seconds = (now - reviewedAtNanos) / 1e9;
    reviewedAtNanos = now;
    boolean wasSaturated = load.wasFull();
    var heavy = heavyQueues(weights);
    weights = new HashMap<>();
    var freedResponses = new ArrayList<CompletableFuture<Void>>();
    watched.forEach((queue, flow) -> {
      boolean wasSlowed = flow.isSlowed();
      boolean holding = wasSlowed && holds.isHolding(queue.tenant(), queue.key.name());
      flow.review(seconds, now, wasSaturated, heavy.contains(queue), holding);
      if (flow.isSlowed()) {
        holds.slow(queue.tenant(), queue.key.name(), flow.limit, holdNanosMax, now);
      } else if (wasSlowed) {
        freedResponses.addAll(holds.free(queue.tenant(), queue.key.name()));
      }
    });
    respond(freedResponses);
    watched.values().removeIf(QueueFlow::isCalm);
    if (!watched.isEmpty()) {
      wakeups.at(now + REVIEW_NANOS, this::review);
    }
    if (!releasing && holds.slowsAny()) {
      release();
      clock.poll(this::releaseWithoutWriter);
    }
  }

  private void release() {
    long now = clock.nanoTime();
    respond(holds.due(now));
    releasing = holds.needsTime();
    if (releasing) {
      wakeups.at(now + RELEASE_NANOS, this::release);
    }
  }

  /** Keeps the bound of a hold while the writer waits for a commit; runs on the clock's thread. */
  private boolean releaseWithoutWriter(long nanoTime) {
    PushHolds.release(holds.due(nanoTime));
    return !holds.needsTime();
  }

  private void respond(List<CompletableFuture<Void>> turns) {
    if (!turns.isEmpty()) {
      responding.accept(() -> PushHolds.release(turns));
    }
  }

  /** The queues that have caused a large share of the load, by the weights of their appends. */
  private static Set<Queue> heavyQueues(Map<Queue, Long> weights) {
    var heaviestQueue = new HashMap<UUID, Long>();
    var ofTenant = new HashMap<UUID, Long>();
    weights.forEach((queue, weight) -> {
      heaviestQueue.merge(queue.tenant(), weight, Math::max);
      ofTenant.merge(queue.tenant(), weight, Long::sum);
    });
    long heaviestTenant = ofTenant.values().stream().reduce(0L, Math::max);
    return weights.keySet().stream()
        .filter(one -> weights.get(one) >= QUEUE_SHARE_MIN * heaviestQueue.get(one.tenant()))
        .filter(one -> ofTenant.get(one.tenant()) >= TENANT_SHARE_MIN * heaviestTenant)
        .collect(Collectors.toSet());
  }
}

package dev.queencell.broker.share;

import dev.queencell.platform.process.BudgetUse;
import dev.queencell.platform.share.Throttle;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.LongSupplier;

/**
 * Throttles the producers of selected queues to a message rate by delaying (holding) the responses
 * to their pushes. A push is already durable and deliverable when its response is held, so a hold
 * changes no outcome and no order. Each throttled queue has a {@link Throttle}, and its responses
 * are released oldest first.
 *
 * <p>Holds are limited in time and in total heap; at either limit the oldest response is released
 * early. No request waits or is refused for that heap, so it is not divided among tenants. Only
 * {@link #due} advances the time, and the caller runs it often while {@link #needsTime}.
 * Thread-safe.
 */
public final class PushHolds {
  /** The heap of a held response beside its data: the request, and its connection or link slot. */
  private static final int REQUEST_BYTES = 2 * 1024;

  /** The token bucket's burst, which covers one period in which the cell's CPU is throttled. */
  private static final double BURST_SECONDS = 0.1;

  /** A push's wait for admission and its hold together last at most this many maximum holds. */
  private static final int DELAY_HOLDS_MAX = 3;

  /** A push that has waited unread for the longest time may still be held for a fifth of a hold. */
  private static final int LAST_HOLD_SHARE = 5;

  /** Throttling delays a push for less than the published clients wait. */
  private static final long DELAY_NANOS_MAX = 28_000_000_000L;

  private record Key(UUID tenant, String queue) {}

  private record Held(CompletableFuture<Void> turn, int messages, long bytes, long untilNanos) {}

  private static final class SlowedQueue {
    final ArrayDeque<Held> held = new ArrayDeque<>();

    /** Counts the messages of released responses; in debt after a push that exceeded its tokens. */
    final Throttle pace;

    long holdNanosMax;
    long nowNanos;

    SlowedQueue(long nanoTime) {
      pace = new Throttle(0, 0, nanoTime);
      nowNanos = nanoTime;
    }

    /** Charges the messages of a response, unless the queue is ahead of its rate. */
    boolean tryRespond(int messages) {
      boolean isWithinRate = pace.available(nowNanos) > 0;
      if (isWithinRate) {
        pace.take(messages, nowNanos);
        pace.limitWait(holdNanosMax, nowNanos);
      }
      return isWithinRate;
    }
  }

  /** Where the further pushes of a throttled tenant wait. */
  public final PushAdmission unread = new PushAdmission();

  private final LongSupplier bytesMax;

  /** Changed under this object's monitor; read without it, so that other pushes take no lock. */
  private final Map<Key, SlowedQueue> queues = new ConcurrentHashMap<>();

  private long bytes;
  private long heldEver;

  /**
   * @param bytesMax the heap that all held responses may take together
   */
  public PushHolds(LongSupplier bytesMax) {
    this.bytesMax = bytesMax;
  }

  /** Whether any queue is throttled. */
  public boolean slowsAny() {
    return !queues.isEmpty();
  }

  /** Whether a queue is throttled, or pushes still wait unread after its throttling has ended. */
  public boolean needsTime() {
    return slowsAny() || unread.any();
  }

  public boolean slows(UUID tenant, String queue) {
    return slowsAny() && queues.containsKey(new Key(tenant, queue));
  }

  /** Whether a response to a push to this queue is held now. */
  public synchronized boolean isHolding(UUID tenant, String queue) {
    var slowed = queues.get(new Key(tenant, queue));
    return slowed != null && !slowed.held.isEmpty();
  }

  /**
   * Holds the response to a push, if its queue is throttled and ahead of its rate.
   *
   * @param heapBytes the heap that the request keeps while it is held
   * @return completes when the response may be sent, on a thread that must not block; null to
   *     respond now
   */
  public CompletableFuture<Void> hold(UUID tenant, String queue, int messages, long heapBytes) {
    var turn = new CompletableFuture<Void>();
    var early = new ArrayList<CompletableFuture<Void>>(0);
    synchronized (this) {
      var slowed = queues.get(new Key(tenant, queue));
      if (slowed == null) {
        return null;
      }
      if (slowed.held.isEmpty() && slowed.tryRespond(messages)) {
        return null;
      }
      long cost = heapBytes + REQUEST_BYTES;
      long leftNanos = delayNanosMax(slowed.holdNanosMax) - unread.longestWaitNanos(tenant);
      long untilNanos = slowed.nowNanos + Math.min(slowed.holdNanosMax, leftNanos);
      slowed.held.add(new Held(turn, messages, cost, untilNanos));
      bytes += cost;
      heldEver++;
      while (bytes > bytesMax.getAsLong() && !slowed.held.isEmpty()) {
        early.add(takeOldest(slowed).turn);
      }
    }
    release(early);
    return turn;
  }

  /** Starts throttling a queue to a rate, or changes its rate. */
  public synchronized void slow(
      UUID tenant, String queue, double messagesPerSecond, long holdNanosMax, long nanoTime) {
    var slowed = queues.get(new Key(tenant, queue));
    if (slowed == null) {
      slowed = new SlowedQueue(nanoTime);
      queues.put(new Key(tenant, queue), slowed);
      unread.slowed(tenant, delayNanosMax(holdNanosMax) - holdNanosMax / LAST_HOLD_SHARE, nanoTime);
    }
    slowed.pace.change(messagesPerSecond, messagesPerSecond * BURST_SECONDS, slowed.nowNanos);
    slowed.holdNanosMax = holdNanosMax;
  }

  private static long delayNanosMax(long holdNanosMax) {
    return Math.min(DELAY_NANOS_MAX, DELAY_HOLDS_MAX * holdNanosMax);
  }

  /** Stops throttling a queue; returns its held responses, to {@link #release}. */
  public synchronized List<CompletableFuture<Void>> free(UUID tenant, String queue) {
    var turns = new ArrayList<CompletableFuture<Void>>();
    var slowed = queues.remove(new Key(tenant, queue));
    if (slowed != null) {
      unread.freed(tenant);
      while (!slowed.held.isEmpty()) {
        turns.add(takeOldest(slowed).turn);
      }
    }
    return turns;
  }

  /** Stops all throttling, and releases every response. */
  public void freeAll() {
    for (var key : queues.keySet()) {
      release(free(key.tenant, key.queue));
    }
  }

  /** Refills the token buckets, and returns the responses and unread pushes to {@link #release}. */
  public synchronized List<CompletableFuture<Void>> due(long nanoTime) {
    var turns = new ArrayList<CompletableFuture<Void>>();
    for (var slowed : queues.values()) {
      slowed.nowNanos += Math.max(0, nanoTime - slowed.nowNanos);
      while (!slowed.held.isEmpty()
          && (slowed.tryRespond(slowed.held.element().messages)
              || nanoTime - slowed.held.element().untilNanos >= 0)) {
        turns.add(takeOldest(slowed).turn);
      }
    }
    unread.due(nanoTime, turns);
    return turns;
  }

  /** Resumes waiting requests. Runs their callbacks, so call it without a lock. */
  public static void release(List<CompletableFuture<Void>> turns) {
    turns.forEach(turn -> turn.complete(null));
  }

  private Held takeOldest(SlowedQueue slowed) {
    var oldest = slowed.held.remove();
    bytes -= oldest.bytes;
    return oldest;
  }

  public int slowedQueues() {
    return queues.size();
  }

  /** The heap that held pushes keep. */
  public synchronized BudgetUse use() {
    return new BudgetUse(bytes, bytesMax.getAsLong());
  }

  /** The number of responses that are held now. */
  public synchronized int heldNow() {
    return queues.values().stream().mapToInt(slowed -> slowed.held.size()).sum();
  }

  /** The number of responses that have been held since the process started. */
  public synchronized long heldEver() {
    return heldEver;
  }
}

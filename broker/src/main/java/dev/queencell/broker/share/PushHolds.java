package dev.queencell.broker.share;

import dev.queencell.platform.process.BudgetUse;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;

/**
 * Slows the producers of some queues to a rate, by holding the answers to their pushes. A push is
 * durable and its messages can be delivered before its answer is held, so a hold changes no outcome
 * and no order. Each slowed queue has a token bucket, and its answers leave oldest first.
 *
 * <p>Holds are bounded in time and in heap; at either bound the oldest answer leaves early. Time
 * passes only by {@link #due}, which the caller runs often while a queue is slowed. Thread-safe.
 */
public final class PushHolds {
  /** What a held answer takes beside its bytes: the request, and its connection or link slot. */
  private static final int REQUEST_BYTES = 2 * 1024;

  /** A bucket saves up for so long, which covers a period in which the cell is throttled. */
  private static final double BURST_SECONDS = 0.1;

  /** A push waits unread, and then for its answer, for at most so many times the longest hold. */
  private static final int DELAY_HOLDS_MAX = 3;

  /** A push that has waited unread for the longest time has this part of a hold left. */
  private static final int LAST_HOLD_SHARE = 5;

  /** Both waits together end before published clients give up. */
  private static final long DELAY_NANOS_MAX = 28_000_000_000L;

  private record Key(UUID tenant, String queue) {}

  private record Held(CompletableFuture<Void> turn, int messages, long bytes, long untilNanos) {}

  /** The bucket and the held answers of one queue. */
  private static final class Line {
    final ArrayDeque<Held> held = new ArrayDeque<>();
    double messagesPerSecond;
    long holdNanosMax;

    /** Messages that may be answered now; negative after a push that was larger than the rest. */
    double credit;

    long filledAtNanos;

    void charge(int messages) {
      credit = Math.max(credit - messages, -messagesPerSecond * holdNanosMax / 1e9);
    }
  }

  /** Where the further pushes of a slowed tenant wait. */
  public final PushLines unread = new PushLines();

  private final long bytesMax;

  /** Changed under this object's monitor; read without it, so that other pushes take no lock. */
  private final Map<Key, Line> lines = new ConcurrentHashMap<>();

  private long bytes;
  private int heldNow;
  private long heldEver;

  /** Holds whose answers take at most so much heap together. */
  public PushHolds(long bytesMax) {
    this.bytesMax = bytesMax;
  }

  /** Whether any queue is slowed. */
  public boolean slowsAny() {
    return !lines.isEmpty();
  }

  public boolean slows(UUID tenant, String queue) {
    return slowsAny() && lines.containsKey(new Key(tenant, queue));
  }

  /** Whether an answer to a push to this queue is held now. */
  public synchronized boolean isHolding(UUID tenant, String queue) {
    var line = lines.get(new Key(tenant, queue));
    return line != null && !line.held.isEmpty();
  }

  /**
   * Asks for the turn of a push's answer.
   *
   * @param heapBytes that the request keeps while it is held
   * @return completes with the turn, on a thread that must not be held up; null: answer now
   */
  public CompletableFuture<Void> hold(UUID tenant, String queue, int messages, long heapBytes) {
    var turn = new CompletableFuture<Void>();
    var early = new ArrayList<CompletableFuture<Void>>(0);
    synchronized (this) {
      var line = lines.get(new Key(tenant, queue));
      if (line == null) {
        return null;
      }
      if (line.held.isEmpty() && line.credit > 0) {
        line.charge(messages);
        return null;
      }
      long cost = heapBytes + REQUEST_BYTES;
      long leftNanos = delayNanosMax(line.holdNanosMax) - unread.longestWaitNanos(tenant);
      long untilNanos = line.filledAtNanos + Math.min(line.holdNanosMax, leftNanos);
      line.held.add(new Held(turn, messages, cost, untilNanos));
      bytes += cost;
      heldNow++;
      heldEver++;
      while (bytes > bytesMax && !line.held.isEmpty()) {
        early.add(takeOldest(line).turn);
      }
    }
    give(early);
    return turn;
  }

  /** Slows a queue to a rate from now on, or changes its rate. */
  public synchronized void slow(
      UUID tenant, String queue, double messagesPerSecond, long holdNanosMax, long nanoTime) {
    var line = lines.get(new Key(tenant, queue));
    if (line == null) {
      line = new Line();
      line.filledAtNanos = nanoTime;
      lines.put(new Key(tenant, queue), line);
      unread.slowed(tenant, delayNanosMax(holdNanosMax) - holdNanosMax / LAST_HOLD_SHARE, nanoTime);
    }
    line.messagesPerSecond = messagesPerSecond;
    line.holdNanosMax = holdNanosMax;
  }

  private static long delayNanosMax(long holdNanosMax) {
    return Math.min(DELAY_NANOS_MAX, DELAY_HOLDS_MAX * holdNanosMax);
  }

  /** Ends the slowing of a queue; returns the turns of its answers, for {@link #give}. */
  public synchronized List<CompletableFuture<Void>> free(UUID tenant, String queue) {
    var turns = new ArrayList<CompletableFuture<Void>>();
    var line = lines.remove(new Key(tenant, queue));
    if (line != null) {
      unread.freed(tenant);
      while (!line.held.isEmpty()) {
        turns.add(takeOldest(line).turn);
      }
    }
    return turns;
  }

  /** Ends all slowing, and lets every answer go. */
  public void freeAll() {
    for (var key : lines.keySet()) {
      give(free(key.tenant, key.queue));
    }
  }

  /** Lets time pass; returns the turns that have come, for {@link #give}. */
  public synchronized List<CompletableFuture<Void>> due(long nanoTime) {
    var turns = new ArrayList<CompletableFuture<Void>>();
    for (var line : lines.values()) {
      long passedNanos = Math.max(0, nanoTime - line.filledAtNanos);
      line.filledAtNanos += passedNanos;
      line.credit += line.messagesPerSecond * passedNanos / 1e9;
      line.credit = Math.min(line.credit, line.messagesPerSecond * BURST_SECONDS);
      while (!line.held.isEmpty()
          && (line.credit > 0 || nanoTime - line.held.element().untilNanos >= 0)) {
        var oldest = takeOldest(line);
        turns.add(oldest.turn);
        if (line.credit > 0) {
          line.charge(oldest.messages);
        }
      }
    }
    unread.due(nanoTime, turns);
    return turns;
  }

  /** Lets answers go. Runs their callers' code, so it is called without a lock. */
  public static void give(List<CompletableFuture<Void>> turns) {
    turns.forEach(turn -> turn.complete(null));
  }

  private Held takeOldest(Line line) {
    var oldest = line.held.remove();
    bytes -= oldest.bytes;
    heldNow--;
    return oldest;
  }

  public int slowedQueues() {
    return lines.size();
  }

  /** The heap that held pushes keep. */
  public synchronized BudgetUse use() {
    return new BudgetUse(bytes, bytesMax);
  }

  /** Answers that are held now. */
  public synchronized int heldNow() {
    return heldNow;
  }

  /** Answers that have been held, since the start of the process. */
  public synchronized long heldEver() {
    return heldEver;
  }
}

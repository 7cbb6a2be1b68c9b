package dev.queencell.broker.share;

import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.atomic.AtomicInteger;

/**
 * Bounds the pushes that a tenant has in the broker while one of its queues is slowed. Further
 * pushes wait unread, oldest first, until an earlier one is answered. A held answer alone does not
 * slow a producer that opens another connection for each push.
 *
 * <p>A tenant's line lasts until its last waiting push is in, so the end of a slowing lets no flood
 * loose. Time passes only by {@link #due}. Thread-safe.
 */
public final class PushLines {
  /** The bodies of a tenant's admitted pushes: enough to fill a commit. */
  private static final long ADMITTED_BYTES_MAX = 8 * 1024 * 1024;

  /** A small push counts as so large, which admits 512 of them. */
  private static final long PUSH_BYTES_MIN = 16 * 1024;

  private static final long UNANNOUNCED_BYTES = 256 * 1024;

  private static final class Line {
    final UUID tenant;
    final ArrayDeque<Place> waiting = new ArrayDeque<>();
    int slowedQueues;
    long waitNanosMax;
    long longestWaitNanos;
    long admittedBytes;

    Line(UUID tenant) {
      this.tenant = tenant;
    }
  }

  /** One push's place in its tenant's line. */
  public final class Place implements AutoCloseable {
    private final CompletableFuture<Void> turn = new CompletableFuture<>();
    private final Line line;
    private final long bytes;
    private final long enteredAtNanos = nowNanos;

    private Place(Line line, long bytes) {
      this.line = line;
      this.bytes = bytes;
    }

    /** Completes when the body may be read, on a thread that must not be held up. */
    public CompletableFuture<Void> turn() {
      return turn;
    }

    /** Makes room for the next push; call this once, after the turn, when the push is answered. */
    @Override
    public void close() {
      var turns = new ArrayList<CompletableFuture<Void>>(1);
      synchronized (PushLines.this) {
        line.admittedBytes -= bytes;
        admit(line, turns);
      }
      PushHolds.release(turns);
    }
  }

  /** Changed under this object's monitor; read without it, so that other pushes take no lock. */
  private final Map<UUID, Line> lines = new ConcurrentHashMap<>();

  private final AtomicInteger waiting = new AtomicInteger();
  private long nowNanos;

  /** Whether any tenant has a line. */
  public boolean any() {
    return !lines.isEmpty();
  }

  /**
   * Lines a push up; null when its tenant has no line.
   *
   * @param bodyBytes negative for a body of unannounced length
   */
  public Place enter(UUID tenant, long bodyBytes) {
    if (!lines.containsKey(tenant)) {
      return null;
    }
    var turns = new ArrayList<CompletableFuture<Void>>(1);
    Place place;
    synchronized (this) {
      var line = lines.get(tenant);
      if (line == null) {
        return null;
      }
      long bytes = bodyBytes < 0 ? UNANNOUNCED_BYTES : bodyBytes;
      place = new Place(line, Math.clamp(bytes, PUSH_BYTES_MIN, ADMITTED_BYTES_MAX));
      line.waiting.add(place);
      waiting.incrementAndGet();
      admit(line, turns);
    }
    PushHolds.release(turns);
    return place;
  }

  /** Pushes that wait unread. */
  public int waiting() {
    return waiting.get();
  }

  /** The longest that a push has waited in the line of a tenant with a slowed queue. */
  synchronized long longestWaitNanos(UUID tenant) {
    return lines.get(tenant).longestWaitNanos;
  }

  /** One more queue of a tenant is slowed. */
  synchronized void slowed(UUID tenant, long waitNanosMax, long nanoTime) {
    var line = lines.computeIfAbsent(tenant, Line::new);
    line.slowedQueues++;
    line.waitNanosMax = waitNanosMax;
    nowNanos = nanoTime;
  }

  /** One queue of a tenant is not slowed any more. */
  synchronized void freed(UUID tenant) {
    var line = lines.get(tenant);
    line.slowedQueues--;
    endIfUnused(line);
  }

  /** Lets time pass, and adds the turns of the pushes that have waited for the longest time. */
  synchronized void due(long nanoTime, List<CompletableFuture<Void>> turns) {
    nowNanos += Math.max(0, nanoTime - nowNanos);
    lines.values().forEach(line -> admit(line, turns));
  }

  private void admit(Line line, List<CompletableFuture<Void>> turns) {
    while (!line.waiting.isEmpty()
        && (line.admittedBytes < ADMITTED_BYTES_MAX
            || nowNanos - line.waiting.element().enteredAtNanos >= line.waitNanosMax)) {
      var oldest = line.waiting.remove();
      waiting.decrementAndGet();
      line.longestWaitNanos = Math.max(line.longestWaitNanos, nowNanos - oldest.enteredAtNanos);
      line.admittedBytes += oldest.bytes;
      turns.add(oldest.turn);
    }
    endIfUnused(line);
  }

  private void endIfUnused(Line line) {
    if (line.slowedQueues == 0 && line.waiting.isEmpty()) {
      lines.remove(line.tenant, line);
    }
  }
}

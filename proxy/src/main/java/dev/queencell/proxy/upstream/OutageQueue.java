package dev.queencell.proxy.upstream;

import dev.queencell.platform.Housekeeping;
import dev.queencell.platform.Interrupts;
import dev.queencell.platform.process.BudgetUse;
import dev.queencell.platform.share.Budget;
import dev.queencell.platform.share.FairQueue;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.atomic.AtomicLong;
import java.util.stream.Stream;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Queues requests while their broker is unavailable, as during a restart or a failover. One thread
 * for each affected cell (a group of active and standby brokers) probes whether a broker is back,
 * and which: see {@link Owners}. The requests are then released in batches, round robin by tenant
 * and oldest first. A request that fails again is queued again, and the probes back off, so that a
 * broker that reports health but still refuses is not flooded.
 *
 * <p>Thread-safe. Bounded by a number of requests and of bytes, each shared among tenants as a
 * {@link Budget}; long polls have their own limit and don't count.
 */
public final class OutageQueue implements AutoCloseable {
  /**
   * A request that waits for an unavailable broker, with its deadline and callbacks.
   *
   * @param cell the brokers that it waits for
   * @param counts whether it counts towards the limits on waiting requests
   * @param bytes the memory that it holds
   * @param needsOwner false for a push, which a broker can spool without owning the database
   * @param back is called when the request may be retried; on any thread, and must not block
   * @param late is called instead when the deadline comes first
   */
  public record WaitingRequest(
      CellBrokers cell,
      String tenant,
      boolean counts,
      long bytes,
      boolean needsOwner,
      long deadlineNanos,
      Runnable back,
      Runnable late) {}

  private static final Logger LOG = LoggerFactory.getLogger(OutageQueue.class);

  private static final int REQUESTS_MAX = 10_000;
  private static final long PROBE_MS_MIN = 50;
  private static final long PROBE_MS_MAX = 1_000;
  private static final long EXPIRY_CHECK_MS = 50;

  /** A probing thread, and with it its back-off, outlives the last waiting request by this time. */
  private static final long LINGER_MS = 5_000;

  /** The number of requests that are released in one batch. */
  private static final int STEP = 200;

  private static final long STEP_MS = 5;

  /** A request counts for at most an eighth of the bytes, so that one of any size can wait. */
  private static final int LARGE_REQUESTS = 8;

  private final Owners owners;

  private final ExecutorService threads =
      Executors.newThreadPerTaskExecutor(Thread.ofVirtual().name("broker-watch").factory());

  // The budgets, the queues and closed are guarded by this object's monitor.
  private final Budget<String> places = new Budget<>(REQUESTS_MAX);
  private final Budget<String> memory;
  private final Map<CellBrokers, FairQueue<String, Ticket>> queues = new HashMap<>();

  private boolean closed;

  private final Set<CellBrokers> gone = ConcurrentHashMap.newKeySet();

  private final AtomicInteger waiting = new AtomicInteger();
  private final AtomicLong wentOn = new AtomicLong();
  private final AtomicLong gaveUp = new AtomicLong();
  private final AtomicLong refused = new AtomicLong();

  /**
   * @param bytesMax the most memory that all waiting requests may hold
   */
  public OutageQueue(Owners owners, long bytesMax) {
    this.owners = owners;
    this.memory = new Budget<>(bytesMax);
  }

  /**
   * The handle of a request that waits for a broker. The wait ends exactly once: by release,
   * timeout or cancellation.
   */
  public final class Ticket {
    private final WaitingRequest request;
    private final AtomicBoolean over = new AtomicBoolean();

    private Ticket(WaitingRequest request) {
      this.request = request;
    }

    /** Cancels the wait; false when the request was released or has expired before. */
    public boolean leave() {
      if (!over.compareAndSet(false, true)) {
        return false;
      }
      waiting.decrementAndGet();
      if (request.counts) {
        giveBack(request);
      }
      return true;
    }

    private void call(AtomicLong counter, Runnable callback) {
      if (!leave()) {
        return;
      }
      counter.incrementAndGet();
      try {
        callback.run();
      } catch (RuntimeException e) {
        // The remaining requests must still be released.
        LOG.error("a request that waited for its broker could not be resumed", e);
      }
    }
  }

  /** Queues a request; null when the limits don't allow it. */
  public synchronized Ticket enter(WaitingRequest request) {
    if (closed || (request.counts && !take(request))) {
      refused.incrementAndGet();
      return null;
    }
    var ticket = new Ticket(request);
    waiting.incrementAndGet();
    queues.computeIfAbsent(request.cell, this::startWatch).add(ticket);
    notifyAll();
    return ticket;
  }

  private boolean take(WaitingRequest request) {
    return places.allows(request.tenant, 1)
        && memory.tryTake(request.tenant, countedBytes(request))
        && places.tryTake(request.tenant, 1);
  }

  private synchronized void giveBack(WaitingRequest request) {
    places.giveBack(request.tenant, 1);
    memory.giveBack(request.tenant, countedBytes(request));
  }

  private long countedBytes(WaitingRequest request) {
    return Math.min(request.bytes, memory.capacity() / LARGE_REQUESTS);
  }

  /** True while no broker of the cell responds, so that an attempt would be useless. */
  public boolean isGone(CellBrokers cell) {
    return !gone.isEmpty() && gone.contains(cell);
  }

  /** Requests that wait now. */
  public int waiting() {
    return waiting.get();
  }

  /** The number of waiting requests against its limit, without long polls. */
  public BudgetUse requestUse() {
    return places.use();
  }

  public BudgetUse byteUse() {
    return memory.use();
  }

  /** Requests that were sent after a wait. */
  public long wentOn() {
    return wentOn.get();
  }

  /** Requests that timed out before their broker was back. */
  public long gaveUp() {
    return gaveUp.get();
  }

  /** Requests that were refused because too many were waiting. */
  public long refused() {
    return refused.get();
  }

  /** Expires every waiting request. */
  @Override
  public void close() {
    var all = new ArrayList<Ticket>();
    synchronized (this) {
      closed = true;
      queues.values().forEach(queue -> all.addAll(queue.removeAll(_ -> true)));
    }
    threads.shutdownNow();
    all.forEach(ticket -> ticket.call(gaveUp, ticket.request.late));
  }

  /** Starts one thread for probes and one for deadlines, since a probe can outlast a deadline. */
  private FairQueue<String, Ticket> startWatch(CellBrokers cell) {
    var queue = new FairQueue<String, Ticket>(ticket -> ticket.request.tenant);
    threads.execute(() -> watch(cell, queue));
    threads.execute(() -> expireWaiters(cell, queue));
    return queue;
  }

  private void watch(CellBrokers cell, FairQueue<String, Ticket> queue) {
    var pauseMs = new AtomicLong(PROBE_MS_MIN);
    while (Interrupts.await(() -> awaitWaiter(cell, queue)) && Interrupts.sleep(pauseMs.get())) {
      Housekeeping.runRound(
          "probe a broker", () -> pauseMs.set(probeAndRelease(cell, queue, pauseMs.get())));
    }
  }

  /** Returns the next pause. */
  private long probeAndRelease(CellBrokers cell, FairQueue<String, Ticket> queue, long pauseMs) {
    var state = probe(cell);
    boolean serves = state == Owners.State.SERVES;
    boolean responds = serves || state == Owners.State.RESPONDS;
    boolean released = responds && release(queue, serves);
    return released ? Math.min(2 * pauseMs, PROBE_MS_MAX) : Math.max(PROBE_MS_MIN, pauseMs / 2);
  }

  /** Waits until the queue has a request; false when none came and the queue is dropped. */
  private synchronized boolean awaitWaiter(CellBrokers cell, FairQueue<String, Ticket> queue)
      throws InterruptedException {
    long endNs = System.nanoTime() + TimeUnit.MILLISECONDS.toNanos(LINGER_MS);
    while (queue.isEmpty()) {
      long leftNs = endNs - System.nanoTime();
      if (leftNs <= 0) {
        queues.remove(cell);
        gone.remove(cell);
        return false;
      }
      TimeUnit.NANOSECONDS.timedWait(this, leftNs);
    }
    return true;
  }

  private synchronized boolean isWatched(CellBrokers cell, FairQueue<String, Ticket> queue) {
    return queues.get(cell) == queue;
  }

  /** Probes the cell's owner, and records whether the cell is unreachable. */
  private Owners.State probe(CellBrokers cell) {
    var state = owners.probe(cell);
    if (state == Owners.State.UNAVAILABLE) {
      gone.add(cell);
    } else {
      gone.remove(cell);
    }
    return state;
  }

  /** Releases the requests that wait now; one that fails again waits for the next probe. */
  private boolean release(FairQueue<String, Ticket> queue, boolean serves) {
    boolean released = false;
    int left;
    synchronized (this) {
      left = queue.size();
    }
    while (left > 0) {
      var next = next(queue, serves, Math.min(STEP, left));
      if (next.isEmpty()) {
        return released;
      }
      released = true;
      left -= next.size();
      next.forEach(ticket -> ticket.call(wentOn, ticket.request.back));
      Interrupts.sleep(STEP_MS);
    }
    return released;
  }

  /** Pushes overtake requests that need an owner: a broker without a database can spool them. */
  private synchronized List<Ticket> next(FairQueue<String, Ticket> queue, boolean serves, int max) {
    return Stream.generate(
            () -> queue.pollOvertaking(ticket -> serves || !ticket.request.needsOwner))
        .limit(max)
        .takeWhile(Objects::nonNull)
        .toList();
  }

  /** Removes the requests that are past their deadline or cancelled. */
  private synchronized List<Ticket> removeEnded(FairQueue<String, Ticket> queue) {
    long now = System.nanoTime();
    return queue.removeAll(ticket -> ticket.over.get() || now - ticket.request.deadlineNanos >= 0);
  }

  private void expireWaiters(CellBrokers cell, FairQueue<String, Ticket> queue) {
    while (isWatched(cell, queue) && Interrupts.sleep(EXPIRY_CHECK_MS)) {
      for (var ticket : removeEnded(queue)) {
        Housekeeping.runRound("end a wait", () -> ticket.call(gaveUp, ticket.request.late));
      }
    }
  }
}

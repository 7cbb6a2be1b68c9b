package dev.queencell.proxy.upstream;

import dev.queencell.platform.Interrupts;
import dev.queencell.platform.process.BudgetUse;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.atomic.AtomicLong;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Where requests wait whose broker is away: it restarts, loads, was killed, or another one takes
 * over. One thread for each such broker probes whether it is back, and where: see {@link Owners}.
 * Then the requests are released in batches: tenants in turn, each one's oldest first. A request
 * that fails again returns, and the probes back off, so that a broker that reports health and still
 * refuses is not flooded.
 *
 * <p>Thread-safe. Bounded by a number of requests and of bytes, see {@link RoomUse}; waiting pops
 * have slots of their own elsewhere and don't count.
 */
public final class WaitingRoom implements AutoCloseable {
  /**
   * A request that waits.
   *
   * @param cell as the tenant state names it
   * @param counts whether it counts for the room's bounds
   * @param bytes of memory that it holds
   * @param needsOwner false for a push, which a broker can spool without owning the database
   * @param back is called when it may be sent again; on any thread, quickly
   * @param late is called instead when its time is over before
   */
  public record Guest(
      CellBrokers cell,
      String tenant,
      boolean counts,
      long bytes,
      boolean needsOwner,
      long deadlineNanos,
      Runnable back,
      Runnable late) {}

  private static final Logger LOG = LoggerFactory.getLogger(WaitingRoom.class);

  private static final int REQUESTS_MAX = 10_000;
  private static final long PROBE_MS_MIN = 50;
  private static final long PROBE_MS_MAX = 1_000;
  private static final long EXPIRY_CHECK_MS = 50;

  /** A probing thread, and with it its back-off, outlives the last waiting request by this time. */
  private static final long LINGER_MS = 5_000;

  /** The number of requests that are released in one batch. */
  private static final int STEP = 200;

  private static final long STEP_MS = 5;

  private final Owners owners;
  private final RoomUse use;

  private final ExecutorService threads =
      Executors.newThreadPerTaskExecutor(Thread.ofVirtual().name("broker-watch").factory());

  /** Guarded by the room's monitor, like {@link #closed}. */
  private final Map<CellBrokers, FairQueue> queues = new HashMap<>();

  private boolean closed;

  private final Set<CellBrokers> gone = ConcurrentHashMap.newKeySet();

  private final AtomicInteger waiting = new AtomicInteger();
  private final AtomicLong wentOn = new AtomicLong();
  private final AtomicLong gaveUp = new AtomicLong();
  private final AtomicLong refused = new AtomicLong();

  /**
   * @param bytesMax that waiting requests may hold together
   */
  public WaitingRoom(Owners owners, long bytesMax) {
    this.owners = owners;
    this.use = new RoomUse(REQUESTS_MAX, bytesMax);
  }

  /** The handle of a waiting request, which is released, expires or is cancelled exactly once. */
  public final class Ticket {
    private final Guest guest;
    private final AtomicBoolean over = new AtomicBoolean();

    private Ticket(Guest guest) {
      this.guest = guest;
    }

    /** Cancels the wait; false when the request was released or has expired before. */
    public boolean leave() {
      if (!over.compareAndSet(false, true)) {
        return false;
      }
      waiting.decrementAndGet();
      if (guest.counts) {
        use.giveBack(guest.tenant, guest.bytes);
      }
      return true;
    }

    Guest guest() {
      return guest;
    }

    boolean isOver() {
      return over.get();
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
        LOG.error("a request that waited for its broker could not be called", e);
      }
    }
  }

  /** Lets a request wait; null when there is no room for it. */
  public synchronized Ticket enter(Guest guest) {
    if (closed || (guest.counts && !use.take(guest.tenant, guest.bytes))) {
      refused.incrementAndGet();
      return null;
    }
    var ticket = new Ticket(guest);
    waiting.incrementAndGet();
    queues.computeIfAbsent(guest.cell, this::startWatch).add(ticket);
    notifyAll();
    return ticket;
  }

  /** True while nothing answers where the broker should be, so that there is no use in trying. */
  public boolean isGone(CellBrokers cell) {
    return !gone.isEmpty() && gone.contains(cell);
  }

  /** Requests that wait now. */
  public int waiting() {
    return waiting.get();
  }

  /** Bytes that they count for, see {@link RoomUse}. */
  public long bytes() {
    return use.bytes().used();
  }

  /** The places that requests take, waiting pops aside. */
  public BudgetUse requestUse() {
    return use.requests();
  }

  public BudgetUse byteUse() {
    return use.bytes();
  }

  /** Requests that were sent after a wait. */
  public long wentOn() {
    return wentOn.get();
  }

  /** Requests whose time was over before their broker was back. */
  public long gaveUp() {
    return gaveUp.get();
  }

  /** Requests for which there was no room. */
  public long refused() {
    return refused.get();
  }

  /** Expires every waiting request. */
  @Override
  public void close() {
    var all = new ArrayList<Ticket>();
    synchronized (this) {
      closed = true;
      queues.values().forEach(queue -> all.addAll(queue.next(true, Integer.MAX_VALUE)));
    }
    threads.shutdownNow();
    all.forEach(ticket -> ticket.call(gaveUp, ticket.guest.late));
  }

  /** Starts one thread for probes and one for deadlines, since a probe can outlast a deadline. */
  private FairQueue startWatch(CellBrokers cell) {
    var queue = new FairQueue();
    threads.execute(() -> watch(cell, queue));
    threads.execute(() -> expireWaiters(cell, queue));
    return queue;
  }

  private void watch(CellBrokers cell, FairQueue queue) {
    long pauseMs = PROBE_MS_MIN;
    while (Interrupts.await(() -> awaitWaiter(cell, queue)) && Interrupts.sleep(pauseMs)) {
      var state = probe(cell);
      boolean serves = state == Owners.State.SERVES;
      boolean answers = serves || state == Owners.State.ANSWERS;
      boolean released = answers && release(queue, serves);
      pauseMs =
          released ? Math.min(2 * pauseMs, PROBE_MS_MAX) : Math.max(PROBE_MS_MIN, pauseMs / 2);
    }
  }

  /** Waits until the queue has a request; false when none came and the queue is dropped. */
  private synchronized boolean awaitWaiter(CellBrokers cell, FairQueue queue)
      throws InterruptedException {
    long endNs = System.nanoTime() + TimeUnit.MILLISECONDS.toNanos(LINGER_MS);
    while (queue.size() == 0) {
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

  private synchronized boolean isWatched(CellBrokers cell, FairQueue queue) {
    return queues.get(cell) == queue;
  }

  /** Asks for the state of the cell's owner, and notes whether the cell is gone. */
  private Owners.State probe(CellBrokers cell) {
    var state = owners.probe(cell);
    if (state == Owners.State.AWAY) {
      gone.add(cell);
    } else {
      gone.remove(cell);
    }
    return state;
  }

  /** Releases the requests that wait now; one that fails again waits for the next probe. */
  private boolean release(FairQueue queue, boolean serves) {
    boolean released = false;
    int left = queue.size();
    while (left > 0) {
      var next = queue.next(serves, Math.min(STEP, left));
      if (next.isEmpty()) {
        return released;
      }
      released = true;
      left -= next.size();
      next.forEach(ticket -> ticket.call(wentOn, ticket.guest.back));
      Interrupts.sleep(STEP_MS);
    }
    return released;
  }

  private void expireWaiters(CellBrokers cell, FairQueue queue) {
    while (isWatched(cell, queue) && Interrupts.sleep(EXPIRY_CHECK_MS)) {
      queue
          .removeExpired(System.nanoTime())
          .forEach(ticket -> ticket.call(gaveUp, ticket.guest.late));
    }
  }
}

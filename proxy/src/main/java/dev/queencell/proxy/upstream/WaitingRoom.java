package dev.queencell.proxy.upstream;

import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.atomic.AtomicLong;
import java.util.concurrent.locks.Condition;
import java.util.concurrent.locks.ReentrantLock;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Where requests wait whose broker is away: it restarts, loads, was killed, or another one takes
 * over. One thread for each such broker looks whether it is back, and where: see {@link Owners}.
 * Then the crowd goes, some at a time: tenants in turn, each one's oldest first. Who fails again
 * comes back, and the looks become rarer, so that a broker that says it is well and refuses all the
 * same is not flooded.
 *
 * <p>Thread-safe. Bounded by a number of requests and of bytes, see {@link RoomUse}; waiting pops
 * have slots of their own elsewhere and don't count.
 */
public final class WaitingRoom implements AutoCloseable {
  /**
   * A request that waits.
   *
   * @param cell as the tenant state names it
   * @param counts whether it takes of the room
   * @param bytes of memory that it holds
   * @param needsOwner false for what a broker takes as soon as it answers at all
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
  private static final long LOOK_MS_MIN = 50;
  private static final long LOOK_MS_MAX = 1_000;
  private static final long LATE_LOOK_MS = 50;

  /** A broker's thread stays for so long when nobody waits, and with it how rarely it looks. */
  private static final long LINGER_MS = 5_000;

  /** So many go at once, and the next ones a moment later. */
  private static final int STEP = 200;

  private static final long STEP_MS = 5;

  private final Owners owners;
  private final RoomUse use;

  private final ReentrantLock lock = new ReentrantLock();
  private final Condition somebodyCame = lock.newCondition();

  /** Guarded by {@link #lock}. */
  private final Map<CellBrokers, Crowd> crowds = new HashMap<>();

  private final List<Thread> threads = new ArrayList<>();
  private boolean endsLate;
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

  /** A guest's ticket, by which it is called or leaves. */
  public final class Ticket {
    private final Guest guest;
    private final AtomicBoolean over = new AtomicBoolean();

    private Ticket(Guest guest) {
      this.guest = guest;
    }

    /** The guest leaves by itself; false when it was called before. */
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

    private void call(AtomicLong counter, Runnable told) {
      if (!leave()) {
        return;
      }
      counter.incrementAndGet();
      try {
        told.run();
      } catch (RuntimeException e) {
        // Those behind it are to be called too.
        LOG.error("a request that waited for its broker could not be called", e);
      }
    }
  }

  /** Lets a request wait; null when there is no room for it. */
  public Ticket enter(Guest guest) {
    lock.lock();
    try {
      if (closed || (guest.counts && !use.take(guest.tenant, guest.bytes))) {
        refused.incrementAndGet();
        return null;
      }
      var ticket = new Ticket(guest);
      waiting.incrementAndGet();
      crowdOf(guest.cell).add(ticket);
      somebodyCame.signalAll();
      return ticket;
    } finally {
      lock.unlock();
    }
  }

  /** True while nothing answers where the broker should be, so that there is no use in trying. */
  public boolean isGone(CellBrokers cell) {
    return !gone.isEmpty() && gone.contains(cell);
  }

  /** The broker that gets a cell's requests now. */
  public BrokerAddress ownerAt(CellBrokers cell) {
    return owners.of(cell);
  }

  /** Requests that wait now. */
  public int waiting() {
    return waiting.get();
  }

  /** Bytes that they hold. */
  public long bytes() {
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

  /** Ends all waiting: everybody is late. */
  @Override
  public void close() {
    var all = new ArrayList<Ticket>();
    lock.lock();
    try {
      closed = true;
      crowds.values().forEach(crowd -> all.addAll(crowd.next(true, Integer.MAX_VALUE)));
      threads.forEach(Thread::interrupt);
    } finally {
      lock.unlock();
    }
    all.forEach(ticket -> ticket.call(gaveUp, ticket.guest.late));
  }

  /** With the lock. */
  private Crowd crowdOf(CellBrokers cell) {
    if (!endsLate) {
      endsLate = true;
      start("late-requests", this::endLate);
    }
    return crowds.computeIfAbsent(
        cell,
        any -> {
          var crowd = new Crowd();
          start("broker-watch", () -> watch(cell, crowd));
          return crowd;
        });
  }

  private void start(String name, Looking looking) {
    threads.add(
        Thread.ofVirtual()
            .name(name)
            .start(
                () -> {
                  try {
                    looking.run();
                  } catch (InterruptedException e) {
                    // The room is closed.
                    LOG.debug("{} ends", name);
                  } finally {
                    forget(Thread.currentThread());
                  }
                }));
  }

  private interface Looking {
    void run() throws InterruptedException;
  }

  private void forget(Thread thread) {
    lock.lock();
    try {
      threads.remove(thread);
    } finally {
      lock.unlock();
    }
  }

  private void watch(CellBrokers cell, Crowd crowd) throws InterruptedException {
    long pauseMs = LOOK_MS_MIN;
    while (somebodyWaits(cell, crowd)) {
      Thread.sleep(pauseMs);
      var state = look(cell);
      boolean serves = state == BrokerHealth.State.SERVES;
      boolean answers = serves || state == BrokerHealth.State.ANSWERS;
      boolean went = answers && letGo(crowd, serves);
      pauseMs = went ? Math.min(2 * pauseMs, LOOK_MS_MAX) : Math.max(LOOK_MS_MIN, pauseMs / 2);
    }
  }

  /** Waits for somebody; false when nobody came for long and the crowd is given up. */
  private boolean somebodyWaits(CellBrokers cell, Crowd crowd) throws InterruptedException {
    lock.lockInterruptibly();
    try {
      long leftNanos = TimeUnit.MILLISECONDS.toNanos(LINGER_MS);
      while (crowd.isEmpty()) {
        if (leftNanos <= 0) {
          crowds.remove(cell);
          gone.remove(cell);
          return false;
        }
        leftNanos = somebodyCame.awaitNanos(leftNanos);
      }
      return true;
    } finally {
      lock.unlock();
    }
  }

  /** How the owner is, wherever it is. */
  private BrokerHealth.State look(CellBrokers cell) {
    var state = owners.look(cell);
    if (state == BrokerHealth.State.AWAY) {
      gone.add(cell);
    } else {
      gone.remove(cell);
    }
    return state;
  }

  /** Lets as many go as there are: who comes back meanwhile waits for the next look. */
  private boolean letGo(Crowd crowd, boolean serves) throws InterruptedException {
    boolean went = false;
    int left = -1;
    while (left != 0) {
      List<Ticket> next;
      lock.lockInterruptibly();
      try {
        left = left < 0 ? crowd.size() : left;
        next = crowd.next(serves, Math.min(STEP, left));
      } finally {
        lock.unlock();
      }
      if (next.isEmpty()) {
        return went;
      }
      went = true;
      left -= next.size();
      next.forEach(ticket -> ticket.call(wentOn, ticket.guest.back));
      Thread.sleep(STEP_MS);
    }
    return went;
  }

  private void endLate() throws InterruptedException {
    while (true) {
      Thread.sleep(LATE_LOOK_MS);
      var late = new ArrayList<Ticket>();
      lock.lockInterruptibly();
      try {
        if (crowds.isEmpty()) {
          endsLate = false;
          return;
        }
        long now = System.nanoTime();
        crowds.values().forEach(crowd -> late.addAll(crowd.late(now)));
      } finally {
        lock.unlock();
      }
      late.forEach(ticket -> ticket.call(gaveUp, ticket.guest.late));
    }
  }
}

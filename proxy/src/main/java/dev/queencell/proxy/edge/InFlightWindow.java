package dev.queencell.proxy.edge;

import dev.queencell.platform.Housekeeping;
import dev.queencell.platform.process.BudgetUse;
import dev.queencell.platform.share.Budget;
import dev.queencell.proxy.edge.WindowAccounts.Account;
import dev.queencell.proxy.edge.WindowAccounts.Kind;
import dev.queencell.proxy.edge.WindowAccounts.Lane;
import java.util.Comparator;
import java.util.HashSet;
import java.util.List;
import java.util.NavigableSet;
import java.util.Set;
import java.util.TreeSet;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executor;
import java.util.concurrent.TimeUnit;
import java.util.function.LongSupplier;

/**
 * Limits the request and response bytes that all tenants together have in flight between proxy and
 * brokers (the window). Under overload, requests therefore queue here, where they can be ordered
 * fairly and their bodies are still unread.
 *
 * <ul>
 *   <li>A small request passes at once, unless its tenant has several of its kind in flight.
 *   <li>Any other waits until it fits the window. Its size is that of its body, plus for a read
 *       that of the last response. A tenant that is alone gets a far larger window.
 *   <li>While light tenants push, large requests count double, and in a busy cell small ones count
 *       for more than their size too. Commits are then shorter, and the cell less often reaches its
 *       CPU cap, which stops all its processes for a moment.
 *   <li>The tenant that has recently transferred the fewest bytes goes next, however many
 *       connections it has. A {@code FairQueue} would put a light tenant behind a whole round of
 *       large bodies.
 *   <li>A request keeps its reservation (its place) for about as long as a fast client and a
 *       healthy broker need. So a slow upload, a slow reader, a long poll and a stuck call delay no
 *       other request. A body that arrives after it has lost its place waits for another one.
 * </ul>
 *
 * <p>Each call also uses a broker connection or a share of a multiplexed one, so a per-tenant quota
 * ({@link Budget}) limits their number. Thread-safe.
 */
final class InFlightWindow {
  /** The bytes of small requests that a tenant may have in flight per kind, beside the window. */
  private static final long SMALL_BYTES = 16 * 1024;

  /** The minimum size of a request, which costs about as much CPU as this many bytes. */
  private static final long REQUEST_BYTES = 4 * 1024;

  /** A smaller window makes commits and pops smaller and costlier; a larger one adds latency. */
  private static final long BYTES_PER_CPU = 1280 * 1024;

  /**
   * The minimum size of a place while light tenants push to a busy cell, which allows 32 requests
   * per CPU. A light tenant's request waits for all that are in flight, and small ones cost the
   * most per byte.
   */
  private static final long BESIDE_LIGHT_BYTES_MIN = BYTES_PER_CPU / 32;

  /** The maximum size of one place, which leaves capacity for smaller requests beside it. */
  private static final long PLACE_BYTES_MAX = 1024 * 1024;

  /**
   * Busy tenants that have just arrived have transferred less than a light one. So for the first
   * moments of a congestion, a light tenant's bytes count only as this fraction.
   */
  private static final int LIGHT_DISCOUNT = 8;

  private static final long DISCOUNT_NS = TimeUnit.SECONDS.toNanos(2);

  private static final int LONE_FACTOR = 16;
  private static final int CALLS_MAX = 1024;

  /** Lists wait for their turns at the broker, which builds two of a tenant's at once. */
  private static final int LISTS_MAX = 4;

  private static final long SWEEP_INTERVAL_MS = 5;
  private static final long DEADLINE_CHECK_NS = TimeUnit.MILLISECONDS.toNanos(100);

  /** The phase that a request is in, which decides how long it may keep its place in the window. */
  enum Step {
    /** A body or a response passes between client and proxy. */
    TRANSFER(5, 20, 100),
    /** The broker works on the request. */
    CALL(100, 100, 1_000),
    /** The broker may park the request, and does not report that. */
    LONG_POLL(10, 0, 10);

    private final long baseMs;
    private final long byteNs;
    private final long maxMs;

    Step(long baseMs, long byteNs, long maxMs) {
      this.baseMs = baseMs;
      this.byteNs = byteNs;
      this.maxMs = maxMs;
    }

    long holdNs(long bytes) {
      return Math.min(baseMs * 1_000_000 + byteNs * bytes, maxMs * 1_000_000);
    }
  }

  private final long capacityBytes;
  private final LongSupplier nanoTime;
  private final Executor afterInterval;

  // Guarded by this object's monitor, as are all places, lanes and accounts.
  private final WindowAccounts<Place> accounts;
  private final CpuLoad cpuLoad;
  private final Budget<Lane<Place>> calls = new Budget<>(CALLS_MAX);
  private final Set<Place> holders = new HashSet<>();

  /** The accounts whose requests wait. Rank and sequence change only outside this set. */
  private final NavigableSet<Account<Place>> turns =
      new TreeSet<>(
          Comparator.<Account<Place>>comparingLong(account -> account.rank)
              .thenComparingLong(account -> account.sequence));

  private long heldBytes;
  private int waiting;
  private long congestedSinceNs;
  private long sequence;
  private boolean sweeping;
  private long deadlinesCheckedNs;

  InFlightWindow() {
    this(
        Runtime.getRuntime().availableProcessors(),
        System::nanoTime,
        CpuLoad.processCpuTimeNs(),
        CompletableFuture.delayedExecutor(SWEEP_INTERVAL_MS, TimeUnit.MILLISECONDS));
  }

  InFlightWindow(int cpus, LongSupplier nanoTime, LongSupplier cpuTimeNs, Executor afterInterval) {
    this.capacityBytes = cpus * BYTES_PER_CPU;
    this.nanoTime = nanoTime;
    this.afterInterval = afterInterval;
    this.deadlinesCheckedNs = nanoTime.getAsLong();
    this.cpuLoad = new CpuLoad(cpus, cpuTimeNs, deadlinesCheckedNs);
    this.accounts = new WindowAccounts<>(deadlinesCheckedNs);
  }

  /** One request's reservation of bytes in the window, or its entry in the queue for one. */
  final class Place {
    private final String tenant;
    private final Kind kind;
    private Lane<Place> lane;

    /** Null once the response has begun, or the request has left. */
    private Step step;

    private long sizeBytes;

    /** What the tenant has been charged for the request so far. */
    private long chargedBytes;

    private boolean hasPassed;
    private boolean isCalling;
    private long placeBytes;

    /** When the place is lost, or while the request waits, its deadline. */
    private long untilNs;

    private Waiter waiter;
    private long waitedNs;

    private Place(String tenant, Kind kind) {
      this.tenant = tenant;
      this.kind = kind;
    }

    /** Begins a step if it need not wait. Otherwise {@link #await} or {@link #leave} follows. */
    boolean tryEnter(Step next, long bodyBytes) {
      synchronized (InFlightWindow.this) {
        long now = now();
        long formerBytes = placeBytes;
        release(this);
        lane = accounts.lane(tenant, kind, now);
        step = next;
        sizeBytes = Math.max(REQUEST_BYTES, bodyBytes + lane.responseBytes);
        boolean hasPlace =
            weight(sizeBytes, now) <= formerBytes || (turns.isEmpty() && fits(this, now));
        boolean enters = mayCall(this) && (hasPlace || passes(this));
        if (enters) {
          start(this, now);
        }
        if (placeBytes < formerBytes) {
          admit(now);
        }
        return enters;
      }
    }

    /**
     * Queues the step that {@link #tryEnter} has refused. Both callbacks run on any thread, under
     * the window's lock, and must not block.
     *
     * @param late is called in place of {@code entered} after {@code waitMs}
     */
    void await(long waitMs, Runnable entered, Runnable late) {
      synchronized (InFlightWindow.this) {
        long now = now();
        waiter = new Waiter(now, entered, late);
        untilNs = now + TimeUnit.MILLISECONDS.toNanos(waitMs);
        lane.add(this, chargedBytes > 0, now);
        if (waiting++ == 0) {
          congestedSinceNs = now;
        }
        rank(lane.account, now);
        if (sweeping) {
          admit(now);
        } else {
          sweep();
        }
      }
    }

    /** Takes a place without waiting, since the broker has the whole body of an upload now. */
    void uploaded() {
      synchronized (InFlightWindow.this) {
        if (step == Step.TRANSFER) {
          long now = now();
          hold(this, weight(sizeBytes, now));
          untilNs = now + Step.CALL.holdNs(sizeBytes);
        }
      }
    }

    /** Ends the call; its response takes a place without waiting, since it is on its way. */
    void streams(long responseBytes) {
      synchronized (InFlightWindow.this) {
        long now = now();
        step = null;
        release(this);
        hold(this, weight(responseBytes, now));
        untilNs = now + Step.TRANSFER.holdNs(responseBytes);
        admitAfter(lane, now);
      }
    }

    /** Charges the bytes that have really moved, and {@linkplain #leave leaves}. */
    void leave(long bodyBytes, long responseBytes) {
      synchronized (InFlightWindow.this) {
        long now = now();
        // A parked pop may have outlived its account.
        var present = accounts.lane(tenant, kind, now);
        present.responded(bodyBytes, responseBytes);
        charge(this, present.account, bodyBytes + responseBytes, now);
        leave();
      }
    }

    /** Gives up the place, or the wait for it. Idempotent. */
    void leave() {
      synchronized (InFlightWindow.this) {
        if (waiter != null || hasPassed || isCalling || placeBytes > 0) {
          long now = now();
          dequeue(this, now);
          release(this);
          admitAfter(lane, now);
        }
        step = null;
      }
    }

    /** Whether the request has waited for so long that its client may have given up. */
    boolean hasWaitedLong() {
      // Not under the lock: a wait ends before its callback hands the request on.
      return waitedNs >= ProxyExchange.LONG_WAIT_NS;
    }

    /** For how long the request has waited since the last call; only after {@link #leave}. */
    long takeWaitedMs() {
      long waitedMs = TimeUnit.NANOSECONDS.toMillis(waitedNs);
      waitedNs = 0;
      return waitedMs;
    }
  }

  private record Waiter(long sinceNs, Runnable entered, Runnable late) {}

  /** A request's place, which holds nothing yet. */
  Place place(String tenant, Kind kind) {
    return new Place(tenant, kind);
  }

  private long now() {
    long now = nanoTime.getAsLong();
    if (accounts.age(now)) {
      List.copyOf(turns).forEach(account -> rank(account, now));
    }
    return now;
  }

  private boolean mayCall(Place place) {
    boolean lists = place.kind == Kind.LIST || place.kind == Kind.LIST_OF_PERSON;
    return place.step != Step.CALL
        || (calls.allows(place.lane, 1) && (!lists || calls.held(place.lane) < LISTS_MAX));
  }

  private static boolean passes(Place place) {
    return place.sizeBytes + (place.step == Step.CALL ? place.lane.passedBytes : 0) <= SMALL_BYTES;
  }

  private boolean fits(Place place, long now) {
    return heldBytes + weight(place.sizeBytes, now) <= capacityBytes(now);
  }

  private long capacityBytes(long now) {
    return accounts.isShared(now) ? capacityBytes : LONE_FACTOR * capacityBytes;
  }

  private long weight(long bytes, long now) {
    long floorBytes = cpuLoad.isBusy(now) ? BESIDE_LIGHT_BYTES_MIN : 0;
    long besideLight = Math.max(bytes > SMALL_BYTES ? 2 * bytes : bytes, floorBytes);
    return Math.min(accounts.hasLight(now) ? besideLight : bytes, PLACE_BYTES_MAX);
  }

  private void start(Place place, long now) {
    place.isCalling = place.step == Step.CALL;
    calls.take(place.lane, place.isCalling ? 1 : 0);
    if (!passes(place)) {
      hold(place, weight(place.sizeBytes, now));
      place.untilNs = now + place.step.holdNs(place.sizeBytes);
    } else if (place.isCalling) {
      place.hasPassed = true;
      place.lane.passedBytes += place.sizeBytes;
      if (place.kind == Kind.PUSH) {
        accounts.pushedSmall(place.lane.account, now);
      }
    }
    charge(place, place.lane.account, place.sizeBytes, now);
  }

  private void hold(Place place, long bytes) {
    heldBytes += bytes - place.placeBytes;
    if (bytes > 0) {
      holders.add(place);
    } else if (place.placeBytes > 0) {
      holders.remove(place);
    }
    place.placeBytes = bytes;
  }

  private void release(Place place) {
    hold(place, 0);
    if (place.isCalling) {
      calls.giveBack(place.lane, 1);
      place.lane.passedBytes -= place.hasPassed ? place.sizeBytes : 0;
      place.isCalling = false;
      place.hasPassed = false;
    }
  }

  /** Raises the bytes that the tenant is charged for the request to the given number. */
  private void charge(Place place, Account<Place> account, long bytes, long now) {
    if (bytes > place.chargedBytes) {
      account.movedBytes += bytes - place.chargedBytes;
      place.chargedBytes = bytes;
      rank(account, now);
    }
  }

  /**
   * Orders an account by the bytes that it will have transferred after its next request. That
   * request's size is halved for each second of its wait, so that smaller ones can't overtake it
   * for ever.
   */
  private void rank(Account<Place> account, long now) {
    if (account.sequence > 0) {
      turns.remove(account);
      account.sequence = 0;
    }
    var next = waiting == 0 ? null : account.next(_ -> true, now);
    if (next != null) {
      long seconds = TimeUnit.NANOSECONDS.toSeconds(now - next.waiter.sinceNs);
      long unchargedBytes = Math.max(0, next.sizeBytes - next.chargedBytes);
      long bytes = account.movedBytes + WindowAccounts.halved(unchargedBytes, seconds);
      boolean isDiscounted = account.isLight(now) && now - congestedSinceNs < DISCOUNT_NS;
      account.rank = isDiscounted ? bytes / LIGHT_DISCOUNT : bytes;
      account.sequence = ++sequence;
      turns.add(account);
    }
  }

  private void dequeue(Place place, long now) {
    if (place.waiter != null) {
      long waitedNs = now - place.waiter.sinceNs;
      place.lane.remove(place, waitedNs, now);
      place.waitedNs += waitedNs;
      place.waiter = null;
      waiting--;
      rank(place.lane.account, now);
    }
  }

  /** A lane's small requests replace each other without waiting for their tenant's turn. */
  private void admitAfter(Lane<Place> lane, long now) {
    for (var next = lane.first(); next != null && passes(next) && mayCall(next); ) {
      grant(next, now);
      next = lane.first();
    }
    admit(now);
  }

  private void admit(long now) {
    for (var next = next(now); next != null && (passes(next) || fits(next, now)); ) {
      grant(next, now);
      next = next(now);
    }
  }

  private Place next(long now) {
    if (waiting > 0 && calls.free() > 0) {
      for (var account : turns) {
        var next = account.next(this::mayCall, now);
        if (next != null) {
          return next;
        }
      }
    }
    return null;
  }

  private void grant(Place place, long now) {
    var entered = place.waiter.entered;
    dequeue(place, now);
    start(place, now);
    entered.run();
  }

  /** Releases the places that have timed out, and repeats that while any request waits. */
  private synchronized void sweep() {
    Housekeeping.runRound("admit waiting requests", this::expireAndAdmit);
    sweeping = waiting > 0;
    if (sweeping) {
      afterInterval.execute(this::sweep);
    }
  }

  private void expireAndAdmit() {
    long now = now();
    for (var place : holders.stream().filter(held -> now - held.untilNs >= 0).toList()) {
      hold(place, 0);
    }
    admit(now);
    if (now - deadlinesCheckedNs >= DEADLINE_CHECK_NS) {
      deadlinesCheckedNs = now;
      var queued = turns.stream().flatMap(Account::waiting);
      for (var place : queued.filter(each -> now - each.untilNs >= 0).toList()) {
        var late = place.waiter.late;
        dequeue(place, now);
        late.run();
      }
    }
  }

  BudgetUse callUse() {
    return calls.use();
  }

  synchronized int waiting() {
    return waiting;
  }

  /** The recent loads of the busiest tenants, the heaviest first. */
  List<WindowAccounts.Load> loads(int tenantsMax) {
    List<WindowAccounts.Load> loads;
    synchronized (this) {
      var _ = now();
      loads = accounts.loads();
    }
    return loads.stream()
        .sorted(Comparator.comparingDouble(load -> -load.bytes() - REQUEST_BYTES * load.requests()))
        .limit(tenantsMax)
        .toList();
  }
}

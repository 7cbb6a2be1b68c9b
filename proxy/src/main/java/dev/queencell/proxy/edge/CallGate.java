package dev.queencell.proxy.edge;

import dev.queencell.platform.process.BudgetUse;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.NavigableSet;
import java.util.Queue;
import java.util.TreeSet;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executor;
import java.util.concurrent.TimeUnit;
import java.util.function.LongSupplier;

/**
 * Bounds the calls that run at the broker at once, parked pops and uploads that their clients pace
 * aside. A broker works no faster for having more of them, and each holds a connection with its
 * buffers; what comes in a burst waits here, where it costs least.
 *
 * <p>A free permit goes to the waiting tenant whose calls have cost least since it became busy. A
 * few spare permits are for tenants with hardly any calls running, so that they don't wait even for
 * one slow call to end. Within a tenant pushes come after everything else: a flood of pushes must
 * not keep the consumers from draining it. A full broker holds the answers to pushes, so pushes may
 * keep every permit for seconds; other calls have some permits beyond those.
 *
 * <p>A call waits at most 30 s for its permit, also when the broker hangs and none comes free:
 * while anybody waits, one sweep after the other ends the waits that are late.
 *
 * <p>Thread-safe.
 */
final class CallGate {
  private static final int CALLS_MAX = 256;
  private static final int SPARE_CALLS = 64;

  /** So many calls that are no pushes may always run. */
  private static final int OTHER_CALLS_MIN = 64;

  /** A tenant with fewer calls running may take a spare permit. */
  private static final int SPARE_THRESHOLD_CALLS = 4;

  /** The cost of receiving a permit, so that permits freed at once go to different tenants. */
  private static final long TURN_COST_NS = TimeUnit.MILLISECONDS.toNanos(1);

  /** What a byte of a body or an answer costs beside the call's time. */
  private static final long BYTE_COST_NS = 10;

  private static final long WAIT_NANOS_MAX = TimeUnit.SECONDS.toNanos(30);
  private static final long SWEEP_INTERVAL_MS = 100;

  private final LongSupplier nanoTime;
  private final Executor afterInterval;

  /** The tenants with a call that runs or waits. */
  private final Map<String, Line> lines = new HashMap<>();

  /** The tenants with a call that waits, cheapest first. */
  private final NavigableSet<Line> turns =
      new TreeSet<>(
          Comparator.<Line>comparingLong(line -> line.costNs).thenComparing(line -> line.tenant));

  /**
   * The cost of the tenant that was served last. No tenant starts below it, so idling earns no
   * credit.
   */
  private long floorNs;

  private int running;
  private int othersRunning;
  private int waiting;
  private boolean sweeping;

  /** A call that waits for a permit. */
  private record Waiter(long sinceNanos, Runnable permitted, Runnable late) {}

  /** One tenant's calls. Its cost changes only while it is out of {@link #turns}. */
  private static final class Line {
    final String tenant;
    final Queue<Waiter> pushes = new ArrayDeque<>(0);
    final Queue<Waiter> others = new ArrayDeque<>(0);
    long costNs;
    int running;

    Line(String tenant) {
      this.tenant = tenant;
    }

    boolean waits() {
      return !pushes.isEmpty() || !others.isEmpty();
    }
  }

  CallGate() {
    this(
        System::nanoTime,
        CompletableFuture.delayedExecutor(SWEEP_INTERVAL_MS, TimeUnit.MILLISECONDS));
  }

  CallGate(LongSupplier nanoTime, Executor afterInterval) {
    this.nanoTime = nanoTime;
    this.afterInterval = afterInterval;
  }

  /**
   * Takes a permit at once, or queues the call for one. Doesn't block.
   *
   * @param permitted is called with the permit when it is not given at once, on any thread, quickly
   * @param late is called instead when the longest wait is over
   * @return true when the permit is there, and neither is called
   */
  synchronized boolean enter(String tenant, boolean isPush, Runnable permitted, Runnable late) {
    var line = lines.computeIfAbsent(tenant, Line::new);
    boolean isFirst = isPush ? !line.waits() : line.others.isEmpty();
    if (isFirst && mayRun(line, isPush)) {
      count(line, isPush, 1);
      return true;
    }
    if (!line.waits()) {
      line.costNs = Math.max(line.costNs, floorNs);
      turns.add(line);
    }
    (isPush ? line.pushes : line.others).add(new Waiter(nanoTime.getAsLong(), permitted, late));
    waiting++;
    if (!sweeping) {
      afterInterval.execute(this::sweep);
      sweeping = true;
    }
    return false;
  }

  /** Charges a tenant for the time and bytes of its call, and passes the permit on. */
  void leave(String tenant, boolean isPush, long tookNs, long bytes) {
    Waiter next;
    synchronized (this) {
      var line = lines.get(tenant);
      count(line, isPush, -1);
      // A call is charged only while other calls wait for a permit.
      charge(line, turns.isEmpty() ? 0 : tookNs + bytes * BYTE_COST_NS);
      next = next();
    }
    // The end of a call that is no push may make room for one call of each kind.
    for (; next != null; next = isPush ? null : next()) {
      next.permitted().run();
    }
  }

  private boolean mayRun(Line line, boolean isPush) {
    return (!isPush && othersRunning < OTHER_CALLS_MIN)
        || running < (line.running < SPARE_THRESHOLD_CALLS ? CALLS_MAX + SPARE_CALLS : CALLS_MAX);
  }

  private void count(Line line, boolean isPush, int calls) {
    running += calls;
    line.running += calls;
    othersRunning += isPush ? 0 : calls;
  }

  /** Gives a permit to the call whose turn it is; null when none may run. */
  private synchronized Waiter next() {
    for (var line : turns) {
      boolean isPush = line.others.isEmpty();
      if (mayRun(line, isPush)) {
        var next = (isPush ? line.pushes : line.others).remove();
        waiting--;
        count(line, isPush, 1);
        floorNs = Math.max(floorNs, line.costNs);
        charge(line, TURN_COST_NS);
        return next;
      }
    }
    return null;
  }

  /** Adds to a tenant's cost, and sorts the tenant into the queue again. */
  private void charge(Line line, long costNs) {
    turns.remove(line);
    line.costNs += costNs;
    if (line.waits()) {
      turns.add(line);
    } else if (line.running == 0) {
      lines.remove(line.tenant);
    }
  }

  private void sweep() {
    var late = new ArrayList<Waiter>();
    synchronized (this) {
      for (var line : List.copyOf(turns)) {
        for (var calls : List.of(line.others, line.pushes)) {
          while (!calls.isEmpty() && isLate(calls.peek())) {
            late.add(calls.remove());
          }
        }
        charge(line, 0);
      }
      waiting -= late.size();
      sweeping = waiting > 0;
      if (sweeping) {
        afterInterval.execute(this::sweep);
      }
    }
    late.forEach(waiter -> waiter.late().run());
  }

  private boolean isLate(Waiter waiter) {
    return nanoTime.getAsLong() - waiter.sinceNanos() >= WAIT_NANOS_MAX;
  }

  /** Spare permits let the use exceed the capacity. */
  synchronized BudgetUse use() {
    return new BudgetUse(running, CALLS_MAX);
  }

  /** Calls that run. */
  synchronized int running() {
    return running;
  }

  /** Calls that wait for a permit. */
  synchronized int waiting() {
    return waiting;
  }
}

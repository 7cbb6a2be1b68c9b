package dev.queencell.proxy.edge;

import dev.queencell.platform.process.BudgetUse;
import dev.queencell.platform.share.Budget;
import dev.queencell.platform.share.FairQueue;
import java.util.List;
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
 * one slow call to end. Within a tenant pushes come after pops and acknowledgements: a flood of
 * pushes must not keep the consumers from draining it. A full broker holds the answers to pushes,
 * so pushes may keep every permit for seconds; other calls have some permits beyond those.
 *
 * <p>Lists and searches wait for their turns at the broker, where they would keep their permits. So
 * only a few of a tenant's run at once, and those of people don't wait behind those of programs.
 *
 * <p>A call waits until its request's deadline, also when the broker hangs and none comes free:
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

  /** The running lists of one lane; twice what the broker puts together for a tenant at once. */
  private static final int LISTS_MAX = 4;

  /** The cost of receiving a permit, so that permits freed at once go to different tenants. */
  private static final long TURN_COST_NS = TimeUnit.MILLISECONDS.toNanos(1);

  /** What a byte of a body or an answer costs beside the call's time. */
  private static final long BYTE_COST_NS = 10;

  private static final long SWEEP_INTERVAL_MS = 100;

  private final LongSupplier nanoTime;
  private final Executor afterInterval;

  /** Counts each tenant's running calls; {@link #mayRun} decides who gets a permit. */
  private final Budget<String> permits = new Budget<>(CALLS_MAX);

  private final Budget<Lane> lists = new Budget<>(CALLS_MAX);
  private final FairQueue<Lane, Waiter> waiting = new FairQueue<>(Waiter::lane);

  /** Those of the waiting calls that are no pushes, so that a full gate need not search them. */
  private final FairQueue<Lane, Waiter> others = new FairQueue<>(Waiter::lane);

  private int othersRunning;
  private boolean sweeping;

  /**
   * No waiting call has an earlier deadline, so a sweep before this time need not search the queue.
   */
  private long firstDeadlineNanos;

  enum Kind {
    PUSH,
    LIST,
    LIST_OF_PERSON,
    OTHER
  }

  /** A tenant's calls of one kind, which keep their order. */
  record Lane(String tenant, Kind kind) {
    boolean isPush() {
      return kind == Kind.PUSH;
    }

    /** For a push lane, the lane of its tenant's pops and acknowledgements; otherwise this lane. */
    Lane preferred() {
      return isPush() ? new Lane(tenant, Kind.OTHER) : this;
    }

    boolean lists() {
      return kind == Kind.LIST || kind == Kind.LIST_OF_PERSON;
    }
  }

  /** A call that waits for a permit. */
  private record Waiter(Lane lane, long deadlineNanos, Runnable permitted, Runnable late) {}

  CallGate() {
    this(
        System::nanoTime,
        CompletableFuture.delayedExecutor(SWEEP_INTERVAL_MS, TimeUnit.MILLISECONDS));
  }

  CallGate(LongSupplier nanoTime, Executor afterInterval) {
    this.nanoTime = nanoTime;
    this.afterInterval = afterInterval;
  }

  /** Takes a permit if the call need not wait for it. */
  synchronized boolean tryEnter(Lane lane) {
    boolean isBehindOwnCalls =
        !waiting.isEmpty() && (waiting.waits(lane) || waiting.waits(lane.preferred()));
    if (isBehindOwnCalls || !mayRun(lane)) {
      return false;
    }
    run(lane);
    return true;
  }

  /**
   * Takes a permit at once, or queues the call for one. Doesn't block.
   *
   * @param permitted is called with the permit when it is not given at once, on any thread, quickly
   * @param late is called instead after {@code waitMs}
   * @return true when the permit is there, and neither is called
   */
  synchronized boolean enter(Lane lane, long waitMs, Runnable permitted, Runnable late) {
    if (tryEnter(lane)) {
      return true;
    }
    long deadlineNanos = nanoTime.getAsLong() + TimeUnit.MILLISECONDS.toNanos(waitMs);
    var waiter = new Waiter(lane, deadlineNanos, permitted, late);
    if (waiting.isEmpty() || deadlineNanos - firstDeadlineNanos < 0) {
      firstDeadlineNanos = deadlineNanos;
    }
    waiting.add(waiter);
    if (!lane.isPush()) {
      others.add(waiter);
    }
    if (!sweeping) {
      afterInterval.execute(this::sweep);
      sweeping = true;
    }
    return false;
  }

  /** Charges a tenant for the time and bytes of its call, and passes the permit on. */
  void leave(Lane lane, long tookNs, long bytes) {
    Waiter next;
    synchronized (this) {
      permits.giveBack(lane.tenant, 1);
      lists.giveBack(lane, lane.lists() ? 1 : 0);
      othersRunning -= lane.isPush() ? 0 : 1;
      if (waiting.isEmpty()) {
        return;
      }
      charge(lane.tenant, tookNs + bytes * BYTE_COST_NS);
      next = next();
    }
    for (; next != null; next = next()) {
      next.permitted().run();
    }
  }

  private boolean mayRun(Lane lane) {
    boolean hasPermit =
        permits.free() > 0
            || (!lane.isPush() && othersRunning < OTHER_CALLS_MIN)
            || (permits.free() > -SPARE_CALLS && permits.held(lane.tenant) < SPARE_THRESHOLD_CALLS);
    return hasPermit && (!lane.lists() || lists.held(lane) < LISTS_MAX);
  }

  private void run(Lane lane) {
    permits.take(lane.tenant, 1);
    lists.take(lane, lane.lists() ? 1 : 0);
    othersRunning += lane.isPush() ? 0 : 1;
  }

  /** Gives a permit to the call whose turn it is; null when none may run. */
  private synchronized Waiter next() {
    boolean isFull = permits.free() <= -SPARE_CALLS;
    if (isFull && othersRunning >= OTHER_CALLS_MIN) {
      return null;
    }
    var next = (isFull ? others : waiting).pollCeding(call -> mayRun(call.lane), Lane::preferred);
    if (next != null) {
      (isFull ? waiting : others).remove(next);
      run(next.lane);
      charge(next.lane.tenant, TURN_COST_NS);
    }
    return next;
  }

  private void charge(String tenant, long costNs) {
    for (var kind : Kind.values()) {
      waiting.charge(new Lane(tenant, kind), costNs);
      others.charge(new Lane(tenant, kind), costNs);
    }
    // Newcomers catch up with a charged tenant in one round of all permits or all waiting lanes.
    long meanCostNs = costNs / Math.max(CALLS_MAX, waiting.tenants());
    waiting.raiseJoiningCost(meanCostNs);
    others.raiseJoiningCost(meanCostNs);
  }

  private void sweep() {
    List<Waiter> late;
    synchronized (this) {
      late = removeLate(nanoTime.getAsLong());
      sweeping = !waiting.isEmpty();
      if (sweeping) {
        afterInterval.execute(this::sweep);
      }
    }
    late.forEach(call -> call.late().run());
  }

  private List<Waiter> removeLate(long nowNanos) {
    if (nowNanos - firstDeadlineNanos < 0) {
      return List.of();
    }
    var late = waiting.removeAll(call -> nowNanos - call.deadlineNanos >= 0);
    late.forEach(others::remove);
    firstDeadlineNanos =
        nowNanos + waiting.items().mapToLong(call -> call.deadlineNanos - nowNanos).min().orElse(0);
    return late;
  }

  /** The calls that run; spare permits let them exceed the capacity. */
  BudgetUse use() {
    return permits.use();
  }

  /** Calls that wait for a permit. */
  synchronized int waiting() {
    return waiting.size();
  }
}

package dev.queencell.proxy.edge;

import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.List;
import java.util.Queue;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executor;
import java.util.concurrent.TimeUnit;
import java.util.function.LongSupplier;

/**
 * Bounds the calls that run at the broker at once, parked pops and uploads that their clients pace
 * aside. A broker works no faster for having more of them, and each holds a connection with its
 * buffers; what comes in a burst waits here, where it costs least. First come first served, but
 * pushes come after everything else: what takes messages away is never more than what was brought,
 * and a flood of pushes must not keep the consumers from draining it.
 *
 * <p>A call waits at most 30 s for its permit, also when the broker hangs and none comes free:
 * while anybody waits, one sweep after the other ends the waits that are late.
 *
 * <p>Thread-safe.
 */
final class CallGate {
  private static final int CALLS_MAX = 256;
  private static final long WAIT_NANOS_MAX = TimeUnit.SECONDS.toNanos(30);
  private static final long SWEEP_INTERVAL_MS = 100;

  private final LongSupplier nanoTime;
  private final Executor afterInterval;

  private final Queue<Waiter> pushes = new ArrayDeque<>();
  private final Queue<Waiter> others = new ArrayDeque<>();
  private int running;
  private boolean sweeping;

  /** A call that waits for a permit. */
  private record Waiter(long sinceNanos, Runnable permitted, Runnable late) {}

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
   * Takes a permit at once, or has it announced. Doesn't block.
   *
   * @param permitted is called with the permit when it is not given at once, on any thread, quickly
   * @param late is called instead when the longest wait is over
   * @return true when the permit is there, and neither is called
   */
  synchronized boolean enter(boolean isPush, Runnable permitted, Runnable late) {
    if (running < CALLS_MAX) {
      running++;
      return true;
    }
    (isPush ? pushes : others).add(new Waiter(nanoTime.getAsLong(), permitted, late));
    if (!sweeping) {
      afterInterval.execute(this::sweep);
      sweeping = true;
    }
    return false;
  }

  /** Gives the permit to who is next. */
  void leave() {
    while (true) {
      Waiter next;
      synchronized (this) {
        next = others.isEmpty() ? pushes.poll() : others.poll();
        if (next == null) {
          running--;
          return;
        }
      }
      if (!isLate(next)) {
        next.permitted().run();
        return;
      }
      next.late().run();
    }
  }

  private void sweep() {
    var late = new ArrayList<Waiter>();
    synchronized (this) {
      for (var line : List.of(others, pushes)) {
        while (!line.isEmpty() && isLate(line.peek())) {
          late.add(line.poll());
        }
      }
      sweeping = waiting() > 0;
      if (sweeping) {
        afterInterval.execute(this::sweep);
      }
    }
    late.forEach(waiter -> waiter.late().run());
  }

  private boolean isLate(Waiter waiter) {
    return nanoTime.getAsLong() - waiter.sinceNanos() >= WAIT_NANOS_MAX;
  }

  /** Calls that run. */
  synchronized int running() {
    return running;
  }

  /** Calls that wait for a permit. */
  synchronized int waiting() {
    return pushes.size() + others.size();
  }
}

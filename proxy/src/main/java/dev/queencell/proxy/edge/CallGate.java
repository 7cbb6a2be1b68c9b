package dev.queencell.proxy.edge;

import java.util.ArrayDeque;
import java.util.Queue;
import java.util.concurrent.TimeUnit;

/**
 * Bounds the calls that run at the broker at once, parked pops and uploads that their clients pace
 * aside. A broker works no faster for having more of them, and each holds a connection with its
 * buffers; what comes in a burst waits here, where it costs least. First come first served, but
 * pushes come after everything else: what takes messages away is never more than what was brought,
 * and a flood of pushes must not keep the consumers from draining it.
 *
 * <p>Thread-safe.
 */
final class CallGate {
  private static final int CALLS_MAX = 256;
  private static final long WAIT_MS_MAX = 30_000;

  /** Guards what follows. */
  private final Object lock = new Object();

  private final Queue<Waiter> pushes = new ArrayDeque<>();
  private final Queue<Waiter> others = new ArrayDeque<>();
  private int running;

  /** Who waits, since when, and what it does with its permit. */
  private record Waiter(long sinceNanos, Runnable permitted, Runnable late) {
    boolean isLate() {
      return System.nanoTime() - sinceNanos > TimeUnit.MILLISECONDS.toNanos(WAIT_MS_MAX);
    }
  }

  /**
   * Takes a permit at once, or has it announced. Doesn't block.
   *
   * @param permitted is called with the permit when it is not given at once, on any thread, quickly
   * @param late is called instead when a permit came free only after the longest wait
   * @return true when the permit is there, and neither is called
   */
  boolean enter(boolean isPush, Runnable permitted, Runnable late) {
    synchronized (lock) {
      if (running < CALLS_MAX) {
        running++;
        return true;
      }
      (isPush ? pushes : others).add(new Waiter(System.nanoTime(), permitted, late));
      return false;
    }
  }

  /** Gives the permit to who is next. */
  void leave() {
    while (true) {
      Waiter next;
      synchronized (lock) {
        next = others.isEmpty() ? pushes.poll() : others.poll();
        if (next == null) {
          running--;
          return;
        }
      }
      if (!next.isLate()) {
        next.permitted().run();
        return;
      }
      next.late().run();
    }
  }

  /** Calls that run. */
  int running() {
    synchronized (lock) {
      return running;
    }
  }

  /** Calls that wait for a permit. */
  int waiting() {
    synchronized (lock) {
      return pushes.size() + others.size();
    }
  }
}

package dev.queencell.client.internal.send;

import java.util.concurrent.TimeUnit;
import java.util.concurrent.locks.LockSupport;

/**
 * A timer that is set for every request, and rarely fires. A scheduled task would wake the
 * scheduler's thread each time. This timer's thread is woken only for an earlier time than the one
 * that it sleeps for, and ends when it wakes to find nothing set. Thread-safe.
 */
final class Alarm {
  private Runnable action;
  private long dueNanos;
  private Thread sleeper;
  private long wakeNanos;

  /** Replaces the earlier setting, whose action may be about to run all the same. */
  synchronized void set(long delayMs, Runnable newAction) {
    action = newAction;
    dueNanos = System.nanoTime() + TimeUnit.MILLISECONDS.toNanos(delayMs);
    if (sleeper == null) {
      wakeNanos = dueNanos;
      sleeper = Thread.ofVirtual().name("queen-alarm").start(this::run);
    } else if (dueNanos - wakeNanos < 0) {
      LockSupport.unpark(sleeper);
    }
  }

  synchronized void clear() {
    action = null;
  }

  private void run() {
    for (var step = nextStep(); step != null; step = nextStep()) {
      step.run();
    }
  }

  /** The action if it is due, or else the sleep until then; null if the thread is to end. */
  private synchronized Runnable nextStep() {
    var step = action;
    long leftNanos = dueNanos - System.nanoTime();
    wakeNanos = dueNanos;
    if (step == null) {
      sleeper = null;
    } else if (leftNanos > 0) {
      return () -> LockSupport.parkNanos(leftNanos);
    }
    action = null;
    return step;
  }
}

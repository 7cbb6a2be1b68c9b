package dev.queencell.proxy.egress;

import java.util.concurrent.Future;
import java.util.concurrent.ScheduledExecutorService;
import java.util.concurrent.TimeUnit;

/**
 * The one deadline of a call. When it passes, a timer closes the call's socket, which ends any read
 * or write, however slowly the endpoint drips. Thread-safe.
 */
final class CallDeadline implements AutoCloseable {
  private final long endNs;
  private final Future<?> alarm;

  // Guarded by the monitor.
  private Connection guarded;
  private boolean hasPassed;

  CallDeadline(ScheduledExecutorService timer, long timeoutMs) {
    endNs = System.nanoTime() + TimeUnit.MILLISECONDS.toNanos(timeoutMs);
    alarm = timer.schedule(this::pass, timeoutMs, TimeUnit.MILLISECONDS);
  }

  long leftNs() {
    return endNs - System.nanoTime();
  }

  synchronized boolean hasPassed() {
    return hasPassed || leftNs() <= 0;
  }

  /** Closes a connection at the deadline, in place of the one before. */
  synchronized void guard(Connection connection) {
    guarded = connection;
    if (hasPassed) {
      connection.close();
    }
  }

  private synchronized void pass() {
    hasPassed = true;
    if (guarded != null) {
      guarded.close();
    }
  }

  /** Leaves the connection alone from now on. */
  @Override
  public synchronized void close() {
    guarded = null;
    alarm.cancel(false);
  }
}

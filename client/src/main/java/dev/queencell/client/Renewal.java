package dev.queencell.client;

import java.util.concurrent.Future;
import java.util.concurrent.ScheduledExecutorService;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.Consumer;

/**
 * Renews a pop's lease every third of its length, until the renewal is closed. In a work queue that
 * extends each message of the pop that has no ack yet. Thread-safe.
 */
final class Renewal implements AutoCloseable {
  private final AtomicInteger unacked;

  /** Null for a pop that acked itself, and so has no lease. */
  private final Future<?> schedule;

  private volatile boolean lost;

  Renewal(
      QueenClient client,
      PopResult popped,
      int leaseSeconds,
      ScheduledExecutorService timer,
      Consumer<Throwable> onFailure) {
    unacked = new AtomicInteger(popped.size());
    var leaseId = popped.leaseId();
    Runnable renew =
        () -> {
          try {
            lost = lost || !client.extendLease(leaseId, leaseSeconds).alive();
          } catch (RuntimeException | Error e) {
            onFailure.accept(e);
          }
        };
    long everyMs = leaseSeconds * 1000L / 3;
    schedule =
        leaseId.isEmpty()
            ? null
            : timer.scheduleWithFixedDelay(renew, everyMs, everyMs, TimeUnit.MILLISECONDS);
  }

  /** Whether the broker has said that the lease is over. */
  boolean isLost() {
    return lost;
  }

  /** Counts the ack of one message; the last one closes the renewal. */
  void messageAcked() {
    if (unacked.decrementAndGet() == 0) {
      close();
    }
  }

  @Override
  public void close() {
    if (schedule != null) {
      schedule.cancel(false);
    }
  }
}

package dev.queencell.client.internal.work;

import dev.queencell.client.DeliveryMode;
import dev.queencell.client.QueenException;
import dev.queencell.client.internal.http.Refusals;
import java.util.List;
import java.util.concurrent.Future;
import java.util.concurrent.ScheduledExecutorService;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.Consumer;
import java.util.function.IntSupplier;
import java.util.function.LongSupplier;

/**
 * Renews a pop's lease every third of its length, until all its jobs are settled. In a queue that
 * leases single messages, that extends each message of the pop that has no ack yet. Thread-safe.
 */
final class Renewal {
  private final AtomicInteger unacked;

  /** Null for a pop that acked itself, and so has no lease. */
  private final Future<?> schedule;

  private final LongSupplier nanoTime;
  private final long leaseNanos;

  /** When the lease began, or the last successful renewal was sent. */
  private volatile long confirmedNanos;

  /** The lease can't be renewed any more. */
  private volatile boolean lost;

  /** A part of the lease is gone. The rest is renewed for the handlers that run. */
  private volatile boolean broken;

  Renewal(
      IntSupplier extend,
      List<Job> popped,
      long popSentNanos,
      int leaseSeconds,
      ScheduledExecutorService timer,
      LongSupplier nanoTime,
      Consumer<Throwable> onFailure) {
    this.nanoTime = nanoTime;
    unacked = new AtomicInteger(popped.size());
    leaseNanos = TimeUnit.SECONDS.toNanos(leaseSeconds);
    // The lease began before its response arrived. A long poll hides by how much, so allow a third.
    long now = nanoTime.getAsLong();
    confirmedNanos = now - Math.min(now - popSentNanos, leaseNanos / 3);
    Runnable renew =
        () -> {
          try {
            long sentNanos = nanoTime.getAsLong();
            int renewed = lost ? 0 : extend.getAsInt();
            if (renewed == 0) {
              lost = true;
            } else if (renewed < expected(popped)) {
              broken = true;
            } else {
              confirmedNanos = sentNanos;
            }
          } catch (RuntimeException | Error e) {
            if (e instanceof QueenException failure && !Refusals.isTemporary(failure)) {
              lost = true;
            }
            onFailure.accept(e);
          }
        };
    long everyMs = leaseSeconds * 1000L / 3;
    schedule =
        popped.getFirst().isLeased()
            ? timer.scheduleWithFixedDelay(renew, everyMs, everyMs, TimeUnit.MILLISECONDS)
            : null;
  }

  /** The broker counts the partitions of a {@code span} queue, and the messages of a work queue. */
  private static long expected(List<Job> messages) {
    return messages.stream()
        .filter(message -> !message.isSettling())
        .map(message -> message.delivery() == DeliveryMode.SPAN ? message.partitionId() : message)
        .distinct()
        .count();
  }

  /**
   * Whether the broker has refused an ack, or a renewal wholly or in part, or has confirmed no
   * renewal for the length of the lease.
   */
  boolean isLost() {
    return lost || broken || nanoTime.getAsLong() - confirmedNanos >= leaseNanos;
  }

  void ackRefused() {
    broken = true;
  }

  /** Counts leased messages that need no further renewal; the last one ends the renewals. */
  void settled(int messages) {
    if (unacked.addAndGet(-messages) == 0) {
      schedule.cancel(false);
    }
  }
}

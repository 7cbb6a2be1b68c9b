package dev.queencell.broker.writer.calls;

import dev.queencell.broker.engine.EngineUnavailableException;
import dev.queencell.broker.writer.WriterCalls;
import dev.queencell.broker.writer.queue.QueueTotals;
import java.util.UUID;
import java.util.concurrent.locks.LockSupport;

/**
 * Lets one request wait, by polling until a deadline, for background work on partitions that are
 * only in the database. After a seek, for example, a queue's totals are inexact until a recount.
 */
record BackgroundWait(WriterCalls calls, UUID tenant, long deadlineNanos) {
  /** Ends before the deadlines of the proxy and of published clients. */
  private static final long WAIT_NANOS_MAX = 25_000_000_000L;

  private static final long POLL_NANOS = 50_000_000;

  BackgroundWait(WriterCalls calls, UUID tenant) {
    this(calls, tenant, calls.clock.nanoTime() + WAIT_NANOS_MAX);
  }

  /** Waits before the next attempt; false once the request's time is up. */
  boolean pause() {
    LockSupport.parkNanos(POLL_NANOS);
    return calls.clock.nanoTime() - deadlineNanos < 0 && !Thread.currentThread().isInterrupted();
  }

  /** Waits until a queue's totals are exact after the request's change, or the time is up. */
  void untilCounted(String queue) {
    try {
      boolean isCounting;
      do {
        isCounting =
            calls.onQueue(tenant, queue, one -> new QueueTotals(one).isCounting()).orElse(false);
      } while (isCounting && pause());
    } catch (EngineUnavailableException _) {
      // The change is durable, so the request succeeds. The queue's next load counts again.
    }
  }
}

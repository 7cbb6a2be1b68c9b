package dev.queencell.broker.writer.queue;

import java.util.function.LongSupplier;

/**
 * Enforces a queue's {@code maxSize} with an upper bound of its backlog: the messages behind each
 * partition's slowest group, or all stored ones where no group reads. Pushes raise the bound, and
 * acknowledgements don't lower it. At the limit, and after a group has subscribed, moved or been
 * deleted, the writer recounts, throttled to a small part of its time. So the bound is wrong only
 * briefly.
 */
public final class QueueSize {
  /** The pause between two recounts, in multiples of the last one's duration. */
  private static final long REST_FACTOR = 20;

  private final LongSupplier pending; // Recounts the backlog, by visiting all partitions.
  private long atMost = Long.MAX_VALUE; // The bound; Long.MAX_VALUE while it is unknown.
  private long nextCountNanos; // No recount of a known bound runs before this time.
  private boolean isOutdated; // The backlog may have risen above the bound.

  QueueSize(LongSupplier pending) {
    this.pending = pending;
  }

  /** Whether one more message may be taken; a limit of 0 is none. */
  public boolean hasCapacity(int limit, LongSupplier nanoTime) {
    if (limit <= 0) {
      atMost = Long.MAX_VALUE;
      return true;
    }
    if (atMost >= limit || isOutdated) {
      long now = nanoTime.getAsLong();
      if (atMost == Long.MAX_VALUE || now - nextCountNanos >= 0) {
        atMost = pending.getAsLong();
        isOutdated = false;
        long end = nanoTime.getAsLong();
        nextCountNanos = end + REST_FACTOR * (end - now);
      }
    }
    return atMost < limit;
  }

  /** Notes that stored messages may be pending again: a group has begun, moved back or gone. */
  public void recountSoon() {
    isOutdated = true;
  }

  public void countAppended() {
    if (atMost != Long.MAX_VALUE) {
      atMost++;
    }
  }
}

package dev.queencell.broker.writer.state;

/**
 * Enforces {@code maxSize}: counts the messages behind each partition's slowest cursor, or all
 * stored ones where no group reads. Pushes raise the count, and nothing lowers it. At the limit the
 * writer recounts, in a small part of its time. So the count is never too low, and too high only
 * briefly.
 */
public final class QueueSize {
  /** The pause between two recounts, in multiples of the last one's duration. */
  private static final long REST_FACTOR = 20;

  private final Queue queue;
  private long atMost = Long.MAX_VALUE;
  private long nextCountNanos;

  QueueSize(Queue queue) {
    this.queue = queue;
  }

  /** Whether one more message may be taken. */
  public boolean hasRoom(WriterClock clock) {
    int limit = queue.options.maxSize();
    if (limit <= 0) {
      atMost = Long.MAX_VALUE;
      return true;
    }
    if (atMost >= limit) {
      long now = clock.nanoTime();
      if (atMost == Long.MAX_VALUE || now - nextCountNanos >= 0) {
        atMost =
            queue.pagedOut.sums.backlog.messages()
                + queue.partitions.values().stream().mapToLong(Partition::pending).sum();
        long end = clock.nanoTime();
        nextCountNanos = end + REST_FACTOR * (end - now);
      }
    }
    return atMost < limit;
  }

  /** Counts an appended message. */
  public void grew() {
    if (atMost != Long.MAX_VALUE) {
      atMost++;
    }
  }
}

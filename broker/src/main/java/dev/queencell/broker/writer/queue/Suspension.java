package dev.queencell.broker.writer.queue;

import dev.queencell.broker.writer.clock.Wakeups;
import java.util.List;

/**
 * A pause in a partition's delivery to a group, which a wakeup ends at a deadline. After a crash
 * the partition is tried at once, unless it awaits a retry, and is suspended again if the reason
 * still holds. Names like {@code windowBuffer} are options of the queue.
 */
public record Suspension(Why why, Wakeups.Wakeup<Runnable> wakeup, long untilMicros) {
  /** A partition with this many pending messages does not wait for a fuller batch. */
  public static final int WINDOW_MESSAGES = 100;

  static final Suspension NONE = new Suspension(null, null, 0);

  /** A saved state names a reason by its index here, so add new ones at the end. */
  static final List<Why> REASONS = List.of(Why.values());

  public enum Why {
    /** The partition's next message is not due yet. */
    DELAY,
    /** Messages gather for a fuller batch, by {@code windowBuffer}. */
    WINDOW,
    /** The partition's last delivery failed. */
    RETRY,
    /** The partition has had all deliveries that {@code partitionRate} allows. */
    RATE
  }

  public boolean isOn() {
    return why != null;
  }

  public boolean awaitsRetry() {
    return why == Why.RETRY;
  }

  public boolean isGathering() {
    return why == Why.WINDOW;
  }
}

package dev.queencell.broker.writer.state;

/**
 * The suspension of a partition's delivery to a group until a deadline. In memory only: a new owner
 * tries the partition at once, and suspends it again if the reason still holds.
 *
 * @param alarm ends it
 */
public record Suspension(Why why, Alarms.Alarm<Runnable> alarm) {
  /** The reason of the suspension. */
  public enum Why {
    /** The partition's next message is not due yet. */
    DELAY,
    /** Messages gather for a fuller batch. */
    WINDOW,
    /** The partition's last delivery failed. */
    RETRY,
    /** The partition has had all deliveries that {@code partitionRate} allows. */
    RATE
  }
}

package dev.queencell.broker.writer;

/**
 * Why a partition is not looked at until an instant, though it has something to deliver to a group.
 * In memory only: a new owner looks at once, and has it rest again if the reason still holds.
 *
 * @param alarm ends it
 */
record CursorRest(Why why, Alarms.Alarm<Runnable> alarm) {
  /** The option that makes it rest. */
  enum Why {
    /** Its next message is not to be seen yet. */
    DELAY,
    /** Messages gather for a fuller batch. */
    WINDOW,
    /** Its last delivery failed. */
    RETRY,
    /** It has had all deliveries that {@code partitionRate} allows. */
    RATE
  }
}

package dev.queencell.broker.engine;

/**
 * The number of uncompleted messages that a change of a queue's options would discard: at once, or
 * before they are due.
 *
 * @param exact false when counting took too long, so that there may be more
 */
public record ExpiringMessages(long count, boolean exact) {
  public static final ExpiringMessages NONE = new ExpiringMessages(0, true);
}

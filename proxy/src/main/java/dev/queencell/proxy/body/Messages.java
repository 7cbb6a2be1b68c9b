package dev.queencell.proxy.body;

/**
 * The messages that one request wants to store, as far as limits care.
 *
 * @param largestIndex of the message with the largest payload; -1 without messages
 */
public record Messages(long count, int largestIndex, long largestBytes) {
  static final Messages NONE = new Messages(0, -1, -1);

  Messages plus(Messages next) {
    return new Messages(
        count + next.count,
        next.largestBytes > largestBytes ? (int) count + next.largestIndex : largestIndex,
        Math.max(largestBytes, next.largestBytes));
  }
}

package dev.queencell.proxy.body;

/**
 * The number of messages in one request and the size of their largest payload, for checking against
 * the plan's limits.
 *
 * @param largestIndex the index of the message with the largest payload; -1 without messages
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

package dev.queencell.proxy.body;

/**
 * The messages that one request wants to store, as far as limits care.
 *
 * @param bytes of all payloads and their headers together
 * @param largestIndex of the message with the largest payload; -1 without messages
 */
public record Messages(long count, long bytes, int largestIndex, long largestBytes) {
  static final Messages NONE = new Messages(0, 0, -1, -1);

  /** The same messages with further bytes that the broker stores with them. */
  public Messages plusBytes(long more) {
    return new Messages(count, bytes + more, largestIndex, largestBytes);
  }

  Messages plus(Messages next) {
    return new Messages(
        count + next.count,
        bytes + next.bytes,
        next.largestBytes > largestBytes ? (int) count + next.largestIndex : largestIndex,
        Math.max(largestBytes, next.largestBytes));
  }
}

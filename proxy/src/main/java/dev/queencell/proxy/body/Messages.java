package dev.queencell.proxy.body;

import java.util.List;
import java.util.stream.Stream;

/**
 * The messages that one request wants to store, as far as limits care.
 *
 * @param bytes of all payloads and their headers together
 * @param largestIndex of the message with the largest payload; -1 without messages
 * @param targets where they go, each once for a run of equal ones; may be empty when the plan caps
 *     neither queues nor partitions
 */
public record Messages(
    long count, long bytes, int largestIndex, long largestBytes, List<Target> targets) {
  static final Messages NONE = new Messages(0, 0, -1, -1, List.of());

  /**
   * A queue that a request makes if it is missing.
   *
   * @param partition made likewise; null when the request makes the queue alone
   */
  public record Target(String queue, String partition) {}

  /** The same messages with further bytes that the broker stores with them. */
  public Messages plusBytes(long more) {
    return new Messages(count, bytes + more, largestIndex, largestBytes, targets);
  }

  Messages plus(Messages next) {
    return new Messages(
        count + next.count,
        bytes + next.bytes,
        next.largestBytes > largestBytes ? (int) count + next.largestIndex : largestIndex,
        Math.max(largestBytes, next.largestBytes),
        Stream.concat(targets.stream(), next.targets.stream()).toList());
  }
}

package dev.queencell.enginebench;

import java.util.HashMap;
import java.util.Map;
import java.util.function.IntToLongFunction;

/**
 * Verifies that one consumer group gets every offset of every partition once, and in order. Each
 * fault is an {@link IllegalStateException}. Not thread-safe.
 */
final class Offsets {
  private record Position(int partition, long offset) {}

  private final String group;
  private final long[] next;
  private final int earlyMax;

  /** The length of each run of messages that has arrived before its predecessor. */
  private final Map<Position, Integer> early = new HashMap<>();

  private long total;

  /**
   * @param earlyMax how many runs may wait for their predecessors. Only a lease keeps the responses
   *     to different consumers in order
   */
  Offsets(String group, int partitions, int earlyMax) {
    this.group = group;
    this.next = new long[partitions];
    this.earlyMax = earlyMax;
  }

  /** Records the delivery of consecutive messages. */
  void delivered(int partition, long firstOffset, int count) {
    total += count;
    if (firstOffset == next[partition]) {
      next[partition] += count;
      while (!early.isEmpty()) {
        var length = early.remove(new Position(partition, next[partition]));
        if (length == null) {
          break;
        }
        next[partition] += length;
      }
    } else if (firstOffset < next[partition]
        || early.put(new Position(partition, firstOffset), count) != null
        || early.size() > earlyMax) {
      throw new IllegalStateException(
          "%s got offset %d of partition %d, and expected %d"
              .formatted(group, firstOffset, partition, next[partition]));
    }
  }

  long total() {
    return total;
  }

  /** Verifies that the group has got all that each partition has accepted, and nothing else. */
  void requireAll(IntToLongFunction accepted) {
    for (int partition = 0; partition < next.length; partition++) {
      if (next[partition] != accepted.applyAsLong(partition)) {
        throw new IllegalStateException(
            "%s got the first %d messages of partition %d, which has accepted %d"
                .formatted(group, next[partition], partition, accepted.applyAsLong(partition)));
      }
    }
    if (!early.isEmpty()) {
      throw new IllegalStateException("%s got surplus messages: %s".formatted(group, early));
    }
  }
}

package dev.queencell.broker.features.sqs;

import dev.queencell.broker.api.http.Names;
import dev.queencell.broker.engine.DelayPartitions;
import dev.queencell.broker.engine.PushItem;

/**
 * Chooses the partition of an SQS message from its message group and its delay. A pure function.
 */
final class Partitions {
  /** Partitions are served round-robin, so one group's backlog delays 1/64 of the other groups. */
  private static final int FAIR_PARTITIONS = 64;

  /** No group id holds this character, since group ids are ASCII. */
  private static final char ESCAPED_DOT = '·';

  private Partitions() {}

  /**
   * The partition of a message.
   *
   * @param groupId null for none, which only a standard queue allows
   * @param delaySeconds of a standard queue's message
   */
  static String of(boolean fifo, String groupId, int delaySeconds) {
    if (fifo) {
      // ".." is a group id, but no name that the native API could put into a path.
      return Names.problemOf(groupId) == null ? groupId : groupId.replace('.', ESCAPED_DOT);
    }
    if (delaySeconds > 0) {
      return DelayPartitions.exact(delaySeconds);
    }
    return groupId == null
        ? PushItem.DEFAULT_PARTITION
        : "group-" + Math.floorMod(groupId.hashCode(), FAIR_PARTITIONS);
  }
}

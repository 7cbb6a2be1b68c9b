package dev.queencell.broker.writer.retention;

import dev.queencell.broker.writer.queue.Group;
import dev.queencell.broker.writer.queue.Partition;
import dev.queencell.broker.writer.queue.Queue;
import java.util.concurrent.TimeUnit;

/**
 * Keeps the messages that release 0.7 has stored for groups that pop by name. That release took
 * such a group to read every partition that is younger than it, and left no cursor to say so. For
 * 30 days after the upgrade, the retention of completed messages still waits for those groups.
 */
public final class UpgradeGrace {
  private static final long MICROS = TimeUnit.DAYS.toMicros(30);

  /** In place of the time at which a queue's grace began, if it has none. */
  static final long NONE = 0;

  private UpgradeGrace() {}

  /** Whether the migration has marked a queue (negative), and no load has begun its grace yet. */
  static boolean isPending(Queue queue) {
    return queue.options().upgradedAtMicros() < 0;
  }

  public static boolean isRunning(Queue queue) {
    return queue.options().upgradedAtMicros() > NONE;
  }

  static boolean isOver(Queue queue, long nowMicros) {
    return endMicros(queue) <= nowMicros;
  }

  /** When a queue's grace period ends; {@code Long.MAX_VALUE} without one. */
  public static long endMicros(Queue queue) {
    return isRunning(queue) ? queue.options().upgradedAtMicros() + MICROS : Long.MAX_VALUE;
  }

  /** Whether a partition's oldest message is kept for a group that has no cursor there. */
  static boolean keeps(Partition partition) {
    return partition.oldestAtMicros() < partition.queue.options().upgradedAtMicros()
        && partition.queue.groups.values().stream()
            .anyMatch(group -> wasReader(group, partition) && partition.cursor(group) == null);
  }

  /** The rule of 0.7 for groups without a subscription; not the wider {@link Group#predates}. */
  private static boolean wasReader(Group group, Partition partition) {
    return !group.isRegistered() && group.createdAtMicros < partition.createdAtMicros;
  }
}

package dev.queencell.broker.writer.retention;

import dev.queencell.broker.writer.state.Partition;
import dev.queencell.broker.writer.state.Queue;
import java.util.concurrent.TimeUnit;

/**
 * Keeps the messages that release 0.7 has stored for groups that pop by name. That release took
 * such a group to read every partition that is younger than it, and left no cursor to say so. For
 * 30 days after the upgrade, the retention of completed messages still waits for those groups.
 */
public final class UpgradeGrace {
  private static final long MICROS = TimeUnit.DAYS.toMicros(30);

  private UpgradeGrace() {}

  /** Whether the migration has marked a queue, and no load has given the mark its time. */
  static boolean isPending(Queue queue) {
    return queue.options().upgradedAtMicros() < 0;
  }

  /** When a queue's grace period ends; {@code Long.MAX_VALUE} without one. */
  public static long endMicros(Queue queue) {
    long upgradedAt = queue.options().upgradedAtMicros();
    return upgradedAt <= 0 ? Long.MAX_VALUE : upgradedAt + MICROS;
  }

  /** Whether a partition's oldest message is kept for a group that has no cursor there. */
  static boolean keeps(Partition partition) {
    return partition.oldestAtMicros() < partition.queue.options().upgradedAtMicros()
        && partition.queue.groups.values().stream()
            .anyMatch(group -> group.predates(partition) && partition.cursor(group) == null);
  }
}

package dev.queencell.broker.browse;

import dev.queencell.broker.engine.PopRequest;
import dev.queencell.broker.writer.Partition;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.Set;

/** The groups that read a partition's queue, and how far they are in the partition. */
record Readers(Mode mode, List<Position> positions) {
  /** Who reads some queues; the queue mode is not counted among the groups. */
  record Mode(boolean hasQueueMode, int busGroupsCount, String type) {
    static Mode of(Set<String> groups) {
      if (groups.contains(PopRequest.QUEUE_MODE)) {
        return new Mode(true, groups.size() - 1, groups.size() > 1 ? "hybrid" : "queue");
      }
      return new Mode(false, groups.size(), groups.isEmpty() ? "none" : "bus");
    }
  }

  /**
   * How far a group is in a partition.
   *
   * @param leaseEnd last leased offset; -1 without a live lease
   */
  record Position(String group, long committed, long leaseEnd, Instant leaseExpiresAt) {
    boolean isQueueMode() {
      return group.equals(PopRequest.QUEUE_MODE);
    }
  }

  /** On the writer's thread. */
  static Readers of(Partition partition) {
    var positions = new ArrayList<Position>();
    for (var cursor : partition.cursors()) {
      long leftNanos = cursor.lease == null ? 0 : cursor.lease.deadlineNanos - System.nanoTime();
      long leaseEnd = leftNanos > 0 ? cursor.lease.end : -1;
      var expiresAt = Instant.now().plusNanos(leftNanos);
      positions.add(new Position(cursor.group.name, cursor.committed, leaseEnd, expiresAt));
    }
    return new Readers(Mode.of(partition.queue.groups.keySet()), positions);
  }
}

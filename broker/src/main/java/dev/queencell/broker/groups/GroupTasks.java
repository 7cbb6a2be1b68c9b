package dev.queencell.broker.groups;

import dev.queencell.broker.rule.Visibility;
import dev.queencell.broker.writer.Group;
import dev.queencell.broker.writer.GroupCursor;
import dev.queencell.broker.writer.GroupStart;
import dev.queencell.broker.writer.Partition;
import dev.queencell.broker.writer.Writer;
import java.sql.SQLException;
import java.time.Instant;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.UUID;

/**
 * What management asks of consumer groups, run on the writer. Counts come from watermarks: their
 * cost follows the number of positions, never the number of messages.
 */
final class GroupTasks {
  private GroupTasks() {}

  /**
   * A position as the writer knows it.
   *
   * @param partition its number
   * @param nextWanted offset of the oldest message that is left
   * @param oldestMicros when that was due; 0 when it must be read
   * @param delayMicros of the queue: how long after it was written a message is due
   * @param delaysMessages some may be due later than that
   * @param nowMicros the writer's time
   */
  record Position(
      long partition,
      String partitionName,
      UUID partitionId,
      UUID leaseId,
      boolean delivered,
      long committed,
      long lag,
      long nextWanted,
      long oldestMicros,
      long delayMicros,
      boolean delaysMessages,
      long nowMicros,
      Delivery delivery) {}

  /** A group on a queue with its positions. */
  record State(
      String name,
      String queue,
      String mode,
      long subscribedFromMicros,
      long createdAtMicros,
      boolean conflation,
      boolean paused,
      Consumers consumers,
      List<Position> positions) {}

  /**
   * The groups of a tenant.
   *
   * @param groupName null for all of them
   */
  static List<State> states(Writer writer, UUID tenant, String groupName) {
    var states = new ArrayList<State>();
    for (var queue : writer.directory.poppedOf(tenant)) {
      for (var group : queue.groups.values()) {
        if (groupName == null || group.name.equals(groupName)) {
          states.add(state(writer, group));
        }
      }
    }
    return states;
  }

  private static State state(Writer writer, Group group) {
    var positions = new ArrayList<Position>();
    for (var partition : group.queue.partitions.values()) {
      var cursor = partition.cursor(group);
      if (cursor != null) {
        positions.add(position(writer, cursor));
      }
    }
    return state(writer, group, positions);
  }

  static State state(Writer writer, Group group, List<Position> positions) {
    return new State(
        group.name,
        group.queue.key.name(),
        group.registered ? group.mode : null,
        group.subscribedFromMicros,
        group.createdAtMicros,
        group.conflation,
        group.queue.options.paused().pops(),
        Consumers.of(writer, group),
        positions);
  }

  static Position position(Writer writer, GroupCursor cursor) {
    long wanted = cursor.nextWanted();
    var segment = cursor.hasPending() ? cursor.partition.cachedAt(wanted) : null;
    var options = cursor.partition.queue.options;
    long delay = Visibility.delayMicros(options);
    return new Position(
        cursor.partition.id,
        cursor.partition.name,
        cursor.partition.uuid(),
        cursor.lease == null ? null : cursor.lease.id,
        cursor.wasDelivered(),
        cursor.committed,
        cursor.pending(),
        wanted,
        segment == null
            ? 0
            : Visibility.dueMicros(
                segment.createdAtMicros(),
                segment.frames(),
                (int) (wanted - segment.base()),
                delay),
        delay,
        options.delaysMessages(),
        writer.commit.createdAtMicros(),
        Delivery.of(cursor));
  }

  static int resubscribe(Writer writer, UUID tenant, String groupName, Instant from) {
    int queues = 0;
    for (var queue : writer.directory.poppedOf(tenant)) {
      var group = queue.groups.get(groupName);
      if (group != null && group.registered) {
        GroupStart.resubscribe(writer.delivery, group, from);
        queues++;
      }
    }
    return queues;
  }

  /**
   * The ends of a queue's partitions at one moment; none when it is missing.
   *
   * @param queue its number
   */
  record Ends(long queue, Map<Long, Long> firstOffsets, Map<Long, Long> nextOffsets) {}

  static Ends ends(Writer writer, UUID tenant, String queueName, String partitionName) {
    var queue = writer.directory.find(tenant, queueName);
    if (queue == null) {
      return new Ends(0, Map.of(), Map.of());
    }
    var first = new HashMap<Long, Long>();
    var next = new HashMap<Long, Long>();
    for (var partition : queue.partitions.values()) {
      if (partitionName == null || partition.name.equals(partitionName)) {
        first.put(partition.id, partition.firstOffset);
        next.put(partition.id, partition.nextOffset);
      }
    }
    return new Ends(queue.id, first, next);
  }

  /**
   * Moves a group on some partitions.
   *
   * @param starts the next offset to deliver by partition
   * @return how many of the partitions are there
   */
  static int seek(
      Writer writer, UUID tenant, String queueName, String groupName, Map<Long, Long> starts) {
    var queue = writer.directory.find(tenant, queueName);
    if (queue == null) {
      return 0;
    }
    int moved = 0;
    for (var start : starts.entrySet()) {
      var partition = queue.partitionsById.get(start.getKey());
      if (partition != null) {
        move(writer, writer.directory.group(queue, groupName), partition, start.getValue() - 1);
        moved++;
      }
    }
    return moved;
  }

  private static void move(Writer writer, Group group, Partition partition, long committed) {
    var cursor = partition.cursor(group);
    writer.delivery.move(
        cursor == null ? partition.addCursor(group, committed) : cursor, committed);
  }

  /** Removes a group's positions; see {@code Groups.delete}. */
  static int delete(
      Writer writer, UUID tenant, String groupName, String queueName, boolean deleteMetadata)
      throws SQLException {
    int positions = 0;
    // What was decided before is committed first: a group's row must be there to go.
    writer.flush(System.nanoTime());
    for (var queue : writer.directory.poppedOf(tenant)) {
      var group = queue.groups.get(groupName);
      if (group != null && (queueName == null || queue.key.name().equals(queueName))) {
        positions += delete(writer, group, deleteMetadata);
        if (queue.awaited && queue.groups.isEmpty()) {
          writer.directory.forget(queue);
        }
      }
    }
    writer.queues.rowsLeft.set(true);
    return positions;
  }

  private static int delete(Writer writer, Group group, boolean deleteMetadata) {
    for (var pop : group.waiting()) {
      writer.delivery.pops.leave(pop);
      pop.endEmpty();
    }
    int positions = 0;
    for (var partition : group.queue.partitions.values()) {
      var cursor = partition.cursor(group);
      if (cursor != null) {
        if (cursor.lease != null) {
          writer.delivery.leases.release(cursor);
        }
        partition.removeCursor(cursor);
        // What only this group had not completed is wanted by nobody.
        writer.retention.completed(partition);
        positions++;
      }
    }
    group.ready.clear();
    group.seeding = false;
    group.queue.groups.remove(group.name);
    writer.commit.rows().deleteGroup(group.id);
    if (!deleteMetadata && group.registered) {
      writer.directory.resubscribe(group);
    }
    return positions;
  }
}

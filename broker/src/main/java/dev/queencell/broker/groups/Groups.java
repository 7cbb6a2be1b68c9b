package dev.queencell.broker.groups;

import dev.queencell.broker.engine.Engine;
import dev.queencell.broker.engine.GroupLimit;
import dev.queencell.broker.engine.Limits;
import dev.queencell.broker.http.Times;
import dev.queencell.broker.rule.Visibility;
import dev.queencell.broker.store.SegmentReader;
import dev.queencell.broker.writer.Group;
import dev.queencell.broker.writer.GroupCursor;
import dev.queencell.broker.writer.GroupStart;
import dev.queencell.broker.writer.Queue;
import dev.queencell.broker.writer.Writer;
import dev.queencell.broker.writer.WriterCalls;
import java.sql.SQLException;
import java.time.Instant;
import java.util.Comparator;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.OptionalInt;
import java.util.UUID;
import java.util.stream.Gatherers;
import java.util.stream.Stream;

/**
 * The consumer groups of a broker: their positions, and how they are moved and removed. Everything
 * is one tenant's; a group or queue of another is as good as missing. Thread-safe; throws like
 * {@link Engine}.
 *
 * <p>Asks the writer about groups and has them moved. What the writer does not have in memory, the
 * age of an old message or where an instant lies in a partition, is read on the request's thread,
 * so that the writer does not wait for it.
 */
public record Groups(WriterCalls calls) {
  /** Ages that one statement reads. */
  private static final int TIMES_PER_READ = 10_000;

  /** A seek over more partitions is several commits. */
  private static final int PARTITIONS_PER_MOVE = 1_000;

  /** Segments that are read for the delays of their messages; the others count from the queue's. */
  private static final int DELAYS_PER_READ = 1_000;

  /**
   * A tenant's groups, once for each queue that they read, ordered by name and queue.
   *
   * @param name null for all
   */
  public List<GroupView> list(UUID tenant, String name) {
    Comparator<GroupView> byName = Comparator.comparing(group -> group.name);
    return views(tenant, name).stream().sorted(byName.thenComparing(group -> group.queue)).toList();
  }

  /** The cursors whose next message has been due at least this long, the oldest first. */
  public List<CursorView> lagging(UUID tenant, long minLagSeconds) {
    return views(tenant, null).stream()
        .flatMap(GroupView::lagging)
        .filter(cursor -> cursor.lagSeconds() >= minLagSeconds)
        .sorted(Comparator.comparingLong(CursorView::lagSeconds).reversed())
        .limit(Limits.LAGGING_PLACES_MAX)
        .toList();
  }

  private List<GroupView> views(UUID tenant, String name) {
    var views =
        calls.onWriter(
            tenant,
            writer ->
                named(writer, tenant, name)
                    .map(group -> new GroupView(writer, group, cursors(group)))
                    .toList());
    views.forEach(this::readDueTimes);
    return views;
  }

  private static Stream<Group> named(Writer writer, UUID tenant, String name) {
    return writer.directory.poppedOf(tenant).stream()
        .flatMap(queue -> queue.groups.values().stream())
        .filter(group -> name == null || group.name.equals(name));
  }

  static List<GroupCursor> cursors(Group group) {
    return group.queue.partitions.values().stream()
        .map(partition -> partition.cursor(group))
        .filter(Objects::nonNull)
        .toList();
  }

  /** Reads the due times that the writer did not have in memory. */
  void readDueTimes(GroupView group) {
    var unknown = group.lagging().filter(cursor -> cursor.dueAt == null);
    for (var some : unknown.gather(Gatherers.windowFixed(TIMES_PER_READ)).toList()) {
      var offsets = new HashMap<Long, Long>();
      some.forEach(cursor -> offsets.put(cursor.partitionId.partition(), cursor.nextOffset));
      var written = read(reader -> reader.times(offsets));
      for (var cursor : some) {
        var micros = written.get(cursor.partitionId.partition());
        if (micros != null) {
          cursor.dueAt = Times.instant(micros + Visibility.delayMicros(group.options));
        }
      }
      if (group.options.delaysMessages()) {
        some.stream().limit(DELAYS_PER_READ).forEach(this::readOwnDelay);
      }
    }
  }

  private void readOwnDelay(CursorView cursor) {
    var source = SegmentReader.Source.of(cursor.partitionId.partition());
    long offset = cursor.nextOffset;
    read(reader -> reader.forward(source, offset, offset + 1, 1, Long.MAX_VALUE))
        .forEach(cursor::takeDueTime);
  }

  /**
   * Changes since when a group wants messages, on every queue that it subscribed to. Its cursors
   * stay where they are.
   *
   * @return the number of queues
   */
  public int resubscribe(UUID tenant, String name, Instant from) {
    return calls.onWriter(
        tenant,
        writer -> {
          var subscribed = named(writer, tenant, name).filter(group -> group.registered).toList();
          subscribed.forEach(group -> GroupStart.resubscribe(writer.delivery, group, from));
          return subscribed.size();
        });
  }

  /**
   * Moves a group: live leases end, and what follows the new position is delivered again.
   *
   * @param partition null: on the whole queue
   * @param from the first message written since then is the next; null: behind the last
   * @return the number of partitions; 0 when the queue or the partition is missing
   */
  public int seek(UUID tenant, String group, String queue, String partition, Instant from) {
    return seek(tenant, group, queue, partition, from, GroupLimit.NONE);
  }

  /** The same under a limit of groups, which refuses a seek that would make one more. */
  int seek(UUID tenant, String group, String queue, String partition, Instant from, int groupsMax) {
    var ends =
        calls.onWriter(tenant, writer -> ends(writer.directory.find(tenant, queue), partition));
    var starts = new HashMap<Long, Long>();
    ends.forEach(end -> starts.put(end.partition, end.next));
    if (from != null && !ends.isEmpty()) {
      var one = ends.getFirst();
      long since = GroupStart.micros(from);
      if (partition == null) {
        starts.putAll(read(reader -> reader.firstOffsetsSince(one.queue, since)));
      } else {
        var source = SegmentReader.Source.of(one.partition);
        starts.put(
            one.partition, read(reader -> reader.firstSince(source, one.first, one.next, since)));
      }
    }
    int moved = 0;
    // Some partitions at a time, so that others are served between.
    for (var some :
        starts.entrySet().stream().gather(Gatherers.windowFixed(PARTITIONS_PER_MOVE)).toList()) {
      moved +=
          calls
              .<OptionalInt>onWriter(
                  tenant,
                  writer ->
                      writer.directory.admitsGroup(
                              tenant, writer.directory.find(tenant, queue), group, groupsMax)
                          ? OptionalInt.of(move(writer, tenant, queue, group, some))
                          : OptionalInt.empty())
              .orElseThrow(() -> GroupLimit.refusal(groupsMax));
    }
    return moved;
  }

  /** The first kept and the next offset of a partition at one moment. */
  private record Ends(long queue, long partition, long first, long next) {}

  private static List<Ends> ends(Queue queue, String partitionName) {
    if (queue == null) {
      return List.of();
    }
    return queue.partitions.values().stream()
        .filter(partition -> partitionName == null || partition.name.equals(partitionName))
        .map(found -> new Ends(queue.id, found.id, found.firstOffset, found.nextOffset))
        .toList();
  }

  /** Sets the next offset to deliver by partition; returns how many of the partitions are there. */
  private static int move(
      Writer writer,
      UUID tenant,
      String queueName,
      String name,
      List<Map.Entry<Long, Long>> starts) {
    var queue = writer.directory.find(tenant, queueName);
    int moved = 0;
    for (var start : starts) {
      var partition = queue == null ? null : queue.partitionsById.get(start.getKey());
      if (partition != null) {
        var group = writer.directory.group(queue, name);
        var cursor = partition.cursor(group);
        long committed = start.getValue() - 1;
        writer.delivery.move(
            cursor == null ? partition.addCursor(group, committed) : cursor, committed);
        moved++;
      }
    }
    return moved;
  }

  /**
   * Removes a group's cursors, and so ends its leases and waiting pops. Its next pop is a first
   * one.
   *
   * @param queue null: on all queues
   * @param deleteMetadata removes its subscriptions too; else they decide where it starts anew
   * @return the number of cursors
   */
  public int delete(UUID tenant, String name, String queue, boolean deleteMetadata) {
    return calls.onWriter(
        tenant,
        writer -> {
          // What was decided before is committed first: a group's row must be there to go.
          writer.flush(writer.clock.nanoTime());
          int cursors = 0;
          for (var group : named(writer, tenant, name).toList()) {
            if (queue == null || group.queue.key.name().equals(queue)) {
              cursors += delete(writer, group, deleteMetadata);
            }
          }
          writer.queues.rowsLeft.set(true);
          return cursors;
        });
  }

  private static int delete(Writer writer, Group group, boolean deleteMetadata) {
    for (var pop : group.waiting()) {
      writer.delivery.pops.leave(pop);
      pop.endEmpty();
    }
    var cursors = cursors(group);
    for (var cursor : cursors) {
      if (cursor.lease != null) {
        writer.delivery.leases.release(cursor);
      }
      cursor.partition.removeCursor(cursor);
      // What only this group had not completed is wanted by nobody.
      writer.retention.completed(cursor.partition);
    }
    group.ready.clear();
    group.seeding = false;
    writer.directory.remove(group);
    writer.commit.rows().deletedGroups.add(group.id);
    if (!deleteMetadata && group.registered) {
      writer.directory.resubscribe(group);
    }
    if (group.queue.awaited && group.queue.groups.isEmpty()) {
      writer.directory.forget(group.queue);
    }
    return cursors.size();
  }

  private <T> T read(Reading<T> reading) {
    return calls.read(connection -> reading.read(new SegmentReader(connection)));
  }

  private interface Reading<T> {
    T read(SegmentReader reader) throws SQLException;
  }
}

package dev.queencell.broker.writer.delivery;

import static dev.queencell.broker.storage.DeliveryMode.SPAN;

import dev.queencell.broker.writer.ack.AckBatch;
import dev.queencell.broker.writer.ack.Acknowledgements;
import dev.queencell.broker.writer.ack.Acks;
import dev.queencell.broker.writer.queue.ColdReader;
import dev.queencell.broker.writer.queue.Group;
import dev.queencell.broker.writer.queue.GroupCursor;
import dev.queencell.broker.writer.queue.OpenCommit;
import dev.queencell.broker.writer.queue.Partition;
import dev.queencell.broker.writer.queue.Seek;
import dev.queencell.broker.writer.queue.Suspension;
import java.util.Collection;
import java.util.Comparator;
import java.util.stream.Stream;

/**
 * Creates the cursors of consumer groups, each of its group's {@link Leasing}. To save memory and
 * rows, a subscriber has no cursor in a partition that it has yet to read from its beginning;
 * {@link #findOrAddCursor} makes one. {@link Subscriptions} places those that start elsewhere. A
 * cursor at {@code firstOffset() - 1} gets all kept messages; at {@code nextOffset() - 1}, none.
 */
public record Cursors(OpenCommit commit, ColdReader reader, Leasing span, Leasing jobs)
    implements Acknowledgements.Source {
  public Leasing leasingOf(GroupCursor cursor) {
    return leasingOf(cursor.group);
  }

  private Leasing leasingOf(Group group) {
    return group.delivery() == SPAN ? span : jobs;
  }

  @Override
  public Acks acks(GroupCursor cursor, AckBatch batch) {
    return leasingOf(cursor).acks(cursor, batch);
  }

  public GroupCursor add(Group group, Partition partition, long committed) {
    var cursor = leasingOf(group).newCursor(group, partition, committed);
    group.rotation.added(cursor);
    return partition.addCursor(cursor);
  }

  /** Replaces a cursor without leases or open messages by one of its group's new mode. */
  void convert(GroupCursor cursor) {
    var partition = cursor.partition;
    var next = leasingOf(cursor).newCursor(cursor.group, partition, cursor.passed());
    reader.freeFetched(cursor);
    cursor.endSuspension();
    commit.replace(cursor, next);
    cursor.discard();
    partition.replaceCursor(cursor, next);
    next.group.rotation.added(next);
  }

  @Override
  public GroupCursor findOrAddCursor(Partition partition, String groupName) {
    var group = partition.queue.groups.get(groupName);
    var cursor = group == null ? null : partition.cursor(group);
    if (cursor == null && group != null && group.subscribes()) {
      cursor = add(group, partition, partition.firstOffset() - 1);
      cursor.followHead();
    }
    return cursor;
  }

  /** A cursor for each partition that a group reads, only to be looked at. */
  public Stream<GroupCursor> views(Group group) {
    return group.subscribes()
        ? group.queue.partitions.values().stream().map(partition -> view(group, partition))
        : group.cursors().stream();
  }

  /** As {@code views(Group)}, for each group that reads a partition, oldest group first. */
  public Stream<GroupCursor> views(Partition partition) {
    return partition.readers().stream()
        .sorted(Comparator.comparingLong(group -> group.id))
        .map(group -> view(group, partition));
  }

  /** A group's cursor, or a temporary one to look at; null if it does not read the partition. */
  public GroupCursor view(Group group, Partition partition) {
    var cursor = partition.cursor(group);
    return cursor == null && group.subscribes()
        ? leasingOf(group).newCursor(group, partition, partition.firstOffset() - 1)
        : cursor;
  }

  /**
   * Whether a group needs a cursor before any pop: to set delayed jobs aside ahead of pops, or to
   * sort them for the receives of an SQS FIFO queue.
   */
  static boolean needsCursorAtOnce(Group group, Partition partition) {
    return group.queue.isFifo()
        ? group.isQueueMode()
        : group.options().defersJobsIn(partition.name) && group.queue.charge.admitsSpareCursors();
  }

  /** Makes a cursor if {@code needsCursorAtOnce}; called after a load or a subscription. */
  public void addIfNeeded(Group group, Partition partition) {
    if (partition.isFilled() && needsCursorAtOnce(group, partition)) {
      var _ = findOrAddCursor(partition, group.name);
    }
  }

  /** Moves a cursor and ends its leases and suspension; later messages count as undelivered. */
  public void move(GroupCursor cursor, long committed, Seek seek) {
    reader.freeFetched(cursor);
    cursor.move(committed, seek);
  }

  /** Makes a partition with new messages, perhaps its first ever, ready for all its readers. */
  public void readyForReaders(Partition partition, boolean isFirst) {
    if (partition.hasSubscriberWithoutCursor()) {
      placeNew(partition.queue.filled.subscribers(), partition, isFirst);
    }
    placeNew(partition.queue.groupsParkedOn(partition.name), partition, isFirst);
    for (var cursor : partition.cursors()) {
      cursor.group.rotation.notePush(cursor);
      if (cursor.suspension().isGathering() && cursor.pending() >= Suspension.WINDOW_MESSAGES) {
        cursor.endSuspension();
      }
      cursor.followHead();
    }
  }

  /** Places some groups on a partition with new messages, where they lack a cursor. */
  private void placeNew(Collection<Group> groups, Partition partition, boolean isFirst) {
    for (var group : groups) {
      if (partition.cursor(group) != null) {
        continue;
      }
      if (isFirst && group.isRegistered() && commit.nowMicros() < group.subscribedFromMicros()) {
        // The subscription begins in the future, so the group skips this partition's messages.
        add(group, partition, partition.nextOffset() - 1).markDirty();
      } else if (!group.subscribes()) { // Only its stored cursor records that it reads here.
        add(group, partition, partition.firstOffset() - 1).markDirty();
      } else if (needsCursorAtOnce(group, partition)) {
        var _ = add(group, partition, partition.firstOffset() - 1);
      } else {
        group.consumers.wakePopsFor(partition.name);
      }
    }
  }
}

package dev.queencell.broker.writer.residency;

import dev.queencell.broker.storage.Rows.SavedQueueRow;
import dev.queencell.broker.storage.journal.Commit;
import dev.queencell.broker.writer.delivery.Cursors;
import dev.queencell.broker.writer.queue.FilledPartitions;
import dev.queencell.broker.writer.queue.Group;
import dev.queencell.broker.writer.queue.GroupCursor;
import dev.queencell.broker.writer.queue.Partition;
import dev.queencell.broker.writer.queue.Queue;
import dev.queencell.broker.writer.queue.StateInput;
import dev.queencell.broker.writer.queue.StateOutput;
import dev.queencell.broker.writer.retention.Appointment;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Map;

/**
 * Saves and restores the state of a queue that changes too often to be written with each commit,
 * but whose loss clients could notice: the order in which partitions are served (each group's
 * <em>rotation</em>), the times of last use, and the holders of leases. It is saved as one row when
 * the queue is unloaded and, up to a total size, when the broker stops; the next load deletes it. A
 * crash saves nothing, so no delivery guarantee may depend on it. It also repeats the open
 * messages, which have rows of their own, so that a load need not read those.
 *
 * <p>An instance is a reader of such a row. {@code TenantRows} calls {@code open}; {@code
 * TenantLoader} calls {@code restoreNext} until false, and then {@code restoreCursors}. The bytes
 * are: the format, {@code filledOrder}, entries up to {@code END}, and the cursors' details.
 *
 * @param filledOrder the ids of the partitions with messages, in the order of their first message
 */
record SavedQueue(long queueId, long[] filledOrder, StateInput in, boolean hasRotation) {
  /** Raise this with any change of the bytes, also of a cursor's. Other formats are ignored. */
  private static final int FORMAT = 10;

  /** Written by releases after 0.9, up to 4.0. Same layout, but no lease is a stream claim. */
  private static final int FORMAT_WITHOUT_CLAIMS = 9;

  /** Written by releases 0.7 to 0.9. Same layout, but no message is marked as back from a lease. */
  private static final int FORMAT_WITHOUT_RETURNED = 8;

  /** Written by release 0.6, without the rotation's position; read to keep lease holders. */
  private static final int FORMAT_WITHOUT_ROTATION = 7;

  /** The kinds of entries. They set no wakeup, so they are safe to restore over many passes. */
  private enum Entry {
    PARTITION, // Its times, and whether retention waits for a group there.
    GROUP, // Its own state, and its rotation's position.
    UNWRITTEN_CURSOR, // A cursor that has no row, with its position.
    READY_CURSOR, // A cursor that waits for a pop; these come in the order of their turns.
    END // Also has when the queue last served a pop across queues, so that they take fair turns.
  }

  private static final List<Entry> ENTRIES = List.of(Entry.values());

  /** Adds a queue's state to a commit. No read of the queue may be under way. */
  static void save(Queue queue, Commit rows) {
    if (queue.groups.isEmpty() && queue.partitions.isEmpty()) {
      return;
    }
    var filled = queue.filled.inOrder();
    var out =
        new StateOutput()
            .number(FORMAT)
            .numbers(filled.stream().mapToLong(one -> one.id).toArray());
    var withDetails = new ArrayList<GroupCursor>();
    for (var partition : queue.partitions.values()) {
      queue.activity.storeIfIdleWithBacklog(partition);
      if (partition.usedAtSeconds() != 0
          || Appointment.waitsForGroup(partition)
          || queue.options().delaysMessages()) {
        begin(out, Entry.PARTITION)
            .number(partition.id)
            .number(partition.usedAtSeconds())
            .number(partition.lastDueMicros())
            .flag(Appointment.waitsForGroup(partition));
      }
      for (var cursor : partition.cursors()) {
        if (!cursor.stored().hasRow() && !cursor.isDirty()) { // The commit stores a dirty one.
          identify(begin(out, Entry.UNWRITTEN_CURSOR), cursor).number(cursor.committed());
        }
        if (cursor.stored().hasStateToSave()) {
          withDetails.add(cursor);
        }
      }
    }
    for (var group : queue.groups.values()) {
      group.save(begin(out, Entry.GROUP).number(group.id));
      group.rotation.save(out);
      for (var cursor : group.rotation.cursors()) {
        if (!cursor.isGone()) {
          // Partitions without a cursor yet take turns too, so save its place among those.
          identify(begin(out, Entry.READY_CURSOR), cursor)
              .number(FilledPartitions.countAhead(filled, cursor))
              .flag(group.rotation.isChosen(cursor));
        }
      }
    }
    // Cursors are saved in wakeup order, so a load makes overdue ones ready in that order.
    withDetails.sort(
        Comparator.<GroupCursor>comparingLong(cursor -> cursor.times().wakeMicros())
            .thenComparingLong(cursor -> cursor.partition.id));
    begin(out, Entry.END)
        .number(queue.served())
        .each(withDetails, cursor -> cursor.stored().save(identify(out, cursor)));
    rows.savedQueues.add(new SavedQueueRow(queue.id, out.toBytes()));
  }

  private static StateOutput begin(StateOutput out, Entry entry) {
    return out.number(ENTRIES.indexOf(entry));
  }

  private static StateOutput identify(StateOutput out, GroupCursor cursor) {
    return out.number(cursor.partition.id).number(cursor.group.id);
  }

  /** Begins to read a state; null for one of another format. */
  static SavedQueue open(long queueId, byte[] state) {
    var in = new StateInput(state);
    long format = in.number();
    return format == FORMAT
            || format == FORMAT_WITHOUT_CLAIMS
            || format == FORMAT_WITHOUT_RETURNED
            || format == FORMAT_WITHOUT_ROTATION
        ? new SavedQueue(queueId, in.numbers(), in, format != FORMAT_WITHOUT_ROTATION)
        : null;
  }

  /** Restores one more entry, once the queue's objects exist; false when none is left. */
  boolean restoreNext(Queue queue, Map<Long, Group> groups, Cursors cursors) {
    var entry = ENTRIES.get(in.integer());
    switch (entry) {
      case PARTITION -> {
        var partition = partition(queue);
        partition.restore(in);
        Appointment.setWaiting(partition, in.flag());
      }
      case GROUP -> restoreGroup(groups.get(in.number()));
      case UNWRITTEN_CURSOR -> {
        var partition = partition(queue);
        cursors.add(groups.get(in.number()), partition, in.number());
      }
      case READY_CURSOR -> {
        var cursor = cursor(queue, groups);
        cursor.group.rotation.restore(cursor, in.number(), in.flag());
      }
      case END -> queue.servedAs(in.number());
    }
    return entry != Entry.END;
  }

  private void restoreGroup(Group group) {
    group.restore(in);
    if (hasRotation) {
      group.rotation.restore(in);
    } else {
      skipPositionByWriteTimeAndName();
    }
  }

  private void skipPositionByWriteTimeAndName() {
    var _ = in.number();
    var _ = in.text();
  }

  /** Restores leases, suspensions and open messages, once the cursors have loaded their rows. */
  void restoreCursors(Queue queue, Map<Long, Group> groups) {
    in.each(() -> cursor(queue, groups).stored().restore(in));
  }

  private Partition partition(Queue queue) {
    return queue.partitionsById.get(in.number());
  }

  private GroupCursor cursor(Queue queue, Map<Long, Group> groups) {
    return partition(queue).cursor(groups.get(in.number()));
  }
}

package dev.queencell.broker.writer.queue;

import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.stream.Stream;

/**
 * A linked list of a queue's non-empty partitions in memory, in the order in which they got their
 * first message. It lets a consumer group find messages without a cursor on each partition.
 *
 * <p>A group that {@linkplain Group#subscribes subscribes} and has no cursor on a partition is at
 * that partition's beginning, in memory as in the database. A listed partition is then
 * <em>unread</em> by the group. Each group keeps only the number of its unread partitions, and a
 * pointer to the first, which moves forward.
 */
public final class FilledPartitions {

  /** The links that the list keeps in each partition, where they need no object of their own. */
  public abstract static class Entry {
    long filledAs; // The value of fills when the partition joined the list, from 1; 0 outside.

    Partition filledBefore;
    Partition filledAfter;

    Entry() {}
  }

  private Partition first;
  private Partition last;

  /** How many partitions have ever joined. A cursor notes this count when it becomes ready. */
  long fills;

  private final List<Group> subscribers = new ArrayList<>(1);

  /** Appends a partition that has got sealed messages; unlists one that is emptied or detached. */
  public void relist(Partition partition) {
    boolean isFilled = !partition.isDetached() && partition.firstOffset < partition.sealedEnd();
    boolean isListed = partition.isFilled();
    if (isFilled == isListed) {
      return;
    }
    for (var group : subscribers) {
      if (partition.cursor(group) == null) {
        if (isFilled) {
          addUnread(group, partition);
        } else {
          removeUnread(group, partition);
        }
      }
    }
    if (isFilled) {
      partition.filledAs = ++fills;
      link(last, partition);
      link(partition, null);
    } else {
      link(partition.filledBefore, partition.filledAfter);
      partition.filledAs = 0;
      partition.filledBefore = null;
      partition.filledAfter = null;
    }
  }

  /** Null stands for an end of the list. */
  private void link(Partition before, Partition after) {
    if (before == null) {
      first = after;
    } else {
      before.filledAfter = after;
    }
    if (after == null) {
      last = before;
    } else {
      after.filledBefore = before;
    }
  }

  /** The groups of the queue that subscribe. The others read only where they have a cursor. */
  public List<Group> subscribers() {
    return subscribers;
  }

  public void subscribe(Group group) {
    subscribers.add(group);
    recountUnread(group);
  }

  void unsubscribe(Group group) {
    subscribers.remove(group);
    group.unread = 0;
    group.firstUnread = null;
  }

  /** Finds the unread partitions of a subscribing group anew, after it has lost cursors. */
  public void recountUnread(Group group) {
    group.unread = 0;
    for (var partition = first; partition != null; partition = partition.filledAfter) {
      if (partition.cursor(group) == null) {
        addUnread(group, partition);
      }
    }
    group.firstUnread = group.unread == 0 ? null : group.firstUnread;
  }

  private static void addUnread(Group group, Partition partition) {
    if (group.unread++ == 0) {
      group.firstUnread = partition;
    }
  }

  /** Notes that a listed partition is unread no more: it has a cursor now, or leaves the list. */
  static void removeUnread(Group group, Partition partition) {
    if (--group.unread == 0) {
      group.firstUnread = null;
    } else if (partition.equals(group.firstUnread)) {
      do {
        group.firstUnread = group.firstUnread.filledAfter; // Never null, since unread is above 0.
      } while (group.firstUnread.cursor(group) != null);
    }
  }

  /** The listed partitions; a copy. */
  public List<Partition> inOrder() {
    return Stream.iterate(first, Objects::nonNull, partition -> partition.filledAfter).toList();
  }

  /** How many of the partitions {@link #inOrder} were listed before a cursor became ready. */
  public static int countAhead(List<Partition> inOrder, GroupCursor ready) {
    int low = 0;
    int high = inOrder.size();
    while (low < high) {
      int middle = (low + high) >>> 1;
      if (ready.isBehind(inOrder.get(middle).filledAs)) {
        low = middle + 1;
      } else {
        high = middle;
      }
    }
    return low;
  }
}

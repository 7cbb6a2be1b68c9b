package dev.queencell.broker.writer.delivery;

import dev.queencell.broker.store.PagedRows.Position;
import dev.queencell.broker.writer.state.Group;
import dev.queencell.broker.writer.state.GroupCursor;
import dev.queencell.broker.writer.state.Partition;
import java.util.ArrayList;
import java.util.Comparator;

/**
 * Has a group replay idle partitions in the order of their last writes. The pager reads paged-out
 * partitions in that order, so an idle partition in memory stays out of the group's ready list
 * until the pager has passed it. A partition with work never waits for a replay, because it counts
 * against the plan's cap.
 */
public record ReplayOrder(Cursors cursors, Group group) {

  /**
   * Sorts the idle partitions after a seek or subscription, if the queue is large enough to page.
   */
  public void restart() {
    if (group.queue.idle.mayPageOut()) {
      rewind(Position.START);
      advance(pagerPosition());
    }
  }

  /** Brings the ready list up to date with the pager's position. */
  public void update() {
    var reached = pagerPosition();
    if (!reached.equals(group.replayedUpTo) && !group.seeding) {
      rewind(reached);
      advance(reached);
    }
  }

  /** Gives an unread partition a cursor if the replay has not reached it, so that pops skip it. */
  public void addCursorIfAhead(Partition partition) {
    if (group.isAheadOfReplay(partition) && group.queue.charge.admitsSpareCursors()) {
      var _ = cursors.need(partition, group.name);
    }
  }

  /** While memory allows no further page, the group may take all partitions in memory. */
  private Position pagerPosition() {
    var after = group.queue.pagedOut.replayAfter(group);
    return after.isEnd() || group.queue.idle.admitsPage() ? after : Position.END;
  }

  private void rewind(Position reached) {
    if (reached.compareTo(group.replayedUpTo) < 0) {
      group.replayedUpTo = reached;
      group.ready.forEach(cursor -> cursor.inReady &= !cursor.awaitsReplay());
      group.ready.removeIf(cursor -> !cursor.inReady);
    }
  }

  private void advance(Position reached) {
    var passed = new ArrayList<GroupCursor>();
    for (var partition : group.queue.partitions.values()) {
      if (group.isAheadOfReplay(partition) && partition.pendingFor(group) > 0) {
        addCursorIfAhead(partition);
        if (!partition.isAfter(reached) && partition.cursor(group) != null) {
          passed.add(partition.cursor(group));
        }
      }
    }
    group.replayedUpTo = reached;
    passed.sort(Comparator.comparing(cursor -> cursor.partition.position()));
    passed.forEach(GroupCursor::markReady);
  }
}

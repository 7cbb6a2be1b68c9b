package dev.queencell.broker.writer.delivery;

import static dev.queencell.broker.storage.DeliveryMode.ORDERED;
import static dev.queencell.broker.storage.DeliveryMode.SHARED;
import static dev.queencell.broker.storage.DeliveryMode.SPAN;

import dev.queencell.broker.engine.PopRequest;
import dev.queencell.broker.engine.rule.OptionsJson;
import dev.queencell.broker.storage.DeliveryMode;
import dev.queencell.broker.storage.QueueOptions;
import dev.queencell.broker.writer.queue.Group;
import dev.queencell.broker.writer.queue.GroupCursor;
import dev.queencell.broker.writer.queue.Queue;
import dev.queencell.broker.writer.queue.QueueDirectory;
import java.util.HashMap;

/**
 * Changes the delivery mode of consumer groups. {@link QueueOptions#deliveryFor} decides which mode
 * a group has.
 *
 * <p>A cursor without a lease and without open messages is only a position, which means the same in
 * every mode. So a group's mode changes only while that holds for its cursors, or if it only gives
 * up order. No finished message comes again, and no waiting one is skipped.
 *
 * <p>The two ways of delivery give the columns of a cursor's row different meanings. The commit
 * that stores the new mode therefore rewrites the cursors in memory, and a paged-out one is
 * converted when it is next read. Counts of failures begin anew.
 */
public record ModeChanges(QueueDirectory directory, Cursors cursors) {
  /**
   * A pop's group, created if need be. Its first pop fixes its own mode.
   *
   * <p>Deleting a queue's last group leaves its waiting messages to the next group, by a dated note
   * in the queue. If that deletion was abandoned, the note is cleared (time 0): this group still
   * pops, and so completes those messages itself.
   */
  public Group groupOf(Queue queue, PopRequest.Subscriber pop) {
    var group = queue.groups.get(pop.group());
    if (group == null || !group.hasPopped()) {
      group = directory.group(queue, pop.group());
      if (pop.choosesJobs() && !pop.conflation()) {
        chooseJobs(group);
      }
    }
    if (group.isDeletionAbandoned()) {
      directory.orphan(queue, /* atMicros= */ 0);
    }
    return group;
  }

  /**
   * Makes a group without leases "jobs", unless its queue has a mode. The larger cursors may
   * overdraw the tenant's memory, since a consumer must always get in.
   */
  public void chooseJobs(Group group) {
    if (!group.queue.options().hasMode() && group.delivery() == SPAN) {
      group.chooseJobs();
      follow(group, SPAN);
    }
  }

  /** Makes a queue "jobs" that has no mode, and whose groups have only sought. */
  public void chooseJobs(Queue queue) {
    change(queue, queue.namespace(), queue.task(), OptionsJson.ofJobs(queue.options()));
  }

  /** Whether other options would give a group another mode. */
  public static boolean affects(QueueOptions next, Group group) {
    return group.deliveryUnder(next) != group.delivery();
  }

  /** Why a group can't take the mode of other options now, and what to do; null when it can. */
  public static String obstacle(Group group, QueueOptions changed) {
    var queue = group.queue;
    var next = group.deliveryUnder(changed);
    boolean isSpan = group.delivery() == SPAN;
    boolean dropsOrder = next == SHARED || group.delivery() == ORDERED;
    if (queue.partitionCount() == 0 || (dropsOrder && !isSpan && next != SPAN)) {
      return null; // Without partitions it has no cursors, even while its subscription is placed.
    }
    if (isSpan && holdsSpan(group)) {
      return "has a message that is leased or waits for a retry; stop the consumers, and try again"
          + " when their leases and retry delays have ended";
    }
    if (!isSpan && needsDraining(group, next)) {
      return "has unfinished messages, perhaps delayed ones; stop the producers, and try again when"
          + " it has drained the queue";
    }
    boolean isBusy =
        queue.activity.hasWalkUnderWay()
            || (!isSpan && queue.pagedOut().hasOutdatedRows())
            || group.readsUnderWay() > 0
            || group.isBeingDeleted();
    return isBusy ? "waits for a pop, a seek or a deletion that is under way; try again" : null;
  }

  /** Paged-out partitions have no leases, and their totals don't tell a retry from a delay. */
  private static boolean holdsSpan(Group group) {
    var paged = group.queue.pagedOut();
    return (paged.hasDelayedBacklog(group) && paged.totals().backlogOf(group).messages() > 0)
        || group.cursors().stream()
            .anyMatch(cursor -> cursor.leasedCount() > 0 || cursor.suspension().awaitsRetry());
  }

  private static boolean needsDraining(Group group, DeliveryMode next) {
    var paged = group.queue.pagedOut();
    var all = group.cursors();
    boolean hasRead =
        paged.hasConsumed(group) || all.stream().anyMatch(one -> one.status().passedByPops() >= 0);
    boolean hasBacklog =
        group.unreadPartitions() > 0
            || paged.totals().backlogOf(group).messages() > 0
            || all.stream().anyMatch(GroupCursor::hasPending);
    // A delayed job is set aside before any pop, and stays so where its partition keeps no order.
    return (hasRead && hasBacklog)
        || paged.hasDeferred(group)
        || all.stream()
            .anyMatch(one -> one.openCount() > 0 && next.keepsOrderIn(one.partition.name));
  }

  /**
   * Gives a queue other settings, whose mode has no {@link #obstacle}. The caller has the cursors
   * {@linkplain GroupCursor#reconsider reconsider} them.
   */
  public void change(Queue queue, String namespace, String task, QueueOptions options) {
    var before = new HashMap<Group, DeliveryMode>();
    queue.groups.values().forEach(group -> before.put(group, group.delivery()));
    queue.change(namespace, task, options);
    directory.write(queue);
    queue.groups.values().forEach(group -> follow(group, before.get(group)));
  }

  /** Brings a group's cursors and pops in line with its mode, if that was another before. */
  private void follow(Group group, DeliveryMode before) {
    if (group.delivery() == before) {
      return;
    }
    if (group.delivery() == SPAN || before == SPAN) {
      group.queue.pagedOut().convert(group);
      group.cursors().forEach(cursors::convert);
    }
    group.queue.partitions.values().forEach(partition -> cursors.addIfNeeded(group, partition));
    group.cursors().forEach(GroupCursor::reconsider);
    group.consumers.wakeAllPops();
  }
}

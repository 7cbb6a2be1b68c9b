package dev.queencell.broker.writer.delivery;

import dev.queencell.broker.engine.PopRequest;
import dev.queencell.broker.engine.rule.OptionsJson;
import dev.queencell.broker.storage.QueueOptions;
import dev.queencell.broker.writer.queue.Group;
import dev.queencell.broker.writer.queue.GroupCursor;
import dev.queencell.broker.writer.queue.Queue;
import dev.queencell.broker.writer.queue.QueueDirectory;

/**
 * Changes a queue's delivery mode, on the choice of its first consumer or on a declaration.
 *
 * <p>A cursor without a lease and without open messages is only a position, which means the same in
 * every mode. So a mode changes only while that holds for each cursor that the change concerns, and
 * no finished message comes again, and no waiting one is skipped. Counts of failures begin anew.
 *
 * <p>The two ways of delivery give the columns of a cursor's row different meanings. The commit
 * that stores the new mode therefore rewrites the cursors in memory, and a paged-out one is
 * converted when it is next read.
 */
public record ModeChanges(QueueDirectory directory, Cursors cursors) {
  /**
   * Records the mode that a queue's first pop chooses; later pops choose nothing. The larger
   * cursors of jobs may overdraw the tenant's memory, since a first consumer must always get in.
   */
  public void choose(Queue queue, PopRequest.Subscriber first) {
    var options = queue.options();
    if (options.chosenDelivery() != null) {
      return;
    }
    var jobs = OptionsJson.choosing(options, QueueOptions.DELIVERY_JOBS);
    if (first.choosesJobs()
        && !first.conflation()
        && options.mayBecomeJobs()
        && obstacle(queue, jobs) == null) {
      change(queue, queue.namespace(), queue.task(), jobs);
      queue.groups.values().forEach(group -> group.cursors().forEach(GroupCursor::reconsider));
    } else {
      directory.storeOptions(queue, OptionsJson.choosing(options, QueueOptions.DELIVERY_SPAN));
    }
  }

  /** Why a queue can't take the mode of other options now, and what to do; null when it can. */
  public String obstacle(Queue queue, QueueOptions next) {
    if (queue.partitionCount() == 0) {
      return null; // Its groups have no cursors, even while a subscription is being placed.
    }
    var groups = queue.groups.values();
    if (queue.options().leasesSpans()) {
      if (groups.stream().anyMatch(ModeChanges::holdsSpan)) {
        return "a message is leased or waits for a retry; stop the consumers, and try again when"
            + " their leases and retry delays have ended";
      }
    } else if (groups.stream().anyMatch(group -> needsDraining(group, next))) {
      return "a consumer group has unfinished messages, perhaps delayed ones; stop the producers,"
          + " and try again when each group has drained the queue";
    }
    boolean isBusy =
        queue.activity.hasWalkUnderWay()
            || (!groups.isEmpty() && queue.pagedOut().hasOpenRows())
            || groups.stream()
                .anyMatch(group -> group.readsUnderWay() > 0 || group.isBeingDeleted());
    return isBusy ? "a pop, a seek or a group's deletion is under way; try again" : null;
  }

  /** Paged-out partitions have no leases, and their totals don't tell a retry from a delay. */
  private static boolean holdsSpan(Group group) {
    var paged = group.queue.pagedOut();
    return (paged.hasDelayedBacklog(group) && paged.totals().backlogOf(group).messages() > 0)
        || group.cursors().stream()
            .anyMatch(cursor -> cursor.leasedCount() > 0 || cursor.suspension().awaitsRetry());
  }

  private static boolean needsDraining(Group group, QueueOptions next) {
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
    var before = queue.options();
    queue.change(namespace, task, options);
    directory.write(queue);
    if (options.delivery().equals(before.delivery())) {
      return;
    }
    for (var group : queue.groups.values()) {
      if (options.leasesSpans() != before.leasesSpans()) {
        group.cursors().forEach(cursors::convert);
      }
      queue.partitions.values().forEach(partition -> cursors.addIfNeeded(group, partition));
      group.consumers.wakeAllPops();
    }
  }
}

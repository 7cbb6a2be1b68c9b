package dev.queencell.broker.writer.admin;

import static dev.queencell.broker.storage.DeliveryMode.SPAN;

import dev.queencell.broker.engine.GroupCommands.CursorKey;
import dev.queencell.broker.engine.GroupCommands.Outcome;
import dev.queencell.broker.storage.Segment;
import dev.queencell.broker.writer.ack.RecentErrors;
import dev.queencell.broker.writer.delivery.Cursors;
import dev.queencell.broker.writer.delivery.DeadLetterFiling;
import dev.queencell.broker.writer.delivery.Handover;
import dev.queencell.broker.writer.delivery.Subscriptions;
import dev.queencell.broker.writer.inbox.WriterCommand;
import dev.queencell.broker.writer.paging.PagedQueue;
import dev.queencell.broker.writer.paging.PartitionWalk;
import dev.queencell.broker.writer.pop.ParkedPops;
import dev.queencell.broker.writer.queue.Group;
import dev.queencell.broker.writer.queue.GroupCursor;
import dev.queencell.broker.writer.queue.GrowthLimits;
import dev.queencell.broker.writer.queue.OpenCommit;
import dev.queencell.broker.writer.queue.QueueDirectory;
import dev.queencell.broker.writer.queue.Seek;
import dev.queencell.broker.writer.retention.RetentionSchedule;
import java.time.Instant;
import java.util.List;
import java.util.Map;
import java.util.OptionalInt;
import java.util.UUID;

/**
 * Applies management requests to consumer groups: seeks and deletes them, ends their leases, and
 * dead-letters a stuck message. An action that names the offset or lease that the user saw never
 * hits the next message or consumer, even if the request is repeated or late.
 *
 * <p>A seek goes to a time or to the end, and is a <em>seek back</em> if it moves any cursor back.
 * It may cover millions of partitions, so {@code Seeks} runs it in steps. The paged-out ones get it
 * from {@code movePagedOut}. In the others, a <em>sweep</em> deletes the waiting messages that it
 * ends, and {@code move} sets the cursors.
 *
 * <p>The {@link Handover} backfills after a seek to a time, and requeues before a deletion.
 */
public record GroupAdmin(
    QueueDirectory directory,
    GrowthLimits growth,
    Cursors cursors,
    Subscriptions subscriptions,
    Handover handover,
    ParkedPops parked,
    RecentErrors errors,
    DeadLetterFiling deadLetters,
    RetentionSchedule retention) {
  /**
   * Dead-letters a group's next message, an open one, or any pending one of a group that gets only
   * the newest; any other is {@code NOT_FIRST}. It may need three reads: of the message's state
   * ({@code loads}), its content ({@code reads}) and an SQS dead-letter queue ({@code
   * looksUpRedriveQueue}). Each returns true if it has started one; the command then calls this
   * again, with the same {@code lookup}.
   */
  public void deadLetter(
      CursorKey key,
      long offset,
      String cause,
      DeadLetterFiling.Lookup lookup,
      WriterCommand<Outcome> command) {
    var cursor = find(key);
    if (cursor == null) {
      command.finish(Outcome.NO_CURSOR);
    } else if (!cursor.status().mayGiveUp(offset) || offset >= cursor.partition.nextOffset()) {
      command.finish(Outcome.NOT_FIRST);
    } else if (deadLetters.isOverQuota(cursor)) {
      command.finish(Outcome.OVER_QUOTA);
    } else if (!cursors.leasingOf(cursor).loads(cursor, offset, command::resume)
        && !deadLetters.reads(lookup, cursor, offset, command::resume)
        && !deadLetters.looksUpRedriveQueue(
            cursor, DeadLetterFiling.policyOf(cursor), command::resume)) {
      if (lookup.holds(offset)) { // Else retention has deleted the message meanwhile.
        giveUp(cursor, lookup.segment(), offset, cause);
      }
      command.finish(lookup.holds(offset) ? Outcome.DONE : Outcome.NOT_FIRST);
    }
  }

  private void giveUp(GroupCursor cursor, Segment segment, long offset, String cause) {
    var lastReported = errors.of(cursor, offset);
    var error =
        lastReported != null && lastReported.offset() == offset
            ? cause + ": " + lastReported.text()
            : cause;
    deadLetters.file(cursor, segment, offset, error, cursor.status().failuresOf(offset));
    cursors.leasingOf(cursor).giveUp(cursor, offset);
  }

  public Outcome endLease(CursorKey key, UUID leaseId) {
    var cursor = find(key);
    if (cursor == null) {
      return Outcome.NO_CURSOR;
    }
    return cursors.leasingOf(cursor).endLease(cursor, leaseId) ? Outcome.DONE : Outcome.NOT_LEASED;
  }

  /** Null if the group does not read the partition; creates a subscriber's missing cursor. */
  private GroupCursor find(CursorKey key) {
    var partition = directory.find(key.tenant(), key.queue(), key.partition());
    return partition == null ? null : cursors.findOrAddCursor(partition, key.group());
  }

  /** Changes the start time of a group's subscriptions, and returns their number. */
  public int resubscribe(UUID tenant, String name, Instant from) {
    var subscribed = directory.groupsOf(tenant, name).filter(Group::isRegistered).toList();
    subscribed.forEach(group -> subscriptions.resubscribe(group, from));
    return subscribed.size();
  }

  /** A tenant's groups of a name: on one queue, or for null on all. */
  public List<Group> named(UUID tenant, String name, String queue) {
    return directory
        .groupsOf(tenant, name)
        .filter(group -> queue == null || group.queue.key.name().equals(queue))
        .toList();
  }

  /**
   * Deletes a group on a queue, or for null on all, and counts the partitions that it was reading.
   * Empty, with nothing deleted, while a requeue must come first. Without {@code deleteMetadata}
   * its subscription stays, and decides where it starts anew.
   */
  public OptionalInt delete(UUID tenant, String name, String queue, boolean deleteMetadata) {
    var groups = beginDeletion(tenant, name, queue, deleteMetadata);
    return groups.stream().anyMatch(handover::needsRequeue)
        ? OptionalInt.empty()
        : OptionalInt.of(groups.stream().mapToInt(group -> delete(group, deleteMetadata)).sum());
  }

  /**
   * Returns the groups to delete. The waiting messages of a queue's last group must not be lost, so
   * the queue records a time ({@code orphan}) from which its next group inherits them.
   */
  public List<Group> beginDeletion(UUID tenant, String name, String queue, boolean deleteMetadata) {
    var groups = named(tenant, name, queue);
    if (deleteMetadata) {
      // This comes before a requeue, so that the next group gets its messages also after a crash.
      // A group that has not inherited everything yet leaves the recorded time as it is.
      groups.stream()
          .filter(group -> group.queue.groups.size() == 1 && !group.isInheriting())
          .forEach(last -> directory.orphan(last.queue, handover.orphanedAtMicros(last)));
    }
    return groups;
  }

  /** After a seek by time: gives a group the messages since then that only other groups hold. */
  public void backfill(CursorKey key, long sinceMicros, Runnable then) {
    named(key.tenant(), key.group(), key.queue()).stream()
        .findAny()
        .ifPresentOrElse(
            group -> handover.backfill(group, key.partition(), sinceMicros, then), then);
  }

  /**
   * Records a seek, which a queue's paged-out partitions get when they are next read. The caller
   * has checked that the plan allows the group. It retries on false: a group has only so many
   * records, and each stays until the messages that it ends are deleted. A seek to the end replaces
   * all.
   */
  public boolean movePagedOut(CursorKey key, Seek seek) {
    var queue = directory.find(key.tenant(), key.queue());
    if (queue == null) {
      return true;
    }
    growth.requireMemory(key.tenant(), queue.charge.ofCursors(key.group(), 0));
    var group = directory.soughtGroup(queue, key.group());
    group.noteSeek(key.partition(), seek);
    if (seek.isByTime() && PagedQueue.of(queue).awaitsCleanup(group)) {
      return false;
    }
    PagedQueue.of(queue).seek(group, seek.sinceMicros(), neverSkips(seek, group));
    PartitionWalk.noteSeek(group, /* partition= */ null, seek);
    errors.forget(group, id -> !queue.partitionsById.containsKey(id));
    queue.size.recountSoon();
    return true;
  }

  /** Whether no cursor may move forward: a seek back drops no work, unless leases cover ranges. */
  private static boolean neverSkips(Seek seek, Group group) {
    return seek.back() && group.delivery() != SPAN;
  }

  /** Makes pops begin at the oldest partitions again, after the seek of a whole queue. */
  public void restartLap(CursorKey key) {
    named(key.tenant(), key.group(), key.queue())
        .forEach(group -> group.rotation.restartAtOldest());
  }

  /** The progress of one step of a seek: the partitions processed, and how many of them existed. */
  public record Moved(int taken, int found) {}

  /**
   * One step of a seek: moves a group's cursors, at least one, until they have had as many open
   * messages as one commit may end. {@code starts} has partition ids, each with the next offset to
   * deliver. The key's partition is null for a whole queue. Null if the plan allows no new group.
   */
  public Moved move(CursorKey key, List<Map.Entry<Long, Long>> starts, Seek seek, int groupsMax) {
    var queue = directory.find(key.tenant(), key.queue());
    if (!growth.admitsGroup(key.tenant(), queue, key.group(), groupsMax)) {
      return null;
    }
    if (queue != null) {
      long missingCursors =
          starts.stream()
              .map(start -> queue.partitionsById.get(start.getKey()))
              .filter(partition -> partition != null && partition.cursor(key.group()) == null)
              .count();
      growth.requireMemory(key.tenant(), queue.charge.ofCursors(key.group(), missingCursors));
    }
    int moved = 0;
    int taken = 0;
    for (int openMessages = 0;
        taken < starts.size() && openMessages < OpenCommit.OPEN_MESSAGES_MAX;
        taken++) {
      var start = starts.get(taken);
      var partition = queue == null ? null : queue.partitionsById.get(start.getKey());
      if (partition != null) {
        var group = directory.soughtGroup(queue, key.group());
        group.noteSeek(key.partition(), seek);
        var cursor = partition.cursor(group);
        long committed = start.getValue() - 1;
        PartitionWalk.noteSeek(group, partition, seek);
        if (!seek.back()) {
          // The sweep may have stopped the group from setting delayed messages aside, which would
          // carry a cursor forward again. After a seek back, that pause ends only by its timeout.
          group.resumeDeferrals();
        }
        openMessages += cursor == null ? 0 : cursor.openCount();
        // A subscriber without a cursor reads the partition from its beginning, so it needs one
        // only to skip messages, or while a new subscription (seeding) may start it elsewhere.
        boolean staysAtBeginning =
            cursor == null
                && group.subscribes()
                && (neverSkips(seek, group)
                    || (committed < partition.firstOffset() && !group.isSeeding()));
        if (!staysAtBeginning) {
          var placed = cursor == null ? cursors.add(group, partition, committed) : cursor;
          errors.forget(placed);
          if (key.partition() == null) {
            // A seek of the whole queue must not postpone the cleanup of unused partitions.
            partition.withoutUse(() -> cursors.move(placed, committed, seek));
          } else {
            cursors.move(placed, committed, seek);
          }
        }
        moved++;
      }
    }
    return new Moved(taken, moved);
  }

  private int delete(Group group, boolean deleteMetadata) {
    parked.endEmpty(group);
    int deleted = (int) group.queue.pagedOut().totals().readBy(group).partitions();
    for (var partition : group.queue.partitions.values()) {
      var cursor = partition.cursor(group);
      if (cursor != null) {
        cursor.discard();
        partition.removeCursor(cursor);
      }
      // What only this group had not completed is wanted by nobody.
      retention.lostReader(partition);
      deleted += cursor != null || group.subscribes() ? 1 : 0;
    }
    group.rotation.clear();
    directory.remove(group);
    group.queue.activity.groupRemoved();
    group.queue.size.recountSoon();
    if (!deleteMetadata && group.isRegistered()) {
      directory.recreateWithSubscription(group);
    }
    // A queue that was only popped, and never pushed to or configured, goes with its last group.
    if (group.queue.awaited() && group.queue.groups.isEmpty()) {
      directory.remove(group.queue);
    }
    return deleted;
  }
}

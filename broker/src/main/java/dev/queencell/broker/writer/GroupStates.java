package dev.queencell.broker.writer;

import static dev.queencell.broker.writer.QueueTasks.instant;

import dev.queencell.broker.engine.GroupCommands.QueueBacklog;
import dev.queencell.broker.engine.GroupState;
import dev.queencell.broker.engine.PartitionId;
import dev.queencell.broker.rule.Visibility;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Collection;
import java.util.Comparator;
import java.util.List;
import java.util.Objects;

/**
 * Copies groups and their backlogs out of the writer's memory, as values for other threads. Used by
 * the writer's thread.
 */
record GroupStates(Writer writer) {

  /** A step ends with the queue that brings it to so many cursors. */
  private static final int CURSORS_PER_STEP = 2_000;

  /** The cursors by which a group is judged: those with the most deliveries of their message. */
  private static final int CURSORS_JUDGED_MAX = 8;

  /** A group with some of its cursors. */
  GroupState of(Group group, Collection<GroupCursor> cursors) {
    var subscription =
        group.registered
            ? new GroupState.Subscription(
                group.mode, instant(group.subscribedFromMicros), instant(group.createdAtMicros))
            : null;
    return new GroupState(
        group.name,
        group.queue.key.name(),
        group.conflation,
        group.queue.options,
        instant(writer.commit.createdAtMicros()),
        subscription,
        group.waiting().size() + writer.consumers.discovery.waitingFor(group),
        group.lastPopMicros == 0 ? null : instant(group.lastPopMicros),
        group.lastAckMicros == 0 ? null : instant(group.lastAckMicros),
        cursors.stream().map(this::of).toList());
  }

  private GroupState.Cursor of(GroupCursor cursor) {
    var partition = cursor.partition;
    var head = cursor.head();
    long completed = cursor.passed() + 1 - cursor.openCount();
    return new GroupState.Cursor(
        partition.name,
        new PartitionId(partition.queue.id, partition.id),
        cursor.pending(),
        cursor.firstPending(),
        dueAt(cursor, head),
        completed,
        cursor.wasDelivered() && completed > 0,
        new GroupState.Open(
            cursor.openCount(), cursor.processing(), cursor.waitingCount(), nextDueAt(cursor)),
        head.leaseId() != null || cursor.hasPending()
            ? delivery(cursor, head)
            : GroupState.Delivery.NONE,
        cursor instanceof MessageCursor messages ? oldest(messages) : null);
  }

  private GroupState.Oldest oldest(MessageCursor cursor) {
    var message = cursor.oldestBesideFirst();
    return message == null
        ? null
        : new GroupState.Oldest(
            message.offset,
            instant(message.sinceMicros(false)),
            delivery(cursor, cursor.head(message)));
  }

  private static Instant dueAt(GroupCursor cursor, GroupCursor.Head head) {
    long known = cursor.firstDueMicros();
    if (known != 0) {
      return instant(known);
    }
    long first = cursor.firstPending();
    var cached = cachedDueAt(cursor, first);
    // Only a straggler has outlived its segment.
    return cached == null && first < cursor.partition.firstOffset
        ? instant(head.sinceMicros())
        : cached;
  }

  /** When the next message that no consumer has is due, as far as memory knows. */
  private static Instant nextDueAt(GroupCursor cursor) {
    var ofNew = cachedDueAt(cursor, cursor.nextWanted());
    if (cursor instanceof MessageCursor messages && messages.dueDeferredCount() > 0) {
      var ofDeferred = instant(messages.deferred().first().dueAtMicros());
      return ofNew == null || ofDeferred.isBefore(ofNew) ? ofDeferred : ofNew;
    }
    return ofNew;
  }

  private static Instant cachedDueAt(GroupCursor cursor, long offset) {
    var partition = cursor.partition;
    var cached =
        cursor.hasPending() && offset < partition.nextOffset ? partition.cachedAt(offset) : null;
    return cached == null
        ? null
        : instant(Visibility.dueMicros(cached, offset, partition.queue.options));
  }

  private GroupState.Delivery delivery(GroupCursor cursor, GroupCursor.Head head) {
    var now = writer.clock.instant();
    boolean tried = head.attempts() > 0 || head.failures() > 0;
    var failure = tried ? writer.delivery.errors.of(cursor) : null;
    return new GroupState.Delivery(
        head.leaseId(),
        head.leaseId() == null ? null : now.plusNanos(head.leaseLeftNanos()),
        head.holder(),
        head.attempts(),
        head.failures(),
        head.retryInNanos() == 0 ? null : now.plusNanos(head.retryInNanos()),
        cursor.isGathering(),
        head.limited(),
        failure == null
            ? null
            : new GroupState.Failure(failure.offset(), failure.text(), failure.atMicros()));
  }

  /** The cursors of a group, one for each partition that it reads. */
  static List<GroupCursor> cursors(Group group) {
    return group.queue.partitions.values().stream()
        .map(partition -> partition.cursor(group))
        .filter(Objects::nonNull)
        .toList();
  }

  /** The backlogs of the first queues of a list, one for each; a deleted queue has none. */
  List<QueueBacklog> step(List<Queue> queues) {
    var backlogs = new ArrayList<QueueBacklog>();
    for (long cursors = 0; cursors < CURSORS_PER_STEP && backlogs.size() < queues.size(); ) {
      var queue = queues.get(backlogs.size());
      boolean deleted = writer.queues.find(queue.id) == null;
      backlogs.add(
          deleted ? new QueueBacklog(queue.key.tenant(), 0, 0, List.of()) : backlog(queue));
      cursors += 1 + (long) queue.partitions.size() * Math.max(1, queue.groups.size());
    }
    return backlogs;
  }

  private QueueBacklog backlog(Queue queue) {
    var view = QueueTasks.view(queue, null, false);
    List<GroupState> groups =
        view.pending() == 0
            ? List.of()
            : queue.groups.values().stream().map(group -> of(group, judged(group))).toList();
    return new QueueBacklog(queue.key.tenant(), view.pending(), view.deadLetters(), groups);
  }

  private List<GroupCursor> judged(Group group) {
    return cursors(group).stream()
        .filter(GroupCursor::hasPending)
        .sorted(Comparator.comparingInt(cursor -> -cursor.head().attempts()))
        .limit(CURSORS_JUDGED_MAX)
        .toList();
  }
}

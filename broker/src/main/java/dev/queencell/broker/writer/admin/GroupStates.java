package dev.queencell.broker.writer.admin;

import dev.queencell.broker.engine.GroupCommands.QueueBacklog;
import dev.queencell.broker.engine.GroupState;
import dev.queencell.broker.engine.PartitionId;
import dev.queencell.broker.engine.rule.Visibility;
import dev.queencell.broker.writer.ack.RecentErrors;
import dev.queencell.broker.writer.clock.WriterClock;
import dev.queencell.broker.writer.delivery.Cursors;
import dev.queencell.broker.writer.pop.DiscoveryPops;
import dev.queencell.broker.writer.queue.CursorStatus;
import dev.queencell.broker.writer.queue.Group;
import dev.queencell.broker.writer.queue.GroupCursor;
import dev.queencell.broker.writer.queue.OpenCommit;
import dev.queencell.broker.writer.queue.Partition;
import dev.queencell.broker.writer.queue.Queue;
import dev.queencell.broker.writer.queue.QueueDirectory;
import dev.queencell.broker.writer.queue.QueueTotals;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Collection;
import java.util.Comparator;
import java.util.List;
import java.util.Objects;
import java.util.UUID;

/**
 * Copies the state of consumer groups into immutable snapshots, from which other threads build the
 * lists of groups, the metrics and the overview. A group may have millions of cursors, so a
 * snapshot lists only some. It has totals for the <em>unlisted</em> ones that are only in the
 * database, and, if a {@code Detail} was asked for, for the unlisted ones in memory too.
 *
 * <p>A cursor's <em>head</em> is the message whose age is the group's lag: the first uncompleted
 * one, or in an unordered queue the oldest that is due, or else the next to be. Nothing here reads
 * the database, so a due time that is not in memory is null.
 */
public record GroupStates(
    WriterClock clock,
    OpenCommit commit,
    QueueDirectory directory,
    Cursors cursors,
    DiscoveryPops discovery,
    RecentErrors errors) {

  /** A step ends with the queue or the group that brings it to so many cursors. */
  private static final int CURSORS_PER_STEP = 2_000;

  /** A queue's backlog lists so many cursors per group: the most attempted, which may be stuck. */
  private static final int CURSORS_JUDGED_MAX = 8;

  /** Which of a group's cursors in memory a snapshot lists. */
  public enum Detail {
    ALL_CURSORS,
    /** Those with a backlog; of many unread partitions only the oldest ({@link LaggingCursors}). */
    BACKLOG
  }

  /** Identifies a consumer group on one queue by names, which stay valid after a reload. */
  public record Name(String group, String queue) {}

  /**
   * Splits a tenant's groups of one name (null: all), ordered by group and queue, into short steps.
   * The caller passes each to {@link #of(UUID, List, Detail)} in a command of its own.
   */
  public List<List<Name>> steps(UUID tenant, String name, Detail detail) {
    Comparator<Group> byName = Comparator.comparing(group -> group.name);
    var groups = directory.groupsOf(tenant, name);
    var steps = new ArrayList<List<Name>>();
    long cursors = CURSORS_PER_STEP; // Counts as full, so the first group begins a step.
    for (var group : groups.sorted(byName.thenComparing(one -> one.queue.key.name())).toList()) {
      if (cursors >= CURSORS_PER_STEP) {
        steps.add(new ArrayList<>());
        cursors = 0;
      }
      steps.getLast().add(new Name(group.name, group.queue.key.name()));
      boolean listsAll = detail == Detail.ALL_CURSORS && group.subscribes();
      cursors += 1 + (listsAll ? group.queue.partitions.size() : LaggingCursors.countOf(group));
    }
    return steps;
  }

  public List<GroupState> of(UUID tenant, List<Name> names, Detail detail) {
    var lagging = laggingCursors();
    var states = new ArrayList<GroupState>();
    for (var name : names) {
      var queue = directory.findPopped(tenant, name.queue());
      var group = queue == null ? null : queue.groups.get(name.group());
      if (group != null) {
        states.add(
            detail == Detail.ALL_CURSORS
                ? of(group, cursors.views(group).toList())
                : withLagging(group, lagging.of(group)));
      }
    }
    return states;
  }

  /** A broker time by the wall clock; 0 stands for the beginning of time. */
  private Instant instantOf(long micros) {
    return micros == 0 ? Instant.EPOCH : commit.timeline().instant(micros);
  }

  GroupState of(Group group, Collection<GroupCursor> cursors) {
    return snapshot(group, cursors, new QueueTotals(group.queue).unlisted(group));
  }

  private GroupState withLagging(Group group, LaggingCursors.Found found) {
    int partitions = group.subscribes() ? group.queue.partitions.size() : group.cursorCount();
    boolean consumed = group.cursors().stream().anyMatch(GroupStates::hasConsumed);
    int others = partitions - found.cursors().size();
    var pagedOut = new QueueTotals(group.queue).unlisted(group);
    var unlisted = pagedOut.plus(others, found.otherPartitions(), found.otherMessages(), consumed);
    return snapshot(group, found.cursors(), unlisted);
  }

  private GroupState snapshot(
      Group group, Collection<GroupCursor> cursors, GroupState.PagedCursors unlisted) {
    var subscription =
        group.isRegistered()
            ? new GroupState.Subscription(
                group.mode(),
                instantOf(group.subscribedFromMicros()),
                instantOf(group.createdAtMicros))
            : null;
    return new GroupState(
        group.name,
        group.queue.key.name(),
        group.conflates(),
        group.options(),
        instantOf(commit.nowMicros()),
        subscription,
        group.consumers.count() + discovery.waitingFor(group),
        group.lastPopMicros() == 0 ? null : instantOf(group.lastPopMicros()),
        group.lastAckMicros() == 0 ? null : instantOf(group.lastAckMicros()),
        unlisted,
        cursors.stream().map(this::cursorState).toList());
  }

  public GroupState in(Group group, List<Partition> partitions) {
    var views = partitions.stream().map(one -> cursors.view(group, one));
    return of(group, views.filter(Objects::nonNull).toList());
  }

  private GroupState.Cursor cursorState(GroupCursor cursor) {
    var partition = cursor.partition;
    var head = cursor.status().head();
    long completed = cursor.passed() + 1 - cursor.openCount();
    return new GroupState.Cursor(
        partition.name,
        new PartitionId(partition.queue.id, partition.id),
        cursor.pending(),
        head.offset(),
        dueAt(cursor, head),
        // Deleted messages count at once, since a pop may never move the cursor over them.
        completed + Math.max(0, partition.firstOffset() - 1 - cursor.passed()),
        hasConsumed(cursor),
        new GroupState.Open(
            cursor.openCount(),
            cursor.leasedCount(),
            cursor.waitingCount(),
            cursor.nextWanted(),
            nextDueAt(cursor)),
        head.hold().leaseId() != null || cursor.hasPending()
            ? delivery(cursor, head)
            : GroupState.Delivery.NONE,
        described(cursor, cursor.status().oldestBeside(head)),
        described(cursor, cursor.status().mostDelivered()));
  }

  private static boolean hasConsumed(GroupCursor cursor) {
    return cursor.status().wasDelivered() && cursor.passed() + 1 > cursor.openCount();
  }

  private GroupState.Oldest described(GroupCursor cursor, CursorStatus.Oldest message) {
    return message == null
        ? null
        : new GroupState.Oldest(
            message.head().offset(),
            instantOf(message.sinceMicros()),
            delivery(cursor, message.head()));
  }

  private Instant dueAt(GroupCursor cursor, CursorStatus.Head head) {
    if (head.dueMicros() != 0) {
      return instantOf(head.dueMicros());
    }
    var cached = cachedDueAt(cursor, head.offset());
    // Below the first offset it is a straggler, which has no segment but knows its own time.
    return cached == null && head.offset() < cursor.partition.firstOffset()
        ? instantOf(head.sinceMicros())
        : cached;
  }

  /** When the next message that no consumer has is due, if that is in memory. */
  private Instant nextDueAt(GroupCursor cursor) {
    var ofNew = cachedDueAt(cursor, cursor.nextWanted());
    long deferredMicros = cursor.status().deferredDueMicros();
    boolean isDeferredDue = deferredMicros != Long.MAX_VALUE;
    if (isDeferredDue) {
      var ofDeferred = instantOf(deferredMicros);
      return ofNew == null || ofDeferred.isBefore(ofNew) ? ofDeferred : ofNew;
    }
    return ofNew;
  }

  private Instant cachedDueAt(GroupCursor cursor, long offset) {
    var partition = cursor.partition;
    var cached =
        cursor.hasPending() && offset < partition.nextOffset() ? partition.cachedAt(offset) : null;
    return cached == null
        ? null
        : instantOf(Visibility.dueMicros(cached, offset, partition.queue.options()));
  }

  private GroupState.Delivery delivery(GroupCursor cursor, CursorStatus.Head head) {
    var now = clock.instant();
    boolean tried = head.attempts() > 0 || head.failures() > 0;
    var failure = tried ? errors.of(cursor, head.offset()) : null;
    return new GroupState.Delivery(
        head.hold().leaseId(),
        head.hold().leasedAtMicros() == 0 ? null : instantOf(head.hold().leasedAtMicros()),
        head.hold().leaseId() == null ? null : now.plusNanos(head.hold().leftNanos()),
        head.hold().holder(),
        head.attempts(),
        head.failures(),
        head.retryInNanos() == 0 ? null : now.plusNanos(head.retryInNanos()),
        head.postponedUntilMicros() == 0 ? null : instantOf(head.postponedUntilMicros()),
        cursor.suspension().isGathering(),
        head.limited(),
        failure == null
            ? null
            : new GroupState.Failure(
                failure.offset(),
                failure.text(),
                commit.timeline().wallMicros(failure.atMicros())));
  }

  /** The backlogs of the list's first queues, as many as fit a step. A deleted one's is empty. */
  public List<QueueBacklog> step(List<Queue> queues) {
    var backlogs = new ArrayList<QueueBacklog>();
    for (long cursors = 0; cursors < CURSORS_PER_STEP && backlogs.size() < queues.size(); ) {
      var queue = queues.get(backlogs.size());
      boolean deleted = directory.find(queue.tenant(), queue.id) == null;
      backlogs.add(deleted ? new QueueBacklog(queue.tenant(), 0, 0, List.of()) : backlog(queue));
      long ofGroups = queue.groups.values().stream().mapToLong(LaggingCursors::countOf).sum();
      cursors += 1 + queue.partitions.size() + ofGroups; // A partition costs as much as a cursor.
    }
    return backlogs;
  }

  private QueueBacklog backlog(Queue queue) {
    var view = QueueViews.of(queue, commit.timeline());
    var lagging = laggingCursors();
    List<GroupState> groups =
        view.pending() == 0
            ? List.of()
            : queue.groups.values().stream()
                .map(group -> of(group, mostAttempted(lagging.of(group))))
                .toList();
    return new QueueBacklog(queue.tenant(), view.pending(), view.deadLetters(), groups);
  }

  LaggingCursors laggingCursors() {
    return new LaggingCursors(cursors);
  }

  private static List<GroupCursor> mostAttempted(LaggingCursors.Found lagging) {
    return lagging.cursors().stream()
        .sorted(Comparator.comparingInt(cursor -> -cursor.status().head().attempts()))
        .limit(CURSORS_JUDGED_MAX)
        .toList();
  }
}

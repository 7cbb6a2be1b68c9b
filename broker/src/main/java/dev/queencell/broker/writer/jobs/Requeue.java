package dev.queencell.broker.writer.jobs;

import static dev.queencell.broker.storage.DeliveryMode.SPAN;

import dev.queencell.broker.engine.rule.Visibility;
import dev.queencell.broker.writer.delivery.DeadLetterFiling;
import dev.queencell.broker.writer.jobs.CopyWalk.Copy;
import dev.queencell.broker.writer.push.Appends;
import dev.queencell.broker.writer.queue.ColdReader;
import dev.queencell.broker.writer.queue.Group;
import dev.queencell.broker.writer.queue.GroupCursor;
import dev.queencell.broker.writer.queue.OpenCommit;
import dev.queencell.broker.writer.queue.Partition;
import java.util.ArrayDeque;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import java.util.stream.LongStream;
import org.roaringbitmap.longlong.Roaring64NavigableMap;

/**
 * Before a consumer group is deleted, saves the messages that would be lost with its rows, such as
 * a job due next week whose segment retention has deleted. If no other group holds or has completed
 * it, it is appended to its partition again, with its ids and the rest of its delay. The same
 * commit deletes its row, so a crash neither loses nor duplicates it. Stored bytes do not grow, so
 * no quota or full disk stops this. One requeue has at most one group of each queue.
 *
 * <p>Appending makes all remaining groups run the message. So if there are any, a due message that
 * this group never received becomes a dead letter instead: a group that was deleted long ago may
 * have completed it, and it would run twice.
 */
final class Requeue {
  private static final String CAUSE = "its consumer group was deleted before the message was run";

  /** A deletion lapses so long after its last step, so that an abandoned one frees its groups. */
  private static final long DELETION_MICROS = 60 * MessageCursor.MICROS;

  private final OpenCommit commit;
  private final ColdReader reader;
  private final Appends appends;
  private final DeadLetterFiling deadLetters;
  private final Group.Deletion deletion; // Shared by the groups; it has the waiting requests.
  private final ArrayDeque<Group> groupsLeft = new ArrayDeque<>();

  /**
   * The other groups whose deletion began before this one. They leave a message that both hold to
   * the later deletion, so this one must not count on them to keep it.
   */
  private final Set<Group> earlier = new HashSet<>();

  Requeue(OpenCommit commit, ColdReader reader, Appends appends, DeadLetterFiling deadLetters) {
    this.commit = commit;
    this.reader = reader;
    this.appends = appends;
    this.deadLetters = deadLetters;
    this.deletion = new Group.Deletion(commit.nowMicros());
  }

  /** Whether a group has copies without a segment, or whose segment others may have skipped. */
  static boolean hasCopies(Group group, Partition partition) {
    return partition.cursor(group) instanceof MessageCursor cursor
        && (cursor.outlivesSegments()
            || (cursor.deferred.count > 0 && group.queue.groups.size() > 1));
  }

  /** Begins to requeue the messages of some groups, or only waits for a requeue under way. */
  void start(List<Group> groups, Runnable then) {
    var running =
        groups.stream().filter(one -> one.isBeingDeleted() && !one.deletion().requeued()).findAny();
    running.map(one -> one.deletion()).orElse(deletion).waiting.add(then);
    if (running.isPresent()) {
      return;
    }
    for (var group : groups) {
      group.beginDeletion(deletion);
      group.queue.groups.values().stream()
          .filter(other -> other != group && other.isBeingDeleted())
          .forEach(earlier::add);
      groupsLeft.add(group);
    }
    keepAlive();
    nextGroup();
  }

  private void keepAlive() {
    deletion.keepAliveUntil(commit.nowMicros() + DELETION_MICROS);
  }

  private void nextGroup() {
    while (!groupsLeft.isEmpty()) {
      var group = groupsLeft.remove();
      if (JobHandover.holdsCopies(group)) {
        JobHandover.walkOfCopies(group, one -> mayLoseAny((MessageCursor) one.cursor(group)))
            .run(
                (one, _, done) -> step(new CopyWalk((MessageCursor) one.cursor(group)), done),
                /* onProgress= */ this::keepAlive,
                /* then= */ this::nextGroup);
        return;
      }
    }
    deletion.finishRequeue();
  }

  private void step(CopyWalk walk, Runnable done) {
    keepAlive();
    if (walk.hasNext()) {
      var others = otherReaders(walk.cursor);
      walk.next(
          reader,
          offset -> mayBeLost(walk.cursor, offset, others),
          copies -> save(walk.cursor, copies, () -> step(walk, done)));
    } else {
      done.run();
    }
  }

  private boolean mayLoseAny(MessageCursor cursor) {
    var others = otherReaders(cursor);
    var copied = new Roaring64NavigableMap(false, false);
    cursor.addCopiedOffsets(copied);
    return LongStream.of(copied.toArray()).anyMatch(offset -> mayBeLost(cursor, offset, others));
  }

  private static List<Group> otherReaders(GroupCursor cursor) {
    return cursor.partition.readers().stream().filter(group -> group != cursor.group).toList();
  }

  /** Whether no group keeps a message. Retention keeps an unread segment, but not a skipped one. */
  private boolean mayBeLost(GroupCursor cursor, long offset, List<Group> others) {
    var partition = cursor.partition;
    if (offset >= partition.firstOffset()
        && (others.stream().allMatch(Group::isBeingDeleted) || hasHeir(cursor.group, others))) {
      return false; // Its segment is there for the group that inherits it.
    }
    return others.stream()
        .noneMatch(group -> holds(group, partition, offset) && !earlier.contains(group));
  }

  /** Whether the next group has come during the last one's deletion, and inherits its jobs. */
  private static boolean hasHeir(Group deleted, List<Group> others) {
    return deleted.hasOrphaned()
        && others.stream().anyMatch(one -> one.inherits() && !one.isBeingDeleted());
  }

  /** Whether a group has yet to complete a message; without a cursor it is at the log's start. */
  private static boolean holds(Group group, Partition partition, long offset) {
    var cursor = partition.cursor(group);
    return cursor == null ? offset >= partition.firstOffset() : cursor.isPending(offset);
  }

  /** Whether another group seems to have completed a message, which then need not be saved. */
  private boolean hasCompleted(Group group, MessageCursor cursor, Copy copy) {
    long createdAt = copy.row().createdAtMicros();
    if (group.isSeeding() || holds(group, cursor.partition, copy.offset())) {
      return false;
    }
    // A backfill takes copies from a cursor that defers. A span gets only what has a segment.
    boolean wasBackfilled =
        group.subscribes()
            && (group.delivery() != SPAN || copy.offset() >= cursor.partition.firstOffset())
            && group.subscribedFromMicros() <= createdAt
            && cursor.defers();
    // An older group has passed the message itself, if only by a seek. A younger one has got it if
    // its subscription covers it, but can't have completed it before it is due.
    return group.createdAtMicros <= createdAt
        || (wasBackfilled && cursor.dueMicros(copy.content()) <= commit.nowMicros());
  }

  /** Saves the lost messages up to the first offloaded one, then loads the rest and repeats. */
  private void save(MessageCursor cursor, List<Copy> copies, Runnable next) {
    var others = otherReaders(cursor);
    var visibility = Visibility.of(cursor.options(), commit.timeline(), commit.nowMicros());
    var lost =
        copies.stream()
            .filter(
                copy -> cursor.isOpen(copy.offset()) && !visibility.isExpired(copy.content(), 0))
            .filter(copy -> mayBeLost(cursor, copy.offset(), others))
            .filter(copy -> others.stream().noneMatch(group -> hasCompleted(group, cursor, copy)))
            .toList();
    boolean isLastGroup =
        others.stream().allMatch(group -> group.isSeeding() || group.isBeingDeleted())
            || hasHeir(cursor.group, others);
    int saved = 0;
    for (; saved < lost.size() && !cursor.offloaded().contains(lost.get(saved).offset()); saved++) {
      save(cursor, lost.get(saved), isLastGroup);
    }
    cursor.settle();
    var rest = lost.subList(saved, lost.size());
    if (rest.isEmpty()) {
      next.run();
    } else {
      var rows = cursor.redeliveries; // One load takes either redeliveries or deferred messages.
      boolean isRedelivery = rows.contains(rest.getFirst().offset());
      var alike = rest.stream().map(Copy::offset).filter(one -> rows.contains(one) == isRedelivery);
      cursor.offloaded().loadAt(alike.toList(), () -> save(cursor, rest, next));
    }
  }

  private void save(MessageCursor cursor, Copy copy, boolean isLastGroup) {
    var message = cursor.open.at(copy.offset());
    long leftMicros = Math.max(0, cursor.dueMicros(copy.content()) - commit.nowMicros());
    if (isLastGroup || leftMicros > 0 || message.wasDelivered()) {
      int delaySeconds = (int) Math.ceilDiv(leftMicros, MessageCursor.MICROS);
      appends.requeue(cursor.partition, copy.content().frameAt(copy.offset()), delaySeconds);
    } else {
      deadLetters.file(cursor, copy.content(), copy.offset(), CAUSE, /* failures= */ 0);
    }
    cursor.close(message);
  }
}

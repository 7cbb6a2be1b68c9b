package dev.queencell.broker.writer.jobs;

import dev.queencell.broker.engine.TransactionKey;
import dev.queencell.broker.store.Segment;
import dev.queencell.broker.writer.clock.WriterClock;
import dev.queencell.broker.writer.jobs.CopyWalk.Copy;
import dev.queencell.broker.writer.queue.ColdReader;
import dev.queencell.broker.writer.queue.Group;
import dev.queencell.broker.writer.queue.GroupCursor;
import dev.queencell.broker.writer.queue.OpenCommit;
import dev.queencell.broker.writer.queue.Partition;
import java.util.ArrayDeque;
import java.util.List;
import java.util.function.Consumer;
import java.util.stream.Stream;
import org.roaringbitmap.longlong.Roaring64NavigableMap;

/**
 * Gives a group that starts or seeks in the past a partition's messages that survive only as copies
 * of other groups (the <em>sources</em>), in a {@code shared} queue. Each becomes a deferred
 * message of the group's cursor (the <em>target</em>), with no deliveries, throttled and bounded
 * like all {@link DeferredMessages}. A repeated run skips the rows that exist.
 *
 * <p>A group {@code inherits} if it subscribes from the time of the last group's deletion, and
 * {@linkplain Group#isInheriting is inheriting} until its seeding ends. It skips all older
 * messages, so the backfill first scans their segments for the jobs that were not due by then.
 *
 * <p>An instance runs as a chain of {@link #step}s, each of which starts one read or pause: first
 * the scan, then one source after another. {@link JobHandover} chooses the partitions.
 */
final class Backfill {
  private static final int SCAN_MESSAGES_MAX = 1_000;

  private final OpenCommit commit;
  private final ColdReader reader;
  private final OpenBudget budget;
  private final WriterClock clock;
  private final long sinceMicros;
  private final long skippedUntilMicros;
  private final Consumer<Boolean> then;

  private final MessageCursor target;
  private final int targetMoves;
  private final boolean isInheritance; // The target inherited jobs when the backfill began.
  private final ArrayDeque<MessageCursor> sources = new ArrayDeque<>();

  /** The offsets that the target has got; it may complete them before the next source is read. */
  private final Roaring64NavigableMap given = new Roaring64NavigableMap(false, false);

  private CopyWalk walk; // Over the present source's copies; null before the first source.

  /** The next offset at which the target's skipped segments are searched for scheduled messages. */
  private long scanFrom;

  /**
   * @param sinceMicros the group's start; leaves out copies written, and scanned jobs due, before
   * @param skippedUntilMicros messages due earlier are left out: a seek has skipped them meanwhile
   * @param then runs at the end, also when the cursor is gone; gets false at a full quota or disk
   */
  Backfill(
      OpenCommit commit,
      ColdReader reader,
      OpenBudget budget,
      WriterClock clock,
      MessageCursor target,
      long sinceMicros,
      long skippedUntilMicros,
      Consumer<Boolean> then) {
    this.commit = commit;
    this.reader = reader;
    this.budget = budget;
    this.clock = clock;
    this.target = target;
    this.skippedUntilMicros = skippedUntilMicros;
    this.sinceMicros = sinceMicros;
    this.then = then;
    targetMoves = target.moves(); // A later seek changes this count, and cancels the backfill.
    isInheritance = inherits(target);
    scanFrom = isInheritance ? target.partition.firstOffset() : Long.MAX_VALUE;
    sources(target.group, target.partition).forEach(sources::add);
  }

  /** The cursors of other groups that hold messages whose segments are gone. */
  static Stream<MessageCursor> sources(Group group, Partition partition) {
    return Stream.of(partition.cursors())
        .filter(cursor -> cursor.group != group && cursor instanceof MessageCursor)
        .map(MessageCursor.class::cast)
        .filter(cursor -> cursor.defers() && cursor.outlivesSegments());
  }

  /** Whether a cursor, which may be null, skips segments with jobs that its group inherits. */
  static boolean inherits(GroupCursor cursor) {
    return cursor instanceof MessageCursor messages
        && messages.defers()
        && cursor.group.isInheriting()
        && cursor.options().delaysMessages();
  }

  /** Starts the next read, or waits for the throttle or for storage, or ends the backfill. */
  void step() {
    while (!(isScanning() || (walk != null && walk.hasNext())) || isCancelled()) {
      if (sources.isEmpty()) {
        then.accept(true);
        return;
      }
      walk = new CopyWalk(sources.remove()); // Once cancelled, this only empties the sources.
    }
    if (budget.mayDefer(target.group) == OpenBudget.Deferral.LATER || awaitsCapacity()) {
      var _ = // The wakeup is never cancelled, since each step checks isCancelled().
          clock.atMicros(commit.nowMicros() + OpenBudget.Deferral.LATER.pauseMicros, this::step);
    } else if (isScanning()) {
      scan();
    } else {
      walk.next(reader, this::isMissing, this::give);
    }
  }

  /**
   * Whether the quota is full, but may not stay so: its bytes are being recounted, or the group
   * from which the target inherits is still being deleted.
   */
  private boolean awaitsCapacity() {
    var group = target.group;
    return budget.isFull(group)
        && (budget.isCounting(group)
            || (group.isInheriting()
                && group.queue.groups.values().stream().anyMatch(Group::isBeingDeleted)));
  }

  private boolean isScanning() {
    return scanFrom <= target.passed();
  }

  private void scan() {
    var tables = target.partition.source(); // Where the partition's segments are stored.
    long from = scanFrom;
    long to = Math.min(from + SCAN_MESSAGES_MAX, target.passed() + 1);
    reader.readInSteps(
        target.tenant(),
        stored -> stored.forward(tables, from, to, SCAN_MESSAGES_MAX, OpenCommit.COPIED_BYTES_MAX),
        segments -> giveScheduled(segments, from, to));
  }

  /** Gives the target the messages between two offsets whose delay ran at {@link #sinceMicros}. */
  private void giveScheduled(List<Segment> segments, long from, long to) {
    // A read may stop short. The next scan begins where it has ended, and always makes progress.
    scanFrom = segments.isEmpty() ? to : Math.clamp(segments.getLast().end(), from + 1, to);
    var frames = new Segment.Walk();
    for (var segment : segments) {
      long first = Math.max(Math.max(from, segment.base()), target.partition.firstOffset());
      for (long offset = first; offset < Math.min(to, segment.end()) && !isCancelled(); offset++) {
        var frame = frames.frameAt(segment, offset);
        long dueMicros =
            target.ageFrom(segment.createdAtMicros()) + frame.delaySeconds() * MessageCursor.MICROS;
        if (frame.delaySeconds() == 0 || dueMicros < sinceMicros || target.isOpen(offset)) {
          continue;
        }
        if (budget.isFull(target.group)) {
          scanFrom = offset; // A later step goes on here.
          waitOrGiveUp();
          return;
        }
        var message = new OpenMessage(offset, TransactionKey.of(frame), segment.createdAtMicros());
        add(message, frames.only(segment, offset));
      }
    }
    target.settle();
    step();
  }

  private void add(OpenMessage message, Segment content) {
    if (target.dueMicros(content) < skippedUntilMicros) {
      return;
    }
    budget.chargeDeferral(target.group, content.frames().length);
    message.dueMicros = Math.max(target.dueMicros(content), commit.nowMicros());
    // No open message may lie beyond passed(), not even one whose segment retention has deleted.
    target.handedOut = Math.max(target.passed(), target.partition.firstOffset() - 1);
    target.offloaded().addDeferred(message, content);
    target.deferred.rewindTo(message.dueMicros); // It may be due before rows already counted.
    given.addLong(message.offset);
  }

  private boolean isCancelled() {
    // Another partition's waitOrGiveUp() may have moved the subscription, which ends inherits().
    return (isInheritance && !target.group.inherits())
        || target.gone()
        || target.moves() != targetMoves
        || target.group.isBeingDeleted();
  }

  private boolean isMissing(long offset) {
    return offset < target.partition.firstOffset()
        && !given.contains(offset)
        && !target.isOpen(offset);
  }

  private void give(List<Copy> copies) {
    for (var copy : copies) {
      var row = copy.row();
      if (isCancelled() || row.createdAtMicros() < sinceMicros || !isMissing(row.offset())) {
        continue;
      }
      if (budget.isFull(target.group)) {
        walk = new CopyWalk(walk.cursor); // Starts anew, or the rest of this batch would be lost.
        waitOrGiveUp();
        return;
      }
      var key = new TransactionKey(row.keyHigh(), row.keyLow());
      add(new OpenMessage(row.offset(), key, row.createdAtMicros()), copy.content());
    }
    target.settle();
    step();
  }

  /**
   * At a full quota or disk, ends unless storage is about to be freed, since pops wait for a
   * seeding. The subscription then covers only later messages. Otherwise a {@link Requeue} would
   * conclude that this group got the missing ones and completed them, and would not save them.
   */
  private void waitOrGiveUp() {
    if (awaitsCapacity()) {
      target.settle();
      step();
      return;
    }
    var group = target.group;
    group.resubscribe(group.mode(), commit.nowMicros()); // Moves no cursor.
    if (!group.isSeeding()) { // A seeding writes the row when it ends.
      commit.rows().groups.add(group.toRow());
    }
    target.settle();
    then.accept(false);
  }
}

package dev.queencell.broker.writer.jobs;

import dev.queencell.broker.engine.TransactionKey;
import dev.queencell.broker.storage.Segment;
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
 * Gives a group that subscribes or seeks in the past the messages of one partition that it can't
 * get from the log. Say group A has deferred a job that is due next week, and retention has deleted
 * its segment. A new group B that starts at the beginning would never see that job. So the backfill
 * reads the copies of the other groups' cursors (the <em>sources</em>), and adds each to B's cursor
 * (the <em>target</em>) as a deferred, undelivered message, within the limits that apply to all
 * {@link DeferredMessages}.
 *
 * <p>It also serves a group that {@linkplain Group#isInheriting inherits} orphaned jobs. That group
 * starts at the time of the last group's deletion, so its cursor skips all older messages. The
 * backfill first <em>scans</em> their segments for the jobs that were not yet due at that time.
 *
 * <p>{@link JobHandover} makes one for each such partition of a {@code shared} queue. It runs as a
 * chain of {@link #step}s, each with one read or pause. A repeated run skips the rows that exist.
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
  private final int targetSeeksBefore;
  private final boolean isInheritance; // The target inherited jobs when the backfill began.
  private final ArrayDeque<MessageCursor> sources = new ArrayDeque<>();

  /** The offsets that the target has got; it may complete them before the next source is read. */
  private final Roaring64NavigableMap given = new Roaring64NavigableMap(false, false);

  private CopyWalk walk; // Over the present source's copies; null before the first source.

  /** The offset at which the scan goes on; {@code Long.MAX_VALUE} if nothing is inherited. */
  private long scanFrom;

  /**
   * @param sinceMicros the time at which the group starts. Copies of older messages are left out,
   *     and so are the scanned jobs that were due before it
   * @param skippedUntilMicros the time of a seek forward that came while this partition waited for
   *     its backfill, or 0. Messages due before it are left out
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
    targetSeeksBefore = target.seekCount();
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
    var tables = target.partition.segmentSource();
    long from = scanFrom;
    long to = Math.min(from + SCAN_MESSAGES_MAX, target.passed() + 1);
    reader.readInSteps(
        target.tenant(),
        stored -> stored.forward(tables, from, to, SCAN_MESSAGES_MAX, OpenCommit.COPIED_BYTES_MAX),
        segments -> giveScheduled(segments, from, to));
  }

  /** Gives the target the jobs in a range that were not yet due at {@link #sinceMicros}. */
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
          scanFrom = offset;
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
    // A group stops inheriting when the backfill of another partition gives up (waitOrGiveUp).
    return (isInheritance && !target.group.inherits())
        || target.isGone()
        || target.seekCount() != targetSeeksBefore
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
   * Handles a full quota or disk. It waits only if room may come soon, since a seeding group gets
   * no messages meanwhile. Otherwise it gives up, and moves the subscription's start to now. With
   * the old start, a later {@link Requeue} of a source would conclude that this group had got and
   * completed the missing messages, and would not save them.
   */
  private void waitOrGiveUp() {
    if (awaitsCapacity()) {
      target.settle();
      step();
      return;
    }
    var group = target.group;
    group.setStart(group.mode(), commit.nowMicros());
    if (!group.isSeeding()) { // A seeding writes the row when it ends.
      commit.rows().groups.add(group.toRow());
    }
    target.settle();
    then.accept(false);
  }
}

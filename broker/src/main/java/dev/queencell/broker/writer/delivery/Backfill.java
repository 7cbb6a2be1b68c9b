package dev.queencell.broker.writer.delivery;

import dev.queencell.broker.engine.TransactionKey;
import dev.queencell.broker.writer.delivery.CopyWalk.Copy;
import dev.queencell.broker.writer.state.ColdReader;
import dev.queencell.broker.writer.state.Group;
import dev.queencell.broker.writer.state.OpenCommit;
import dev.queencell.broker.writer.state.Partition;
import java.util.ArrayDeque;
import java.util.List;
import java.util.stream.Stream;
import org.roaringbitmap.longlong.Roaring64NavigableMap;

/**
 * Gives cursors of a {@code shared} queue that start in the past the messages whose segments are
 * gone, and that other groups have yet to complete. Each message becomes a deferred message of the
 * new cursor, with a copy of its own and no deliveries. The copies are throttled and bounded like
 * other deferrals, and a repeated backfill skips those that exist.
 */
final class Backfill {
  private final OpenCommit commit;
  private final ColdReader reader;
  private final OpenBudget budget;
  private final MessageTimeouts timeouts;
  private final ArrayDeque<MessageCursor> targets;
  private final long sinceMicros;
  private final Runnable then;

  private MessageCursor target;
  private int targetMoves;
  private final ArrayDeque<MessageCursor> sources = new ArrayDeque<>();

  /** The offsets that the target has got; it may complete them before the next source is read. */
  private final Roaring64NavigableMap given = new Roaring64NavigableMap(false, false);

  private CopyWalk walk;

  /**
   * @param sinceMicros older messages are left out
   * @param then runs at the end, also when the cursors are gone
   */
  Backfill(
      OpenCommit commit,
      ColdReader reader,
      OpenBudget budget,
      MessageTimeouts timeouts,
      List<MessageCursor> targets,
      long sinceMicros,
      Runnable then) {
    this.commit = commit;
    this.reader = reader;
    this.budget = budget;
    this.timeouts = timeouts;
    this.targets = new ArrayDeque<>(targets);
    this.sinceMicros = sinceMicros;
    this.then = then;
  }

  /** The cursors of other groups that hold messages whose segments are gone. */
  static Stream<MessageCursor> sources(Group group, Partition partition) {
    return Stream.of(partition.cursors())
        .filter(cursor -> cursor.group != group && cursor instanceof MessageCursor)
        .map(MessageCursor.class::cast)
        .filter(cursor -> cursor.defers() && cursor.outlivesSegments());
  }

  void step() {
    while (walk == null || !walk.hasNext() || isCancelled()) {
      if (!sources.isEmpty()) {
        walk = new CopyWalk(sources.remove());
      } else if (targets.isEmpty()) {
        then.run();
        return;
      } else {
        target = targets.remove();
        targetMoves = target.moves;
        given.clear();
        walk = null;
        sources(target.group, target.partition).forEach(sources::add);
      }
    }
    if (budget.mayDefer(target.group) == OpenBudget.Deferral.LATER) {
      timeouts.alarmAt(commit.nowMicros() + OpenBudget.Deferral.LATER.pauseMicros, this::step);
    } else {
      walk.next(reader, this::isMissing, this::give);
    }
  }

  private boolean isCancelled() {
    return target.gone || target.moves != targetMoves || target.group.isBeingDeleted();
  }

  private boolean isMissing(long offset) {
    return offset < target.partition.firstOffset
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
        giveUp();
        return;
      }
      budget.chargeDeferral(target.group, row.copyBytes());
      var message =
          new OpenMessage(
              row.offset(), new TransactionKey(row.keyHigh(), row.keyLow()), row.createdAtMicros());
      message.dueMicros = Math.max(walk.dueMicros(copy), commit.nowMicros());
      target.addBackfilled(message, copy.alone());
      given.addLong(row.offset());
    }
    target.settle();
    step();
  }

  /**
   * Ends at a full quota or disk, since waiting would stop the group. The subscription then covers
   * only later messages, so a {@link Requeue} does not take the missing ones for completed.
   */
  private void giveUp() {
    var group = target.group;
    group.subscribedFromMicros = commit.nowMicros();
    if (!group.seeding) {
      commit.rows().groups.add(group.toRow());
    }
    target.settle();
    then.run();
  }
}

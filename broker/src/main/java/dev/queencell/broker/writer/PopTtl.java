package dev.queencell.broker.writer;

import dev.queencell.broker.rule.Visibility;

/**
 * Steps over messages that have been due for longer than their queue's {@code ttl}: for the group
 * they count as completed from the moment a pop comes upon them, durably, so that raising the
 * option later brings none of them back. Used by the writer's thread.
 */
final class PopTtl {
  private PopTtl() {}

  /** Moves a cursor that is not held behind the messages that are too old; may set off a read. */
  static void stepOver(Deliveries delivery, GroupCursor cursor, Visibility visible) {
    long start = cursor.nextWanted();
    long offset = start;
    boolean cold = false;
    while (offset < cursor.partition.nextOffset) {
      var segment = cursor.segmentAt(offset);
      if (segment == null) {
        cold = true;
        break;
      }
      offset += visible.expiredCount(segment, (int) (offset - segment.base()));
      if (offset < segment.end()) {
        break;
      }
    }
    // A cold head is read like any other, and comes here again.
    if (offset > start) {
      complete(delivery, cursor, offset);
      // Only its segment knows a message's own delay: then each segment is looked at.
      if (cold && !cursor.partition.queue.options.delaysMessages()) {
        lookFor(delivery, cursor, offset, visible.aliveFromMicros());
      }
    }
  }

  /** Has the group complete everything below an offset that is not open. */
  static void complete(Deliveries delivery, GroupCursor cursor, long next) {
    cursor.pass(next - 1);
    delivery.commit.dirty(cursor);
  }

  private static void lookFor(
      Deliveries delivery, GroupCursor cursor, long from, long aliveFromMicros) {
    delivery.reader.drop(cursor);
    int moves = cursor.beginFetch();
    delivery.reader.startSince(
        cursor.partition,
        from,
        aliveFromMicros,
        start -> {
          if (cursor.moves == moves && start > cursor.nextWanted()) {
            complete(delivery, cursor, start);
          }
          delivery.fetched(cursor);
        });
  }
}

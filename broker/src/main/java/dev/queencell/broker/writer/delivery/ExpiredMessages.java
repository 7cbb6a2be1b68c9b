package dev.queencell.broker.writer.delivery;

import dev.queencell.broker.writer.queue.ColdReader;
import dev.queencell.broker.writer.queue.GroupCursor;

/**
 * Skips the messages that have been due for longer than their queue's {@code ttl}, when a pop
 * reaches them. They count as completed for the group, durably, so that raising the option later
 * brings none of them back.
 */
public record ExpiredMessages(GroupCursor cursor, Basket basket, ColdReader reader) {

  /**
   * Completes the expired messages at a cursor's head; may start a read. Call this only if the
   * offer goes on to the cursor's next new message, or the result would depend on the cache.
   */
  public void skip() {
    if (cursor.options().ttl() <= 0) {
      return;
    }
    // A conflating pop does not deliver the head, and must not chase one that expires during each
    // read.
    var visible =
        cursor.group.conflation()
            ? basket.visibilityBeforeReads(cursor)
            : basket.visibility(cursor);
    long start = cursor.nextWanted();
    long offset = start;
    boolean cold = false;
    while (offset < cursor.partition.nextOffset()) {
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
    // A segment that is not in memory is fetched by the offer, and checked by the next pass.
    if (offset > start) {
      cursor.completeBelow(offset);
      // Only its segment records a message's own delay, so with delays each segment is read.
      if (cold && !cursor.options().delaysMessages()) {
        lookFor(offset, visible.aliveFromMicros());
      }
    }
  }

  private void lookFor(long from, long aliveFromMicros) {
    reader.drop(cursor);
    int moves = cursor.beginFetch();
    reader.startSince(
        cursor.partition,
        from,
        aliveFromMicros,
        start -> {
          if (cursor.moves() == moves && start > cursor.nextWanted()) {
            cursor.completeBelow(start);
          }
          cursor.endFetch();
        });
  }
}

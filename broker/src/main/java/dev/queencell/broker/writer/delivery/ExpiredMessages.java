package dev.queencell.broker.writer.delivery;

import dev.queencell.broker.writer.queue.ColdReader;
import dev.queencell.broker.writer.queue.GroupCursor;

/**
 * Skips the messages that have been due for longer than their queue's {@code ttl}, when a pop
 * reaches them. They count as completed for the group, durably, so that raising the option later
 * brings none of them back. The <em>head</em> is the next message that a pop would get as new; a
 * <em>visibility</em> tells which messages are due or expired at one moment.
 */
public record ExpiredMessages(GroupCursor cursor, Basket basket, ColdReader reader) {

  /**
   * Completes the expired messages at a cursor's head; may start a read. A pop that redeliveries
   * fill, or that still waits to read them, must not call this: the cache would decide the result.
   */
  public void skip() {
    if (cursor.options().ttl() <= 0) {
      return;
    }
    // A conflating pop delivers no head, and must not chase one that expires during each read.
    var visible =
        cursor.group.conflation()
            ? basket.visibilityBeforeReads(cursor)
            : basket.visibility(cursor);
    long start = cursor.nextWanted();
    long offset = start;
    boolean cold = false; // Stopped at a segment that is not in memory.
    while (offset < cursor.partition.nextOffset()) {
      var segment = cursor.segmentAt(offset);
      if (segment == null) {
        cold = true;
        break;
      }
      offset += visible.expiredCount(segment, (int) (offset - segment.base()));
      if (offset < segment.end()) { // The message at offset has not expired.
        break;
      }
    }
    // A segment that is not in memory is fetched by the offer, and checked by the next pass.
    if (offset > start) {
      cursor.completeBelow(offset);
      // Only its segment records a message's own delay, so with delays each segment is read.
      if (cold && !cursor.options().delaysMessages()) {
        skipByQuery(offset, visible.aliveFromMicros());
      }
    }
  }

  /** Asks the database for the first offset that is young enough, and completes all before. */
  private void skipByQuery(long from, long aliveFromMicros) {
    reader.drop(cursor); // Frees the segments that were read for it.
    int moves = cursor.beginFetch(); // Holds off pops. A seek or a purge changes this count.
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

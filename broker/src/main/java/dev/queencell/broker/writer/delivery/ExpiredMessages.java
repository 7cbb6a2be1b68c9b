package dev.queencell.broker.writer.delivery;

import dev.queencell.broker.writer.queue.ColdReader;
import dev.queencell.broker.writer.queue.GroupCursor;

/**
 * Enforces a queue's {@code ttl} option: messages that have been due for longer are not delivered.
 * Before a pop gets new messages from a cursor, this moves the cursor past the expired ones. They
 * count as completed for the group, durably, so raising the option later brings none of them back.
 */
public record ExpiredMessages(GroupCursor cursor, Basket basket, ColdReader reader) {

  /**
   * Completes the expired messages at the start of a cursor's new ones; may start a read. Call it
   * only when the pop is about to take new messages. If a pop called it while it waits to read
   * redeliveries that will fill it, what expires would depend on what happened to be cached.
   */
  public void completePastTtl() {
    if (cursor.options().ttl() <= 0) {
      return;
    }
    // A conflating pop judges expiry as of its first read. Otherwise more old messages could expire
    // during each read, and it would go on reading them instead of delivering the newest.
    var visible =
        cursor.group.conflates() ? basket.visibilityBeforeReads(cursor) : basket.visibility(cursor);
    long start = cursor.nextWanted();
    long offset = start;
    boolean isAtUncachedSegment = false;
    while (offset < cursor.partition.nextOffset()) {
      var segment = cursor.segmentAt(offset);
      if (segment == null) {
        isAtUncachedSegment = true;
        break;
      }
      offset += visible.expiredCount(segment, (int) (offset - segment.base()));
      boolean isAtLiveMessage = offset < segment.end();
      if (isAtLiveMessage) {
        break;
      }
    }
    if (offset > start) {
      cursor.completeBelow(offset);
      // A query skips the rest without reading it, but knows nothing of messages' own delays. With
      // those, the pop's offer reads the next segment, and the pop's next try continues here.
      if (isAtUncachedSegment && !cursor.options().delaysMessages()) {
        skipByQuery(offset, visible.aliveFromMicros());
      }
    }
  }

  /** Asks the database for the first offset that is young enough, and completes all before. */
  private void skipByQuery(long from, long aliveFromMicros) {
    reader.freeFetched(cursor);
    int seeksBefore = cursor.beginFetch();
    reader.startSince(
        cursor.partition,
        from,
        aliveFromMicros,
        start -> {
          if (cursor.seekCount() == seeksBefore && start > cursor.nextWanted()) {
            cursor.completeBelow(start);
          }
          cursor.endFetch();
        });
  }
}

package dev.queencell.broker.writer.pop;

import dev.queencell.broker.writer.delivery.Leases;
import dev.queencell.broker.writer.jobs.MessageCursor;
import dev.queencell.broker.writer.jobs.MessageOffer;
import dev.queencell.broker.writer.jobs.MessageTimeouts;
import dev.queencell.broker.writer.jobs.OpenBudget;
import dev.queencell.broker.writer.queue.ColdReader;
import dev.queencell.broker.writer.queue.GroupCursor;
import dev.queencell.broker.writer.span.SpanCursor;
import dev.queencell.broker.writer.span.SpanOffer;

/**
 * Collects the messages that a pop could take from one partition (an <em>offer</em>), under either
 * range or per-message leases.
 *
 * <p>Messages that have been due for longer than their queue's {@code ttl} are skipped when a pop
 * reaches them. They count as completed for the group, durably, so that raising the option later
 * brings none of them back.
 */
public record Offers(
    ColdReader reader, Leases leases, OpenBudget budget, MessageTimeouts timeouts) {

  void collect(GroupCursor cursor, PopClaims claims) {
    if (cursor.isBehindGap()) {
      // The messages that the cursor still wanted are gone for good; its row says so from here on.
      cursor.completeBelow(cursor.partition.nextOffset());
    }
    if (cursor instanceof MessageCursor perMessage) {
      new MessageOffer(perMessage, claims, reader, budget, timeouts).offerNext();
      return;
    }
    skipExpired(cursor, claims);
    if (!cursor.fetching() && cursor.hasPending()) {
      new SpanOffer((SpanCursor) cursor, claims, reader).offerNext();
    }
  }

  /**
   * Completes the expired messages at a cursor's head; may start a read. Call this only if the
   * offer goes on to read the cursor's next new message, so that the result does not depend on the
   * cache.
   */
  void skipExpired(GroupCursor cursor, PopClaims claims) {
    if (cursor.options().ttl() <= 0) {
      return;
    }
    // A conflating pop does not deliver the head, and must not chase one that expires during each
    // read.
    var visible =
        cursor.group.conflation()
            ? claims.visibilityBeforeReads(cursor)
            : claims.visibility(cursor);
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
        lookFor(cursor, offset, visible.aliveFromMicros());
      }
    }
  }

  private void lookFor(GroupCursor cursor, long from, long aliveFromMicros) {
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

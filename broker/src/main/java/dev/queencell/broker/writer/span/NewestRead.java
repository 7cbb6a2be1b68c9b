package dev.queencell.broker.writer.span;

import dev.queencell.broker.rule.Visibility;
import dev.queencell.broker.store.Segment;
import dev.queencell.broker.store.SegmentReader;
import dev.queencell.broker.store.StoredSegments;
import java.sql.SQLException;
import java.util.ArrayList;
import java.util.List;

/**
 * The database read for a conflating pop, which delivers only a partition's newest due message. It
 * searches segments backwards, from below the offset {@code before} down to {@code head}. The query
 * skips those that the queue's delay hides; the loop passes at most {@code skipsMax} whose messages
 * all have delays of their own. With {@code withHead}, it reads the oldest too: the pop skips those
 * past the {@code ttl}, and the next starts the wait for a fuller batch ({@code windowBuffer}).
 */
record NewestRead(
    SegmentReader.Source source,
    long head,
    long before,
    Visibility visible,
    int skipsMax,
    boolean withHead) {
  /** Ends the pop's search, since it is empty and begins at 0. Its write time is irrelevant. */
  static final Segment NONE = new Segment(0, 0, Long.MAX_VALUE, new byte[0]);

  private static final int EXPIRED_SEGMENTS_MAX = 256;

  /**
   * Returns segments newest first, then {@link #NONE}, then those at the head. The pop checks each
   * itself. If none is due, even in a search cut short, it starts over within a second.
   */
  List<Segment> segments(StoredSegments reader, long bytesMax) throws SQLException {
    var segments = new ArrayList<Segment>();
    long notAfterMicros = visible.nowMicros() - visible.delayMicros(); // Younger ones are hidden.
    boolean foundDue = false;
    long end = before;
    while (!foundDue
        && end > head
        && segments.size() <= skipsMax
        && Segment.bytesOf(segments) < bytesMax) {
      var segment = reader.newest(source.partitionId(), end, notAfterMicros).orElse(NONE);
      end = segment.base(); // NONE has the base 0, which ends the loop.
      if (segment.end() > head) {
        segments.add(segment);
        int firstPending = (int) Math.max(0, head - end); // An index in the segment.
        foundDue = visible.lastDue(segment, firstPending, segment.count()) >= 0;
      }
    }
    long firstHidden = segments.isEmpty() ? head : segments.getFirst().end();
    if (!foundDue && firstHidden < before) {
      // The first segment that the queue's delay hides shows how long the pop has to wait. It needs
      // no mark: the pop finds it not due, like any other.
      segments.addAll(0, reader.forward(source, firstHidden, firstHidden + 1, 1, bytesMax));
    }
    segments.add(NONE);
    if (withHead && segments.stream().noneMatch(segment -> segment.holds(head))) {
      segments.addAll(atHead(reader, Math.max(1, bytesMax - Segment.bytesOf(segments))));
    }
    return segments;
  }

  /** The segments from the head on, up to the first whose last message has not expired. */
  private List<Segment> atHead(StoredSegments reader, long bytesMax) throws SQLException {
    var found = reader.forward(source, head, head + 1, /* segmentsMax= */ 1, bytesMax);
    if (found.stream().anyMatch(this::hasExpired)) { // Only then are more worth reading.
      found = reader.forward(source, head, before, EXPIRED_SEGMENTS_MAX, bytesMax);
    }
    return found.stream().limit(found.stream().takeWhile(this::hasExpired).count() + 1).toList();
  }

  private boolean hasExpired(Segment segment) {
    return visible.isExpired(segment, segment.count() - 1);
  }
}

package dev.queencell.broker.writer.span;

import dev.queencell.broker.engine.rule.Visibility;
import dev.queencell.broker.storage.Segment;
import dev.queencell.broker.storage.SegmentReader;
import dev.queencell.broker.storage.StoredSegments;
import java.sql.SQLException;
import java.util.ArrayList;
import java.util.List;

/**
 * The database read for a conflating pop, which delivers only a partition's newest due message.
 * {@code SpanOffer} runs it on the reader's thread when the cache lacks a segment. The newest
 * messages may be delayed, so it searches backwards from the offset {@code before} to the {@code
 * head}. SQL skips the segments that the queue's delay hides. A message's own delay shows only in
 * its segment, so the loop reads past at most {@code skipsMax} segments without a due message.
 *
 * <p>{@code withHead} adds the oldest segments, which the pop needs to skip expired messages
 * ({@code ttl}), and to time the wait for more messages ({@code windowBuffer}).
 */
record NewestRead(
    SegmentReader.Source source,
    long head,
    long before,
    Visibility visible,
    int skipsMax,
    boolean withHead) {
  /** An empty segment at offset 0, which marks the end of the search for this loop and the pop. */
  static final Segment NONE = new Segment(0, 0, Long.MAX_VALUE, new byte[0]);

  private static final int EXPIRED_SEGMENTS_MAX = 256;

  /**
   * Returns the searched segments newest first, then {@link #NONE}, then those at the head. The pop
   * picks its message from them; if none is due, the cursor is tried again within a second.
   */
  List<Segment> segments(StoredSegments reader, long bytesMax) throws SQLException {
    var segments = new ArrayList<Segment>();
    long notAfterMicros = visible.nowMicros() - visible.delayMicros();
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
        int firstPendingIndex = (int) Math.max(0, head - end);
        foundDue = visible.lastDue(segment, firstPendingIndex, segment.count()) >= 0;
      }
    }
    long firstHidden = segments.isEmpty() ? head : segments.getFirst().end();
    if (!foundDue && firstHidden < before) {
      // Adds the oldest segment that the queue's delay hides, which tells the pop how long to wait.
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
    if (found.stream().anyMatch(this::hasExpired)) {
      found = reader.forward(source, head, before, EXPIRED_SEGMENTS_MAX, bytesMax);
    }
    return found.stream().limit(found.stream().takeWhile(this::hasExpired).count() + 1).toList();
  }

  private boolean hasExpired(Segment segment) {
    return visible.isExpired(segment, segment.count() - 1);
  }
}

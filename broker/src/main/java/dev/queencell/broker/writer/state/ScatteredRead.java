package dev.queencell.broker.writer.state;

import dev.queencell.broker.store.Segment;
import dev.queencell.broker.store.SegmentReader.Source;
import dev.queencell.broker.store.StoredSegments;
import java.sql.SQLException;
import java.util.ArrayList;
import java.util.List;

/**
 * One short read of messages that may lie anywhere in a partition: from their segments, or else
 * from the copies of stragglers. A copy is durable before its segment goes, so a message that is in
 * neither place is gone. Made by the writer's thread, and run by the reader's.
 *
 * @param offsets ascending
 */
public record ScatteredRead(Source source, long groupId, List<Long> offsets) {
  /** The most segments that one read returns; each takes one or two statements. */
  public static final int MESSAGES_MAX = 64;

  static ScatteredRead of(GroupCursor cursor, List<Long> offsets) {
    return new ScatteredRead(cursor.partition.source(), cursor.group.id, offsets);
  }

  /** The segments of the first offsets, each once; an empty one for a message that is gone. */
  List<Segment> segments(StoredSegments reader, long bytesMax) throws SQLException {
    var found = new ArrayList<Segment>();
    long bytes = 0;
    for (long offset : offsets) {
      if (bytes >= bytesMax || found.size() == MESSAGES_MAX) {
        break;
      }
      if (found.isEmpty() || !found.getLast().holds(offset)) {
        found.add(segmentAt(reader, offset));
        bytes += found.getLast().frames().length;
      }
    }
    return found;
  }

  /** A separate segment for each message in the result of {@link #segments}. */
  List<Segment> messages(List<Segment> segments) {
    var found = new ArrayList<Segment>();
    var walk = new Segment.Walk();
    for (var segment : segments) {
      if (segment.count() == 0) {
        found.add(segment);
      }
      while (found.size() < offsets.size() && segment.holds(offsets.get(found.size()))) {
        found.add(walk.only(segment, offsets.get(found.size())));
      }
    }
    return found;
  }

  private Segment segmentAt(StoredSegments reader, long offset) throws SQLException {
    var stored = reader.forward(source, offset, offset + 1, 1, Long.MAX_VALUE);
    if (!stored.isEmpty() && stored.getFirst().holds(offset)) {
      return stored.getFirst();
    }
    return reader
        .copy(source.partitionId(), groupId, offset)
        .orElseGet(() -> new Segment(offset, 0, 0, new byte[0]));
  }
}

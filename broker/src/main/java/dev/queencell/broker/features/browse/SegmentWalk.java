package dev.queencell.broker.features.browse;

import dev.queencell.broker.storage.Segment;
import dev.queencell.broker.storage.SegmentReader.Source;
import dev.queencell.broker.storage.StoredSegments;
import java.sql.SQLException;
import java.util.ArrayDeque;
import java.util.List;

/**
 * Iterates over a partition's segments in a range of offsets, in either direction. Its reads begin
 * small and double, so a walk that ends early costs little. Used by one thread.
 */
final class SegmentWalk {
  private static final int FIRST_STEP_SEGMENTS = 8;
  private static final int STEP_SEGMENTS_MAX = 128;

  /** A step ends after this many uncompressed bytes for each segment that it may read. */
  private static final long BYTES_PER_SEGMENT = 8 * 1024;

  private final JobRows rows;
  private final Source source;
  private final boolean ascends;
  private final ArrayDeque<Segment> ahead = new ArrayDeque<>();
  private int stepSegments = FIRST_STEP_SEGMENTS;

  /** The offsets that the walk has yet to pass are {@code [from, to)}. */
  private long from;

  private long to;

  private SegmentWalk(JobRows rows, Source source, long from, long to, boolean ascends) {
    this.rows = rows;
    this.source = source;
    this.from = from;
    this.to = to;
    this.ascends = ascends;
  }

  static SegmentWalk oldestFirst(JobRows rows, Source source, long from, long to) {
    return new SegmentWalk(rows, source, from, to, true);
  }

  static SegmentWalk newestFirst(JobRows rows, Source source, long from, long to) {
    return new SegmentWalk(rows, source, from, to, false);
  }

  /** The boundary between the offsets that the walk has passed and the others. */
  long position() {
    return ascends ? from : to;
  }

  /** The next segment, which may need a read; null at the end. */
  Segment peek() {
    if (ahead.isEmpty() && from < to) {
      ahead.addAll(rows.segments(this::readStep));
      stepSegments = Math.min(2 * stepSegments, STEP_SEGMENTS_MAX);
      if (ahead.isEmpty()) {
        // Retention has deleted the rest.
        moveTo(ascends ? to : from);
      }
    }
    return ahead.peek();
  }

  /** Passes the segment that {@link #peek} has returned. */
  Segment take() {
    var segment = ahead.remove();
    moveTo(ascends ? segment.end() : segment.base());
    return segment;
  }

  private void moveTo(long offset) {
    if (ascends) {
      from = offset;
    } else {
      to = offset;
    }
  }

  private List<Segment> readStep(StoredSegments stored) throws SQLException {
    long bytesMax = stepSegments * BYTES_PER_SEGMENT;
    if (ascends) {
      return stored.forward(source, from, to, stepSegments, bytesMax);
    }
    var step = stored.backward(source, from, to, stepSegments, bytesMax);
    // After a purge the first offset may lie inside a segment, which only a forward read finds.
    return step.isEmpty() ? stored.forward(source, from, from + 1, 1, bytesMax) : step;
  }
}

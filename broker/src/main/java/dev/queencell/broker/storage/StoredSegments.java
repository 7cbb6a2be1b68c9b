package dev.queencell.broker.storage;

import dev.queencell.broker.storage.SegmentReader.Source;
import java.sql.SQLException;
import java.util.List;
import java.util.Map;
import java.util.Optional;

/**
 * Reads stored segments (batches of a partition's messages) from the database, for the broker's
 * writer. {@link SegmentReader} implements it in SQL.
 */
public interface StoredSegments {
  /**
   * The segments that hold offsets of {@code [from, to)}, in order: at most {@code segmentsMax},
   * and none after the one with which their uncompressed size reaches {@code bytesMax}.
   */
  List<Segment> forward(Source source, long from, long to, int segmentsMax, long bytesMax)
      throws SQLException;

  /** Like {@link #forward} for {@code [first, before)}, newest first. */
  List<Segment> backward(Source source, long first, long before, int segmentsMax, long bytesMax)
      throws SQLException;

  /** The newest segment that begins below {@code before} and is not younger than given. */
  Optional<Segment> newest(long partitionId, long before, long notAfterMicros) throws SQLException;

  /** For each of some partitions that got messages since an instant: the first such offset. */
  Map<Long, Long> firstOffsetsSince(long[] partitionIds, long sinceMicros) throws SQLException;

  /**
   * The first offset of {@code [from, to)} whose segment was written at {@code sinceMicros} or
   * later; {@code to} when there is none. Times never decrease in a partition, so a binary search
   * finds it.
   */
  long firstSince(Source source, long from, long to, long sinceMicros) throws SQLException;

  /** A group's copy of an uncompleted message, as a one-message segment. */
  Optional<Segment> copy(long partitionId, long groupId, long offset) throws SQLException;

  /**
   * The segments of the first addresses, up to the one that exceeds {@code bytesMax} uncompressed.
   */
  List<Optional<Segment>> holding(List<ReadAhead.Address> addresses, long bytesMax)
      throws SQLException;
}

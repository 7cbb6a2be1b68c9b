package dev.queencell.broker.store;

import dev.queencell.broker.store.SegmentReader.Source;
import java.sql.SQLException;
import java.util.List;
import java.util.Map;
import java.util.Optional;

/** The durable segments, as the writer reads them; {@link SegmentReader} has the SQL. */
public interface StoredSegments {
  /**
   * The segments that hold offsets of {@code [from, to)}, in order: no more than given, and none
   * behind the one whose unpacked frames reach {@code bytesMax} in all.
   */
  List<Segment> forward(Source source, long from, long to, int segmentsMax, long bytesMax)
      throws SQLException;

  /** The same for segments in {@code [first, before)}, newest first, none older than given. */
  List<Segment> backward(
      Source source, long first, long before, long notBeforeMicros, int segmentsMax, long bytesMax)
      throws SQLException;

  /** The newest segment that begins below {@code before} and is not younger than given. */
  Optional<Segment> newest(long partitionId, long before, long notAfterMicros) throws SQLException;

  /** For each of some partitions that got messages since an instant: the first such offset. */
  Map<Long, Long> firstOffsetsSince(long[] partitionIds, long sinceMicros) throws SQLException;

  /**
   * The first offset of {@code [from, to)} whose segment was written at {@code sinceMicros} or
   * later; {@code to} when there is none. Times never go back in a partition, so that a few probes
   * by primary key find it.
   */
  long firstSince(Source source, long from, long to, long sinceMicros) throws SQLException;

  /** A straggler's copy of its message, as a segment of its own. */
  Optional<Segment> copy(long partitionId, long groupId, long offset) throws SQLException;

  /** The segments of the first addresses, up to the one that passes {@code bytesMax} unpacked. */
  List<Optional<Segment>> holding(List<ReadAhead.Address> addresses, long bytesMax)
      throws SQLException;
}

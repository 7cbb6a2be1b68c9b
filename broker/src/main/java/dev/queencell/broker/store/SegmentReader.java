package dev.queencell.broker.store;

import dev.queencell.http.sql.Statements;
import dev.queencell.http.sql.Tx;
import java.sql.Connection;
import java.sql.ResultSet;
import java.sql.SQLException;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.atomic.AtomicLong;

/**
 * Reads stored segments and what belongs to them, always by primary key range and never more than
 * was asked for. Not thread-safe: one per session.
 */
public final class SegmentReader {
  private static final Statements SQL = Statements.beside(SegmentReader.class);

  private final Tx tx;

  public SegmentReader(Connection connection) {
    this.tx = new Tx(connection, SQL);
  }

  /**
   * Where rows of a partition may be.
   *
   * @param slotMax the highest slot that its queue has ever written
   */
  public record Source(long partitionId, short slotMax) {
    /** Anywhere: for reads that are rare. */
    public static Source of(long partitionId) {
      return new Source(partitionId, Short.MAX_VALUE);
    }
  }

  /**
   * The segments that hold offsets of {@code [from, to)}, in order, but no more than given; at
   * least one where there is one.
   */
  public List<Segment> forward(
      Source source, long from, long to, int segmentsMax, long packedBytesMax) throws SQLException {
    return read(source, from, to, segmentsMax, packedBytesMax, Long.MAX_VALUE);
  }

  /** The same, up to the segment whose unpacked frames reach {@code bytesMax} in all. */
  public List<Segment> forwardUnpacked(
      Source source, long from, long to, int segmentsMax, long bytesMax) throws SQLException {
    return read(source, from, to, segmentsMax, bytesMax, bytesMax);
  }

  private List<Segment> read(
      Source source, long from, long to, int segmentsMax, long packedMax, long unpackedMax)
      throws SQLException {
    var segments = new ArrayList<Segment>();
    var unpacked = new AtomicLong();
    Tx.Visitor add =
        row -> {
          if (unpacked.get() < unpackedMax) {
            segments.add(segment(row));
            unpacked.addAndGet(segments.getLast().frames().length);
          }
        };
    long id = source.partitionId();
    short slotMax = source.slotMax();
    tx.visit("read_segments", add, id, slotMax, id, slotMax, from, to, segmentsMax, packedMax);
    return segments;
  }

  /**
   * Up to {@code segmentsMax} segments in {@code [first, before)}, newest first, none older than
   * given.
   */
  public List<Segment> backward(
      Source source, long first, long before, long notBeforeMicros, int segmentsMax)
      throws SQLException {
    return tx.list(
        "read_segments_back",
        SegmentReader::segment,
        source.partitionId(),
        source.slotMax(),
        first,
        before,
        notBeforeMicros,
        segmentsMax);
  }

  /** The newest segment that begins below {@code before} and is not younger than given. */
  public Optional<Segment> newest(long partitionId, long before, long notAfterMicros)
      throws SQLException {
    return tx.one("read_newest", SegmentReader::segment, partitionId, before, notAfterMicros);
  }

  /** For each partition of a queue that got messages since an instant: the first such offset. */
  public Map<Long, Long> firstOffsetsSince(long queueId, long sinceMicros) throws SQLException {
    return tx.byId("seed_offsets", row -> row.getLong(2), queueId, sinceMicros);
  }

  /**
   * The first offset of {@code [from, to)} whose segment was written at {@code sinceMicros} or
   * later; {@code to} when there is none. Times never go back in a partition, so that a few probes
   * by primary key find it.
   */
  public long firstSince(Source source, long from, long to, long sinceMicros) throws SQLException {
    return firstSince(tx, "segment_at", source, from, to, sinceMicros);
  }

  /** The same search in any table of spans, by a statement that finds the last span of a range. */
  static long firstSince(
      Tx tx, String statement, Source source, long from, long to, long sinceMicros)
      throws SQLException {
    record Span(long base, int count, long createdAtMicros) {}
    Tx.Row<Span> spans = row -> new Span(row.getLong(1), row.getInt(2), row.getLong(3));
    long low = from;
    long high = to;
    while (low < high) {
      long middle = (low + high) >>> 1;
      var span =
          tx.one(statement, spans, source.partitionId(), source.slotMax(), low, middle)
              .orElse(null);
      if (span == null) {
        low = middle + 1;
      } else if (span.createdAtMicros() >= sinceMicros) {
        high = span.base();
      } else {
        low = Math.max(middle + 1, span.base() + span.count());
      }
    }
    return high;
  }

  /**
   * For each partition when the message at an offset, or the next one that is left, was written.
   *
   * @param offsets by partition
   */
  public Map<Long, Long> times(Map<Long, Long> offsets) throws SQLException {
    return tx.byId(
        "segment_times",
        row -> row.getLong(2),
        offsets.keySet().toArray(Long[]::new),
        offsets.values().toArray(Long[]::new));
  }

  private static Segment segment(ResultSet row) throws SQLException {
    return new Segment(
        row.getLong("base_offset"),
        row.getInt("message_count"),
        row.getLong("created_at_micros"),
        SegmentCodec.unpack(row.getShort("codec"), row.getBytes("frames")));
  }
}

package dev.queencell.broker.storage;

import dev.queencell.broker.storage.ReadAhead.Address;
import dev.queencell.platform.sql.Statements;
import dev.queencell.platform.sql.Tx;
import java.sql.ResultSet;
import java.sql.SQLException;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;

/**
 * Reads and decompresses stored segments (batches of messages) from PostgreSQL. Every read searches
 * a range of the primary key. Not thread-safe: one per session.
 */
public final class SegmentReader implements StoredSegments {
  public static final Statements SQL = Statements.beside(SegmentReader.class);

  private final Tx tx;
  private long unpackedBytes;

  /** The table slot of the last row of {@link #holding}, which the next ones probably share. */
  private short likelySlot = -1;

  /** Reads through {@code tx}, which has the statements {@link #SQL}. */
  public SegmentReader(Tx tx) {
    this.tx = tx;
  }

  /** Reads through a lookup, which counts the segments' bytes. */
  public static <T> T read(Lookup lookup, SqlFunction<SegmentReader, T> reading)
      throws SQLException {
    var reader = new SegmentReader(lookup);
    var found = reading.apply(reader);
    lookup.addBytes(reader.unpackedBytes);
    return found;
  }

  /** A partition to read from, and the child tables (slots) that may hold its rows. */
  public record Source(long partitionId, SlotRange slots) {
    /** A source that covers all table slots, for rare reads. */
    public static Source of(long partitionId) {
      return new Source(partitionId, SlotRange.ALL);
    }
  }

  @Override
  public List<Segment> forward(Source source, long from, long to, int segmentsMax, long bytesMax)
      throws SQLException {
    var found = new Found(segmentsMax, bytesMax);
    long next = from;
    while (next < to && found.wantsMore()) {
      tx.visit(
          "read_segments",
          found,
          source.partitionId(),
          source.slots().first(),
          source.slots().last(),
          next,
          to,
          found.segmentsLeft(),
          found.nextPackedBytes());
      next = found.segments.isEmpty() ? to : found.segments.getLast().end();
    }
    return found.segments;
  }

  @Override
  public List<Segment> backward(
      Source source, long first, long before, int segmentsMax, long bytesMax) throws SQLException {
    var found = new Found(segmentsMax, bytesMax);
    long below = before;
    while (below > first && found.wantsMore()) {
      tx.visit(
          "read_segments_back",
          found,
          source.partitionId(),
          source.slots().first(),
          source.slots().last(),
          first,
          below,
          found.segmentsLeft(),
          found.nextPackedBytes());
      below = found.segments.isEmpty() ? first : found.segments.getLast().base();
    }
    return found.segments;
  }

  /**
   * Collects the segments of one read, up to a limit on their uncompressed size. SQL sees only
   * compressed sizes, so each statement requests the compressed bytes that probably reach the
   * limit. Rows beyond the limit are not decompressed.
   */
  private final class Found implements Tx.Visitor {
    /** The compression ratio that the first statement assumes. */
    private static final double FIRST_RATIO = 8;

    final List<Segment> segments = new ArrayList<>();
    private final int segmentsMax;
    private final long bytesMax;
    private long unpacked;
    private long packed;

    /**
     * The compressed total that the last statement requested; fewer bytes mean that no rows are
     * left.
     */
    private long packedEnd;

    Found(int segmentsMax, long bytesMax) {
      this.segmentsMax = segmentsMax;
      this.bytesMax = bytesMax;
    }

    boolean wantsMore() {
      return unpacked < bytesMax && segmentsLeft() > 0 && packed >= packedEnd;
    }

    int segmentsLeft() {
      return segmentsMax - segments.size();
    }

    long nextPackedBytes() {
      double ratio = packed == 0 ? FIRST_RATIO : Math.max(1, (double) unpacked / packed);
      long requested = Math.clamp((long) ((bytesMax - unpacked) / ratio), 1, Integer.MAX_VALUE);
      packedEnd = packed + requested;
      return requested;
    }

    @Override
    public void visit(ResultSet row) throws SQLException {
      if (unpacked < bytesMax) {
        add(row);
      }
    }

    Segment add(ResultSet row) throws SQLException {
      var stored = row.getBytes("frames");
      segments.add(segment(row, stored));
      packed += stored.length;
      unpacked += segments.getLast().frames().length;
      return segments.getLast();
    }
  }

  @Override
  public Optional<Segment> newest(long partitionId, long before, long notAfterMicros)
      throws SQLException {
    return tx.one(
        "read_newest",
        row -> segment(row, row.getBytes("frames")),
        partitionId,
        before,
        notAfterMicros);
  }

  @Override
  public Map<Long, Long> firstOffsetsSince(long[] partitionIds, long sinceMicros)
      throws SQLException {
    return tx.byId("seed_offsets", row -> row.getLong(2), partitionIds, sinceMicros);
  }

  @Override
  public long firstSince(Source source, long from, long to, long sinceMicros) throws SQLException {
    return firstSince(tx, "segment_at", source, from, to, sinceMicros);
  }

  /**
   * Binary search by time in any table of offset spans; the statement finds a range's last span.
   */
  static long firstSince(
      Tx tx, String statement, Source source, long from, long to, long sinceMicros)
      throws SQLException {
    record Span(long base, int count, long createdAtMicros) {}
    Tx.Row<Span> spans = row -> new Span(row.getLong(1), row.getInt(2), row.getLong(3));
    var slots = source.slots();
    long low = from;
    long high = to;
    while (low < high) {
      long middle = (low + high) >>> 1;
      var span =
          tx.one(statement, spans, source.partitionId(), slots.first(), slots.last(), low, middle)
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

  /** An offset in a partition. */
  public record Place(long partitionId, long offset) {}

  /** For each position, when its message, or the next remaining one, was written. */
  public Map<Place, Long> times(List<Place> places) throws SQLException {
    var times = new HashMap<Place, Long>();
    tx.visit(
        "segment_times",
        row -> times.put(new Place(row.getLong(1), row.getLong(2)), row.getLong(3)),
        places.stream().mapToLong(Place::partitionId).toArray(),
        places.stream().mapToLong(Place::offset).toArray());
    return times;
  }

  @Override
  public List<Optional<Segment>> holding(List<Address> addresses, long bytesMax)
      throws SQLException {
    var segments = new ArrayList<Optional<Segment>>();
    var found = new Found(addresses.size(), bytesMax);
    tx.visit(
        "read_places",
        row -> {
          if (found.wantsMore()) {
            segments.add(
                row.getBytes("frames") == null ? Optional.empty() : Optional.of(found.add(row)));
          }
          likelySlot = row.getShort("bucket");
        },
        addresses.stream().mapToLong(Address::partitionId).toArray(),
        addresses.stream().mapToLong(Address::offset).toArray(),
        addresses.stream().mapToLong(Address::copyGroupId).toArray(),
        bytesMax,
        likelySlot);
    return segments;
  }

  private Segment segment(ResultSet row, byte[] stored) throws SQLException {
    var frames = SegmentCodec.unpack(row.getShort("codec"), stored);
    unpackedBytes += frames.length;
    return new Segment(
        row.getLong("base_offset"),
        row.getInt("message_count"),
        row.getLong("created_at_micros"),
        frames);
  }

  @Override
  public Optional<Segment> copy(long partitionId, long groupId, long offset) throws SQLException {
    Tx.Row<Segment> alone = row -> new Segment(offset, 1, row.getLong(1), row.getBytes(2));
    var copy = tx.one("read_copy", alone, partitionId, groupId, offset);
    unpackedBytes += copy.map(found -> found.frames().length).orElse(0);
    return copy;
  }
}

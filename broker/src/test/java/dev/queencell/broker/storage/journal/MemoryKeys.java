package dev.queencell.broker.storage.journal;

import dev.queencell.broker.storage.Rows.HashRow;
import dev.queencell.broker.storage.SegmentReader.Source;
import dev.queencell.broker.storage.StoredKeys;
import java.nio.ByteBuffer;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.UUID;
import java.util.stream.Stream;

/** Reads and indexes a partition's deduplication keys in the simulation's in-memory tables. */
record MemoryKeys(MemoryTables tables, Source source, Index index) implements StoredKeys {
  private static final int KEY_BYTES = 16;
  private static final int INDEX_STEP_KEYS = 5_000;
  private static final Mark NO_MARK = new Mark(0, Long.MIN_VALUE);

  /** The stored index of one partition's deduplication keys, apart from the rows of its commits. */
  static final class Index {
    private final Map<UUID, Occurrence> keys = new HashMap<>();
    private Mark mark = NO_MARK;
    private long sinceMicros;
    private byte[] ranges = {};
  }

  private record Occurrence(long offset, long createdAtMicros) {}

  @Override
  public Mark mark(long sinceMicros) {
    return index.sinceMicros <= sinceMicros ? index.mark : NO_MARK;
  }

  @Override
  public byte[] ranges() {
    return index.ranges;
  }

  @Override
  public void writeRanges(byte[] ranges) {
    index.ranges = ranges;
  }

  @Override
  public void each(long from, long to, Visitor visitor) {
    rowsFrom(from).takeWhile(row -> row.base() < to).forEach(row -> visit(row, visitor));
  }

  @Override
  public long firstSince(long from, long to, long sinceMicros) {
    return rowsFrom(from)
        .filter(row -> row.createdAtMicros() >= sinceMicros)
        .findFirst()
        .map(row -> Math.min(row.base(), to))
        .orElse(to);
  }

  @Override
  public void index(long from, long sinceMicros) {
    var rows = rowsFrom(from).iterator();
    for (int taken = 0; taken < INDEX_STEP_KEYS && rows.hasNext(); ) {
      var row = rows.next();
      visit(
          row,
          (high, low, offset, at) ->
              index.keys.put(new UUID(high, low), new Occurrence(offset, at)));
      int count = row.hashes().length / KEY_BYTES;
      index.mark = new Mark(row.base() + count, row.createdAtMicros());
      index.sinceMicros = sinceMicros;
      taken += count;
    }
  }

  @Override
  public void probe(long sinceMicros, List<byte[]> keys, Visitor visitor) {
    for (var bytes : keys) {
      var in = ByteBuffer.wrap(bytes);
      long high = in.getLong();
      long low = in.getLong();
      var found = index.keys.get(new UUID(high, low));
      if (found != null && found.createdAtMicros() >= sinceMicros) {
        visitor.key(high, low, found.offset(), found.createdAtMicros());
      }
    }
  }

  private Stream<HashRow> rowsFrom(long offset) {
    return tables.hashesOf(source.partitionId()).tailMap(offset).values().stream()
        .filter(row -> MemorySegments.reaches(source, row.slot()));
  }

  private static void visit(HashRow row, Visitor visitor) {
    var in = ByteBuffer.wrap(row.hashes());
    for (long offset = row.base(); in.hasRemaining(); offset++) {
      long high = in.getLong();
      long low = in.getLong();
      if ((high | low) != 0) {
        visitor.key(high, low, offset, row.createdAtMicros());
      }
    }
  }
}

package dev.queencell.broker.storage;

import dev.queencell.broker.storage.SegmentReader.Source;
import dev.queencell.platform.sql.Tx;
import java.nio.ByteBuffer;
import java.sql.ResultSet;
import java.sql.SQLException;
import java.util.HashSet;
import java.util.List;
import java.util.Set;

/**
 * Reads a partition's stored deduplication keys (128-bit forms of the ids that producers gave its
 * messages) from PostgreSQL. It reads whole ranges to load a deduplication window into memory. For
 * a window that is too large for that, it builds an index in steps and looks up single keys. Each
 * statement reads only the requested rows. Not thread-safe: one per session.
 *
 * @param tx has the statements of this package
 * @param id the partition's
 */
public record KeyReader(Tx tx, long id, SlotRange slots, Disk disk) implements StoredKeys {

  /** The most rows and bytes that one step of indexing reads. */
  private static final int INDEX_ROWS_MAX = 5_000;

  private static final long INDEX_BYTES_MAX = 16L * 5_000;

  @Override
  public Mark mark(long sinceMicros) throws SQLException {
    return tx.one("key_mark", row -> new Mark(row.getLong(1), row.getLong(2)), id, sinceMicros)
        .orElse(new Mark(0, Long.MIN_VALUE));
  }

  @Override
  public byte[] ranges() throws SQLException {
    return tx.one("key_ranges/read", row -> row.getBytes(1), id).orElse(new byte[0]);
  }

  @Override
  public void writeRanges(byte[] ranges) throws SQLException {
    disk.write(() -> tx.change("key_ranges/write", ranges, id));
  }

  @Override
  public void each(long from, long to, Visitor visitor) throws SQLException {
    tx.visit("read_hashes", row -> visit(row, visitor), id, slots.first(), slots.last(), from, to);
  }

  /** See {@code Storage.Reader.keyTails}. */
  public static Set<Long> tails(Tx tx, List<StoredKeys.Tail> tails) throws SQLException {
    var slots =
        tails.stream().map(tail -> tail.source().slots()).reduce(SlotRange.NONE, SlotRange::with);
    var tooShort = new HashSet<Long>();
    tx.visit(
        "read_hash_tails",
        row -> {
          var tail = tails.get(row.getInt(4) - 1);
          if (row.getLong(1) >= tail.from()) {
            visit(row, tail.visitor());
          } else if (row.getLong(2) >= tail.sinceMicros()) {
            tooShort.add(tail.source().partitionId());
          }
        },
        tails.stream().mapToLong(tail -> tail.source().partitionId()).toArray(),
        tails.stream().mapToLong(StoredKeys.Tail::from).toArray(),
        slots.first(),
        slots.last());
    return tooShort;
  }

  @Override
  public long firstSince(long from, long to, long sinceMicros) throws SQLException {
    return SegmentReader.firstSince(tx, "hashes_at", new Source(id, slots), from, to, sinceMicros);
  }

  @Override
  public void index(long from, long sinceMicros) throws SQLException {
    Object[] step = {
      id, slots.first(), slots.last(), from, INDEX_ROWS_MAX, INDEX_BYTES_MAX, id, id, sinceMicros
    };
    disk.write(() -> tx.change("index_keys", step));
  }

  @Override
  public void probe(long sinceMicros, List<byte[]> keys, Visitor visitor) throws SQLException {
    var requested = keys.toArray(byte[][]::new);
    tx.visit(
        "probe_keys",
        row -> visit(row, visitor),
        requested,
        id,
        slots.first(),
        slots.last(),
        sinceMicros);
  }

  /** Reads keys of consecutive offsets, 16 bytes each; zero stands for a message without a key. */
  private static void visit(ResultSet row, Visitor visitor) throws SQLException {
    long createdAtMicros = row.getLong(2);
    var in = ByteBuffer.wrap(row.getBytes(3));
    for (long offset = row.getLong(1); in.hasRemaining(); offset++) {
      long high = in.getLong();
      long low = in.getLong();
      if ((high | low) != 0) {
        visitor.key(high, low, offset, createdAtMicros);
      }
    }
  }
}

package dev.queencell.broker.store;

import dev.queencell.broker.store.SegmentReader.Source;
import dev.queencell.http.sql.Statements;
import dev.queencell.http.sql.Tx;
import java.nio.ByteBuffer;
import java.sql.Connection;
import java.sql.SQLException;
import java.util.List;

/**
 * Reads a partition's stored transaction keys: those of whole commits, to be kept in memory, and
 * for windows that are too large for that, single keys by an index that is made from the commits'
 * in steps. What each statement touches follows what was asked for. Not thread-safe: one per
 * session.
 */
public final class KeyReader {
  private static final Statements SQL = Statements.beside(KeyReader.class);

  /** A step of the index: so many rows at most, and no more behind so many bytes. */
  private static final int INDEX_ROWS_MAX = 5_000;

  private static final long INDEX_BYTES_MAX = 16L * 5_000;

  private final Tx tx;

  /** Takes keys, each as its two halves, with the offset and the time of its message. */
  public interface Visitor {
    void key(long high, long low, long offset, long createdAtMicros);
  }

  /** Keys of consecutive offsets, 16 bytes each; zero stands for a message without a key. */
  private record Keys(long base, long createdAtMicros, byte[] bytes) {
    void visit(Visitor visitor) {
      var in = ByteBuffer.wrap(bytes);
      for (long offset = base; in.hasRemaining(); offset++) {
        long high = in.getLong();
        long low = in.getLong();
        if ((high | low) != 0) {
          visitor.key(high, low, offset, createdAtMicros);
        }
      }
    }
  }

  /** Below {@code nextOffset} keys are in the index, the newest of them of an instant. */
  public record Mark(long nextOffset, long newestAtMicros) {}

  public KeyReader(Connection connection) {
    this.tx = new Tx(connection, SQL);
  }

  /** Up to where a partition's keys are in the index. */
  public Mark mark(Source source) throws SQLException {
    return tx.one("key_mark", row -> new Mark(row.getLong(1), row.getLong(2)), source.partitionId())
        .orElse(new Mark(0, Long.MIN_VALUE));
  }

  /** The stored ranges of a partition's keys; empty for none. */
  public byte[] ranges(Source source) throws SQLException {
    return tx.one("key_ranges/read", row -> row.getBytes(1), source.partitionId())
        .orElse(new byte[0]);
  }

  public void writeRanges(Source source, byte[] ranges) throws SQLException {
    tx.change("key_ranges/write", ranges, source.partitionId());
  }

  /** Visits the keys of the commits that begin at offsets of {@code [from, to)}, in order. */
  public void each(Source source, long from, long to, Visitor visitor) throws SQLException {
    tx.each(
        "read_hashes",
        row -> new Keys(row.getLong(1), row.getLong(2), row.getBytes(3)),
        keys -> keys.visit(visitor),
        source.partitionId(),
        source.bucketMax(),
        from,
        to);
  }

  /**
   * The first offset of {@code [from, to)} whose keys came at {@code sinceMicros} or later; {@code
   * to} when there is none. Times never go back in a partition, so that a few probes find it.
   */
  public long firstSince(Source source, long from, long to, long sinceMicros) throws SQLException {
    return SegmentReader.firstSince(tx, "hashes_at", source, from, to, sinceMicros);
  }

  /** Takes the next keys from an offset on into the index: a step, in a transaction of its own. */
  public void index(Source source, long from) throws SQLException {
    long id = source.partitionId();
    tx.change("index_keys", id, source.bucketMax(), from, INDEX_ROWS_MAX, INDEX_BYTES_MAX, id, id);
  }

  /**
   * Visits those of some keys that are in the index and came since an instant.
   *
   * @param keys of 16 bytes each
   */
  public void probe(Source source, long sinceMicros, List<byte[]> keys, Visitor visitor)
      throws SQLException {
    tx.each(
        "probe_keys",
        row -> new Keys(row.getLong(2), row.getLong(3), row.getBytes(1)),
        found -> found.visit(visitor),
        keys.toArray(byte[][]::new),
        source.partitionId(),
        source.bucketMax(),
        sinceMicros);
  }
}

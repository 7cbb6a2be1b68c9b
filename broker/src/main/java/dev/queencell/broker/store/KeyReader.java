package dev.queencell.broker.store;

import dev.queencell.broker.store.SegmentReader.Source;
import dev.queencell.http.sql.Statements;
import dev.queencell.http.sql.Tx;
import java.nio.ByteBuffer;
import java.sql.Connection;
import java.sql.ResultSet;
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
  private final long id;
  private final short slotMax;

  /** Takes keys, each as its two halves, with the offset and the time of its message. */
  public interface Visitor {
    void key(long high, long low, long offset, long createdAtMicros);
  }

  /** Below {@code nextOffset} keys are in the index, the newest of them of an instant. */
  public record Mark(long nextOffset, long newestAtMicros) {}

  public KeyReader(Connection connection, Source source) {
    this.id = source.partitionId();
    this.slotMax = source.slotMax();
    this.tx = new Tx(connection, SQL);
  }

  /** Up to where a partition's keys since an instant are in the index. */
  public Mark mark(long sinceMicros) throws SQLException {
    return tx.one("key_mark", row -> new Mark(row.getLong(1), row.getLong(2)), id, sinceMicros)
        .orElse(new Mark(0, Long.MIN_VALUE));
  }

  /** The stored ranges of a partition's keys; empty for none. */
  public byte[] ranges() throws SQLException {
    return tx.one("key_ranges/read", row -> row.getBytes(1), id).orElse(new byte[0]);
  }

  public void writeRanges(byte[] ranges) throws SQLException {
    tx.change("key_ranges/write", ranges, id);
  }

  /** Visits the keys of the commits that begin at offsets of {@code [from, to)}, in order. */
  public void each(long from, long to, Visitor visitor) throws SQLException {
    tx.visit("read_hashes", row -> visit(row, visitor), id, slotMax, from, to);
  }

  /**
   * The first offset of {@code [from, to)} whose keys came at {@code sinceMicros} or later; {@code
   * to} when there is none. Times never go back in a partition, so that a few probes find it.
   */
  public long firstSince(long from, long to, long sinceMicros) throws SQLException {
    return SegmentReader.firstSince(
        tx, "hashes_at", new Source(id, slotMax), from, to, sinceMicros);
  }

  /**
   * Takes the next keys from an offset on into the index: a step, in a transaction of its own. Keys
   * that were skipped before it are older than {@code sinceMicros}.
   */
  public void index(long from, long sinceMicros) throws SQLException {

    tx.change(
        "index_keys", id, slotMax, from, INDEX_ROWS_MAX, INDEX_BYTES_MAX, id, id, sinceMicros);
  }

  /**
   * Visits those of some keys that are in the index and came since an instant.
   *
   * @param keys of 16 bytes each
   */
  public void probe(long sinceMicros, List<byte[]> keys, Visitor visitor) throws SQLException {
    var asked = keys.toArray(byte[][]::new);
    tx.visit("probe_keys", row -> visit(row, visitor), asked, id, slotMax, sinceMicros);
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

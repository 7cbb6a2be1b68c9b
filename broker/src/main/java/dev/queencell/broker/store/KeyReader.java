package dev.queencell.broker.store;

import dev.queencell.broker.store.SegmentReader.Source;
import dev.queencell.http.sql.Statements;
import dev.queencell.http.sql.Tx;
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

  /**
   * Transaction keys of one commit.
   *
   * @param hashes 16 bytes per message, in offset order
   */
  public record Hashes(long base, long createdAtMicros, byte[] hashes) {}

  /** Where a key is. */
  public record Found(byte[] key, long offset, long createdAtMicros) {}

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

  /** How many keys a partition has from an offset on, as counted over so many rows at most. */
  public long count(Source source, long from, int rowsMax) throws SQLException {
    return tx.number("key_count", source.partitionId(), source.bucketMax(), from, rowsMax);
  }

  /** The keys that a partition has from an offset on, in order. */
  public List<Hashes> hashes(Source source, long from) throws SQLException {
    return tx.list(
        "read_hashes",
        row -> new Hashes(row.getLong(1), row.getLong(2), row.getBytes(3)),
        source.partitionId(),
        source.bucketMax(),
        from);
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
   * Those of some keys that are in the index and came since an instant.
   *
   * @param keys of 16 bytes each
   */
  public List<Found> probe(Source source, long sinceMicros, List<byte[]> keys) throws SQLException {
    return tx.list(
        "probe_keys",
        row -> new Found(row.getBytes(1), row.getLong(2), row.getLong(3)),
        keys.toArray(byte[][]::new),
        source.partitionId(),
        source.bucketMax(),
        sinceMicros);
  }
}

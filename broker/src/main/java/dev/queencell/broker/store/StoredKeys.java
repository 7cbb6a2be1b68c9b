package dev.queencell.broker.store;

import java.sql.SQLException;
import java.util.List;

/** A partition's durable transaction keys and their index; {@link KeyReader} has the SQL. */
public interface StoredKeys {
  /** Takes keys, each as its two halves, with the offset and the time of its message. */
  interface Visitor {
    void key(long high, long low, long offset, long createdAtMicros);
  }

  /**
   * The index holds the keys below {@code nextOffset}; the newest of them came at {@code
   * newestAtMicros}.
   */
  record Mark(long nextOffset, long newestAtMicros) {}

  /**
   * Asks for a partition's keys since an instant, if the commits from an offset on hold them all.
   */
  record Tail(SegmentReader.Source source, long from, long sinceMicros, Visitor visitor) {}

  /** Up to where a partition's keys since an instant are in the index. */
  Mark mark(long sinceMicros) throws SQLException;

  /** The stored ranges of a partition's keys; empty for none. */
  byte[] ranges() throws SQLException;

  void writeRanges(byte[] ranges) throws SQLException;

  /** Visits the keys of the commits that begin at offsets of {@code [from, to)}, in order. */
  void each(long from, long to, Visitor visitor) throws SQLException;

  /**
   * The first offset of {@code [from, to)} whose keys came at {@code sinceMicros} or later; {@code
   * to} when there is none. Times never go back in a partition, so that a few probes find it.
   */
  long firstSince(long from, long to, long sinceMicros) throws SQLException;

  /**
   * Indexes the next keys from an offset on, as one step in a transaction of its own. Keys that
   * were skipped before it are older than {@code sinceMicros}.
   */
  void index(long from, long sinceMicros) throws SQLException;

  /**
   * Visits those of some keys that are in the index and came since an instant.
   *
   * @param keys of 16 bytes each
   */
  void probe(long sinceMicros, List<byte[]> keys, Visitor visitor) throws SQLException;
}

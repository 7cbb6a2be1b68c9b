package dev.queencell.broker.storage;

import java.sql.SQLException;
import java.util.List;

/**
 * Access to one partition's stored deduplication keys, which are derived from the ids that
 * producers gave its messages, and to their lookup index. {@link KeyReader} implements it in SQL.
 */
public interface StoredKeys {
  /** Receives deduplication keys, each as two 64-bit halves with its message's offset and time. */
  interface Visitor {
    void key(long high, long low, long offset, long createdAtMicros);
  }

  /**
   * The progress of indexing a partition's deduplication keys: the index holds the keys below
   * {@code nextOffset}, the newest of which was written at {@code newestAtMicros}.
   */
  record Mark(long nextOffset, long newestAtMicros) {}

  /**
   * A request for a partition's deduplication keys since an instant, reading only from the offset
   * {@code from} on. The read reports if that tail is too short to reach back to the instant.
   */
  record Tail(SegmentReader.Source source, long from, long sinceMicros, Visitor visitor) {}

  /** How far the partition's keys since an instant are indexed. */
  Mark mark(long sinceMicros) throws SQLException;

  /** The stored ranges of a partition's keys; empty for none. */
  byte[] ranges() throws SQLException;

  void writeRanges(byte[] ranges) throws SQLException;

  /** Visits the keys of the commits that begin at offsets of {@code [from, to)}, in order. */
  void each(long from, long to, Visitor visitor) throws SQLException;

  /**
   * The first offset of {@code [from, to)} whose keys were written at {@code sinceMicros} or later;
   * {@code to} when there is none. Times never decrease in a partition, so a binary search finds
   * it.
   */
  long firstSince(long from, long to, long sinceMicros) throws SQLException;

  /**
   * Indexes the next keys from an offset on, as one step in a transaction of its own. Keys that
   * were skipped before it are older than {@code sinceMicros}.
   */
  void index(long from, long sinceMicros) throws SQLException;

  /**
   * Visits the given keys that are in the index and were written since an instant.
   *
   * @param keys of 16 bytes each
   */
  void probe(long sinceMicros, List<byte[]> keys, Visitor visitor) throws SQLException;
}

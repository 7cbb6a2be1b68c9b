package dev.queencell.broker.storage;

/**
 * Estimates the storage overhead that a partition counts towards its tenant's quota: the rows that
 * hold its batches of messages, and its deduplication keys. The number of keys is not tracked, so
 * the estimate assumes that every message within the keys' retention has one, and that messages
 * arrived at an even rate.
 *
 * <p>The statement {@code paging/sum} computes the same estimate in PostgreSQL.
 *
 * @param keyRetentionMicros 0 for a queue without deduplication
 */
public record StoredSize(long keyRetentionMicros) {
  /** What PostgreSQL takes for a row of segments or of transaction keys, with its index entry. */
  public static final int ROW_BYTES = 128;

  public static final int KEY_BYTES = 2 * Long.BYTES;

  /**
   * The bytes that some segments take in addition to their compressed messages.
   *
   * @param spanMicros the time between the oldest and the newest of the messages
   */
  public long overheadBytes(long segments, long messages, long spanMicros) {
    long rowBytes = segments * ROW_BYTES;
    if (segments == 0 || keyRetentionMicros == 0) {
      return rowBytes;
    }
    double keptShare = (double) keyRetentionMicros / Math.max(keyRetentionMicros, spanMicros);
    return rowBytes + (long) ((rowBytes + messages * KEY_BYTES) * keptShare);
  }

  /** Whether the estimate is the same for all spans up to this one. */
  public boolean ignoresSpan(long spanMicros) {
    return keyRetentionMicros == 0 || spanMicros <= keyRetentionMicros;
  }
}

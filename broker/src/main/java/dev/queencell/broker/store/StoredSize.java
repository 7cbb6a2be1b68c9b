package dev.queencell.broker.store;

/**
 * Estimates what a partition counts towards its tenant's storage: its segments with their rows, and
 * their transaction keys. Nobody counts the stored keys, so every message of the keys' retention is
 * assumed to have one, and the messages to have come at an even pace.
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
   * The bytes of some segments beside their packed messages.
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

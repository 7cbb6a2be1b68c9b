package dev.queencell.broker.engine.rule;

import dev.queencell.broker.engine.TransactionKey;
import java.nio.ByteBuffer;

/**
 * The minimum and maximum timestamp embedded in a set of deduplication keys, which can rule out a
 * key without reading the set. A UUIDv7 begins with a timestamp, so a new one lies outside the
 * bounds of older ones. The bounds come from the keys' own bits, so a client's wrong clock causes
 * extra reads but no wrong result.
 *
 * <p>Outliers, the keys without a timestamp or with one far in the future, have a separate bound,
 * so that they don't widen the bounds of the others. Used by one thread at a time.
 */
public final class KeySummary {
  static final int STORED_BYTES = 5 * Long.BYTES;

  private static final long NO_TIME = Long.MAX_VALUE;
  private static final long AHEAD_MS_MAX = 86_400_000;

  private long lowestMs = Long.MAX_VALUE;
  private long highestMs = Long.MIN_VALUE;
  private long lowestOutlierMs = Long.MAX_VALUE;

  /** When the newest key was pushed, and when the newest outlier. */
  private long newestAtMicros = Long.MIN_VALUE;

  private long outlierAtMicros = Long.MIN_VALUE;

  /** Whether a key begins like a UUIDv7. */
  public static boolean hasTime(TransactionKey key) {
    return timeMs(key.high()) != NO_TIME;
  }

  private static long timeMs(long high) {
    return (high & 0xf000) == 0x7000 ? high >>> 16 : NO_TIME;
  }

  /** Adds a key by its first half. */
  public void add(long high, long createdAtMicros) {
    long ms = timeMs(high);
    newestAtMicros = Math.max(newestAtMicros, createdAtMicros);
    if (ms > createdAtMicros / 1_000 + AHEAD_MS_MAX) {
      lowestOutlierMs = Math.min(lowestOutlierMs, ms);
      outlierAtMicros = Math.max(outlierAtMicros, createdAtMicros);
    } else {
      lowestMs = Math.min(lowestMs, ms);
      highestMs = Math.max(highestMs, ms);
    }
  }

  void addAll(KeySummary other) {
    lowestMs = Math.min(lowestMs, other.lowestMs);
    highestMs = Math.max(highestMs, other.highestMs);
    lowestOutlierMs = Math.min(lowestOutlierMs, other.lowestOutlierMs);
    newestAtMicros = Math.max(newestAtMicros, other.newestAtMicros);
    outlierAtMicros = Math.max(outlierAtMicros, other.outlierAtMicros);
  }

  /** False when the key is certainly not among those pushed since an instant. */
  public boolean mayHold(TransactionKey key, long sinceMicros) {
    long ms = timeMs(key.high());
    return (reaches(sinceMicros) && lowestMs <= ms && ms <= highestMs)
        || (outlierAtMicros >= sinceMicros && lowestOutlierMs <= ms);
  }

  /** Whether any key was pushed since an instant. */
  boolean reaches(long sinceMicros) {
    return newestAtMicros >= sinceMicros;
  }

  void write(ByteBuffer out) {
    out.putLong(lowestMs).putLong(highestMs).putLong(lowestOutlierMs);
    out.putLong(newestAtMicros).putLong(outlierAtMicros);
  }

  static KeySummary read(ByteBuffer in) {
    var summary = new KeySummary();
    summary.lowestMs = in.getLong();
    summary.highestMs = in.getLong();
    summary.lowestOutlierMs = in.getLong();
    summary.newestAtMicros = in.getLong();
    summary.outlierAtMicros = in.getLong();
    return summary;
  }
}

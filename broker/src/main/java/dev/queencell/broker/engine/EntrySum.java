package dev.queencell.broker.engine;

import dev.queencell.broker.storage.EntryKey;

/**
 * A count of stored entries (such as key-value pairs or timers), and the bytes of their keys,
 * attributes and values.
 */
public record EntrySum(long entries, long bytes) {
  public static final EntrySum NONE = new EntrySum(0, 0);

  /** What PostgreSQL takes for an entry's row and its index entries. */
  private static final int ROW_OVERHEAD_BYTES = 256;

  /** A timer stands in more indexes than other entries. */
  private static final int TIMER_OVERHEAD_BYTES = 384;

  /** What the entries, which are of one kind, count towards their tenant's storage. */
  public long storedBytes(EntryKey.Kind kind) {
    return bytes
        + entries * (kind == EntryKey.Kind.TIMER ? TIMER_OVERHEAD_BYTES : ROW_OVERHEAD_BYTES);
  }
}

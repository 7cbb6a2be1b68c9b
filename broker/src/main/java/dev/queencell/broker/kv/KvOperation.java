package dev.queencell.broker.kv;

import dev.queencell.broker.entries.Range;
import dev.queencell.broker.store.EntryKey;
import dev.queencell.broker.store.Slice;
import java.math.BigDecimal;

/** One operation of a call to the key-value state. */
sealed interface KvOperation {
  /** The name in the operation's result. */
  default String word() {
    return switch (this) {
      case Get _ -> "get";
      case Put _ -> "put";
      case Delete _ -> "delete";
      case Check _ -> "check";
      case Incr _ -> "incr";
      case Scan scan -> scan.range().keys() == null ? "getPrefix" : "getMany";
    };
  }

  /** An operation on one key, which the writer decides. */
  sealed interface OnKey extends KvOperation {
    EntryKey key();

    /** Whether the whole call is undone when this operation loses. */
    default boolean required() {
      return false;
    }
  }

  /** Reads a key. */
  record Get(EntryKey key) implements OnKey {}

  /**
   * Replaces value and expiry.
   *
   * @param ttlMicros null for ever
   * @param expect the version that the key must have; 0: the key must be absent; null: anything
   */
  record Put(EntryKey key, Slice value, Long ttlMicros, Long expect, boolean required)
      implements OnKey {}

  /** Removes a key. */
  record Delete(EntryKey key, Long expect, boolean required) implements OnKey {}

  /** Compares a key's version and writes nothing. */
  record Check(EntryKey key, Long expect, boolean required) implements OnKey {}

  /**
   * Adds to a number, unless the sum would leave its bounds.
   *
   * @param min null for none
   * @param max null for none
   * @param ttlMicros counts only when the key is made
   */
  record Incr(
      EntryKey key,
      BigDecimal delta,
      BigDecimal min,
      BigDecimal max,
      Long ttlMicros,
      boolean required)
      implements OnKey {}

  /** Reads named keys or those of a prefix, beside the writer and after the call's writes. */
  record Scan(Range range, int limit, boolean keysOnly) implements KvOperation {}
}

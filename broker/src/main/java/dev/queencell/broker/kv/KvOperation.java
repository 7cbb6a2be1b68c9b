package dev.queencell.broker.kv;

import dev.queencell.broker.entries.Range;
import dev.queencell.broker.store.EntryKey;
import dev.queencell.broker.store.Slice;
import java.math.BigDecimal;

/** One operation of a call to the key-value state. */
sealed interface KvOperation {
  /** The name in the operation's result. */
  String word();

  /** An operation on one key, which the writer decides. */
  sealed interface OnKey extends KvOperation {
    EntryKey key();

    /** Whether the whole call is undone when this operation loses. */
    boolean required();
  }

  /** Reads a key. */
  record Get(EntryKey key) implements OnKey {
    @Override
    public String word() {
      return "get";
    }

    @Override
    public boolean required() {
      return false;
    }
  }

  /**
   * Replaces value and expiry.
   *
   * @param ttlMicros null for ever
   * @param expect the version that the key must have; 0: the key must be absent; null: anything
   */
  record Put(EntryKey key, Slice value, Long ttlMicros, Long expect, boolean required)
      implements OnKey {
    @Override
    public String word() {
      return "put";
    }
  }

  /** Removes a key. */
  record Delete(EntryKey key, Long expect, boolean required) implements OnKey {
    @Override
    public String word() {
      return "delete";
    }
  }

  /** Compares a key's version and writes nothing. */
  record Check(EntryKey key, Long expect, boolean required) implements OnKey {
    @Override
    public String word() {
      return "check";
    }
  }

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
      implements OnKey {
    @Override
    public String word() {
      return "incr";
    }
  }

  /** Reads named keys or those of a prefix, beside the writer and after the call's writes. */
  record Scan(Range range, int limit, boolean keysOnly) implements KvOperation {
    @Override
    public String word() {
      return range.keys() == null ? "getPrefix" : "getMany";
    }
  }
}
